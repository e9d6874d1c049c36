"""Devices with stored sessions of MQTT on quorum queues: QoS 2, wills, takeovers and retained messages."""

from chaos.hosts import mqtt
from chaos.hosts.options import Count

SETTINGS = {mqtt.PLUGIN: "true", "mqtt.durable_queue_type": "quorum"}
OPTIONS = {
    "subscribers": Count(3, "number of subscribers, each with two publishers; every third one has QoS 1", at_least=1),
    "rate": Count(300, "messages per second in all", at_least=1),
}


async def prepare(site):
    options, ledger = site.options, site.ledger
    mourner = mqtt.Subscriber(site.nodes, 0, ledger, f"{site.prefix}-wills", qos=2, is_ordered=False)
    subscribers = [mqtt.Subscriber(site.nodes, number, ledger, f"{site.prefix}-{number}", qos=1 if number % 3 == 2 else 2)
                   for number in range(options.subscribers)]
    for number, each in enumerate([*subscribers, mourner]):
        await each.subscribe(site.nodes[number % len(site.nodes)].server)
        site.queues.append(each.queue)
    rate = options.rate / options.subscribers / 2
    publishers = [mqtt.Publisher(site.nodes, number, ledger, f"{site.prefix}-from-{number}", rate, subscribers[number // 2], mourner)
                  for number in range(2 * options.subscribers)]
    others = [kind(site.nodes, 0, ledger, f"{site.prefix}-{name}") for kind, name in ((mqtt.Retainer, "state"), (mqtt.Rival, "rival"))]
    return publishers + others, [*subscribers, mourner]
