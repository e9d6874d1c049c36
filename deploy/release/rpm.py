"""The RPM: the archive in /usr/lib/warren, with the service and the configuration of the Debian package."""

import pathlib
import shutil

from deploy.release.commands import run

_MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
# Files of the Debian packages.
_SHARED = ("etc/warren/warren.conf", "usr/lib/systemd/system/warren.service", "usr/share/man/man8/warrend.8.gz",
           "usr/share/man/man1/warrenctl.1.gz", "usr/share/bash-completion/completions/warrenctl")


def _lay_out(root, archive, files):
    for name in _SHARED:
        (files / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(root.folder / name, files / name)
    own = files / "usr/lib/warren"
    for name in ("etc/warren/conf.d", "usr/bin", "usr/lib/sysusers.d", "usr/share/doc"):
        (files / name).mkdir()
    run("cp", "--archive", archive, own)
    (own / "README").unlink()
    (own / "docs").rename(files / "usr/share/doc/warren")
    (own / "rabbitmq").mkdir()
    for program in (own / "bin").iterdir():
        if program.name.startswith("warren"):
            (files / "usr/bin" / program.name).symlink_to(f"../lib/warren/bin/{program.name}")
        else:  # Not on the PATH, because RabbitMQ may be installed as well.
            (own / "rabbitmq" / program.name).symlink_to(f"../bin/{program.name}")
    (files / "usr/lib/sysusers.d/warren.conf").write_text('u warren - "Warren message broker" /var/lib/warren\n')


def build(root, archive, package, work):
    """Returns the RPM, in the new folder `work`. `archive` is the folder of the archive's files, and `package` is the
    Debian package `warren` in `root`."""
    _lay_out(root, archive, work / "files")
    version, _, release = package.version.rpartition("-")
    macros = {"_topdir": work, "_tmppath": work, "_dbpath": work / "database", "warren_files": work / "files",
              "warren_version": version, "warren_release": release, "_binary_payload": "w6.gzdio", "_buildhost": "localhost",
              "use_source_date_epoch_as_buildtime": 1, "clamp_mtime_to_source_date_epoch": 1}
    run("rpmbuild", "-bb", "--quiet", "--target", f"{_MACHINES[package.architecture]}-linux",
        *(f"--define={name} {value}" for name, value in macros.items()), pathlib.Path(__file__).with_name("warren.spec"))
    return next(work.glob("RPMS/*/*.rpm"))
