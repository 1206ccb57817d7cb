"""muster-web as the tests use it: started, and asked as a browser or a script asks.

SPDX-License-Identifier: Apache-2.0
"""
import gzip
import http.client
import json
import os
import ssl
import urllib.parse

from testenv.cluster import AS_NOBODY, Node, World
from testenv.wait import PATIENCE, Failure, check, wait_for

PEOPLE = {"vera": "viewer", "oscar": "operator", "adam": "admin"}


def password_of(name):
    return f"{name} has a long one, 5f2e"


class Browser:
    """Requests as the page makes them, unless told otherwise."""

    def __init__(self, address):
        self.address = address
        self.cookie = None
        self.cookies_seen = []

    def ask(self, verb, path, body=None, headers=None):
        """(status, headers, body as JSON or text)"""
        context = ssl._create_unverified_context()  # Made at the start, for this machine alone.
        link = http.client.HTTPSConnection(self.address, context=context, timeout=60 * PATIENCE)
        sent = {"Origin": f"https://{self.address}", "Sec-Fetch-Site": "same-origin"}
        if body is not None:
            sent["Content-Type"] = "application/json"
        if self.cookie:
            sent["Cookie"] = f"__Host-muster={self.cookie}"
        sent.update(headers or {})
        content = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
        link.request(verb, path, content, {name: value for name, value in sent.items() if value is not None})
        answer = link.getresponse()
        data = answer.read()
        text = (gzip.decompress(data) if answer.headers.get("Content-Encoding") == "gzip" else data).decode()
        link.close()
        is_json = answer.headers.get("Content-Type") == "application/json"
        return answer.status, answer.headers, json.loads(text) if is_json and text else text

    def call(self, method, params=None, **headers):
        status, _, answer = self.ask("POST", f"/api/v1/call/{method}", params or {}, headers)
        return status, answer

    def sign_in(self, name, password=None):
        status, headers, answer = self.ask("POST", "/api/v1/session",
                                           {"name": name, "password": password or password_of(name)})
        cookie = headers.get("Set-Cookie", "")
        if status == 200:
            for flag in ("Secure", "HttpOnly", "SameSite=Strict", "Path=/"):
                check(flag in cookie, f"{flag} in the cookie's flags")
            self.cookie = cookie.split(";")[0].split("=", 1)[1]
            self.cookies_seen.append(self.cookie)
        return status, answer


def start_web(world: World, node: Node, *arguments: str) -> None:
    """Start muster-web, as a user of its own if this is root."""
    options = {}
    if os.geteuid() == 0:
        os.chmod(node.directory, 0o711)
        options = AS_NOBODY
    world.public_program("muster-mime")  # muster-web looks for it in its own folder.
    world.spawn([world.public_program("muster-web"), "--socket", node.socket, *arguments],
                os.path.join(world.directory, "web.log"), **options)


def begin(world, node, *arguments):
    port = world.free_port()
    start_web(world, node, "--listen", f"127.0.0.1:{port}", *arguments)
    browser = Browser(f"127.0.0.1:{port}")
    wait_for("muster-web is ready", lambda: browser.ask("GET", "/readyz")[0] == 200, 30, (OSError,))
    return browser


def make_people(node):
    for name, role in PEOPLE.items():
        node.muster("user", "add", name, role, "--directory", node.directory)

        def set_password(name=name):
            node.muster("user", "password", name, "--password-file", "-", secret=password_of(name))
            return True
        # The cluster's level is raised soon after its start.
        wait_for(f"{name} has a password", set_password, 30, (Failure,))
    text = node.muster("user", "password", "vera", "--password-file", "-", secret="short", expect=2)
    check("12 characters" in text, text)


class Script(Browser):
    """Requests as `curl -d` makes them: no cookie, no Origin, and the type of a form."""

    def __init__(self, address: str, token: str) -> None:
        super().__init__(address)
        self.token = token

    def ask(self, verb, path, body=None, headers=None):
        return super().ask(verb, path, body, {
            "Origin": None, "Sec-Fetch-Site": None, "Authorization": f"Bearer {self.token}",
            "Content-Type": "application/x-www-form-urlencoded", **(headers or {})})


def new_script(node: Node, address: str, name: str, role: str, *options: str) -> Script:
    script = Script(address, node.muster("api", "token", "create", name, role, *options).strip())
    wait_for(f"the token {name} is known", lambda: script.ask("GET", "/api/v1/session")[0] == 200)
    return script


def download(path: str, params: dict) -> str:
    return f"/api/v1/file/{path}?" + urllib.parse.urlencode({"params": json.dumps(params)})


class Proxied(Browser):
    """Requests as a reverse proxy with single sign-on passes them on."""

    def __init__(self, address: str, secret: str | None, name: str | None = None, groups: str | None = None,
                 client: str = "203.0.113.9") -> None:
        super().__init__(address)
        self.added = {"X-Muster-Proxy-Secret": secret, "X-Forwarded-User": name, "X-Forwarded-Groups": groups,
                      "X-Forwarded-For": f"192.0.2.66, {client}"}

    def ask(self, verb, path, body=None, headers=None):
        return super().ask(verb, path, body, {**self.added, **(headers or {})})

    def role(self) -> str | int:
        status, _, answer = self.ask("GET", "/api/v1/session")
        return answer["role"] if status == 200 else status
