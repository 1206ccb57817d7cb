#!/bin/sh
# The alerts fire when they should, and they and the dashboard ask only for metrics that exist.
#
#     monitoring_test.sh DEPLOY/monitoring WEB_METRICS.C
#
# SPDX-License-Identifier: Apache-2.0
set -eu

names=$(cat "$1/alerts.yml" "$1/grafana.json" | grep -oE 'muster_[a-z_]+' | sort -u)
for name in $names; do
    grep -qE "\"${name#muster_}\"|$name" "$2" || { echo "there is no metric $name" >&2; exit 1; }
done

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cp "$1/alerts.yml" "$folder"
cat >"$folder/test.yml" <<'END'
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'muster_up{instance="a"}', values: '1x60'}
      - {series: 'muster_quorum{instance="a"}', values: '1x10 0x50'}
      - {series: 'muster_is_leader{instance="a"}', values: '1x60'}
      - {series: 'muster_is_leader{instance="b"}', values: '0x60'}
      - {series: 'muster_member_connected{instance="a",node="b"}', values: '1x60'}
      - {series: 'muster_member_connected{instance="b",node="a"}', values: '0x60'}
      - {series: 'muster_export_pending{instance="a"}', values: '5x60'}
      - {series: 'muster_export_paused{instance="a"}', values: '0x60'}
      - {series: 'muster_export_enabled{instance="a"}', values: '1x60'}
      - {series: 'muster_export_delivered_total{instance="a"}', values: '0+10x5 50x55'}
      - {series: 'muster_disk_free_bytes{instance="a"}', values: '5x60'}
      - {series: 'muster_disk_size_bytes{instance="a"}', values: '100x60'}
      - {series: 'muster_appliance_silent{instance="a",serial="1",name="esa1"}', values: '0x19 1x9 0x30'}
      - {series: 'muster_appliance_silent{instance="b",serial="1",name="esa1"}', values: '0x19 1x9 0x30'}
      - {series: 'muster_appliance_silent{instance="a",serial="2",name="esa2"}', values: '0x60'}
      - {series: 'muster_not_storing{instance="a"}', values: '0x4 1 0x4 1x50'}
      - {series: 'muster_retention_waiting_records{instance="a",kind="mail"}', values: '0x19 900x19 0x20'}
      - {series: 'muster_retention_waiting_records{instance="b",kind="mail"}', values: '900x60'}
    alert_rule_test:
      - {eval_time: 25m, alertname: MusterDeletionWaits, exp_alerts: []}
      - eval_time: 35m
        alertname: MusterDeletionWaits
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, kind: mail}
            exp_annotations:
              summary: Deleting mail records waits for a confirmation
              description: muster retention status shows how many, of which period, and why
      - {eval_time: 45m, alertname: MusterDeletionWaits, exp_alerts: []}
      - {eval_time: 21m, alertname: MusterApplianceSilent, exp_alerts: []}
      - eval_time: 23m
        alertname: MusterApplianceSilent
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, serial: '1', name: esa1}
            exp_annotations:
              summary: No log has arrived from esa1 for unusually long
              description: muster appliance list shows the last arrival
      - {eval_time: 31m, alertname: MusterApplianceSilent, exp_alerts: []}
      - {eval_time: 8m, alertname: MusterNotStoring, exp_alerts: []}
      - eval_time: 15m
        alertname: MusterNotStoring
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: New mail is not being stored
              description: muster status shows the reason and how to fix it
      - {eval_time: 10m, alertname: MusterNoQuorum, exp_alerts: []}
      - eval_time: 13m
        alertname: MusterNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a has no quorum: changes and the export are blocked'
              description: Bring voters back, or see docs/guides/recovery.md
      - {eval_time: 60m, alertname: MusterNodeSilent, exp_alerts: []}
      - {eval_time: 60m, alertname: MusterMemberSilent, exp_alerts: []}
      - {eval_time: 30m, alertname: MusterExportStuck, exp_alerts: []}
      - eval_time: 55m
        alertname: MusterExportStuck
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Records are pending, and none has been exported for 45 minutes
              description: muster export status shows why the export is stalled
      - eval_time: 15m
        alertname: MusterDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The data disk of a is over 90% full
              description: A node whose disk is full is suspended
  - name: a healthy site without export, whose records all count as pending
    interval: 1m
    input_series:
      - {series: 'up{job="muster",instance="a"}', values: '1x120'}
      - {series: 'muster_up{instance="a"}', values: '1x120'}
      - {series: 'muster_suspended{instance="a"}', values: '0x120'}
      - {series: 'muster_quorum{instance="a"}', values: '1x120'}
      - {series: 'muster_is_leader{instance="a"}', values: '1x120'}
      - {series: 'muster_alarms_severe{instance="a"}', values: '0x120'}
      - {series: 'muster_export_enabled{instance="a"}', values: '0x120'}
      - {series: 'muster_export_pending{instance="a"}', values: '100+100x120'}
      - {series: 'muster_export_paused{instance="a"}', values: '0x120'}
      - {series: 'muster_export_delivered_total{instance="a"}', values: '0x120'}
      - {series: 'muster_cloud_quota_limit{instance="a"}', values: '0x120'}
      - {series: 'muster_archive_failing{instance="a"}', values: '0x120'}
      - {series: 'muster_page_certificate_expiry_timestamp_seconds{instance="a"}', values: '7776000x120'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 120m, exp_samples: []}
  - name: a dead node on a, a dead page on b, and an old certificate and a failing archive on c
    interval: 1m
    input_series:
      - {series: 'up{job="muster",instance="a"}', values: '1x40'}
      - {series: 'muster_up{instance="a"}', values: '1x9 0x30'}
      - {series: 'up{job="muster",instance="b"}', values: '1x9 0x30'}
      - {series: 'muster_up{instance="b"}', values: '1x9 stale'}
      - {series: 'up{job="other",instance="b"}', values: '0x40'}
      - {series: 'muster_is_leader{instance="c"}', values: '1x40'}
      - {series: 'muster_archive_failing{instance="c"}', values: '1x40'}
      - {series: 'muster_page_certificate_expiry_timestamp_seconds{instance="c"}', values: '1211400x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 11m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="MusterNodeSilent",instance="a"}', value: 1}
          - {labels: '{alertname="MusterScrapeFails",instance="b"}', value: 1}
          - {labels: '{alertname="MusterArchiveFailing",instance="c"}', value: 1}
          - {labels: '{alertname="MusterPageCertificateExpires",instance="c"}', value: 1}
  - name: the leadership of one site moves to a node without a page, and back
    interval: 1m
    input_series:
      - {series: 'up{job="muster",instance="a",site="x"}', values: '1x40'}
      - {series: 'muster_has_leader{instance="a",site="x"}', values: '1x40'}
      - {series: 'muster_is_leader{instance="a",site="x"}', values: '1x9 0x19 1x10'}
      - {series: 'muster_has_leader{instance="b",site="x"}', values: '1x40'}
      - {series: 'muster_is_leader{instance="b",site="x"}', values: '0x40'}
      - {series: 'muster_has_leader{instance="c",site="y"}', values: '1x40'}
      - {series: 'muster_is_leader{instance="c",site="y"}', values: '1x40'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, site) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MusterLeaderNotScraped",site="x"}', value: 1}
      - {expr: ALERTS, eval_time: 35m, exp_samples: []}
  - name: a job of another name
    interval: 1m
    input_series:
      - {series: 'up{job="mail",instance="a"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MusterNotScraped"}', value: 1}
END
python3 -B "$(dirname "$0")/monitoring_dashboard.py" "$1/grafana.json" >>"$folder/test.yml"
"$(dirname "$0")/../promtool" test rules "$folder/test.yml"
