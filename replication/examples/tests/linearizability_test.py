"""Shows that the checker accepts and refuses the right histories."""

import unittest

from replication.examples.tests.linearizability import Operation, violated_keys


def put(value, began, ended, previous):
    return Operation("k", value, began, ended, previous)


def get(began, ended, value):
    return Operation("k", None, began, ended, value)


def unknown_put(value, began):
    return Operation("k", value, began)


LINEARIZABLE = {
    "concurrent writes in either order": [put("a", 0, 3, "b"), put("b", 1, 2, ""), get(4, 5, "a")],
    "reads before and after a pending write": [put("a", 0, 9, ""), get(1, 2, ""), get(3, 4, "a")],
    "an unknown write that never happens": [unknown_put("a", 0), get(1, 2, "")],
    "an unknown write that happens late": [unknown_put("a", 0), put("b", 1, 2, ""), get(3, 4, "a")],
}
NOT_LINEARIZABLE = {
    "a stale read": [put("a", 0, 1, ""), put("b", 2, 3, "a"), get(4, 5, "a")],
    "a lost write": [put("a", 0, 3, ""), put("b", 1, 2, "")],
    "reads that go back in time": [put("a", 0, 9, ""), get(1, 2, "a"), get(3, 4, "")],
    "a read from the future": [get(0, 1, "a"), unknown_put("a", 2)],
    "a value that was never written": [get(0, 1, "a")],
    "the result of a write's second copy": [put("a", 0, 1, "a")],
    "an unknown write that happens twice": [unknown_put("a", 0), put("b", 1, 2, "a"), get(3, 4, "a")],
}


class LinearizabilityTest(unittest.TestCase):
    def test_histories_are_judged_correctly(self):
        for histories, expected in ((LINEARIZABLE, []), (NOT_LINEARIZABLE, ["k"])):
            for name, history in histories.items():
                with self.subTest(name):
                    self.assertEqual(violated_keys(history), expected)


if __name__ == "__main__":
    unittest.main()
