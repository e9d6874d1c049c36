"""The part `kubernetes` of the tests, and `./dev deploy up`."""

import concurrent.futures
import contextlib
import sys
import time
import traceback

from deploy.tests import chart_standby, chart_tls, cluster, image, overlays, rabbitmq_files
from deploy.tests.kubernetes import Kubernetes
from deploy.tests.release import Release

# Each of these has a namespace of its own. They mostly wait, so they run at the same time, after the steps of the chart.
_APART = {step.__name__: step for step in (overlays.overlay_minimal, overlays.overlay_tls, chart_tls.turn_tls_on,
                                           rabbitmq_files.rabbitmq_statefulset, rabbitmq_files.rabbitmq_operator,
                                           chart_standby.standby)}
STEPS = [*cluster.STEPS, *_APART]
_REPOSITORY = "registry.example.com/warren"  # As in the manual.


def _start(kubernetes, options):
    kubernetes.up()
    kubernetes.load(image.build(options), f"{_REPOSITORY}:0.1.0", f"{_REPOSITORY}:0.1.1", "docker.io/library/warren:0.1.0")


def _prepared(options):
    kubernetes = Kubernetes(options.folder / "kubernetes", options.kubernetes)
    kubernetes.check()
    return kubernetes


def up(options):
    """Starts a cluster, installs the chart, and leaves both running."""
    kubernetes = _prepared(options)
    _start(kubernetes, options)
    with kubernetes.entered():
        release = Release(kubernetes)
        cluster.install(release, "0.1.0")
        print(release.shell("kubectl get pods --output wide"))
    print("To use it:   ./dev deploy run kubectl exec warren-0 -- warrenctl cluster_status\n"
          "For a shell: ./dev deploy run bash\n"
          "To end it:   ./dev deploy down")


class _Results:
    def __init__(self):
        self.figures, self.failed = {}, []

    @contextlib.contextmanager
    def report(self, name):
        begun = time.monotonic()
        try:
            yield self.figures
        except BaseException:
            self.failed.append(name)
            raise
        print(f"  {name}: ok, {time.monotonic() - begun:.0f} s", flush=True)

    @contextlib.contextmanager
    def contained(self, namespaces):
        """Prints a failure with the state of the namespaces, so that other steps can still run."""
        try:
            yield
        except Exception:  # pylint: disable=broad-except
            print(traceback.format_exc(), *(each.describe() for each in namespaces), file=sys.stderr, flush=True)


def _play_apart(kubernetes, results, name):
    namespaces = []

    def watched(namespace):
        namespaces.append(namespace)
        return namespace

    with results.contained(namespaces), results.report(name):
        _APART[name](kubernetes, watched)


def test(options):
    kubernetes, results = _prepared(options), _Results()
    names = [name for name in STEPS if name in (options.steps or STEPS)]
    kubernetes.refuse_second()
    try:
        with results.report("start of Kubernetes"):
            _start(kubernetes, options)
            if "upgrade" in names:
                kubernetes.load(image.build_older(options), f"{_REPOSITORY}:older")
        with kubernetes.entered():
            if of_chart := [name for name in names if name in cluster.STEPS]:
                release = Release(kubernetes)
                with results.contained([release]):
                    cluster.play(release, of_chart, results.report)
            with concurrent.futures.ThreadPoolExecutor() as threads:
                list(threads.map(lambda name: _play_apart(kubernetes, results, name), _APART.keys() & names))
    finally:
        if not options.keep:
            kubernetes.down()
    assert not results.failed, f"failed steps: {', '.join(results.failed)}; measured: {results.figures}"
    return results.figures
