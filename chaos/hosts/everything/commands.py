"""The actions that consist of a few commands, and the commands that no action runs."""

import json
import re
import time

from chaos.hosts.everything import applications, flows
from chaos.hosts.everything.operator import ACTIONS, action
from chaos.hosts.nodes import ADMINISTRATOR

# Commands whose help begins with one of these words change nothing.
_READS = ("List", "Show", "Check", "Print", "Wait", "Return immediately", "Count", "Find", "Answer", "Export", "Encrypt")
EXEMPT = {
    "create_cluster": "needs a cluster that has not formed; the suite `cases` has it",
    "migrate": "needs a running RabbitMQ",
}


def undrawn(help_text):
    """Returns the commands in the output of `warrenctl help` that change something, and that no action has."""
    drawn = {command for each in ACTIONS.values() for command in each.commands}
    return [name for name, about in summaries(help_text).items()
            if not about.startswith(_READS) and name not in drawn and name not in EXEMPT]


def summaries(help_text):
    return dict(re.findall(r"^  ([a-z]\w+)\s+(\S.*)", help_text, re.MULTILINE))


# ---- Nodes


def _switch(name, on, off):
    """Adds an action that takes one node out of its normal state for some seconds."""
    @action("command", on[0], off[0], name=name, lasts=3)
    def play(operator):
        node = operator.node()
        operator.run(*on, node=node)
        operator.pause()
        operator.undo(*off, node=node)


_switch("drain", ("drain",), ("revive",))
_switch("stop-app", ("stop_app",), ("start_app",))
_switch("suspend-listeners", ("suspend_listeners",), ("resume_listeners",))
_switch("memory-alarm", ("set_vm_memory_high_watermark", "0"), ("set_vm_memory_high_watermark", "0.6"))
_switch("disk-alarm", ("set_disk_free_limit", "1000GB"), ("set_disk_free_limit", "1MB"))


def _single(*words, name=None):
    action("command", words[0], name=name or words[0].replace("_", "-"))(lambda operator: operator.run(*words))


_single("close_all_connections", "a test")
_single("close_all_user_connections", ADMINISTRATOR, "a test")
_single("rebalance", "all")
_single("post_upgrade")
_single("restart_stream", "events")
_single("restart_shovel", flows.SHOVEL)
_single("redrive", "mails.failed")
_single("heal")
_single("delete_mqtt_session", "till")
_single("delete_retained_message", f"shop/mqtt-subscription-{flows.TERMINAL}qos1/new")


@action("command", "set_log_level", "rotate_logs", "clear_auth_backend_cache", "stop_waiting")
def housekeeping(operator):
    for words in (("set_log_level", "info"), ("rotate_logs",), ("clear_auth_backend_cache",), ("stop_waiting",)):
        operator.run(*words)


# ---- Definitions


def _kept_and_removed(operator, put, remove):
    """put(text) and remove(text) return the words of the commands."""
    kept, removed = operator.unique(), operator.unique()
    operator.define(kept, *put(kept))
    if operator.define(removed, *put(removed)):
        operator.undefine(removed, *remove(removed))


@action("command", "add_user", "delete_user", "change_password", "clear_password", "set_user_tags", "set_user_limits",
        "clear_user_limits")
def users(operator):
    user, tag = operator.unique(), operator.unique()
    if operator.define(user, "add_user", user, "secret") and operator.define(tag, "set_user_tags", user, tag):
        for command, *words in (("change_password", "other"), ("clear_password",),
                                ("set_user_limits", '{"max-connections": 5}'), ("clear_user_limits", "all")):
            operator.run(command, user, *words)
    _kept_and_removed(operator, lambda name: ("add_user", name, "secret"), lambda name: ("delete_user", name))


@action("command", "add_user", "set_permissions", "set_permissions_globally", "clear_permissions",
        "set_topic_permissions", "clear_topic_permissions")
def permissions(operator):
    user, own, topic = operator.unique(), operator.unique(), operator.unique()
    if not operator.run("add_user", user, "secret") or not operator.run("set_permissions_globally", user, "", "", ""):
        return
    if operator.define(topic, "set_topic_permissions", user, flows.EXCHANGE, topic, topic):
        operator.undefine(topic, "clear_topic_permissions", user)
    if operator.define(own, "set_permissions", user, own, own, own):
        operator.undefine(own, "clear_permissions", user)


@action("command", "add_vhost", "delete_vhost", "update_vhost_metadata", "set_vhost_tags",
        "enable_vhost_deletion_protection", "disable_vhost_deletion_protection")
def vhosts(operator):
    name = operator.unique()
    if operator.define(name, "add_vhost", name) and all(operator.run(command, name, *words) for command, *words in (
            ("update_vhost_metadata", "--description", "a test"), ("set_vhost_tags", "test"),
            ("enable_vhost_deletion_protection",), ("disable_vhost_deletion_protection",))):
        operator.undefine(name, "delete_vhost", name)


@action("command", "set_policy", "clear_policy")
def policies(operator):
    _kept_and_removed(operator, lambda name: ("set_policy", name, "^orders$", '{"max-length": 1000000}'),
                      lambda name: ("clear_policy", name))


@action("command", "set_operator_policy", "clear_operator_policy")
def operator_policies(operator):
    name = operator.unique()
    if operator.define(name, "set_operator_policy", name, ".*", '{"max-length-bytes": 100000000}'):
        operator.pause()
        operator.undefine(name, "clear_operator_policy", name)


@action("command", "set_global_parameter", "clear_global_parameter", "set_cluster_name")
def global_parameters(operator):
    _kept_and_removed(operator, lambda name: ("set_global_parameter", name, "1"),
                      lambda name: ("clear_global_parameter", name))
    operator.run("set_cluster_name", "shop")

    def a_lost_rename_is_reported(trying):
        """Sets the name again only if the link asks for that. If it wrongly does not, the round loses messages."""
        links = None
        for _ in range(60):
            links = trying.installation.federation_links()
            if links and links[0]["status"] == "running":
                return None
            if "a second upstream queue" in str(links):
                trying.insist("set_global_parameter", "internal_federation_name", '"shop"')
            trying.sleep(2)
        return f"after a rename, the federation link does not run: {links}"

    if operator.may_have_acted:
        operator.try_later(a_lost_rename_is_reported)


@action("command", "mark_intended", "unmark_intended")
def marks(operator):
    _kept_and_removed(operator, lambda name: ("mark_intended", "no_consumer", name, "a test"),
                      lambda name: ("unmark_intended", "no_consumer", name))


@action("command", "import_definitions")
def import_definitions(operator):
    name = operator.unique()
    path = operator.installation.folder / f"{name}.json"
    record = {"name": name, "durable": True, "auto_delete": False, "arguments": {}}
    # The exchange shows the import even after the queue has left with its only node.
    path.write_text(json.dumps({"queues": [record], "exchanges": [record | {"type": "direct"}]}))
    operator.define(name, "import_definitions", str(path))


@action("command", "add_super_stream", "delete_super_stream")
def super_streams(operator):
    name = operator.unique()
    if operator.define(name, "add_super_stream", name, "--partitions", "2"):
        operator.undefine(name, "delete_super_stream", name)


@action("command", "clear_vhost_limits", "set_vhost_limits", "list_vhost_quotas", lasts=3)
def quotas(operator):
    """Earlier versions have the first two commands, but no quotas."""
    operator.run("clear_vhost_limits")
    operator.pause()
    operator.undo("set_vhost_limits", flows.QUOTAS)


@action("command", "trace_on", "trace_off", lasts=3)
def tracing(operator):
    operator.run("trace_on")
    operator.pause()
    operator.undo("trace_off")


# ---- Queues and their clients


def _empty_scratch(operator, command):
    """A command that has failed may still take effect later in the round."""
    excuse, began = operator.history.excuse("removed", ["scratch"]), time.time()
    if operator.run(command, "scratch"):
        operator.history.purged["scratch"] = began
        if command == "purge_queue" or applications.declare_all(operator, ["scratch"]):
            excuse.end()
    elif not operator.may_have_acted:
        excuse.withdraw()


action("command", "purge_queue", name="purge")(lambda operator: _empty_scratch(operator, "purge_queue"))
action("command", "delete_queue", name="delete-queue")(lambda operator: _empty_scratch(operator, "delete_queue"))


@action("command", "change_queue_type")
def change_queue_type(operator):
    operator.run("change_queue_type", "moving", operator.random.choice(("classic", "quorum", "quorum")))


@action("command", "delete_member", "add_member", lasts=3)
def members(operator):
    member = operator.node().member
    operator.run("delete_member", "moving", member)
    operator.run("add_member", "moving", member)


@action("command", "shrink", "grow", lasts=3)
def shrink_and_grow(operator):
    member = operator.node().member
    operator.run("shrink", member, "--queue-pattern", "^moving$")
    operator.run("grow", member, "all")


@action("command", "transfer_leadership")
def transfer_leadership(operator):
    queue = operator.random.choice([flow.queue for flow in flows.FLOWS.values() if flow.is_replicated])
    operator.run("transfer_leadership", queue, operator.node().member)


@action("command", "cancel_consumer", "close_connection")
def single_clients(operator):
    if consumers := operator.ask("list_consumers"):
        consumer = operator.random.choice(consumers)
        operator.run("cancel_consumer", consumer["channel_pid"], consumer["consumer_tag"])
    if connections := operator.ask("list_connections", "pid"):
        operator.run("close_connection", operator.random.choice(connections)["pid"], "a test")


@action("command", "reset_offset")
def reset_offset(operator):
    operator.run("reset_offset", "--stream", "events", "--reference", "reader", "--offset", "0")


# ---- Links


def _pause_link(kind, name):
    @action("command", f"pause_{kind}", f"resume_{kind}", f"limit_{kind}", name=f"pause-{kind}", lasts=3)
    def play(operator):
        operator.run(f"limit_{kind}", name, "1000")
        operator.run(f"pause_{kind}", name)
        operator.pause()
        operator.undo(f"resume_{kind}", name)


_pause_link("shovel", flows.SHOVEL)
_pause_link("upstream", flows.UPSTREAM)


@action("command", "restart_federation_link")
def restart_federation_link(operator):
    for link in operator.installation.federation_links():
        operator.run("restart_federation_link", link["id"])


@action("command", "set_parameter", "delete_shovel", "clear_parameter", lasts=3)
def second_shovel(operator):
    """It competes with the first one, and has the same destination."""
    name, definition = operator.unique(), flows.definitions(operator.installation.remote[0])[-1][-1]
    if operator.define(name, "set_parameter", "shovel", name, definition):
        operator.pause()
        operator.undefine(name, *operator.random.choice((("delete_shovel", name), ("clear_parameter", "shovel", name))))
