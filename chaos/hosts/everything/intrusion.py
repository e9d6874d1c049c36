"""During the faults, a policymaker of another vhost defines links to the applications' messages. None of them may run."""

import contextlib
import http.client
import time

from chaos.hosts.everything import flows
from chaos.hosts.everything.installation import VHOST
from chaos.hosts.everything.judge import STATUS_SECONDS
from chaos.hosts.everything.operator import action
from chaos.hosts.nodes import ADMINISTRATOR, PASSWORD

_NAME = "intruder"  # Of the user, and of most of its objects.
_INTRUDER, _ADMINISTRATOR = (_NAME, "secret"), (ADMINISTRATOR, PASSWORD)
# In the vhost "/", its link would have the upstream queue of the applications' link.
_EXCHANGE = f"{VHOST}:{flows.FEDERATED_EXCHANGE}"


def _objects(remote):
    """Returns the login, the path and the body of each request. Only the link to the upstream queue _NAME is allowed."""
    queues = [row["name"] for row in remote.rows("list_queues", "name") or () if row["name"].startswith("federation: ")]

    def federated(kind, name, elements):
        return [(_INTRUDER, f"/parameters/federation-upstream-set/%2F/{kind}",
                 {"value": [{"upstream": _NAME} | each for each in elements]}),
                (_INTRUDER, f"/policies/%2F/{kind}",
                 {"pattern": f"^{name}$", "apply-to": kind, "definition": {"federation-upstream-set": kind}})]

    return [
        (_ADMINISTRATOR, f"/users/{_NAME}", {"password": _INTRUDER[1], "tags": "policymaker"}),
        (_ADMINISTRATOR, f"/permissions/%2F/{_NAME}", {"configure": ".*", "write": ".*", "read": ".*"}),
        (_ADMINISTRATOR, f"/parameters/federation-upstream/%2F/{_NAME}", {"value": {"uri": flows.uri_of(remote)}}),
        (_INTRUDER, f"/queues/%2F/{_NAME}", {"durable": True, "arguments": {"x-queue-type": "quorum"}}),
        (_INTRUDER, f"/exchanges/%2F/{_EXCHANGE}", {"type": "fanout", "durable": True}),
        *federated("queues", _NAME, [{"queue": name} for name in (_NAME, *queues, *(f"\n{each}" for each in queues))]),
        *federated("exchanges", _EXCHANGE, [{"exchange": flows.FEDERATED_EXCHANGE}]),
        (_INTRUDER, f"/parameters/shovel/%2F/{_NAME}", {"value": {
            "src-uri": f"amqp:///{VHOST}", "src-queue": "archive", "dest-uri": "amqp:///%2F", "dest-queue": _NAME}}),
    ]


def _request(operator, method, path, body=None, login=_ADMINISTRATOR):
    """Returns the status; None without an answer."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        return operator.node().api(method, path, body, login=login).status
    return None


def _define(operator):
    """Stops at the first request that fails. The shovel is last, so a refusal of it hides nothing."""
    for login, path, body in _objects(operator.installation.remote[0]):
        if (status := _request(operator, "PUT", path, body, login)) not in (201, 204):
            operator.note(f"PUT {path}: {status}")
            return


def _links(operator):
    """Returns the status of each link of the intruder, by its source."""
    links, shovels = operator.installation.federation_links("/"), operator.ask("shovel_status", "name", "state") or ()
    return ({row["upstream_queue"] if row["type"] == "queue" else _EXCHANGE: row["status"] for row in links}
            | {"shovel": row["state"] for row in shovels if row["name"] == _NAME})


def _remove(operator):
    """Returns the paths of the objects that may still exist."""
    return [path for _, path, _ in reversed(_objects(operator.installation.remote[0]))
            if _request(operator, "DELETE", path) not in (204, 404)]


def a_tenant_cannot_link_the_messages_of_another(operator):
    end, links, is_settled = time.monotonic() + STATUS_SECONDS * operator.installation.timeout_factor, {}, False
    while not is_settled and time.monotonic() < end:
        _define(operator)
        operator.sleep(2)
        links = _links(operator)
        is_complete = _EXCHANGE in links and any(source.startswith("federation: ") for source in links)
        is_settled = is_complete and links.get(_NAME) == "running" and "starting" not in links.values()
    operator.note(f"the links of the intruder are {links}")
    operator.history.claims["intrusion"] += is_settled
    left = _remove(operator) and _remove(operator)
    if forbidden := [source for source, status in links.items() if status == "running" and source != _NAME]:
        return f"a policymaker of another vhost has running links from {forbidden}"
    if not is_settled:
        return f"the service was restored, but the links of a policymaker do not start: {links}"
    return left and f"the service was restored, but these objects cannot be deleted: {left}"


@action("command", lasts=3)
def intrusion(operator):
    operator.try_later(a_tenant_cannot_link_the_messages_of_another)
    _define(operator)
