"""After a recovery, the operator tries what a status promises. Each promise returns a text if it is broken."""

import contextlib
import time

from chaos.hosts import amqp
from chaos.hosts.everything import applications
from chaos.hosts.everything.flows import FLOWS
from chaos.hosts.everything.judge import STATUS_SECONDS
from chaos.hosts.everything.operator import GaveUp


def _await(operator, wrong):
    """Returns the last result of wrong(), unless it becomes empty in time."""
    end = time.monotonic() + STATUS_SECONDS
    while (found := wrong()) and time.monotonic() < end:
        operator.sleep(0.5)
    return found


def a_node_that_is_not_critical_may_fail(operator):
    node = operator.node()
    rows = operator.insist("list_queues", "name", "members")
    replicated = [row["name"] for row in rows if row["name"] in FLOWS and row["members"] != [node.member]]
    if operator.attempt(node, ("check_if_node_is_quorum_critical",)) is None:
        return None
    node.kill()
    operator.sleep(0.5)  # Its last confirms arrive.
    killed_at, confirms = time.time(), operator.history.last_confirms
    silent = _await(operator, lambda: [queue for queue in replicated if confirms[queue][0] < killed_at])
    return silent and f"{node.name} was not critical, but the publishers of {silent} get no confirms without it"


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
        return f"`backup --follow` runs, but has stored no complete cut for {STATUS_SECONDS} s"
    return restore_archive(operator, folder, began, operator.insist)


PROMISES = (a_node_that_is_not_critical_may_fail, a_ready_node_serves_clients, the_following_backup_has_all_messages)


def restore_archive(operator, folder, until, run):
    """Restores 'archive' under another name with run(*words). Returns a text if it lacks messages that were confirmed
    before `until`. Raises GaveUp if there is no result."""
    history, name = operator.history, operator.unique()

    async def lacking():
        bodies = await applications.read_all(operator.random.choice(operator.installation.active.nodes), name)
        found = {tuple((history.find("archive", body) or ())[:2]) for body in bodies}
        return [stream.name(number) for stream, number, _ in history.waiting_since(history.round_began, until)
                if stream.queue == "archive" and (stream, number) not in found and not history.exception_for(stream, number)]

    if not run("restore", folder, "--queue", "archive", "--as", name):
        raise GaveUp(f"{folder.name} was not restored")
    try:
        missing = operator.call(lacking())
    except amqp.Lost as why:
        raise GaveUp(f"the queue that was restored from {folder.name} cannot be read: {why}") from None
    finally:
        operator.attempt(operator.node(), ("delete_queue", name))
    return missing and f"the backup {folder.name} lacks {len(missing)} messages, such as {missing[0]}"
