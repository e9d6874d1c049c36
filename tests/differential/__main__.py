"""Plays generated programs on Warren and on RabbitMQ 3.10 and 4.2, and compares all that their client sees."""

import argparse
import collections
import concurrent.futures
import pathlib
import signal
import sys

from tests.differential import comparison, generator, intended, replay
from tests.harness import programs


def seeds(text):
    first, _, last = text.partition("..")
    return range(int(first), int(last or first) + 1)


def parse():
    parser = argparse.ArgumentParser(prog="./dev compare", description=__doc__)
    programs.add_option(parser)
    parser.add_argument("--seeds", type=seeds, default="1..1000", metavar="FIRST..LAST", help="default: %(default)s")
    parser.add_argument("--nodes", type=int, choices=(1, 3, 5), default=1, help="Warren's nodes (default: 1)")
    parser.add_argument("--cache", type=pathlib.Path, default=programs.ROOT / "build" / "differential",
                        metavar="FOLDER", help="keeps RabbitMQ's answers (default: build/differential)")
    parser.add_argument("--shorten", type=int, default=10, metavar="N",
                        help="shorten one program for each of the first N kinds of differences (default: %(default)s)")
    parser.add_argument("--record", action="store_true", help="only write the answers that ./dev test replays")
    return parser.parse_args()


def run(options, pool, rabbitmqs, warren):
    def compare(program, paces=comparison.PACES):
        return comparison.compare(program, warren, rabbitmqs.answers, paces)

    def shorten(difference):
        short = comparison.shorten(difference, lambda program: compare(program, comparison.PACES[:1])[0])
        return short if compare(short.steps[:short.index + 1])[0] else difference

    kinds, explained, failed = collections.defaultdict(dict), collections.Counter(), 0
    for seed, (differences, titles) in zip(options.seeds, pool.map(compare, map(generator.generate, options.seeds))):
        explained.update(titles)
        if differences:
            failed += 1
            kinds[differences[0].kind][seed] = differences[0]
            print(f"seed {seed} differs in step {differences[0].index + 1}", file=sys.stderr, flush=True)
    examples = [min(each.values(), key=lambda difference: difference.index) for each in kinds.values()]
    examples[:options.shorten] = pool.map(shorten, examples[:options.shorten])
    for by_seed, example in zip(kinds.values(), examples):
        print(f"seeds {' '.join(map(str, by_seed))}, for example:\n{example}\n")
    for entry in intended.TABLE:
        print(f"{explained[entry.title]:6}  {entry.title}")
    print(f"{len(options.seeds)} programs, {failed} with a difference outside the table")
    return 1 if failed else 0


def main():
    options = parse()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    pool = concurrent.futures.ThreadPoolExecutor(comparison.THREADS)
    try:
        with comparison.RabbitMqs(options.cache) as rabbitmqs:
            if options.record:
                return replay.record(pool, rabbitmqs)
            with comparison.warren(options.nodes) as warren:
                return run(options, pool, rabbitmqs, warren)
    except programs.Missing as missing:
        return f"error: {missing}"
    finally:
        pool.shutdown(cancel_futures=True)


if __name__ == "__main__":
    sys.exit(main())
