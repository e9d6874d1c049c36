"""A connection with one channel, for tests that are not written as scripts."""

from tests.harness.amqp import wire
from tests.harness.amqp.player import Mismatch, Player


class Client:
    """`settings` are those of Player.open(), such as the virtual host."""

    def __init__(self, server, **settings):
        self._player = Player(server)
        self._seconds = max(server.seconds, 10)
        try:
            self.connection = self._player.open("C", settings)
            self.ask("channel.open", {})
        except BaseException:
            self._player.finish()
            raise

    def say(self, method, fields, channel=1):
        self._player._say("C", channel, method, fields)

    def ask(self, method, fields):
        self.say(method, fields)
        return self.next()

    def next(self, seconds=None, channel=1):
        """Returns the next frame; None after the timeout."""
        return self.connection.next(channel, self._seconds if seconds is None else seconds)

    def publish(self, exchange, key, body, **properties):
        self.say("basic.publish", {"exchange": exchange, "routing-key": key})
        self.connection.send(wire.content_frames(1, properties, body, self.connection.frame_max))

    def publish_confirmed(self, queue, bodies, **properties):
        """Publishes persistent messages to a queue, and waits for their confirms. Call it once for each client."""
        self.ask("confirm.select", {})
        for body in bodies:
            self.publish("", queue, body, **{"delivery-mode": 2, **properties})
        waiting = set(range(1, len(bodies) + 1))
        while waiting:
            frame = self.next()
            if frame is None or frame.name != "basic.ack":
                raise Mismatch("basic.ack", frame)
            tag = frame.fields["delivery-tag"]
            waiting -= set(range(min(waiting), tag + 1)) if frame.fields["multiple"] else {tag}

    def take_all(self, queue):
        """Gets messages until the queue is empty, and returns their frames."""
        messages = []
        while (frame := self.ask("basic.get", {"queue": queue, "no-ack": True})) and frame.name == "basic.get-ok":
            messages.append(frame)
        if frame is None or frame.name != "basic.get-empty":
            raise Mismatch("basic.get-empty", frame)
        return messages

    def close(self):
        self._player.finish()
