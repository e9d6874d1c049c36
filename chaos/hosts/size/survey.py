"""Runs listings on nodes, measures their times, and compares their answers with the tables of `knowledge.py`."""

import collections
import contextlib
import http.client
import json
import subprocess
import time

from chaos.hosts.size.listings import EXIT_CODES, NO_LISTS

Timing = collections.namedtuple("Timing", "seconds what is_list")


class Survey:
    def __init__(self):
        self.step = ""  # What the run has done last.
        self.timings, self.compared, self.wrong = [], [], []  # Several threads append.

    @contextlib.contextmanager
    def timed(self, what, is_list=False):
        begun = time.monotonic()
        try:
            yield
        finally:
            self.timings.append(Timing(time.monotonic() - begun, what, is_list))

    def slowest_lists(self):
        return sorted((each for each in self.timings if each.is_list), reverse=True)

    def print_slowest(self):
        for title, timings in (("operations", sorted(self.timings, reverse=True)), ("lists", self.slowest_lists())):
            print(f"  The ten slowest {title}:")
            for timing in timings[:10]:
                print(f"  {timing.seconds:8.2f} s  {timing.what}", flush=True)

    def note_wrong(self, text):
        self.wrong.append(text)
        print(f"  wrong: {text}", flush=True)

    def ask(self, node, listings, tables, examples):
        """Runs the listings one after the other. Each failure, refusal or contradiction is one wrong answer."""
        for listing in listings:
            try:
                request = listing.path(examples) if listing.is_route else listing.words(examples)
            except KeyError as name:
                self.note_wrong(f"{listing.text} cannot be run: size/listings.py has no example for {name}")
                continue
            what = f"GET /api{request}" if listing.is_route else " ".join(["warrenctl", *request])
            what += f" on {node.name}, {self.step}"
            try:
                with self.timed(what, is_list=not any(name in listing.text for name in NO_LISTS)):
                    text = self._get(node, request, listing.status) if listing.is_route else self._run(node, request)
                answer = json.loads(text) if listing.rows else None
            except (_Refused, OSError, http.client.HTTPException, subprocess.TimeoutExpired, ValueError) as trouble:
                self.note_wrong(f"{what}: {trouble}")
                continue
            if listing.rows:
                self.compared.append(what)
            if found := [line for rows in listing.rows if (line := rows.contradiction(answer, tables, examples))]:
                self.note_wrong(f"{what}: {'; '.join(found)}")

    @staticmethod
    def _get(node, path, status):
        answer = node.api("GET", path)
        if answer.status != status:
            raise _Refused(f"status {answer.status}: {answer.body[:300]}")
        if missing := answer.headers.get("x-warren-missing-nodes"):
            raise _Refused(f"the answer lacks {missing}")
        return answer.body

    @staticmethod
    def _run(node, words):
        done = node.attempt(*words, timeout=60)
        if done.returncode not in EXIT_CODES.get(words[0], (0,)):
            raise _Refused(f"exit code {done.returncode}: {(done.stderr or done.stdout)[:300]}")
        return done.stdout


class _Refused(Exception):
    """A node has not answered a listing as it should."""
