"""Waits for conditions."""

import time

TIMEOUT = 60  # Seconds. Only a failing test waits so long, even on a busy machine.


def await_that(holds, what, seconds=TIMEOUT, every=None, error=AssertionError):
    """Returns the first value of holds() that is true. `what` describes the condition for the error after `seconds`;
    it may be a function, which can add the last state. Unless `every` sets the pause between two calls, it grows with
    the time waited, because many conditions start a program."""
    begun = time.monotonic()
    while not (value := holds()):
        waited = time.monotonic() - begun
        if waited > seconds:
            raise error(f"not reached within {seconds} s: {what() if callable(what) else what}")
        time.sleep(every or min(0.05 + waited / 10, 0.5))
    return value


def await_count(count, wanted, what):
    """Waits until count() has grown to `wanted`, and returns its last value. Fails only if it stops growing, so the
    work may be as slow as the machine is."""
    reached = count()
    while reached < wanted:
        reached = await_that(lambda: (now := count()) > reached and now, f"more than {reached} of {wanted} {what}")
    return reached
