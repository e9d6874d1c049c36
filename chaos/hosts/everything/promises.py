"""After a recovery, the operator tries what a status promises. Each promise returns a text if it is broken."""

import asyncio
import contextlib
import time

from chaos.hosts import amqp
from chaos.hosts.everything import applications, flows
from chaos.hosts.everything.flows import FLOWS
from chaos.hosts.everything.judge import STATUS_SECONDS
from chaos.hosts.everything.operator import GaveUp
from chaos.hosts.faults import hung_disk
from chaos.hosts.nodes import Node

_FRAME_MAX = 4096


def _await(operator, wrong):
    """Returns the last result of wrong(), unless it becomes empty in time."""
    end = time.monotonic() + STATUS_SECONDS * operator.installation.timeout_factor
    while (found := wrong()) and time.monotonic() < end:
        operator.sleep(0.5)
    return found


def _may_fail(operator, how, fail, end):
    """A node that is not critical may fail. fail(node) and end(node) begin and end one kind of failure."""
    node = operator.node()
    rows = operator.insist("list_queues", "name", "members")
    replicated = [row["name"] for row in rows if row["name"] in FLOWS and row["members"] != [node.member]]
    if operator.attempt(node, ("check_if_node_is_quorum_critical",)) is None:
        return None
    fail(node)
    try:
        operator.sleep(2)  # Its last confirms arrive.
        failed_at, confirms = time.time(), operator.history.last_confirms
        silent = _await(operator, lambda: [queue for queue in replicated if confirms[queue][0] < failed_at])
    finally:
        end(node)
    return silent and f"{node.name} was not critical, but the publishers of {silent} get no confirms while {how}"


def a_node_may_crash(operator):
    return _may_fail(operator, "it is down", Node.kill, Node.start)


def a_node_may_freeze(operator):
    return _may_fail(operator, "it is frozen", Node.freeze, Node.thaw)


def the_disk_of_a_node_may_hang(operator):
    return _may_fail(operator, "its disk hangs", lambda node: node.set_disk(delay=hung_disk.FOR_EVER), Node.set_disk)


def a_ready_node_serves_clients(operator):
    async def declare(node):
        with contextlib.closing(await applications.connect(node.server)) as channel:
            await applications.declare(channel, FLOWS["orders"])

    for node in operator.installation.pair.nodes:
        try:
            if node.serves():
                operator.call(declare(node))
        except amqp.Lost as why:
            return f"{node.name} is ready, but a client cannot declare a queue: {why}"
    return None


def the_following_backup_has_all_messages(operator):
    began, folder = time.time(), operator.installation.backups

    def is_behind():
        plan = operator.attempt(operator.node(), ("restore", folder, "--queue", "archive", "--as", "planned", "--dry-run"))
        return not plan or int(plan["cut_us"]) < began * 1e6 or any(queue["is_incomplete"] for queue in plan["queues"])

    if _await(operator, is_behind):
        return "`backup --follow` runs, but stores no complete cut"
    return restore_archive(operator, folder, began, operator.insist)


def a_healthy_standby_takes_over(operator):
    installation, old = operator.installation, operator.installation.active

    def keeps_its_role():
        operator.attempt(operator.node("standby"), ("standby", "switchover"))
        installation.statuses()
        return installation.active is old

    return _await(operator, keeps_its_role) and "`standby check` has succeeded, but no switchover does"


def a_single_backup_has_all_messages(operator):
    began, folder = time.time(), operator.installation.folder / operator.unique()
    operator.insist("backup", folder)
    return restore_archive(operator, folder, began, operator.insist)


def _with_own_queues(operator, play, arguments):
    """Awaits play(channel, node, *names) with new queues. Each of `arguments` makes those of one queue from all names."""
    names, node = [operator.unique() for _ in arguments], operator.node()

    async def run():
        with contextlib.closing(await applications.connect(node.server)) as channel:
            await channel.ask("confirm.select", {}, "confirm.select-ok")
            for name, of in zip(names, arguments):
                await channel.ask("queue.declare", {"queue": name, "durable": True, "arguments": of(names)}, "queue.declare-ok")
            return await play(channel, node, *names)

    try:
        return operator.call(run())
    except amqp.Lost as why:
        return f"the service was restored, but a client with new queues fails: {why}"
    finally:
        for name in names:
            operator.later("delete_queue", name)


def an_active_consumer_is_succeeded_in_order(operator):
    bodies, received = [b"%02d" % number for number in range(20)], []

    async def play(channel, node, queue):
        failing = next(each for each in operator.installation.active.nodes if each is not node)
        with contextlib.closing(await applications.connect(failing.server)) as first:
            first.on_delivery = lambda *_: None
            channel.on_delivery = lambda _tag, _redelivered, body: received.append(body)
            await first.ask("basic.qos", {"prefetch-count": 5}, "basic.qos-ok")
            for each in (first, channel):
                await each.ask("basic.consume", {"queue": queue}, "basic.consume-ok")
            for body in bodies:
                await channel.publish(queue, body, _FRAME_MAX)
            failing.kill()  # The recovery starts it.
            await asyncio.to_thread(_await, operator, lambda: len(received) < len(bodies))
        return received != bodies and f"the successor of a single active consumer has received {received}"

    return _with_own_queues(operator, play, [lambda _: flows.queue_arguments(single_active_consumer=True)])


def a_full_target_multiplies_no_dead_letter(operator):
    async def play(channel, node, source, full, free):
        await channel.ask("exchange.declare", {"exchange": source, "type": "fanout", "auto-delete": True}, "exchange.declare-ok")
        for queue in (full, free):
            await channel.ask("queue.bind", {"queue": queue, "exchange": source}, "queue.bind-ok")
        for _ in range(5):
            await channel.publish(source, b"expires", _FRAME_MAX)
        await asyncio.sleep(15)  # For some repetitions.
        count = len(await applications.read_all(node, free))
        return count > 5 and f"5 dead letters have become {count} while their other target was full"

    return _with_own_queues(operator, play, [
        lambda names: flows.queue_arguments(message_ttl=1, dead_letter_exchange=names[0], overflow="reject-publish",
                                            dead_letter_strategy="at-least-once"),
        lambda _: flows.queue_arguments(max_length=1, overflow="reject-publish"), lambda _: flows.QUORUM])


PROMISES = (a_node_may_crash, the_following_backup_has_all_messages, an_active_consumer_is_succeeded_in_order,
            the_disk_of_a_node_may_hang, a_ready_node_serves_clients, a_healthy_standby_takes_over, a_node_may_freeze,
            a_full_target_multiplies_no_dead_letter, a_single_backup_has_all_messages)


def _lacking(operator, node, queue, source, until):
    """Returns the names of the waiting messages of the flow `source` from before `until` that this queue lacks."""
    history = operator.history

    async def compare():
        found = {tuple((history.find(source, body) or ())[:2]) for body in await applications.read_all(node, queue)}
        return [stream.name(number) for stream, number, _ in history.waiting_since(history.round_began, until)
                if stream.queue == source and (stream, number) not in found and not history.exception_for(stream, number)]

    return operator.call(compare())


def confirmed_by_both_sites(operator, promoted, until):
    """Call it before the old site returns, whose messages would hide a loss."""
    with contextlib.suppress(amqp.Lost):  # Faults continue.
        missing = _lacking(operator, promoted, "both-receipts", "both-receipts", until)
        operator.history.claims["promotion"] += 1
        return missing and f"the promoted standby lacks {len(missing)} messages that waited for it, such as {missing[0]}"
    return None


def restore_archive(operator, folder, until, run):
    """Restores 'archive' under another name with run(*words). Returns a text if it lacks messages that were confirmed
    before `until`. Raises GaveUp if there is no result."""
    name = operator.unique()
    if not run("restore", folder, "--queue", "archive", "--as", name):
        raise GaveUp(f"{folder.name} was not restored")
    try:
        missing = _lacking(operator, operator.random.choice(operator.installation.active.nodes), name, "archive", until)
    except amqp.Lost as why:
        raise GaveUp(f"the queue that was restored from {folder.name} cannot be read: {why}") from None
    finally:
        operator.attempt(operator.node(), ("delete_queue", name))
    return missing and f"the backup {folder.name} lacks {len(missing)} messages, such as {missing[0]}"
