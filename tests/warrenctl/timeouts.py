"""Runs commands that must wait until their --timeout."""

from tests.harness.waiting import await_that


def assert_times_out(node, *words, seconds, reason=""):
    """The command must fail with this reason. It is repeated if a busy node has not answered within `seconds`."""
    errors = []

    def has_answered():
        ended = node.attempt(*words, "--timeout", str(seconds))
        errors.append(ended.stderr)
        if ended.returncode == 69 and "no answer within" in ended.stderr:
            return False
        assert ended.returncode == 75, f"{words} ended with {ended.returncode}:\n{ended.stdout}{ended.stderr}"
        return reason in ended.stderr

    await_that(has_answered, lambda: f"{words} names the reason {reason!r}: {errors[-1]}")
