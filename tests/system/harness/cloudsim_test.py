"""Walks the rows of tests/standins/cloudsim/README.md against a running muster-cloudsim, over real TLS.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import hashlib
import http.client
import json
import os
import socket
import ssl
import time
from collections.abc import Iterator
from urllib.parse import urlsplit

import pytest

from testenv.cloud_client import DEADLINE_S, SECRET, CloudClient
from testenv.cluster import World
from testenv.wait import check_equal

TIME = {"start_time": "2026-01-02T03:04:05.000Z"}


@pytest.fixture
def cloud(world: World) -> Iterator[CloudClient]:
    made = CloudClient(world)
    yield made
    made.stop()


def sighting(name, **more):
    return {"external_ids": [name], "observed_time": TIME} | more


def test_hosts_and_regions_are_apart(cloud):
    check_equal("status", cloud.call("private-intel", "GET", "/ctia/status").status, 200)
    check_equal("version", cloud.call("private-intel", "GET", "/ctia/version").status, 200)
    for family, path in (("visibility", "/ctia/status"),
                         ("private-intel", "/iroh/profile/whoami"), ("visibility", "/nothing")):
        reply = cloud.call(family, "GET", path)
        check_equal(f"{family} {path}", reply.status, 404)
        assert reply.headers["Content-Type"].startswith("text/html"), reply.headers
    reply = cloud.token_reply("europe")
    check_equal("client of another region", (reply.status, reply.json["error"]), (400, "invalid_client"))
    reply = cloud.bundle([], cloud.bearer(), region="eu")
    check_equal("token of nam in eu", (reply.status, reply.json["error"]), (401, "jwt_invalid_signature"))


def test_certificates_verify(cloud):
    host = {("visibility", "eu"): "visibility.eu.amp.cisco.com",
            ("private-intel", "nam"): "private.intel.amp.cisco.com"}
    for (family, region), name in host.items():
        parts = urlsplit(cloud.url(family, region))
        for server_name in (name, "localhost", "127.0.0.1"):
            with socket.create_connection((parts.hostname, parts.port)) as raw:
                with cloud.context().wrap_socket(raw, server_hostname=server_name) as tls:
                    assert tls.version() in ("TLSv1.2", "TLSv1.3"), tls.version()
    parts = urlsplit(cloud.url("visibility", "nam"))
    with socket.create_connection((parts.hostname, parts.port)) as raw:
        try:
            cloud.context().wrap_socket(raw, server_hostname="private.intel.amp.cisco.com")
            raise AssertionError("a certificate for another family was accepted")
        except ssl.SSLCertVerificationError:
            pass
    check_equal("key's mode", os.stat(os.path.join(cloud.folder, "ca-key.pem")).st_mode & 0o777, 0o600)


def test_token_rows(cloud):
    good = cloud.token_reply()
    check_equal("token_type", good.json["token_type"], "bearer")
    check_equal("expires_in", good.json["expires_in"], 600)
    assert 1000 < len(good.json["access_token"]) < 2200, len(good.json["access_token"])
    rows = [
        (cloud.token_reply("nobody"), "invalid_client"),
        (cloud.token_reply(password="wrong"), "wrong_client_creds"),
        (cloud.token_reply(form="grant_type=password"), "unsupported_grant_type"),
        (cloud.token_reply(form=""), "invalid_request"),
        (cloud.token_reply(headers={"Content-Type": "application/x-www-form-urlencoded"}),
         "invalid_request"),
        (cloud.token_reply(headers={"Content-Type": "application/json"}), "invalid_request"),
    ]
    for reply, error in rows:
        check_equal("token endpoint", (reply.status, reply.json["error"]), (400, error))
    whoami = cloud.call("visibility", "GET", "/iroh/profile/whoami", headers=cloud.bearer())
    check_equal("whoami", whoami.json["client-id"], "full")
    check_equal("jwks", cloud.call("visibility", "GET", "/.well-known/jwks").json["keys"][0]["alg"], "RS256")


def test_common_failures(cloud):
    whoami = "/iroh/profile/whoami"
    reply = cloud.call("visibility", "GET", whoami)
    check_equal("no token", reply.status, 401)
    check_equal("no token", reply.json["error_description"], "No JWT found in HTTP Authorization header")
    check_equal("without a token: no rate headers", reply.headers["X-Ratelimit-Org-Limit"], None)
    bearer = cloud.bearer()
    reply = cloud.call("visibility", "GET", whoami, headers=bearer)
    check_equal("rate headers", reply.headers["X-Ratelimit-Org-Limit"], "8000")
    assert int(reply.headers["X-Ratelimit-Org-Remaining"]) < 8000
    cloud.admin("POST", "/time/advance", {"s": 601})
    reply = cloud.call("visibility", "GET", whoami, headers=bearer)
    check_equal("a token of nobody", (reply.status, reply.json["error"]), (401, "invalid_jwt"))
    assert "max lifetime has expired since" in reply.json["error_description"]
    reply = cloud.bundle([], bearer)
    check_equal("C2b", (reply.status, reply.json["error"], reply.json["level"]), (401, "jwt_expired", "warn"))
    for how, error in (("revoked", "jwt_revoked"), ("invalid_signature", "jwt_invalid_signature")):
        bearer = cloud.bearer()
        cloud.admin("POST", "/tokens/revoke", {"client_id": "full", "how": how})
        reply = cloud.call("visibility", "GET", whoami, headers=bearer)
        check_equal("a token that was revoked", (reply.status, reply.json["error"]), (401, error))
    reply = cloud.bundle([], cloud.bearer("pivot"))
    check_equal("a missing scope, private intel", (reply.status, reply.json["error"]), (403, "missing_capability"))
    check_equal("a missing scope, private intel", reply.json["capabilities"], "import-bundle")
    cloud.admin("POST", "/clients", {"id": "narrow", "password": SECRET, "region": "nam",
                                     "scopes": "casebook"})
    reply = cloud.call("visibility", "GET", "/iroh/iroh-enrich/settings",
                       headers=cloud.bearer("narrow"))
    check_equal("a missing scope, visibility", (reply.status, reply.json["missing-scopes"]), (403, ["enrich:read"]))


def test_token_lifetime(cloud):
    cloud.admin("POST", "/token-lifetime", {"s": 60})
    check_equal("shorter life", cloud.token_reply().json["expires_in"], 60)
    cloud.admin("POST", "/token-lifetime", {"s": 600, "omit": True})
    assert "expires_in" not in cloud.token_reply().json


def test_quota(cloud):
    bearer, other = cloud.bearer(), cloud.bearer("other-org")
    cloud.admin("POST", "/quota", {"limit": 2, "window_s": 3600, "org": "org-1"})
    check_equal("within the quota", cloud.bundle([], bearer).status, 200)
    check_equal("shared by the families",
                cloud.call("visibility", "GET", "/iroh/profile/whoami", headers=bearer).status, 200)
    reply = cloud.bundle([], bearer)
    check_equal("the quota", (reply.status, reply.body), (429, b'{"error": "Too Many Requests"}'))
    check_equal("the quota", reply.headers["Content-Length"], "30")
    assert 3590 <= int(reply.headers["Retry-After"]) <= 3600, reply.headers["Retry-After"]
    check_equal("token endpoint", cloud.token_reply().status, 429)
    check_equal("another organisation", cloud.bundle([], other).status, 200)
    cloud.admin("POST", "/time/advance", {"s": 3601})
    check_equal("after the window", cloud.bundle([], cloud.bearer()).status, 200)


def test_rate_limit_variants(cloud):
    rows = [("seconds", "42"), ("seconds_s", "42s"), ("none", None), ("message", "42")]
    for variant, retry_after in rows:
        cloud.fault(action="rate_limit", variant=variant, seconds=42, path="/ctia/")
        reply = cloud.call("private-intel", "GET", "/ctia/status")
        check_equal(variant, (reply.status, reply.headers["Retry-After"]), (429, retry_after))
        check_equal(variant, "message" in reply.json, variant == "message")
    cloud.fault(action="rate_limit", variant="date", path="/ctia/")
    reply = cloud.call("private-intel", "GET", "/ctia/status")
    assert reply.headers["Retry-After"].endswith(" GMT"), reply.headers["Retry-After"]


def test_import(cloud):
    bearer = cloud.bearer()
    before = cloud.summary()
    first = cloud.bundle([sighting("m-1"), sighting("m-2", id="transient:2"), sighting("x-3")], bearer)
    results = first.json["results"]
    check_equal("another order", [r["external_ids"][0] for r in results], ["x-3", "m-2", "m-1"])
    check_equal("all are new", {r["result"] for r in results}, {"created"})
    check_equal("original_id", [r.get("original_id") for r in results], [None, "transient:2", None])
    assert first.headers["X-RateLimit-GROUP-Limit"]
    ids = {r["external_ids"][0]: r["id"] for r in results}
    assert ids["m-1"].startswith("https://private.intel.amp.cisco.com:443/ctia/sighting/sighting-")
    again = cloud.bundle([sighting("m-1"), sighting("m-2", count=7), sighting("x-3"),
                          sighting("m-4")], bearer).json["results"]
    check_equal("again", [(r["external_ids"][0], r["result"]) for r in again],
                [("m-4", "created"), ("x-3", "created"), ("m-2", "exists"), ("m-1", "exists")])
    check_equal("same ids", {r["id"] for r in again if r["result"] == "exists"}, {ids["m-1"], ids["m-2"]})
    after = cloud.summary()
    grown = {key: after[key] - before[key] for key in after if isinstance(after[key], int)}
    check_equal("summary", grown,
                {"bundles": 2, "received_entities": 7, "created": 5, "exists": 2, "errors": 0,
                 "distinct_external_ids": 3, "duplicates_within": 2, "same_id_different_body": 1,
                 "doubled": 0, "without_external_id": 2, "other_entities": 0})
    lines = cloud.admin("GET", "/sightings/external-ids").body.decode().split()
    assert {"m-1", "m-2", "m-4"} <= set(lines) and "x-3" not in lines, lines
    last = cloud.admin("GET", "/sightings/last?count=2").json
    check_equal("last", [s["external_ids"] for s in last], [["m-4"], ["x-3"]])


def test_import_refused(cloud):
    bearer = cloud.bearer()
    before = cloud.summary()["created"]
    rows = [
        (cloud.bundle([sighting("m-%d" % i) for i in range(2001)], bearer),
         b"Bundle max nb of entities: 2000"),
        (cloud.bundle([], bearer, casebooks=[]), b'{"errors":{"casebooks":"disallowed-key"}}'),
        (cloud.bundle([{"external_ids": ["m-9"]}], bearer),
         b'{"errors":{"sightings":[{"observed_time":"missing-required-key"}]}}'),
        (cloud.call("private-intel", "POST", "/ctia/bundle/import", {"sightings": []}, bearer),
         b'{"errors":{"source":"missing-required-key"}}'),
        (cloud.call("private-intel", "POST", "/ctia/bundle/import", "{", bearer),
         b'{"type":"json-parse-exception","message":"Malformed JSON"}'),
    ]
    for reply, body in rows:
        check_equal("refused bundle", (reply.status, reply.body), (400, body))
    reply = cloud.call("private-intel", "POST", "/ctia/bundle/import", "x",
                       bearer | {"Content-Encoding": "gzip"})
    check_equal("compressed body", reply.status, 415)
    check_equal("nothing was imported", cloud.summary()["created"], before)


def test_entity_errors(cloud):
    bearer = cloud.bearer()
    cloud.fault(action="entity_error", external_id_prefix="m-bad", error_type="es-error")
    long_title = sighting("m-long", title="\U0001F600" * 513)
    reply = cloud.bundle([sighting("m-bad-1"), sighting("m-good-1"), long_title], bearer)
    check_equal("partly refused", reply.status, 200)
    by_id = {r["external_ids"][0]: r for r in reply.json["results"]}
    check_equal("good one", by_id["m-good-1"]["result"], "created")
    check_equal("bad", (by_id["m-bad-1"]["result"], by_id["m-bad-1"]["error"]), ("error", {"type": "es-error"}))
    check_equal("long title", by_id["m-long"]["error"], "Entity validation Error")
    retried = cloud.bundle([sighting("m-bad-1")], bearer).json["results"]
    check_equal("it was not stored before", retried[0]["result"], "created")


def test_refresh_delay(cloud):
    bearer = cloud.bearer()
    before = cloud.summary()["doubled"]
    cloud.admin("POST", "/refresh", {"delay_ms": 60000, "wait_for": False})
    for _ in range(2):
        result = cloud.bundle([sighting("m-slow")], bearer).json["results"][0]
        check_equal("not found yet", result["result"], "created")
    check_equal("doubled", cloud.summary()["doubled"] - before, 1)
    cloud.admin("POST", "/time/advance", {"s": 60})
    result = cloud.bundle([sighting("m-slow")], bearer).json["results"][0]
    check_equal("found at last", result["result"], "exists")


def test_keep_alive_chunks_and_continue(cloud):
    bearer = cloud.bearer()
    connection = cloud.connect("private-intel", "nam")
    parts = (json.dumps({"source": "s", "sightings": [sighting("m-chunk")]})[i:i + 7].encode()
             for i in range(0, 200, 7))
    connection.request("POST", "/ctia/bundle/import?external-key-prefixes=m-",
                       (part for part in parts if part), bearer, encode_chunked=True)
    answer = connection.getresponse()
    check_equal("chunked request", json.loads(answer.read())["results"][0]["result"], "created")
    local = connection.sock.getsockname()
    reply = cloud.call("private-intel", "GET", "/ctia/status", connection=connection)
    check_equal("same connection", (reply.status, connection.sock.getsockname()), (200, local))
    connection.close()
    parts = urlsplit(cloud.url("admin", None))
    with socket.create_connection((parts.hostname, parts.port), DEADLINE_S) as raw:
        raw.sendall(b"POST /latency HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 8\r\n\r\n")
        check_equal("100-continue", raw.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        raw.sendall(b'{"ms":0}')
        assert raw.recv(1000).startswith(b"HTTP/1.1 200 OK\r\n")
        raw.sendall(b"GET /healthz HTTP/1.1\r\n\r\nGET /healthz HTTP/1.1\r\nConnection: close\r\n\r\n")
        text = b""
        while piece := raw.recv(1000):
            text += piece
        check_equal("pipelined", text.count(b"HTTP/1.1 200 OK"), 2)


def broken(cloud):
    """How a call failed: the exception's class."""
    try:
        cloud.call("private-intel", "GET", "/ctia/status")
    except (OSError, http.client.HTTPException) as error:
        return type(error)
    return None


@pytest.mark.parametrize("action, kinds", [
    ("reset", ConnectionResetError), ("close", http.client.RemoteDisconnected),
    ("cut_body", http.client.IncompleteRead), ("wrong_certificate", ssl.SSLCertVerificationError),
    pytest.param("tls_failure", (ssl.SSLError, ConnectionResetError), id="tls_failure")])
def test_faults_on_the_wire(cloud, action, kinds):
    cloud.fault(action=action, family="private-intel")
    kind = broken(cloud)
    assert kind is not None and issubclass(kind, kinds), (action, kind)
    check_equal("only once: " + action, broken(cloud), None)


def test_faults_in_the_reply(cloud):
    def status(**script):
        cloud.fault(path="/ctia/status", **script)
        return cloud.call("private-intel", "GET", "/ctia/status")

    whole = {"status": "ok"}
    reply = status(action="status", status=503, body="html", retry_after="7")
    check_equal("html 503", (reply.status, reply.headers["Retry-After"]), (503, "7"))
    assert reply.body.startswith(b"<!DOCTYPE html>")
    reply = status(action="status", status=500)
    check_equal("a server error", (reply.status, reply.json["type"]), (500, "unknown-exception"))
    check_equal("empty", status(action="status", status=502, body="empty").body, b"")
    check_equal("truncated", status(action="truncate_json").body, b'{"statu')
    reply = status(action="html_200")
    check_equal("html 200", (reply.status, reply.headers["Content-Type"][:9]), (200, "text/html"))
    reply = status(action="chunked")
    check_equal("chunked", (reply.headers["Transfer-Encoding"], reply.json), ("chunked", whole))
    reply = status(action="large_body", size=1000000)
    assert len(reply.body) > 1000000 and reply.json["status"] == "ok"
    reply = status(action="gzip")
    check_equal("gzip", (reply.headers["Content-Encoding"], json.loads(gzip.decompress(reply.body))), ("gzip", whole))
    reply = status(action="unauthorized", error="jwt_revoked")
    check_equal("unauthorized", (reply.status, reply.json["error"]), (401, "jwt_revoked"))
    for script in ({"action": "stall", "stall_ms": 200}, {"action": "delay", "delay_ms": 200}):
        begin = time.monotonic()
        check_equal(script["action"], status(**script).json, whole)
        assert time.monotonic() - begin >= 0.19, script
    check_equal("fired", [f["fired"] for f in cloud.admin("GET", "/faults").json["faults"]][-2:], [1, 1])


def test_lost_reply_after_import(cloud):
    bearer = cloud.bearer()
    for action in ("close_after_apply", "reset_after_apply"):
        name = "m-" + action
        cloud.fault(action=action, path="/ctia/bundle/import")
        try:
            cloud.bundle([sighting(name)], bearer)
            raise AssertionError("a reply came")
        except (OSError, http.client.HTTPException):
            pass
        result = cloud.bundle([sighting(name)], bearer).json["results"][0]
        check_equal("it was applied", result["result"], "exists")
    lost = cloud.admin("GET", "/requests?path=/ctia/bundle&limit=100000").json["requests"][-2]
    check_equal("record of a lost reply", (lost["status"], lost["fault"]), (0, "reset_after_apply"))


def test_exporters(cloud):
    bearer = cloud.bearer()
    for number, agent in enumerate(["muster/1 (a)", "muster/1 (a)", "muster/1 (b)", "muster/1 (a)"]):
        cloud.bundle([sighting("m-e%d" % number)], bearer | {"User-Agent": agent})
    told = cloud.admin("GET", "/exporters").json
    ours = {e["user_agent"]: e["bundles"] for e in told["exporters"] if "muster" in e["user_agent"]}
    check_equal("exporters", ours, {"muster/1 (a)": 3, "muster/1 (b)": 1})
    check_equal("runs", [r["bundles"] for r in told["runs"] if "muster" in r["user_agent"]], [2, 1, 1])


def test_record_keeps_no_secret(cloud):
    bearer = cloud.bearer()
    cloud.bundle([], bearer)
    record = cloud.admin("GET", "/requests?limit=100000")
    text = record.body.decode()
    raw = bearer["Authorization"].split()[1]
    for secret in (SECRET, raw):
        assert secret not in text
        assert hashlib.sha256(secret.encode()).hexdigest() in text
    last = record.json["next"]
    cloud.call("private-intel", "GET", "/ctia/status", headers={"User-Agent": "x/1"})
    later = cloud.admin("GET", f"/requests?since={last}").json["requests"]
    check_equal("since", [(r["family"], r["method"], r["path"], r["status"], r["user_agent"]) for r in later],
                [("private-intel", "GET", "/ctia/status", 200, "x/1")])
