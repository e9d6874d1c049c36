"""Finds and starts the RabbitMQ of tests and comparisons."""

import dataclasses
import functools
import os
import pathlib
import shutil
import subprocess
import sys

from tests.harness.broker import Broker
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.programs import ROOT, Missing
from tests.harness.waiting import TIMEOUT

# Where `./dev setup rabbitmq` installs it: from conda-forge, or else from Debian.
_HOMES = (ROOT / "build" / "rabbitmq", pathlib.Path("/usr/lib/rabbitmq"))


@dataclasses.dataclass(frozen=True)
class Installation:
    home: pathlib.Path
    scripts: pathlib.Path  # The server's own scripts. Those in PATH are wrappers for the system's service.
    epmd: str
    version: str

    def environment(self, folder, node):
        """Returns the variables for the scripts of the Erlang node `node`, which keeps all its files in `folder`:
        rabbitmq.conf, the list of enabled `plugins`, `data`, `log`, and the Erlang cookie."""
        folder = pathlib.Path(folder)
        return {
            "PATH": _search_path(self.home), "LANG": "C.UTF-8", "HOME": str(folder),
            "RABBITMQ_HOME": str(self.home), "RABBITMQ_NODENAME": node,
            "RABBITMQ_MNESIA_BASE": str(folder / "data"), "RABBITMQ_LOG_BASE": str(folder / "log"),
            "RABBITMQ_PID_FILE": str(folder / "pid"), "RABBITMQ_CONFIG_FILE": str(folder / "rabbitmq.conf"),
            "RABBITMQ_CONF_ENV_FILE": str(folder / "none"), "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"),
        }


def _search_path(home):
    """A conda environment contains its own Erlang."""
    return f"{home / 'bin'}{os.pathsep}{os.environ['PATH']}"


def _installed_in(homes):
    for home in homes:
        servers = [*home.glob("plugins/rabbit-[0-9]*"), *sorted(home.glob("lib/*/plugins/rabbit-[0-9]*"), reverse=True)]
        servers = [server for server in servers if (server.parents[1] / "sbin" / "rabbitmq-server").exists()]
        epmd = shutil.which("epmd", path=_search_path(home))
        if servers and epmd:
            version = servers[0].name.removeprefix("rabbit-").removesuffix(".ez")
            yield Installation(home, servers[0].parents[1] / "sbin", epmd, version)


@functools.cache
def _announce(installation):
    print(f"RabbitMQ {installation.version} in {installation.home}", file=sys.stderr, flush=True)
    return installation


def find(with_mirrors=False):
    """Returns the installation that RABBITMQ_HOME names: a conda environment, or an unpacked release. Without the
    variable, returns the one of `./dev setup rabbitmq`. `with_mirrors` selects the first of them all that has version 3.
    Prints its version once. Raises Missing."""
    named = os.environ.get("RABBITMQ_HOME")
    homes = [pathlib.Path(named).resolve()] if named else []
    for installation in _installed_in([*homes, *_HOMES] if with_mirrors or not named else homes):
        if not with_mirrors or installation.version.startswith("3."):
            return _announce(installation)
    if with_mirrors:
        raise Missing("only RabbitMQ 3 has mirrored queues: install Debian's rabbitmq-server, or set RABBITMQ_HOME")
    if named:
        raise Missing(f"RABBITMQ_HOME is {named}, but there is no RabbitMQ, or Erlang is not in PATH")
    raise Missing("RabbitMQ is not installed: run ./dev setup rabbitmq, or set RABBITMQ_HOME")


class RabbitMq(Broker):
    """A RabbitMQ server. See Broker for the arguments. Servers can form a cluster if they are `beside` the same one,
    which must be started first and closed last."""

    def __init__(self, name="rabbitmq", settings=None, definitions=None, *, plugins=(), beside=None, installation=None,
                 **choices):
        self.installation = installation or find()
        super().__init__(name, settings, definitions, **choices)
        self.member = f"test{self.port}@localhost"
        self._owns_epmd, self._epmd = beside is None, None
        self.environment = self.installation.environment(self.folder, self.member) | {
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}",
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": beside.environment["ERL_EPMD_PORT"] if beside else str(free_port()),
            "HOME": str((beside or self).folder),  # It contains the Erlang cookie.
        }
        plugins = [*plugins, "rabbitmq_management"] if self.management_port else plugins
        if self.stream_port:
            plugins = [*plugins, "rabbitmq_stream_management" if self.management_port else "rabbitmq_stream"]
        (self.folder / "plugins").write_text(f"[{','.join(plugins)}].\n")

    def _run(self, configuration):
        if self._owns_epmd and not self._epmd:  # One that the server started would survive the server.
            self._epmd = Group([self.installation.epmd], env=self.environment)
        (self.folder / "rabbitmq.conf").write_text(configuration)
        return Group([self.installation.scripts / "rabbitmq-server"], env=self.environment, log=self._log)

    def close(self):
        try:
            super().close()
        finally:
            if self._epmd:
                self._epmd.kill()

    def attempt(self, *words, stdin="", program=None):
        return subprocess.run([self.installation.scripts / (program or "rabbitmqctl"), "-n", self.member, "-q", *words],
                              env=self.environment, input=stdin, text=True, capture_output=True, timeout=5 * TIMEOUT,
                              check=False)
