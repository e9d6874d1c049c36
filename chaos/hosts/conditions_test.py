"""Tests of the slow world of warren-chaos, without a cluster: ./dev test chaos.conditions"""

import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import types
import unittest

from chaos.hosts import cgroups, name_server, nemesis
from chaos.hosts.record import Record
from chaos.hosts.recovery import Recovery
from tests.harness import runner


class CgroupFilesTest(unittest.TestCase):
    """With folders in place of the kernel's, because a machine has only one of the versions."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def create(self, controller, mount):
        (self.root / "mounts").write_text(f"proc /proc proc rw 0 0\n{mount.format(self.root)} 0 0\n")
        (self.root / "memberships").write_text("3:blkio:/own\n2:cpu,cpuacct:/own\n0::/\n")
        return cgroups.Cgroup.create(controller, self.root / "mounts", self.root / "memberships")

    def written(self, pattern):
        [path] = self.root.glob(pattern)
        return path.read_text()

    def test_version_1_limits_a_group_inside_the_own_one(self):
        (self.root / "own").mkdir()
        group = self.create("cpu", "cgroup {} cgroup rw,cpu,cpuacct").child("n0")
        group.limit_cpu(0.1)
        self.assertEqual(self.written("own/*/n0/cpu.cfs_quota_us"), "10000")
        group.limit_cpu(None)
        self.assertEqual(self.written("own/*/n0/cpu.cfs_quota_us"), "-1")
        self.create("io", "cgroup {} cgroup rw,blkio").limit_requests(os.makedev(7, 2), 100)
        self.assertEqual(self.written("own/*/blkio.throttle.read_iops_device"), "7:2 100")

    def test_version_2_passes_the_controller_down(self):
        (self.root / "cgroup.controllers").write_text("cpu io memory\n")
        self.create("cpu", "cgroup2 {} cgroup2 rw").child("n0").limit_cpu(0.5)
        self.assertEqual(self.written("*/cgroup.subtree_control"), "+cpu")
        self.assertEqual(self.written("*/n0/cpu.max"), "50000 100000")
        self.create("io", "cgroup2 {} cgroup2 rw").limit_requests(os.makedev(7, 2), None)
        self.assertEqual(self.written("*/io.max"), "7:2 riops=max wiops=max")

    def test_a_missing_controller_is_named(self):
        (self.root / "cgroup.controllers").write_text("cpuset\n")
        with self.assertRaisesRegex(cgroups.Unavailable, "no control groups with the controller 'cpu'"):
            self.create("cpu", "cgroup2 {} cgroup2 rw")


class CgroupTest(unittest.TestCase):
    def test_a_limited_process_gets_no_more_than_its_share(self):
        if why := cgroups.unavailable("cpu"):
            self.skipTest(why)
        group = cgroups.Cgroup.create("cpu")
        self.addCleanup(group.remove)
        group.limit_cpu(0.2)
        busy = ("import time\nbegan, used = time.monotonic(), time.process_time()\n"
                "while time.process_time() < used + 0.2: pass\nprint(time.monotonic() - began)")
        took = subprocess.run([*group.child("n0").inside(), sys.executable, "-S", "-c", busy], capture_output=True,
                              check=True).stdout
        self.assertGreater(float(took), 0.5)  # A busy machine only makes it longer.


class NameServerTest(unittest.TestCase):
    def ask(self, name, kind):
        question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + bytes([0, 0, kind, 0, 1])
        answer = name_server.answer(b"id\1\0\0\1" + bytes(6) + question, {"n0.chaos.test": "10.77.0.2"})
        self.assertEqual((answer[:2], answer[12:12 + len(question)]), (b"id", question))
        return answer[3] & 15, [socket.inet_ntoa(answer[-4:])] * answer[7]

    def test_a_known_name_has_only_an_ipv4_address(self):
        self.assertEqual(self.ask("N0.chaos.test", 1), (0, ["10.77.0.2"]))
        self.assertEqual(self.ask("n0.chaos.test", 28), (0, []))

    def test_other_names_do_not_exist(self):
        self.assertEqual(self.ask("n1.chaos.test", 1), (3, []))


class ConditionsTest(unittest.TestCase):
    def test_a_condition_lasts_as_long_as_the_block(self):
        steps = []

        def inject(fault):
            fault.tells("by 1 s")
            steps.append("begins")
            try:
                yield 0
            finally:
                steps.append("ends")

        part = types.SimpleNamespace(kind="slow", module=types.SimpleNamespace(inject=inject), options=None)
        with nemesis.conditions(types.SimpleNamespace(conditions=[part]), None, 1) as descriptions:
            self.assertEqual((steps, descriptions), (["begins"], ["slow: by 1 s"]))
        self.assertEqual(steps, ["begins", "ends"])


class RecoveryTest(unittest.TestCase):
    def test_each_obstacle_is_named_until_none_is_left(self):
        world = types.SimpleNamespace(state="starting", ends=None, is_redundant=False)
        cluster = types.SimpleNamespace(nodes=[types.SimpleNamespace(name="n0", state=lambda: world.state)],
                                        log_ends=lambda _: [("q", world.ends)], is_redundant=lambda: world.is_redundant)
        record = Record()
        record.confirmed("'q'", 0)
        recovery = Recovery(cluster, types.SimpleNamespace(routes=["'q'"], queues=["q"]), record, record.now())
        self.assertEqual(recovery.obstacle(), "n0 is starting")
        world.state = "serving"
        self.assertEqual(recovery.obstacle(), "no confirm on 'q'")
        record.confirmed("'q'", 0)
        self.assertEqual(recovery.obstacle(), "'q' lacks a leader or a voting replica")
        world.ends = {"n0": 0, "n1": 50}
        self.assertRegex(recovery.obstacle(), "^not all replicas of 'q' have reached index 50")
        world.ends = {"n0": 55, "n1": 60}
        self.assertEqual(recovery.obstacle(), "some node is needed for a majority")
        world.is_redundant = True
        self.assertIsNone(recovery.obstacle())


if __name__ == "__main__":
    runner.main()
