"""The change of the cluster's secret, and encrypted values."""

import concurrent.futures
import signal
import subprocess
import threading
import unittest

from tests.harness import programs
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

OLD, NEW = "the-old-secret-of-the-cluster", "the-new-secret-of-the-cluster"
SECRET_FILES = {"warren.cluster.secret": "$(<secret)", "warren.cluster.accepted_secret": "$(<accepted)"}


def write_secrets(node, own, accepted):
    for name, text in (("accepted", accepted), ("secret", own)):
        (node.folder / "next").write_text(text)
        (node.folder / "next").replace(node.folder / name)


def change_secrets(node, own, accepted, signals=True):
    before = node.log().count("cluster.secrets_changed")
    write_secrets(node, own, accepted)
    if signals:
        node.group.signal(signal.SIGHUP)
    await_that(lambda: node.log().count("cluster.secrets_changed") > before, f"{node.name} reloads its secrets")


class SecretTest(unittest.TestCase):
    def cluster(self, names):
        nodes = Cluster(names, SECRET_FILES | {"default_queue_type": "quorum"})
        for node in nodes.values():
            write_secrets(node, OLD, "")
        return self.enterContext(nodes)

    def test_the_secret_changes_under_load(self):
        nodes = self.cluster("abc")
        nodes["a"].client().ask("queue.declare", {"queue": "q", "durable": True})
        self.assertEqual(nodes["a"].rows("list_queues", "type"), [{"type": "quorum"}])
        nodes.await_votes()
        confirmed = {name: [] for name in nodes}
        ends = threading.Event()

        def publish(name):
            client = nodes[name].client()
            client.ask("confirm.select", {})
            while not ends.wait(0.005):
                body = f"{name} {len(confirmed[name])}".encode()
                client.publish("", "q", body, **{"delivery-mode": 2})
                self.assertEqual(client.next().name, "basic.ack")
                confirmed[name].append(body)

        def await_progress():
            for name, publisher in publishers.items():
                before = len(confirmed[name])
                await_that(lambda: len(confirmed[name]) > before + 5 or (publisher.done() and publisher.result()),
                           f"{name} confirms messages")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            publishers = {name: pool.submit(publish, name) for name in nodes}
            try:
                for secrets in ((OLD, NEW), (NEW, OLD), (NEW, "")):
                    for node in nodes.values():
                        await_progress()
                        change_secrets(node, *secrets)
                        # Unlike the streams between nodes, this call proves the secret again.
                        self.assertEqual(len(node.rows("list_connections", "name")), 4)
                await_progress()
            finally:
                ends.set()
            for publisher in publishers.values():
                publisher.result()
        self.assertCountEqual([each.body for each in nodes["b"].client().take_all("q")], sum(confirmed.values(), []))
        for node in nodes.values():
            for text in ("did not prove", "config.needs_restart", OLD, NEW):
                self.assertNotIn(text, node.log())

        nodes["c"].stop()
        write_secrets(nodes["c"], OLD, "")
        nodes["c"].launch()
        nodes["a"].await_log("did not prove that it knows this cluster's secret")
        nodes["c"].await_log("this node's cluster secret differs")
        self.assertNotIn("\nready ", nodes["c"].log())
        write_secrets(nodes["c"], NEW, "")
        nodes["c"].restart()

    def test_a_replaced_file_needs_no_signal_and_nodes_of_two_steps_connect(self):
        nodes = self.cluster("ab")
        change_secrets(nodes["a"], NEW, OLD, signals=False)
        write_secrets(nodes["b"], OLD, NEW)
        nodes["b"].restart()
        await_that(lambda: len(nodes["a"].rows("cluster_status")["running_nodes"]) == 2, "both nodes run")

    def test_an_empty_secret_is_not_applied(self):
        node = self.cluster("a")["a"]
        write_secrets(node, "", NEW)
        node.group.signal(signal.SIGHUP)
        node.await_log("config.not_reloaded")
        self.assertNotIn("cluster.secrets_changed", node.log())


def warrenctl(*words, stdin=""):
    return subprocess.run([programs.path("warrenctl"), *words], input=stdin, text=True, capture_output=True, check=False)


class EncryptedValueTest(unittest.TestCase):
    # Printed by `rabbitmqctl encrypt_conf_value` of RabbitMQ 4.2.5, with OPTIONS and the passphrase "open sesame".
    OF_RABBITMQ = "encrypted:h877o8O+e1mqvsVai/NFFazQg0WzJ/5L5u+JZFO6V7u8i0FT6ePFqxahLzGQdO9t"
    OPTIONS = ("--cipher", "aes_256_cbc", "--hash", "sha512", "--iterations", "1000")

    def test_a_value_of_rabbitmq_is_decrypted(self):
        self.assertEqual(warrenctl("decrypt_conf_value", self.OF_RABBITMQ, "open sesame", *self.OPTIONS).stdout,
                         "a string\n")
        wrong = warrenctl("decrypt_conf_value", self.OF_RABBITMQ, "hunter2", *self.OPTIONS)
        self.assertNotEqual(wrong.returncode, 0)
        self.assertNotIn("hunter2", wrong.stdout + wrong.stderr)

    def test_a_node_uses_an_encrypted_password(self):
        value = warrenctl("encrypt_conf_value", stdin='<<"pass: word">>\nopen sesame\n').stdout.strip()
        node = Node(settings={"load_definitions": None, "default_user": "ann", "default_pass": value})
        self.addCleanup(node.close)
        (node.folder / "passphrase").write_text("open sesame\n")
        node.settings["config_entry_decoder.passphrase_file"] = node.folder / "passphrase"
        node.start()
        node.ctl("authenticate_user", "ann", "pass: word")
        for secret in ("pass: word", "open sesame"):
            self.assertNotIn(secret, node.log() + node.ctl("environment"))
