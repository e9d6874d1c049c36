"""Real servers of etcd and Consul, in temporary folders and on free ports."""

import base64
import contextlib
import json
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

from tests.harness import certificates, http_client
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.programs import ROOT
from tests.harness.waiting import await_that

PASSWORD = "password-of-the-registry"


class _Registry:
    """A with statement does not start it. If it `is_protected`, nodes need TLS, and a password or token."""

    program = None

    def __init__(self, is_protected=False):
        self.program = self.program or shutil.which(self.name, path=f"{ROOT}/build/consul/bin:{os.environ['PATH']}")
        if not self.program:
            raise unittest.SkipTest(f"{self.name} is not installed; see tests/discovery/README.md")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="warren-registry-"))
        self.certificate = certificates.issue(self.folder) if is_protected else None
        self.port, self.tls_port = free_port(), free_port()
        self.group = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.folder)

    def start(self):
        """The registry begins without data each time."""
        shutil.rmtree(self.folder / "data", ignore_errors=True)
        self.group = Group(self._command(), log=self.folder / "log")

        def answers():
            with contextlib.suppress(OSError, AssertionError):
                return self.entries() is not None
            return False
        await_that(answers, lambda: f"{self.name} answers:\n{(self.folder / 'log').read_text()[-3000:]}")

    def kill(self):
        if self.group:
            self.group.kill()
        self.group = None

    def settings(self):
        own = self._settings() | (self.certificate.settings("ssl_options") if self.certificate else {})
        return {"cluster_formation.peer_discovery_backend": self.name,
                **{f"cluster_formation.{self.name}.{key}": value for key, value in own.items()}}

    def _call(self, method, path, body=None, headers=None):
        answer = http_client.request(self.port, path, method, body, headers=headers)
        assert answer.status in (200, 404), answer
        return json.loads(answer.body or "null")


class Etcd(_Registry):
    name = "etcd"
    password_key = "cluster_formation.etcd.password"

    def _command(self):
        clients, peers = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{free_port()}"
        tls = []
        if self.certificate:
            clients += f",https://127.0.0.1:{self.tls_port}"
            tls = ["--cert-file", self.certificate.certfile, "--key-file", self.certificate.keyfile]
        return [self.program, "--data-dir", self.folder / "data", "--listen-client-urls", clients,
                "--advertise-client-urls", clients, "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                "--initial-cluster", f"default={peers}", "--bcrypt-cost", "4", *tls]

    def start(self):
        self._headers = {}
        super().start()
        if not self.certificate:
            return
        for user, password in (("root", "root"), ("warren", PASSWORD)):
            self._post("auth/user/add", name=user, password=password)
            self._post("auth/role/add", name=user)
            self._post("auth/user/grant", user=user, role=user)
        self._post("auth/role/grant", name="warren", perm={"permType": "READWRITE", **self._below("/rabbitmq")})
        self._post("auth/enable")
        self._log_in()

    def _log_in(self):
        self._headers = {}
        self._headers = {"Authorization": self._post("auth/authenticate", name="root", password="root")["token"]}

    def end_logins(self):
        self._post("auth/user/changepw", name="warren", password=PASSWORD)
        self._log_in()

    def _settings(self):
        # Nothing listens at the first endpoint.
        return {"endpoints.1": f"127.0.0.1:{free_port()}", "node_ttl": 3,
                "endpoints.2": f"127.0.0.1:{self.tls_port if self.certificate else self.port}",
                **({"username": "warren", "password": PASSWORD} if self.certificate else {})}

    def _post(self, path, **body):
        return self._call("POST", f"/v3/{path}", body, self._headers)

    @staticmethod
    def _below(folder):
        return {name: base64.b64encode(f"{folder}{end}".encode()).decode()
                for name, end in (("key", "/"), ("range_end", "0"))}

    def entries(self):
        """Returns the entries by the names of their nodes."""
        pairs = self._post("kv/range", **self._below("/rabbitmq/discovery/rabbitmq/clusters/default/nodes"))
        values = [json.loads(base64.b64decode(pair["value"])) for pair in pairs.get("kvs", [])]
        return {value["node"]: value for value in values}

    def revoke(self, member):
        self._post("lease/revoke", ID=self.entries()[member]["lease_id"])

    def delete_entries(self):
        self._post("kv/deleterange", **self._below("/rabbitmq/discovery"))

    def has_lock(self):
        return "kvs" in self._post("kv/range", **self._below("/rabbitmq/locks"))

    def delete_lock(self):
        self._post("kv/deleterange", **self._below("/rabbitmq/locks"))


class Consul(_Registry):
    name = "consul"
    password_key = "cluster_formation.consul.acl_token"

    def _command(self):
        ports = {"http": self.port, "server": free_port(), "serf_lan": free_port(), "serf_wan": -1, "dns": -1, "grpc": -1}
        config = {"ports": ports, "disable_update_check": True, "connect": {"enabled": False}, "log_level": "warn"}
        if self.certificate:
            ports["https"] = self.tls_port
            config |= {"ca_file": self.certificate.cacertfile, "cert_file": self.certificate.certfile,
                       "key_file": self.certificate.keyfile, "verify_incoming_https": True,
                       "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": "root", "agent": "root"}}}
        (self.folder / "consul.json").write_text(json.dumps(config))
        return [self.program, "agent", "-dev", "-node", "test", "-config-file", self.folder / "consul.json"]

    def start(self):
        super().start()
        if not self.certificate:
            return
        await_that(lambda: http_client.request(self.port, "/v1/acl/policies?token=root").status == 200, "ACLs work")
        self._ask("PUT", "acl/policy", {"Name": "warren", "Rules": """
            service "rabbitmq" { policy = "write" }
            key_prefix "rabbitmq/" { policy = "write" }
            node_prefix "" { policy = "read" }"""})
        self.token = self._ask("PUT", "acl/token", {"Policies": [{"Name": "warren"}]})["SecretID"]

    def _settings(self):
        return {"host": "127.0.0.1", "port": self.port, "svc_ttl": 3,
                **({"scheme": "https", "port": self.tls_port, "acl_token": self.token} if self.certificate else {})}

    def _ask(self, method, path, body=None):
        return self._call(method, f"/v1/{path}", body, {"X-Consul-Token": "root"})

    def entries(self):
        """Returns the healthy instances by the names of their nodes."""
        return {each["Service"]["Meta"]["erlang-node-name"]: each["Service"]
                for each in self._ask("GET", "health/service/rabbitmq?passing")}

    def revoke(self, member):
        self._ask("PUT", f"agent/service/deregister/{self.entries()[member]['ID']}")

    def has_lock(self):
        return bool(self._ask("GET", "kv/rabbitmq/default/warren_cluster"))

    def delete_lock(self):
        self._ask("DELETE", "kv/rabbitmq/default/warren_cluster")


class ConsulStandIn(Consul):
    program = sys.executable
    token = PASSWORD
    start = _Registry.start

    def _command(self):
        tls = [str(self.tls_port), self.token, *self.certificate] if self.certificate else []
        return [self.program, ROOT / "tests/discovery/consul_stand_in.py", str(self.port), *tls]
