"""Debian's Mosquitto, for comparisons."""

import contextlib
import os
import shutil
import socket

from tests.harness.broker import Broker
from tests.harness.processes import Group
from tests.harness.programs import Missing


class Mosquitto(Broker):
    """Accepts any login on `mqtt_port`. Its other settings are the defaults."""

    def __init__(self):
        self._program = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin")
        if not self._program:
            raise Missing("Mosquitto is not installed: install Debian's mosquitto")
        super().__init__("mosquitto", as_installed=True)
        self.mqtt_port = self.port

    def _run(self, _configuration):
        file = self.folder / "mosquitto.conf"
        file.write_text(f"listener {self.port} 127.0.0.1\nallow_anonymous true\nconnection_messages false\n")
        return Group([self._program, "-c", file], log=self._log)

    def await_amqp(self):
        """It has only MQTT."""
        def accepts():
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 5):
                return True
            return False
        self._await(accepts, "accepts clients", every=0.01)
