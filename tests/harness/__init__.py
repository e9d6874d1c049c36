"""Starts and drives brokers for tests, benchmarks and warren-chaos. See README.md."""
