"""The standby in warrenctl, the HTTP API, the metrics and the diagnosis."""

import json
import shlex
import unittest

from tests.harness import http_client
from tests.harness.sites import SECRET, Sites
from tests.harness.waiting import await_that
from tests.interfaces.answers import await_agreement, get, samples, unequal
from tests.interfaces.audit import Audit
from tests.interfaces.health import passes

CHANGING = {"lag_seconds", "lag_bytes", "last_cut", "last_cut_us", "summary", "problem"}
CUT = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z"


def problems(node):
    """Returns the severity and the kind of the findings. The data directory may be on tmpfs."""
    return {(each["severity"], each["kind"]) for each in get(node, "/findings")["findings"]
            if each["severity"] != "info" and each["kind"] != "unsafe_configuration"}


def fill(node, queue, count):
    client = node.client()
    client.ask("queue.declare", {"queue": queue, "durable": True})
    client.publish_confirmed(queue, [b"x"] * count)


class StandbyTest(unittest.TestCase):
    def setUp(self):
        self.sites = self.enterContext(Sites(paired=False, management=True, metrics=True))
        self.east, self.west = self.sites.east.node, self.sites.west.node

    def expect(self, node, role, state):
        is_healthy = state == "following"

        def compare():
            answers = [node.rows("standby", "status"), get(node, "/standby")]
            metrics = samples([node], "/metrics")
            is_paired = role != "alone"
            return (unequal("role and state", (role, state, is_healthy),
                            *((each["role"], each["state"], each["is_healthy"]) for each in answers)) +
                    unequal("the fields", *({key: None if key in CHANGING else value for key, value in each.items()}
                                            for each in answers)) +
                    unequal("the check", is_healthy, *passes(node, "standby", "standby check")) +
                    unequal("role", [role] * is_paired, [labels["role"] for labels, _ in metrics["warren_standby_role"]]) +
                    unequal("following", [is_healthy] * is_paired,
                            [value for _, value in metrics["warren_standby_following"]]))
        await_agreement(compare, f"the standby, as {node.name} sees it")

    def await_problems(self, node, *wanted):
        await_agreement(lambda: unequal("findings", set(wanted), problems(node)), f"the problems of {node.name}")

    def test_one_command_on_each_site_pairs_them(self):
        east, west, audit = self.east, self.west, Audit(self.east)
        self.expect(east, "alone", "not_paired")
        self.assertFalse({"epoch", "lag_seconds", "last_cut"} & set(east.rows("standby", "status")))
        east.ctl("set_policy", "safe", "^safe", '{"standby-confirm": "both"}')
        self.await_problems(east, ("warning", "standby_policy"))
        east.ctl("standby", "allow", *self.sites.west.addresses, "--dry-run")
        self.assertEqual(east.rows("standby", "status")["role"], "alone")
        audit.take()

        allowed = east.rows("standby", "allow", *self.sites.west.addresses)
        self.assertEqual((audit.brief("action"), allowed["kept_user"]), ([("standby.allowed",)], east.login[0]))
        self.assertNotIn("secret", east.rows("standby", "allow", *self.sites.west.addresses))
        self.expect(east, "active", "disconnected")

        fill(west, "own", 3)
        follow = shlex.split(allowed["follow_command"])[1:]
        refused = west.attempt(*follow)
        self.assertEqual((refused.returncode, west.rows("standby", "status")["role"]), (69, "alone"))
        self.assertRegex(refused.stdout, r"/\town\t3")
        west.ctl(*follow, "--force")
        for node, role in ((east, "active"), (west, "standby")):
            self.expect(node, role, "following")
            self.await_problems(node)
            self.assertRegex(node.ctl("standby", "status"), rf"last safe cut +{CUT}")
            shown = node.log() + json.dumps(get(node, "/standby")) + audit.file.read_text()
            self.assertNotIn(allowed["secret"], shown + http_client.request(node.metrics_port, "/metrics").body.decode())

        self.assertIn("on a node of the standby", east.ctl("standby", "switchover", code=69))
        self.assertIn("expected: warrenctl standby stop", east.ctl("standby", "stop", "--force", code=65))
        east.ctl("standby", "stop")
        self.expect(east, "alone", "not_paired")
        self.expect(west, "standby", "disconnected")
        self.assertIn("needs a standby that follows", west.ctl("standby", "switchover", code=69))

    def test_a_standby_can_be_maintained_and_take_over(self):
        self.sites.pair()
        west = self.west
        for command in ("check_running", "await_startup", "check_alarms", "drain"):
            west.ctl(command)
        self.assertIn("maintenance", west.ctl("check_running", code=69))
        west.ctl("revive")
        self.assertEqual(west.request("GET", "/health/checks/is-in-service").status, 503)
        self.assertEqual(passes(west, "virtual-hosts", "check_virtual_hosts"), (True, True))
        self.assertIn("Role of this site: standby", west.ctl("cluster_status"))
        self.assertEqual(get(west, "/overview")["site_role"], "standby")
        self.sites.await_copy()
        self.assertIn("copies the backlog again", west.ctl("standby", "switchover", "--dry-run"))
        self.assertEqual(west.rows("standby", "switchover")["role"], "active")
        self.expect(self.east, "standby", "following")

    def test_a_lag_that_blocks_publishers_is_explained(self):
        fill(self.east, "orders", 1)
        self.sites.pair()
        self.east.ctl("set_policy", "lag", ".", '{"standby-max-lag": 2000}')
        self.west.kill()
        self.await_problems(self.east, ("critical", "blocked_publishers"), ("warning", "standby_behind"))
        self.assertRegex(self.east.ctl("standby", "status"), r"(?s)Publishers are blocked.*/\torders\t")
        self.assertEqual(samples([self.east], "/metrics")["warren_standby_blocks_publishers"], [({}, 1)])

    def test_a_failover_and_the_return_of_the_old_site(self):
        east, west = self.east, self.west
        fill(east, "orders", 2)
        self.sites.pair()
        east.kill()
        self.sites.west.await_status(state="disconnected")
        self.await_problems(west, ("warning", "standby_behind"))
        self.assertIn("cannot fence the other site", west.ctl("standby", "promote"))
        preview = west.rows("standby", "promote", "--force", "--dry-run")
        self.assertEqual((preview["role"], preview["incomplete_queues"]), ("standby", []))
        report = west.rows("standby", "promote", "--force")
        self.assertEqual((report["role"], report["runs_alone"], report["last_cut_us"], report["incomplete_queues"]),
                         ("active", True, preview["last_cut_us"], []))

        east.launch()
        east.ctl("await_startup")
        self.expect(east, "replaced", "replaced")
        self.await_problems(east, ("critical", "replaced_site"))
        await_that(lambda: east.attempt("standby", "rejoin", east.folder / "saved", "--dry-run").returncode == 0,
                   "east knows which messages west has")
        self.assertFalse((east.folder / "saved").exists())
        east.ctl("standby", "rejoin", east.folder / "saved")
        self.expect(east, "standby", "following")
        self.await_problems(west)
        self.assertNotIn(SECRET, east.log() + west.log())


class IncompleteQueueTest(unittest.TestCase):
    def test_both_sites_name_an_idle_queue_whose_copy_is_down(self):
        sites = self.enterContext(Sites(1, 3, management=True))
        fill(sites.east.node, "idle", 1)
        sites.await_copy()
        sites.west.await_votes()
        home = get(sites.west.node, "/queues/%2F/idle")["node"]
        next(node for node in sites.west.values() if node.member == home).kill()
        for site in (sites.west, sites.east):
            status = site.await_status(state="incomplete", is_healthy=False)
            self.assertEqual([(each["vhost"], each["name"]) for each in status["incomplete_queues"]], [("/", "idle")])
        self.assertIn("idle\tits copy has no reachable majority", sites.west.node.ctl("standby", "promote"))
        report = sites.west.node.rows("standby", "promote", "--force")
        self.assertEqual([each["name"] for each in report["incomplete_queues"]], ["idle"])
        rejoin = ("standby", "rejoin", sites.east.node.folder / "saved", "--dry-run")
        ended = await_that(lambda: (each := sites.east.node.attempt(*rejoin)).returncode == 0 and each,
                           "east has compared its queues")
        self.assertIn("cannot know which messages of queue 'idle'", ended.stderr)
