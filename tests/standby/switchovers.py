"""The steps of a switchover: a lost link between them, and the queues that the old site keeps."""

import contextlib
import subprocess
import unittest

from tests.harness import programs
from tests.harness.sites import Sites
from tests.harness.waiting import TIMEOUT
from tests.standby.clients import QUORUM, bodies_of, declare, numbers, publish, take
from tests.standby.link import Link


def role_of(site):
    """Needs no program, so a link can ask for each packet."""
    return site.node.api("GET", "/standby")[1]["role"]


@contextlib.contextmanager
def switching_over(site):
    """Runs the command meanwhile."""
    words = [programs.path("warrenctl"), "-n", site.node.data, "standby", "switchover", "--timeout", str(TIMEOUT)]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


class LinkTest(unittest.TestCase):
    def start(self, *sizes, **choices):
        sites = self.enterContext(Sites(*sizes, paired=False, management=True, **choices))
        link = self.enterContext(Link(sites))
        sites.pair()
        return sites, link


class LostLinkTest(LinkTest):
    def test_a_site_that_has_handed_over_does_not_claim_that_the_other_is_active(self):
        sites, link = self.start()
        east, west = sites.east, sites.west
        declare(east, "q", QUORUM)
        publish(east, "q", numbers(10))
        sites.await_copy()
        link.cut_when(lambda: role_of(east) == "replaced")
        with switching_over(west) as switchover:
            status = east.await_status(role="replaced")
            self.assertEqual(role_of(west), "standby")
            self.assertEqual(status["state"], "handed_over", status["summary"])
            self.assertIn("A switchover has not ended", east.node.attempt("doctor").stdout)
            link.heal()
            self.assertEqual(switchover.wait(), 0)
        sites.exchange_roles()
        sites.await_copy()
        self.assertEqual(bodies_of(take(west, "q")), numbers(10))
