"""Runs the archive for arm64 under qemu-user, alone and together with the archive for this machine."""

import os
import random
import shlex
import shutil
import subprocess
import sys

from deploy.tests.download_archive import first_example
from deploy.tests.machine import Skipped, need, run
from tests.harness import programs
from tests.harness.amqp.wire import Value
from tests.harness.warren import Cluster, Node

_QEMU = "qemu-aarch64"
_TYPES = ("classic", "quorum", "stream")
# All byte values, in sizes for each loop of the checksum.
_BODIES = [random.Random(size).randbytes(size) for size in (0, 1, 7, 8, 767, 768, 5000, 300_000)]
_NAME = "größe-"  # The order of such names depends on whether char has a sign.
# A rule for binfmt_misc: the start of an ELF file for arm64, and its mask.
_RULE = (r":arm64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00"
         r":\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:")


def _emulated(archive, folder):
    """Returns a folder with scripts that start the programs as their launchers do. The launchers themselves cannot,
    because qemu-user emulates only one program, and not those that it starts."""
    folder.mkdir()
    for name in ("warrend", "warrenctl"):
        words = [_QEMU, archive / "libexec/loader" / name, "--library-path", archive / "lib", archive / "libexec" / name]
        (folder / name).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
        (folder / name).chmod(0o755)
    return folder


def _launcher(archive):
    """Makes the kernel start the emulator, only in a user namespace of this test."""
    private = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c",
               'cd /proc/sys/fs && mount -t binfmt_misc none binfmt_misc && printf %s "$0" >binfmt_misc/register && exec "$@"',
               f"{_RULE}{shutil.which(_QEMU)}:"]
    if subprocess.run([*private, "true"], capture_output=True, check=False).returncode != 0:
        print("arm64: skipped the launcher: this kernel has no binfmt_misc for user namespaces")
        return
    run(*private, archive / "bin/warrend", "--version")


def _fill(node, suffix=""):
    for kind in _TYPES:
        client = node.client()
        client.ask("queue.declare", {"queue": _NAME + kind + suffix, "durable": True,
                                     "arguments": {"x-queue-type": Value("S", kind)}})
        client.publish_confirmed(_NAME + kind + suffix, _BODIES)


def _check(node, suffix=""):
    for kind in _TYPES:
        client = node.client()
        client.ask("basic.qos", {"prefetch-count": len(_BODIES)})
        client.ask("basic.consume", {"queue": _NAME + kind + suffix,
                                     "arguments": {"x-stream-offset": Value("S", "first")} if kind == "stream" else {}})
        for body in _BODIES:
            frame = client.next()
            assert frame is not None and frame.body == body, f"{node.name}, {kind}: no message of {len(body)} bytes"
        client.close()


def _on_the_others_data(emulated):
    """Both directions. After a kill, the next start reads the log and checks its checksums."""
    with Node() as node:
        native = node.command[0]
        _fill(node)
        node.command[0] = emulated
        node.restart()
        _check(node)
        _fill(node, "-2")
        node.command[0] = native
        node.restart()
        _check(node)
        _check(node, "-2")


def _mixed_cluster(emulated):
    """Finally the emulated node is part of the majority, so the last confirms need its copies."""
    cluster = Cluster(settings={"queue_leader_locator": "client-local", "warren.cluster.timeout_factor": 16})
    cluster["b"].command[0] = emulated
    with cluster:
        first_example(cluster["b"], cluster["a"])
        _fill(cluster["b"], "-b")
        _check(cluster["c"], "-b")
        _fill(cluster["c"], "-c")
        _check(cluster["b"], "-c")
        cluster.await_votes()
        cluster["a"].stop()
        _fill(cluster["c"], "-2")
        _check(cluster["b"], "-2")


def test(download):
    if download.native != "amd64":
        raise Skipped("this machine is not amd64")
    need(_QEMU)
    archive = download.unpack("arm64")
    emulated = _emulated(archive, download.work / "emulated")
    programs.use(download.unpack("amd64") / "bin")
    _launcher(archive)
    _on_the_others_data(emulated / "warrend")
    _mixed_cluster(emulated / "warrend")
    said = run(sys.executable, "-m", "tests.amqp_scenarios", "--bin", emulated, "--jobs", os.cpu_count(), seconds=1500)
    print(f"arm64: the AMQP scenarios: {said.splitlines()[-1]}")
