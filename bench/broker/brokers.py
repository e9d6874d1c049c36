"""The compared brokers. Each is started in its own folder with default settings."""

import os
import shutil
import subprocess

from processes import Group, Missing, await_amqp, free_port, rabbitmq_installation


class Broker:
    """A running server: its processes, its port and its start time."""

    name = ""
    data = ""  # The data folder, relative to the broker's folder.

    def __init__(self, folder):
        self.folder = os.path.join(folder, self.name)
        os.makedirs(self.folder, exist_ok=True)
        self.log = os.path.join(self.folder, "output.log")
        self.port = free_port()
        self.group = None
        self.start_seconds = None

    @property
    def uri(self):
        return f"amqp://guest:guest@127.0.0.1:{self.port}"

    def start(self):
        self.group = self.launch()
        self.start_seconds = await_amqp(self.port, self.group, patience=120)
        if self.start_seconds is None:
            with open(self.log, encoding="utf-8", errors="replace") as file:
                last = file.read()[-2000:]
            self.stop()
            raise Missing(f"{self.name} does not serve at port {self.port}; it said:\n{last}")

    def stop(self):
        if self.group is not None:
            self.group.stop()
            self.group = None

    def start_anew(self, keep_data):
        """Restarts the server, so that earlier scenarios do not affect its memory."""
        self.stop()
        if not keep_data:
            shutil.rmtree(os.path.join(self.folder, self.data), ignore_errors=True)
        self.start()

    def launch(self):
        raise NotImplementedError

    def ctl(self, *words, stdin=None):
        """Runs a command of rabbitmqctl, or the same one of warrenctl. Returns its output."""
        raise NotImplementedError

    def _run(self, command, stdin, env=None):
        done = subprocess.run(command, env=env, input=stdin or "", text=True, capture_output=True, timeout=120,
                              check=False)
        if done.returncode != 0:
            raise Missing(f"{self.name}: {' '.join(command)}: {done.stdout}{done.stderr}")
        return done.stdout


class Warren(Broker):
    name = "broker"  # Used in the names of its figures.
    data = "data"

    def __init__(self, folder, program):
        super().__init__(folder)
        if not os.access(program, os.X_OK):
            raise Missing(f"there is no {program}; ./dev build makes it")
        self.program = program

    def launch(self):
        data = os.path.join(self.folder, self.data)
        return Group(
            [self.program, "--dev", "--set", f"data_dir={data}", "--set",
             f"listeners.tcp.default=127.0.0.1:{self.port}", "--set", "prometheus.tcp.port=0",
             "--set", "management.tcp.port=0"],
            log=self.log)

    def ctl(self, *words, stdin=None):
        program = os.path.join(os.path.dirname(self.program), "warrenctl")
        return self._run([program, "-n", os.path.join(self.folder, self.data), *words], stdin)


class RabbitMq(Broker):
    name = "rabbitmq"
    data = "data"
    plugins = ()  # That are enabled.

    def __init__(self, folder):
        super().__init__(folder)
        try:
            self.installation = rabbitmq_installation.find()
        except rabbitmq_installation.NotInstalled as why:
            raise Missing(str(why)) from None
        self.epmd = None
        self.settings = {}  # Of rabbitmq.conf.
        self._env = None

    def start_epmd(self):
        """Starts the port mapper daemon for Erlang nodes and returns its port. A daemon started by
        the server itself would continue to run after it."""
        port = free_port()
        self.epmd = Group([self.installation.epmd, "-port", str(port), "-address", "127.0.0.1"], log=self.log)
        return port

    @property
    def node(self):
        return f"bench{self.port}@localhost"

    def environment(self, epmd_port):
        return self.installation.environment(self.folder, self.node) | {
            "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(self.port),
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}",
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": str(epmd_port),
        }

    def launch(self):
        return self.launch_in(self.environment(self.start_epmd()))

    def launch_in(self, env):
        self._env = env
        with open(env["RABBITMQ_ENABLED_PLUGINS_FILE"], "w", encoding="ascii") as plugins:
            plugins.write(f"[{','.join(self.plugins)}].\n")
        if self.settings:
            with open(env["RABBITMQ_CONFIG_FILE"], "w", encoding="ascii") as config:
                config.writelines(f"{key} = {value}\n" for key, value in self.settings.items())
        return Group([self.script("rabbitmq-server")], env=env, log=self.log)

    def script(self, name):
        return str(self.installation.scripts / name)

    def ctl(self, *words, stdin=None):
        return self._run([self.script("rabbitmqctl"), "-n", self.node, "-q", *words], stdin, self._env)

    def stop(self):
        super().stop()
        if self.epmd is not None:
            self.epmd.stop()
            self.epmd = None
