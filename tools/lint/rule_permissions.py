"""permissions: only broker/access/ decides with the catalog's permissions and passwords. Tests are exempt.

Any other lookup would be wrong for the users of another backend, who are not in the catalog.
"""

import re

import floors
from tree import Fault, code_only, is_test_code, line_of

_LOOKUP = re.compile(
    r"\b(?:FindPermission|FindTopicPermission|ForEachTopicPermission|VerifyPassword)\b"
    r"|(?:\.|->)\s*(?:permissions|topics)\b(?!\s*\()"  # Members of VhostContent, not accessors of protobuf.
)


def check(tree):
    for path in tree.select(".h", ".cc"):
        if is_test_code(path) or floors.owner(path, floors.MAY_READ_PERMISSIONS) is not None:
            continue
        code = code_only(tree.files[path])
        for match in _LOOKUP.finditer(code):
            message = f"{match.group()} reads the catalog's users; ask the Principal or the Authenticator instead"
            yield Fault(path, line_of(code, match.start()), "permissions", message)
