"""Containers on separate hosts: podman runs each in a network namespace of chaos/hosts/network.py."""

import pathlib
import subprocess

from tests.harness import http_client


def podman(*words, check=True, seconds=120):
    """Returns the output of a podman command."""
    done = subprocess.run(["podman", *map(str, words)], capture_output=True, text=True, timeout=seconds, check=False)
    if check and done.returncode != 0:
        raise AssertionError(f"podman {' '.join(map(str, words))}: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


class Container:
    """A container and its host. `neighbours` lists all containers that can find each other by their `names`."""

    def __init__(self, name, names, network, host, folder, neighbours):
        self.name, self.names = name, names
        self.address, self._namespace = network.address(host), network.namespace(host)
        self.folder = pathlib.Path(folder, name)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.runs = False
        self._neighbours = neighbours
        self._container = f"warren-deploy-{name}"
        neighbours.append(self)

    def _write_hosts(self):
        """Writes the names of this host and of all running neighbours. Overwrites the existing file, because the
        container has mounted it."""
        lines = [f"127.0.0.1\tlocalhost\n{self.address}\t{' '.join(self.names)}\n"]
        lines += [f"{other.address}\t{' '.join(other.names)}\n" for other in self._neighbours
                  if other is not self and other.runs]
        with open(self.folder / "hosts", "w", encoding="ascii") as file:
            file.write("".join(lines))

    def _tell_neighbours(self):
        for each in self._neighbours:
            each._write_hosts()  # pylint: disable=protected-access

    def run(self, image, options, command=()):
        """Starts the container with more options of `podman run`."""
        self.runs = True
        self._tell_neighbours()
        (self.folder / "nsswitch.conf").write_text("passwd: files\nhosts: files\n")
        podman("run", "--detach", "--name", self._container, "--network", f"ns:{self._namespace}", "--no-hosts",
               "--volume", f"{self.folder}/hosts:/etc/hosts:ro",
               "--volume", f"{self.folder}/nsswitch.conf:/etc/nsswitch.conf:ro", *options, image, *command)

    def execute(self, *words, seconds=60):
        return podman("exec", self._container, *words, seconds=seconds + 10)

    def succeeds(self, *words):
        """Returns whether a command in the container ends with 0."""
        done = subprocess.run(["podman", "exec", self._container, *words], capture_output=True, timeout=60, check=False)
        return done.returncode == 0

    def read_page(self, port, path):
        answer = http_client.request(port, path, host=self.address, seconds=5)
        assert answer.status == 200, f"{path}: {answer.status}"
        return answer.body.decode()

    def stop(self, grace):
        """Sends SIGTERM, and after `grace` seconds SIGKILL."""
        podman("stop", "--time", grace, self._container, seconds=grace + 30)
        self._remove()

    def kill(self):
        """Ends the container immediately, like a power failure of its host."""
        podman("kill", self._container)
        self._remove()

    def _remove(self):
        podman("rm", "--force", "--time", 0, self._container)
        self.runs = False
        self._tell_neighbours()

    def log(self, lines=40):
        done = subprocess.run(["podman", "logs", "--tail", str(lines), self._container], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        return done.stdout

    def close(self):
        podman("rm", "--force", "--time", 0, self._container, check=False)
