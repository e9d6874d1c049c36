"""The case `production-size`: lists, the web UI, and an operator's procedures in a large installation with a standby."""

import asyncio
import collections
import concurrent.futures
import contextlib
import json
import subprocess
import sys
import tempfile
import time

from chaos.hosts import amqp, balance, stream_protocol
from chaos.hosts.bounds import AtLeast, AtMost
from chaos.hosts.network import Network
from chaos.hosts.sites import NODES, Devices, Pair, Traffic, await_that
from chaos.hosts.size import browser, knowledge, listings, plan
from chaos.hosts.size.applications import Crowd
from chaos.hosts.size.batches import Batches
from chaos.hosts.size.orders import Orders
from chaos.hosts.size.sizes import Room, fit, timeout_factor
from chaos.hosts.size.survey import Survey
from chaos.hosts.stage import Failed, NotStarted, Outcome
from chaos.hosts.trial import Verdict

_LIST_MS_MAX = 5000
_SECONDS_MAX = 25 * 60
_WAIT_MAX = 300  # Seconds for a procedure.
_MANY_QUEUES = 1000
_SUMS_AGE = 6  # Seconds that the sums of the overview may be old with more queues; see docs/http-api.md.
_COUNTS_AGE = 10  # Seconds until lists must show the last acknowledgement, also at the standby.
_PLUGINS = (stream_protocol.PLUGIN, "warren.plugins.rabbitmq_stream_management", "warren.plugins.rabbitmq_stomp",
            "warren.plugins.rabbitmq_tracing")


class Run:
    def __init__(self, pair, sizes):
        self.pair, self.sizes, self.vhosts = pair, sizes, plan.plan(sizes)
        self.ledger, self.survey = knowledge.BulkLedger(), Survey()
        self.ledgers = [self.ledger]
        self.batches, self.crowd = Batches(pair, self.vhosts, self.ledger), Crowd(pair, self.vhosts, self.ledger)
        self.listings, self.has_balances, self.begun = [], False, time.monotonic()
        self.pages, self.is_drained, self.doubled, self.of_mqtt = None, False, [], []
        pair.active.wait_max = pair.standby.wait_max = _WAIT_MAX

    def announce(self, what):
        print(f"production-size: {time.monotonic() - self.begun:4.0f} s: {what}", file=sys.stderr)

    @contextlib.contextmanager
    def step(self, what):
        self.announce(what)
        with self.survey.timed(what):
            yield

    async def until(self, holds, what):
        await await_that(holds, what, _WAIT_MAX, every=0.1)

    async def get(self, path):
        answer = await asyncio.to_thread(self.pair.active[0].api, "GET", path)
        if answer.status >= 300:
            raise Failed(f"GET {path} was answered by {answer.status} {answer.body[:300]}")
        return json.loads(answer.body)

    async def define(self, definitions):
        (file := self.pair.folder / "definitions.json").write_text(json.dumps(definitions))
        await self.pair.active.ctl("import_definitions", file)

    async def set_up(self):
        definitions = plan.definitions(self.vhosts)
        links = {"parameters": definitions.pop("parameters")}  # They would declare their queues with another type.
        with self.step("declare the queues and bindings"):
            await self.define(definitions)
            await self.batches.declare()
            await self.define(links)
        with self.step("copy the definitions to the standby"):
            await self.pair.await_copy()
        with self.step("publish the backlog"):
            await self.batches.fill(self.sizes.backlog_bytes)
        self.crowd.start()
        node = self.pair.active[0]
        self.listings = listings.routes(node) + listings.commands(lambda *words: node.attempt("help", *words).stdout)
        if why := balance.why_unavailable(self.pair.active):
            print(f"skipped the balances, and other lists that these programs lack: {why}", flush=True)
        elif missing := listings.missing(self.listings):
            raise Failed(f"the programs do not list {', '.join(missing)}")
        self.has_balances = not why

    async def settle(self):
        """Waits until all applications are connected, and a new message has passed each link and reached the standby."""
        with self.step(f"connect the applications, {self.survey.step}"):
            await self.await_applications()
        with self.step(f"pass messages through all queues and links, {self.survey.step}"):
            await self.batches.publish_round()
            passing = {queue.name for vhost in self.vhosts for queue in vhost.queues if queue.kind.use == "consumers"}
            await self.until(lambda: not self.ledger.awaited(passing),
                             lambda: f"messages arrive in {sorted(self.ledger.awaited(passing))[:5]}")
            await self.await_counts(self.pair.active)
            await self.await_applications()
            await self.pair.await_copy()
            await self.await_counts(self.pair.standby)
        if self.sizes.queues > _MANY_QUEUES:
            await asyncio.sleep(_SUMS_AGE)

    async def await_applications(self):
        await self.until(lambda: not self.crowd.absent(),
                         lambda: f"{len(absent := self.crowd.absent())} applications connect, such as {absent[:3]}")

    async def await_counts(self, site):
        """Clients do not learn when their acknowledgements are applied, and a lost queue cancels its consumers after
        some seconds. Waits until one node shows these effects. If it does not, the lists will report that."""
        def is_current():
            rows = json.loads(site[0].api("GET", "/queues?columns=name,messages,consumers").body)
            tables = (knowledge.active_tables(self.vhosts, self.crowd.applications, site.nodes)
                      if site is self.pair.active else knowledge.copied_tables(self.vhosts))
            return not knowledge.Rows("queues", "name messages consumers").contradiction(rows, tables, {})

        with contextlib.suppress(Failed):
            await await_that(is_current, "the counts are current", _COUNTS_AGE, every=0.1)

    async def check(self, step, everything=()):
        """Each node gets the main listings. Those of the active site get `everything` instead, if it is given."""
        self.survey.step = step
        await self.settle()
        before = self.crowd.disconnections
        self.announce(f"ask all nodes, {step}")
        await asyncio.to_thread(self._ask_all, everything)
        if ended := self.crowd.disconnections - before:
            raise Failed(f"the nodes have disconnected {ended} applications during the lists, {step}")

    def _ask_all(self, everything):
        active, applications = self.pair.active.nodes, self.crowd.applications
        tables, copied = knowledge.active_tables(self.vhosts, applications, active), knowledge.copied_tables(self.vhosts)
        examples = listings.examples(self.vhosts[0], applications, active[0])
        of_copies = [each for each in self.listings if all(rows.table in copied for rows in each.rows)]

        def ask(number):
            self.survey.ask(active[number], everything or listings.main(self.listings, number, NODES), tables, examples)
            for vhost in self.vhosts[1 + number::NODES] if self.has_balances else ():
                self.survey.ask(active[number], [listings.BALANCE], tables, {"vhost": vhost.name})
            self.survey.ask(self.pair.standby[number], listings.main(of_copies, number, NODES), copied, examples)

        # Large answers would delay each other in this program, and falsify their times.
        with concurrent.futures.ThreadPoolExecutor(1 if self.sizes.queues > _MANY_QUEUES else NODES) as pool:
            list(pool.map(ask, range(NODES)))

    @contextlib.asynccontextmanager
    async def traffic(self, name):
        """Publishers and consumers work in the vhost "/" while the block runs. Their confirms wait for the standby.
        Further clients use MQTT, as many as 2 % of the applications."""
        await self.pair.active.ctl("set_policy", name, f"^{name}-", '{"standby-confirm": "both"}')
        pairs = max(1, len(self.crowd.applications) // 100)
        async with Devices(self.pair, pairs) as devices, Traffic(self.pair, name) as traffic:
            yield
            with self.step(f"receive the messages that were published during the {name}"):
                await traffic.await_confirms()
                self.doubled += await traffic.drain()
        self.ledgers.append(traffic.ledger)
        self.of_mqtt += [f"during the {name}: {fault}" for fault in devices.faults]
        await self.pair.active.ctl("clear_policy", name)

    async def stop(self, node):
        node.terminate()
        await self.until(lambda: not node.runs(), f"{node.name} has stopped")

    async def await_redundancy(self):
        await self.pair.active.await_serving()
        await self.until(self.pair.active.is_redundant, "any one node may fail")

    async def restart(self):
        for node in self.pair.active.nodes:
            with self.step(f"restart {node.name}"):
                await self.stop(node)
                node.start()
                await self.await_redundancy()

    async def replace(self):
        """A node starts with an empty disk. The messages of its classic queues return from the standby."""
        node = self.pair.active[-1]
        leaders = {row["name"]: row.get("node") for row in await self.get("/queues?columns=name,node")}
        with self.step(f"replace {node.name}"):
            await self.stop(node)
            await asyncio.to_thread(node.lose_data)
            node.start()
            await self.await_redundancy()
        with self.step("return the messages of its classic queues from the standby"):
            await self.pair.return_copies()
        for queue in (queue for vhost in self.vhosts for queue in vhost.queues):
            if not queue.is_replicated and leaders[queue.name] == node.member:
                queue.begin_again()
        await self.adopt_totals(self.vhosts)

    async def back_up_and_restore(self):
        """The large vhost is deleted after the backup. Its applications try to connect and to publish during the restore."""
        site, target, vhost = self.pair.active, self.pair.folder / "backup", self.vhosts[0]
        orders = Orders(site, vhost)
        await orders.declare()
        for words in (("backup", target), ("verify_backup", target), ("delete_vhost", vhost.name)):
            with self.step(f"warrenctl {words[0]}"):
                await site.ctl(*words)
        async with orders.publishing():
            with self.step("warrenctl restore"):
                # Only `size.seconds` judges the speed. The limit of a step is for commands that hang.
                await site.ctl("restore", target, "--vhost", vhost.name, more_seconds=len(vhost.queues) // 4)
        self.ledgers.append(orders.ledger)
        with self.step("resume the restored links"):
            for command, sources in (("resume_shovel", vhost.shovels), ("resume_upstream", vhost.upstreams)):
                for source in sources:
                    await site.ctl(command, source.name, "--vhost", vhost.name)
        await self.adopt_totals([vhost])

    async def switch_over(self):
        await self.pair.await_copy()
        with self.step("warrenctl standby switchover"):
            await self.pair.promote("switchover")
        await self.pair.active.await_serving()
        await self.adopt_totals(self.vhosts)

    async def adopt_totals(self, vhosts):
        """A lost disk takes its part of the totals with it, and copies have none. So the history continues from the
        totals that remain. They must not have grown."""
        for vhost in vhosts if self.has_balances else ():
            totals = collections.Counter((await self.get(f"/balance/{vhost.name}"))["totals"])
            if grown := totals - vhost.totals - collections.Counter(refused=totals["refused"]):  # Of the orders.
                self.survey.note_wrong(f"the totals of {vhost.name} have grown by {dict(grown)} without a message")
            vhost.totals = totals

    async def play(self):
        try:
            await self.pair.start()
        except Failed as failure:
            raise NotStarted(str(failure)) from None
        try:
            await self.set_up()
            await self.check("at first", self.listings)
            self.announce("open the pages of the web UI")
            self.pages = await asyncio.to_thread(browser.open_pages, self.pair.active[1], self.pair.folder / "browser",
                                                 self.survey, self.vhosts[0])
            for name, procedure in (("restarts", self.restart), ("replacement", self.replace),
                                    ("restore", self.back_up_and_restore), ("switchover", self.switch_over)):
                async with self.traffic(name):
                    await procedure()
                await self.check(f"after the {name}")
            with self.step("receive the backlog"):
                await self.batches.drain()
            self.is_drained = True
        finally:
            await self.crowd.stop()

    def outcome(self, trouble):
        """`trouble` has the reason why the run has ended early, if it has."""
        outcome, survey = Outcome(), self.survey

        def figure(name, bound, value, about, examples=()):
            outcome.totals[f"size.{name}"] = value
            outcome.verdicts.append(Verdict(name, bound.wanted(bound.default), bound.show(value),
                                            bound.holds(value, bound.default), list(examples)[:10], about))

        figure("unfinished", AtMost(0), len(trouble), "Runs that have ended at a step that failed.", trouble)
        figure("wrong_answers", AtMost(0), len(survey.wrong), "Lists and pages that failed or contradicted the clients.",
               survey.wrong)
        figure("compared", AtLeast(1), len(survey.compared), "Answers that were compared with the clients' knowledge.")
        lists = survey.slowest_lists()
        figure("list.wait_ms", AtMost(_LIST_MS_MAX), round(1000 * lists[0].seconds) if lists else 0, "The slowest list.",
               [f"{each.seconds:.1f} s: {each.what}" for each in lists if 1000 * each.seconds > _LIST_MS_MAX])
        if self.pages is not None:
            figure("pages", AtLeast(2), self.pages, "Pages of the web UI that were opened.")
        if self.is_drained:
            lost = [ledger.lost() for ledger in self.ledgers]
            figure("lost", AtMost(0), sum(count for count, _ in lost), "Confirmed messages that were never delivered.",
                   [name for _, names in lost for name in names])
        figure("unexpected", AtMost(0), sum(ledger.counts["unexpected"] for ledger in self.ledgers),
               "Messages that were changed, or never published.",
               [each for ledger in self.ledgers for each in ledger.examples["unexpected"]])
        figure("duplicated", AtMost(0), len(self.doubled), "Messages that a backlog had twice.", self.doubled)
        figure("mqtt", AtMost(0), len(self.of_mqtt), "Sessions and messages of MQTT that were lost or doubled.", self.of_mqtt)
        crashed = [node.name for node in self.pair.nodes if node.crashed()]
        figure("crashed", AtMost(0), len(crashed), "Nodes that have crashed.", crashed)
        figure("seconds", AtMost(_SECONDS_MAX), round(time.monotonic() - self.begun), "The length of the run.")
        return outcome


def production_size(programs, scale):
    """Lists, the web UI, restarts, a replacement, a restore and a switchover with 5,000 queues and 10,000 connections."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="warren-chaos-"))
        sizes, reductions = fit(scale, Room.claim(folder))
        factor = timeout_factor(2 * NODES * sizes.shards)
        for reduction in reductions:
            print(f"skipped the full size: {reduction}")
        print(f"production-size: {sizes}; timeout factor {factor}", flush=True)
        network = stack.enter_context(contextlib.closing(Network(2 * NODES)))
        settings = {"shards": sizes.shards, "warren.cluster.timeout_factor": factor, **dict.fromkeys(_PLUGINS, "true")}
        pair = Pair(folder, network, programs, settings | Devices.SETTINGS)
        stack.callback(pair.active.stop)
        stack.callback(pair.standby.stop)
        run, trouble = Run(pair, sizes), []
        try:
            asyncio.run(run.play())
        except NotStarted:
            raise
        except (Failed, amqp.Lost, OSError, subprocess.TimeoutExpired) as failure:
            trouble.append(f"{failure}" + "".join(f"\n--- {node.name}\n{node.last_words()}" for node in pair.nodes))
        finally:
            run.survey.print_slowest()
        return run.outcome(trouble)


production_size.has_scale = True
