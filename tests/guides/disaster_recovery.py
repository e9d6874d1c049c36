"""Follows docs/disaster-recovery.md with two sites, and causes each disaster before its runbook."""

import contextlib
import datetime
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from tests.guides.reader import Reader, blocks_of
from tests.harness import certificates, programs
from tests.harness.ports import free_port
from tests.harness.sites import Sites
from tests.harness.waiting import TIMEOUT
from tests.harness.warren import Node
from tests.standby.clients import QUORUM, bodies_of, declare, publish, take


class DisasterRecoveryTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def follow(self, heading, new_cluster=None):
        """The first line of each block says where it runs."""
        sites, blocks = self.sites, [block for block in self.blocks if block.heading == heading]
        self.assertTrue(blocks, heading)
        nodes = {"active site": sites.active, "standby": sites.standby, "old site": sites.standby}
        for block in blocks:
            place = block.code.split("\n")[0].removeprefix("# On the ").split(",")[0]
            Reader({"east-1.*east-3:25682": sites.active.addresses[0],
                    "west-1.*west-3:25682": sites.standby.addresses[0], "/backups/": "backup-", "sleep 1": "sleep 0.1",
                    r"2026-\S+Z": datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")},
                   new_cluster if place == "new cluster" else nodes[place].node).follow([block])

    def test_runbooks(self):
        self.blocks = blocks_of("docs/disaster-recovery.md")
        self.sites = sites = self.enterContext(Sites(paired=False))
        for queue in ("orders", "mail"):
            declare(sites.east, queue, QUORUM)
            publish(sites.east, queue, [b"first"])
        for heading in ("Set up a standby", "Policies", "Monitor the standby", "Backups", "Back up the standby",
                        "A planned switchover"):
            self.follow(heading)
        sites.exchange_roles()
        sites.await_copy()

        publish(sites.active, "orders", [b"at both sites"])
        sites.standby.kill()
        publish(sites.active, "mail", [b"at the lost site"])
        sites.active.kill()
        sites.standby.start()
        self.follow("The active site is lost")
        sites.exchange_roles()
        sites.standby.start()
        self.follow("The old site returns")
        self.assertEqual(bodies_of(take(sites.active, "mail")), [b"first", b"at the lost site"])
        sites.await_copy()

        self.follow("When the active site goes backwards")
        lost = sites.standby.node
        lost.kill()
        self.follow("The link between the sites is lost")
        publish(sites.active, "orders", [b"without a standby"])
        lost.wipe()
        lost.start()
        self.follow("The standby is lost")

        self.assertEqual(bodies_of(take(sites.active, "orders")), [b"first", b"at both sites", b"without a standby"])
        self.follow("A queue was purged or deleted by mistake")
        self.assertEqual(bodies_of(take(sites.active, "orders-restored")), [b"first"])
        new = self.enterContext(Node("new"))
        self.follow("Restore into a new cluster", new)
        self.assertEqual(bodies_of(new.client().take_all("mail")), [b"first"])
        self.assertEqual([block.where for block in self.blocks if not block.has_run], [])

    def test_the_charts_job_keeps_the_newest_backups_and_skips_a_standby(self):
        tls, backups = pathlib.Path("tls").resolve(), pathlib.Path("backups").resolve()
        tls.mkdir()
        files = certificates.issue(tls).settings("warren.admin")
        for key, name in (("cacertfile", "ca.crt"), ("certfile", "tls.crt"), ("keyfile", "tls.key")):
            (tls / name).write_bytes(pathlib.Path(files[f"warren.admin.{key}"]).read_bytes())
        sites = Sites(settings=files)
        for node in sites.nodes:
            node.settings["warren.admin.listener"] = free_port()
        self.enterContext(sites)
        for site in (sites.east, sites.east, sites.east, sites.west):
            variables = {"PATH": f"{os.path.dirname(programs.path('warrenctl'))}:{os.defpath}",
                         "WARRENCTL_NODE": f"localhost:{site.node.settings['warren.admin.listener']}",
                         "ADMIN_TLS": tls, "TARGET": backups, "KEEP": "2"}
            ended = subprocess.run([programs.ROOT / "deploy/helm/warren/backup.sh"], env=variables, text=True,
                                   capture_output=True, timeout=TIMEOUT, check=False)
            self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertEqual(re.findall(r"^series (\d+)", sites.east.node.ctl("verify_backup", backups), re.MULTILINE),
                         ["2", "3"])
