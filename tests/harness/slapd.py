"""An LDAP server for tests: Debian's slapd, in a temporary folder and on free ports.

    with Slapd() as slapd:
        slapd.add(user("ann", "secret"), group("admins", user_dn("ann")))
        node = Node(settings={"auth_backends.1": "ldap", **slapd.settings()})
        with slapd.paused():
            ...  # Connections are accepted, and get no answer.
"""

import base64
import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.waiting import TIMEOUT, await_that

BASE = "dc=example,dc=com"
PEOPLE, GROUPS = f"ou=people,{BASE}", f"ou=groups,{BASE}"
_ROOT = (f"cn=root,{BASE}", "root")


def _escaped(name):
    return "".join(chr(byte) if chr(byte).isalnum() and byte < 128 else f"\\{byte:02X}" for byte in name.encode())


def user_dn(name, parent=PEOPLE):
    return f"uid={_escaped(name)},{parent}"


def group_dn(name, parent=GROUPS):
    return f"cn={_escaped(name)},{parent}"


# These return entries for Slapd.add(). The value of an attribute is a text or a list of texts.

def user(name, password, parent=PEOPLE, **attributes):
    return user_dn(name, parent), {"objectClass": "inetOrgPerson", "uid": name, "cn": name, "sn": name,
                                   "userPassword": password, **attributes}


def group(name, *member_dns, parent=GROUPS):
    return group_dn(name, parent), {"objectClass": "groupOfNames", "cn": name, "member": list(member_dns)}


def unit(name, parent=BASE):
    return f"ou={name},{parent}", {"objectClass": "organizationalUnit", "ou": name}


def _lines(attributes):
    return "".join(f"{name}:: {base64.b64encode(value.encode()).decode()}\n" for name, values in attributes.items()
                   for value in ([values] if isinstance(values, str) else values))


class Slapd:
    """A with statement starts it with the empty units PEOPLE and GROUPS. Everybody may read all but passwords.

    With a `certificate` of tests.harness.certificates, `port` has StartTLS, and `tls_port` has LDAPS. `options` are
    further lines of slapd.conf. Raises unittest.SkipTest if slapd is not installed."""

    def __init__(self, certificate=None, options=""):
        self._program = shutil.which("slapd", path=f"{os.environ.get('PATH', '')}:/usr/sbin")
        if not self._program or not shutil.which("ldapmodify"):
            raise unittest.SkipTest("needs the Debian packages slapd and ldap-utils")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="warren-slapd-"))
        self.port, self.tls_port = free_port(), free_port() if certificate else None
        self.group = None
        if certificate:
            options += (f"\nTLSCertificateFile {certificate.certfile}\nTLSCertificateKeyFile {certificate.keyfile}"
                        f"\nTLSCACertificateFile {certificate.cacertfile}")
        (self.folder / "slapd.conf").write_text(f"""
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
{options}
database mdb
maxsize 67108864
dbnosync
directory {self.folder}
suffix "{BASE}"
rootdn "{_ROOT[0]}"
rootpw {_ROOT[1]}
index objectClass,uid,member eq
overlay memberof
access to attrs=userPassword by anonymous auth by * none
access to * by * read
""")

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            self.add((BASE, {"objectClass": ["dcObject", "organization"], "o": "example"}),
                     unit("people"), unit("groups"))
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def settings(self):
        """Returns the keys with which a node logs the users in. They do not include auth_backends."""
        return {"auth_ldap.servers.1": "127.0.0.1", "auth_ldap.port": self.port,
                "auth_ldap.user_dn_pattern": f"uid=${{username}},{PEOPLE}"}

    def start(self):
        """Also starts it again after kill(), with the same entries."""
        urls = f"ldap://127.0.0.1:{self.port}" + (f" ldaps://127.0.0.1:{self.tls_port}" if self.tls_port else "")
        self.group = Group([self._program, "-d", "stats", "-f", self.folder / "slapd.conf", "-h", urls],
                           log=self.folder / "output")

        def listens():
            assert self.group.alive(), f"slapd has ended:\n{self.log()}"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0
        await_that(listens, "slapd listens", every=0.01)

    def kill(self):
        if self.group:
            self.group.kill()
        self.group = None

    @contextlib.contextmanager
    def paused(self):
        """Stops the process with SIGSTOP for the time of a with statement."""
        self.group.freeze()
        try:
            yield
        finally:
            self.group.thaw()

    def log(self):
        """Returns slapd's lines about connections and operations."""
        return (self.folder / "output").read_text(errors="replace")

    def add(self, *entries):
        """Add users before their groups, so that they get the attribute memberOf."""
        self._modify("\n".join(f"dn: {dn}\nchangetype: add\n{_lines(attributes)}" for dn, attributes in entries))

    def replace(self, dn, attribute, values):
        self._modify(f"dn: {dn}\nchangetype: modify\nreplace: {attribute}\n{_lines({attribute: values})}")

    def delete(self, dn):
        self._modify(f"dn: {dn}\nchangetype: delete\n")

    def _modify(self, ldif):
        command = ["ldapmodify", "-x", "-H", f"ldap://127.0.0.1:{self.port}", "-D", _ROOT[0], "-w", _ROOT[1]]
        ended = subprocess.run(command, input=ldif, text=True, capture_output=True, timeout=TIMEOUT, check=False)
        assert ended.returncode == 0, f"ldapmodify: {ended.stdout[-200:]}{ended.stderr}"
