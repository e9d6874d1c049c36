"""Runs the protocol scripts. See README.md; used by ./dev scenarios amqp.

Starts nodes with the settings that the scripts need. With --address, runs only scripts that need no settings. Scripts
with definitions then require that the server has loaded these before (--write-definitions, then --defined).
"""

import argparse
import functools
import json
import pathlib
import struct
import sys
import unittest

from tests.amqp_scenarios import sweep
from tests.harness import runner
from tests.harness.amqp import script as scripts
from tests.harness.amqp.player import Mismatch, Player, Server
from tests.harness.amqp.values import Syntax
from tests.harness.amqp.wire import WireError
from tests.harness.definitions import with_admin
from tests.harness.warren import Node

DEFAULT = pathlib.Path(__file__).resolve().parents[1] / "scenarios" / "amqp"
_SCRIPTS_PER_NODE = 100


def arguments():
    parser = argparse.ArgumentParser(description="Run AMQP protocol scripts.")
    parser.add_argument("paths", nargs="*", type=pathlib.Path, default=[DEFAULT])
    runner.add_options(parser)
    parser.add_argument("--address", help="HOST:PORT of a running server")
    parser.add_argument("--user", default="guest")
    parser.add_argument("--password", default="guest")
    parser.add_argument("--defined", action="store_true",
                        help="the running server has the definitions of --write-definitions")
    parser.add_argument("--has", action="append", default=[], metavar="KEY=VALUE",
                        help="a setting of the running server")
    parser.add_argument("--write-definitions", type=pathlib.Path, metavar="FILE",
                        help="write the definitions that the scripts need, and exit")
    parser.add_argument("--seconds", type=float, default=30, help="timeout for each frame (default: 30)")
    return parser.parse_args()


def gather(paths):
    files = []
    for path in paths:
        files += sorted(path.rglob("*.txt")) if path.is_dir() else [path]
    return [scripts.read(file) for file in files]


def all_definitions(found):
    extra = {}
    for script in found:
        for section, objects in script.definitions.items():
            extra.setdefault(section, []).extend(objects)
    return extra


def play(script, server):
    """Returns None if the script passes, otherwise a description of the failure."""
    player = Player(server)
    try:
        player.play(script)
        return None
    except Mismatch as error:
        return _picture(script, player, f"    expected  {error.expected}\n"
                        f"    seen      {error.seen}")
    except (Syntax, WireError, OSError, ValueError, struct.error) as error:
        return _picture(script, player, f"    {type(error).__name__}: {error}")
    finally:
        player.finish()


def _picture(script, player, what):
    where = f"{script.path}:{player.at.line}: {player.at.text}" if player.at else (
        f"{script.path}: after its end")
    lines = "\n".join(f"      {line[:400]}" for line in list(player.transcript)[-12:])
    return f"    {where}\n{what}\n    the last frames:\n{lines}"


class Check(unittest.TestCase):
    """`find_fault` takes the server of the class, and returns the description of a failure, if there is one."""

    def __init__(self, name, find_fault):
        super().__init__()
        self._name, self._find_fault = name, find_fault

    def id(self):
        return self._name

    def runTest(self):
        if fault := self._find_fault(self.server):
            self.fail(f"\n{fault}")


def script_check(kind, script, options):
    def find_fault(server):
        if script.generation > server.generation:
            raise unittest.SkipTest(f"needs RabbitMQ {script.generation}: {script.reason}")
        if options.address and not script.settings.items() <= dict(pair.split("=", 1) for pair in options.has).items():
            raise unittest.SkipTest("needs settings of its own")
        if options.address and script.definitions and not options.defined:
            raise unittest.SkipTest("needs definitions")
        return play(script, server)

    path = script.path.resolve()
    name = path.relative_to(DEFAULT) if path.is_relative_to(DEFAULT) else path
    return kind(str(name).removesuffix(".txt"), find_fault)


def checks(group, options, with_sweep):
    """Returns the tests of scripts that run one after another with the same server."""
    class WithServer(Check):
        @classmethod
        def setUpClass(cls):
            if options.address:
                host, _, port = options.address.rpartition(":")
                cls.server = Server((host, int(port)), options.user, options.password, options.seconds)
                print(f"played against {cls.server.look()} at {options.address}")
            else:
                node = Node(settings=group[0].settings if group else {}, definitions=all_definitions(group))
                cls.server = cls.enterClassContext(node).server(options.seconds)

    return [script_check(WithServer, script, options) for script in group] + [
        WithServer(f"sweep: {title}", functools.partial(sweep.faults, title)) for title in sweep.STATES if with_sweep]


def main():
    options = arguments()
    found, is_whole = gather(options.paths), options.paths == [DEFAULT]
    if options.write_definitions:
        options.write_definitions.write_text(json.dumps(with_admin(all_definitions(found))))
        return 0
    if options.address:
        return runner.run(checks(found, options, is_whole), jobs=1)
    by_settings = {}
    for script in found:
        by_settings.setdefault(tuple(sorted(script.settings.items())), []).append(script)
    tests = [test for _, group in sorted(by_settings.items()) for at in range(0, len(group), _SCRIPTS_PER_NODE)
             for test in checks(group[at:at + _SCRIPTS_PER_NODE], options, with_sweep=False)]
    return runner.run(checks([], options, is_whole) + tests, options.jobs)


if __name__ == "__main__":
    sys.exit(main())
