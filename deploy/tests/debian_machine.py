"""A new Debian system in a folder, with its own processes, network and service manager."""

import pathlib
import re
import shutil
import subprocess
import tempfile

from deploy.tests.machine import debian, run

_UNIT = pathlib.Path(__file__).resolve().parents[1] / "debian" / "warren.service"


def _expanded(names):
    """Returns system calls. `names` can also contain groups of systemd, such as @clock."""
    calls = set()
    for name in names:
        if name.startswith("@"):
            lines = run("systemd-analyze", "--no-pager", "syscall-filter", name).splitlines()[1:]
            calls |= _expanded([line.strip() for line in lines if line.strip() and not line.strip().startswith("#")])
        else:
            calls.add(name)
    return calls


def _permitted_system_calls():
    """Returns the system calls that the unit of the service permits."""
    permitted = {"execve"}  # systemd also permits what starts the program.
    for exceptions, names in re.findall(r"^SystemCallFilter=(~?)(.*)$", _UNIT.read_text(), re.MULTILINE):
        permitted = permitted - _expanded(names.split()) if exceptions else permitted | _expanded(names.split())
    return permitted


class DebianMachine:
    """A context manager. Leaving the `with` block ends all processes of the machine."""

    def __init__(self, options):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="warren-debian-"))
        self._options, self._first = options, None

    def __enter__(self):
        run("tar", "--extract", "--file", debian(self._options.folder, self._options.packages), "--directory", self.root)
        for name in ("systemctl", "journalctl"):
            shutil.copy(pathlib.Path(__file__).with_name("systemctl"), self.root / "usr/bin" / name)
        if shutil.which("systemd-analyze"):
            (self.root / "etc/warren-system-calls").write_text("\n".join(_permitted_system_calls()))
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        (self.root / "run/systemd/system").mkdir(parents=True)  # Scripts of packages look for it.
        # The first process keeps the namespaces until its input ends.
        self._first = subprocess.Popen(
            ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--", "sh", "-c",
             f"mount -t proc proc {self.root}/proc && ip link set lo up && echo && read _"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._first.stdout.readline()
        return self

    def __exit__(self, *_):
        self._first.communicate()
        shutil.rmtree(self.root, ignore_errors=True)

    def run(self, *words, **choices):
        """Returns the output of a command."""
        inside = pathlib.Path(f"/proc/{self._first.pid}/task/{self._first.pid}/children").read_text().split()[0]
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8",
                       "DEBIAN_FRONTEND": "noninteractive"}
        return run("nsenter", "--target", inside, "--net", "--mount", "--pid", "--", "chroot", self.root, *words,
                   env=environment, **{"stdin": subprocess.DEVNULL} | choices)

    def shell(self, line, answer=""):
        """Returns the output of a command line. `answer` is typed when the command asks."""
        return self.run("bash", "-c", line, stdin=None, input=answer)

    def notifications(self):
        """Returns the notifications that the service has sent to the service manager."""
        file = self.root / "run/warren-service/notifications"
        return file.read_text().split() if file.exists() else []

    def journal(self):
        file = self.root / "var/log/warren-journal"  # The service creates it at its first start.
        return file.read_text(errors="replace") if file.exists() else ""
