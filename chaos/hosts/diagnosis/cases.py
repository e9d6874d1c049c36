"""The suite `diagnosis`: warrenctl doctor, the HTTP API and the metrics name each incident, and nothing else."""

import functools

from chaos.hosts import cgroups
from chaos.hosts.diagnosis import examination, healthy, incidents, outcomes
from chaos.hosts.diagnosis.scene import Scene
from chaos.hosts.nodes import Machine
from chaos.hosts.stage import case

_SETTINGS = {**incidents.LARGE_SEGMENTS, "loopback_users": "none"}


def _case(**machine):
    """Makes a case of a function that takes a Scene. On a busy machine, cpu_starvation and growing_queue would be
    true. So with root, nodes and clients get CPU time before other processes."""
    def wrap(play):
        def on_stage(stage):
            with Scene(stage) as scene:
                if cpu := stage.cluster.cgroups.get("cpu"):
                    for node in stage.cluster.nodes:  # Also before the clients.
                        node.cgroups["cpu"].prefer()
                    scene.enter_context(cpu.child("clients").holding_this_process())
                play(scene)

        @functools.wraps(play)
        def run(programs):
            return case(3, _SETTINGS, Machine(limited_cpu=cgroups.unavailable("cpu") is None, **machine))(on_stage)(programs)

        run.is_case = True
        return run

    return wrap


def _examine(scene, *chosen, known=()):
    verdicts, surprises = examination.examine(scene, chosen, known)
    outcome = scene.stage.outcome
    outcome.verdicts += [*verdicts, surprises.verdict("unexplained", "Warnings that no planted incident explains.")]
    outcome.totals |= {"diagnosis.planted": len(verdicts), "diagnosis.found": sum(each.passed for each in verdicts),
                       "diagnosis.unexplained": len(surprises)}


@_case()
def faults_of_applications_are_diagnosed(scene):
    """Consumers, publishers, links and settings go wrong at the same time."""
    _examine(scene, incidents.a_certificate_expires_soon, incidents.a_replica_cannot_store_a_message,
             incidents.a_consumer_hangs, incidents.a_message_is_requeued_for_ever, incidents.publishers_get_faster,
             incidents.a_consumer_gets_slower, incidents.the_last_consumer_leaves, incidents.a_queue_is_full,
             incidents.a_binding_is_deleted, incidents.clients_connect_for_each_message,
             incidents.a_client_declares_a_queue_for_each_request, incidents.a_shovel_loses_its_destination,
             incidents.a_shovel_is_too_slow, incidents.an_upstream_refuses_the_password,
             incidents.backups_have_stopped, incidents.guest_can_log_in_from_anywhere,
             incidents.a_policy_names_an_unknown_node, incidents.a_vhost_nears_its_quota)


@_case()
def bad_outcomes_are_diagnosed(scene):
    """Messages are discarded, work does not finish, and clients fail or leak, beside healthy but unusual applications."""
    healthy.start_unusual_applications(scene)
    _examine(scene, *outcomes.INCIDENTS)


@_case(disk="2g", faulty_disk=True)
def faults_of_machines_are_diagnosed(scene):
    """The disk of one node fills up, that of the second gets slow, and the third gets too little CPU time."""
    chosen = [incidents.a_disk_fills_up, incidents.a_disk_gets_slow]
    if scene.cluster.cgroups:
        chosen.append(incidents.a_node_gets_too_little_cpu)
    else:
        print(f"cpu_starvation is not planted: {cgroups.unavailable('cpu')}", flush=True)
    _examine(scene, *chosen, known=[incidents.Possible("unsafe_configuration", "warren@n.")])  # These disks are in memory.


@_case()
def an_outage_is_diagnosed(scene):
    """One node is cut off, and another one has a memory alarm and no statistics."""
    _examine(scene, incidents.a_node_takes_no_samples, incidents.a_node_is_cut_off, incidents.a_node_is_short_of_memory)


@_case()
def an_unstable_network_is_diagnosed(scene):
    """The leader of a queue is cut off every few seconds."""
    _examine(scene, incidents.leaders_lose_their_network_again_and_again)


@_case()
def a_healthy_cluster_has_no_warnings(scene):
    """Five minutes with retries, dead letters, bursts, idle queues, a slow consumer and a rolling restart."""
    surprises = healthy.watch(scene)
    scene.stage.outcome.verdicts.append(surprises.verdict("false", "Warnings about a healthy cluster."))
    scene.stage.outcome.totals["diagnosis.false"] = len(surprises)
