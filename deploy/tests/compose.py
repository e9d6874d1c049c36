"""Starts the services of a compose file, each on a separate host, as `docker compose up --wait` does."""

import os
import pathlib
import re
import shlex
import subprocess

import yaml

from deploy.tests.containers import Container
from tests.harness.waiting import await_that


def _filled(file, variables):
    """Returns the file with the values of its variables. Uses bash, which has the same syntax: ${VARIABLE:-default}."""
    without_comments = re.sub(r"(?m)^#.*", "", file.read_text(encoding="utf-8"))
    script = f"cat <<__END_OF_FILE__\n{without_comments}\n__END_OF_FILE__\n"
    done = subprocess.run(["bash", "-euc", script], env=variables, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return yaml.safe_load(done.stdout)


class _Service(Container):
    def __init__(self, project, name, description, host):
        self.description = description
        names = [description.get("hostname", name), name]
        super().__init__(name, names, project.network, host, project.folder, project.neighbours)
        self._project = project

    def _options(self):
        words = ["--hostname", self.names[0]]
        environment = self.description.get("environment", {})
        if isinstance(environment, dict):
            environment = [f"{name}={value}" for name, value in environment.items()]
        for each in environment:
            words += ["--env", each]
        for volume in self.description.get("volumes", []):
            source, _, rest = volume.partition(":")
            words += ["--volume", f"{self._project.volume(source)}:{rest}"]
        if self.description.get("read_only"):
            words += ["--read-only", "--read-only-tmpfs=false"]
        if "tmpfs" in self.description:
            words += ["--tmpfs", self.description["tmpfs"]]
        return words

    def start(self, image, command=None):
        given = command or self.description.get("command", [])
        self.run(image, self._options(), shlex.split(given) if isinstance(given, str) else given)

    def await_healthy(self, seconds=60):
        test = self.description["healthcheck"]["test"]
        if isinstance(test, str):
            test = ["CMD-SHELL", test]
        command = ["sh", "-c", test[1]] if test[0] == "CMD-SHELL" else test[1:]
        try:
            await_that(lambda: self.succeeds(*command), f"{self.name} is healthy", seconds)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.log()}") from None


class Project:
    """Services of a compose file, by default all. They run until the `with` block ends."""

    def __init__(self, file, network, folder, variables=None, names=None):
        self._file = pathlib.Path(file)
        self.network, self.folder, self.neighbours = network, pathlib.Path(folder), []
        described = _filled(self._file, {"PATH": os.environ["PATH"], **(variables or {})})["services"]
        self.services = {name: _Service(self, name, described[name], host)
                         for host, name in enumerate(names or described)}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for service in self.services.values():
            service.close()

    def volume(self, source):
        """Returns the folder of a named volume, or the path of a file beside the compose file."""
        if source.startswith((".", "/")):
            return (self._file.parent / source).resolve()
        folder = self.folder / "volumes" / source
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 999, 999)
        return folder
