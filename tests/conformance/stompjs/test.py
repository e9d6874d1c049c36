"""@stomp/stompjs over WebSocket in Chromium, which browser.js controls."""

import base64
import functools
import json
import pathlib
import subprocess

from tests.conformance import checks, stomp_checks
from tests.conformance.checks import Skip, check, expect
from tests.conformance.stomp_checks import LOGIN, Frame, setting


@functools.cache
def browser():
    return subprocess.Popen(["node", pathlib.Path(__file__).with_name("browser.js")], text=True,
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def in_browser(*call):
    print(json.dumps(call), file=browser().stdin, flush=True)
    result = json.loads(browser().stdout.readline())
    if "error" in result:
        raise AssertionError(result["error"])
    return result.get("value")


class StompJs(stomp_checks.Client):
    PROTOCOL = "Web STOMP"

    def __init__(self, version="1.2", login=LOGIN, tls=False, heartbeat=0):
        scheme, port = ("wss", "WEB_STOMP_TLS_PORT") if tls else ("ws", "WEB_STOMP_PORT")
        self._number = in_browser("connect", f"{scheme}://{checks.HOST}:{setting(port)}/ws", version, login, heartbeat)

    def call(self, command, headers, body=b""):
        in_browser("call", self._number, command, headers, body.decode("latin-1"))

    def next(self):
        command, headers, body = in_browser("next", self._number)
        return Frame(command, headers, body.encode("latin-1"))

    def close(self):
        in_browser("close", self._number)


@check
def heartbeats():
    if checks.QUORUM:
        raise Skip("runs without --cluster")
    with StompJs(heartbeat=1000) as client:
        client.expect("CONNECTED")
        for _ in range(4):  # The broker would have closed a silent connection by now.
            client.expect("HEARTBEAT")


@check
def web_ui_shows_the_protocol():
    with stomp_checks.new_user() as login, stomp_checks.connect(login=login):
        stomp_checks.connection_of(login)
        token = base64.b64encode(":".join(LOGIN).encode()).decode()
        row = in_browser("rowInUi", f"http://{checks.HOST}:{setting('MANAGEMENT_PORT')}", token, login[0])
        expect("Web STOMP 1.2" in row, True)


if __name__ == "__main__":
    stomp_checks.Client.library = StompJs
    with browser():
        checks.main()
