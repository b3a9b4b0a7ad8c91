"""Three members with TLS, access control and secrets, and a load balancer for them. Everything is on loopback."""

import contextlib
import http.server
import itertools
import json
import os
import select
import socket
import socketserver
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
BUILD = os.environ.get("BUILD", "release")
SERVER = REPOSITORY / "artifacts/bin/Concord.Server" / BUILD / "concord-server"
CLI = REPOSITORY / "artifacts/bin/Concord.Cli" / BUILD / "concord"
CLEAN_ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("CONCORD_")}


def until(read, expected):
    deadline, pause = time.monotonic() + 90, 0.05
    while (actual := read()) != expected:
        assert time.monotonic() < deadline, f"{actual!r} did not become {expected!r}"
        time.sleep(pause)
        # Many reads start a process, which would keep a core busy for the whole wait.
        pause = min(2 * pause, 1)


class Cluster(contextlib.ExitStack):
    def start(self, folder, can_be_cut=False):
        with contextlib.ExitStack() as held:
            ports = [held.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(6)]
        self.ports, self.certificate = ports[:3], str(folder / "server.crt")
        urls = [f"https://127.0.0.1:{port}" for port in self.ports]
        self._links = [self.enter_context(Balancer([port])) for port in ports[3:] if can_be_cut]
        peers = [f"http://127.0.0.1:{port}" for port in [link.server_address[1] for link in self._links] or ports[3:]]
        self._environment = {**CLEAN_ENVIRONMENT, "CONCORD_ENDPOINTS": urls[0], "CONCORD_CACERT": self.certificate}
        openssl = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=test
            -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.crt"""
        subprocess.run(openssl.split(), cwd=folder, check=True, capture_output=True)
        (folder / "master.key").touch(0o600)
        (folder / "master.key").write_text(self.run("secrets keygen"))
        members = ",".join(f"n{i}={peer}" for i, peer in enumerate(peers))
        log = self.enter_context((folder / "servers.log").open("a"))
        for i, (url, peer) in enumerate(zip(urls, peers, strict=True)):
            flags = f"""--name n{i} --data-dir n{i} --initial-cluster {members} --secrets-key-file master.key
                --listen-client-urls {url} --advertise-client-urls {url} --cert-file server.crt --key-file server.key
                --listen-peer-urls http://127.0.0.1:{ports[3 + i]} --initial-advertise-peer-urls {peer}"""
            server = subprocess.Popen(
                [SERVER, *flags.split()], cwd=folder, env=CLEAN_ENVIRONMENT, stdout=log, stderr=log
            )
            self.callback(self.enter_context(server).kill)
        until(lambda: (text := Path(log.name).read_text()).count("Serving clients on") >= 3 or text, True)
        self.run("auth enable --root-password -", "secret")
        self._environment |= {"CONCORD_USER": "root", "CONCORD_PASSWORD": "secret"}
        self.token = self.run("token create scenarios --role root --expires 1h").strip()

    def cut(self, member):
        """The member hears no other one, but clients still reach it. Returns when only the others have a leader."""
        self._links[member].is_frozen = True
        until(lambda: [self._is_ready(port) for port in self.ports], [i != member for i in range(3)])

    def _is_ready(self, port):
        url, tls = f"https://127.0.0.1:{port}/readyz", ssl.create_default_context(cafile=self.certificate)
        try:
            with urllib.request.urlopen(url, timeout=90, context=tls):
                return True
        except urllib.error.HTTPError as refusal:
            refusal.close()
            return False

    def request(self, path, body=None, method=None):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        url, tls = f"https://127.0.0.1:{self.ports[0]}/v1/{path}", ssl.create_default_context(cafile=self.certificate)
        request = urllib.request.Request(url, body and json.dumps(body).encode(), headers, method=method)
        with urllib.request.urlopen(request, timeout=90, context=tls) as response:
            return json.load(response)

    def run(self, command, stdin="", exit_code=0):
        """Returns the output of a `concord` command, with its errors if it is expected to fail."""
        done = subprocess.run(
            [CLI, *command.split(), "--timeout=1m"],
            input=stdin,
            env=self._environment,
            capture_output=True,
            text=True,
            timeout=150,
        )
        assert done.returncode == exit_code, f"concord {command}: {done.stdout}{done.stderr}"
        return done.stdout + (done.stderr if exit_code else "")


class Balancer(socketserver.ThreadingTCPServer):
    """Gives each connection to the next member. While it is down, it closes all connections. Frozen, it is silent."""

    daemon_threads = True

    def __init__(self, ports):
        super().__init__(("127.0.0.1", 0), None)
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        self.is_up, self.is_frozen = True, False
        self._ports = itertools.cycle(ports)
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def finish_request(self, client, _):
        with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", next(self._ports))) as member:
            while self.is_up:
                ready = select.select([client, member], [], [], 0.05)[0]
                if self.is_frozen:
                    time.sleep(0.05)
                    continue
                for source in ready:
                    if not (data := source.recv(65536)):
                        return
                    (member if source is client else client).sendall(data)

    def server_close(self):
        self.is_up = False
        self.shutdown()
        super().server_close()


class Backend(http.server.ThreadingHTTPServer):
    """An instance of a service. It answers with its name and the path of the request."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(200)
            self.end_headers()
            self.wfile.write(f"{self.server.name} {self.path}".encode())

    def __init__(self, name):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.name = name
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def server_close(self):
        self.shutdown()
        super().server_close()


class Outage(Backend):
    """A member that answers each POST with 503. It keeps the query of the first one from each host."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
            self.server.first_queries.setdefault(query["host"], query)
            self.send_response_only(503)
            self.end_headers()

    def __init__(self):
        self.first_queries = {}
        super().__init__("outage")
