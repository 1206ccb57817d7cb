"""Prints tests for promtool of the colours that the dashboard's figures have: monitoring_dashboard.py GRAFANA.JSON

SPDX-License-Identifier: Apache-2.0
"""
import json
import sys

DAY = 86400
NOW = 600
HEALTHY = {"up": 1, "muster_up": 1, "muster_quorum": 1, "muster_is_leader": 1, "muster_alarms": 0,
           "muster_open_alerts": 0, "muster_export_pending": 5000, "muster_export_dead_letters": 0,
           "muster_cloud_quota_limit": 8000, "muster_cloud_quota_remaining": 7000, "muster_appliance_silent": 0,
           "muster_retention_capacity_seconds": 90 * DAY, "muster_archive_enabled": 1, "muster_archive_failing": 0,
           "muster_page_certificate_expiry_timestamp_seconds": 90 * DAY,
           "muster_backup_last_timestamp_seconds": NOW - 300, "muster_backup_key_saved": 1}
# What differs from a healthy site, and the panels that must be red.
SITES = (
    ({}, ()),
    ({"muster_cloud_quota_limit": 0, "muster_cloud_quota_remaining": 0}, ()),
    ({**dict.fromkeys(HEALTHY, "stale"), "up": 0}, ("Nodes down",)),
    ({"muster_up": 0}, ("Nodes down",)),
    ({"muster_quorum": 0, "muster_alarms": 1, "muster_export_dead_letters": 1}, ("Quorum", "Problems", "Dead letters")),
    ({"muster_cloud_quota_remaining": 70, "muster_appliance_silent": 1, "muster_archive_failing": 1},
     ("API quota left", "Silent appliances", "Archive failing")),
    ({"muster_page_certificate_expiry_timestamp_seconds": DAY, "muster_backup_key_saved": 0,
      "muster_backup_last_timestamp_seconds": -3 * DAY},
     ("Page certificate expires in", "Recovery key saved", "Time since the last backup")),
)


def count_red(panel: dict) -> str:
    """An expression that is 1 if the panel is red, else 0."""
    target, = panel["targets"]
    assert target["instant"], f"{panel['title']} would keep the last value of a dead site"
    steps = panel["fieldConfig"]["defaults"]["thresholds"]["steps"]
    bounds = ["-Inf", *(step["value"] for step in steps[1:]), "+Inf"]
    ranges = [f"count(({target['expr']}) >= {low} < {high})"
              for step, low, high in zip(steps, bounds, bounds[1:]) if step["color"] == "red"]
    return " or ".join([*ranges, "vector(0)"])


def main(path: str) -> None:
    with open(path) as file:
        stats = {panel["title"]: panel for panel in json.load(file)["panels"] if panel["type"] == "stat"}
    for changes, red in SITES:
        assert set(red) <= set(stats), red
        series = [{"series": name + '{job="muster",instance="a"}', "values": f"{HEALTHY[name]}x9 {value}"}
                  for name, value in {**HEALTHY, **changes}.items()]
        tests = [{"expr": count_red(panel), "eval_time": f"{NOW}s",
                  "exp_samples": [{"labels": "{}", "value": int(title in red)}]} for title, panel in stats.items()]
        print("  -", json.dumps({"interval": "1m", "input_series": series, "promql_expr_test": tests}))


if __name__ == "__main__":
    main(sys.argv[1])
