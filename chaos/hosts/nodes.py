"""Nodes of warrend, each on a separate host."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import itertools
import json
import os
import pathlib
import resource
import shutil
import signal
import struct
import subprocess
import threading
import time

from chaos.hosts import block_device, mqtt, power, stream_protocol, usage
from chaos.hosts.cgroups import Cgroup
from chaos.hosts.member import Group, Member
from tests.harness import certificates, http_client
from tests.harness.amqp.client import Client
from tests.harness.amqp.player import Server

ADMINISTRATOR, PASSWORD = "chaos", "chaos-password"
_FILLER = "filler"  # A file that occupies the rest of a disk.
_DEVICE_SIZE = "8g"  # Of a block device, unless Machine.disk is set.
_COMMANDS_AT_ONCE = 5
_REPLICA_COLUMNS = ("name", "type", "members", "missing_members")
_ERROR_EXIT = 1  # The exit code of a node that has logged an error and stopped.
_CRASHES = (-signal.SIGSEGV, -signal.SIGABRT, -signal.SIGBUS, -signal.SIGILL, -signal.SIGFPE)


@dataclasses.dataclass(frozen=True)
class Machine:
    """Properties of the nodes' hosts that differ from this machine."""

    own_clock: bool = False  # A wall clock that Node.set_clock() sets.
    descriptors: int = None  # Maximum number of open files of a process.
    disk: str = None  # Size of a separate disk for each node, such as "200m".
    faulty_disk: bool = False  # A disk for Node.lose_unsynced() and Node.set_disk().
    limited_cpu: bool = False  # A control group in Node.cgroups["cpu"].
    limited_disk: bool = False  # A block device and a control group for Node.limited_disk().
    names: bool = False  # The nodes know each other by DNS names.
    is_slow: bool = False  # Conditions can delay the answers of a healthy node by seconds.
    tls: bool = False  # Each node has a certificate for its connections to the others.

    @property
    def controllers(self):
        return ["cpu"] * self.limited_cpu + ["io"] * self.limited_disk


class Node(Member):
    """One host with its node: the process, its files, and its state as clients and operators see it."""

    def __init__(self, folder, number, network, programs, settings, machine, cgroups=None):
        """`cgroups` maps controllers to the control groups of the cluster."""
        super().__init__(f"n{number}")
        self.number, self.member = number, f"warren@{self.name}"
        self.cgroups = {controller: group.child(self.name) for controller, group in (cgroups or {}).items()}
        self.address = network.address(number)
        self._programs = programs
        self._machine = machine
        self._prefix = network.inside(number)
        self._box = pathlib.Path(folder) / self.name
        self._box.mkdir()
        self._data = self._box / "data"
        if machine.limited_disk:
            self._data.mkdir()
            block_device.mount(self._box / "image", self._data, machine.disk or _DEVICE_SIZE)
        elif machine.disk:
            self._data.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={machine.disk}", self.name, self._data],
                           check=True)
        self._log = self._box / "log"
        self._clock = self._box / "clock"
        self.set_clock(0)
        self._disk = self._box / "disk"  # Undo logs of unsynced writes; see disk_faults.cc.
        self._process = None
        self._may_fail = False  # Its disk has failed since its last start.
        self._disk_fails = False
        self._has_crashed = False
        self.has_damaged_files = False  # A fault has changed them. The node may find that long after its start.
        if machine.faulty_disk:
            self._disk.mkdir()
            self.set_disk()
        lines = "".join(f"{key} = {value}\n" for key, value in {
            "data_dir": self._data,
            "node_name": self.name,
            "listeners.tcp.default": f"{self.address}:5672",
            **({"stream.listeners.tcp.1": f"{self.address}:{stream_protocol.PORT}"}
               if stream_protocol.PLUGIN in settings else {}),
            **({"mqtt.listeners.tcp.1": f"{self.address}:{mqtt.PORT}"} if mqtt.PLUGIN in settings else {}),
            "prometheus.tcp.ip": self.address,
            **({"management.tcp.ip": self.address} if network.has_proxies else {}),
            "warren.cluster.listener": f"{self.address}:25672",
            "warren.cluster.address": f"{network.peer_address(number)}:25672",
            "warren.cluster.secret": "chaos-secret-of-the-nodes",
            "default_user": ADMINISTRATOR,
            "default_pass": PASSWORD,
            "disk_free_limit.absolute": "1MB",
            "log.console.formatter": "json",
            **(certificates.issue(folder, self.name, key=certificates.RSA).settings("warren.cluster")
               if machine.tls else {}),
            **settings,
        }.items())
        (self._box / "warren.conf").write_text(lines)
        if network.has_proxies:
            network.watch(number, lambda: self._process.pid)

    @property
    def server(self):
        return Server((self.address, 5672), ADMINISTRATOR, PASSWORD, seconds=5)

    def client(self):
        return Client(self.server)

    def start(self, after_refusal=False):
        """`after_refusal`: the node has ended by itself, as it should, so this does not count as a crash."""
        if self._process is not None and (not after_refusal or self._process.poll() in _CRASHES):
            self.crashed()
        self._is_frozen, self._has_served, self._is_stopping, self._may_fail = False, False, False, self._disk_fails
        machine = ["setpriv", "--pdeathsig", "KILL"]  # Nodes end with this program, however it ends.
        if self._machine.descriptors:
            machine += ["prlimit", f"--nofile={self._machine.descriptors}"]
        for group in self.cgroups.values():
            machine += group.inside()
        preloaded = []
        if self._machine.own_clock:
            preloaded.append("warren-wall-clock.so")
        if self._machine.faulty_disk:
            preloaded.append("warren-disk-faults.so")
        if preloaded:
            # Otherwise the allocator of AddressSanitizer reads the preloaded clock, whose first use calls that allocator.
            sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":allocator_release_to_os_interval_ms=-1"
            machine += ["env", "LD_PRELOAD=" + ":".join(map(self._library, preloaded)), f"ASAN_OPTIONS={sanitizer}",
                        f"CHAOS_WALL_CLOCK={self._clock}", f"CHAOS_DISK={self._disk}",
                        f"CHAOS_DISK_DATA={self._data.resolve()}"]
        with open(self._log, "ab") as log:
            self._process = subprocess.Popen(
                [*self._prefix, *machine, self._programs / "warrend", "--config",
                 self._box / "warren.conf"],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=log)

    def _library(self, name):
        """Returns the path of a library that is built with the programs, or installed with this program."""
        built = self._programs / name
        return str(built if built.exists() else pathlib.Path(__file__).resolve().with_name(name))

    def set_clock(self, seconds_ahead):
        """Sets the node's wall clock, relative to the real time. Requires Machine.own_clock."""
        with open(self._clock, "r+b" if self._clock.exists() else "wb") as clock:
            clock.write(struct.pack("=q", seconds_ahead))

    def set_disk(self, delay=0, fails=False):
        """Makes each sync take `delay` seconds longer, or fail. Requires Machine.faulty_disk."""
        self._disk_fails, self._may_fail = fails, fails or self._may_fail
        control = self._disk / "control"
        with open(control, "r+b" if control.exists() else "wb") as file:
            file.write(struct.pack("=qq", int(delay * 1e6), fails))

    @contextlib.contextmanager
    def limited_disk(self, per_second):
        """While the block runs, the disk serves this many reads and writes, and little is cached. Requires
        Machine.limited_disk."""
        ends, device = threading.Event(), self._data.stat().st_dev

        def drop_cache():
            while not ends.wait(1):
                block_device.drop_cache(self._data)

        self.cgroups["io"].limit_requests(device, per_second)
        dropper = threading.Thread(target=drop_cache, daemon=True)
        dropper.start()
        try:
            yield
        finally:
            ends.set()
            self.cgroups["io"].limit_requests(device, None)
            dropper.join()

    def lose_unsynced(self, random):
        """Removes from the disk of a killed node what was not synced. Returns the number of lost writes."""
        return power.lose_unsynced(self._data, self._disk, random)

    def runs(self):
        return self._process is not None and self._process.poll() is None

    def is_awake(self):
        return self.runs() and not self._is_frozen

    def kill(self):
        """Ends the process at once. Data that was written but not synced remains; see lose_unsynced()."""
        self._process.kill()
        self._process.wait()

    def terminate(self):
        """Asks the process to stop."""
        self._is_stopping = True
        self._process.terminate()

    def lose_data(self):
        for path in self._data.iterdir():  # The folder itself may be a disk of its own.
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()
        for log in self._disk.glob("[0-9]*"):  # New files may get the same inode numbers.
            log.unlink()

    def save_data(self):
        """Copies the data directory of a node that does not run, for restore_data()."""
        shutil.copytree(self._data, self._box / "saved-data", ignore=shutil.ignore_patterns("*.sock"))

    def restore_data(self):
        self.lose_data()
        for path in (self._box / "saved-data").iterdir():
            shutil.move(path, self._data)
        (self._box / "saved-data").rmdir()

    def files(self, which):
        """Returns the files of the "log", of the "store" behind it, of "streams", or "all"."""
        folders = {"log": ["log"], "store": ["store", "streams"], "streams": ["streams"],
                   "all": ["log", "store", "streams"]}[which]
        return sorted(path for folder in folders for path in self._data.glob(f"**/{folder}/**/*")
                      if path.is_file())

    def fill_disk(self, mebibytes=None):
        """Occupies more of the node's own disk; by default, all free space."""
        with open(self._data / _FILLER, "ab") as filler, contextlib.suppress(OSError):
            for _ in itertools.islice(itertools.count(), mebibytes):
                filler.write(bytes(1 << 20))
                filler.flush()

    def empty_lock_file(self):
        """Does what a power loss can do to a file that was never synced."""
        (self._data / "lock").write_bytes(b"")

    def free_disk(self):
        (self._data / _FILLER).unlink(missing_ok=True)

    @contextlib.contextmanager
    def without_descriptors(self):
        """While the block runs, the process gets no new file descriptors. It may stop if its log needs one."""
        pid, could_fail, self._may_fail = self._process.pid, self._may_fail, True
        # Right after a start, the launchers and the loader need descriptors. Only the node itself has several threads.
        deadline = time.monotonic() + 5
        while len(os.listdir(f"/proc/{pid}/task")) == 1 and time.monotonic() < deadline:
            time.sleep(0.01)
        before = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
        lowest_free = min(set(range(len(used) + 1)) - used)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (lowest_free, before[1]))
        try:
            yield
        finally:
            if self.runs():
                resource.prlimit(pid, resource.RLIMIT_NOFILE, before)
                self._may_fail = could_fail or self._disk_fails
            elif self._process.returncode != _ERROR_EXIT:
                self._has_crashed = True

    def freeze(self):
        self._is_frozen = True
        self._process.send_signal(signal.SIGSTOP)

    def thaw(self):
        self._process.send_signal(signal.SIGCONT)
        self._is_frozen = False

    def stop(self):
        """Stops the process with SIGTERM, or with SIGKILL if it is still running after 20 seconds."""
        if self._process is None or self._process.poll() is not None:
            return
        self.thaw()
        self._process.terminate()
        try:
            self._process.wait(20)
        except subprocess.TimeoutExpired:
            self.kill()

    def close(self):
        self.stop()
        if self._machine.disk or self._machine.limited_disk:
            subprocess.run(["umount", "--lazy", self._data], check=False)

    def crashed(self):
        """Returns whether a process of this node has crashed. Signals and failures that tests cause do not count."""
        status = self._process.poll()
        is_excused = status == _ERROR_EXIT and (self._may_fail or self._has_stopped_at_damage())
        if status not in (None, 0, -signal.SIGKILL, -signal.SIGTERM) and not is_excused:
            self._has_crashed = True
        return self._has_crashed

    def _has_stopped_at_damage(self):
        if not self.has_damaged_files:
            return False
        last_run = self._log.read_text(errors="replace").rpartition('"event":"config.read"')[2]
        return '"event":"disk.failed","reason":"DATA_LOSS' in last_run

    def serves(self):
        """Returns whether the node is ready for clients, according to its health check."""
        return self._has_health("/health/ready", 5 if self._machine.is_slow else 0.3)

    def api(self, method, path, body=None, login=(ADMINISTRATOR, PASSWORD)):
        """Sends a request to the management API, and returns the http_client.Answer."""
        return http_client.request(15672, "/api" + path, method, body, login=login, host=self.address)

    def metrics(self):
        """Returns the page for Prometheus."""
        return http_client.request(15692, "/metrics", host=self.address).body.decode()

    def is_live(self):
        """Requests the liveness check up to three times, like Kubernetes."""
        return any(self._has_health("/health/live", 5) for _ in range(3))

    def _has_health(self, path, seconds):
        try:
            return http_client.request(15692, path, host=self.address, seconds=seconds).status == 200
        except (OSError, http.client.HTTPException):
            return False

    def memory(self):
        """Returns the bytes that the process occupies."""
        return self.resources()["memory"]

    def peak_memory(self):
        return usage.peak_memory(self._process.pid)

    def resources(self):
        return usage.measure(self._process.pid, self._data)

    def configure(self, settings):
        """Adds settings, which apply from the next start."""
        with open(self._box / "warren.conf", "a", encoding="utf-8") as file:
            file.writelines(f"{key} = {value}\n" for key, value in settings.items())

    def unconfigure(self, key):
        """Removes a setting, from the next start."""
        path = self._box / "warren.conf"
        path.write_text("".join(line for line in path.read_text().splitlines(True) if not line.startswith(f"{key} =")))

    def use(self, programs):
        """Starts the node with the programs of another folder from now on."""
        self._programs = pathlib.Path(programs).resolve()

    def command(self, *words):
        """Returns the command line for warrenctl with output in JSON."""
        return [*self._prefix, self._programs / "warrenctl", "-n", self._data, "--formatter", "json", *map(str, words)]

    def attempt(self, *words, timeout=20):
        """Runs warrenctl. Returns the ended process."""
        return subprocess.run(self.command("--timeout", timeout, *words), capture_output=True, text=True,
                              timeout=timeout + 10, check=False)

    def ctl(self, *words, timeout=20):
        """Runs warrenctl. Returns its parsed JSON output, {} if there is none; None if the command fails."""
        done = self.attempt(*words, timeout=timeout)
        return json.loads(done.stdout or "{}") if done.returncode == 0 else None

    rows = ctl

    def operate(self, *words):
        """Runs a command that changes something. Returns whether it has succeeded."""
        return self.ctl(*words) is not None

    def events(self, name):
        """Returns when the node logged this event, in seconds since 1970."""
        return [at for at, _ in self.entries(name)]

    def entries(self, name):
        """Returns (seconds since 1970, fields) for each log line with this event."""
        found, mark = [], f'"{name}"'
        with open(self._log, encoding="utf-8", errors="replace") as log:
            for line in log:
                if mark not in line:
                    continue
                with contextlib.suppress(ValueError, KeyError, TypeError):
                    entry = json.loads(line)
                    if entry["event"] == name:
                        found.append((_seconds(entry["time"]), entry))
        return found

    def save_log(self, folder):
        if self._log.exists():
            folder.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(self._log, folder / f"{self.name}.log")

    def count_starts(self):
        """Counts the processes that have opened the data directory."""
        return self._log.read_text(errors="replace").count('"event":"node.started"')

    def last_words(self):
        """Returns the last warnings and errors of the node's log, and its last lines."""
        if not self._log.exists():
            return ""
        lines = self._log.read_text(errors="replace").splitlines()
        serious = [line for line in lines if '"level":"info"' not in line]
        return "\n".join(serious[-30:] + lines[-5:])


def _is_replicated(row):
    return row["type"] != "classic" or len(row["members"]) > 1 or bool(row["missing_members"])


def _seconds(text):
    """Converts a time such as "2026-01-02T03:04:05.678901Z" to seconds since 1970."""
    whole, _, fraction = text.rstrip("Z").partition(".")
    return time.mktime(time.strptime(whole, "%Y-%m-%dT%H:%M:%S")) - time.timezone + float(
        "0." + (fraction or "0"))


class Cluster(Group):
    """Nodes on the hosts of a network, with the same settings. `first` is the number of the first host."""

    subject = "Warren"

    def __init__(self, folder, network, count, programs, settings, machine, first=0):
        hosts = range(first, first + count)
        seeds = {f"cluster_formation.classic_config.nodes.{number}": f"{network.peer_address(host)}:25672"
                 for number, host in enumerate(hosts, 1)}
        self._is_slow = machine.is_slow
        self.cgroups = {controller: Cgroup.create(controller) for controller in machine.controllers}
        if machine.limited_cpu:
            self.cgroups["cpu"].prefer()
        super().__init__([Node(folder, host, network, pathlib.Path(programs), {**seeds, **settings}, machine,
                               self.cgroups) for host in hosts], network)

    def is_redundant(self):
        answers = self._ask([("list_critical_queues", "--member", node.name) for node in self.nodes])
        return all(rows == [] for rows in answers)

    def _ask(self, commands):
        """Runs commands of warrenctl on the first node, and returns their results. They run at the same time, because
        each takes seconds in a slow network."""
        with concurrent.futures.ThreadPoolExecutor(_COMMANDS_AT_ONCE) as pool:
            return list(pool.map(lambda words: self.nodes[0].ctl(*words), commands))

    def forget(self, number, by):
        """Removes a node that is down from the cluster. Returns whether node `by` could do it."""
        return self.nodes[by].ctl("forget_cluster_node", self.nodes[number].name) is not None

    def unequal_replicas(self, queues):
        first, found = self.nodes[0], []
        rows = first.ctl("list_queues", *_REPLICA_COLUMNS) or []
        for row in rows:
            if row["name"] not in queues or not _is_replicated(row):
                continue
            members = first.ctl("quorum_status", row["name"]) or []
            logs = {member["Node Name"]: (member["Term"], member["Last Log Index"]) for member in members}
            if row["missing_members"] or len(set(logs.values())) != 1:
                found.append(f"'{row['name']}' lacks {row['missing_members']} replicas; "
                             f"term and last index: {logs}")
        return found

    def log_ends(self, queues):
        listed, *statuses = self._ask([("list_queues", *_REPLICA_COLUMNS),
                                       *(("quorum_status", queue) for queue in queues)])
        rows = {row["name"]: row for row in listed or []}
        for queue, members in zip(queues, statuses):
            if queue not in rows or rows[queue]["missing_members"]:
                yield queue, None
            elif _is_replicated(rows[queue]):
                ends = {member["Node Name"]: member["Last Log Index"] if member["Membership"] == "voter" else None
                        for member in members or []}
                yield queue, ends if all(isinstance(end, int) for end in ends.values()) else None

    def leader(self, queue):
        for node in self.nodes:
            rows = node.ctl("list_queues", "name", "leader", timeout=20 if self._is_slow else 2) if node.runs() else None
            for row in rows or []:
                if row["name"] == queue:
                    names = [each.member for each in self.nodes]
                    return names.index(row["leader"]) if row["leader"] in names else None
        return None

    def stop(self):
        self.network.heal()
        for node in self.nodes:
            with contextlib.suppress(ProcessLookupError):
                node.close()
        for group in self.cgroups.values():
            group.remove()

    def cut(self, *sides):
        """Cuts all links between these groups of nodes. Each group is a list of numbers."""
        for number, side in enumerate(sides):
            for other in sides[number + 1:]:
                self.network.cut(side, other)


class SeparateClusters(Group):
    """Several clusters of the same size, which loads connect by links. Faults affect any of their nodes."""

    subject = "Warren"

    def __init__(self, clusters, network):
        super().__init__([node for cluster in clusters for node in cluster.nodes], network)
        self._clusters = clusters

    @property
    def clusters(self):
        return [cluster.nodes for cluster in self._clusters]

    def start(self):
        for cluster in self._clusters:
            cluster.start()

    def is_redundant(self):
        return all(len(cluster) < 3 or cluster.is_redundant() for cluster in self._clusters)

    def unequal_replicas(self, queues):
        return [line for cluster in self._clusters for line in cluster.unequal_replicas(queues)]

    def stop(self):
        for cluster in self._clusters:
            cluster.stop()


def available():
    """Returns why network namespaces cannot be used; None if they can."""
    for program in ("unshare", "nsenter", "ip"):
        if not any(os.access(os.path.join(folder, program), os.X_OK)
                   for folder in os.environ["PATH"].split(":") + ["/usr/sbin", "/sbin"]):
            return f"there is no '{program}'"
    as_root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    tried = subprocess.run(["unshare", *as_root, "--net", "--", "ip", "link", "add", "probe", "type",
                            "veth"], capture_output=True, text=True, check=False)
    return tried.stderr.strip() if tried.returncode != 0 else None
