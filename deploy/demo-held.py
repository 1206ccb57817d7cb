#!/usr/bin/env python3
"""For deploy/demo: give the simulated management appliance the mail that the logs call held.

Reads `muster records search -o json`, and writes the simulator's new state. The arguments are further messages for it.

SPDX-License-Identifier: Apache-2.0
"""
import datetime
import json
import sys

FIRST_NUMBER = 1000


def main() -> None:
    held = [json.loads(text) for text in sys.argv[1:]]
    for row in json.load(sys.stdin)["records"]:
        record = row["record"]
        for result in row["results"]:
            if result["disposition"] != "quarantined" or not result["quarantine"]:
                continue
            name = result["quarantine"].title()
            held.append({
                "quarantine": "" if name == "Spam" else name, "mid": FIRST_NUMBER + len(held), "esa_mid": record["mid"],
                "esa_host": record["serial"].rpartition("-")[2].lower() + ".larkfield.example",
                "subject": record["subject"], "sender": record["sender"], "recipients": result["recipients"],
                "received": int(datetime.datetime.fromisoformat(record["start"]).timestamp())})
    json.dump({"product": "sma", "quarantined": held}, sys.stdout)


if __name__ == "__main__":
    main()
