"""Runs Prometheus and sends it queries."""

import contextlib
import json
import pathlib
import tempfile
import urllib.parse

from tests.harness import http_client
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.waiting import await_that


class Prometheus:
    def __init__(self, port):
        self._port = port

    def _get(self, path, **parameters):
        answer = http_client.request(self._port, f"/api/v1/{path}?{urllib.parse.urlencode(parameters, doseq=True)}")
        if answer.status != 200:
            raise ValueError(f"{parameters}: {answer.body.decode()}")
        return json.loads(answer.body)["data"]

    def values(self, expression):
        """Returns the current values of a PromQL expression. Leaves out NaN, which panels do not show."""
        result = self._get("query", query=expression)
        rows = [result["result"]] if result["resultType"] == "scalar" else [row["value"] for row in result["result"]]
        return [float(value) for _, value in rows if value != "NaN"]

    def label_values(self, selector, label):
        return self._get(f"label/{label}/values", **{"match[]": selector})

    def rules(self):
        """Returns the rules with the result of their last evaluation."""
        return [rule for group in self._get("rules")["groups"] for rule in group["rules"]]

    def is_up(self):
        try:
            return self.values("vector(1)") == [1]
        except (OSError, ValueError):
            return False


@contextlib.contextmanager
def running(jobs, rule_files):
    """Scrapes until the block ends. `jobs`: {name: (path with query, ports)}."""
    port = free_port()
    scrapes = []
    for name, (path, ports) in jobs.items():
        path, _, query = path.partition("?")
        scrapes.append({"job_name": name, "metrics_path": path, "params": urllib.parse.parse_qs(query),
                        "static_configs": [{"targets": [f"127.0.0.1:{each}" for each in ports],
                                            "labels": {"namespace": "test"}}]})
    config = {"global": {"scrape_interval": "500ms", "scrape_timeout": "500ms", "evaluation_interval": "1s"},
              "rule_files": rule_files, "scrape_configs": scrapes}
    with tempfile.TemporaryDirectory(prefix="warren-prometheus-") as folder:
        box = pathlib.Path(folder)
        (box / "prometheus.yml").write_text(json.dumps(config))  # JSON is YAML.
        group = Group(["prometheus", f"--config.file={box}/prometheus.yml", f"--storage.tsdb.path={box}/data",
                       f"--web.listen-address=127.0.0.1:{port}", "--log.level=warn"], log=box / "log")
        try:
            server = Prometheus(port)
            await_that(lambda: server.is_up() or not group.alive(), "Prometheus answers")
            yield server
            if not group.alive():
                raise RuntimeError(f"Prometheus has ended:\n{(box / 'log').read_text()[-4000:]}")
        finally:
            group.kill()
