"""Builds replication/examples/embed with the installed package, and runs it as three processes. Kills one after another, and
checks that no confirmed message is lost."""

from replication.examples.tests.cluster import NODES, Cluster
from replication.examples.tests.package import installed_package, run


def link_with_pkg_config(package, program):
    """Links the example's object file with the libraries that pkg-config names."""
    (folder,) = package.prefix.glob("lib/**/pkgconfig")
    modules = ("warren-replication", "warren-transport_grpc")
    required = run("pkg-config", "--print-requires", *modules, PKG_CONFIG_PATH=str(folder))
    assert "warren-" not in required, f"nested modules make pkgconf 1.8 very slow: {required}"
    flags = run("pkg-config", "--cflags", "--libs", *modules, PKG_CONFIG_PATH=str(folder)).split()
    (compiled,) = program.parent.glob("CMakeFiles/embed.dir/*.o")
    run("c++", "-o", f"{program}-pkg-config", compiled, "-Wl,--start-group", *flags, "-Wl,--end-group")


def try_broker(start):
    """Checks that no message is lost while each node fails once. `start(node)` starts a node."""
    nodes = {node: start(node) for node in NODES}
    _, two, three = nodes.values()

    # "ok" means that a majority has created the queue. Nodes that have just started may not be connected
    # yet. Declaring the queue on each node ensures that all have a replica before one of them is killed.
    for node in nodes.values():
        node.expect("declare orders", "ok")
    two.expect("get orders", "empty")
    for number in range(1, 31):
        nodes[1 + number % 3].expect(f"publish orders message {number}", "ok")
    three.expect("get orders", "ok message 1")

    # Each node fails once, so the queue's leader fails, too. All confirmed messages must remain, in their
    # order.
    published, taken = 30, 1
    for victim in NODES:
        nodes[victim].kill()
        left, right = (nodes[node] for node in NODES if node != victim)
        for _ in range(5):
            published += 1
            left.expect(f"publish orders message {published}", "ok")
        for _ in range(5):
            taken += 1
            right.expect("get orders", f"ok message {taken}")
        nodes[victim] = start(victim)
        taken += 1
        nodes[victim].expect("get orders", f"ok message {taken}")

    while taken < published:
        taken += 1
        nodes[1].expect("get orders", f"ok message {taken}")
    nodes[2].expect("get orders", "empty")

    nodes[1].expect("delete orders", "ok")
    nodes[2].expect("get orders", "error: the answer was lost")
    answer = nodes[3].ask("declare orders")  # A deleted name cannot be declared again.
    assert answer.startswith("error: FAILED_PRECONDITION"), answer
    for node in nodes.values():
        node.finish()


def main():
    with installed_package() as package:
        program = package.build_example("embed")
        link_with_pkg_config(package, program)
        with Cluster(program) as cluster:
            try_broker(lambda node: cluster.start(node).ready())
    print("embed: nothing was lost")


if __name__ == "__main__":
    main()
