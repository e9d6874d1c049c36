"""Tests MQTT with real nodes."""

from tests.harness import runner
from tests.mqtt import access, clusters, relays, single, tenants

if __name__ == "__main__":
    runner.main(access, clusters, relays, single, tenants)
