"""Runs warren-perf, and measures the CPU time of the broker."""

import json
import subprocess
import threading

from tests.harness import programs


class Failed(Exception):
    """A run of the load tool failed. The text contains the reason."""


def _output(command, timeout):
    command = [str(word) for word in command]
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=timeout, check=False)
    except subprocess.TimeoutExpired as late:
        raise Failed(f"not done after {timeout} s: {' '.join(command)}") from late
    if done.returncode != 0:
        raise Failed(f"{' '.join(command)}\n{done.stderr.strip()}")
    return done.stdout


class LoadTool:
    def __init__(self):
        self.program = programs.path("warren-perf")

    def run(self, arguments, timeout):
        """Returns the summary of one run, parsed from warren-perf's JSON."""
        return json.loads(_output([self.program, "--quiet", "--json-output", "-", *arguments], timeout))

    def run_during(self, arguments, action):
        """Calls action() when a run has begun, and then ends the run. Returns its summary."""
        command = [str(word) for word in (self.program, "--json-output", "-", "-i", 0.5, *arguments)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            try:
                first = process.stderr.readline()
                action()
            finally:
                process.terminate()
                output, errors = process.communicate()
        if process.returncode != 0:
            raise Failed(f"{' '.join(command)}\n{first}{errors.strip()}")
        return json.loads(output)

    def run_librabbitmq(self, arguments, timeout):
        """Returns the figures of one run of the load tool that uses RabbitMQ's C client."""
        lines = _output([programs.path("warren-librabbitmq-perf"), *arguments], timeout).splitlines()
        return {name: (float(value), unit) for name, value, unit in map(str.split, lines)}

    def hold_idle(self, uri, count, seconds, *arguments):
        """Opens idle connections. Returns an IdleConnections object, to be used in a with
        statement."""
        return IdleConnections(self.program, uri, count, seconds, arguments)


class IdleConnections:
    """A load tool that keeps connections open during the with statement."""

    def __init__(self, program, uri, count, seconds, arguments):
        self._command = [program, "-h", uri, "-x", "0", "-y", "0", "--idle-connections", str(count),
                         "-z", str(seconds), "--quiet", *arguments]
        self._process = None

    def __enter__(self):
        self._process = subprocess.Popen(self._command, stdout=subprocess.PIPE,
                                         stderr=subprocess.STDOUT, text=True)
        giving_up = threading.Timer(120, self._process.kill)
        giving_up.start()
        line = self._process.stdout.readline()
        giving_up.cancel()
        if "idle connections are open" not in line:
            self._end()
            raise Failed(f"{' '.join(self._command)}\n{line.strip()}")
        return self

    def __exit__(self, *_):
        self._end()

    def _end(self):
        self._process.terminate()
        try:
            self._process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        self._process.stdout.close()
