"""Turns TLS on in a running release of the chart."""

from deploy.tests.load import Load
from deploy.tests.release import UPGRADE, Release


def turn_tls_on(kubernetes, watched):
    """First between the nodes, under load. Then for clients, which the hooks of the chart must follow."""
    release = watched(Release(kubernetes, "encrypted"))
    release.create_certificates()
    release.shell("helm install warren deploy/helm/warren --set resources.requests.cpu=100m,clustering.timeoutFactor=2")
    release.await_whole()
    assert release.setting("warren-0", "warren.cluster.timeout_factor") == "2"
    with Load(release.address(), release.user()) as load:
        load.await_confirms()
        for mode in ("accept", "connect", "require"):
            release.shell(f"{UPGRADE} --set auth.tls.peerSecret=warren-peer-tls,auth.tls.peerMode={mode}")
            release.await_whole()
            load.await_confirms()
        assert load.lost_at_last() == 0, "messages are lost"
    release.shell(f"{UPGRADE} --set auth.tls.enabled=true,auth.tls.only=true,auth.tls.existingSecret=warren-tls")
    release.await_pods()
    release.shell("helm test warren")
