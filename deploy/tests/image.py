"""Tests the container image: its size, and that it can replace RabbitMQ's image."""

import http.client
import json
import os
import pathlib
import shutil
import subprocess

from deploy.tests import documents, testcontainers
from deploy.tests.machine import Skipped, debian, need, run
from tests.harness import http_client
from tests.harness.waiting import await_that

NAME = "localhost/warren-test"
OLDER = "localhost/warren-test-older"
DEBIAN = "localhost/warren-test-debian"
_ROOT = pathlib.Path(__file__).resolve().parents[2]
# Builds without a registry and without a cache.
_BUILD = ["--network", "none", "--layers=false", "--build-arg", f"DEBIAN={DEBIAN}"]


def prepare(folder):
    need("podman", "runc", "mmdebstrap")
    # Some machines do not permit podman's default limits.
    settings = pathlib.Path(folder, "containers.conf")
    settings.write_text('[containers]\ndefault_ulimits = ["nofile=20000:20000", "nproc=20000:20000"]\n'
                        '[engine]\nruntime = "runc"\n')
    os.environ["CONTAINERS_CONF"] = str(settings)


def build(options):
    """Builds the image if the packages have changed, and returns its name."""
    prepare(options.folder)
    made_of = "".join(f"{file.name} {file.stat().st_mtime_ns}\n" for file in sorted(options.packages.iterdir()))
    known = pathlib.Path(options.folder, "image.made_of")
    is_there = subprocess.run(["podman", "image", "exists", NAME], check=False).returncode == 0
    if is_there and known.exists() and known.read_text() == made_of:
        return NAME
    run("podman", "import", "--quiet", debian(options.folder, options.packages), DEBIAN)
    run("podman", "build", "--quiet", *_BUILD, "--tag", NAME, options.packages, cwd=options.folder)
    known.write_text(made_of)
    return NAME


def build_older(options):
    """Returns the name of an image whose nodes support only the first version of the protocol between nodes, and so
    write the formats of the first release."""
    folder = pathlib.Path(options.folder, "older")
    folder.mkdir(exist_ok=True)
    (folder / "Containerfile").write_text(f"FROM {build(options)}\nENV WARREN_WARREN__CLUSTER__PROTOCOL_MAX=1\n")
    run("podman", "build", "--quiet", *_BUILD, "--tag", OLDER, folder)
    return OLDER


def _megabytes(options):
    """Returns the compressed size, as a registry stores the image."""
    archive = pathlib.Path(options.folder, "image.tar")
    archive.unlink(missing_ok=True)
    run("podman", "save", "--quiet", "--format", "oci-archive", "--output", archive, NAME)
    return round(archive.stat().st_size / 1e6, 1)


class _Container:
    def __init__(self, image, *words, command=()):
        self.name = run("podman", "run", "--detach", "--network", "none", *words, image, *command).split()[-1]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        run("podman", "rm", "--force", "--time", 0, self.name, check=False)

    def execute(self, *words, **choices):
        return run("podman", "exec", self.name, *words, **choices)

    def setting(self, key):
        rows = json.loads(self.execute("warrenctl", "environment", "--formatter", "json"))
        return next(row["value"] for row in rows if row["key"] == key)


def test(options):
    build(options)
    size = _megabytes(options)
    assert size < 60, f"{size} MB"
    try:
        like_rabbitmq(NAME, options.folder)
        testcontainers.play(NAME, options.folder)
        _on_a_folder_of_the_host(options)
        _read_manual()
    except subprocess.TimeoutExpired as late:
        raise AssertionError(str(late)) from None
    return {"deploy.image.mb": size}


def like_rabbitmq(image, folder):
    conf = pathlib.Path(folder, "rabbitmq.conf")
    conf.write_text("heartbeat = 17\n")
    conf.chmod(0o644)
    addition = pathlib.Path(folder, "20-limits.conf")
    addition.write_text("frame_max = 65536\n")
    addition.chmod(0o644)
    mounted = ["--read-only", "--memory", "300m", "--volume", f"{conf}:/etc/rabbitmq/rabbitmq.conf:ro",
               "--volume", f"{addition}:/etc/rabbitmq/conf.d/{addition.name}:ro"]
    variables = ["--env", "RABBITMQ_DEFAULT_USER=app", "--env", "RABBITMQ_DEFAULT_PASS=secret", "--env",
                 "RABBITMQ_DEFAULT_VHOST=shop", "--env", "RABBITMQ_NODENAME=rabbit@queue-1"]
    with _Container(image, *mounted, *variables, command=["rabbitmq-server"]) as container:
        container.execute("rabbitmqctl", "await_startup")
        container.execute("rabbitmq-diagnostics", "-q", "ping")
        container.execute("rabbitmqctl", "authenticate_user", "app", "secret")
        assert "shop" in container.execute("rabbitmqctl", "list_vhosts")
        assert "rabbit@queue-1" in container.execute("rabbitmqctl", "status")
        assert container.setting("heartbeat") == "17s" or container.setting("heartbeat") == "17"
        assert container.setting("frame_max") in ("65536", "64KiB")
        container.execute("rabbitmq-plugins", "enable", "rabbitmq_shovel")
        assert "rabbitmq_shovel" in container.execute("rabbitmq-plugins", "list", "-e")
        assert container.setting("loopback_users.guest") == "false"  # As in RabbitMQ's image.
        limit = json.loads(container.execute("warrenctl", "status", "--formatter", "json"))["memory"]["limit_bytes"]
        assert int(limit) < 300 << 20, limit
        # The first process is the server, and no shell.
        assert container.execute("readlink", "/proc/1/exe").strip() == "/usr/bin/warrend"
        assert container.execute("bash", "-c", "id -u").strip() == "999"
        assert "/" in container.execute("sh", "-c", "rabbitmqadmin -u app -p secret list vhosts")
        assert container.execute("bash", "-c", "command -v rabbitmqadmin").strip() == "/usr/local/bin/rabbitmqadmin"
        run("podman", "stop", "--time", 60, container.name)
        ended = run("podman", "inspect", "--format", "{{.State.ExitCode}}", container.name).strip()
        assert ended == "0", f"it ended with {ended} when it was stopped"


def _on_a_folder_of_the_host(options):
    """The volume belongs to root. The server changes its owner, and does not run as root."""
    folder = pathlib.Path(options.folder, "volume")
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    with _Container(NAME, "--user", "root", "--read-only", "--volume", f"{folder}:/var/lib/rabbitmq") as container:
        container.execute("rabbitmqctl", "await_startup")
        status = container.execute("grep", "^Uid:", "/proc/1/status")
        assert status.split()[1:] == ["999"] * 4, status
        assert (folder / "warren" / "identity").stat().st_uid == 999
    shutil.rmtree(folder)


def _answers():
    try:
        return http_client.request(15672, "/", host="localhost", seconds=1).status == 200
    except (OSError, http.client.HTTPException):
        return False


def _read_manual():
    """The commands of docs/install.md."""
    assert documents.commands("install.md", "Installing Warren") == ["./dev package"]  # ./dev has run it.
    if subprocess.run(["podman", "container", "exists", "warren"], check=False).returncode == 0:
        raise Skipped("there is a container 'warren' already")
    build_it, *others = documents.commands("install.md", "In a container")
    try:
        for line in (build_it.replace("podman build", f"podman build {' '.join(_BUILD)}"), *others):
            run("bash", "-c", line, cwd=_ROOT)
        await_that(_answers, "the web UI can be opened", 30)
    finally:
        run("podman", "rm", "--force", "--time", 0, "warren", check=False)
        run("podman", "rmi", "localhost/warren", check=False)
