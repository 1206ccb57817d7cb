"""Debian's slapd on loopback, with a CA of its own and the entries that a test gives it.

SPDX-License-Identifier: Apache-2.0
"""
import os
import socket
import subprocess

from testenv.cluster import World
from testenv.wait import wait_for

BASE = "dc=example,dc=test"
READER = f"cn=muster,{BASE}"
READER_PASSWORD = "what muster reads with, 91c4"

# Like Active Directory, it accepts a DN with an empty password, as an anonymous bind. Like a hardened server, it gives
# one entry for a search, even if two match.
CONFIG = """include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
moduleload /usr/lib/ldap/back_mdb
allow bind_anon_dn
TLSCertificateFile {folder}/server.crt
TLSCertificateKeyFile {folder}/server.key
database mdb
suffix "{base}"
directory {folder}/data
dbnosync
sizelimit 1
access to attrs=userPassword by anonymous auth
access to * by dn.exact="{reader}" read
"""


def make_certificate(folder: str, name: str, *arguments: str) -> str:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", *arguments],
                   cwd=folder, check=True, capture_output=True)
    return os.path.join(folder, f"{name}.crt")


class Slapd:
    """Its certificate is for 127.0.0.1. It also listens on 127.0.0.2, as `misnamed_url`."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.folder = os.path.join(world.directory, "slapd")
        self.config = os.path.join(self.folder, "slapd.conf")
        os.makedirs(os.path.join(self.folder, "data"))
        self.ca = make_certificate(self.folder, "ca")
        self.other_ca = make_certificate(self.folder, "other")
        make_certificate(self.folder, "server", "-CA", "ca.crt", "-CAkey", "ca.key", "-addext",
                         "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE")
        with open(self.config, "w") as file:
            file.write(CONFIG.format(folder=self.folder, base=BASE, reader=READER))
        self.port = world.free_port()
        self.url = f"ldaps://127.0.0.1:{self.port}"
        self.starttls_url = f"ldap://127.0.0.1:{world.free_port()}"
        self.misnamed_url = f"ldaps://127.0.0.2:{world.free_port('127.0.0.2')}"
        self.tool("slapadd", f"dn: {BASE}\nobjectClass: domain\n\n"
                             f"dn: {READER}\nobjectClass: person\nsn: x\nuserPassword: {READER_PASSWORD}\n")

    def tool(self, name: str, ldif: str) -> None:
        """slapadd or slapmodify. With mdb they also work while slapd runs."""
        subprocess.run(["/usr/sbin/slapd", "-T", name.removeprefix("slap"), "-f", self.config], input=ldif.encode(),
                       check=True)

    def start(self) -> None:
        urls = " ".join((self.starttls_url, self.misnamed_url, self.url))
        self.process = self.world.spawn(["/usr/sbin/slapd", "-d", "0", "-f", self.config, "-h", urls],
                                        os.path.join(self.folder, "slapd.log"))

        def listens() -> bool:
            with socket.create_connection(("127.0.0.1", self.port)):
                return True
        wait_for("slapd listens", listens, 30, (OSError,))

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()
