"""Times at which a client of MQTT did not find its stored session or its latest retained message, or kept its id after a takeover."""

from chaos.hosts.bounds import AtMost

BOUND = AtMost(0)


def measure(trial):
    return trial.ledger.counts["sessions"], trial.ledger.examples["sessions"]
