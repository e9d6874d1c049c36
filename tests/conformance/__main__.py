"""Runs the programs of clients with a server and counts their results. Used by ./dev conformance.

For each check, a program prints `ok NAME`, `skipped NAME: REASON`, or `FAILED NAME` and lines with
details. It exits with a status other than 0 if a check failed. The environment variables AMQP_*
and those in cluster.py describe the server.
"""

import argparse
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from tests.conformance import cluster
from tests.harness import certificates, programs
from tests.harness.definitions import ADMIN

HERE = pathlib.Path(__file__).resolve().parent
_DEADLINE_SECONDS = 600
_JARS = ":".join(f"/usr/share/java/{jar}.jar" for jar in ("amqp-client", "slf4j-api", "slf4j-nop"))

# The command for each client. Debian's Python is required for Debian's modules; PATH may contain
# another one first. -P keeps the folders pika/ and kombu/ from hiding them.
COMMANDS = {
    "pika": ["/usr/bin/python3", "-P", "-m", "tests.conformance.pika.test"],
    "kombu": ["/usr/bin/python3", "-P", "-m", "tests.conformance.kombu.test"],
    "celery_failover": ["/usr/bin/python3", "-P", "-m", "tests.conformance.celery_failover.test"],
    "ansible": ["/usr/bin/python3", "-P", "-m", "tests.conformance.ansible.test"],
    "proton": ["/usr/bin/python3", "-P", "-m", "tests.conformance.proton.test"],
    "mqtt": ["/usr/bin/python3", "-P", "-m", "tests.conformance.mqtt.test"],
    "stomp_py": ["/usr/bin/python3", "-P", "-m", "tests.conformance.stomp_py.test"],
    "stompjs": ["/usr/bin/python3", "-P", "-m", "tests.conformance.stompjs.test"],
    "amqplib": ["node", "amqplib/test.js"],
    "mqtt_js": ["node", "mqtt_js/test.js"],
    "rhea": ["node", "rhea/test.js"],
    "stream_js": ["node", "stream_js/test.js"],
    "amqp_tools": ["bash", "amqp_tools/test.sh"],
    "go": ["bash", "go/run.sh"],
    "bunny": ["ruby", "bunny/test.rb"],
    "php_amqplib": ["php", "php_amqplib/test.php"],
    "java": ["java", "-cp", _JARS, "java/Conformance.java"],
}


def arguments():
    parser = argparse.ArgumentParser(description="Run clients against a server.")
    parser.add_argument("clients", nargs="+", choices=COMMANDS)
    parser.add_argument("--folder", type=pathlib.Path, required=True, help="folder for installed packages and logs")
    programs.add_option(parser)
    where = parser.add_mutually_exclusive_group()
    where.add_argument("--cluster", action="store_true", help="start three nodes, with quorum queues")
    where.add_argument("--server", help="HOST:PORT of a running server")
    parser.add_argument("--user", default="guest")
    parser.add_argument("--password", default="guest")
    return parser.parse_args()


def environments(options):
    """Returns (name, context manager) for each environment in which the programs run. The context
    manager yields the environment variables for the programs."""
    if options.server:
        host, _, port = options.server.rpartition(":")
        return [("", contextlib.nullcontext(_known((host, port), options.user, options.password)))]
    if options.cluster:
        return [(f"from node {name}", _own_nodes(first))
                for first, name in enumerate(cluster.NODES)]
    return [("", _own_nodes())]


def _known(address, user, password):
    return {"AMQP_HOST": address[0], "AMQP_PORT": str(address[1]), "AMQP_USER": user,
            "AMQP_PASSWORD": password}


@contextlib.contextmanager
def _own_nodes(first=None):
    """Runs one node, or a cluster whose node number `first` gets the first connection."""
    with contextlib.ExitStack() as stack:
        issued = certificates.issue(stack.enter_context(tempfile.TemporaryDirectory()), key=certificates.RSA)
        ports = stack.enter_context(
            cluster.started(first, issued.settings("ssl_options") | issued.settings("web_amqp.ssl")
                            | issued.settings("web_mqtt.ssl") | issued.settings("web_stomp.ssl")))
        yield {"WARREN_BIN": os.path.dirname(programs.path("warrend")), "AMQP_CA_FILE": issued.cacertfile,
               **_known(("127.0.0.1", ports["AMQP_PORT"]), *ADMIN), **ports,
               **({} if first is None else {"AMQP_QUORUM": "1"})}


class Result:
    """The counts of one program, and its other output."""

    def __init__(self, output, status):
        lines = output.splitlines()
        self.passed = sum(line.startswith("ok ") for line in lines)
        self.failed = sum(line.startswith("FAILED ") for line in lines)
        self.skipped = [line for line in lines if line.startswith("skipped ")]
        self.said = [line for line in lines if not line.startswith(("ok ", "skipped "))]
        if status != 0 and self.failed == 0:
            self.failed = 1
            self.said.append(f"the program ended with status {status}")
        if self.passed == 0 and self.failed == 0:
            self.failed = 1
            self.said.append("the program checked nothing")


def run(client, known, folder):
    environment = {**os.environ, **known, "CONFORMANCE_FOLDER": str(folder),
                   "NODE_PATH": str(folder / client / "node_modules"),
                   "PYTHONDONTWRITEBYTECODE": "1", "PYTHONPATH": str(programs.ROOT)}
    try:
        done = subprocess.run(COMMANDS[client], cwd=HERE, env=environment, text=True,
                              errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              stdin=subprocess.DEVNULL, timeout=_DEADLINE_SECONDS)
    except subprocess.TimeoutExpired as late:
        said = (late.stdout or b"").decode(errors="replace")
        return Result(f"{said}\nFAILED to end within {_DEADLINE_SECONDS} s", 1)
    (folder / f"{client}.log").write_text(done.stdout)
    return Result(done.stdout, done.returncode)


def run_all(options, known):
    """Runs the programs of all clients and prints the results. Returns (passed, failed)."""
    passed, failed = 0, 0
    for client in options.clients:
        begun = time.monotonic()
        result = run(client, known, options.folder)
        passed += result.passed
        failed += result.failed
        counts = f"{result.passed} passed, {result.failed} failed, {len(result.skipped)} skipped"
        print(f"{client:<12} {counts:<36} {time.monotonic() - begun:6.1f} s")
        for line in result.skipped + (result.said[:200] if result.failed else []):
            print(f"    {line}")
        sys.stdout.flush()
    return passed, failed


def main():
    options = arguments()
    options.folder = options.folder.resolve()  # The programs run in another directory.
    options.folder.mkdir(parents=True, exist_ok=True)
    passed, failed = 0, 0
    for name, environment in environments(options):
        if name:
            print(name)
        with environment as known:
            counts = run_all(options, known)
        passed += counts[0]
        failed += counts[1]
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
