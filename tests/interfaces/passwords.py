"""Every way to set a password has the same rules."""

import base64
import json
import unittest

from tests.harness.definitions import hashed
from tests.harness.warren import Node

RULE = {"credential_validator.validation_backend": "rabbit_credential_validator_min_password_length",
        "credential_validator.min_length": 10}


class PasswordsTest(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(settings=RULE, management=True))

    def created(self, prefix, field, value):
        """Tries to create a user in each way. Returns the ways that have created one."""
        def definitions(way):
            return {"users": [{"name": prefix + way, field: value, "tags": []}]}

        file = self.node.folder / "import.json"
        file.write_text(json.dumps(definitions("import_definitions")))
        options = ["--pre-hashed-password"] if field == "password_hash" else []
        succeeded = {
            "add_user": self.node.attempt("add_user", prefix + "add_user", value, *options).returncode == 0,
            "import_definitions": self.node.attempt("import_definitions", str(file)).returncode == 0,
            "put": self.node.request("PUT", f"/users/{prefix}put", {field: value, "tags": ""}).status < 300,
            "post": self.node.request("POST", "/definitions", definitions("post")).status < 300}
        users = {row["user"] for row in self.node.rows("list_users")}
        self.assertEqual(succeeded, {way: prefix + way in users for way in succeeded})
        return {way for way in succeeded if succeeded[way]}

    def test_a_hash_of_a_wrong_length_is_refused(self):
        self.assertEqual(len(self.created("right-", "password_hash", hashed("x"))), 4)
        self.assertEqual(self.created("wrong-", "password_hash", base64.b64encode(b"too short").decode())
                         & {"add_user", "put"}, set())

    def test_a_clear_password_obeys_the_rule(self):
        self.assertEqual(len(self.created("long-", "password", "long enough for the rule")), 4)
        self.assertEqual(self.created("short-", "password", "short"), set())
