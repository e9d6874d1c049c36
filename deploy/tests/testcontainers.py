"""Starts an image as the RabbitMQ modules of Testcontainers do, and waits for what they wait for."""

import contextlib
import socket
import ssl

from deploy.tests.containers import podman
from deploy.tests.machine import run
from tests.harness import certificates, http_client
from tests.harness.amqp import wire
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server
from tests.harness.waiting import await_that

_CUSTOM = "/etc/rabbitmq/rabbitmq-testcontainers.conf"
# Commands of the module for Java. It runs them without credentials, directly after the start.
_COMMANDS = (
    "rabbitmq-plugins enable rabbitmq_shovel rabbitmq_federation",
    "rabbitmqadmin declare vhost name=shop tracing=true",
    "rabbitmqadmin declare vhost_limit vhost=shop name=max-connections value=10",
    "rabbitmqadmin declare user name=ann password=secret tags=",
    "rabbitmqadmin declare permission vhost=shop user=ann configure=.* write=.* read=.*",
    'rabbitmqadmin declare queue name=orders auto_delete=false durable=true arguments={"x-message-ttl":60000}',
    "rabbitmqadmin --vhost=shop declare exchange name=events type=topic auto_delete=false internal=false durable=true arguments={}",
    "rabbitmqadmin declare binding source=amq.topic destination=orders routing_key=a.# destination_type=queue arguments={}",
    'rabbitmqadmin declare policy name=short pattern=^o priority=1 apply-to=queues definition={"max-length":10}',
    'rabbitmqadmin declare operator_policy name=cap pattern=.* definition={"max-length":20}',
    'rabbitmqadmin declare parameter component=federation-upstream name=up value={"uri":"amqp://"}')


@contextlib.contextmanager
def _started(image, variables, files=None):
    """The container is in this process's network. Clients use another address than its loopback, as they do with Docker."""
    name = podman("create", "--network", "host", *(f"--env={each}" for each in variables), image).split()[-1]
    try:
        for path, file in (files or {}).items():
            file.chmod(0o644)
            podman("cp", "--archive=false", file, f"{name}:{path}")
        podman("start", name)
        # The module for Rust reads only the standard output.
        await_that(lambda: "Server startup complete" in podman("logs", name), lambda: f"the start: {podman('logs', name)}")
        yield name
    finally:
        podman("rm", "--force", "--volumes", "--time", 0, name, check=False)


def _like_java(image, host):
    with _started(image, ["RABBITMQ_DEFAULT_PASS=guest"]) as name:
        assert http_client.request(15672, "/api/overview", host=host, login=("guest", "guest")).status == 200
        for command in _COMMANDS:
            podman("exec", name, *command.split())
        client = Client(Server((host, 5672), "guest", "guest", 30))
        client.publish_confirmed("orders", [b"one"])
        assert len(client.take_all("orders")) == 1
        client.close()


def _like_go_with_tls(image, host, folder):
    files = {f"/etc/rabbitmq/{name}.pem": folder / file for name, file in certificates.issue(folder)._asdict().items()}
    files[_CUSTOM] = folder / "custom.conf"
    files[_CUSTOM].write_text(
        "default_user = admin\ndefault_pass = secret\nlisteners.tcp = none\nlisteners.ssl.default = 5671\n"
        "ssl_options.depth = 1\nssl_options.verify = verify_peer\nssl_options.fail_if_no_peer_cert = false\n"
        + "".join(f"ssl_options.{name} = /etc/rabbitmq/{name}.pem\n" for name in certificates.Certificate._fields))
    variables = ["RABBITMQ_DEFAULT_USER=admin", "RABBITMQ_DEFAULT_PASS=secret", f"RABBITMQ_CONFIG_FILE={_CUSTOM}"]
    with _started(image, variables, files) as name:
        assert "started TLS (SSL) listener on [::]:5671" in podman("logs", name)
        context = ssl.create_default_context(cafile=files["/etc/rabbitmq/cacertfile.pem"])
        with context.wrap_socket(socket.create_connection((host, 5671), 30), server_hostname="localhost") as connection:
            connection.sendall(wire.PROTOCOL_HEADER)
            assert connection.recv(1) == bytes([wire.METHOD])


def play(image, folder):
    """Requires a network namespace of its own."""
    host = "192.0.2.1"
    run("ip", "address", "replace", f"{host}/32", "dev", "lo")
    _like_java(image, host)
    _like_go_with_tls(image, host, folder)
