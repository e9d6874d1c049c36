"""The layers of docs/architecture.md and the pure folders, as data for the lint rules.

A folder or file belongs to the longest entry that is a prefix of its path.
"""

_LOGIC = ["base", "raft", "queue", "amqp", "formats/amqp10", "formats/stream"]
_NODE = _LOGIC + ["proto", "net", "replication", "replication/log", "standby", "cluster"]
_LINKED = _NODE + ["broker", "auth", "links", "federation", "shovel"]
_ALL = _LINKED + ["protocols", "operations", "management", "server", "cli/backup", "cli"]

# Folder -> the other folders whose headers it may include. The lowest layer is first.
MAY_INCLUDE = {
    "base": [],
    "proto": ["base"],
    "net": ["base"],
    "raft": ["base"],
    "queue": ["base"],
    "amqp": ["base"],
    "formats/amqp10": ["base", "amqp"],
    "formats/stream": ["base", "amqp"],
    "replication/log": ["base", "raft"],
    "replication": ["base", "proto", "raft", "queue", "replication/log"],
    "standby": ["base", "raft", "queue", "replication"],
    "cluster": _LOGIC + ["proto", "replication", "replication/log"],
    "broker": _NODE,
    "auth": _NODE + ["broker"],
    "protocols": _NODE + ["broker"],
    "links": _NODE + ["broker", "protocols"],
    "federation": _NODE + ["broker", "protocols", "links"],
    "shovel": _NODE + ["broker", "protocols", "links"],
    "operations": _LINKED,
    "management": _LINKED + ["operations"],
    "server": _LINKED + ["protocols", "operations", "management"],
    "cli/backup": _NODE + ["broker"],
    "cli": ["base", "proto", "amqp", "net", "replication/log", "cluster", "cli/backup", "formats/stream", "protocols"],
    "chaos": _ALL + ["tests"],
    "bench": _ALL + ["chaos", "tests"],
    "tests": _ALL + ["chaos"],
    "tools/cmake": _ALL,
    "replication/examples": _LOGIC + ["replication", "replication/log"],
}

_NO_PROTOCOL = (["protocols", "amqp/methods.h", "amqp/frame.h"], "use the classes of broker/clients/")
_NO_HTTP_API = (["management"], "move the code that both need to operations/")

# Folder -> (folders and headers that it must not include, what to do instead). Rule interfaces.
MUST_NOT_INCLUDE = {
    "broker": _NO_PROTOCOL,
    "operations": _NO_PROTOCOL,
    "management": _NO_PROTOCOL,
    "server/admin": _NO_HTTP_API,
    "server/monitoring": _NO_HTTP_API,
}

# The code that may look up permissions and verify passwords in the catalog. Rule permissions.
MAY_READ_PERMISSIONS = [
    "broker/access",  # The only code that decides with them.
    # Code that stores them.
    "cluster/access",
    "cluster/catalog",
    "broker/topology",
    # Code that lists or edits them.
    "cluster/definitions",
    "broker/events/catalog_events.cc",
    "operations/definitions/catalog_differences.cc",
    "operations/backup/restore_additions.cc",  # Names those that a restore leaves out.
    "management/routes/permissions.cc",
    "management/routes/users.cc",
    "chaos/broker/limited_user.cc",  # Edits them, and reads them back.
    "chaos/standby/definitions.cc",  # Compares those of two sites.
]

# (folders, a pattern for names that they must not contain, what to do instead). Rule names.
MUST_NOT_NAME = [
    (["replication/host", "replication/log"],
     r"\bGroupKind(?:::k\w+|\s*[({]\s*\d+)|\bk(?:Catalog|Queue|Stream)(?:Copy)?Kind\b",
     "the library must not ask which kind a group has; add a field to GroupTraits"),
    (["protocols"], r"\bAccessCache\b|\bRight::", "a protocol decides no permissions; use QueueAccess or the Declarer"),
    (["management", "server/admin"], r"\bis_stream\b", "use StoredMessages, or ask for the trait that you need"),
]

# Elsewhere, is_stream may appear only so often.
STREAM_FOLDERS = ["cluster/catalog", "broker/streams", "operations/streams", "protocols/stream", "formats/stream",
                  "chaos/streams"]
IS_STREAM_USES_MAX = 10

# The classes with more than 30 data members, and their files. At most three. Rule members.
LARGE_CLASSES = {
    "FlowFollower": "broker/standby/follower/flow_follower.h",
    "MoveLink": "federation/move_link.h",
    "RunningServer": "server/node/running_server.h",  # It owns all parts of a node.
}

# Headers and functions of the product that only tests use. Never add an entry. Rule unused.
ONLY_IN_TESTS = [
    # Parts of the libraries that applications can use.
    "amqp/client/co.h:PublishConfirmed",
    "amqp/client/co.h:Writable",
    "amqp/methods.h:HasContent",
    "amqp/methods.h:MethodName",
    "formats/amqp10/writer.h:Char",
    "formats/stream/chunk.h:ParseChunk",
    "raft/core/core.h:TakeNotes",
    "replication/session/queue_entry.h:AllContents",
    "replication/transport/in_process.h",
    "replication/transport/in_process.h:PumpAll",
    # They only return private state.
    "base/bytes_pool.h:GetThreadStats",
    "base/logging/spdlog_sink.h:FailedWrites",
    "broker/limits/connection_counts.h:OfUser",
    "protocols/socket_client.h:output_bytes",
    "raft/core/log.h:Epoch",
    "replication/log/wal/segment_files.h:files_in_use",
    "replication/session/queue_replica.h:entries_not_understood",
]

# (folder, included folder): allowed includes that cause cycles. Never add an entry: move the code that both
# folders need to a lower folder. Lint reports entries that are no longer needed.
CYCLES_LEFT = [
    ("chaos/sim/faults", "chaos/sim"),
    ("chaos/sim/oracles", "chaos/sim"),
]

# Folders without code of the broker. The rule `planted` does not apply to them.
TOOLS = ["bench", "chaos", "replication/examples", "tests"]

# The tests of every folder may include headers from this folder.
TEST_SUPPORT = "tests/support"

# Tests and the folders named testing may include the clients in this folder.
TEST_CLIENTS = "protocols/amqp091/testing"

# Deterministic state machines: no clock, thread, random source, file, socket, logger (rule purity).
PURE = [
    "raft",
    "queue",
    "formats/amqp10",
    "formats/stream",
    "replication/liveness",
    "replication/protocol",
    "replication/session",
    "replication/transport/connect_schedule.h",
    "replication/transport/connect_schedule.cc",
    "standby",
    "cluster/catalog",
    "cluster/formation",
    "cluster/partitions",
    "broker/routing",
    "broker/topology",
    "broker/access",
    "broker/consuming",
    "broker/publishing",
    "broker/messages",
    "broker/standby/roles.h",
    "broker/standby/roles.cc",
    "broker/streams/machine.h",
    "broker/streams/machine.cc",
    "protocols",
]

# More than 500 lines in a file are an error in these folders, and a warning in all others.
SHORT_FILES = ["raft"]


def owner(path, folders):
    """Returns the longest of `folders` that contains `path`; None if there is none."""
    holders = [f for f in folders if path == f or path.startswith(f + "/")]
    return max(holders, key=len, default=None)
