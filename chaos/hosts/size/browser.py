"""Opens the pages of the web UI in Chromium, through the DevTools protocol on a pair of pipes."""

import base64
import contextlib
import itertools
import json
import os
import select
import shutil
import signal
import subprocess

from chaos.hosts.nodes import ADMINISTRATOR, PASSWORD
from chaos.hosts.stage import Failed
from tests.harness.waiting import TIMEOUT, await_that

_OPTIONS = ("--headless", "--no-sandbox", "--remote-debugging-pipe", "--no-proxy-server", "--disable-gpu", "--no-first-run",
            "--disable-dev-shm-usage", "--disable-background-networking", "--disable-component-update")
# Null while the page loads. A page that has just been left still has the mark that open() has set.
_STATE = """document.querySelector("main h1:not([data-left]), main [role=alert]:not([data-left])")
  && !document.querySelector(".loading") ? {
    alerts: [...document.querySelectorAll("[role=alert]")].map(each => each.textContent),
    links: [...document.querySelectorAll("a[href^='#/']")].map(each => each.getAttribute("href")),
  } : null"""


def _find():
    """Returns the path of Chromium; None if the machine has none."""
    names = [os.environ["CHROMIUM"]] if "CHROMIUM" in os.environ else ["chromium", "chromium-browser", "google-chrome"]
    return next(filter(None, map(shutil.which, names)), None)


class _Tab:
    def __init__(self, process):
        self._process, self._numbers, self._rest, self._session = process, itertools.count(1), b"", {}
        self.exceptions, self._output = [], select.poll()
        self._output.register(process.stdout)
        target = self.call("Target.createTarget", url="about:blank")
        self._session = self.call("Target.attachToTarget", flatten=True, **target)
        self.call("Runtime.enable")
        self.call("Page.enable")

    def call(self, method, **params):
        number = next(self._numbers)
        request = {"id": number, "method": method, "params": params, **self._session}
        self._process.stdin.write(json.dumps(request).encode() + b"\0")
        while (message := self._receive()).get("id") != number:
            if message.get("method") == "Runtime.exceptionThrown":
                details = message["params"]["exceptionDetails"]
                self.exceptions.append(details.get("exception", {}).get("description", details["text"]))
        if "error" in message:
            raise Failed(f"Chromium has refused {method}: {message['error']}")
        return message["result"]

    def evaluate(self, expression):
        return self.call("Runtime.evaluate", expression=expression, returnByValue=True)["result"].get("value")

    def open(self, url):
        """Returns the texts of the page's errors, and its links, once it has loaded its data."""
        self.evaluate('document.querySelectorAll("main h1, main [role=alert]").forEach(each => each.dataset.left = 1)')
        self.call("Page.navigate", url=url)
        state = await_that(lambda: self.evaluate(_STATE), f"{url} has loaded", every=0.02, error=Failed)
        errors, self.exceptions = state["alerts"] + self.exceptions, []
        return errors, state["links"]

    def _receive(self):
        while b"\0" not in self._rest:
            if not self._output.poll(1000 * TIMEOUT) or not (data := self._process.stdout.read(1 << 20)):
                raise Failed("Chromium does not answer")
            self._rest += data
        message, _, self._rest = self._rest.partition(b"\0")
        return json.loads(message)


@contextlib.contextmanager
def _tab(folder):
    # Chromium reads from descriptor 3 and writes to 4. It ends when they are closed, also if this program is killed.
    command = ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", _find(), *_OPTIONS,
               f"--user-data-dir={folder}"]
    folder.mkdir()
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True,
                          env=os.environ | {"HOME": str(folder), "TMPDIR": "."}, cwd=folder) as process:
        try:
            yield _Tab(process)
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def open_pages(node, folder, survey, vhost):
    """Follows the links of the UI, to each section and to one object of each section. Also opens the largest objects of
    the vhost. Returns the number of pages; None without Chromium."""
    if not _find():
        print("skipped the pages of the web UI: there is no Chromium on PATH or in CHROMIUM", flush=True)
        return None
    token = base64.b64encode(f"{ADMINISTRATOR}:{PASSWORD}".encode()).decode()
    queue = vhost.first("quorum")
    pages = ["#/", f"#/vhosts/{vhost.name}", f"#/topology?vhost={vhost.name}", f"#/queues/{vhost.name}/{queue.name}",
             f"#/exchanges/{vhost.name}/{queue.bindings[0][0]}"]
    seen = {("", False)}
    with _tab(folder) as tab:
        tab.call("Page.addScriptToEvaluateOnNewDocument", source=f"sessionStorage.setItem('warren.token', '{token}')")
        for page in pages:  # The list grows.
            with survey.timed(what := f"the page {page} of {node.name}"):
                errors, links = tab.open(f"http://{node.address}:15672/{page}")
            if errors:
                survey.note_wrong(f"{what}: {'; '.join(errors)}")
            for link in links:
                section, _, name = link[2:].partition("?")[0].partition("/")
                if (section, bool(name)) not in seen:
                    seen.add((section, bool(name)))
                    pages.append(link)
    return len(pages)
