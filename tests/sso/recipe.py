"""Runs the manual's configuration of Apache, with only its addresses and secrets replaced: recipe.py WORK

SPDX-License-Identifier: Apache-2.0
"""
import os
import pathlib
import socket
import subprocess
import sys

from testenv.cluster import Cluster, World
from testenv.marked_mail import MARK, records
from testenv.page import Proxied, begin
from testenv.slapd import make_certificate
from testenv.wait import Failure, check_equal, wait_for

MANUAL = pathlib.Path(__file__).parents[2] / "docs/guides/single-sign-on.md"
MODULES = ("mpm_event", "authn_core", "authz_core", "authz_user", "auth_openidc", "headers", "proxy", "proxy_http",
           "ssl")
SERVER = """ServerName localhost
Listen 127.0.0.1:{port}
User nobody
Group nogroup
DefaultRuntimeDir {folder}
PidFile {folder}/apache.pid
ErrorLog /dev/stderr
<VirtualHost *:{port}>
SSLEngine on
SSLCertificateFile {certificate}
SSLCertificateKeyFile {key}
OIDCCABundlePath {certificate}
{recipe}
</VirtualHost>
"""


def listens(port: int) -> bool:
    with socket.create_connection(("127.0.0.1", port)):
        return True


def needs_encoding() -> bool:
    version = subprocess.check_output(["dpkg-query", "-W", "-f", "${Version}", "libapache2-mod-auth-openidc"])
    return subprocess.run(["dpkg", "--compare-versions", version, "ge", "2.4.15"], check=False).returncode == 0


def browse(world: World, work: str, port: int, config: str, encoding: str) -> None:
    """latin1 is what mod_auth_openidc sends from 2.4.15 on, unless it is told otherwise."""
    path = pathlib.Path(world.directory, "apache.conf")
    path.write_text(config.replace("\nOIDCPassClaimsAs environment", f"\nOIDCPassClaimsAs environment {encoding}"))
    apache = world.spawn(["/usr/sbin/apache2", "-X", "-f", str(path)], str(path.with_suffix(".log")),
                         {"no_proxy": "localhost"})
    try:
        wait_for("Apache listens", lambda: listens(port), 60, (OSError,))
        subprocess.run(["node", f"{work}/browser.mjs", f"https://localhost:{port}/", encoding, f"{work}/helpdesk.png"],
                       check=True, env={**os.environ, "no_proxy": "localhost"})
    finally:
        apache.kill()
        apache.wait()


def main(work: str) -> None:
    with World("sso") as world:
        folder = pathlib.Path(world.directory)
        cluster = Cluster(world, 1, web_user="nobody")
        cluster.form()
        node = cluster.nodes[0]
        secret = wait_for("the proxy is enabled", lambda: node.muster(
            "sso", "enable", "--operators", "soc", "--viewers", "メール", "--helpdesk", "service-desk",
            "--sign-out", "/oidc/callback?logout="), 30, (Failure,)).strip()
        node.call("records.submit", {"feed": "test", "records": records(MARK, "7")})
        certificate = make_certificate(world.directory, "localhost", "-addext", "subjectAltName=DNS:localhost")
        key = folder / "localhost.key"
        key.chmod(0o644)
        address = begin(world, node, "--certificate", certificate, "--key", str(key)).address
        port, provider_port = world.free_port(), world.free_port()
        recipe = MANUAL.read_text().split("```apache\n")[1].split("```")[0]
        for old, new in (("login.example.com", f"localhost:{provider_port}"),
                         ("muster.example.com", f"localhost:{port}"), ("mx1.example.com:8443", address),
                         ("/etc/apache2/muster-ca.pem", certificate), ("PROXY_SECRET", secret)):
            recipe = recipe.replace(old, new)
        config = "".join(f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so\n" for name in MODULES)
        config += SERVER.format(port=port, folder=folder, certificate=certificate, key=key, recipe=recipe)
        provider = world.spawn(["node", f"{work}/provider.mjs", str(provider_port),
                                f"https://localhost:{port}/oidc/callback", certificate, str(key)],
                               str(folder / "provider.log"))
        try:
            wait_for("the provider listens", lambda: listens(provider_port), 60, (OSError,))
            browse(world, work, port, config, "none" if needs_encoding() else "")
            browse(world, work, port, config, "latin1")
        finally:
            provider.kill()
            provider.wait()
        line = node.call("audit.list", {"method": "case_new"})["lines"][0]
        check_equal("the audit log", (line["actor"], line["origin"]),
                    ("operator otto (proxy)", "127.0.0.1, web on a"))
        sessions = node.call("session.list")["sessions"]
        check_equal("the sessions", sorted((one["name"], one["origin"]) for one in sessions),
                    [(name, "127.0.0.1") for name in ("hana", "otto")])  # The third user has signed out.
        check_equal("headers sent around the proxy", Proxied(address, None, "otto", "soc").role(), 401)


if __name__ == "__main__":
    main(sys.argv[1])
