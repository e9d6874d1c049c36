"""Tests of the scenario language and of the AMQP codec. They need no server."""

import json
import pathlib
import tempfile
import unittest

from tests.harness import definitions, runner
from tests.harness.amqp import methods, script, values, wire
from tests.harness.amqp.values import Syntax, Tokens, Value

DATA = pathlib.Path(__file__).parents[3] / "shared" / "data" / "amqp" / "amqp-rabbitmq-0.9.1.json"


def parsed(text, typed=False):
    return values.parse(Tokens(text), typed)


class ValuesTest(unittest.TestCase):
    def test_shown_values_can_be_parsed(self):
        for text in ('{a: 1, b: "x", c: [1l, true, null], d: {}}', '[5s, -3b, 1.5f, 2.5]',
                     '{t: time 5, x: bytes 0x00ff, D: decimal 2 314}'):
            value = parsed(text)
            self.assertEqual(parsed(values.show(value)), value, text)

    def test_integers_of_different_types_differ(self):
        self.assertFalse(values.matches(parsed("5l", True), Value("I", 5), {}))
        self.assertTrue(values.matches(parsed("5l", True), Value("l", 5), {}))

    def test_binds_a_variable_once(self):
        variables = {}
        self.assertTrue(values.matches(parsed("$x"), "first", variables))
        self.assertFalse(values.matches(parsed("$x"), "second", variables))
        self.assertEqual(values.fill(parsed('"<${x}>"'), variables), "<first>")

    def test_a_table_is_exact_unless_it_ends_in_dots(self):
        seen = {"a": Value("I", 1), "b": Value("I", 2)}
        self.assertFalse(values.matches(parsed("{a: 1}"), seen, {}))
        self.assertTrue(values.matches(parsed("{a: 1, ...}"), seen, {}))
        self.assertFalse(values.matches(parsed("{c: 1, ...}"), seen, {}))

    def test_prefixes_ranges_and_repetition(self):
        self.assertTrue(values.matches(parsed('"NOT_"...'), "NOT_FOUND", {}))
        self.assertTrue(values.matches(parsed("3..5"), 5, {}))
        self.assertFalse(values.matches(parsed("3..5"), 6, {}))
        self.assertEqual(parsed('"ab"*3'), "ababab")

    def test_escaped_bytes_are_sent_unchanged(self):
        self.assertEqual(wire.encode_field("shortstr", parsed(r'"\xff"')), b"\x01\xff")


class ScriptTest(unittest.TestCase):
    def read(self, text):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "one.txt"
            path.write_text(text)
            return script.read(path)

    def test_reads_steps_and_directives(self):
        read = self.read("# About.\nneeds setting a.b = c d\nneeds rabbitmq 4: new\n"
                         "B/3 > basic.ack delivery-tag=1 multiple\nrepeat 3 as n\n@4 quiet\nend\n")
        self.assertEqual((read.about, read.settings, read.generation), ("About.", {"a.b": "c d"}, 4))
        self.assertEqual((read.steps[0].connection, read.steps[0].channel), ("B", 3))
        self.assertEqual(read.steps[1].inner[0].generation, 4)

    def test_syntax_errors_are_reported(self):
        for text in ("# x\n> queue.declair", "# x\n> queue.declare color=red", "> channel.open",
                     "# x\nrepeat 3", "# x\nend", "# x\n> queue.declare queue", "# x\nshout"):
            with self.assertRaises(Syntax, msg=text):
                self.read(text)

    def test_all_scripts_are_valid(self):
        folder = pathlib.Path(__file__).parents[1] / "scenarios" / "amqp"
        paths = sorted(folder.rglob("*.txt"))
        self.assertGreater(len(paths), 100)
        for path in paths:
            script.read(path)


class WireTest(unittest.TestCase):
    def test_decodes_encoded_methods(self):
        for method in methods.METHODS:
            fields = {}
            for index, (name, kind) in enumerate(method.fields):
                fields[name] = {"bit": index % 2 == 1, "table": {"k": Value("l", index)}}.get(
                    kind, index if kind in wire._INTEGERS else f"text {index}")
            self.assertEqual(wire.decode_method(wire.encode_method(method.name, fields)),
                             (method.name, fields))

    def test_decodes_encoded_properties(self):
        properties = {"headers": {"a": Value("S", "b")}, "priority": 3, "cluster-id": "c"}
        payload = wire.encode_header(77, properties)
        self.assertEqual(wire.decode_header(payload), (60, 77, properties))

    def test_truncated_methods_are_errors(self):
        payload = wire.encode_method("queue.declare", {"queue": "q", "arguments": {}})
        for length in range(len(payload)):
            with self.assertRaises(wire.WireError):
                wire.decode_method(payload[:length])

    def test_method_table_matches_the_specification(self):
        if not DATA.exists():
            self.skipTest(f"{DATA} is not here")
        grammar = json.loads(DATA.read_text())
        domains = dict(grammar["domains"])
        for cls in grammar["classes"]:
            for told in cls["methods"]:
                ours = methods.BY_NAME[f"{cls['name']}.{told['name']}"]
                kinds = [a.get("type") or domains[a["domain"]] for a in told["arguments"]]
                kinds = ["longlong" if kind == "timestamp" else domains.get(kind, kind)
                         for kind in kinds]
                names = [argument["name"] for argument in told["arguments"]]
                self.assertEqual(ours.fields, tuple(zip(names, kinds)), ours.name)
                self.assertEqual((ours.class_id, ours.method_id), (cls["id"], told["id"]))
        self.assertEqual(len(methods.METHODS), sum(len(c["methods"]) for c in grammar["classes"]))


class PasswordTest(unittest.TestCase):
    def test_a_hash_is_salt_and_digest(self):
        # This example is from RabbitMQ's documentation of password hashes.
        self.assertEqual(definitions.hashed("test12", b"\x90\x8d\xc6\x0a"),
                         "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR")


if __name__ == "__main__":
    runner.main()
