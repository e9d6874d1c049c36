"""Mirrored classic queues on real nodes: policies, failures, upgrades and partitions."""

import concurrent.futures
import json
import shutil
import threading
import time
import unittest

from tests.harness import runner
from tests.harness.amqp.wire import Value
from tests.harness.sites import Sites
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

ALL = {"ha-mode": "all", "ha-sync-mode": "automatic"}


def mirror(node, definition, command="set_policy"):
    node.ctl(command, "ha", ".*", json.dumps(definition), "--apply-to", "queues")


def declare(node, name, **fields):
    answer = node.client().ask("queue.declare", {"queue": name, "durable": True, **fields})
    assert answer.name == "queue.declare-ok", answer
    return answer.fields


def exists(node, name):
    return node.client().ask("queue.declare", {"queue": name, "passive": True}).name == "queue.declare-ok"


def bodies(first, end, size=0):
    return [(b"%d" % number).ljust(size) for number in range(first, end)]


def take_all(node, name):
    count = declare(node, name, passive=True)["message-count"]
    client = subscribe(node, name, **{"no-ack": True})
    return [client.next().body for _ in range(count)]


def subscribe(node, name, client=None, **fields):
    client = client or node.client()
    answer = client.ask("basic.consume", {"queue": name, "consumer-tag": name, **fields})
    assert answer.name == "basic.consume-ok", answer
    return client


def replicas(node, name):
    """Returns the state of each voter by the name of its node; nothing while there are learners or no leader."""
    ended = node.attempt("quorum_status", name, "--formatter", "json")
    rows = json.loads(ended.stdout) if ended.returncode == 0 else []
    if any(row["Membership"] != "voter" for row in rows) or all(row["Raft State"] != "leader" for row in rows):
        return {}
    return {row["Node Name"].removeprefix("warren@"): row["Raft State"] for row in rows}


def await_replicas(node, names, wanted):
    for name in names:
        await_that(lambda: sorted(replicas(node, name)) == sorted(wanted),
                   lambda: f"{name} is on {wanted}: {replicas(node, name)}", every=0.5)


class Load:
    """Publishes to each queue and takes its oldest message, in turn, on one channel. It fails at the first refusal."""

    def __init__(self, node, names, backlog):
        self._client = node.client()
        self._names = names
        self._stops = threading.Event()
        self.first, self.end = 0, backlog  # The numbers of the messages in each queue.

    def __enter__(self):
        self._client.ask("confirm.select", {})
        self._pool = concurrent.futures.ThreadPoolExecutor(1)
        self._result = self._pool.submit(self._run)
        return self

    def __exit__(self, *_):
        self._stops.set()
        self._pool.shutdown()
        self._result.result()

    def _run(self):
        while not self._stops.wait(0.05):
            for name in self._names:
                self._client.publish("", name, b"%d" % self.end)
                answer = self._client.next()
                assert answer.name == "basic.ack", answer
                answer = self._client.ask("basic.get", {"queue": name})
                assert int(answer.body) == self.first, answer
                self._client.say("basic.ack", {"delivery-tag": answer.fields["delivery-tag"]})
            self.first, self.end = self.first + 1, self.end + 1


class PolicyTest(unittest.TestCase):
    def test_a_policy_is_set_changed_and_cleared_under_load(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        names = ("durable", "transient")
        for name in names:
            declare(a, name, durable=name == "durable")
            a.client().publish_confirmed(name, bodies(0, 1000, 3000))
        with Load(b, names, 1000) as load:
            mirror(a, {"ha-mode": "exactly", "ha-params": 2})
            await_replicas(a, names, "abc")
            mirror(a, {"ha-mode": "nodes", "ha-params": ["rabbit@x", "rabbit@b", "rabbit@y"]})
            await_that(lambda: all(row["members"][0] == b.member for row in a.rows("list_queues", "members")),
                       "a named node is the home", every=0.5)
            a.ctl("clear_policy", "ha")
            for node in (a, c):
                await_that(lambda: node.log().count("group.left") == 2, f"{node.name} has deleted its replicas")
        for name in names:
            self.assertEqual([int(body) for body in take_all(c, name)], list(range(load.first, load.end)))
        b.restart()
        self.assertEqual([exists(b, name) for name in names], [True, False])

    def test_a_queue_moves_to_the_node_that_the_policy_names(self):
        a, _, c = self.enterContext(Cluster()).values()
        self.assertIn("ha-mode must be", a.attempt("set_policy", "ha", ".*", '{"ha-mode": "al"}').stderr)
        declare(a, "old", durable=False)
        a.client().publish_confirmed("old", bodies(0, 10))
        mirror(a, {"ha-mode": "nodes", "ha-params": ["rabbit@c"]}, "set_operator_policy")
        await_replicas(a, ["old"], "c")
        declare(a, "new")
        self.assertEqual(replicas(a, "new"), {"c": "leader"})
        await_that(lambda: a.attempt("check_if_node_is_quorum_critical").returncode == 0, "b and c vote in the catalog")
        a.kill()
        self.assertEqual(take_all(c, "old"), bodies(0, 10))

    def test_locators_of_policies_and_arguments_spread_the_leaders(self):
        nodes = self.enterContext(Cluster())
        nodes.await_votes()
        a = nodes["a"]
        mirror(a, {**ALL, "queue-master-locator": "min-masters"})
        a.ctl("set_policy", "quorum", "^quorum", '{"queue-leader-locator": "balanced"}', "--priority", "1")
        a.ctl("set_policy", "plain", "^(argument|local)", '{"max-length": 9}', "--priority", "1")
        kinds = {"mirrored": {}, "quorum": {"x-queue-type": Value("S", b"quorum")},
                 "argument": {"x-queue-master-locator": Value("S", b"min-masters")},
                 "local": {"x-queue-master-locator": Value("S", b"client-local")}}
        for kind, arguments in kinds.items():
            for number in range(3):
                declare(a, f"{kind}{number}", arguments=arguments)
        rows = a.rows("list_queues", "name", "members")
        homes = {kind: {row["members"][0] for row in rows if row["name"].startswith(kind)} for kind in kinds}
        self.assertEqual([kind for kind in kinds if homes[kind] == {a.member}], ["local"])

    def test_a_changed_queue_does_not_pretend_to_keep_dead_letters(self):
        node = self.enterContext(Node())
        common = {"x-dead-letter-exchange": Value("S", b"dead"), "x-overflow": Value("S", b"reject-publish")}
        declare(node, "q", arguments=common)
        await_that(lambda: node.attempt("change_queue_type", "q", "quorum").returncode == 0, "the type changes")
        safe = {**common, "x-queue-type": Value("S", b"quorum"), "x-dead-letter-strategy": Value("S", b"at-least-once")}
        answer = node.client().ask("queue.declare", {"queue": "q", "durable": True, "arguments": safe})
        self.assertEqual(answer.fields.get("reply-code"), 406)
        node.ctl("set_policy", "safe", "^q$", '{"dead-letter-strategy": "at-least-once"}')
        declare(node, "q", arguments=safe)

    def test_a_policy_takes_effect_after_an_upgrade_where_disks_have_room(self):
        nodes = self.enterContext(Cluster(settings={"warren.cluster.protocol_max": 8}))
        a, _, c = nodes.values()
        mirror(a, ALL)
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 10))
        self.assertEqual(a.rows("list_queues", "members"), [{"members": [a.member]}])
        c.settings["disk_free_limit.absolute"] = "1000PB"
        nodes.await_votes()
        for node in nodes.values():
            node.kill()
            del node.settings["warren.cluster.protocol_max"]
        nodes.start()
        await_that(lambda: any("queue.mirror_waits" in node.log() for node in nodes.values()), "the queue waits for c")
        await_replicas(a, ["q"], "ab")
        c.ctl("set_disk_free_limit", "1MB")
        await_replicas(a, ["q"], "abc")
        a.kill()
        self.assertEqual(take_all(c, "q"), bodies(0, 10))


class FailureTest(unittest.TestCase):
    def test_a_queue_stays_classic_when_its_leader_is_killed(self):
        nodes = self.enterContext(Cluster())
        a, b, _ = nodes.values()
        mirror(a, ALL)
        declare(a, "priorities", arguments={"x-max-priority": Value("l", 9)})
        await_replicas(a, ["priorities"], "abc")
        for priority in (1, 9, 5):
            a.client().publish_confirmed("priorities", [b"%d" % priority], priority=priority)
        named = declare(a, "", durable=False, **{"auto-delete": True})["queue"]
        declare(a, "returning", **{"auto-delete": True})
        declare(a, "expiring", arguments={"x-expires": Value("l", 3_600_000)})
        a.client().publish_confirmed(named, bodies(0, 4))
        staying = b.client()
        staying.ask("basic.qos", {"prefetch-count": 2, "global": True})
        subscribe(b, named, staying, exclusive=True)
        self.assertEqual([staying.next().body for _ in range(2)], bodies(0, 2))
        a.client().publish_confirmed("returning", [b"held"])
        self.assertEqual(subscribe(a, "returning", exclusive=True).next().body, b"held")
        nodes.await_votes()

        a.kill()
        self.assertEqual(take_all(b, "priorities"), [b"9", b"5", b"1"])
        self.assertEqual(subscribe(b, "returning", exclusive=True).next().body, b"held")
        self.assertEqual(b.client().ask("basic.consume", {"queue": named}).fields["reply-code"], 403)
        self.assertEqual(staying.ask("queue.declare", {"queue": named, "passive": True}).fields["message-count"], 2)
        staying.say("basic.ack", {"delivery-tag": 2, "multiple": True})
        self.assertEqual([staying.next().body for _ in range(2)], bodies(2, 4))
        staying.ask("basic.cancel", {"consumer-tag": named})

        def is_deleted():  # If b has just stalled, a cancel counts as its failure, and the queue waits for a consumer.
            if not exists(b, named):
                return True
            client = b.client()
            if client.ask("basic.consume", {"queue": named, "consumer-tag": "again"}).name == "basic.consume-ok":
                client.ask("basic.cancel", {"consumer-tag": "again"})
            return False

        await_that(is_deleted, "the auto-delete queue is deleted")
        b.ctl("set_operator_policy", "soon", "^expiring$", '{"expires": 500}', "--apply-to", "queues")
        await_that(lambda: {"name": "expiring"} not in b.rows("list_queues", "name"), "the queue expires", every=0.5)

    def test_auto_delete_queues_wait_for_the_consumers_of_a_fenced_or_drained_node(self):
        nodes = self.enterContext(Cluster(settings={"consumer_disconnected_timeout": "1h"}))
        a, b, c = nodes.values()
        a.ctl("set_policy", "ha", "^mirrored", json.dumps(ALL))
        homes = {"mirrored-here": b, "mirrored-elsewhere": a, "plain": a}
        for name, home in homes.items():
            declare(home, name, **{"auto-delete": True})
            home.client().publish_confirmed(name, [b"held"])
            self.assertEqual(subscribe(b, name).next().body, b"held")
        await_replicas(a, ["mirrored-here", "mirrored-elsewhere"], "abc")
        nodes.await_votes()
        earlier = len(b.log())
        b.group.freeze()
        await_that(lambda: b.member not in a.rows("cluster_status")["running_nodes"], "b is suspected", every=0.5)
        for node in (a, c):  # So b certainly finds that it has no majority.
            node.group.freeze()
        b.group.thaw()
        await_that(lambda: "node.clients_refused" in b.log()[earlier:], "b closes its clients")
        for node in (a, c):
            node.group.thaw()
        await_replicas(a, ["mirrored-here", "mirrored-elsewhere"], "abc")
        for node in nodes.values():
            node.await_amqp()
        for name in homes:
            self.assertEqual(subscribe(c, name).next().body, b"held")
        c.ctl("drain")
        for name in ("mirrored-here", "mirrored-elsewhere"):
            self.assertEqual(subscribe(a, name).next().body, b"held")
        await_that(lambda: not exists(a, "plain"), "a queue without mirrors ends at a drain")

    def test_auto_delete_queues_wait_for_consumers_that_have_given_up_on_a_hung_node(self):
        settings = {"consumer_disconnected_timeout": "1h", "cluster_partition_handling": "autoheal"}  # No fence.
        nodes = self.enterContext(Cluster(settings=settings))
        a, b, _ = nodes.values()
        mirror(a, ALL)
        clients = {}
        for name in ("socket", "channel", "consumer"):
            declare(a, name, **{"auto-delete": True})
            a.client().publish_confirmed(name, [b"held"])
            clients[name] = subscribe(b, name)
            clients[name].next()
        nodes.await_votes()
        b.group.freeze()
        time.sleep(2.5)  # The length of the hang. A longer one has the same effect.
        clients["channel"].say("channel.close", {"reply-code": 200})
        clients["consumer"].say("basic.cancel", {"consumer-tag": "consumer"})
        clients["socket"].connection.close()
        b.group.thaw()
        self.assertEqual(clients["channel"].next().name, "channel.close-ok")
        self.assertEqual(clients["consumer"].next().name, "basic.cancel-ok")
        clients["consumer"].ask("channel.close", {"reply-code": 200})
        time.sleep(0.3)  # Otherwise the new consumers could arrive before a wrong deletion.
        for name in clients:
            self.assertEqual(subscribe(a, name).next().body, b"held")

    def test_an_abandoned_auto_delete_queue_is_deleted(self):
        nodes = self.enterContext(Cluster(settings={"consumer_disconnected_timeout": "1s"}))
        a, b, _ = nodes.values()
        mirror(a, ALL)
        declare(b, "q", **{"auto-delete": True})
        subscribe(b, "q")
        await_replicas(a, ["q"], "abc")
        nodes.await_votes()
        b.kill()
        await_that(lambda: not a.rows("list_queues", "name"), "the queue is deleted", every=0.5)

    def test_the_successor_of_a_failed_single_active_consumer_gets_its_messages_first(self):
        nodes = self.enterContext(Cluster(settings={"consumer_disconnected_timeout": "1h", "shards": 4}))
        a, b, c = nodes.values()
        mirror(a, ALL)
        declare(a, "shared")
        a.client().publish_confirmed("shared", [b"held"])
        holder = subscribe(b, "shared")
        self.assertEqual(holder.next().body, b"held")

        def consume(node, name):
            client = node.client()
            client.ask("basic.qos", {"prefetch-count": 2})
            return subscribe(node, name, client)

        homes = {"leader-stays": a, "leader-fails": b, "late-successor": a}
        others = {"quorum": a, "quorum-leader-fails": b, "unmirrored": a}
        a.ctl("set_policy", "unmirrored", "^unmirrored$", '{"max-length": 100}', "--priority", "9")
        failing = []
        for name, home in (homes | others).items():
            declare(home, name, arguments={"x-single-active-consumer": Value("t", True),
                                           "x-queue-type": Value("S", "quorum" if "quorum" in name else "classic")})
            a.client().publish_confirmed(name, bodies(0, 4))
            failing.append(consume(b, name))
            self.assertEqual([failing[-1].next().body for _ in range(2)], bodies(0, 2))
            failing += [consume(b, name) for _ in range(4)]  # They wait, with the sessions of other shards.
        waiting = [consume(c, name) for name in ("leader-stays", "leader-fails", *others)]
        await_replicas(a, homes, "abc")
        nodes.await_votes()

        b.kill()
        for client in waiting:
            self.assertEqual([client.next().body for _ in range(2)], bodies(0, 2))
        late = consume(c, "late-successor")
        self.assertEqual([late.next().body for _ in range(2)], bodies(0, 2))
        self.assertEqual(subscribe(c, "shared").next().body, b"held")  # Any consumer's messages return soon.

    def test_a_transient_queue_survives_restarts_an_empty_disk_and_the_loss_of_a_majority(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        declare(a, "q", durable=False, **{"auto-delete": True})
        a.client().publish_confirmed("q", bodies(0, 10))
        subscribe(a, "q")
        mirror(a, ALL)
        await_replicas(a, ["q"], "abc")
        nodes.await_votes()
        for node in nodes.values():
            node.kill()
        nodes.start()
        nodes.await_votes()
        b.kill()
        b.wipe()
        b.start()
        await_replicas(b, ["q"], "abc")
        nodes.await_votes()
        for node in (a, c):
            node.kill()
        await_that(lambda: b.attempt("recover_majority", "a,c").returncode == 0, "a and c are down")
        b.ctl("recover_majority", "a,c", "--for-good")
        b.await_amqp()
        self.assertEqual(take_all(b, "q"), bodies(0, 10))

    def test_a_queue_whose_policy_is_cleared_needs_none_of_its_former_mirrors(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        mirror(a, ALL)
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 10))
        await_replicas(a, ["q"], "abc")
        nodes.await_votes()
        a.ctl("clear_policy", "ha")
        await_that(lambda: "group.left" in b.log() + c.log(), "one mirror has left", every=0.01)
        (c if "group.left" in b.log() else b).kill()
        self.assertEqual(take_all(a, "q"), bodies(0, 10))

    def test_a_queue_that_gets_mirrors_does_not_depend_on_the_first_one(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 10))
        nodes.await_votes()
        mirror(a, ALL)

        def voters():
            rows = json.loads(a.attempt("quorum_status", "q", "--formatter", "json").stdout or "[]")
            return {row["Node Name"] for row in rows if row["Membership"] == "voter"}

        # A mirror is listed when it has learnt of its promotion, so the two appear one after the other.
        await_that(lambda: [node for node in (b, c) if node.member in voters()], "a mirror votes", every=0.1)[0].kill()
        self.assertEqual(take_all(a, "q"), bodies(0, 10))

    def test_confirms_do_not_stay_on_one_replica_while_a_new_mirror_is_down(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        declare(a, "q")
        nodes.await_votes()
        mirror(a, ALL)
        await_that(lambda: any("queue.members_changed" in node.log() for node in nodes.values()), "q gets mirrors",
                   every=0.01)
        c.kill()
        await_that(lambda: b.member in a.rows("list_queues", "synchronised_slave_nodes")[0]["synchronised_slave_nodes"],
                   "b votes", every=0.3)

    def test_checks_do_not_count_mirrors_that_are_still_copying(self):
        nodes = self.enterContext(Cluster(settings={"collect_statistics_interval": "infinity"}))
        a = nodes["a"]
        nodes.await_votes()
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 1500, 40000))
        mirror(a, ALL)
        await_that(lambda: len(json.loads(a.attempt("quorum_status", "q", "--formatter", "json").stdout or "[]")) > 1,
                   "q is being copied", every=0.01)
        check, doctor = a.attempt("check_if_node_is_quorum_critical"), a.attempt("doctor")
        preview = a.rows("preview_node_replacement", "a")
        if a.rows("list_queues", "missing_members")[0]["missing_members"] == 2:  # Otherwise the copy was faster.
            self.assertIsNone(preview["messages_lost"])
            self.assertNotEqual(check.returncode, 0)
            self.assertIn("1 of 3 replicas run", doctor.stdout)

    def test_the_node_of_a_queue_that_waits_for_room_is_needed(self):
        nodes = self.enterContext(Cluster())
        a, b, c = nodes.values()
        nodes.await_votes()
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 10))
        for node in (b, c):
            node.ctl("set_disk_free_limit", "1000PB")
        await_that(lambda: all(node.member in a.attempt("check_alarms").stderr for node in (b, c)), "both disks are full")
        mirror(a, ALL)
        await_that(lambda: any("queue.mirror_waits" in node.log() for node in nodes.values()), "the queue waits")
        self.assertIn("q in /", a.attempt("check_if_node_is_quorum_critical").stderr)
        for node in (b, c):
            node.ctl("set_disk_free_limit", "1MB")
        a.ctl("await_online_quorum_plus_one", "--timeout", "60")

    def test_a_directory_from_before_the_move_to_the_disk_deletes_nothing(self):
        nodes = self.enterContext(Cluster())
        a, b, _ = nodes.values()
        declare(a, "q", durable=False)
        a.client().publish_confirmed("q", bodies(0, 10))
        declare(a, "synced")
        a.client().publish_confirmed("synced", [b"The record of q is on the disk now."], **{"delivery-mode": 2})
        shutil.copytree(a.data, a.folder / "saved", ignore=shutil.ignore_patterns("*.sock"))
        mirror(a, ALL)
        await_replicas(a, ["q"], "abc")
        nodes.await_votes()
        a.kill()
        a.wipe()
        (a.folder / "saved").rename(a.data)
        a.start()
        await_replicas(a, ["q"], "abc")
        self.assertEqual(take_all(b, "q"), bodies(0, 10))

    def test_a_queue_of_a_cut_off_node_gets_replicas_after_the_merge(self):
        nodes = self.enterContext(Cluster(settings={"cluster_partition_handling": "autoheal"}))
        a, b, c = nodes.values()
        mirror(a, ALL)
        declare(a, "before")
        await_replicas(a, ["before"], "abc")
        nodes.await_votes()
        earlier = len(a.log())
        for node in (b, c):
            node.kill()
        await_that(lambda: "as=provisional" in a.log()[earlier:], "a is alone")
        declare(a, "q")
        a.client().publish_confirmed("q", bodies(0, 10))
        for node in (b, c):
            node.launch()
        await_replicas(a, ["q"], "abc")
        nodes.await_votes()
        a.kill()
        b.await_amqp()
        self.assertEqual(take_all(b, "q"), bodies(0, 10))

    def test_the_copy_of_a_standby_has_replicas(self):
        sites = self.enterContext(Sites(1, 3))
        mirror(sites.east.node, ALL)
        declare(sites.east.node, "q")
        sites.east.node.client().publish_confirmed("q", bodies(0, 10))
        sites.await_copy()
        await_replicas(sites.west.node, ["q"], list(sites.west))
        sites.switchover()
        sites.west.await_votes()
        sites.west.node.kill()
        self.assertEqual(take_all(sites.west.node, "q"), bodies(0, 10))

    def test_the_standby_and_backups_have_transient_queues(self):
        sites = self.enterContext(Sites(2, 1))
        east, west = sites.east.node, sites.west.node
        declare(east, "old", durable=False)
        east.client().ask("queue.bind", {"queue": "old", "exchange": "amq.fanout"})
        east.client().publish_confirmed("old", bodies(0, 10))
        sites.await_copy()
        mirror(east, ALL)
        declare(east, "new", durable=False, **{"auto-delete": True})
        east.client().publish_confirmed("new", bodies(0, 10))
        await_replicas(east, ["old", "new"], list(sites.east))
        sites.await_copy()
        target = str(east.folder / "backup")
        east.ctl("backup", target)
        east.ctl("restore", target, "--queue", "old", "--as", "restored")
        self.assertEqual(take_all(east, "restored"), bodies(0, 10))
        west.restart()
        sites.await_copy()
        subscribe(east, "new")
        sites.switchover()
        declare(west, "old", durable=False)
        self.assertIn({"source_name": "amq.fanout"}, west.rows("list_bindings", "source_name"))
        for name in ("old", "new"):
            self.assertEqual(take_all(west, name), bodies(0, 10))


if __name__ == "__main__":
    runner.main()
