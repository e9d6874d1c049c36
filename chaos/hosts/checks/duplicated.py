"""Messages that came again although their queue had certainly applied the acknowledgement.

`ledger.py` explains how a client can know that. With links, counts the messages that a link has stored twice. With
streams, counts the messages that have a second offset."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    kind = "repeated" if trial.has_links else "duplicated"
    return trial.ledger.counts[kind], trial.ledger.examples[kind]
