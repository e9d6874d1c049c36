"""The case `tenants`: a hostile vhost attacks a cluster, while a quiet vhost and an administrator must be served."""

import asyncio
import collections
import concurrent.futures
import contextlib
import json
import sys
import threading
import time

from chaos.hosts import stream_protocol
from chaos.hosts.bounds import AtLeast, AtMost
from chaos.hosts.stage import Failed, case
from chaos.hosts.tenants import attacks, hostile, others
from chaos.hosts.tenants.hostile import QUOTAS, VHOST
from chaos.hosts.tenants.routes import RouteAttack, read_routes
from chaos.hosts.trial import Verdict

_LASTS = 600  # Seconds, unless --for is given.
# The parts of that time: attacks in turn, each with the whole quotas; all together; all together after a restart.
_IN_TURN, _TOGETHER, _AFTER_RESTART = 0.6, 0.25, 0.15
_TURN_MIN = 18  # Seconds in which an attack can fill the vhost.
_EXTRA_MAX = 300  # Seconds by which the attacks continue until they have tried all routes, and have filled the vhost.
_RECLAIMED_WITHIN = 90  # Seconds.
_PERCENT_MAX = 125
_PERCENT_MIN = 80  # Below it, the attacks have proved nothing about a quota.
_STORED, _MEMORY, _DEFINITIONS = _SIZES = ("max-stored-bytes", "max-memory-bytes", "max-definition-bytes")

_SETTINGS = {
    "vm_memory_high_watermark.absolute": "1GiB", "max_message_size": hostile.MESSAGE_MAX,
    "warren.storage.segment_size": "20MiB",  # Messages soon leave the log, which has a fixed size.
    stream_protocol.PLUGIN: "true", "warren.plugins.rabbitmq_stream_management": "true",
    "warren.plugins.rabbitmq_web_stomp": "true", "warren.plugins.rabbitmq_mqtt": "true",
    "default_limits.vhosts.tenants.pattern": f"^{VHOST}$",
    **{f"default_limits.vhosts.tenants.{name.replace('-', '_')}": value for name, value in QUOTAS.items()},
}
_EVERYTHING = dict.fromkeys(("configure", "write", "read"), ".*")


def _percent(amount, limit):
    return -(-100 * amount // limit)


def _stored_files(node):
    """Returns the bytes of the files behind the log, which also have the quiet vhost's messages."""
    while True:
        with contextlib.suppress(FileNotFoundError):  # The node has just deleted a file or a folder.
            return sum(512 * path.stat().st_blocks for path in node.files("store"))


class _Run:
    def __init__(self, stage):
        self.stage, self.nodes = stage, stage.cluster.nodes
        self.quiet, self.admin = others.QuietTenant(self.nodes), others.Administrator(self.nodes)
        self.routes = RouteAttack(read_routes(self.nodes[0]))
        self.peaks = collections.Counter()  # In per cent, since the start or the restart.
        self.before_restart = None  # The peaks.
        self.peaked_during = {}  # By whether it was before the restart, and by the name of the peak.
        self.idle_memory = {}  # By node.

    def put(self, path, body):
        """Repeats the request, because a new cluster refuses quotas until it knows that all nodes support them."""
        self.stage.await_that(lambda: self.nodes[0].api("PUT", path, body).status < 300, 30, f"PUT {path} succeeds", 0.2)

    def set_up(self):
        self.put(f"/users/{others.USER}", {"password": others.PASSWORD, "tags": ""})
        self.put(f"/permissions/{others.VHOST}/{others.USER}", _EVERYTHING)
        for queue in others.QUEUES:
            self.put(f"/queues/{others.VHOST}/{queue}", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
        self.put(f"/users/{hostile.USER}", {"password": hostile.PASSWORD, "tags": "policymaker"})
        self.add_vhost()
        self.idle_memory = {node: node.memory() for node in self.nodes}

    def add_vhost(self):
        self.put(f"/vhosts/{VHOST}", {})
        self.put(f"/permissions/{VHOST}/{hostile.USER}", _EVERYTHING)

    def note(self, name, amount, limit):
        if _percent(amount, limit) > self.peaks[name]:
            self.peaks[name] = _percent(amount, limit)
            self.peaked_during[self.before_restart is None, name] = self.quiet.during

    def measure(self):
        for node in self.nodes:
            self.note("process", node.peak_memory() - self.idle_memory[node], sum(QUOTAS[name] for name in _SIZES))
            self.note("all files", _stored_files(node), QUOTAS[_STORED])
            for row in json.loads(self.admin.request(node, "GET", "/vhost-quotas") or "[]"):
                for name in _SIZES if row["vhost"] == VHOST else ():
                    self.note(name, row["quotas"][name]["used"] or 0, QUOTAS[name])

    def measure_files_at_rest(self):
        """Nodes reclaim the space of deleted messages later."""
        def largest():
            return max(map(_stored_files, self.nodes))

        with contextlib.suppress(Failed):
            self.stage.await_that(lambda: _percent(largest(), QUOTAS[_STORED]) <= _PERCENT_MAX, _RECLAIMED_WITHIN, "", 1)
        self.note("files", largest(), QUOTAS[_STORED])

    @contextlib.contextmanager
    def others_work(self):
        stops = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            done = thread.submit(asyncio.run, self.quiet.run(stops))
            try:
                yield
            finally:
                stops.set()
        done.result()

    def attack(self, chosen, seconds, is_enough=lambda: True):
        names = "all attacks" if chosen == attacks.ALL else ", ".join(each.__name__ for each in chosen)
        self.quiet.during = self.admin.during = names + " after the restart" * (self.before_restart is not None)
        print(f"tenants: {self.quiet.during}", file=sys.stderr, flush=True)
        end = time.monotonic() + seconds
        with hostile.attacking(self.nodes, chosen):
            while time.monotonic() < end or not is_enough() and time.monotonic() < end + _EXTRA_MAX:
                if ended := [node.name for node in self.nodes if not node.runs()]:
                    raise Failed(f"{ended[0]} has ended during {self.quiet.during}")
                self.admin.work()
                self.measure()
                time.sleep(0.3)

    def unreached(self):
        peaks = self.peaks | (self.before_restart or collections.Counter())
        return [f"{name}: {peaks[name]} %" for name in _SIZES if peaks[name] < _PERCENT_MIN]

    def play(self, lasts):
        self.set_up()
        turns = min(len(attacks.ALL), int(lasts * _IN_TURN / _TURN_MIN + 0.01))
        with hostile.attacking(self.nodes, self.routes.attacks()), self.others_work():
            for turn in range(turns):
                self.attack(attacks.ALL[turn::turns], lasts * _IN_TURN / turns)
                self.admin.request(self.nodes[0], "DELETE", f"/vhosts/{VHOST}")
                self.add_vhost()
            self.attack(attacks.ALL, lasts * (_TOGETHER if turns else _TOGETHER + _IN_TURN),
                        lambda: not self.routes.untried() and not self.unreached())
        self.measure_files_at_rest()
        self.before_restart, self.peaks = self.peaks, collections.Counter()
        self.stage.cluster.kill(range(len(self.nodes)))
        self.stage.cluster.start()
        self.stage.await_serving(*range(len(self.nodes)), within=120, as_unfenced=False)
        self.stage.await_that(self.stage.cluster.is_redundant, 120, "any one node may fail", every=1)
        with hostile.attacking(self.nodes, self.routes.attacks()), self.others_work():
            self.attack(attacks.ALL, lasts * _AFTER_RESTART)
        self.measure_files_at_rest()

    def judge(self):
        outcome, quiet, admin = self.stage.outcome, self.quiet, self.admin

        def figure(name, bound, value, about, examples=()):
            outcome.totals[f"tenants.{name}"] = value
            if bound:
                outcome.verdicts.append(Verdict(name, bound.wanted(bound.default), bound.show(value),
                                                bound.holds(value, bound.default), list(examples)[:10], about))

        def none(name, found, about):
            figure(name, AtMost(0), len(found), about, found)

        none("alarms", [f"{node.name}: {entry}" for node in self.nodes for _, entry in node.entries("alarm.on")],
             "Memory and disk alarms.")
        none("quiet.lost", quiet.lost(), "Confirmed messages of the quiet vhost that were never delivered.")
        figure("quiet.confirmed", AtLeast(1), quiet.confirmed(), "Confirmed messages of the quiet vhost.")
        for name, client, bound in (("quiet", quiet, 1000), ("admin", admin, 2000)):
            figure(f"{name}.wait_ms", AtMost(bound), round(1000 * client.longest), "The longest wait.", [client.what])
            none(f"{name}.failures", client.failures, "Refused requests and lost connections.")
        for prefix, peaks in (("hostile", self.before_restart), ("restarted", self.peaks)):
            for name, parts in (("disk", (_STORED, "files")), ("memory", (_MEMORY, _DEFINITIONS, "process"))):
                figure(f"{prefix}.{name}_percent", AtMost(_PERCENT_MAX), max(peaks[part] for part in parts),
                       "The hostile vhost's highest use of its quotas.",
                       [f"{part}: {peaks[part]} % during {self.peaked_during.get((prefix == 'hostile', part))}"
                        for part in parts])
        figure("unreclaimed.disk_percent", None, (self.peaks | self.before_restart)["all files"], "")
        none("quotas.unreached", self.unreached(), f"Quotas of which the attacks have used less than {_PERCENT_MIN} %.")
        none("routes.untried", self.routes.untried(), "Routes of the HTTP API that were not attacked.")
        figure("routes.accepted", AtLeast(len(self.routes.routes) // 4), self.routes.accepted(),
               "Routes that have accepted a request of the hostile tenant.")


def tenants(programs, lasts):
    """A hostile vhost tries each protocol and each HTTP route, while a quiet vhost and an administrator must be served."""
    def play(stage):
        run = _Run(stage)
        run.play(lasts)
        run.judge()

    return case(len(others.QUEUES), _SETTINGS)(play)(programs)


tenants.lasts = _LASTS
