"""Starts, measures and ends processes."""

import contextlib
import os
import signal
import subprocess
import time

_TICKS = os.sysconf("SC_CLK_TCK")
_PAGE = os.sysconf("SC_PAGE_SIZE")
_FREEZE_SECONDS_MAX = 60
_running = set()


def _stat(pid):
    """Returns the fields after the name in /proc/PID/stat; None if the process has ended."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            return file.read().rsplit(b")", 1)[1].split()
    except (FileNotFoundError, ProcessLookupError):
        return None


def _is_stopped(pid):
    """Returns whether each thread of the process has stopped or ended."""
    try:
        threads = [_stat(f"{pid}/task/{thread}") for thread in os.listdir(f"/proc/{pid}/task")]
    except (FileNotFoundError, ProcessLookupError):
        return True
    return all(fields is None or fields[0] in b"TtZX" for fields in threads)


class Group:
    """A command with all processes that it starts, in a separate session. Their output is appended to `log`."""

    def __init__(self, command, env=None, log=os.devnull):
        with open(log, "ab") as output:
            self.process = subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            start_new_session=True)
        _running.add(self)

    def _stats(self):
        """Returns {pid: fields} for the running processes of the session."""
        found = {}
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError):
                if os.getsid(pid) == self.process.pid and (fields := _stat(pid)) and fields[0] != b"Z":
                    found[pid] = fields
        return found

    def pids(self):
        return list(self._stats())

    def cpu_seconds(self):
        """Returns the CPU time of all processes, including those that have ended and were waited for."""
        return sum(int(field) for fields in self._stats().values() for field in fields[11:15]) / _TICKS

    def resident_bytes(self):
        total = 0
        for pid in self.pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                with open(f"/proc/{pid}/statm", encoding="ascii") as file:
                    total += int(file.read().split()[1]) * _PAGE
        return total

    def freeze(self):
        """Returns when all threads have stopped. On a busy machine, they run for a while after the signal."""
        deadline = time.monotonic() + _FREEZE_SECONDS_MAX
        self.signal(signal.SIGSTOP)
        while running := [pid for pid in self.pids() if not _is_stopped(pid)]:
            assert time.monotonic() < deadline, f"the processes {running} have not stopped after SIGSTOP"
            time.sleep(0.005)
            self.signal(signal.SIGSTOP)  # For processes that have just started.

    def thaw(self):
        self.signal(signal.SIGCONT)

    def alive(self):
        return self.process.poll() is None

    def signal(self, number):
        for pid in self.pids():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def kill(self):
        self.process.kill()
        while self.pids():  # Repeated, because a process may have started another one in the meantime.
            self.signal(signal.SIGKILL)
            time.sleep(0.002)
        self.process.wait()
        _running.discard(self)

    def stop(self, seconds=10):
        """Sends SIGTERM, and kills the processes that remain after `seconds`. Returns whether none had remained."""
        self.thaw()
        self.signal(signal.SIGTERM)
        deadline = time.monotonic() + seconds
        while (remains := self.alive() or self.pids()) and time.monotonic() < deadline:
            time.sleep(0.01)
        self.kill()
        return not remains


def kill_all():
    """Kills the groups that were not stopped. Ctrl-C does not reach them."""
    for group in list(_running):
        group.kill()
