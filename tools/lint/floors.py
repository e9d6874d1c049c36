"""The layers of docs/architecture.md and the pure folders, as data for the lint rules.

A folder or file belongs to the longest entry that is a prefix of its path.
"""

_LOGIC = ["base", "raft", "queue", "amqp"]
_NODE = _LOGIC + ["proto", "net", "replication", "replication/log", "cluster"]
_ALL = _NODE + ["broker", "links", "federation", "shovel", "management", "server", "cli"]

# Folder -> the other folders whose headers it may include. The lowest layer is first.
MAY_INCLUDE = {
    "base": [],
    "proto": ["base"],
    "net": ["base"],
    "raft": ["base"],
    "queue": ["base"],
    "amqp": ["base"],
    "replication/log": ["base", "raft"],
    "replication": ["base", "proto", "raft", "queue", "replication/log"],
    "cluster": _LOGIC + ["proto", "replication", "replication/log"],
    "broker": _NODE,
    "links": _NODE + ["broker"],
    "federation": _NODE + ["broker", "links"],
    "shovel": _NODE + ["broker", "links"],
    "management": _NODE + ["broker", "links", "federation", "shovel"],
    "server": _NODE + ["broker", "links", "federation", "shovel", "management"],
    "cli": ["base", "proto", "amqp", "net"],
    "chaos": _ALL + ["tests"],
    "bench": _ALL + ["chaos", "tests"],
    "tests": _ALL + ["chaos"],
    "cmake": _ALL,
    "examples": _LOGIC + ["replication", "replication/log"],
}

# (folder, included folder): allowed includes that cause cycles. Never add an entry: move the code that both
# folders need to a lower folder. Lint reports entries that are no longer needed.
CYCLES_LEFT = [
    ("chaos/sim/faults", "chaos/sim"),
    ("chaos/sim/oracles", "chaos/sim"),
]

# Folders without code of the broker. The rule `planted` does not apply to them.
TOOLS = ["bench", "chaos", "examples", "tests"]

# The tests of every folder may include headers from this folder.
TEST_SUPPORT = "tests/support"

# Deterministic state machines: no clock, thread, random source, file, socket, logger (rule purity).
PURE = [
    "raft",
    "queue",
    "replication/liveness",
    "replication/protocol",
    "replication/session",
    "replication/transport/connect_schedule.h",
    "replication/transport/connect_schedule.cc",
    "cluster/catalog",
    "cluster/formation",
    "cluster/partitions",
    "broker/routing",
    "broker/topology",
    "broker/access",
    "broker/consuming",
    "broker/publishing",
    "broker/protocol",
]

# More than 500 lines in a file are an error in these folders, and a warning in all others.
SHORT_FILES = ["raft"]


def owner(path, folders):
    """Returns the longest of `folders` that contains `path`; None if there is none."""
    holders = [f for f in folders if path == f or path.startswith(f + "/")]
    return max(holders, key=len, default=None)
