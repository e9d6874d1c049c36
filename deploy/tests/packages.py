"""Installs, upgrades and removes the Debian packages on a fresh Debian, with the commands of the manuals."""

import re
import shutil

from deploy.tests import documents
from deploy.tests.debian_machine import DebianMachine
from deploy.tests.machine import need, run
from tests.harness.waiting import await_that

_ADMIN = "rabbitmqadmin --username alice --password secret"
# Commands in the text of the manuals that need a cluster or further arguments. Their tests are in cluster.py and in
# tests/warrenctl.
_NEED_MORE = {"change_password", "evacuate", "forget_cluster_node", "peek", "prepare_to_stop", "recover_majority",
              "standby"}


def _later(options, folder):
    """Makes the same packages with a later version, and returns their names."""
    later = []
    for name in ("warren-tools", "warren"):
        archive = next(options.packages.glob(f"{name}_*.deb"))
        content = folder / archive.stem
        run("dpkg-deb", "--raw-extract", archive, content)
        control = content / "DEBIAN" / "control"
        version = run("dpkg-deb", "--field", archive, "Version").strip()
        control.write_text(control.read_text().replace(version, version + "+later"))
        later.append(f"{name}-later.deb")
        run("dpkg-deb", "-Znone", "--build", content, folder / later[-1])
    return later


def _install(options, machine):
    """The first steps of docs/install.md. A fresh node has no users."""
    shutil.copytree(options.packages, machine.root / "build/dist")
    installation, *steps = documents.commands("install.md", "On a Debian 12 server")
    said = machine.shell(installation)
    assert "warrenctl add_user NAME" in said, said
    assert "no errors" in machine.run("warrend", "--check-config", "/etc/warren/warren.conf")
    assert (machine.root / "etc/warren/warren.conf").stat().st_mode & 0o777 == 0o640
    assert machine.run("warrenctl", "list_users", "--silent") == ""
    assert "user.none" in machine.run("journalctl", "-u", "warren")
    for step in steps:
        machine.shell(step, answer="secret\n")
    machine.run("warrenctl", "authenticate_user", "alice", "secret")


def _manage(machine):
    """docs/operations.md. Messages and definitions are back after a restore."""
    def admin(line):
        return machine.shell(f"PATH=$PATH:/usr/lib/warren/rabbitmq; {_ADMIN} {line}")

    for line in documents.commands("operations.md", "Check the cluster"):
        machine.shell(line)
    admin("declare queue name=kept queue_type=quorum")
    admin("publish routing_key=kept payload=one")
    of_cluster = [f"warrenctl {command} /var/backups/warren" for command in ("backup", "verify_backup", "restore")]
    for lines, restore in ((of_cluster, "warrenctl restore"),
                           (documents.commands("operations.md", "Back up the data directory"), "systemctl stop")):
        saved = max(at for at, line in enumerate(lines) if line.startswith(restore))
        for line in lines[:saved]:
            machine.shell(line)
        admin("delete queue name=kept")
        admin("delete user name=alice")
        for line in lines[saved:]:
            machine.shell(line)
        assert "one" in admin("get queue=kept")
    for line in documents.mentioned():
        name = line.split()[1]
        machine.shell(f"warrenctl help {name}" if name in _NEED_MORE else line)

    admin("declare queue name=orders.dead")
    admin("""declare queue name=orders arguments='{"x-dead-letter-exchange":"","x-dead-letter-routing-key":"orders.dead"}'""")
    admin("publish routing_key=orders payload=rejected")
    admin("get queue=orders ackmode=reject_requeue_false")
    await_that(lambda: "orders.dead\t1" in machine.run("warrenctl", "list_queues"), "the message is dead-lettered")
    for line in documents.commands("operations.md", "Return dead letters"):
        machine.shell(line)
    assert "rejected" in admin("get queue=orders")

    machine.shell("warrenctl add_vhost shop && warrenctl set_permissions -p shop alice '.*' '.*' '.*'")
    admin("--vhost shop declare queue name=wanted")
    admin("""--vhost shop publish routing_key=wanted payload=x properties='{"message_id":"4711","headers":{"customer":17}}'""")
    for line in documents.commands("operations.md", "Find a message"):
        assert "wanted" in machine.shell(line)
    list_them, cancel = documents.commands("operations.md", "Cancel a consumer")
    machine.shell(f"{list_them} && {cancel} --dry-run")  # The consumer of the example does not exist.


def _upgrade_in_a_cluster(machine, later):
    """The service is one of three nodes. The others serve clients during its upgrade. While one of them is down, an
    upgrade does not restart the service."""
    def settings(number):
        seeds = "".join(f"cluster_formation.classic_config.nodes.{each + 1} = 127.0.0.1:{26000 + each}\n"
                        for each in range(3))
        return (f"{seeds}node_name = n{number}\nwarren.cluster.listener = 127.0.0.1:{26000 + number}\n"
                f"warren.cluster.secret = a-secret-for-the-test\nlisteners.tcp.default = {5672 + number}\n"
                f"management.tcp.port = {15672 + number}\nprometheus.tcp.port = {15692 + number}\n"
                f"data_dir = {'/var/lib/warren' if number == 0 else f'/tmp/n{number}'}\n")

    def upgrade():
        """Returns whether the service was restarted."""
        before = machine.journal().count("server.ready")
        machine.run("dpkg", "--install", "--force-confold", *(f"/tmp/{archive}" for archive in later))
        return machine.journal().count("server.ready") > before

    machine.run("systemctl", "stop", "warren")
    machine.shell("mv /var/lib/warren /tmp/standalone && install -d -o warren -g warren /var/lib/warren")
    for number in (1, 2):
        (machine.root / f"tmp/n{number}.conf").write_text(settings(number) + f"log.file = /tmp/n{number}.log\n")
        machine.run("warrend", "--detached", "--config", f"/tmp/n{number}.conf")
    (machine.root / "etc/warren/warren.conf").write_text(settings(0))
    machine.run("systemctl", "start", "warren")
    for number in (1, 2):
        machine.run("warrenctl", "-n", f"/tmp/n{number}", "await_startup")
    await_that(lambda: machine.run("warrenctl", "list_critical_queues", "--silent") == "", "all nodes vote", 30)
    assert upgrade()
    for number in (1, 2):
        log = (machine.root / f"tmp/n{number}.log").read_text()
        assert "server.ready" in log and "node.clients_refused" not in log, log
    machine.run("warrenctl", "-n", "/tmp/n2", "shutdown")
    await_that(lambda: machine.run("warrenctl", "list_critical_queues", "--silent") != "", "the service is needed", 30)
    assert not upgrade()
    machine.run("warrenctl", "-n", "/tmp/n1", "shutdown")
    machine.run("systemctl", "stop", "warren")
    machine.shell("rm -r /var/lib/warren && mv /tmp/standalone /var/lib/warren")


def _check_notifications(machine):
    """Checks the notifications to systemd: ready, watchdog, stopping."""
    await_that(lambda: "WATCHDOG=1" in machine.notifications(), "the watchdog is fed", 30)
    machine.run("systemctl", "stop", "warren")
    assert {"READY=1", "STOPPING=1"} <= set(machine.notifications()), machine.notifications()
    machine.run("systemctl", "start", "warren")


def test(options):
    need("mmdebstrap", "dpkg-deb", "readelf", "unshare", "nsenter")
    with DebianMachine(options) as machine:
        try:
            _play(options, machine)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{machine.journal()[-5000:]}") from None
    return {}


def _play(options, machine):
    _install(options, machine)
    _check_unit(machine.root)
    _check_hardening(machine.root)
    _check_notifications(machine)
    _manage(machine)

    (machine.root / "etc/warren/warren.conf").write_text("data_dir = /var/lib/warren\nheartbeat = 7\n")
    later = _later(options, machine.root / "tmp")
    machine.run("dpkg", "--install", "--force-confold", *(f"/tmp/{archive}" for archive in later))
    assert "heartbeat = 7" in (machine.root / "etc/warren/warren.conf").read_text()
    machine.run("systemctl", "is-active", "warren")
    assert "alice" in machine.run("warrenctl", "list_users")

    _upgrade_in_a_cluster(machine, later)

    # Without this file, the server reads RabbitMQ's.
    (machine.root / "etc/warren/warren.conf").unlink()
    machine.run("dpkg", "--install", "/tmp/warren-later.deb")
    machine.run("systemctl", "is-active", "warren")

    identity = machine.root / "var/lib/warren/identity"
    machine.run("apt", "remove", "--yes", "warren")
    assert identity.exists()
    assert "are kept in /var/lib/warren" in machine.run("dpkg", "--purge", "warren")
    assert identity.exists()


def _check_hardening(root):
    """The installed programs have the protections of Debian's build flags."""
    signs = {"position independence": r"Flags:.* PIE", "read-only relocations": "GNU_RELRO",
             "immediate binding": "BIND_NOW", "a stack protector": "__stack_chk_fail",
             "_FORTIFY_SOURCE": r" __(?!stack)\w+_chk@", "a stack that cannot be executed": r"GNU_STACK .* RW +0"}
    for name in ("warrend", "warrenctl"):  # Smaller programs may call no function that _FORTIFY_SOURCE checks.
        program, = root.glob(f"usr/*bin/{name}")
        headers = run("readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", program)
        missing = [protection for protection, sign in signs.items() if not re.search(sign, headers)]
        assert not missing, f"{name} lacks {missing}"


def _check_unit(root):
    """Checks the unit file with the systemd of this machine, if there is one."""
    if shutil.which("systemd-analyze") is None:
        print("packages: the check of the unit file is skipped: systemd-analyze is not installed")
        return
    unit = root / "tmp" / "warren.service"
    text = (root / "lib/systemd/system/warren.service").read_text()
    unit.write_text(text.replace("/usr/bin/warrend", shutil.which("true")))
    said = run("systemd-analyze", "verify", "--man=no", unit, check=False)
    faults = [line for line in said.splitlines() if "warren.service" in line]
    assert not faults, faults
