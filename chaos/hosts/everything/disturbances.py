"""The faults of faults/ at either site, and the runbooks of the operator."""

import contextlib
import time
import types

from chaos.hosts import plugins
from chaos.hosts.everything import applications, flows, judge, promises
from chaos.hosts.everything.installation import HOUR, PROTOCOL_MAX, VHOST, SiteNetwork, ask
from chaos.hosts.everything.operator import LONG, GaveUp, action
from chaos.hosts.nemesis import Injection
from chaos.hosts.nodes import Node
from chaos.hosts.record import Fault, Record

_WHOLE_NODE = ("processes", "disks", "roles")
_QUESTIONS = 20

# ---- Faults


class _FaultyCluster:
    def __init__(self, site, installation):
        self._site, self.network = site, SiteNetwork(installation.network, site.hosts)

    def __getattr__(self, name):
        return getattr(self._site, name)

    def __getitem__(self, number):
        return self._site[number]

    def __len__(self):
        return len(self._site)


def _duration(operator):
    if operator.step.manner != LONG:
        return operator.random.uniform(1, 8)
    return 15 + operator.random.choices((judge.CHECK_SECONDS, judge.STATUS_SECONDS), (3, 1))[0]


def _inject(operator, kind, site, **given):
    module = plugins.find("faults")[kind]
    options = {name.replace("-", "_"): option.default for name, option in module.OPTIONS.items()}
    entry = Fault(kind, 0, 0)
    injection = Injection(_FaultyCluster(site, operator.installation), types.SimpleNamespace(**options | given), entry,
                          Record(), None, operator.random)
    with contextlib.closing(module.inject(injection)) as steps:
        for number, seconds in enumerate(steps):
            if number == 0:
                operator.note(f"{entry.text} for {given.get('lasts', 0):.1f} s")
            operator.sleep(seconds)


def _fault(kind, *lanes, **choices):
    """Each of the `choices` has the values of an option."""
    @action("fault", name=kind, lanes=lanes, lasts=5)
    def play(operator):
        random = operator.random
        is_at_active = random.random() < (0.9 if operator.step.manner == LONG else 0.7)
        site = operator.installation.active if is_at_active else operator.installation.standby
        _inject(operator, kind, site, lasts=_duration(operator),
                **{name: random.choice(values) for name, values in choices.items()})


_fault("partition", shape=("one", "one", "all", "partial", "mute", "deaf", "bridge"))
_fault("flapping")
_fault("delay", delay=(0.05, 0.3, 2))
_fault("loss")
_fault("reset")
_fault("kill", "processes", nodes=(1, 1, 2, 0))
_fault("pause", "processes", nodes=(1, 1, 0))
_fault("descriptors", "processes")
_fault("power-loss", "processes", nodes=(1, 2, 0))
_fault("failed-sync", "processes", "disks")
_fault("full-disk", "disks")
_fault("slow-disk", "disks", nodes=(1, 0))
_fault("hung-disk", "disks")
_fault("clock", "clocks", nodes=(1, 0))


@contextlib.contextmanager
def _blocked(operator, links):
    operator.installation.network.block(links)
    try:
        yield
    finally:
        operator.installation.network.unblock(links)


@action("fault", lasts=5)
def site_link(operator):
    with _blocked(operator, operator.installation.pair.links):
        operator.sleep(_duration(operator))


@action("fault", lanes=("processes",), lasts=3)
def third_cluster_fails(operator):
    operator.installation.remote[0].kill()
    operator.sleep(_duration(operator))
    operator.installation.remote[0].start()


# ---- Procedures that lose nothing


def _restart(operator, nodes):
    for node in nodes:
        operator.run("prepare_to_stop", node=node)
        operator.run("stop", node=node)
        node.stop()
        node.unconfigure(PROTOCOL_MAX)
        node.start()
        operator.attempt(node, ("await_startup",))
        operator.undo("revive", node=node)


@action("procedure", "prepare_to_stop", "stop", "revive", lanes=("processes",), lasts=12)
def rolling_restart(operator):
    _restart(operator, operator.site().nodes)


@action("upgrade", "prepare_to_stop", "stop", "revive", lanes=("processes",), lasts=24)
def upgrade(operator):
    """The standby comes first, unless the operator is at the wrong site."""
    _restart(operator, operator.site("standby").nodes + operator.site().nodes)


@action("procedure", lanes=("processes", "clocks"), lasts=8)
def corrected_clock(operator):
    """Machines boot with a wrong clock. A whole site cannot tell a clock that is ahead from a long outage."""
    site = operator.site()
    nodes, ahead = operator.random.choice(((site.nodes, -HOUR), (site.nodes[:1], -HOUR), (site.nodes[:1], HOUR)))
    if ahead > 0 and not site.is_redundant():  # After the loss of a majority, one node can be the whole site.
        ahead = -HOUR
    operator.note(f"{' '.join(node.name for node in nodes)} by {ahead:+d} s")
    site.kill(range(len(nodes)))
    try:
        for node in nodes:
            node.set_clock(ahead)
            node.start()
        operator.pause(4, 10)
    finally:
        operator.installation.set_clocks(0)


@action("procedure", "standby", lanes=("roles",), lasts=4)
def switchover(operator):
    operator.run("standby", "switchover", node=operator.node("standby"))
    operator.installation.statuses()


@action("procedure", "backup", "restore", "delete_queue", lasts=4)
def restore_drill(operator):
    """A backup that is verified must have the messages that were confirmed before it began."""
    folder, history = operator.installation.folder / operator.unique(), operator.history
    began = time.time()
    if operator.site() is not operator.installation.active or not operator.run("backup", folder):
        return
    if operator.attempt(operator.node(), ("verify_backup", folder)) is None:
        history.problems["false_status"].append(f"`backup` has succeeded, but `verify_backup` fails for {folder.name}")
        return

    def a_verified_backup_has_all_messages(trying, run=None):
        """It may have been made while the queue was missing, or lacked messages that the recovery has returned."""
        broken = "archive" not in history.gone_back and promises.restore_archive(trying, folder, began, run or trying.insist)
        return "archive" not in history.gone_back and broken

    try:
        if broken := a_verified_backup_has_all_messages(operator, operator.run):
            history.problems["false_status"].append(broken)
    except GaveUp:
        operator.try_later(a_verified_backup_has_all_messages)
        raise


# ---- Procedures that lose data


def _queues(holds=lambda flow: True):
    return [flow.queue for flow in flows.FLOWS.values() if holds(flow)]


def _learn(operator, what, answer):
    """Returns the first answer() that is not None. Without it, a loss would need a wider exception."""
    for _ in range(_QUESTIONS):
        if (found := answer()) is not None:
            return found
        operator.sleep(1)
    raise GaveUp(f"nobody knows {what}")


def _only_on(operator, nodes):
    """Returns the queues that may have no replica on another node. The operator changes 'moving' at any time."""
    rows = _learn(operator, "the replicas", lambda: operator.ask("list_queues", "name", "members"))
    members = {row["name"]: row["members"] for row in rows}
    return _queues(lambda flow: flow.arguments is None
                   or set(members.get(flow.queue, ())) <= {node.member for node in nodes})


@contextlib.contextmanager
def _losing(operator, site, queues, has_all_definitions=True):
    """While the block runs, the site loses these queues. If `standby check` succeeds before, the other site must bring
    back all messages that were confirmed until then. The loss of a standby excuses nothing."""
    installation, history, began = operator.installation, operator.history, time.time()
    if operator.attempt(operator.random.choice(installation.active.nodes), ("standby", "check")) is not None:
        history.copied_until = began
    if _learn(operator, "the role of the site", lambda: installation.statuses()[site].get("role")) == "standby":
        queues, has_all_definitions = [], True
    history.go_back(queues)
    history.has_lost_definitions |= not has_all_definitions
    excuses = [history.excuse("not copied", [queue for queue in queues if not flows.FLOWS[queue].waits_for_standby],
                              history.copied_until),
               history.excuse("in transit", [queue for queue in queues if flows.FLOWS[queue].link == "in"])]
    try:
        yield queues
    finally:
        for excuse in excuses:
            excuse.end()


@contextlib.contextmanager
def _unroutable(operator, queues, has_left):
    """These queues may leave with their nodes. The excuse ends when they are declared again after has_left(), or after the
    recovery."""
    excuse = operator.history.excuse("unroutable", queues, time.time())

    def the_queues_can_be_declared(trying):
        if excuse.is_open() and applications.declare_all(trying, queues):
            excuse.end()

    operator.try_later(the_queues_can_be_declared)
    yield
    if queues and has_left():
        the_queues_can_be_declared(operator)


def _start_empty(node):
    node.kill()
    node.lose_data()
    node.start(after_refusal=True)


@action("loss", lanes=_WHOLE_NODE, lasts=4)
def empty_disk(operator):
    site = operator.site(operator.random.choice(("active", "active", "standby")))
    node = operator.random.choice(site.nodes)
    with _losing(operator, site, _only_on(operator, [node])):
        operator.note(node.name)
        _start_empty(node)
        operator.pause()


@action("loss", lanes=_WHOLE_NODE, lasts=8)
def damaged_disk(operator):
    site = operator.site()
    with _losing(operator, site, _queues(lambda flow: not flow.is_replicated)) as queues:
        excuse = operator.history.excuse("damaged", queues)
        _inject(operator, "damage", site, timeout=10, files=operator.random.choice(("log", "all")))
        excuse.end()


@action("loss", "evacuate", "reset", "force_reset", "forget_cluster_node", "join_cluster", lanes=_WHOLE_NODE, lasts=10)
def node_leaves(operator):
    """The recovery lets it join again."""
    site = operator.site()
    node, other = operator.random.sample(site.nodes, 2)
    with (_losing(operator, site, _only_on(operator, [node])) as queues,
          _unroutable(operator, queues, lambda: _have_left([node], other))):
        way = operator.random.choice((("reset", "--for-good"), ("force_reset",), ("evacuate", "--for-good"), ()))
        if way:
            operator.run(*way, node=node)
        if way[:1] != ("reset",):
            node.kill()
            operator.pause()
            operator.run("forget_cluster_node", node.name, "--for-good", node=other)
            _start_empty(node)
        operator.pause()


def _have_left(nodes, survivor):
    members = (ask([survivor], "cluster_status") or {}).get("members")
    return members and not {each["node"] for each in members} & {node.member for node in nodes}


@action("loss", "recover_majority", "resume_voting", lanes=_WHOLE_NODE, lasts=15)
def majority_is_lost(operator):
    site = operator.site()
    survivor, *lost = operator.random.sample(site.nodes, len(site))
    lost = lost[:len(site) // 2 + 1]
    words = ("recover_majority", ",".join(node.name for node in lost), "--for-good")
    with _losing(operator, site, _queues(), has_all_definitions=False) as queues:
        try:
            with _unroutable(operator, queues, lambda: True):  # The survivor may not know of the latest declarations.
                for node in lost:
                    node.kill()
                    node.lose_data()
                operator.run(*words, node=survivor)
                operator.insist(*words, node=survivor, unless=lambda: _have_left(lost, survivor))
                operator.run("resume_voting", node=survivor)
        finally:
            for node in lost:
                node.start(after_refusal=True)


@action("loss", lanes=_WHOLE_NODE, lasts=15)
def restored_directories(operator):
    """Those of one node or of a whole site."""
    site = operator.site()
    nodes = operator.random.choice((site.nodes, [operator.random.choice(site.nodes)]))
    operator.note(" ".join(node.name for node in nodes))

    def restart(meanwhile):
        site.kill([site.nodes.index(node) for node in nodes])
        for node in nodes:
            meanwhile(node)
        for node in nodes:
            node.start()

    restart(Node.save_data)
    operator.pause(5, 10)
    with _losing(operator, site, _only_on(operator, nodes), has_all_definitions=len(nodes) == 1):
        starts = nodes[0].count_starts()
        restart(Node.restore_data)
        operator.pause()
        if len(nodes) == 1:  # The others refuse it, and advise a restart. That only helps after it has started.
            for _ in range(_QUESTIONS):
                if nodes[0].count_starts() > starts:
                    break
                operator.sleep(1)
            restart(lambda _: None)


def _go_back(history):
    history.go_back(flows.FLOWS)
    history.has_lost_definitions = True


@action("loss", "standby", lanes=_WHOLE_NODE, lasts=8)
def failover(operator):
    """The old site is dead or only unreachable. It returns with its data, so no message may be missing in the end."""
    installation, old = operator.installation, operator.installation.active
    _go_back(operator.history)
    began = time.time()
    with _blocked(operator, installation.pair.links):
        if operator.random.random() < 0.5:
            old.kill(range(len(old)))
        successor = operator.node("standby")
        is_promoted = operator.run("standby", "promote", "--force", node=successor) and successor not in old.nodes
        operator.pause(3, 8)
        if is_promoted and (broken := promises.confirmed_by_both_sites(operator, successor, began)):
            operator.history.problems["false_status"].append(broken)
        installation.start_stopped_nodes()
    operator.pause()
    installation.statuses()


@action("loss", "standby", lanes=_WHOLE_NODE, lasts=12)
def false_alarm(operator):
    """After a failover, the operator returns to the old site."""
    installation, old = operator.installation, operator.installation.active
    failover(operator)
    for _ in range(20):
        if installation.statuses()[old].get("role") == "replaced":
            operator.run("standby", "promote", "--force", node=operator.random.choice(old.nodes))
            installation.statuses()
            return
        operator.sleep(1)


@action("loss", "backup", "delete_vhost", "restore", "resume_shovel", "resume_upstream", lanes=("roles",), lasts=12)
def vhost_is_deleted(operator):
    """The applications reconnect while the operator restores it."""
    history, folder, began = operator.history, operator.installation.folder / operator.unique(), time.time()
    if operator.site() is not operator.installation.active or not operator.run("backup", folder):
        return
    _go_back(history)
    excuse = history.excuse("not backed up", _queues(), began)
    in_transit = history.excuse("in transit", _queues(lambda flow: flow.link == "in"))  # The link deletes its upstream queue.
    operator.insist("delete_vhost", VHOST,
                    unless=lambda: {"name": VHOST} not in (operator.ask("list_vhosts", "name") or [{"name": VHOST}]))
    excuse.end()
    if not operator.run("restore", folder):
        operator.insist("restore", folder, "--append", unless=lambda: _is_restored(operator))
    operator.undo("resume_shovel", flows.SHOVEL)
    operator.undo("resume_upstream", flows.UPSTREAM)
    for _ in range(10):
        operator.sleep(1)
        if operator.installation.federation_runs():
            in_transit.end()
            break


def _is_restored(operator):
    states = {row["name"]: row["state"] for row in operator.ask("list_queues", "name", "state") or ()}
    return all(states.get(queue) == "running" for queue in flows.FLOWS) and not any("held-by" in name for name in states)
