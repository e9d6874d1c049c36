"""Finds the RabbitMQ that tests and comparisons run."""

import dataclasses
import functools
import os
import pathlib
import shutil
import sys

# Where `./dev setup rabbitmq` installs it: from conda-forge, or else from Debian.
_HOMES = (pathlib.Path(__file__).resolve().parents[2] / "build" / "rabbitmq", pathlib.Path("/usr/lib/rabbitmq"))


class NotInstalled(Exception):
    """The text says what to do."""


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


@functools.cache
def find():
    """Returns the installation that RABBITMQ_HOME names: a conda environment, or an unpacked release. Without the
    variable, returns the one of `./dev setup rabbitmq`. Prints its version once. Raises NotInstalled."""
    named = os.environ.get("RABBITMQ_HOME")
    for home in [pathlib.Path(named).resolve()] if named else _HOMES:
        servers = [*home.glob("plugins/rabbit-[0-9]*"), *sorted(home.glob("lib/*/plugins/rabbit-[0-9]*"), reverse=True)]
        servers = [server for server in servers if (server.parents[1] / "sbin" / "rabbitmq-server").exists()]
        epmd = shutil.which("epmd", path=_search_path(home))
        if servers and epmd:
            version = servers[0].name.removeprefix("rabbit-").removesuffix(".ez")
            print(f"RabbitMQ {version} in {home}", file=sys.stderr, flush=True)
            return Installation(home, servers[0].parents[1] / "sbin", epmd, version)
    if named:
        raise NotInstalled(f"RABBITMQ_HOME is {named}, but there is no RabbitMQ, or Erlang is not in PATH")
    raise NotInstalled("RabbitMQ is not installed: run ./dev setup rabbitmq, or set RABBITMQ_HOME")
