"""clocks: timeouts are measured with the monotonic clock.

Debian's Abseil and gRPC convert timeouts to times of the wall clock. If the wall clock is set back by an
hour, such a wait takes an hour longer.
"""

import re

import floors
from tree import Fault, code_only, line_of

_INSTEAD = "use base/threads/timed_wait.h or base/threads/notification.h"
# Forbidden names -> what to use instead.
_BANNED = {
    r"\b(?:Await|Wait|LockWhen|ReaderLockWhen|WaitForNotification)With(?:Timeout|Deadline)\b": _INSTEAD,
    r"\bgrpc::Alarm\b": "use EventLoop::RunAfter()",
    r"\babsl::Now\b": "use base::Clock::Now(), or Clock::WallNow() for times that are shown to people",
}
_MAY = (
    "base/clock",
    "base/threads/tsan_abseil.cc",  # Annotates Abseil's functions for ThreadSanitizer.
    "replication/transport/grpc/event_loop",
)


def check(tree):
    for path in tree.select(".h", ".cc"):
        if path.startswith(_MAY) or floors.owner(path, floors.PURE):  # The rule purity forbids all clocks there.
            continue
        code = code_only(tree.files[path])
        for pattern, instead in _BANNED.items():
            for match in re.finditer(pattern, code):
                message = f"{match.group()} depends on the wall clock: {instead}"
                yield Fault(path, line_of(code, match.start()), "clocks", message)
