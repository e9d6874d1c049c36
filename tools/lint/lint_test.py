#!/usr/bin/env python3
"""Tests that each lint rule reports violations, and nothing else."""

import pathlib
import tempfile
import unittest

import floors
import language
import lint
from tree import Tree

_FEATURES = "| feature | state | tests |\n|---|---|---|\n| x | planned | |\n"


class LintTest(unittest.TestCase):
    def faults(self, files):
        """Lints a valid repository with these additional files. Returns the faults as 'path:line [rule]'."""
        with tempfile.TemporaryDirectory() as root:
            tree = {"docs/features.md": _FEATURES, "docs/README.md": "The map.\n"}
            for path in files:
                for folder in pathlib.PurePosixPath(path).parents:
                    if str(folder) != "." and not str(folder).startswith("."):
                        tree[f"{folder}/README.md"] = "What it is.\n"
            for path, text in {**tree, **files}.items():
                if text is None:
                    continue
                target = pathlib.Path(root, path)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_text(text)
            return [
                f"{'warning ' if f.warning else ''}{f.path}:{f.line} [{f.rule}]"
                for f in lint.faults(Tree(root))
            ]

    def assert_fires(self, path, text, rule, line=1):
        self.assertEqual(self.faults({path: text}), [f"{path}:{line} [{rule}]"], text[:200])

    def assert_clean(self, path, text):
        self.assertEqual(self.faults({path: text}), [], text[:200])


class NamesTest(LintTest):
    def test_the_library_names_no_kind_of_group(self):
        for code in ("kind > GroupKind::kQueue", "kind == GroupKind{3}", "kind == kStreamCopyKind"):
            for path in ("replication/host/shard/a.cc", "replication/log/a.cc"):
                self.assert_fires(path, f"bool F() {{ return {code}; }}\n", "names")
        self.assert_clean("replication/host/a.cc", "void F(GroupKind kind, EnvelopeKind = EnvelopeKind::kRaft);\n")
        self.assert_clean("replication/host/a_test.cc", "auto kind = GroupKind::kQueue;\n")

    def test_protocols_decide_no_permissions(self):
        self.assert_fires("protocols/stream/a.cc", "void F(AccessCache* cache);\n", "names")
        self.assert_fires("protocols/stream/a.cc", "void F() { May(Right::kRead); }\n", "names")
        self.assert_clean("protocols/stream/a.cc", "void F(QueueAccess* access);  // No AccessCache.\n")

    def test_few_places_ask_for_streams(self):
        use = "bool F() { return traits().is_stream; }\n"
        self.assert_fires("management/a.cc", use, "names")
        self.assert_fires("server/admin/a.cc", use, "names")
        self.assert_clean("broker/a.cc", use * 10)
        self.assert_clean("broker/streams/a.cc", use * 11)
        self.assertEqual(len(self.faults({"broker/a.cc": use * 11})), 11)


class MembersTest(LintTest):
    @staticmethod
    def with_members(head, count):
        others = "  void F(int a, int b) { int c = a; }\n  using Id = int;\n  static constexpr int kMax = 1;\n"
        return f"{head} {{\n{others}" + "".join(f"  std::map<int, int> m{i}_{{}};\n" for i in range(count)) + "};\n"

    def test_a_class_has_at_most_30_data_members(self):
        self.assert_clean("broker/a.h", self.with_members("class A", 30))
        self.assert_clean("broker/a.h", self.with_members("struct Config", 31))
        self.assert_fires("broker/a.h", self.with_members("class A final : public B", 31), "members")
        self.assert_fires("broker/a.cc", self.with_members("struct A::Impl", 31), "members")

    def test_the_exceptions_are_few_and_needed(self):
        self.assertLessEqual(len(floors.LARGE_CLASSES), 3)
        self.assertFalse({"Group", "ShardBroker"} & set(floors.LARGE_CLASSES))
        for name, path in floors.LARGE_CLASSES.items():
            self.assert_clean(path, self.with_members(f"class {name}", 31))
            self.assert_fires(path, self.with_members(f"class {name}", 30), "members")


class UnusedTest(LintTest):
    def test_a_header_that_only_tests_include(self):
        files = {"net/a.h": "\n", "net/a.cc": '#include "net/a.h"\n', "net/a_test.cc": '#include "net/a.h"\n'}
        self.assertEqual(self.faults(files), ["net/a.h:1 [unused]"])
        self.assertEqual(self.faults({**files, "broker/b.cc": '#include "net/a.h"\n'}), [])

    def test_a_function_that_only_tests_call(self):
        files = {"net/a.h": "int Far();\nint Near() { return 1; }\n", "net/a.cc": "int Far() { return 1; }\n",
                 "net/a_test.cc": "int n = Far() + Near();\n"}
        self.assertEqual(self.faults(files), ["net/a.h:1 [unused]", "net/a.h:2 [unused]"])
        self.assertEqual(self.faults({**files, "broker/b.cc": "int n = Far() + Near();\n"}), [])


class FolderSizeTest(LintTest):
    def test_a_folder_has_at_most_40_sources_besides_tests(self):
        files = {f"net/a{i}.h": "\n" for i in range(40)}
        self.assertEqual(self.faults({**files, "net/a_test.cc": "\n"}), [])
        self.assertEqual(self.faults({**files, "net/a.cc": "\n"}), ["net/README.md:1 [size]"])

    def test_at_most_26_folders_are_at_the_top(self):
        files = {f"f{i}/a.txt": "\n" for i in range(25)}  # And docs/.
        self.assertEqual(self.faults(files), [])
        self.assertEqual(self.faults({**files, "g/a.txt": "\n"}), ["README.md:1 [size]"])


class PurityTest(LintTest):
    def test_pure_folders_must_not_use_these_names(self):
        for code in (
            "auto t = std::chrono::steady_clock::now();",
            "#include <ctime>",
            '#include "base/clock.h"',
            "auto t = absl::Now();",
            "std::random_device device;",
            "int r = rand();",
            "std::thread worker;",
            "#include <thread>",
            "std::mutex m_;",
            "absl::Mutex m_;",
            "#include <atomic>",
            "std::atomic<int> n_;",
            "std::ifstream in(path);",
            "#include <cstdio>",
            'std::printf("x");',
            "int fd = socket(1, 2, 3);",
            'const char* home = getenv("HOME");',
            '#include "base/logging/logger.h"',
            'WARREN_LOG_INFO("x");',
            "thread_local int depth;",
        ):
            self.assert_fires("raft/a.cc", "\n  " + code + "\n", "purity", line=2)

    def test_static_and_global_mutable_state(self):
        for code in (
            "  static int counter = 0;",
            "  static std::string name;",
            "  static std::function<void()> hook;",
            "  static int table[3] = {};",
            "  static const char* current = nullptr;",
            "int g_counter = 0;",
            "std::vector<int> seen;",
            "Config config{};",
            "inline bool enabled = false;",
        ):
            self.assert_fires("queue/a.cc", code + "\n", "purity")

    def test_similar_names_are_allowed(self):
        for code in (
            "// No clock: std::chrono::steady_clock, std::thread, getenv() and rand() stay out.",
            'WARREN_CHECK(ok) << "std::mutex";',
            "static_assert(sizeof(int) == 4);",
            "  static absl::StatusOr<Log> Open(const std::map<int, int>& files);",
            "  static constexpr int kMax = 3;",
            '  static const char* const kName = "x";',
            "constexpr std::array<int, 2> kTable = {1, 2};",
            "const Config kDefault{};",
            "int Add(int a, int b) {",
            "bool operator==(const A& a, const A& b) = default;",
            "using Index = base::Ordinal<struct IndexTag>;",
            "enum class Role : uint8_t { kLeader };",
            "struct Empty {};",
            "  std::chrono::milliseconds election_timeout{1};",
            "  const int x = 1'000'000, y = '\"'; // std::mutex",
        ):
            self.assert_clean("raft/a.h", code + "\n")

    def test_other_folders_and_tests_are_exempt(self):
        code = "#include <mutex>\nstd::mutex m;\n"
        self.assert_clean("replication/a.cc", code)
        self.assert_clean("raft/a_test.cc", code)


class ClocksTest(LintTest):
    def test_waits_that_depend_on_the_wall_clock(self):
        for code in (
            "changed_.WaitWithTimeout(&mutex_, absl::Seconds(1));",
            "mutex_.AwaitWithTimeout(done, left);",
            "over_.WaitForNotificationWithDeadline(until);",
            "grpc::Alarm alarm;",
            "const absl::Time until = absl::Now() + timeout;",
        ):
            self.assert_fires("server/a.cc", code + "\n", "clocks")
        self.assert_clean("server/a.cc", "changed_.Wait(&mutex_);\n")
        self.assert_clean("base/clock.cc", "return absl::Now();\n")


class IncludesTest(LintTest):
    def test_includes_of_higher_and_equal_layers_are_refused(self):
        self.assert_fires("base/a.h", '#include "raft/core/log.h"\n', "includes")
        self.assert_fires("raft/a.cc", '\n#include "queue/queue.h"\n', "includes", line=2)
        self.assert_fires("replication/log/a.h", '#include "replication/shard.h"\n', "includes")
        self.assert_fires("raft/a.h", '#include "tests/support/x.h"\n', "includes")

    def test_includes_of_lower_and_own_layers_are_allowed(self):
        self.assert_clean("raft/a.h", '#include "base/check.h"\n#include "raft/core/log.h"\n')
        self.assert_clean("chaos/sim/a.cc", '#include "raft/core/log.h"\n#include "absl/a.h"\n')
        self.assert_clean("raft/a_test.cc", '#include "tests/support/x.h"\n')

    def test_paths_not_from_the_root_are_refused(self):
        self.assert_fires("raft/a.cc", '#include "log.h"\n', "includes")

    def test_a_folder_without_a_layer_is_refused(self):
        self.assert_fires("attic/a.cc", "int F();\n", "includes")


class InterfacesTest(LintTest):
    def test_shared_rules_include_no_protocol(self):
        for path in ("broker/clients/a.cc", "operations/a.h", "management/routes/a.cc"):
            self.assert_fires(path, '#include "amqp/methods.h"\n', "interfaces")
            self.assert_fires(path, '#include "amqp/frame.h"\n', "interfaces")
            for header in ("protocols/stomp/frame.h", "protocols/amqp091/testing/test_client.h"):
                faults = self.faults({path: f'#include "{header}"\n'})
                self.assertCountEqual(faults, [f"{path}:1 [includes]", f"{path}:1 [interfaces]"])
            self.assert_clean(path, '#include "amqp/table.h"\n')

    def test_other_interfaces_do_not_include_the_http_api(self):
        for path in ("server/admin/a.cc", "server/monitoring/a.h"):
            self.assert_fires(path, '#include "management/http/url.h"\n', "interfaces")
            self.assert_clean(path, '#include "operations/a.h"\n')
        self.assert_fires("operations/a.cc", '#include "management/http/url.h"\n', "includes")
        self.assert_clean("server/node/a.cc", '#include "management/api.h"\n')

    def test_tests_may_use_a_client(self):
        for path in ("broker/a_test.cc", "management/testing/a.h"):
            self.assert_clean(path, '#include "amqp/methods.h"\n#include "protocols/amqp091/testing/a.h"\n')


class PermissionsTest(LintTest):
    LOOKUPS = (
        "return topology.FindPermission(user, vhost);",
        "return topology->FindTopicPermission(user, vhost, exchange);",
        "return content.permissions.contains(user);",
        "return content->topics.empty();",
        "return cluster::VerifyPassword(hash, password);",
    )

    def test_interfaces_do_not_look_up_users(self):
        for path in ("broker/publishing/a.cc", "protocols/stomp/a.cc", "management/login.cc", "server/admin/a.cc"):
            for code in self.LOOKUPS:
                self.assert_fires(path, f"\n  {code}\n", "permissions", line=2)

    def test_the_listed_code_and_tests_may(self):
        for path in ("broker/access/a.cc", "cluster/catalog/a.cc", "management/routes/users.cc", "broker/a_test.cc"):
            self.assert_clean(path, "".join(f"  {code}\n" for code in self.LOOKUPS))

    def test_similar_names_are_allowed(self):
        self.assert_clean("cli/a.cc", "  Print(reply.permissions());  // Not FindPermission().\n")


class CyclesTest(LintTest):
    def test_folders_that_include_each_other(self):
        files = {
            "raft/node.h": '#include "raft/log/log.h"\n',
            "raft/log/log.h": '\n#include "raft/log/disk/file.h"\n',
            "raft/log/disk/file.h": '\n\n#include "raft/types.h"\n',
            "raft/types.h": "",
        }
        self.assertEqual(self.faults(files), ["raft/node.h:1 [cycles]"])
        del files["raft/types.h"]  # Without this file, there is no cycle.
        self.assertEqual(self.faults(files), [])

    def test_tests_and_their_helpers_may_cause_cycles(self):
        files = {
            "raft/node.h": "",
            "raft/user.cc": '#include "raft/node.h"\n',
            "raft/core_test.cc": '#include "raft/testing/cluster.h"\n',
            "raft/testing/cluster.h": '#include "raft/node.h"\n',
        }
        self.assertEqual(self.faults(files), [])

    def test_unnecessary_exceptions_are_reported(self):
        up = '#include "chaos/sim/world.h"\n'
        down = '#include "chaos/sim/faults/fault.h"\n'
        files = {"chaos/sim/faults/fault.h": up, "chaos/sim/world.h": "", "chaos/sim/nemesis.h": down}
        self.assertEqual(self.faults(files), [])
        files["chaos/sim/nemesis.h"] = ""
        self.assertEqual(self.faults(files), ["tools/lint/floors.py:1 [cycles]"])


class PlantedTest(LintTest):
    def test_comparisons_with_planted_bugs_are_refused(self):
        for code in ("if (bug_ == PlantedBug::kLate) return;", "x = HostBug::kLost != bug;"):
            self.assert_fires("raft/a.cc", code + "\n", "planted")
        self.assert_clean("raft/a.cc", "if (base::IsPlanted<PlantedBug::kLate>(bug_)) return;\n")
        self.assert_clean("raft/a.cc", "if (bug_ == PlantedBug::kNone) Check();\n")
        self.assert_clean("chaos/a.cc", "if (bug == PlantedBug::kLate) return;\n")


class SizeTest(LintTest):
    def test_long_files(self):
        line = "// x\n"
        self.assert_clean("raft/a.cc", line * 500)
        self.assert_fires("raft/a.cc", line * 501, "size", line=501)
        self.assertEqual(self.faults({"base/a.cc": line * 501}), ["warning base/a.cc:501 [size]"])
        self.assert_fires("base/a.cc", line * 801, "size", line=801)

    def test_every_folder_has_a_short_readme(self):
        self.assertEqual(
            self.faults({"chaos/sim/a.h": "", "chaos/sim/README.md": None}),
            ["chaos/sim/README.md:1 [readme]"],
        )
        self.assertEqual(
            self.faults({"deploy/x.yaml": "", "deploy/README.md": None}),
            ["deploy/README.md:1 [readme]"],
        )
        self.assert_fires("base/README.md", "x\n" * 41, "readme", line=41)
        self.assert_clean("base/README.md", "x\n" * 40)


class TextTest(LintTest):
    def test_unfinished_work(self):
        for word in ("TO" + "DO", "FIX" + "ME"):
            self.assert_fires("base/a.cc", f"// {word}: later\n", "text")

    def test_paths_of_one_machine(self):
        for path in ("/wo" + "rk/x", "/ho" + "me/ann/x", "/ro" + "ot/x"):
            self.assert_fires("docs/a.md", f"\nsee {path}\n", "text", line=2)
        self.assert_clean("docs/a.md", "see /usr/share/x, ../work/x and https://a.example/work/\n")

    def test_links(self):
        self.assert_fires("docs/a.md", "[there](nowhere.md)\n", "text")
        self.assert_fires("docs/a.md", "# A b\n[there](#a)\n", "text", line=2)
        self.assert_fires("docs/a.md", "[there](README.md#nowhere)\n", "text")
        self.assert_clean("docs/a.md", "## `A`, b\n[here](#a-b) [out](https://a.example#x) [up](..)\n")

    def test_missing_pages_in_comments_are_reported(self):
        self.assert_fires("base/a.cc", "\n// docs/formats/nothing.md\n", "text", line=2)
        self.assert_clean("base/a.cc", "// docs/features.md\n")


class FeaturesTest(LintTest):
    def row(self, row):
        tests = {
            "raft/core/log_test.cc": "TEST(RaftLogTest, Works) {}\n",
            "tests/CMakeLists.txt": "add_test(NAME dev.door COMMAND x)\nwarren_fuzz(NAME fuzz_a)\n",
        }
        return self.faults({**tests, "docs/features.md": _FEATURES + row + "\n"})

    def test_working_features_name_existing_tests(self):
        for name in ("RaftLogTest", "RaftLogTest.Works", "dev.door", "fuzz.fuzz_a", "raft/"):
            self.assertEqual(self.row(f"| log | works | `{name}` |"), [], name)

    def test_a_missing_test_is_a_fault(self):
        fault = ["docs/features.md:4 [features]"]
        self.assertEqual(self.row("| log | works | |"), fault)
        self.assertEqual(self.row("| log | works | `RaftLogTest.Breaks` |"), fault)
        self.assertEqual(self.row("| log | partly | `OtherTest` |"), fault)
        self.assertEqual(self.row("| log | nearly | |"), fault)

    def test_a_missing_page_is_a_fault(self):
        self.assertIn(
            "docs/features.md:1 [features]", self.faults({"docs/features.md": None, "LICENSE": ""})
        )


class LogEventsTest(LintTest):
    _LOGS = """
        log.Info("a.logged", {{"x", 1}});  // log.Info("a.comment");
        is_lost ? log.Warning("a.conditional") : Note(found ? base::LogName("a.named") : other);
        const Deed deed{.event = "a.member"};
        void Note(base::LogName event, Fields fields) const {
        Note("a.passed_on");
        base::LogName EventOf(int code) {
          return "a.returned";
}
    """

    def test_the_page_lists_exactly_the_logged_events(self):
        names = ("logged", "conditional", "named", "member", "passed_on", "returned")
        page = "".join(f"| `a.{name}` | info |\n" for name in names)
        sources = {"server/a.cc": self._LOGS, "server/a_test.cc": 'log.Info("a.test");\n'}
        self.assertEqual(self.faults({**sources, "docs/log-events.md": page}), [])
        self.assertEqual(
            self.faults({**sources, "docs/log-events.md": page.replace("a.logged", "a.old")}),
            ["docs/log-events.md:1 [log_events]", "server/a.cc:2 [log_events]"],
        )

    def test_a_missing_page_is_a_fault(self):
        self.assertIn("docs/log-events.md:1 [log_events]", self.faults({"server/a.cc": self._LOGS}))


class LanguageTest(unittest.TestCase):
    def places(self, path, text):
        with tempfile.TemporaryDirectory() as root:
            pathlib.Path(root, path).write_text(text)
            return [(place.line, place.kind) for place in language.places(Tree(root))]

    def test_places_that_are_hard_to_read(self):
        long = "one two three four five " * 7
        self.assertEqual(self.places("a.h", f"\n// {long}.\n"), [(2, language.LONG)])
        self.assertEqual(self.places("a.md", f"Short.\n{long}\n"), [(2, language.LONG)])
        self.assertEqual(self.places("a.h", "// A\n// word: whoever\n"), [(2, language.VAGUE)])
        self.assertEqual(self.places("a.h", "// Who asks may be gone.\n"), [(1, language.VAGUE)])
        comment = "// x\n" * 4
        self.assertEqual(self.places("a.cc", comment + "int F();\n"), [(1, language.LARGE)])

    def test_plain_text_has_no_places(self):
        self.assertEqual(self.places("a.cc", "// Returns the number of messages.\nint F();\n"), [])
        self.assertEqual(self.places("a.md", "```\nwhoever\n```\n`whoever`\n"), [])
        row = "//   name     one two three four five six seven eight nine ten\n"
        self.assertEqual(self.places("a.h", "// A table:\n//\n" + row * 4), [])
        about_file = "// x\n" * 4 + "#include <a>\n\nint F();\n"
        self.assertEqual(self.places("a.cc", about_file), [])


if __name__ == "__main__":
    unittest.main()
