"""The operator revokes a user's access during the faults. After each later round, no node may admit that user."""

import asyncio
import contextlib
import types

from chaos.hosts import amqp, amqp10, mqtt
from chaos.hosts.everything import applications
from chaos.hosts.everything.flows import EXCHANGE
from chaos.hosts.everything.installation import VHOST
from chaos.hosts.everything.operator import action
from chaos.hosts.nodes import ADMINISTRATOR, PASSWORD

_SECRET = "secret"
_REVOCATIONS = (("delete_user",), ("clear_permissions",), ("clear_password",), ("change_password", "other"))
_END_CONNECTIONS = ("delete_user", "clear_permissions")  # A password is checked only at the login.


def _server(node, user, password):
    return types.SimpleNamespace(address=node.server.address, user=user, password=password, api=node.api)


@action("command", "add_user", "set_user_tags", "set_permissions", *(words[0] for words in _REVOCATIONS), lasts=4)
def revocation(operator):
    user, channel = operator.unique(), None
    if not (operator.run("add_user", user, _SECRET) and operator.run("set_user_tags", user, "management")
            and operator.run("set_permissions", user, ".*", ".*", ".*")):
        return
    command, *words = operator.random.choice(_REVOCATIONS)
    with contextlib.suppress(amqp.Lost):  # The node may then have cached the user's rights.
        channel = operator.call(_connect_and_declare(_server(operator.node(), user, _SECRET)))
    operator.pause()
    is_revoked = operator.run(command, user, *words)

    async def still_works():
        if channel is not None:
            with contextlib.closing(channel), contextlib.suppress(amqp.Lost):
                await _declare(channel)
                return True
        return False

    def a_revocation_reaches_open_connections(trying):
        works = trying.call(still_works())
        if not is_revoked or trying.history.has_lost_definitions:
            return None
        trying.history.revoked.append((user, command))
        return works and command in _END_CONNECTIONS and f"after `{command} {user}`, an open connection can still declare"

    operator.try_later(a_revocation_reaches_open_connections)


async def _declare(channel):
    await channel.ask("exchange.declare", {"exchange": EXCHANGE, "type": "topic", "durable": True}, "exchange.declare-ok")


async def _connect_and_declare(server):
    channel = await applications.connect(server)
    await _declare(channel)
    return channel


# Each of these raises amqp.Lost unless the user is admitted.


async def _amqp(server):
    (await applications.connect(server)).close()


async def _amqp10(server):
    with contextlib.closing(await amqp10.Session.connect(server.address, server.user, server.password, vhost=VHOST)) as session:
        await session.attach(f"/exchanges/{EXCHANGE}/nowhere", receives=False)


async def _mqtt(server):
    (await mqtt.Link.connect(server, f"{server.user}-{server.address[0]}", clean=True)).close()


async def _stomp(server):
    (await applications.connect_with_stomp(server)).close()


async def _streams(server):
    (await applications.connect_to_streams(server)).close()


async def _http(server):
    try:
        answer = await asyncio.to_thread(server.api, "GET", f"/exchanges/{VHOST}", login=(server.user, server.password))
    except OSError as trouble:
        raise amqp.Lost(repr(trouble)) from None
    if answer.status != 200:
        raise amqp.Lost(f"the status is {answer.status}")


_PROTOCOLS = {"AMQP 0-9-1": _amqp, "AMQP 1.0": _amqp10, "MQTT": _mqtt, "STOMP": _stomp, "the stream protocol": _streams,
              "HTTP": _http}


async def _admissions(nodes, user, password):
    """Returns where the user gets in."""
    async def attempt(node, protocol):
        with contextlib.suppress(amqp.Lost):
            await _PROTOCOLS[protocol](_server(node, user, password))
            return f"{node.name} with {protocol}"

    return list(filter(None, await asyncio.gather(*(attempt(node, each) for node in nodes for each in _PROTOCOLS))))


async def judge(history, nodes):
    """Requires: the service is restored. The administrator's logins show that the attempts can succeed at all."""
    if history.revoked:
        history.claims["logins"] += len(await _admissions(nodes, ADMINISTRATOR, PASSWORD))
    for user, command in history.revoked:
        if places := await _admissions(nodes, user, _SECRET):
            history.problems["false_status"].append(f"after `{command} {user}`, that user gets in at {', '.join(places)}")
