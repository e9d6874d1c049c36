"""Builds the cluster that a scenario tests."""

import contextlib
import itertools
import shutil
import tempfile

from chaos.hosts import block_device, cgroups, mirroring, rabbitmq
from chaos.hosts.external import ExternalCluster
from chaos.hosts.network import Network
from chaos.hosts.nodes import Cluster, Machine, SeparateClusters
from chaos.hosts.proxies import ProxyNetwork


@contextlib.contextmanager
def clusters(scenario, broker, options):
    """Yields the cluster under test and, if the scenario sets a limit for `slowdown`, a second one like it; otherwise
    None. Both are removed when the block ends, unless they belong to somebody else. `options` are those of the command
    line."""
    with contextlib.ExitStack() as stack:
        if scenario.cluster.addresses:
            outside = ExternalCluster(scenario.cluster.addresses, scenario.commands)
            stack.callback(outside.stop)
            yield outside, None
            return
        folder = tempfile.mkdtemp(prefix="warren-chaos-")
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        count, needs_fresh = scenario.cluster.nodes, scenario.expect["slowdown"] is not None
        network = (ProxyNetwork if options.hosts == "loopback" else Network)(2 * count if needs_fresh else count)
        stack.callback(network.close)
        if _needs(scenario)[0].names:
            network.use_names(folder)

        def build(first):
            hosts = range(first, first + count)
            built = (rabbitmq.RabbitCluster(folder, network, hosts, _needs(scenario)[1] | scenario.settings,
                                            mirroring.is_used(scenario))
                     if broker == "rabbitmq" else _warren(scenario, folder, network, hosts, options.bin))
            stack.callback(built.stop)
            return built

        yield build(0), build(count) if needs_fresh else None


def _warren(scenario, folder, network, hosts, programs):
    machine, settings = _needs(scenario)
    settings, size = {**settings, **scenario.settings}, len(hosts) // scenario.cluster.clusters
    parts = []
    for first, place in zip(hosts[::size], itertools.chain(["first"], itertools.repeat("second"))):
        own = dict(settings)
        for fault in scenario.faults if place == "second" else ():
            own.update(getattr(fault.module, "DESTINATION_SETTINGS", {}))
        parts.append(rabbitmq.RabbitCluster(folder, network, range(first, first + size), own)
                     if scenario.cluster.rabbitmq == place else
                     Cluster(folder, network, size, programs, own, machine, first))
    return parts[0] if len(parts) == 1 else SeparateClusters(parts, network)


def _needs(scenario):
    """Returns the machine and the settings that the faults and loads of a scenario need."""
    machine, settings = {"tls": scenario.cluster.tls, "is_slow": bool(scenario.conditions)}, {}
    for fault in scenario.faults:
        machine.update(getattr(fault.module, "MACHINE", {}))
        settings.update(getattr(fault.module, "SETTINGS", {}))
    for load in scenario.loads:
        settings.update(getattr(load.module, "SETTINGS", {}))
    return Machine(**machine), settings


def unsupported(scenario, broker, hosts):
    """Returns {kind: reason} for the faults of a scenario that this cluster does not support."""
    return {fault.kind: why for fault in scenario.faults if (why := _why_unsupported(fault, scenario, broker, hosts))}


def _why_unsupported(fault, scenario, broker, hosts):
    if scenario.cluster.addresses:
        has_commands = set(getattr(fault.module, "COMMANDS", ["?"])) <= set(scenario.commands)
        return None if has_commands else "[commands] has no commands for it"
    machine = Machine(**getattr(fault.module, "MACHINE", {}))
    if broker == "rabbitmq" and (hasattr(fault.module, "MACHINE") or fault.kind in ("damage", "wipe", "leave")):
        return "it is not available for RabbitMQ"
    if hosts == "loopback":
        # The proxies are between the nodes of a cluster, not between clusters.
        absent = {"partition", "flapping", "delay", "loss", "reset"} if scenario.cluster.clusters > 1 else ()
        if fault.kind in absent or machine.disk or machine.limited_disk or machine.names:
            return "it needs namespaces"
    if getattr(fault.options, "shared", False) and scenario.cluster.clusters > 1:
        return "separate clusters cannot share a limit"
    for controller in machine.controllers:
        if why := cgroups.unavailable(controller):
            return why
    return block_device.unavailable() if machine.limited_disk else None
