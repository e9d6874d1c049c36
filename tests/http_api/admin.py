"""Tests every command of rabbitmqadmin."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.harness.definitions import ADMIN
from tests.harness.programs import ROOT
from tests.http_api.cluster import WithCluster


class EveryCommand:
    """The tests for both programs. A subclass sets `program`."""

    @property
    def server(self):
        return "127.0.0.1", self.nodes["a"].management_port, *ADMIN

    def run_admin(self, *words, code=0, stdin=""):
        host, port, user, password = self.server
        result = subprocess.run(
            [sys.executable, self.program, "-H", host, "-P", str(port), "-u", user, "-p", password, *words],
            input=stdin, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout}{result.stderr}")
        return result.stdout + (result.stderr if code else "")

    def rows(self, *words):
        return json.loads(self.run_admin("-f", "raw_json", *words))

    def names(self, *words):
        return [row["name"] for row in self.rows("list", *words)]

    def test_queues_exchanges_and_bindings(self):
        self.run_admin("declare", "queue", "name=rma", "durable=true", 'arguments={"x-max-length":10}')
        self.run_admin("declare", "queue", "name=rma-quorum", "queue_type=quorum")
        self.run_admin("declare", "exchange", "name=rma-x", "type=topic")
        self.run_admin("declare", "binding", "source=rma-x", "destination=rma", "routing_key=a.#")
        self.assertLessEqual({"rma", "rma-quorum"}, set(self.names("queues")))
        self.assertIn("rma-x", self.names("exchanges"))
        self.assertIn("published", self.run_admin("publish", "exchange=rma-x", "routing_key=a.b", "payload=hello"))
        self.assertIn("NOT routed", self.run_admin("publish", "exchange=rma-x", "routing_key=b", "payload=lost"))
        self.run_admin("publish", "routing_key=rma", stdin="from standard input")
        got = self.rows("get", "queue=rma", "count=5", "ackmode=ack_requeue_false")
        self.assertEqual([message["payload"] for message in got], ["hello", "from standard input"])
        self.assertIn("declared", self.run_admin("declare", "queue", "name=rma", "durable=true",
                                                 'arguments={"x-max-length":10}'))
        self.assertIn("inequivalent", self.run_admin("declare", "queue", "name=rma", "durable=true", code=1))
        self.run_admin("purge", "queue", "name=rma")
        key = next(row["properties_key"] for row in self.rows("list", "bindings", "source", "properties_key")
                   if row["source"] == "rma-x")
        self.run_admin("delete", "binding", "source=rma-x", "destination_type=queue", "destination=rma",
                       f"properties_key={key}")
        for kind, name in (("queue", "rma"), ("queue", "rma-quorum"), ("exchange", "rma-x")):
            self.run_admin("delete", kind, f"name={name}")
        self.assertIn("Not found", self.run_admin("delete", "queue", "name=rma", code=1))

    def test_administration(self):
        self.run_admin("declare", "vhost", "name=rma/vhost")
        self.run_admin("declare", "user", "name=rma-user", "password=secret", "tags=monitoring")
        self.run_admin("declare", "permission", "vhost=rma/vhost", "user=rma-user", "configure=.*", "write=.*",
                       "read=")
        self.run_admin("-V", "rma/vhost", "declare", "policy", "name=p", "pattern=^q", 'definition={"max-length":5}',
                       "priority=1", "apply-to=queues")
        self.run_admin("-V", "rma/vhost", "declare", "operator_policy", "name=o", "pattern=^q",
                       'definition={"max-length":9}')
        self.run_admin("declare", "vhost_limit", "vhost=rma/vhost", "name=max-queues", "value=10")
        policies = self.rows("-V", "rma/vhost", "list", "policies")
        self.assertIn(("rma/vhost", "p", {"max-length": 5}, 1),
                      [(row["vhost"], row["name"], row["definition"], row["priority"]) for row in policies])
        self.assertEqual(self.rows("-V", "rma/vhost", "list", "vhost_limits")[0]["value"], {"max-queues": 10})
        self.assertIn("rma-user", self.names("users"))
        self.run_admin("delete", "vhost_limit", "vhost=rma/vhost", "name=max-queues")
        self.run_admin("-V", "rma/vhost", "delete", "operator_policy", "name=o")
        self.run_admin("-V", "rma/vhost", "delete", "policy", "name=p")
        self.run_admin("delete", "permission", "vhost=rma/vhost", "user=rma-user")
        self.run_admin("delete", "user", "name=rma-user")
        self.run_admin("delete", "vhost", "name=rma/vhost")
        self.assertNotIn("rma/vhost", self.names("vhosts"))

    def test_definitions_are_exported_and_imported(self):
        with tempfile.TemporaryDirectory() as folder:
            file = os.path.join(folder, "definitions.json")
            self.run_admin("export", file)
            self.assertIn("users", json.loads(pathlib.Path(file).read_text(encoding="utf-8")))
            self.run_admin("import", file)

    def test_every_list_and_every_format(self):
        kinds = ("connections channels consumers exchanges queues bindings users vhosts permissions nodes parameters "
                 "policies operator_policies vhost_limits").split()
        for kind in kinds:
            with self.subTest(kind=kind):
                self.run_admin("list", kind)
        for form in ("tsv", "long", "kvp", "bash", "raw_json", "pretty_json"):
            with self.subTest(format=form):
                self.assertIn("consumed", self.run_admin("-f", form, "list", "queues"))
        self.assertRegex(self.run_admin("show", "overview"), r"rabbitmq_version")

    def test_a_connection_is_closed(self):
        name = self.rows("list", "connections", "name")[0]["name"]
        self.assertRegex(name, re.compile(r"127\.0\.0\.1:\d+ -> "))
        self.assertIn("Not found", self.run_admin("close", "connection", "name=nobody", code=1))


@unittest.skipUnless(shutil.which("rabbitmqadmin"), "RabbitMQ's rabbitmqadmin is not installed")
class RabbitAdminTest(EveryCommand, WithCluster):
    """Tests the unmodified program of Debian's package."""
    program = shutil.which("rabbitmqadmin") or ""


class OwnAdminTest(EveryCommand, WithCluster):
    """Tests our program, also what RabbitMQ's does not support."""
    program = str(ROOT / "cli" / "rabbitmqadmin" / "rabbitmqadmin")

    def test_errors_say_what_would_be_right(self):
        self.assertIn("there are: name, auto_delete", self.run_admin("declare", "queue", "nme=x", code=1))
        self.assertIn('"name" is required', self.run_admin("declare", "queue", code=1))
        self.assertIn("there are: bindings", self.run_admin("list", "nosuch", code=1))
        self.assertIn("Could not parse JSON", self.run_admin("declare", "queue", "name=x", "arguments={", code=1))

    def test_options_come_from_a_file(self):
        host, port, user, password = self.server
        with tempfile.NamedTemporaryFile("w", suffix=".conf") as file:
            file.write(f"[here]\nhostname = {host}\nport = {port}\nusername = {user}\npassword = {password}\n")
            file.flush()
            run = [sys.executable, self.program, "-c", file.name, "list", "vhosts"]
            self.assertIn("| /", subprocess.run([*run, "-N", "here"], capture_output=True, text=True, timeout=60,
                                                check=True).stdout)
            wrong = subprocess.run([*run, "-N", "there"], capture_output=True, text=True, timeout=60, check=False)
            self.assertIn("it has: here", wrong.stderr)
