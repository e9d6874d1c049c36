"""Runs the archive on systems that lack its libraries: a bare Debian 13, and a folder without any program."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

from chaos.hosts.name_server import NameServer
from deploy.tests import documents
from deploy.tests.machine import need, run
from tests.auth.http_backend import ANN, WebServer
from tests.harness import certificates, http_client, programs
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster, Node

_NOBODY = 65534
_FOLDER = "an odd: name"
# Arguments: a root folder, a folder to provide in it under the same path, and the options and command of chroot.
_ENTER = """root=$1 shared=$2 && shift 2 && mount -t tmpfs none "$root/tmp" && mkdir -p "$root$shared" &&
            mount --bind "$shared" "$root$shared" && mount --rbind /proc "$root/proc" && exec chroot "$@" """


def debian_13(folder):
    """Returns the folder of a minimal Debian 13, which it downloads once."""
    if not folder.exists():
        unfinished = folder.with_suffix(".new")
        shutil.rmtree(unfinished, ignore_errors=True)
        folder.parent.mkdir(parents=True, exist_ok=True)
        run("mmdebstrap", "--quiet", "--variant=minbase", "trixie", unfinished, seconds=3600)
        unfinished.rename(folder)
    return folder


def _inside(root, user=0):
    """Returns the words that run a command in a root folder. It shares the temporary folder with this machine."""
    return ["unshare", "--mount", "sh", "-c", _ENTER, "sh", root, tempfile.gettempdir(), f"--userspec=+{user}:+{user}", root]


def first_example(publisher, consumer):
    """Runs the first example of the README with two nodes."""
    code = re.search(r"```python\n(.*?)```", (programs.ROOT / "README.md").read_text(), re.DOTALL)[1]
    code = code.replace("admin:...", ":".join(publisher.login))
    code = code.replace("channel(5672), channel(5673)", f"channel({publisher.port}), channel({consumer.port})")
    assert run(sys.executable, "-c", code).strip() == "b'it works'"


def _three_nodes(root):
    cluster = Cluster()
    for node in cluster.values():
        node.command[:0] = _inside(root)
    with cluster:
        first_example(cluster["a"], cluster["b"])
        assert "hello" in run(*_inside(root), programs.path("rabbitmqctl"), "-n", cluster["c"].data, "list_queues")
        process = pathlib.Path(f"/proc/{cluster['a'].group.process.pid}")
        assert (process / "comm").read_text() == "warrend\n"
        loaded = set(re.findall(r"/.*\.so\b.*", (process / "maps").read_text()))
        assert loaded and all(_FOLDER in file for file in loaded), loaded


def _first_start(root, archive, home):
    """The commands of docs/releases.md, by a user without rights, with a low limit of open files."""
    _, start = documents.commands("releases.md", "On any Linux")
    program, *words = start.split()
    home.mkdir()
    os.chown(home, _NOBODY, _NOBODY)
    log = home / "output"
    node = Group(["prlimit", "--nofile=256:", *_inside(root, _NOBODY), archive / program.split("/", 1)[1], *words],
                 env={"HOME": str(home), "PATH": os.environ["PATH"]}, log=log)
    try:
        await_that(lambda: "\nready " in log.read_text() or not node.alive(), log.read_text)
        assert node.alive(), log.read_text()
        assert (home / ".local/state/warren/identity").exists()
        beside = ["nsenter", "--target", node.process.pid, "--mount", "--root", "--setuid", _NOBODY, "--setgid", _NOBODY]
        assert "guest" in run(*beside, archive / "bin/warrenctl", "list_users")
        assert http_client.request(15672, "/api/whoami", login=("guest", "guest")).status == 200
        soft, hard = re.search(r"open files +(\d+) +(\d+)", pathlib.Path(f"/proc/{node.process.pid}/limits").read_text()).groups()
        assert soft == hard, (soft, hard)
    finally:
        node.stop()
    assert node.process.returncode == 0, log.read_text()


def _names_and_certificates(root, work):
    """The system has the files of Fedora, whose paths Debian's libraries do not know."""
    certificate = certificates.issue(work, "in-hosts")
    for name, text in (
            ("hosts", "127.0.0.1 in-hosts\n"), ("resolv.conf", "nameserver 127.0.0.1\n"),
            ("nsswitch.conf", "hosts: files myhostname resolve [!UNAVAIL=return] dns\n"),
            ("pki/ca-trust/extracted/pem/tls-ca-bundle.pem", pathlib.Path(certificate.cacertfile).read_text())):
        (root / "etc" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "etc" / name).write_text(text)
    port, node = free_port(), Node()
    login = ":".join(node.login)
    with contextlib.closing(NameServer(work, "127.0.0.1", {"in-dns.test": "127.0.0.1"})), WebServer(certificate) as web:
        web.url = web.url.replace("127.0.0.1", "in-hosts")
        node.settings |= {"listeners.ssl.default": f"127.0.0.1:{port}", **certificate.settings("ssl_options"),
                          "auth_backends.1": "internal", "auth_backends.2": "http", **web.settings()}
        node.command[:0] = ["env", "--unset=SSL_CERT_FILE", "--unset=SSL_CERT_DIR", *_inside(root)]
        with node:
            client = node.client()
            for queue in ("in", "out"):
                client.ask("queue.declare", {"queue": queue, "durable": True})
            client.publish_confirmed("in", [b"moved"])
            node.ctl("set_parameter", "shovel", "test", json.dumps({
                "src-uri": f"amqps://{login}@in-hosts:{port}?verify=verify_peer", "src-queue": "in",
                "dest-uri": f"amqp://{login}@in-dns.test:{node.port}", "dest-queue": "out"}))
            await_that(lambda: client.take_all("out"), lambda: f"the shovel works: {node.ctl('shovel_status')}")
            await_that(lambda: node.rows("explain_access", ANN["user"])[-1]["answer"] == "allowed",
                       lambda: f"the web server is trusted: {node.ctl('explain_access', ANN['user'])}")


def test(download):
    need("unshare", "chroot", "nsenter", "prlimit", "openssl")
    download.work.chmod(0o755)
    archive = download.unpack(download.native)
    archive = archive.rename(archive.with_name(_FOLDER))
    programs.use(archive / "bin")
    for library in (archive / "lib").iterdir():  # The loader would prefer these folders to that of the archive.
        assert "(RPATH)" not in run("readelf", "--dynamic", library), library
    empty = download.work / "empty"
    for name in ("proc", "tmp"):
        (empty / name).mkdir(parents=True)
    for number, root in enumerate((download.debian_13, empty)):
        _three_nodes(root)
        _first_start(root, archive, download.work / f"home-{number}")
    _names_and_certificates(empty, download.work)
