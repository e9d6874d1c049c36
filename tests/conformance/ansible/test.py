"""Runs playbook.yaml with the collection community.rabbitmq. Starts a node of its own."""

import os
import pathlib
import re
import subprocess

from tests.conformance import checks
from tests.conformance.checks import Skip, check, expect
from tests.harness import programs
from tests.harness.definitions import ADMIN
from tests.harness.warren import Node

HERE = pathlib.Path(__file__).parent


def play(node, state):
    """Returns the names of the tasks that have changed something, and those of all tasks."""
    variables = {"state": state, "port": node.management_port, "user": ADMIN[0], "password": ADMIN[1]}
    done = subprocess.run(
        ["/usr/bin/ansible-playbook", "-i", "localhost,", "-c", "local", HERE / "playbook.yaml",
         *(f"--extra-vars={name}={value}" for name, value in variables.items())],
        text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
        env=os.environ | {"PATH": f"{os.environ['WARREN_BIN']}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8",
                          "WARRENCTL_NODE": node.data, "ANSIBLE_HOME": str(node.folder / "ansible"),
                          "ANSIBLE_PIPELINING": "true", "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3"})
    if done.returncode != 0:
        raise AssertionError(done.stdout[-3000:])
    results = re.findall(r"^TASK \[(.*)\] \*+\n(ok|changed)", done.stdout, re.MULTILINE)
    return [name for name, result in results if result == "changed"], [name for name, _ in results]


@check
def a_playbook_changes_everything_once_and_removes_it_again():
    if "WARREN_BIN" not in os.environ:
        raise Skip("it needs rabbitmqctl of the server")
    programs.use(os.environ["WARREN_BIN"])
    with Node(management=True) as node:
        before = node.api("GET", "/definitions")
        expect(*play(node, "present"))
        expect(node.api("GET", "/queues/shop/orders")[1]["policy"], "short")
        expect(play(node, "present")[0], [])
        expect(*play(node, "absent"))
        expect(node.api("GET", "/definitions"), before)


checks.main(seconds=400)
