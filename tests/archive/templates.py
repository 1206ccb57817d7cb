"""A site's own templates: its settings stay, and no record leaves the cluster for an index that would not find it.

SPDX-License-Identifier: Apache-2.0
"""
from typing import Any

from archived import Archive, count_stored
from checking import MARCH, NOW, Clock, keep, start, wait_stored
from front import Answer, Request
from opensearch import ask
from reading import DAY, mids, search
from testenv.cluster import Cluster, World
from testenv.wait import check, check_equal, wait_for
from writing import message, submit

LINK = "https://shop.example/pay?id=" + "0123456789" * 120


def installed(archive: Archive) -> dict[str, Any]:
    return ask(archive.port, "GET", f"/_index_template/{archive.prefix}")["index_templates"][0]["index_template"]


def new_index(archive: Archive) -> dict[str, Any]:
    """What OpenSearch would give a new index."""
    return ask(archive.port, "POST", f"/_index_template/_simulate_index/{archive.prefix}-mail-2030.01")["template"]


def check_upgrades(cluster: Cluster, archive: Archive) -> None:
    """A template of 0.8.0 has its settings in itself. This one has also been edited, and lacks a key."""
    own, path = installed(archive), f"/_index_template/{archive.prefix}"
    component = f"/_component_template/{archive.prefix}.settings"
    check_equal("the defaults", new_index(archive)["settings"]["index"],
                {"codec": "best_compression", "auto_expand_replicas": "0-1"})
    subject = {"type": "text", "analyzer": "cjk"}
    properties = {**own["template"]["mappings"]["properties"], "email.subject": subject}
    del properties["muster.keys.url"]
    settings = {"codec": "best_compression", "auto_expand_replicas": "0-1", "number_of_replicas": 2}
    ask(archive.port, "PUT", path, {
        "index_patterns": own["index_patterns"], "priority": 150, "version": own["version"] - 1,
        "template": {"settings": settings, "mappings": {"dynamic": False, "properties": properties},
                     "aliases": {f"{archive.prefix}_all": {}}}})
    ask(archive.port, "DELETE", component)
    archive.enable(cluster.leader())
    made = new_index(archive)
    check_equal("the replicas take effect", made["settings"]["index"],
                {"codec": "best_compression", "number_of_replicas": "2"})
    check_equal("the other edits", (made["mappings"]["properties"]["email"]["properties"]["subject"],
                                    list(made["aliases"]), installed(archive)["priority"]),
                (subject, [f"{archive.prefix}_all"], 150))
    ask(archive.port, "PUT", component, {"template": {"settings": {"number_of_shards": 2}}})
    ask(archive.port, "PUT", path, {**own, "version": own["version"] - 1})
    archive.enable(cluster.leader())
    check_equal("the component after the next upgrade", new_index(archive)["settings"]["index"],
                {"number_of_shards": "2"})


def check_own_component(cluster: Cluster, archive: Archive) -> None:
    """The site has replaced muster's default by a component of its own, whose settings OpenSearch cannot simulate."""
    own, path = installed(archive), f"/_index_template/{archive.prefix}"
    site, component = f"{archive.prefix}.site", f"/_component_template/{archive.prefix}.settings"
    ask(archive.port, "PUT", f"/_component_template/{site}",
        {"template": {"settings": {"number_of_replicas": 2, "write.wait_for_active_shards": 2}}})
    ask(archive.port, "PUT", path, {**own, "composed_of": [site], "version": own["version"] - 1})
    ask(archive.port, "DELETE", component)
    archive.enable(cluster.leader())
    made = ask(archive.port, "GET", component)["component_templates"][0]["component_template"]["template"]
    check_equal("what overrides the site's component", made.get("settings", {}), {})
    ask(archive.port, "PUT", path, own)
    ask(archive.port, "DELETE", f"/_component_template/{site}")


def wait_error(archive: Archive, words: str) -> None:
    wait_for(f"the archive's status says {words!r}",
             lambda: words in str(archive.status()), 120, poll_s=0.1)


def check_other_template(cluster: Cluster, archive: Archive) -> None:
    path = f"/_index_template/{archive.prefix}-site"
    ask(archive.port, "PUT", path, {"index_patterns": [f"{archive.prefix}-*"], "priority": 200,
                                    "template": {"settings": {"number_of_shards": 2}}})
    check("an index template overrides" in archive.enable(cluster.leader(), 3), "enabling says why it fails")
    submit(cluster, [message(1, MARCH + DAY, observables=[{"type": "url", "value": LINK}])])
    wait_error(archive, "an index template overrides")
    check_equal("the indices", ask(archive.port, "GET", f"/{archive.prefix}-*"), {})
    ask(archive.port, "DELETE", path)
    archive.wait_complete()


def copy_index(archive: Archive, source: str, target: str) -> None:
    ask(archive.port, "POST", "/_reindex?refresh=true", {
        "conflicts": "proceed", "source": {"index": source}, "dest": {"index": target, "version_type": "external"}})


def check_other_mapping(cluster: Cluster, archive: Archive) -> None:
    """The index has the document, but is changed to ignore long links. It is then reindexed as the manual says."""
    index, spare = f"{archive.prefix}-mail-2025.03", f"spare-{archive.prefix}"
    ask(archive.port, "PUT", f"/{index}/_mapping",
        {"properties": {"muster.keys.url": {"type": "keyword", "ignore_above": 1024}}})
    keep(cluster, 7)
    said = cluster.leader().muster("archive", "verify", expect=4)
    check(f"{index} lacks muster's mapping of muster.keys.url" in said, said)
    looks = []

    def count_looks(request: Request) -> Answer:
        looks.extend([request] * ("_mapping" in request.path))
        return archive.front.forward(request)
    archive.front.fault = count_looks
    wait_for("several proofs have failed", lambda: len(looks) >= 4, 120, poll_s=0.1)
    check_equal("the cluster's records", count_stored(cluster), 1)
    ask(archive.port, "PUT", f"/{spare}", {"mappings": {"enabled": False}})
    copy_index(archive, index, spare)
    ask(archive.port, "DELETE", f"/{index}")
    copy_index(archive, spare, index)
    ask(archive.port, "DELETE", f"/{spare}")
    wait_stored(cluster, 0)
    check_equal("the long link", mids(search(cluster, key="url", value=LINK)), [1])


def play(world: World, ports: list[int]) -> None:
    Clock(world, NOW // 1000)
    cluster, archive = start(world, ports)
    searches = []

    def note_search(request: Request) -> Answer:
        searches.extend([request.path] * ("/_search" in request.path))
        return archive.front.forward(request)
    archive.front.fault = note_search
    archive.enable(cluster.leader())
    check_upgrades(cluster, archive)
    check_own_component(cluster, archive)
    check_other_template(cluster, archive)
    check(bool(searches) and all("preference=_primary" in path for path in searches), f"a replica may lag: {searches}")
    check_other_mapping(cluster, archive)
