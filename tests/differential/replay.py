"""Compares Warren with the recorded answers of RabbitMQ, and checks the table of intended differences."""

import concurrent.futures
import gzip
import json
import pathlib
import unittest

from tests.differential import comparison, generator, intended, judge
from tests.harness import programs, runner

_FILE = pathlib.Path(__file__).with_name("recorded.json.gz")
_SEEDS = [*range(1, 301), *range(generator.FIRST_MIXED_SEED, generator.FIRST_MIXED_SEED + 50)]


def record(pool, rabbitmqs):
    """Writes the answers by the digest of their program."""
    generated = [generator.generate(seed) for seed in _SEEDS]
    answers = pool.map(lambda program: rabbitmqs.answers(program, comparison.PACES[1]), generated)
    text = json.dumps(dict(zip(map(generator.digest, generated), answers)), sort_keys=True, separators=(",", ":"))
    _FILE.write_bytes(gzip.compress(text.encode(), mtime=0))


class ReplayTest(unittest.TestCase):
    def test_warren_answers_like_rabbitmq(self):
        recorded = json.loads(gzip.decompress(_FILE.read_bytes()))
        generated = {seed: generator.generate(seed) for seed in _SEEDS}
        self.assertTrue(set(map(generator.digest, generated.values())) == set(recorded),
                        "the generator has changed: run ./dev compare --record")
        warren = self.enterContext(comparison.warren())

        def compare(seed):
            answers = recorded[generator.digest(generated[seed])]
            return comparison.compare(generated[seed], warren, lambda *_: answers)[0]

        seeds = sorted(generated, key=lambda seed: -generated[seed].count(["wait"]))  # Others run during the waits.
        with concurrent.futures.ThreadPoolExecutor(comparison.THREADS) as pool:
            failures = [f"seed {seed}:\n{found[0]}" for seed, found in zip(seeds, pool.map(compare, seeds)) if found]
        if failures:
            self.fail("\n".join([*failures, f"{len(failures)} programs differ. To shorten: ./dev compare --seeds N"]))


class TableTest(unittest.TestCase):
    def test_each_entry_has_a_reason_and_is_documented(self):
        document = " ".join((programs.ROOT / "docs" / "differences-from-rabbitmq.md").read_text().split())
        for entry in intended.TABLE:
            self.assertTrue(entry.applies.__doc__, f"'{entry.title}' has no reason")
            self.assertTrue(f"**{entry.title}" in document, f"the document lacks '{entry.title}'")

    def test_no_entry_excuses_a_lost_message(self):
        """Each version's answer stands in for Warren's, with one message less in one step."""
        recorded, tried = json.loads(gzip.decompress(_FILE.read_bytes())), 0
        for program in map(generator.generate, _SEEDS[:100]):
            if any(word in json.dumps(program) for word in ("max-length", "message-ttl", "expiration")):
                continue
            for version, answer in recorded[generator.digest(program)].items():
                for index, seen in enumerate(answer):
                    for lossy in _with_one_message_less(seen):
                        found = judge.differences(program, [*answer[:index], lossy], {version: answer})
                        self.assertIsNone(intended.entry_for(found[-1]), str(found[-1]))
                        tried += 1
        self.assertGreater(tried, 500)


def _with_one_message_less(seen):
    for queue, counts in seen.get("ready", {}).items():
        if counts and counts[0]:
            yield seen | {"ready": seen["ready"] | {queue: [counts[0] - 1, counts[1]]}}
    for channel, messages in judge.arrivals(seen).items():
        if len(messages) > 1:
            yield seen | {str(channel): list(map(str, messages[1:]))}


if __name__ == "__main__":
    runner.main()
