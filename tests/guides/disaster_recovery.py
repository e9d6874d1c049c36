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
from tests.standby.link import Link
from tests.standby.switchovers import role_of, switching_over


class DisasterRecoveryTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def follow(self, heading, new_cluster=None):
        """The first line of each block says where it runs."""
        sites, blocks = self.sites, [block for block in self.blocks if block.heading == heading]
        self.assertTrue(blocks, heading)
        nodes = {"active site": sites.active, "promoted site": sites.active, "standby": sites.standby,
                 "old site": sites.standby}
        for block in blocks:
            place = block.code.split("\n")[0].removeprefix("# On the ").split(",")[0]
            Reader({"east-1.*east-3:25682": sites.active.addresses[0],
                    "west-1.*west-3:25682": sites.standby.addresses[0], "/backups/": "backup-", "sleep 1": "sleep 0.1",
                    r"2026-\S+Z": datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")},
                   new_cluster if place == "new cluster" else nodes[place].node).follow([block])

    def test_runbooks(self):
        self.blocks = blocks_of("docs/disaster-recovery.md")
        self.sites = sites = self.enterContext(Sites(paired=False, management=True))
        link = self.enterContext(Link(sites))
        for queue in ("orders", "mail", "archive"):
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

        sites.failover()
        publish(sites.active, "mail", [b"during the false alarm"])
        self.follow("Going back after a false alarm")
        sites.exchange_roles()
        self.assertEqual(bodies_of(take(sites.active, "mail")), [b"during the false alarm"])
        sites.await_copy()

        drill = self.enterContext(Node("drill"))
        self.follow("A drill that leaves production alone", drill)
        self.assertEqual(bodies_of(drill.client().take_all("orders")), [b"first", b"at both sites"])
        self.follow("When the active site goes backwards")
        self.follow("A disk of the standby is full")
        sites.await_copy()

        old, lost = sites.active, sites.standby.node
        link.cut_when(lambda: role_of(old) == "replaced")
        with switching_over(sites.standby):
            old.await_status(role="replaced")
            lost.kill()
        link.heal()
        sites.active, sites.standby = sites.standby, old
        self.follow("A switchover has not ended")
        sites.exchange_roles()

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
        publish(sites.active, "orders", [b"for staging too"])
        sites.pair()
        self.follow("Split off a standby")
        sites.standby.await_clients()
        self.assertEqual(bodies_of(take(sites.standby, "orders")), [b"for staging too"])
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
