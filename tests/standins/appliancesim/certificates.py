"""The simulated appliance's certificates for HTTPS.

SPDX-License-Identifier: Apache-2.0
"""
import base64
import datetime
import hashlib
import ipaddress
import os
import ssl

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

PEM = serialization.Encoding.PEM


def sign(name: str, key: ec.EllipticCurvePrivateKey, issuer: str, issuer_key: ec.EllipticCurvePrivateKey,
         extension: x509.ExtensionType) -> bytes:
    now, year = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=365)
    names = [x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)]) for text in (issuer, name)]
    builder = x509.CertificateBuilder(*names, key.public_key(), x509.random_serial_number(), now - year, now + year)
    return builder.add_extension(extension, False).sign(issuer_key, hashes.SHA256()).public_bytes(PEM)


class Certificates:
    """"first" and "renewed" are issued by the CA in `ca_path`, and "misnamed" too, but for another address.
    "second" is a stranger's own. `anonymous` has no certificate at all."""

    def __init__(self, directory: str) -> None:
        self.ca_path = os.path.join(directory, "ca.pem")
        self.contexts: dict[str, ssl.SSLContext] = {}
        self.pins: dict[str, str] = {}
        self.anonymous = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.anonymous.maximum_version = ssl.TLSVersion.TLSv1_2
        self.anonymous.set_ciphers("AECDH:@SECLEVEL=0")
        ca_key = ec.generate_private_key(ec.SECP256R1())
        with open(self.ca_path, "wb") as file:
            file.write(sign("Simulated CA", ca_key, "Simulated CA", ca_key, x509.BasicConstraints(True, 0)))
        for name in ("first", "renewed", "misnamed", "second"):
            key = ec.generate_private_key(ec.SECP256R1())
            address = ipaddress.ip_address("192.0.2.1" if name == "misnamed" else "127.0.0.1")
            issuer = (name, key) if name == "second" else ("Simulated CA", ca_key)
            with open(os.path.join(directory, name + ".pem"), "wb") as file:
                file.write(sign(name, key, *issuer, x509.SubjectAlternativeName([x509.IPAddress(address)])))
                file.write(key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
            self.contexts[name] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.contexts[name].set_ecdh_curve("prime256v1")  # Some systems prefer P-384, which is far slower.
            self.contexts[name].load_cert_chain(file.name)
            os.remove(file.name)
            public = key.public_key().public_bytes(serialization.Encoding.DER,
                                                   serialization.PublicFormat.SubjectPublicKeyInfo)
            self.pins[name] = "sha256//" + base64.b64encode(hashlib.sha256(public).digest()).decode()
