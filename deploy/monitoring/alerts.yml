# Alerts for Prometheus, on what muster-web tells at /metrics. docs/guides/monitoring.md sets them up.
#
# SPDX-License-Identifier: Apache-2.0
groups:
  - name: muster
    rules:
      # A node that is down also fails the scrape: it is the node that checks the token.
      - alert: MusterScrapeFails
        expr: up{job="muster"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics"
          description: "On the node, run: systemctl status muster-web musterd; muster api token list"
      - alert: MusterNotScraped
        expr: absent(up{job="muster"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no target in the job muster"
          description: "These rules expect job_name: muster"
      - alert: MusterNodeSilent
        expr: muster_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The node behind {{ $labels.instance }} is not responding"
          description: "On the node, run: systemctl status musterd"
      - alert: MusterNodeSuspended
        expr: muster_suspended == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The node behind {{ $labels.instance }} is suspended"
          description: "muster node status shows the reason and how to fix it"
      - alert: MusterNoQuorum
        expr: muster_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no quorum: changes and the export are blocked"
          description: "Bring voters back, or see docs/guides/recovery.md"
      # Only the leader's metrics show members, appliances, deletions and the archive.
      - alert: MusterLeaderNotScraped
        expr: max without (instance) (muster_has_leader) == 1 unless max without (instance) (muster_is_leader) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader is not scraped, so a dead member or a silent appliance raises no alert"
          description: "Serve the page on every voter, and add each to the job muster"
      - alert: MusterMemberSilent
        expr: muster_member_connected == 0 and on (instance) muster_is_leader == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader cannot reach {{ $labels.node }}"
          description: "muster status lists the unreachable members"
      - alert: MusterApplianceSilent
        expr: muster_appliance_silent == 1 and on (instance) muster_is_leader == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No log has arrived from {{ $labels.name }} for unusually long"
          description: "muster appliance list shows the last arrival"
      - alert: MusterNotStoring
        expr: muster_not_storing == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "New mail is not being stored"
          description: "muster status shows the reason and how to fix it"
      - alert: MusterProblem
        expr: muster_alarms_severe > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "muster reports a severe problem"
          description: "muster status shows the problem and how to fix it"
      - alert: MusterDeletionWaits
        expr: muster_retention_waiting_records > 0 and on (instance) muster_is_leader == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Deleting {{ $labels.kind }} records waits for a confirmation"
          description: "muster retention status shows how many, of which period, and why"
      - alert: MusterExportStuck
        expr: muster_export_enabled == 1 and muster_export_pending > 0 and muster_export_paused == 0 and increase(muster_export_delivered_total[30m]) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Records are pending, and none has been exported for 45 minutes"
          description: "muster export status shows why the export is stalled"
      - alert: MusterArchiveFailing
        expr: muster_archive_failing == 1 and on (instance) muster_is_leader == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Records have not reached the archive for 30 minutes"
          description: "muster archive status shows the reason"
      - alert: MusterPageCertificateExpires
        expr: muster_page_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The page's certificate on {{ $labels.instance }} expires within 14 days"
          description: "Replace its files; muster-web reads them within a minute"
      - alert: MusterRelayCertificateExpires
        expr: muster_relay_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The relay's certificate on {{ $labels.instance }} expires within 14 days"
          description: "Replace its files; muster-web reads them within a minute"
      - alert: MusterDeadLetters
        expr: muster_export_dead_letters > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Cisco XDR has permanently refused {{ $value }} records (dead letters)"
          description: "muster export dead-letters list"
      - alert: MusterQuotaLow
        expr: muster_cloud_quota_remaining < 0.1 * muster_cloud_quota_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than 10% of the organisation's cloud API quota is left"
          description: "When it runs out, the export waits until the quota resets"
      - alert: MusterDiskLow
        expr: muster_disk_free_bytes < 0.1 * muster_disk_size_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The data disk of {{ $labels.instance }} is over 90% full"
          description: "A node whose disk is full is suspended"
      - alert: MusterStoreLow
        expr: muster_store_used_bytes > 0.9 * muster_store_max_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The store is over 90% of its size limit"
          description: "See docs/reference/limits.md"
