"""Tests of a slow world that check more than messages. The scenarios of the suite `slow-world` check those."""

import base64
import http.client

from chaos.hosts.stage import case


def _lists_all_nodes(node):
    connection = http.client.HTTPConnection(node.address, 15672, timeout=70)
    login = base64.b64encode(f"{node.server.user}:{node.server.password}".encode()).decode()
    try:
        connection.request("GET", "/api/connections", headers={"Authorization": f"Basic {login}"})
        response = connection.getresponse()
        return response.status == 200 and response.getheader("x-warren-missing-nodes") is None
    finally:
        connection.close()


@case(nodes=2, settings={"warren.cluster.timeout_factor": 8})
def the_http_api_waits_for_a_slow_node(stage):
    """With a round trip of 1.5 s, a call to another node takes longer than the first limit of the HTTP API."""
    network = stage.cluster.network
    with network.bad(network.between([0], [1]), delay=0.75):
        stage.await_that(lambda: _lists_all_nodes(stage.cluster[0]), 60, "the HTTP API of n0 includes n1", every=1)
