"""The clusters of `everything`: two sites, a third cluster, and a backup that follows."""

import contextlib
import dataclasses
import pathlib
import shutil
import subprocess
import threading

from chaos.hosts import mqtt, stream_protocol
from chaos.hosts.faults import full_disk
from chaos.hosts.network import Network
from chaos.hosts.nodes import Cluster, Machine
from chaos.hosts.sites import Pair
from chaos.hosts.size.sizes import timeout_factor
from tests.harness.waiting import await_that

VHOST = "shop"
EXCHANGE = "shop"  # A topic exchange. The key of a queue's messages is "shop.QUEUE.new".
HOUR = 3600
PROTOCOL_MAX = "warren.cluster.protocol_max"
_OLD_PROTOCOL = 7  # The first one with a standby.
_QUESTION_SECONDS = 5


@dataclasses.dataclass(frozen=True)
class Settings:
    nodes: tuple  # Of each site.
    shards: int
    partition_handling: str
    tls: bool
    upgrades: bool = False  # The sites begin with the formats of an old version, and the first round upgrades them.
    clocks_ahead: int = 0  # Seconds by which the clocks of both sites are wrong until the installation is set up.

    @classmethod
    def draw(cls, random):
        nodes, shards = random.choice(((3, 3), (3, 3), (4, 3), (5, 3))), random.choice((1, 2, 3, 8, 32, 64))
        mode, tls = random.choice(("pause_minority", "pause_minority", "autoheal", "ignore")), random.random() < 0.5
        # A clock that is behind finds the new certificates not yet valid.
        return cls(nodes, shards, mode, tls, random.random() < 0.5, random.choice((0, HOUR if tls else -HOUR)))


class SiteNetwork:
    """The network as the files of faults/ expect it: the hosts of one site, numbered from 0."""

    between = staticmethod(Network.between)
    _lock = threading.RLock()

    def __init__(self, network, hosts):
        self._network, self._hosts = network, hosts

    def _links(self, links):
        return [(self._hosts[sender], self._hosts[receiver]) for sender, receiver in links]

    def block(self, links):
        with self._lock:
            self._network.block(self._links(links))

    def unblock(self, links):
        with self._lock:
            self._network.unblock(self._links(links))

    def bad(self, links, *arguments, **choices):
        return self._network.bad(self._links(links), *arguments, **choices)


def ask(nodes, *words):
    """Returns the first answer to a command that changes nothing; None if no node has answered."""
    for node in nodes:
        with contextlib.suppress(subprocess.TimeoutExpired):
            if node.is_awake() and (answer := node.ctl("-p", VHOST, *words, timeout=_QUESTION_SECONDS)) is not None:
                return answer
    return None


class Installation:
    """Thread safety: any thread. A node ends with the thread that has started it."""

    def __init__(self, stack, folder, programs, settings):
        """The ExitStack removes everything."""
        hosts = sum(settings.nodes) + 1
        self.folder, network = pathlib.Path(folder), stack.enter_context(contextlib.closing(Network(hosts)))
        self.network = SiteNetwork(network, range(hosts))
        machine = Machine(own_clock=True, faulty_disk=True, tls=settings.tls, is_slow=True, **full_disk.MACHINE)
        self.timeout_factor = timeout_factor(sum(settings.nodes) * settings.shards)
        self.pair = Pair(folder, network, programs, {
            **full_disk.SETTINGS, stream_protocol.PLUGIN: "true", "warren.plugins.rabbitmq_stomp": "true",
            mqtt.PLUGIN: "true", "mqtt.vhost": VHOST, "mqtt.exchange": EXCHANGE,
            "shards": settings.shards, "cluster_partition_handling": settings.partition_handling,
            "warren.cluster.timeout_factor": self.timeout_factor,
            **({PROTOCOL_MAX: _OLD_PROTOCOL} if settings.upgrades else {}),
        }, settings.nodes, machine)
        self.sites = self.pair.active, self.pair.standby
        self.remote = Cluster(folder, network, 1, programs, {"shards": 1}, Machine(), hosts - 1)
        self.nodes = self.pair.nodes + self.remote.nodes
        for cluster in (*self.sites, self.remote):
            stack.callback(cluster.stop)
        self.backups, self._follower = self.folder / "backups", None
        stack.callback(self._stop_follower)
        self._active = self.sites[0]
        self.is_old = settings.upgrades  # Until the end of the first round.
        self.set_clocks(settings.clocks_ahead)

    def set_clocks(self, seconds_ahead):
        for node in self.pair.nodes:
            node.set_clock(seconds_ahead)

    async def start(self):
        self.remote.start()
        await self.pair.begin_to_copy()
        await_that(self.remote[0].serves, "the third cluster serves clients")

    def statuses(self):
        """Returns the answer to `standby status` of each site, or {}. Also notes which site is the active one."""
        def of(site):
            """A node that was reset has no pairing."""
            answers = (ask([node], "standby", "status") for node in site.nodes)
            return next((each for each in answers if each and each["role"] != "alone"), {})

        found = {site: of(site) for site in self.sites}
        if active := [site for site, status in found.items() if status.get("role") == "active"]:
            self._active = max(active, key=lambda site: int(found[site].get("epoch", 0)))
        return found

    @property
    def active(self):
        """The active site, according to the last statuses()."""
        return self._active

    @property
    def standby(self):
        return self.sites[self._active is self.sites[0]]

    def federation_links(self, vhost=VHOST):
        """Returns their rows; none if no node has answered."""
        return [row for row in ask(self.active.nodes, "federation_status") or () if row["vhost"] == vhost]

    def federation_runs(self):
        return [row["status"] for row in self.federation_links()] == ["running"]

    def start_stopped_nodes(self):
        for node in self.nodes:
            if not node.runs():
                node.start()

    def keep_backup_running(self):
        """Restarts the command if it has ended, as a service manager would."""
        if self._follower is None or self._follower.poll() is not None:
            path = self.folder / "backup-output"
            is_refused = self._follower and path.read_text().endswith("use the active site\n")  # By an old standby.
            node = (self.active if is_refused else self.sites[0])[1]
            with open(path, "ab") as output:
                self._follower = subprocess.Popen(
                    ["setpriv", "--pdeathsig", "KILL", *node.command("backup", self.backups, "--follow")],
                    stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def save_output_of_backup(self, folder):
        if self._follower is not None:
            shutil.copyfile(self.folder / "backup-output", folder / "backup.log")

    def _stop_follower(self):
        if self._follower is not None:
            self._follower.kill()
            self._follower.wait()
