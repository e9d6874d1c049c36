"""Starts, measures and ends processes."""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "amqp_scenarios"))
import rabbitmq_installation  # For other modules.
from server import free_port  # Also used by other modules.

_TICKS = os.sysconf("SC_CLK_TCK")
_PAGE = os.sysconf("SC_PAGE_SIZE")


class Missing(Exception):
    """The comparison needs something that is not installed. The text explains what to do."""


def _stat(pid):
    """Returns the fields after the name in /proc/PID/stat; None if the process has ended."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
            return file.read().rsplit(")", 1)[1].split()
    except (FileNotFoundError, ProcessLookupError):
        return None


class Group:
    """A command with all processes that it starts, in a separate session."""

    def __init__(self, command, env=None, log=None):
        self._log = open(log, "ab") if log else subprocess.DEVNULL
        self.process = subprocess.Popen(
            command, env=env, stdin=subprocess.DEVNULL, stdout=self._log, stderr=self._log,
            start_new_session=True)

    def pids(self):
        """Returns the running processes of the session. Child processes of a shell belong to it,
        too."""
        found = []
        for entry in os.listdir("/proc"):
            if not entry.isdigit():
                continue
            fields = _stat(entry)
            if fields and int(fields[3]) == self.process.pid and fields[0] != "Z":
                found.append(int(entry))
        return found

    def cpu_seconds(self):
        """Returns the CPU time of all processes, including those that have ended and were waited
        for."""
        total = 0
        for pid in self.pids():
            fields = _stat(pid)
            if fields:
                total += sum(int(field) for field in fields[11:15])
        return total / _TICKS

    def resident_bytes(self):
        total = 0
        for pid in self.pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                with open(f"/proc/{pid}/statm", encoding="ascii") as file:
                    total += int(file.read().split()[1]) * _PAGE
        return total

    def freeze(self):
        self._signal(signal.SIGSTOP)

    def thaw(self):
        self._signal(signal.SIGCONT)

    def alive(self):
        return self.process.poll() is None

    def _signal(self, number):
        for pid in self.pids():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def stop(self, patience=10):
        """Sends SIGTERM, waits, and then kills the remaining processes."""
        self.thaw()
        self._signal(signal.SIGTERM)
        deadline = time.monotonic() + patience
        while self.pids() and time.monotonic() < deadline:
            self.process.poll()
            time.sleep(0.02)
        deadline = time.monotonic() + 5
        while self.pids() and time.monotonic() < deadline:
            # Repeated, because a process may have started another one in the meantime.
            self._signal(signal.SIGKILL)
            self.process.poll()
            time.sleep(0.01)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(timeout=5)
        if self._log is not subprocess.DEVNULL:
            self._log.close()


def await_amqp(port, group, patience):
    """Waits until the server on the port answers a protocol header. Returns the time in seconds;
    None after a timeout."""
    begin = time.monotonic()
    while time.monotonic() - begin < patience:
        if group is not None and not group.alive():
            return None
        with contextlib.suppress(OSError):
            with socket.create_connection(("127.0.0.1", port), timeout=1) as connection:
                connection.sendall(b"AMQP\x00\x00\x09\x01")
                connection.settimeout(5)
                if connection.recv(1) == b"\x01":
                    return time.monotonic() - begin
        time.sleep(0.001)
    return None
