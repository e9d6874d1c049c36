"""Tests discovery by Consul and etcd, the change of the cluster's secret, and encrypted settings."""

from tests.discovery import credentials, formation
from tests.harness import runner

if __name__ == "__main__":
    runner.main(formation, credentials)
