#!/usr/bin/env python3
"""Tests that checking sources in batches reports the same faults as checking each source alone."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from checkout import commit

_TIDY = pathlib.Path(__file__).with_name("tidy.py").resolve()
_CONFIG = """
Checks: '-*,google-explicit-constructor,modernize-use-using,readability-identifier-naming'
WarningsAsErrors: '*'
HeaderFilterRegex: '/room/'
CheckOptions:
  - { key: readability-identifier-naming.FunctionCase, value: CamelCase }
"""


class TidyTest(unittest.TestCase):
    def tidy(self, files, *names, committed=None):
        """Runs tidy.py in a project with `files`. Returns its exit code and output.

        With `committed`, the project is a git checkout with one commit that contains these files."""
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder).resolve()
            build = root / "build"
            build.mkdir()
            (root / ".clang-tidy").write_text(_CONFIG)
            if committed is not None:
                commit(root, committed)
            entries = []
            for path, text in files.items():
                (root / path).parent.mkdir(exist_ok=True)
                (root / path).write_text(text)
                command = f"clang++ -std=c++23 -Wall -Werror -I{root} -o x.o -c {root / path}"
                if path.endswith(".cc"):
                    entries.append(
                        {"directory": str(build), "command": command, "file": str(root / path)}
                    )
            (build / "compile_commands.json").write_text(json.dumps(entries))
            done = subprocess.run(
                [sys.executable, str(_TIDY), "--build", "build", *names],
                cwd=root,
                env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"},
                capture_output=True,
                text=True,
            )
            return done.returncode, done.stdout + done.stderr

    def test_valid_sources_with_conflicting_names_pass(self):
        text = "namespace { struct Table { int %s; }; }\nint %s() { return Table{4}.%s; }\n"
        words = ["legs", "rows", "seats"]
        code, said = self.tidy(
            {f"room/{word}.cc": text % (word, word.capitalize(), word) for word in words}
        )
        self.assertEqual(code, 0, said)
        self.assertIn("tidy: 3 files, 0 with faults", said)

    def test_only_the_file_with_the_fault_is_reported(self):
        code, said = self.tidy(
            {
                "room/a.cc": "int Good() { return 1; }\n",
                "room/b.cc": "int badName() { return 1; }\n",
                "room/c.cc": "int GoodToo() { return 1; }\n",
            }
        )
        self.assertEqual(code, 1, said)
        self.assertIn("tidy: 3 files, 1 with faults", said)
        self.assertRegex(said, r"room/b.cc:1:5: error: .*badName.*\[readability-identifier-naming")

    def test_a_source_with_conflicting_names_is_checked(self):
        code, said = self.tidy(
            {
                "room/a.cc": "namespace { struct Table { int legs; }; }\nTable a{4};\n",
                "room/b.cc": "namespace { struct Table { long rows; }; }\n"
                "Table b{4};\ntypedef int Rows;\n",
            }
        )
        self.assertEqual(code, 1, said)
        self.assertRegex(said, r"room/b.cc:3:1: error: .*\[modernize-use-using")

    def test_a_fault_in_a_header_is_reported_once(self):
        include = '#include "room/a.h"\n'
        code, said = self.tidy(
            {
                "room/a.h": "#pragma once\nstruct Key { Key(int number); };\n",
                **{f"room/{name}.cc": f"{include}int {name.upper()}();\n" for name in "abcd"},
            }
        )
        self.assertEqual(code, 1, said)
        self.assertIn("tidy: 4 files, 1 with faults", said)
        self.assertRegex(said, r"room/a.h:2:14: error: .*\[google-explicit-constructor")

    def test_faults_that_only_a_batch_causes_are_not_reported(self):
        code, said = self.tidy(  # In one unit, both calls select Size(int), so Size(long) is unused.
            {
                "room/a.cc": "namespace { int Size(int) { return 1; } }\nint a = Size(1);\n",
                "room/b.cc": "namespace { int Size(long) { return 2; } }\nint b = Size(1);\n",
            }
        )
        self.assertEqual(code, 0, said)

    def test_a_source_that_does_not_compile_hides_no_other_faults(self):
        code, said = self.tidy(
            {
                "room/a.cc": "int Broken( { return 1; }\n",
                "room/b.cc": "int badName() { return 1; }\n",
                "room/c.cc": "int Good() { return 1; }\n",
            }
        )
        self.assertEqual(code, 1, said)
        self.assertRegex(said, r"room/a.cc:1:\d+: error: .*\[clang-diagnostic-error")
        self.assertRegex(said, r"room/b.cc:1:5: error: .*badName")

    def test_single_files(self):
        files = {"room/a.cc": "int badName() { return 1; }\n", "room/b.cc": "int B();\n"}
        self.assertEqual(self.tidy(files, "room/b.cc")[0], 0)
        self.assertEqual(self.tidy(files, "room/a.cc")[0], 1)
        code, said = self.tidy(files, "room/c.cc")
        self.assertEqual(code, 1)
        self.assertIn("no target builds room/c.cc", said)

    def test_each_source_is_in_one_part(self):
        files = {f"room/{name}.cc": f"int {name.upper()}();\n" for name in map("f{}".format, range(71))}
        counts = [self.tidy(files, "--part", number, "3")[1].split()[1] for number in "123"]
        self.assertEqual(counts, ["36", "35", "0"])

    def test_since_a_commit_only_changed_sources_are_checked(self):
        old = {"room/a.cc": "int badOld() { return 1; }\n", "room/b.cc": "int B();\n"}
        new = {**old, "room/b.cc": "int badNew() { return 1; }\n"}
        code, said = self.tidy(new, "--since", "HEAD", committed=old)
        self.assertEqual(code, 1, said)
        self.assertIn("tidy: 1 files, 1 with faults", said)
        self.assertIn("badNew", said)

    def test_since_a_commit_a_changed_header_is_checked_with_one_source_that_includes_it(self):
        sources = {f"room/{name}.cc": '#include "room/key.h"\n' for name in "abc"}
        old = {"room/key.h": "#pragma once\n", **sources}
        new = {**old, "room/key.h": "#pragma once\nstruct Key { Key(int number); };\n"}
        code, said = self.tidy(new, "--since", "HEAD", committed=old)
        self.assertEqual(code, 1, said)
        self.assertIn("tidy: 1 files, 1 with faults", said)

    def test_since_a_commit_a_file_whose_comments_changed_is_not_checked(self):
        old = {"room/a.cc": 'int badOld() { return 65\'535; }  // it\'s old\n', "room/b.cc": "int B();\n"}
        new = {**old, "room/a.cc": '// New.\nint badOld() { return 65\'535; }\n'}
        code, said = self.tidy(new, "--since", "HEAD", committed=old)
        self.assertEqual(code, 0, said)
        self.assertIn("tidy: 0 files, 0 with faults", said)

    def test_since_an_unknown_commit_everything_is_checked(self):
        files = {"room/a.cc": "int badName() { return 1; }\n", "room/b.cc": "int B();\n"}
        code, said = self.tidy(files, "--since", "no-such-commit", committed=files)
        self.assertEqual(code, 1, said)
        self.assertIn("commit no-such-commit not found", said)
        self.assertIn("tidy: 2 files, 1 with faults", said)


if __name__ == "__main__":
    unittest.main()
