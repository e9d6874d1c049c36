"""Each answer of the DNS server is late. The nodes know each other by names during the whole scenario."""

from chaos.hosts.options import Duration

MACHINE = {"names": True}
IS_CONDITION = True

OPTIONS = {
    "delay": Duration(1, "added to each answer"),
    "lasts": Duration(5, "until answers are in time again"),
}


def inject(fault):
    server = fault.cluster.network.name_server
    fault.tells(f"by {fault.options.delay * 1000:.0f} ms")
    server.delay = fault.options.delay
    try:
        yield fault.options.lasts
    finally:
        server.delay = 0
