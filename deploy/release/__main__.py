"""Makes the files of a release from built programs. ./dev release calls it; README.md describes the steps."""

import argparse
import os
import pathlib
import re
import shutil
import sys
import tempfile

from deploy.release import archive, image, rpm
from deploy.release.commands import Failed, pack, run, sha256
from deploy.release.debian_root import TRIPLETS, Apt, DebianRoot
from deploy.release.inventory import Inventory

_ROOT = pathlib.Path(__file__).resolve().parents[2]
_CACHE = _ROOT / "build/apt"
_HEADER_LIBRARIES = re.compile(r"libboost[0-9.]+-dev|libcli11-dev")  # Their code is compiled into the programs.


def _say(text):
    print(text, flush=True)


def _sysroot(architecture):
    """Returns the libraries with which programs for the architecture are built."""
    if architecture == run("dpkg", "--print-architecture").strip():
        return DebianRoot("/")
    return DebianRoot(_ROOT / f"build/sysroot-{architecture}")


def make_sysroot(options):
    """Keeps the folder if Debian has no newer packages, because new files make the build start again."""
    lines = (_ROOT / "tools/dev/packages.txt").read_text().splitlines()
    libraries = [line for line in lines if re.match(r"(?!libclang)\S+-dev\b", line)]
    # gRPC's files for CMake require its plugins, although they cannot run here.
    archives = Apt(options.architecture, _CACHE).download(
        [*libraries, "libc6-dev", "protobuf-compiler-grpc", "base-files"])
    root, listing = _sysroot(options.architecture), "".join(f"{file.name}\n" for file in archives)
    listing += f"gcc {_gcc_version()}\n"
    stamp = root.folder / "packages.txt"
    if not stamp.exists() or stamp.read_text() != listing:
        root.unpack(archives)
        root.make_sysroot()
        _add_standard_library(root.folder)
        stamp.write_text(listing)


def _add_standard_library(sysroot):
    """Installs the headers and libraries of GCC for arm64, in the version of this machine's compiler, as `sysroot`/gcc."""
    if not shutil.which("micromamba"):
        raise Failed("the files for arm64 need micromamba, which installs the standard library of GCC from conda-forge; "
                     "to leave them out: ./dev release --arch amd64")
    run("micromamba", "create", "--yes", "--prefix", sysroot / "conda", "--override-channels", "--channel", "conda-forge",
        *(f"{name}-devel_linux-aarch64={_gcc_version()}" for name in ("libstdcxx", "libgcc")))
    (sysroot / "gcc").symlink_to(f"conda/lib/gcc/aarch64-conda-linux-gnu/{_gcc_version()}")
    # Those packages lack this library, which Debian's Abseil needs.
    (sysroot / "gcc/libatomic.so").symlink_to(sysroot / "usr/lib/aarch64-linux-gnu/libatomic.so.1")


def _gcc_version():
    return run("g++", "-dumpfullversion").strip()


def _running_system(debs, architecture, folder):
    """Returns a root with the packages of the image, which include all libraries of the programs."""
    own = [deb for deb in debs if deb.name.split("_")[0] in image.packages()]
    wanted = image.packages() + [each.strip() for deb in own for each in run("dpkg-deb", "--field", deb, "Depends").split(",")]
    root = DebianRoot(folder)
    root.unpack(own + Apt(architecture, _CACHE).download(each for each in wanted if not each.startswith("warren")))
    return root


def _add_architecture(architecture, programs, options, work, inventory):
    output, sysroot = work / "output", _sysroot(architecture)
    name = f"warren-{options.version.rpartition('-')[0]}"
    work = work / architecture
    _say(f"{architecture}: the Debian packages")
    debs = [pathlib.Path(line) for line in run(
        _ROOT / "deploy/debian/build.sh", programs, options.version, output, architecture, sysroot.folder).splitlines()]
    root = _running_system(debs, architecture, work / "root")
    package = root.packages()["warren"]

    _say(f"{architecture}: the archive and the RPM")
    compiler = ["clang-22", f"--target={TRIPLETS[architecture]}", f"--sysroot={sysroot.folder}", "-fuse-ld=lld"]
    if sysroot.folder != pathlib.Path("/"):
        compiler.append(f"--gcc-install-dir={(sysroot.folder / 'gcc').resolve()}")
    bundled = archive.lay_out(root, architecture, compiler, work / name)
    tar = pack(work / name, output / f"{name}-linux-{architecture}.tar.gz")
    rpm_file = pathlib.Path(shutil.move(rpm.build(root, work / name, package, work / "rpm"), output))

    _say(f"{architecture}: the container image")
    oci = output / f"{name}-image-{architecture}.oci.tar"
    in_image = image.build(root, package, work / "image", oci)

    for file, names in ((tar, bundled), (rpm_file, bundled), (oci, in_image)):
        inventory.add_packages(file, root, names)
    headers = list(filter(_HEADER_LIBRARIES.fullmatch, sysroot.packages()))
    for file in (tar, rpm_file, oci, *(deb for deb in debs if deb.name.startswith(("warren_", "warren-tools_")))):
        inventory.add_packages(file, sysroot, headers)
        inventory.add_standard_library(file, _gcc_version())
        if not file.name.startswith("warren-tools_"):
            inventory.add_web_ui(file)


def _check_output(folder):
    """The folder is replaced, so it must be empty or contain only an earlier release."""
    sums = folder / "SHA256SUMS"
    known = {sums.name, *sums.read_text().split()} if sums.exists() else set()
    if others := sorted({file.name for file in folder.glob("*")} - known):
        raise Failed(f"{folder} contains {others[0]}, which is no part of a release; choose an empty folder")


def assemble(options):
    version = options.version.rpartition("-")[0]
    chart = _ROOT / "deploy/helm/warren"
    if not {f"version: {version}", f"appVersion: {version}"} <= set((chart / "Chart.yaml").read_text().splitlines()):
        raise Failed(f"set version and appVersion in {chart}/Chart.yaml to {version}, as in CMakeLists.txt")
    _check_output(options.output)
    inventory = Inventory(options.version)
    with tempfile.TemporaryDirectory(prefix="warren-release-") as temporary:
        work = pathlib.Path(temporary)
        output = work / "output"
        output.mkdir()
        for architecture, programs in options.programs:
            _add_architecture(architecture, programs, options, work, inventory)
        pack(chart, output / f"warren-{version}.tgz")
        inventory.write(output / f"warren-{version}.cdx.json", _checksums(output))
        (output / "SHA256SUMS").write_text("".join(f"{sum_}  {name}\n" for name, sum_ in _checksums(output).items()))
        for file in options.output.glob("*"):
            file.unlink()
        shutil.copytree(output, options.output, dirs_exist_ok=True)


def _checksums(folder):
    return {file.name: sha256(file) for file in sorted(folder.iterdir())}


def main():
    parser = argparse.ArgumentParser(prog="python3 -m deploy.release", description=__doc__)
    steps = parser.add_subparsers(required=True)
    step = steps.add_parser("sysroot", help="download the libraries for a cross build into build/sysroot-ARCHITECTURE")
    step.add_argument("architecture", choices=TRIPLETS)
    step.set_defaults(run=make_sysroot)
    step = steps.add_parser("assemble", help="write all files of a release")
    step.add_argument("version", help="such as 0.1.0-1")
    step.add_argument("output", type=pathlib.Path)
    step.add_argument("--programs", nargs=2, action="append", required=True, metavar=("ARCHITECTURE", "FOLDER"))
    step.set_defaults(run=assemble)
    options = parser.parse_args()
    os.umask(0o022)
    os.environ["LC_ALL"] = "C.UTF-8"  # The output of programs is parsed.
    try:
        options.run(options)
    except Failed as failure:
        return f"error: {failure}"
    return 0


if __name__ == "__main__":
    sys.exit(main())
