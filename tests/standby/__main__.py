"""An active cluster and its standby, with real nodes."""

from tests.harness import runner
from tests.standby import availability, backups, clocks, copies, losses, pairing, promotions, superseded, switchovers

if __name__ == "__main__":
    runner.main(pairing, copies, promotions, switchovers, availability, losses, superseded, backups, clocks)
