"""Certificates, and TLS connections to a node.

SPDX-License-Identifier: Apache-2.0
"""
import os
import socket
import ssl
import subprocess

from testenv.cluster import Node
from testenv.wait import check, wait_for


def stream_to(address):
    host, port = address.rsplit(":", 1)
    return socket.create_connection((host, int(port)), 5)


def tls_to(address, certificate=None):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if certificate:
        context.load_cert_chain(*certificate)
    return context.wrap_socket(stream_to(address))


def make_certificate(world, name):
    """Of a CA that nobody here knows."""
    key, certificate = (os.path.join(world.directory, f"{name}.{end}") for end in ("key", "crt"))
    done = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                           "-days", "2", "-subj", f"/CN={name}", "-keyout", key, "-out", certificate],
                          capture_output=True, check=False)
    check(done.returncode == 0, f"openssl: {done.stderr.decode()}")
    return certificate, key


def openssl(*arguments, data=b""):
    done = subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=False)
    check(done.returncode == 0, f"openssl {arguments[0]}: {done.stderr.decode()}")
    return done.stdout


def operator_files(cluster, name, role):
    directory = os.path.join(cluster.world.directory, f"of-{name}")
    os.makedirs(directory, exist_ok=True)
    cluster.leader().muster("user", "add", name, role, "--directory", directory)
    files = os.path.join(directory, f"{name}.crt"), os.path.join(directory, f"{name}.key")
    for node in cluster.running():
        wait_for(f"{node.name} knows {name}", lambda node=node: ask_from_afar(node, *files)[0] == 0, 60)
    return files


def ask_from_afar(node: Node, certificate: str, key: str) -> tuple[int, str, str]:
    return node.world.muster(node, "--address", node.settings["rpc_listen"], "--certificate", certificate,
                             "--key", key, "user", "list")
