"""Writes the data directory and the backup in tests/upgrades/data, with the programs of the old version."""

import argparse
import pathlib
import tarfile

from tests.harness import programs
from tests.harness.warren import Node
from tests.upgrades import contents, old

ARCHIVE = pathlib.Path(__file__).with_name("data") / f"{old.COMMIT}.tar.xz"


def new_node():
    """Returns a node that has not started, with the settings of the stored one."""
    return Node("stored", contents.SETTINGS, streams=True)


def protocol(node):
    return int(node.rows("cluster_status")["protocol"])


def _without_owner(member):
    member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
    return member


def main():
    argparse.ArgumentParser(prog="python3 -m tests.upgrades.store", description=__doc__).parse_args()
    programs.use(old.folder())
    with new_node() as node:
        contents.fill(node)
        assert protocol(node) == old.PROTOCOL, f"the programs in {old.folder()} are not those of {old.COMMIT}"
        (node.folder / "key").write_text("0123456789abcdef" * 4)
        node.ctl("backup", node.folder / "backup")
        node.ctl("backup", node.folder / "encrypted", "--key-file", node.folder / "key")
        node.kill()
        ARCHIVE.parent.mkdir(exist_ok=True)
        with tarfile.open(ARCHIVE, "w:xz") as archive:
            for name in ("data", "backup", "encrypted", "key"):
                archive.add(node.folder / name, name, filter=_without_owner)
    print(f"{ARCHIVE}: {ARCHIVE.stat().st_size} bytes")


if __name__ == "__main__":
    main()
