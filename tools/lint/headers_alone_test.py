#!/usr/bin/env python3
"""Tests that headers_alone.py finds the headers that do not compile alone."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from checkout import commit

_SCRIPT = pathlib.Path(__file__).with_name("headers_alone.py").resolve()
_LONELY = "#pragma once\nstruct Lonely { std::string name; };\n"


class HeadersAloneTest(unittest.TestCase):
    def check(self, files, committed=None, options=()):
        """Runs the script in a project with `files`. Returns its exit code and its output. With
        `committed`, the script checks only the headers that differ from these files."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder).resolve()
            build = root / "build"
            build.mkdir()
            if committed is not None:
                commit(root, committed)
            entries = []
            for path, text in files.items():
                (root / path).parent.mkdir(exist_ok=True)
                (root / path).write_text(text)
                flags = f"-include {root}/room/early.h" if "later" in path else ""
                if "precompiled" in path:  # As CMake writes it for clang.
                    flags = f"-Xclang -include-pch -Xclang x.pch -Xclang -include -Xclang {root}/room/early.h"
                command = f"g++ -std=c++23 -I{root} {flags} -o x.o -c {root / path}"
                if path.endswith(".cc"):
                    entries.append(
                        {"directory": str(build), "command": command, "file": str(root / path)}
                    )
            (build / "compile_commands.json").write_text(json.dumps(entries))
            done = subprocess.run(
                [sys.executable, str(_SCRIPT), "--build", "build", *options]
                + (["--since", "HEAD"] if committed is not None else []),
                cwd=root,
                env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"},
                capture_output=True,
                text=True,
            )
            return done.returncode, done.stdout + done.stderr

    def test_missing_include_is_reported(self):
        code, said = self.check(
            {
                "room/lonely.h": _LONELY,
                "room/fine.h": "#pragma once\n#include <string>\nstruct Fine { std::string s; };\n",
                "room/user.cc": '#include <string>\n#include "room/lonely.h"\n',
            }
        )
        self.assertEqual(code, 1, said)
        self.assertIn("room/lonely.h does not compile alone", said)
        self.assertIn("0 checked by the build, 2 compiled, 1 with faults", said)

    def test_headers_that_are_left_out_after_the_time_are_counted(self):
        code, said = self.check({"room/lonely.h": _LONELY, "room/user.cc": ""}, options=["--for", "0"])
        self.assertEqual(code, 0, said)
        self.assertIn("1 skipped: the time is over", said)
        self.assertIn("0 compiled", said)

    def test_header_included_first_by_a_source_is_not_compiled(self):
        source = '// What it does.\n\n#include "room/fine.h"\n\n#include <string>\n'
        files = {"room/fine.h": "#pragma once\nstruct Fine {};\n", "room/fine.cc": source}
        code, said = self.check(files)
        self.assertEqual(code, 0, said)
        self.assertIn("1 checked by the build, 0 compiled", said)

    def test_source_after_a_precompiled_header_does_not_count(self):
        code, said = self.check(
            {
                "room/early.h": "#pragma once\n#include <string>\n",
                "room/lonely.h": _LONELY,
                "room/lonely_later.cc": '#include "room/lonely.h"\n',
                "room/other.cc": "int Other();\n",
            }
        )
        self.assertEqual(code, 1, said)
        self.assertIn("0 checked by the build, 2 compiled, 1 with faults", said)

    def test_precompiled_headers_hide_no_missing_include(self):
        for source in ("room/later.cc", "room/precompiled.cc"):
            code, said = self.check({"room/early.h": "#pragma once\n#include <string>\n", "room/lonely.h": _LONELY, source: ""})
            self.assertEqual(code, 1, said)
            self.assertIn("2 compiled, 1 with faults", said)

    def test_unchanged_headers_can_be_skipped(self):
        old = {"room/old.h": _LONELY, "room/lonely.h": "#pragma once\n"}
        code, said = self.check(
            {**old, "room/lonely.h": _LONELY, "room/other.cc": "int Other();\n"}, committed=old
        )
        self.assertEqual(code, 1, said)
        self.assertIn("0 checked by the build, 1 compiled, 1 with faults", said)

    def test_source_with_a_declaration_before_the_include_does_not_count(self):
        source = 'namespace std { struct string {}; }\n#include "room/lonely.h"\n'
        code, said = self.check({"room/lonely.h": _LONELY, "room/lonely.cc": source})
        self.assertEqual(code, 1, said)


if __name__ == "__main__":
    unittest.main()
