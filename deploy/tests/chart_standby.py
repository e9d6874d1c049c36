"""Two releases of the chart as an active site and its standby."""

import itertools
import secrets

from deploy.tests.kubernetes import await_that
from deploy.tests.load import Load
from deploy.tests.release import UPGRADE, Release
from tests.harness.amqp.player import Server

_USER = ("shop", "password-of-the-shop")


class _LoadOfTwoSites(Load):
    """`address` is an iterator: each connection takes the next one."""

    @property
    def server(self):
        return Server((next(self.address), 5672), *_USER, seconds=2)


def _await_following(release):
    def status():
        return release.ctl("warren-0", "standby status")

    await_that(lambda: status().get("is_healthy"), lambda: f"{release.namespace} follows: {status()}", 120)


def standby(kubernetes, watched):
    """Under load: a scheduled backup of the active site, an upgrade of the standby, and a switchover."""
    east, west = (watched(Release(kubernetes, name)) for name in ("east", "west"))
    secret = kubernetes.folder / "site-secret"
    secret.write_text(secrets.token_hex(32))
    for release, other, values in ((east, west, "replicaCount=1,backup.enabled=true,standby.firstRole=active"),
                                   (west, east, "standby.firstRole=standby")):
        release.follow("Install a standby", {
            "=site-secret": f"={secret}", "standby.firstRole=standby": f"resources.requests.cpu=100m,{values}",
            "east.example.com": f"warren-standby.{other.namespace}.svc"})
    east.await_pods()
    east.ctl("warren-0", f"add_user {' '.join(_USER)}")
    east.ctl("warren-0", f"set_permissions {_USER[0]} '.*' '.*' '.*'")
    west.await_whole()
    # An odd length, so that two clients that take turns do not keep their sites.
    with _LoadOfTwoSites(itertools.cycle([west.address(), east.address(), west.address()]), _USER) as load:
        load.await_confirms()
        _await_following(west)
        before = west.identities()
        west.shell(f"{UPGRADE} --set image.tag=0.1.1")
        east.follow("Start a backup now")
        west.await_whole()
        assert not before.items() & west.identities().items(), "not all pods of the standby were replaced"
        _await_following(west)
        west.shell("helm test warren")
        west.follow("Switch over")
        load.await_confirms()
        _await_following(east)
        assert load.lost_at_last() == 0, "messages are lost"
