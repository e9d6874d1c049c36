"""Tests that this build reads the data directory and the backups that an old version has written."""

import tarfile
import unittest

from tests.harness import runner
from tests.harness.waiting import await_that
from tests.upgrades import contents, old, store


class StoredDataTest(unittest.TestCase):
    def unpack(self, *names):
        """Returns a node that has not started. Its folder has these parts of the archive."""
        node = store.new_node()
        self.addCleanup(node.close)
        with tarfile.open(store.ARCHIVE) as archive:
            archive.extraction_filter = getattr(tarfile, "tar_filter", None)  # Later versions of Python ask for one.
            archive.extractall(node.folder, (each for each in archive if each.name.split("/")[0] in names))
        return node

    def restore(self, node, *words):
        node.ctl("verify_backup", *words)
        node.ctl("restore", *words)
        node.ctl("resume_shovel", "move")
        contents.check(self, node)

    def test_a_node_starts_on_old_data(self):
        node = self.unpack("data")
        node.start()
        contents.check(self, node)

    def test_old_data_survive_a_crash_after_the_change_to_new_formats(self):
        node = self.unpack("data")
        node.start()
        await_that(lambda: store.protocol(node) > old.PROTOCOL, "the node uses the new formats")
        node.restart()
        contents.check(self, node)

    def test_an_old_backup_is_restored(self):
        node = self.unpack("backup")
        node.start()
        self.restore(node, node.folder / "backup")

    def test_an_old_encrypted_backup_is_restored(self):
        node = self.unpack("encrypted", "key")
        node.start()
        self.restore(node, node.folder / "encrypted", "--key-file", node.folder / "key")

    def test_an_upgraded_node_adds_a_series_to_an_old_backup(self):
        node = self.unpack("data", "backup")
        node.start()
        node.ctl("backup", node.folder / "backup")
        node.stop()
        node.wipe()
        node.start()
        self.restore(node, node.folder / "backup")


if __name__ == "__main__":
    runner.main()
