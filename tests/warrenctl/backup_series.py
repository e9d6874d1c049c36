"""Tests of targets with several series: retention, missing series, and the files of streams that series share."""

import os
import shutil

from tests.harness.warren import Node
from tests.standby.clients import consume
from tests.warrenctl.backup import STREAM, _Test
from tests.warrenctl.queues import publish


class BackupSeriesTest(_Test):
    def setUp(self):
        super().setUp()
        self.node = self.enterContext(Node())
        self.ctl = self.node.ctl

    def back_up(self, *options):
        return self.ctl("backup", self.target, *options)

    def follow(self, *options, meanwhile=lambda: None):
        backup = self.start(self.node, "backup", self.target, "--follow", *options)
        self.await_cut(self.node)
        meanwhile()
        self.await_cut(self.node)
        self.stop(backup)

    def numbers(self):
        return [row["number"] for row in self.series(self.node)]

    def bytes_stored(self):
        return sum(path.stat().st_size for path in self.target.glob("*/*"))

    def append(self, count):
        """Adds messages to the stream "log", each in a chunk of its own."""
        added = [os.urandom(100_000) for _ in range(count)]
        for body in added:
            publish(self.node, "log", body, **STREAM)
        return added

    def restored_log(self, count):
        self.ctl("restore", self.target, "--queue", "log", "--as", "copy")
        client, frames = consume(self, "copy", count, arguments={"x-stream-offset": "first"})
        client.close()
        return [frame.body for frame in frames]

    def test_a_follower_keeps_a_day_although_it_has_enough_series(self):
        for _ in range(2):
            self.back_up()
        self.follow("--keep", "1")
        self.assertEqual(self.numbers(), [1, 2])

    def test_another_backup_keeps_the_series_of_a_follower(self):
        follower = self.start(self.node, "backup", self.target, "--follow")
        self.await_cut(self.node)
        self.back_up("--keep", "1")
        self.assertTrue((self.target / "000001" / "manifest").exists())
        publish(self.node, "later", b"1")
        self.stop(follower)
        self.assertEqual(self.numbers(), [1, 2])
        self.back_up("--keep", "1")
        self.assertEqual(self.numbers(), [3])

    def test_series_are_kept_by_age(self):
        for _ in range(3):
            printed = self.back_up("--keep-for", "7d")
        report = self.node.rows("verify_backup", self.target)
        self.assertEqual((report["first"], report["last"]), (report["series"][0]["first"], report["series"][2]["last"]))
        self.assertIn(f"{self.target} restores times from {report['first']} to {report['last']}", printed)
        self.back_up("--keep-for", "0s", "--keep", "2")
        self.assertEqual(self.numbers(), [3, 4])
        self.assertIn("is not a duration", self.ctl("backup", self.target, "--keep-for", "7", code=65))

    def test_a_deleted_series_is_noticed_until_its_index_file_is_deleted(self):
        for _ in range(3):
            self.back_up()
        for name in ("000001", "000003"):
            shutil.rmtree(self.target / name)
        self.back_up()
        errors = self.ctl("verify_backup", self.target, code=69)
        for name in ("000001", "000003"):
            self.assertIn(f"{self.target / name} is missing", errors)
            (self.target / "index" / name).unlink()
        self.assertEqual(self.numbers(), [2, 4])

    def test_a_series_that_lacks_a_file_replaces_no_earlier_one(self):
        for _ in range(2):
            self.back_up()
        min(self.target.glob("000002/*.flow")).unlink()
        self.back_up("--keep", "2")
        self.assertTrue((self.target / "000001").exists())

    def test_an_older_manifest_is_noticed(self):
        self.back_up()
        manifest = self.target / "000001/manifest"
        older, files = manifest.read_bytes(), set(self.target.glob("000001/*"))
        self.follow()
        manifest.write_bytes(older)
        for later in set(self.target.glob("000001/*")) - files:
            later.unlink()
        self.assertIn(f"{manifest} is an older version", self.ctl("verify_backup", self.target, code=69))
        self.assertIn("is an older version", self.node.attempt("restore", self.target, "--dry-run").stderr)

    def test_a_backup_that_is_too_old_fails_the_verification(self):
        self.back_up()
        self.ctl("verify_backup", self.target, "--max-age", "1h")
        self.assertIn("older than --max-age", self.ctl("verify_backup", self.target, "--max-age", "1ms", code=69))

    def test_series_share_the_files_of_a_stream_until_none_needs_them(self):
        log = self.append(20)
        self.back_up()
        self.follow(meanwhile=lambda: log.extend(self.append(20)))
        before = self.bytes_stored()
        for _ in range(2):
            self.back_up()
        self.assertLess(self.bytes_stored() - before, 1_000_000)
        log += self.append(5)
        self.back_up("--keep", "1")
        self.assertEqual(self.numbers(), [4])
        self.assertEqual(self.restored_log(45), log)

        for stream in ("log", "copy"):
            self.ctl("delete_queue", stream)
        self.back_up("--keep", "1")
        self.assertLess(self.bytes_stored(), 100_000)

    def test_a_missing_file_of_a_stream_is_named_and_copied_again(self):
        log = self.append(10)
        self.back_up()
        lost = min(self.target.glob("stream-*/*"))
        lost.unlink()
        self.assertIn(f"{lost} is missing", self.ctl("verify_backup", self.target, code=69))
        self.back_up("--keep", "1")
        self.assertEqual(self.numbers(), [2])
        self.assertEqual(self.restored_log(10), log)
