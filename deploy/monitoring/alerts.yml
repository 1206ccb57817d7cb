# Alerts for Prometheus, on what muster-web tells at /metrics. docs/web.md says how it is asked.
#
# SPDX-License-Identifier: Apache-2.0
groups:
  - name: muster
    rules:
      - alert: MusterNodeSilent
        expr: muster_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The node behind {{ $labels.instance }} does not answer"
          description: "On the machine: systemctl status musterd"
      - alert: MusterNodeSuspended
        expr: muster_suspended == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node behind {{ $labels.instance }} is suspended"
          description: "muster node status says why and what helps"
      - alert: MusterNoQuorum
        expr: muster_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no quorum: nothing can be changed or exported"
          description: "Bring voters back, or see docs/recovery.md"
      - alert: MusterMemberSilent
        expr: muster_member_connected == 0 and on (instance) muster_is_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader does not hear {{ $labels.node }}"
          description: "muster status names the members that are silent"
      - alert: MusterProblem
        expr: muster_alarms_severe > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "muster reports something that does not work"
          description: "muster status says what, and what helps"
      - alert: MusterExportStuck
        expr: muster_export_pending > 0 and muster_export_paused == 0 and increase(muster_export_delivered_total[30m]) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Records wait, and none has reached the cloud for 45 minutes"
          description: "muster export status says what the export waits for"
      - alert: MusterDeadLetters
        expr: muster_export_dead_letters > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The cloud has refused {{ $value }} records for good"
          description: "muster export dead-letters list"
      - alert: MusterQuotaLow
        expr: muster_cloud_quota_remaining < 0.1 * muster_cloud_quota_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than a tenth of the organisation's calls to the cloud is left"
          description: "The export waits until the cloud allows more"
      - alert: MusterDiskLow
        expr: muster_disk_free_bytes < 0.1 * muster_disk_size_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The data disk of {{ $labels.instance }} is nine tenths full"
          description: "A node whose disk is full is suspended"
      - alert: MusterStoreLow
        expr: muster_store_used_bytes > 0.9 * muster_store_max_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The state has nearly reached its limit"
          description: "See docs/limits.md"
