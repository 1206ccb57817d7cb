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
import subprocess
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
    for family, path in (("visibility", "/ctia/status"), ("sse", "/ctia/status"),
                         ("private-intel", "/iroh/profile/whoami"), ("visibility", "/nothing")):
        reply = cloud.call(family, "GET", path)
        check_equal(f"{family} {path}", reply.status, 404)
        assert reply.headers["Content-Type"].startswith("text/html"), reply.headers
    reply = cloud.token_reply("europe")
    check_equal("client of another region", (reply.status, reply.json["error"]), (400, "invalid_client"))
    reply = cloud.bundle([], cloud.bearer(), region="eu")
    check_equal("token of nam in eu", (reply.status, reply.json["error"]), (401, "jwt_invalid_signature"))


def test_certificates_verify(cloud):
    host = {("visibility", "eu"): "visibility.eu.amp.cisco.com", ("sse", "nam"): "api-sse.cisco.com"}
    for (family, region), name in host.items():
        parts = urlsplit(cloud.url(family, region))
        for server_name in (name, "localhost", "127.0.0.1"):
            with socket.create_connection((parts.hostname, parts.port)) as raw:
                with cloud.context().wrap_socket(raw, server_hostname=server_name) as tls:
                    assert tls.version() in ("TLSv1.2", "TLSv1.3"), tls.version()
    parts = urlsplit(cloud.url("visibility", "nam"))
    with socket.create_connection((parts.hostname, parts.port)) as raw:
        try:
            cloud.context().wrap_socket(raw, server_hostname="api-sse.cisco.com")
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


def test_register(cloud):
    key, csr = cloud.make_key("reg")
    token = cloud.reg_token()
    first = cloud.register(token, "SERIAL-1", csr)
    check_equal("register", (first.status, first.json["status"]), (202, "in_progress"))
    resumed = cloud.register(token, "SERIAL-1", csr)
    check_equal("resumed", resumed.json["registration_id"], first.json["registration_id"])
    done = cloud.registered(first.json["registration_id"])
    check_equal("registered", (done["status"], done["tenant"]["id"]), ("registered", "org-1"))
    late = cloud.register(token, "SERIAL-1", csr)
    check_equal("resumed when done", (late.status, late.json), (200, done))
    text = subprocess.run(["openssl", "x509", "-noout", "-subject", "-pubkey"], check=True,
                          input=done["certificate"], capture_output=True, text=True).stdout
    assert done["device_id"] in text, text
    public = subprocess.run(["openssl", "pkey", "-in", key, "-pubout"], check=True,
                            capture_output=True, text=True).stdout
    assert public in text
    _, csr2 = cloud.make_key("reg2")
    rows = [
        (cloud.register(token, "SERIAL-1", csr2), 409, "token_used"),
        (cloud.register("0" * 31, "S", csr2), 400, "token_malformed"),
        (cloud.register(cloud.reg_token(kind="malformed"), "S", csr2), 400, "token_malformed"),
        (cloud.register(cloud.reg_token(kind="unknown"), "S", csr2), 401, "token_invalid"),
        (cloud.register(cloud.reg_token(kind="expired"), "S", csr2), 401, "token_expired"),
        (cloud.register(cloud.reg_token(kind="used"), "S", csr2), 409, "token_used"),
        (cloud.register(cloud.reg_token("eu"), "S", csr2), 403, "wrong_region"),
        (cloud.register(cloud.reg_token(), "S", "no csr"), 400, "csr_invalid"),
        (cloud.register(cloud.reg_token(), "S", csr), 409, "key_in_use"),
        (cloud.register(cloud.reg_token(), "SERIAL-1", csr2), 409, "device_registered"),
        (cloud.call("sse", "POST", "/sim/v1/devices:register", "["), 400, "malformed_json"),
        (cloud.call("sse", "POST", "/sim/v1/devices:register", {"token": "x"}), 400,
         "invalid_request"),
        (cloud.call("sse", "GET", "/sim/v1/registrations/reg-0"), 404, "registration_not_found"),
    ]
    for reply, status, code in rows:
        check_equal("register", (reply.status, reply.code), (status, code))
    check_equal("device_id of the other", rows[9][0].json["error"]["device_id"], done["device_id"])
    cloud.admin("POST", "/tenants/org-9", {"disabled": True})
    reply = cloud.register(cloud.reg_token(org="org-9"), "S", csr2)
    check_equal("tenant", (reply.status, reply.code), (403, "tenant_disabled"))
    cloud.admin("POST", "/tenants/org-9", {"disabled": False})
    check_equal("tenant enabled", cloud.register(cloud.reg_token(org="org-9"), "S", csr2).status, 202)


def test_registration_time_and_faults(cloud):
    cloud.admin("POST", "/registration", {"delay_ms": 120000})
    _, csr = cloud.make_key("slow")
    slow = cloud.register(cloud.reg_token(), "SLOW", csr).json["registration_id"]
    check_equal("slow", cloud.registration(slow)["status"], "in_progress")
    listed = cloud.call("sse", "GET", "/sim/v1/devices?serial=SLOW", headers=cloud.bearer()).json
    check_equal("list", [(d["status"], d["device_id"]) for d in listed["devices"]], [("registering", None)])
    cloud.admin("POST", "/time/advance", {"s": 120})
    check_equal("after the delay", cloud.registration(slow)["status"], "registered")
    cloud.admin("POST", "/registration", {"delay_ms": 300})
    cloud.fault(action="stuck")
    _, csr = cloud.make_key("stuck")
    stuck = cloud.register(cloud.reg_token(), "STUCK", csr).json["registration_id"]
    cloud.admin("POST", "/time/advance", {"s": 600})
    check_equal("stuck", cloud.registration(stuck)["status"], "in_progress")
    cloud.fault(action="registration_failed")
    token, (_, csr) = cloud.reg_token(), cloud.make_key("failed")
    failed = cloud.register(token, "FAILED", csr).json["registration_id"]
    check_equal("failed", cloud.registered(failed)["error"]["code"], "enrolment_failed")
    check_equal("failed stays failed", cloud.register(token, "FAILED", csr).json["status"], "failed")
    _, csr = cloud.make_key("failed2")
    check_equal("a new token helps", cloud.register(cloud.reg_token(), "FAILED", csr).status, 202)
    cloud.fault(action="close_after_apply", path="/sim/v1/devices:register")
    token, (_, csr) = cloud.reg_token(), cloud.make_key("lost")
    try:
        cloud.register(token, "LOST", csr)
        raise AssertionError("a reply came")
    except (OSError, http.client.HTTPException):
        pass
    cloud.admin("POST", "/time/advance", {"s": 7200})
    reply = cloud.register(token, "LOST", csr)
    check_equal("lost reply, expired token", (reply.status, reply.json["status"]), (200, "registered"))
    count = [d for d in cloud.admin("GET", "/devices").json["devices"] if d["serial"] == "LOST"]
    check_equal("one device", len(count), 1)


def test_device_life(cloud):
    device, pair = cloud.device("LIFE")
    other, other_pair = cloud.device("OTHER")
    path = "/sim/v1/devices/" + device

    def ask(method, tail="", body=None, certificate=pair):
        return cloud.call("sse", method, path + tail, body, certificate=certificate)

    reply = ask("GET")
    check_equal("GET", (reply.status, reply.json["status"], reply.json["serial"]), (200, "registered", "LIFE"))
    check_equal("heartbeat", ask("POST", ":heartbeat").status, 204)
    assert ask("GET").json["last_seen"]
    check_equal("no certificate", (ask("GET", certificate=None).status, ask("GET", certificate=None).code),
                (401, "certificate_required"))
    reply = ask("GET", certificate=other_pair)
    check_equal("another device", (reply.status, reply.code), (403, "wrong_device"))
    for caller in ({"certificate": pair}, {"headers": cloud.bearer()}):
        listed = cloud.call("sse", "GET", "/sim/v1/devices?serial=LIFE", **caller).json["devices"]
        check_equal("list by serial", [d["device_id"] for d in listed], [device])
    for headers, code in (({}, "authentication_required"), ({"Authorization": "Bearer x"},
                                                            "bearer_invalid")):
        reply = cloud.call("sse", "GET", "/sim/v1/devices?serial=LIFE", headers=headers)
        check_equal("list", (reply.status, reply.code), (401, code))
    listed = cloud.call("sse", "GET", "/sim/v1/devices", headers=cloud.bearer("other-org")).json
    check_equal("another tenant sees none", listed["devices"], [])
    cloud.admin("POST", f"/devices/{device}/suspend")
    check_equal("suspended", ask("GET").json["status"], "suspended")
    check_equal("suspended heartbeat", ask("POST", ":heartbeat").code, "device_suspended")
    cloud.admin("POST", f"/devices/{device}/resume")
    cloud.admin("POST", "/registration", {"deregistration_delay_ms": 60000})
    for _ in range(2):
        reply = ask("DELETE")
        check_equal("DELETE", (reply.status, reply.json["status"]), (202, "deleting"))
    cloud.admin("POST", "/time/advance", {"s": 60})
    for method, tail, status, code in (("GET", "", 404, "device_not_found"),
                                       ("DELETE", "", 404, "device_not_found"),
                                       ("POST", ":heartbeat", 410, "device_deregistered")):
        reply = ask(method, tail)
        check_equal("gone", (reply.status, reply.code), (status, code))
    cloud.admin("POST", f"/devices/{other}/delete")
    reply = cloud.call("sse", "POST", f"/sim/v1/devices/{other}:heartbeat", certificate=other_pair)
    check_equal("deleted in the portal", (reply.status, reply.code), (410, "device_deregistered"))
    cloud.device("LIFE")
    again = [d for d in cloud.admin("GET", "/devices").json["devices"] if d["serial"] == "LIFE"]
    check_equal("registered twice, one after the other", [d["registrations"] for d in again], [2, 2])


def test_renewal(cloud):
    device, old = cloud.device("RENEW")
    path = f"/sim/v1/devices/{device}/certificate:renew"
    pairs = [old]
    for number in range(2):
        key, csr = cloud.make_key("renew%d" % number)
        reply = cloud.call("sse", "POST", path, {"csr": csr}, certificate=pairs[-1])
        check_equal("renewal", reply.status, 200)
        again = cloud.call("sse", "POST", path, {"csr": csr}, certificate=pairs[-1])
        check_equal("the same request gives the same certificate", again.json, reply.json)
        name = os.path.join(cloud.folder, f"renew{number}.pem")
        with open(name, "w", encoding="ascii") as file:
            file.write(reply.json["certificate"])
        pairs.append((name, key))
    status = "/sim/v1/devices/" + device
    replies = [cloud.call("sse", "GET", status, certificate=pair) for pair in pairs]
    check_equal("the last two are good", [r.status for r in replies], [401, 200, 200])
    check_equal("replaced twice", replies[0].code, "certificate_unknown")
    _, taken = cloud.device("RENEW2")
    _, csr = cloud.make_key("renew3")
    csr_of_other = subprocess.run(["openssl", "req", "-new", "-key", taken[1], "-subj", "/CN=x"],
                                  check=True, capture_output=True, text=True).stdout
    reply = cloud.call("sse", "POST", path, {"csr": csr_of_other}, certificate=pairs[-1])
    check_equal("another device's key", (reply.status, reply.code), (409, "key_in_use"))
    cloud.admin("POST", f"/devices/{device}/revoke")
    reply = cloud.call("sse", "GET", status, certificate=pairs[-1])
    check_equal("revoked", (reply.status, reply.code), (401, "certificate_revoked"))
    cloud.admin("POST", "/time/advance", {"s": 366 * 86400})
    reply = cloud.call("sse", "GET", "/sim/v1/devices", certificate=taken)
    check_equal("expired", (reply.status, reply.code), (401, "certificate_expired"))
    own_key, _ = cloud.make_key("own")
    own = os.path.join(cloud.folder, "own.pem")
    subprocess.run(["openssl", "req", "-x509", "-key", own_key, "-subj", "/CN=" + device, "-out", own],
                   check=True, capture_output=True)
    reply = cloud.call("sse", "GET", status, certificate=(own, own_key))
    check_equal("forged", (reply.status, reply.code), (401, "certificate_unknown"))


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
    token = cloud.reg_token()
    _, csr = cloud.make_key("secret")
    cloud.register(token, "SECRET", csr)
    cloud.bundle([], bearer)
    record = cloud.admin("GET", "/requests?limit=100000")
    text = record.body.decode()
    raw = bearer["Authorization"].split()[1]
    for secret in (SECRET, token, raw):
        assert secret not in text
        assert hashlib.sha256(secret.encode()).hexdigest() in text
    last = record.json["next"]
    cloud.call("private-intel", "GET", "/ctia/status", headers={"User-Agent": "x/1"})
    later = cloud.admin("GET", f"/requests?since={last}").json["requests"]
    check_equal("since", [(r["family"], r["method"], r["path"], r["status"], r["user_agent"]) for r in later],
                [("private-intel", "GET", "/ctia/status", 200, "x/1")])
