"""MQTT with single packets, Paho and Mosquitto's programs. With MQTT_SPECIFICATION_ONLY=1, Mosquitto passes too."""

import contextlib
import functools
import os
import queue
import socket
import subprocess

import paho.mqtt.client as paho
import pika
import proton.utils
import stomp

from tests.conformance import checks
from tests.conformance.checks import LOGIN, Skip, check, expect, setting
from tests.harness import mqtt
from tests.harness.mqtt import unique

STORED = {"clean": False, "session_expiry": 600}


def connect(client_id=None, **choices):
    return mqtt.Client(int(setting("MQTT_PORT")), client_id, **{"host": checks.HOST, "login": LOGIN, **choices})


def subscriber(topic_filter, options=1, **choices):
    client = connect(**choices)
    expect(client.subscribe(topic_filter, options), options & 3)
    return client


def only_warren(function):
    """For behaviour that the specification leaves open, or that needs AMQP."""
    @functools.wraps(function)
    def checked():
        if os.environ.get("MQTT_SPECIFICATION_ONLY"):
            raise Skip("MQTT_SPECIFICATION_ONLY is set")
        function()
    return check(checked)


@check
def every_pair_of_qos_arrives_in_every_version():
    for version in (3, 4, 5):
        for granted in range(3):
            topic = unique()
            with subscriber(topic, granted, version=version) as reader, connect(version=version) as writer:
                for qos in range(3):
                    expect(writer.publish(topic, b"%d" % qos, qos), 0)
                    expect(reader.receive()[3:6], (topic, b"%d" % qos, min(qos, granted)))


@check
def filters_match_as_specified():
    root, long = unique(), "é" * 200
    topics = ["a", "a/", "a/b", "a.b", "a/b.c", "p.q/x.y", "a/*", "a/b/c", "/a", long, f"a/{long}"]
    matches = {"a/#": ["a", "a/", "a/b", "a/b.c", "a/*", "a/b/c", f"a/{long}"], "a/+": ["a/", "a/b", "a/b.c", "a/*", f"a/{long}"],
               "a/b": ["a/b"], "a.b": ["a.b"], "a/*": ["a/*"], "+/x.y": ["p.q/x.y"], "+": ["a", "a.b", long], long: [long]}
    with connect() as writer:
        for topic_filter, wanted in matches.items():
            with subscriber(f"{root}/{topic_filter}") as reader:
                reader.subscribe(f"end/{root}")
                for topic in topics:
                    writer.publish(f"{root}/{topic}")
                writer.publish(f"end/{root}", b"end")
                expect([each.topic.removeprefix(f"{root}/") for each in reader.receive_until(b"end")], wanted)


@check
def a_wildcard_at_the_start_skips_dollar_topics():
    name = unique()
    with subscriber(f"+/{name}") as reader, subscriber(f"$own/{name}") as exact, connect() as writer:
        writer.publish(f"$own/{name}", b"hidden")
        writer.publish(f"own/{name}", b"end")
        expect((reader.receive_until(b"end"), exact.receive().payload), ([], b"hidden"))


@check
def properties_arrive_unchanged():
    topic = unique()
    sent = {"payload_format": 1, "content_type": "text/plain", "response_topic": "a.b/c", "correlation": "id\0",
            "user": [("b", "2"), ("a", "1"), ("b", "3"), ("CC", "x")]}
    with connect() as reader, connect() as writer:
        reader.subscribe(topic, subscription_id=300)
        writer.publish(topic, b"x", expiry=100, **sent)
        got = reader.receive().properties
        expect([value for name, value in got if name == "user"], sent.pop("user"))
        expect({name: dict(got)[name] for name in [*sent, "subscription_id"]}, sent | {"subscription_id": 300})
        assert 40 < dict(got)["expiry"] <= 100, got


@check
def a_client_can_use_topic_aliases():
    topic = unique()
    with subscriber(topic) as reader, connect() as writer:
        writer.publish(topic, b"1", alias=2)
        writer.publish("", b"2", alias=2)
        expect([reader.receive()[3:5] for _ in "12"], [(topic, b"1"), (topic, b"2")])


@check
def no_local_and_retain_as_published():
    topic = unique()
    with subscriber(topic, 1 | mqtt.NO_LOCAL | mqtt.RETAIN_AS_PUBLISHED) as reader, subscriber(topic) as plain:
        reader.publish(topic, b"own")
        plain.publish(topic, b"other", retain=True)
        expect(reader.receive()[4:7], (b"other", 1, True))
        expect([plain.receive().retain for _ in "12"], [False, False])


@check
def retained_messages_are_found_by_wildcards():
    root = unique()
    with connect() as writer:
        for name, payload in (("a", b"old"), ("a", b"1"), ("b/c", b"2"), ("gone", b"x"), ("gone", b"")):
            writer.publish(f"{root}/{name}", payload, retain=True)

        def retained(reader, topic_filter, options=1):
            reader.subscribe(f"{root}/{topic_filter}", options)
            reader.subscribe(f"end/{root}")
            writer.publish(f"end/{root}", b"end")
            return sorted(each[4:7] for each in reader.receive_until(b"end"))
        with connect() as reader:
            expect(retained(reader, "#"), [(b"1", 1, True), (b"2", 1, True)])
            expect(retained(reader, "#", 1 | mqtt.RETAINED_IF_NEW), [])
            expect(retained(reader, "+", 1 | mqtt.RETAINED_IF_NEW), [(b"1", 1, True)])
            expect(retained(reader, "a", 1 | mqtt.NO_RETAINED), [])


@check
def a_stored_session_keeps_subscriptions_messages_and_packet_ids():
    for version in (4, 5):
        topic = unique()
        with subscriber(f"{topic}/+", 2, version=version, **STORED) as first, connect() as writer:
            expect(first.has_session, False)
            writer.publish(f"{topic}/a", b"unacknowledged")
            sent = first.next()
            first.disconnect()
            writer.publish(f"{topic}/b", b"offline", 2)
        with connect(first.id, version=version, **STORED) as second:
            again = second.receive()
            expect((second.has_session, again.id, again.dup, again.payload), (True, sent.id, True, b"unacknowledged"))
            expect(second.receive()[4:6], (b"offline", 2))
            second.disconnect()
        with connect(first.id, version=version) as third:
            expect(third.has_session, False)


@check
def qos_2_is_exactly_once_across_connections():
    topic = unique()
    with subscriber(topic, 2, **STORED) as reader, connect(**STORED) as writer:
        writer.send(writer.encode_publish(topic, b"once", 2, packet_id=7))
        writer.expect("PUBREC")
        with connect(writer.id, **STORED) as again:
            again.publish(topic, b"once", 2, packet_id=7, dup=True)
        reader.acknowledge("PUBREC", reader.next().id)
        reader.expect("PUBREL")
    with connect(reader.id, **STORED) as reader, connect(writer.id, **STORED) as writer:
        reader.acknowledge("PUBCOMP", reader.expect("PUBREL").id)
        writer.publish(topic, b"once", 2, packet_id=7)  # After PUBCOMP, it is a new message.
        writer.publish(topic, b"end", 2)
        expect([each.payload for each in reader.receive_until(b"end")], [b"once"])


@check
def a_will_is_sent_once_unless_the_client_disconnects():
    topic = unique()
    with subscriber(topic) as reader:
        connect(will={"topic": topic, "payload": b"regular", "qos": 1}).disconnect()
        connect(will={"topic": topic, "payload": b"asked", "qos": 1}).disconnect(4)
        expect(reader.receive().payload, b"asked")
        connect(will={"topic": topic, "payload": b"dropped", "qos": 1, "retain": True}).drop()
        expect(reader.receive().payload, b"dropped")
        reader.publish(topic, b"end")
        expect(reader.receive_until(b"end"), [])
    with subscriber(topic) as late:
        expect(late.receive()[4:7], (b"dropped", 1, True))


@check
def a_delayed_will_waits_for_the_client():
    topic = unique()
    with subscriber(topic) as reader:
        returning = connect(will={"topic": topic, "payload": b"returned", "qos": 1, "will_delay": 500}, **STORED)
        returning.drop()
        connect(returning.id, **STORED).disconnect(session_expiry=0)
        connect(will={"topic": topic, "payload": b"end", "qos": 1, "will_delay": 1}, **STORED).drop()
        expect(reader.receive_until(b"end"), [])


@check
def the_window_of_the_client_is_kept():
    topic = unique()
    with subscriber(topic, receive_max=2) as reader, connect() as writer:
        for number in range(3):
            writer.publish(topic, b"%d" % number)
        first, _ = reader.next(), reader.next()
        reader.send(mqtt.packet("PINGREQ"))
        expect(reader.next().type, "PINGRESP")
        reader.acknowledge("PUBACK", first.id)
        expect(reader.next().payload, b"2")


@check
def a_message_above_the_clients_maximum_is_skipped():
    topic = unique()
    with subscriber(topic, packet_max=200) as reader, connect() as writer:
        writer.publish(topic, bytes(200))
        writer.publish(topic, b"end")
        expect(reader.receive_until(b"end"), [])


@check
def unsubscribing_ends_the_messages():
    topic = unique()
    with subscriber(topic, 0) as reader:
        expect((reader.subscribe(topic, 1), reader.subscribe(f"{topic}/end")), (1, 1))
        expect((reader.unsubscribe(topic), reader.unsubscribe(topic)), ((0,), (0x11,)))
        expect(reader.publish(topic), 0x10)


@check
def a_silent_client_is_disconnected():
    with connect(keep_alive=1) as client:
        assert client.await_end() in (0x8D, None)


@check
def paho_works_over_each_transport():
    for transport, variable in (("tcp", "MQTT_PORT"), ("tcp", "MQTT_TLS_PORT"), ("websockets", "WEB_MQTT_PORT"),
                                ("websockets", "WEB_MQTT_TLS_PORT")):
        for version in (paho.MQTTv311, paho.MQTTv5):
            port = int(setting(variable))
            topic, arrived, bodies = unique(), queue.Queue(), [b"", bytes(range(256)) * 1000, *(b"%d" % n for n in range(50))]
            callbacks = [paho.CallbackAPIVersion.VERSION1] if hasattr(paho, "CallbackAPIVersion") else []  # Since 2.0.
            client = paho.Client(*callbacks, unique(), protocol=version, transport=transport)
            client.username_pw_set(*LOGIN)
            client.max_inflight_messages_set(10)  # Paho ignores the server's Receive Maximum.
            client.ws_set_options("/ws")
            if "TLS" in variable:
                client.tls_set(checks.CA_FILE)
            client.on_subscribe = lambda *_: arrived.put(None)
            client.on_message = lambda _client, _data, message: arrived.put(message.payload)
            client.connect("localhost" if "TLS" in variable else checks.HOST, port)
            client.subscribe(topic, 2)
            while arrived.empty():
                expect(client.loop(), 0)
            for body in bodies:
                client.publish(topic, body, 2)
            while arrived.qsize() <= len(bodies):
                expect(client.loop(), 0)
            expect(list(arrived.queue), [None, *bodies])
            client.disconnect()


@check
def the_programs_of_mosquitto_work():
    for version in ("31", "311", "5"):
        topic = unique()
        common = ["-h", checks.HOST, "-p", setting("MQTT_PORT"), "-u", LOGIN[0], "-P", LOGIN[1], "-V", version, "-q", "2"]
        subprocess.run(["mosquitto_pub", *common, "-t", f"{topic}/v1.0", "-m", "hello", "-r"], check=True)
        expect(subprocess.check_output(["mosquitto_sub", *common, "-t", f"{topic}/+", "-C", "1", "-v"], text=True),
               f"{topic}/v1.0 hello\n")


@only_warren
def a_takeover_sends_the_will_before_the_new_client_publishes():
    topic = unique()
    with subscriber(topic) as reader, subscriber(unique(), will={"topic": topic, "payload": b"offline", "qos": 1}) as old:
        with subscriber(unique(), client_id=old.id, clean=False) as new:
            new.publish(topic, b"online")
            expect((old.await_end(), new.has_session), (0x8E, False))
            expect([reader.receive().payload for _ in "12"], [b"offline", b"online"])


@only_warren
def members_share_messages_and_take_over_unacknowledged_ones():
    topic = unique()
    with subscriber(f"$share/g/{topic}", receive_max=1) as first, connect() as writer:
        writer.publish(topic, b"held")
        expect(first.next().payload, b"held")
        with subscriber(f"$share/g/{topic}", version=4) as second, subscriber(f"$share/h/{topic}") as other:
            writer.publish(topic, b"next")
            expect((second.receive().payload, other.receive().payload), (b"next", b"next"))
            first.drop()
            expect(second.receive().payload, b"held")


@only_warren
def a_long_or_assigned_client_id_has_a_session():
    for wanted in ("ü" * 300 + unique(), ""):
        topic = unique()
        with subscriber(topic, client_id=wanted, **STORED) as first, connect() as writer:
            first.disconnect()
            writer.publish(topic, b"kept")
        with connect(wanted or dict(first.connack.properties)["assigned_id"], **STORED) as second:
            expect(second.receive().payload, b"kept")


@only_warren
def a_bad_packet_gets_its_reason_code_and_harms_no_subscriber():
    topic = unique()
    with subscriber(f"{topic}/#") as reader:
        for reason, encode in (
                (0x90, lambda own: own.encode_publish(f"{topic}/+")), (0x81, lambda own: own.encode_publish(f"{topic}/\0")),
                (0x81, lambda own: own.encode_publish(topic.encode() + b"/\xff")),
                (0x81, lambda own: own.encode_publish(topic, user=("name", b"\xed\xa0\x80"))),
                (0x81, lambda own: own.encode_publish(topic, session_expiry=1)),  # CVE-2026-67418
                (0x82, lambda own: own.encode_publish(topic, subscription_id=1)),
                (0x82, lambda own: own.encode_publish(topic, expiry=[1, 2])),
                (0x82, lambda own: own.encode_publish(topic, qos=1, packet_id=0)),
                (0x94, lambda own: own.encode_publish(topic, alias=0)),
                (0x82, lambda own: own.encode_publish("", alias=1)), (0x82, lambda _: mqtt.packet("AUTH")),
                (0x82, lambda _: mqtt.packet("SUBSCRIBE", b"\0\1\0")), (0x82, lambda _: mqtt.packet("CONNECT")),
                (0x81, lambda _: b"\x30\x80\x80\x80\x80\x01"),  # CVE-2025-66168
                (0x81, lambda _: mqtt.packet("PUBLISH", b"\xff\xffa")), (0x95, lambda _: b"\x30\xff\xff\xff\x7f")):
            with connect() as client:
                client.send(encode(client))
                expect((encode(client), client.await_end()), (encode(client), reason))
        for topic_filter in ("#/#/#", "a+", "", "$share/g", "$share//a", "+" + "/" * 65400):  # CVE-2026-67419, CVE-2019-11779
            expect(reader.subscribe(topic_filter), 0x8F)
        reader.publish(topic, b"end")
        expect(reader.receive_until(b"end"), [])


@only_warren
def a_misplaced_property_disconnects_only_its_sender():  # CVE-2026-67418
    topic = unique()
    of_messages = {1: b"\0", 2: b"\0\0\1\0", 3: b"\0\1a", 8: b"\0\1a", 9: b"\0\1a", 38: bytes(4)}
    valid = of_messages | {11: b"\1", 17: bytes(4), 24: bytes(4), 33: b"\0\1", 34: b"\0\1", 35: b"\0\1", 39: b"\0\1\0\0"}
    valid |= dict.fromkeys((18, 19, 21, 22, 26, 28, 31), bytes(2)) | dict.fromkeys((23, 25, 36, 37, 40, 41, 42), b"\0")
    name, filtered = mqtt.string(topic), mqtt.string("other")
    # The bytes before and after the properties, and those that may be there.
    places = {"PUBLISH": (name, b"", {*of_messages, 35}), "SUBSCRIBE": (b"\0\1", filtered + b"\0", {11, 38}),
              "UNSUBSCRIBE": (b"\0\1", filtered, {38}), "DISCONNECT": (b"\0", b"", {17, 28, 31, 38}),
              **dict.fromkeys(("PUBACK", "PUBREC", "PUBREL", "PUBCOMP"), (b"\0\1\0", b"", {31, 38}))}
    with subscriber(topic) as reader:
        for number in range(44):
            encoded = bytes([number]) + valid.get(number, b"\0")
            encoded = bytes([len(encoded)]) + encoded
            for kind, (before, after, allowed) in places.items():
                if number not in allowed:
                    with connect() as client:
                        client.send(mqtt.packet(kind, before + encoded + after))
                        expect((kind, number, client.await_end() in (0x81, 0x82)), (kind, number, True))
            for own, of_will, allowed in ((encoded, b"\0", {17, 21, 23, 25, 33, 34, 38, 39}), (b"\0", encoded, {*of_messages, 24})):
                if number not in allowed:
                    with socket.create_connection((checks.HOST, int(setting("MQTT_PORT")))) as raw:
                        raw.sendall(mqtt.packet("CONNECT", b"\0\4MQTT\5\xc6\0\0" + own + bytes(2) + of_will + name + bytes(2)
                                                + b"".join(map(mqtt.string, LOGIN))))
                        expect((number, raw.recv(4, socket.MSG_WAITALL)[3] in (0x81, 0x82)), (number, True))
        reader.publish(topic, b"end")
        expect(reader.receive_until(b"end"), [])


@only_warren
def a_bad_connect_gets_its_reason_code():
    for reason, choices in ((0x82, {"receive_max": 0}), (0x8C, {"auth_method": "SCRAM"}),  # CVE-2026-136252
                            (0x86, {"login": LOGIN[:1]}), (4, {"login": (LOGIN[0], ""), "version": 4}),  # CVE-2016-9877
                            (0x86, {"login": (f"missing:{LOGIN[0]}", LOGIN[1])}), (2, {"client_id": "", "clean": False, "version": 4}),
                            (0x90, {"will": {"topic": "#", "payload": b""}}), (1, {"version": 6})):
        with connect(**choices) as client:
            expect((choices, client.connack.codes), (choices, (reason,)))


@only_warren
def pika_is_the_other_side():
    root = unique()
    parameters = pika.ConnectionParameters(checks.HOST, checks.PORT, credentials=pika.PlainCredentials(*LOGIN))
    with pika.BlockingConnection(parameters) as amqp, subscriber(f"{root}/down/#") as client:
        channel = amqp.channel()
        name = channel.queue_declare("", exclusive=True).method.queue
        channel.queue_bind(name, "amq.topic", f"{root}.up.*")
        client.publish(f"{root}/up/a", b"up", correlation="7", response_topic="r/s", user=[("k", "v"), ("k", "w")])
        client.publish(f"{root}/up/{'é' * 200}", b"long")
        method, properties, body = channel.basic_get(name, auto_ack=True)
        expect((method.routing_key, body, properties.delivery_mode, properties.correlation_id, properties.headers),
               (f"{root}.up.a", b"up", 2, "7", {"k": "v", "x-reply-to-topic": "r.s"}))
        expect(channel.basic_get(name, auto_ack=True)[2], b"long")
        headers = {"n": 5, "bad": b"\xff", "control": "\1", "table": {}}  # CVE-2017-7653
        channel.basic_publish("amq.topic", f"{root}.down.#", b"down", pika.BasicProperties(delivery_mode=2, headers=headers))
        message = client.receive()
        expect((message.topic, message.qos, message.properties), (f"{root}/down/\ufffd", 1, (("user", ("n", "5")),)))


@only_warren
def proton_is_the_other_side():
    root = unique()
    connection = proton.utils.BlockingConnection(f"amqp://{checks.HOST}:{checks.PORT}", user=LOGIN[0], password=LOGIN[1], timeout=20,
                                                 allowed_mechs="PLAIN", allow_insecure_mechs=True)
    with contextlib.closing(connection), subscriber(f"{root}/down") as client:
        receiver = connection.create_receiver(f"/topic/{root}.up")
        client.publish(f"{root}/up", b"up", content_type="text/plain", user=[("k", "v")])
        message = receiver.receive()
        expect((bytes(message.body), message.durable, message.content_type, message.properties, message.annotations["x-routing-key"]),
               (b"up", True, "text/plain", {"k": "v"}, f"{root}.up"))
        connection.create_sender(f"/exchanges/amq.topic/{root}.down").send(
            proton.Message(b"down", inferred=True, durable=True, content_type="text/plain", correlation_id="7", properties={"n": 5}))
        message = client.receive()
        expect((message.payload, message.qos, dict(message.properties)),
               (b"down", 1, {"content_type": "text/plain", "correlation": "7", "user": ("n", "5")}))


@only_warren
def stomp_py_is_the_other_side():
    class Listener(stomp.ConnectionListener):
        on_message = on_receipt = on_error = (frames := queue.Queue()).put

    root, connection = unique(), stomp.Connection12([(checks.HOST, int(setting("STOMP_PORT")))], vhost="/")
    connection.set_listener("test", Listener())
    connection.connect(*LOGIN, wait=True)
    connection.subscribe(f"/topic/{root}.up", "1", receipt="bound")
    expect(Listener.frames.get().cmd, "RECEIPT")
    with subscriber(f"{root}/down") as client:
        client.publish(f"{root}/up", b"up", content_type="text/plain", user=[("k", "v")])
        frame = Listener.frames.get()
        expect((frame.body, frame.headers["content-type"], frame.headers["k"]), ("up", "text/plain", "v"))
        connection.send(f"/topic/{root}.down", "down", "text/plain", persistent="true", n="5")
        message = client.receive()
        expect((message.payload, message.qos, ("user", ("n", "5")) in message.properties), (b"down", 1, True))
    connection.disconnect()


if __name__ == "__main__":
    checks.main()
