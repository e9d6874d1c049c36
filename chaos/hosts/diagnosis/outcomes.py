"""Incidents for the rules that measure outcomes, in the form of incidents.py. Most were invented in blind tests, by
reviewers who did not know the rules."""

import contextlib
import functools
import itertools

from chaos.hosts.diagnosis.applications import POISON, always, dead_letters_to, for_poison, named, one_in
from chaos.hosts.diagnosis.incidents import ANY, Expected, Possible
from chaos.hosts.witness import ask
from tests.harness.amqp import wire

INCIDENTS = []

# Findings with the same summary share a row that has the evidence of only one, so `says` is a part of the summary.
_State = functools.partial(Expected, appears_within=120)
# Events are counted in intervals of 10 s. Their findings last for 120 s, and those about errors for 50 s.
_Event = functools.partial(_State, disappears_within=160)
_Error = functools.partial(_State, "failing_client", disappears_within=90)


def _incident(play):
    INCIDENTS.append(play)
    return play


# ---- Discarded messages


@_incident
def a_length_limit_drops_work(scene):
    scene.policy("cap", "^payments$", {"max-length": 100})
    _, worker = scene.flow("payments", 10, kind="classic")
    yield _Event("discarded_messages", "payments", says="length limit"), Possible("growing_queue", "payments")
    worker.pause = 0.25
    yield
    worker.pause = 0


@_incident
def an_expiration_is_meant_as_seconds(scene):
    producer, worker = scene.flow("sms", 5, kind="classic", prefetch=1)
    yield _Event("discarded_messages", "sms", says="expire and"),
    producer.properties, worker.pause = {"expiration": "60"}, 0.5
    yield
    producer.properties, worker.pause = {}, 0


@_incident
def poison_messages_reach_the_delivery_limit(scene):
    scene.flow("orders", 3, answer=for_poison("requeue"))
    yield (_Event("discarded_messages", "orders", says="delivery limit"), Possible("requeue_loop", "orders"),
           Possible("unfinished_work", "orders"))
    poison = scene.repeat(lambda: scene.publish("orders", POISON), every=8)
    yield
    poison.stop()


@_incident
def a_policy_hides_the_dead_letter_exchange(scene):
    scene.queue("refunds.dead", kind="classic")
    scene.policy("keep", "^refunds$", {"dead-letter-exchange": "", "dead-letter-routing-key": "refunds.dead"})
    scene.flow("refunds", 5, kind="classic", answer=one_in(4, "reject"))
    yield (Expected("ineffective_setting", "keep", says="hidden"),
           _Event("discarded_messages", "refunds", says="Rejected messages"))
    scene.policy("limits", "^refunds", {"max-length": 1_000_000}, priority=5)
    yield
    scene.api("DELETE", "/policies/%2F/limits")


@_incident
def a_dead_letter_exchange_is_deleted(scene):
    def declare():
        scene.api("PUT", "/exchanges/%2F/failures", {"type": "fanout", "durable": True})
        scene.api("POST", "/bindings/%2F/e/failures/q/claims.dead", {})

    scene.queue("claims.dead", kind="classic")
    declare()
    scene.flow("claims", 5, {"x-dead-letter-exchange": "failures"}, answer=one_in(10, "reject"))
    yield (Expected("ineffective_setting", "claims", says="target of a queue does not exist"),
           _Event("discarded_messages", "claims", says="exchange does not exist"))
    scene.api("DELETE", "/exchanges/%2F/failures")
    yield
    declare()


@_incident
def a_stream_consumer_falls_behind_retention(scene):
    retention = {"x-max-length-bytes": 500_000, "x-stream-max-segment-size-bytes": 100_000}
    producer, worker = scene.flow("positions", 4, retention, "stream", prefetch=5)
    yield _Event("discarded_messages", "positions", says="missed"),
    producer.body, worker.pause = bytes(50_000), 0.5  # The node reads about 1 MB ahead.
    yield
    producer.body, worker.pause = b"", 0


@_incident
def dead_letters_match_no_binding(scene):
    binding = "/bindings/%2F/e/amq.direct/q/fines.dead"
    scene.queue("fines.dead", kind="classic")
    scene.api("POST", binding, {"routing_key": "fines"})
    scene.flow("fines", 3, {"x-dead-letter-exchange": "amq.direct"}, "classic", answer=one_in(5, "reject"))
    yield _Event("discarded_messages", "fines", says="no binding"),
    scene.api("DELETE", f"{binding}/fines")
    yield
    scene.api("POST", binding, {"routing_key": "fines"})


@_incident
def a_queue_expires_between_two_runs_of_a_job(scene):
    def run():
        scene.queue("batch", {"x-expires": 10_000}, "classic")
        with scene.connect() as client:
            client.publish_confirmed("batch", [b"item"] * 20)

    yield _Event("discarded_messages", "batch", says="has expired", disappears_within=170),
    runs = scene.repeat(run, every=35)
    yield
    runs.stop()


@_incident
def a_health_check_purges_a_queue(scene):
    _, worker = scene.flow("mail", 4, kind="classic", prefetch=1)
    yield _Event("discarded_messages", "mail", says="purged again"),
    worker.pause = 0.5
    purges = scene.repeat(lambda: scene.api("DELETE", "/queues/%2F/mail/contents"), every=15)
    yield
    purges.stop()
    worker.pause = 0


# ---- Work that does not finish


@_incident
def a_retry_loop_has_no_limit(scene):
    scene.queue("jobs.retry", {"x-message-ttl": 3000, **dead_letters_to("jobs")}, "classic")
    _, worker = scene.flow("jobs", 4, dead_letters_to("jobs.retry"), "classic", answer=for_poison("reject"))
    yield _Event("unfinished_work", "jobs", says="retry loop"),
    scene.publish("jobs", POISON)
    yield
    worker.answer = always("ack")


@_incident
def a_consumer_forgets_some_acknowledgements(scene):
    _, worker = scene.flow("parcels", 5, prefetch=500)
    yield _State("aging_messages", "parcels", says="never acknowledged"),
    worker.answer = one_in(10, "nothing")
    yield
    worker.stop()
    scene.worker("parcels")


@_incident
def a_consumer_without_prefetch_limit_never_acknowledges(scene):
    _, worker = scene.flow("receipts", 5, kind="classic", prefetch=0)
    yield _State("stuck_consumer", "receipts"), Possible("growing_queue", "receipts")
    worker.answer = always("nothing")
    yield
    worker.stop()
    scene.worker("receipts")


@_incident
def the_single_active_consumer_hangs(scene):
    _, active = scene.flow("ledger", 4, {"x-single-active-consumer": True})
    yield _State("stuck_consumer", "ledger"), Possible("growing_queue", "ledger")
    scene.worker("ledger")
    active.hangs = True
    yield
    active.stop()


@_incident
def urgent_messages_starve_the_others(scene):
    producer, worker = scene.flow("tickets", 5, {"x-max-priority": 5}, "classic", prefetch=1)
    producer.properties = {"priority": 5}
    scene.producer("tickets", 0.5)
    yield _State("aging_messages", "tickets", says="keeps getting older"),
    worker.pause = 0.22
    yield
    worker.pause = 0


# ---- Clients that fail


@_incident
def a_consumer_crashes_again_and_again(scene):
    def crash():
        with scene.connect(**named("thumbnailer")) as client:
            ask(client, "basic.consume", {"queue": "images", "no-ack": True}, "basic.consume-ok")
            client.connection.reset()

    scene.flow("images", 2, kind="classic")
    yield _Error("thumbnailer", says="loses its connection"),
    crashes = scene.repeat(crash, every=8)
    yield
    crashes.stop()


@_incident
def a_consumer_misses_its_heartbeats_in_each_job(scene):
    _, worker = scene.flow("reports", 0.2, kind="classic", prefetch=1, heartbeat=5, **named("reporter"))
    yield (_Error("reporter", says="heartbeats"), Possible("unfinished_work", "reports"),
           Possible("aging_messages", "reports"))
    worker.pause = 15
    yield
    worker.pause = 0


@_incident
def a_consumer_exceeds_its_timeout_in_each_job(scene):
    _, worker = scene.flow("exports", 0.2, {"x-consumer-timeout": 5000}, prefetch=1, **named("exporter"))
    yield (_Error("exporter", says="exceeds its timeout"), Possible("unfinished_work", "exports"),
           Possible("aging_messages", "exports"))
    worker.pause = 12
    yield
    worker.pause = 0


@_incident
def a_consumer_acknowledges_twice(scene):
    _, worker = scene.flow("notices", 4, kind="classic", **named("notifier"))
    yield _Error("notifier", says="same error"),
    worker.answer = one_in(20, "ack twice")
    yield
    worker.answer = always("ack")


@_incident
def a_new_version_declares_other_arguments(scene):
    def start():
        with scene.connect(**named("importer")) as client:
            client.ask("queue.declare", {"queue": "imports", "durable": True,
                                         "arguments": {"x-max-priority": wire.Value("I", 5)}})

    scene.flow("imports", 2, kind="classic")
    yield _Error("importer", says="same error"),
    starts = scene.repeat(start, every=3)
    yield
    starts.stop()


@_incident
def a_publisher_has_the_old_password(scene):
    login = _add_user(scene, "shop")
    _publish_at_intervals(scene, login)
    yield _Error("shop", says="log in"),
    scene.api("PUT", "/users/shop", {"password": "rotated", "tags": ""})
    yield
    login["password"] = "rotated"


@_incident
def a_publisher_lacks_a_permission(scene):
    _publish_at_intervals(scene, _add_user(scene, "billing"))
    yield _Error("billing", says="same error"),
    _permit(scene, "billing", write="^orders")
    yield
    _permit(scene, "billing")


def _add_user(scene, name):
    """Returns the settings of a Client that has the user's name."""
    scene.api("PUT", f"/users/{name}", {"password": "secret", "tags": ""})
    _permit(scene, name)
    return {"user": name, "password": "secret", **named(name)}


def _permit(scene, user, write=ANY):
    scene.api("PUT", f"/permissions/%2F/{user}", {"configure": ANY, "write": write, "read": ANY})


def _publish_at_intervals(scene, login):
    def publish():
        with scene.connect(**login) as client:
            client.publish_confirmed(queue, [b"event"])

    queue = f"{login['user']}.events"
    scene.flow(queue, 0, kind="classic")
    scene.repeat(publish, every=3)


# ---- Clients that leak


@_incident
def a_client_leaks_connections(scene):
    leaked = scene.enter_context(contextlib.ExitStack())
    yield _State("growing_use", "web", says="opens more"),
    leak = scene.repeat(lambda: leaked.enter_context(scene.connect(**named("web"))), every=0.5)
    yield
    leak.stop()
    leaked.close()


@_incident
def a_client_leaks_channels(scene):
    client, numbers = scene.enter_context(scene.connect(**named("gateway"))), itertools.count(2)
    yield _State("growing_use", "gateway", says="opens more"),
    leak = scene.repeat(lambda: client.say("channel.open", {}, channel=next(numbers)), every=0.33)
    yield
    leak.stop()
    client.close()


@_incident
def a_client_leaks_queues(scene):
    numbers = itertools.count()
    yield _State("growing_use", "/", says="more objects"),
    leak = scene.repeat(lambda: scene.queue(f"session-{next(numbers)}", kind="classic"), every=1)
    yield
    leak.stop()
