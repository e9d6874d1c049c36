"""Runs the tests of deploy/: ./dev deploy test.

Prints a line for each part, and measured values that can be compared between runs.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import time
import traceback

from chaos.hosts import network
from deploy.tests import (checklist, documents, image, library, manifests, on_kubernetes, packages, rabbitmq_files,
                          three_nodes)
from deploy.tests.machine import Skipped


def test_manifests(options):
    """Checks all objects of the chart and the overlays with schemas and the checklist."""
    helm, kubectl = options.tools / "bin/helm", options.tools / "bin/kubectl"
    subprocess.run([helm, "lint", "--quiet", manifests.CHART], check=True)
    sets = manifests.all_sets(helm, kubectl)
    folder = options.folder / "rendered"
    folder.mkdir(parents=True, exist_ok=True)
    files = manifests.write_json(sets, folder)
    subprocess.run(["node", pathlib.Path(__file__).with_name("schemas.mjs"), options.tools / "node_modules", *files],
                   check=True)
    manifests.check_base(helm, folder)
    manifests.check_values(helm)
    manifests.check_size_hints(sets)
    manifests.check_stomp(sets)
    manifests.check_streams(sets)
    manifests.check_standby(helm, sets)
    manifests.check_backups(sets)
    passed = {}
    for source in ("overlay tls", "helm, production"):
        passed[source] = 0
        for name, check in checklist.ITEMS.items():
            try:
                check(manifests.Manifests(sets[source]))
                passed[source] += 1
            except (AssertionError, KeyError, TypeError, ValueError, StopIteration, OSError) as failure:
                print(f"{source}: {name} fails: {failure!r}", file=sys.stderr)
    if min(passed.values()) < len(checklist.ITEMS):
        raise AssertionError(f"items of the checklist that hold: {passed}")
    return {"deploy.checklist": min(passed.values())}


def test_manuals(_):
    assert not documents.unread(), f"no test runs the commands of {documents.unread()}"
    return {}


def test_rabbitmq(options):
    """A compose file that was written for RabbitMQ's image."""
    rabbitmq_files.play_compose(image.build(options))
    return {}


def test_compose(options):
    """deploy/compose."""
    three_nodes.play(image.build(options), image.DEBIAN)
    return {}


PARTS = {"manifests": test_manifests, "packages": packages.test, "library": library.test, "image": image.test,
         "rabbitmq": test_rabbitmq, "compose": test_compose, "kubernetes": on_kubernetes.test, "manuals": test_manuals}
_WITH_HOSTS = {"image", "rabbitmq", "compose"}  # Parts that need a network of their own.


def _options():
    parser = argparse.ArgumentParser(prog="./dev deploy test", description=__doc__)
    parser.add_argument("--tools", type=pathlib.Path, required=True, help="the folder with node_modules, bin/helm and bin/kubectl")
    parser.add_argument("--packages", type=pathlib.Path, required=True, help="the folder with the Debian packages")
    parser.add_argument("--folder", type=pathlib.Path, required=True, help="where to write")
    parser.add_argument("--kubernetes", type=pathlib.Path, required=True, help="the folder with the programs of Kubernetes")
    parser.add_argument("--steps", type=lambda text: text.split(","), metavar="STEP,...",
                        help=f"only these steps of the part kubernetes: {', '.join(on_kubernetes.STEPS)}")
    parser.add_argument("--without", choices=PARTS, metavar="PART", help="leave out this part")
    parser.add_argument("--keep", action="store_true", help="leave Kubernetes running, for ./dev deploy run")
    parser.add_argument("--up", action="store_true", help="run no test, but start Kubernetes and install the chart")
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    options = parser.parse_intermixed_args()
    unknown = set(options.parts) - PARTS.keys()
    if unknown:
        parser.error(f"there is no part {', '.join(unknown)}; there are {', '.join(PARTS)}")
    if unknown := set(options.steps or ()) - set(on_kubernetes.STEPS):
        parser.error(f"there is no step {', '.join(unknown)}; there are {', '.join(on_kubernetes.STEPS)}")
    if options.steps and not options.parts:
        options.parts = ["kubernetes"]
    options.parts = [name for name in options.parts or PARTS if name != options.without]
    options.folder.mkdir(parents=True, exist_ok=True)
    for name in ("tools", "packages", "folder", "kubernetes"):  # Programs are started in other folders.
        setattr(options, name, getattr(options, name).resolve())
    return options


def _up(options):
    try:
        on_kubernetes.up(options)
    except (Skipped, AssertionError) as reason:
        return f"error: Kubernetes with Warren did not start: {reason}"
    return 0


def main():
    options = _options()
    if options.up:
        return _up(options)
    _enter_own_network(options)
    failed = False
    for name in options.parts:
        begun = time.monotonic()
        try:
            figures = PARTS[name](options)
            print(f"{name}: ok, {time.monotonic() - begun:.0f} s", flush=True)
            for figure, value in figures.items():
                print(f"figure {figure} {value}", flush=True)
        except Skipped as reason:
            print(f"{name}: skipped: {reason}", flush=True)
        except (AssertionError, subprocess.SubprocessError, OSError):
            failed = True
            traceback.print_exc()
            print(f"{name}: FAILED", flush=True)
    return 1 if failed else 0


def _enter_own_network(options):
    """Enters a new network namespace, in which the hosts of pods are connected. It has no access to the internet, so
    this first builds the image, which needs packages from there."""
    if os.geteuid() != 0 or not _WITH_HOSTS & set(options.parts):
        return
    try:
        image.build(options)
    except Skipped:
        return
    network.enter_own_network()


if __name__ == "__main__":
    sys.exit(main())
