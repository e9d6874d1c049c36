"""The LDAP backend, against slapd. Names such as ldap_only are those of the cases in RabbitMQ's test suite."""

import contextlib
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import threading
import unittest

from tests.harness import certificates, runner
from tests.harness.amqp.player import Mismatch
from tests.harness.definitions import permissions
from tests.harness.ports import free_port
from tests.harness.slapd import BASE, GROUPS, PEOPLE, Slapd, group, group_dn, unit, user, user_dn
from tests.harness.waiting import TIMEOUT, await_that
from tests.harness.warren import Node

PASSWORD = "canary (*) ü"
SERVICE_PASSWORD = "canary-of-the-service"
ANN, BOB, SERVICE = user_dn("ann"), user_dn("bob"), user_dn("service", BASE)
HOSTILE = ["a,b", "a+b", 'a"b', "a\\b", "a\\,b", "a<b>;c", "#a", "a=b", "a*", "a)(uid=ann", "${user_dn}", "ü b"]


def ldap(**keys):
    """Returns settings with the prefix auth_ldap. Two underscores stand for a dot."""
    return {f"auth_ldap.{key.replace('__', '.')}": value for key, value in keys.items()}


def queries(**terms):
    return {f"auth_ldap.queries.{name}": f"'''\n{term}\n'''" for name, term in terms.items()}


def account(key, password=SERVICE_PASSWORD):
    return {f"auth_ldap.{key}.user_dn": SERVICE, f"auth_ldap.{key}.password": password}


def in_group(name, kind="in_group"):
    return f'{{{kind}, "cn={name},{GROUPS}"}}'


LOOKUP = ldap(user_dn_pattern="${username}", dn_lookup_attribute="uid", dn_lookup_base=PEOPLE)


class LdapCase(unittest.TestCase):
    def start(self, settings=None, definitions=None, **choices):
        """ann is in the groups admins and team, bob in guests. team is in staff, staff in all, and all in staff."""
        self.slapd = self.enterContext(Slapd(**choices))
        self.slapd.add(
            user("ann", PASSWORD, mail="ann@example.com", description=["^first", "^second"]), user("bob", PASSWORD),
            user("service", SERVICE_PASSWORD, BASE), group("admins", ANN), group("team", ANN), group("guests", BOB),
            unit("deep", GROUPS), group("staff", group_dn("team"), group_dn("all"), parent=f"ou=deep,{GROUPS}"),
            group("all", group_dn("staff", f"ou=deep,{GROUPS}")))
        common = {"auth_backends.1": "ldap", "auth_backends.2": "internal", "log.console.level": "debug",
                  "auth_ldap.log": "true", **self.slapd.settings()}
        self.node = Node("node", common | (settings or {}), definitions, management=True)
        self.enterContext(self.node)
        self.addCleanup(lambda: self.assertNotIn("canary", self.node.log()))

    def reload(self, *changes, event="config.reloaded"):
        """Makes the node use the settings of start() with these changes."""
        settings = dict(self.node.settings)
        for each in changes:
            settings |= each
        (self.node.folder / "warren.conf").write_text(
            "".join(f"{key} = {value}\n" for key, value in settings.items() if value is not None))
        before = self.node.log().count(event)
        self.node.group.process.send_signal(signal.SIGHUP)
        await_that(lambda: self.node.log().count(event) > before, self.node.log, every=0.01)

    def client(self, name="ann", password=PASSWORD, **choices):
        return self.node.client(user=name, password=password, **choices)

    def enters(self, *login, **choices):
        try:
            self.client(*login, **choices).close()
            return True
        except Mismatch as refusal:
            self.assertRegex(str(refusal), "403|530")
            return False

    def explain(self, name="ann", *words, password=PASSWORD):
        """Returns the rows of the LDAP backend. Unlike failed logins, this does not delay later ones."""
        rows = self.node.rows("explain_access", name, *words, *(["--password", "-"] if password else []),
                              stdin=f"{password}\n")
        self.assertNotIn("canary", str(rows))
        return [row for row in rows if "ldap" in row["backend"]]

    def assert_login(self, answer, reason="", name="ann", password=PASSWORD):
        row = self.explain(name, password=password)[0]
        self.assertEqual(row["answer"], answer, row)
        self.assertIn(reason, row["reason"])

    def tags(self, name, password=PASSWORD):
        status, body = self.node.api("GET", "/whoami", login=(name, password))
        return sorted(body["tags"]) if status == 200 else status

    def declares(self, queue, name="ann", client=None):
        return (client or self.client(name)).ask("queue.declare", {"queue": queue}).name == "queue.declare-ok"

    def publishes(self, key):
        client = self.client()
        client.ask("confirm.select", {})
        client.publish("amq.topic", key, b"")
        return client.next().name == "basic.ack"

    def binds(self, key):
        client = self.client()
        self.declares("ann-q", client=client)
        answer = client.ask("queue.bind", {"queue": "ann-q", "exchange": "amq.topic", "routing-key": key})
        return answer.name == "queue.bind-ok"

    def workers(self):
        names = []
        for path in pathlib.Path(f"/proc/{self.node.group.process.pid}/task").glob("*/comm"):
            with contextlib.suppress(OSError):
                names.append(path.read_text())
        return names.count("ldap\n")


class FailureTest(LdapCase):
    def fake_server(self, address, port, answer):
        """Answers the first request of each connection with answer(). Returns the list of those requests."""
        listener = self.enterContext(socket.create_server((address, port)))
        requests = []

        def serve():
            with contextlib.ExitStack() as stack:
                while True:
                    connection = stack.enter_context(listener.accept()[0])
                    with contextlib.suppress(OSError):
                        requests.append(connection.recv(4096))
                        connection.sendall(answer())
        threading.Thread(target=serve, daemon=True).start()
        return requests

    def test_silent_first_server_delays_only_the_first_login(self):
        self.start()
        requests = self.fake_server("127.0.0.2", self.slapd.port, lambda: b"")
        self.reload(ldap(servers__1="127.0.0.3", servers__2="127.0.0.2", servers__10="localhost", timeout=12000,
                         idle_timeout=0))
        for _ in range(5):
            self.assertTrue(self.enters())
        self.assertEqual(len(requests), 1)
        self.assertRegex(self.node.log(), "(?s)auth.ldap_failed.*127.0.0.3.*refused.*127.0.0.2.*no answer in time")

    def test_dead_or_slow_server_is_an_error_and_other_clients_continue(self):
        self.start(queries(resource_access=in_group("team")))
        connected = self.client()
        self.assertTrue(self.declares("q", client=connected))
        self.reload(ldap(timeout=300))
        with self.slapd.paused():
            self.assert_login("error", "no answer in time")
            self.assertTrue(self.declares("q", client=connected))
            self.assertFalse(self.declares("other", client=connected))
            self.assertTrue(self.declares("q", client=self.node.client()))
        self.reload()
        self.slapd.kill()
        self.assert_login("error", "Connection refused")
        self.assertFalse(self.enters())
        self.slapd.start()
        await_that(self.enters, "ann logs in again")

    def test_nonsense_allows_nothing(self):
        def message(body, number=1):
            return b"\x30\x84" + (len(body) + 3).to_bytes(4, "big") + bytes([2, 1, number]) + body
        success = b"\x07\x0a\x01\x00\x04\x00\x04\x00"
        echo = b"\x0a\x01\x50\x04\x00\x04\x06canary"
        port = free_port()
        self.start(ldap(port=port, timeout=300, idle_timeout=0))
        self.fake_server("127.0.0.1", port, lambda: answer)
        for answer in [b"HTTP/1.1 400 Bad Request\r\n\r\n", b"\x30\x84\x7f\xff\xff\xff\x02\x01\x01", b"\x30\x00" * 20,
                       message(b"\x61" + success)[:-3], message(b"\x61" + success, 9), message(b"\x65" + success),
                       message(b"\x61\x02\xff\xff"), message(b"\x61\x0d" + echo),
                       message(b"\x78\x09" + success[1:] + b"\x8a\x00", 0),  # A notification without a name.
                       message(b"\x64\x04\x04\x00\x30\x00") * 100_000]:
            with self.subTest(answer=answer[:20]):
                self.assert_login("error")
        answer = message(b"\x61" + success) + message(b"\x65" + success, 2)  # The login also reads the entry.
        self.reload(ldap(timeout=None))
        self.assert_login("allowed")

    def test_purge_connection(self):
        self.start()
        self.assertTrue(self.enters())
        self.slapd.kill()
        self.slapd.start()
        self.assertTrue(self.enters())
        self.assertNotIn("auth.ldap_failed", self.node.log())

    def test_connections_closed_after_timeout(self):
        self.start(ldap(connection_pool_size=1))
        self.assertEqual(self.workers(), 0)
        for _ in range(3):
            self.assertTrue(self.enters())
        self.assertEqual(self.workers(), 1)
        (connection,) = set(re.findall(r'(conn=\d+) op=\d+ BIND dn="uid=ann', self.slapd.log()))
        self.reload(ldap(idle_timeout=100))
        self.assertTrue(self.enters())
        await_that(lambda: self.workers() == 0, "the worker ends")
        await_that(lambda: re.search(rf"{connection} op=\d+ UNBIND", self.slapd.log()), self.slapd.log)


class TlsTest(LdapCase):
    def issue(self, name="localhost"):
        return certificates.issue(self.enterContext(tempfile.TemporaryDirectory()), name)

    def modes(self):
        return [ldap(use_starttls="true"), ldap(use_ssl="true", port=self.slapd.tls_port)]

    def test_certificate_is_verified(self):
        own, other = self.issue(), self.issue()
        self.start(ldap(ssl_options__cacertfile=own.cacertfile), certificate=own)
        for mode in self.modes():
            for authority in (other.cacertfile, None):
                self.reload(mode, ldap(ssl_options__cacertfile=authority))
                self.assert_login("error", "certificate is not accepted")
        self.assertNotIn("uid=ann", "".join(re.findall("BIND.*", self.slapd.log())))
        for mode in self.modes():
            for host in ("127.0.0.1", "localhost"):
                self.reload(mode, ldap(servers__1=host))
                self.assertTrue(self.enters())
        self.assertNotRegex(self.slapd.log(), 'BIND dn="uid=ann.* ssf=0')
        with self.slapd.paused():
            self.reload(self.modes()[1], ldap(timeout=300))
            self.assert_login("error", "no answer in time")

    def test_host_name_is_verified(self):
        own = self.issue("another-host")
        self.start(ldap(ssl_options__cacertfile=own.cacertfile), certificate=own)
        for mode in self.modes():
            for host in ("127.0.0.1", "localhost"):
                self.reload(mode, ldap(servers__1=host))
                self.assert_login("error", "mismatch")
            self.reload(mode, ldap(ssl_options__verify="verify_none"))
            self.assert_login("allowed")

    def test_client_certificate_with_an_encrypted_key(self):
        own = self.issue()
        subprocess.run(["openssl", "pkey", "-in", own.keyfile, "-out", f"{own.keyfile}.enc", "-aes256", "-passout",
                        "pass:canary-key"], check=True)
        self.start(ldap(use_starttls="true", ssl_options__cacertfile=own.cacertfile), certificate=own,
                   options="TLSVerifyClient demand")
        self.assert_login("error")
        self.reload(ldap(ssl_options__certfile=own.certfile, ssl_options__keyfile=f"{own.keyfile}.enc",
                         ssl_options__password="canary-key"))
        self.assert_login("allowed")

    def test_documented_configuration_for_openldap(self):
        own = self.issue()
        self.start(definitions={"vhosts": [{"name": "orders"}]}, certificate=own)
        self.slapd.add(user("warren", "change-me", BASE), group("vhost-orders", group_dn("team"), BOB),
                       group("developers", group_dn("all")))
        example = pathlib.Path("docs/authentication.md").read_text().split("# example: OpenLDAP")[1].split("```")[0]
        self.reload(dict(re.findall(r"(?m)^(auth_ldap\S+) = (.*)", example)),
                    ldap(servers__1="127.0.0.3", servers__2="localhost", ssl_options__cacertfile=own.cacertfile))
        self.assertEqual([self.declares("q", client=self.client(name, vhost="orders")) for name in ("ann", "bob")],
                         [True, False])
        self.assertEqual((self.enters(), self.tags("ann"), self.tags("bob")), (False, ["administrator"], 401))

    def test_no_password_is_sent_if_starttls_is_refused(self):
        self.start(ldap(use_starttls="true"))
        self.assert_login("error", "StartTLS was refused")
        self.assertNotIn('BIND dn="uid=ann', self.slapd.log())


class LoginTest(LdapCase):
    def test_ldap_only_logins(self):
        self.start(queries(vhost_access=in_group("team")))
        by_mail = ldap(user_dn_pattern="${username}@example.com", dn_lookup_attribute="mail")
        for changes in [[], [ldap(other_bind="anon")], [account("other_bind")], [LOOKUP, ldap(dn_lookup_bind="anon")],
                        [LOOKUP, by_mail, account("dn_lookup_bind"), account("other_bind")],
                        [LOOKUP, by_mail, ldap(user_bind_pattern=f"uid=${{username}},{PEOPLE}")]]:
            with self.subTest(changes=changes):
                self.reload(*changes)
                self.assertTrue(self.enters())
                self.assertFalse(self.enters("bob"))
                self.assert_login("refused", "Invalid credentials", password="canary wrong")
                self.assert_login("refused", name="nobody")
        self.assertFalse(self.enters("ann", "canary wrong"))

    def test_empty_password_is_refused_although_the_server_accepts_it(self):
        self.start(options="allow bind_anon_dn")
        self.assertFalse(self.enters("ann", ""))
        self.assertEqual(self.tags("ann", ""), 401)
        self.assertNotIn('BIND dn="uid=ann', self.slapd.log())

    def test_lookup_needs_one_entry_and_its_errors_do_not_end_the_chain(self):
        self.start(LOOKUP | ldap(dn_lookup_bind="anon"))
        self.slapd.add(unit("more", PEOPLE), user("ann", PASSWORD, f"ou=more,{PEOPLE}"))
        self.assert_login("refused", "2 entries")
        for changes, reason in [(ldap(dn_lookup_base=f"ou=wrong,{BASE}"), "dn_lookup_base"),
                                (account("dn_lookup_bind", "canary-wrong"), "dn_lookup_bind"),
                                (account("other_bind", "canary-wrong"), "other_bind")]:
            self.reload(changes)
            self.assert_login("error", reason, name="bob")
            self.node.client().close()

    def test_login_without_a_password_needs_other_bind_and_an_entry(self):
        self.start()
        self.assert_login("refused", "other_bind", password=None)
        for changes in ({}, LOOKUP):
            self.reload(account("other_bind"), changes)
            self.assert_login("allowed", password=None)
            self.assert_login("refused", name="nobody", password=None)

    def test_ad_fill(self):
        self.start(ldap(user_dn_pattern=f"uid=${{ad_user}},ou=${{ad_domain}},{BASE}"))
        self.assertTrue(self.enters("people\\ann"))
        self.assert_login("refused", name="groups\\ann")
        self.assert_login("refused", name="ann")

    def test_service_password_is_rotated_by_sighup(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "password")
        file.write_text(SERVICE_PASSWORD)
        self.start(account("other_bind", f"$(<{file})") | queries(resource_access=in_group("team")))
        connected = self.client()
        self.slapd.replace(SERVICE, "userPassword", "canary-new")
        self.assert_login("error", "other_bind")
        file.write_text("canary-new")
        self.reload()
        self.assertTrue(self.enters())
        self.assertTrue(self.declares("q", client=connected))
        self.reload(queries(resource_access="{constant, maybe}"), event="not_reloaded")
        self.assertTrue(self.declares("r", client=connected))
        self.reload(queries(resource_access="{constant, false}"))
        self.assertFalse(self.declares("r", client=connected))
        self.assertNotIn("canary", self.node.ctl("environment"))

    def test_stomp_and_http(self):
        port = free_port()
        self.start({"warren.plugins.rabbitmq_stomp": "true", "stomp.listeners.tcp.default": f"127.0.0.1:{port}"}
                   | ldap(tags__management__group=group_dn("team"), resource_access__name_match="^(ann-|amq.default$)",
                          **{f"resource_access__{right}__group": group_dn("team")
                             for right in ("configure", "write", "read")}))

        def send(password, queue):
            with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection:
                connection.sendall(f"CONNECT\naccept-version:1.2\nhost:/\nlogin:ann\npasscode:{password}\n\n\0"
                                   f"SEND\ndestination:/queue/{queue}\nreceipt:1\n\nhello\0DISCONNECT\n\n\0".encode())
                answer = b""
                while not re.search(b"RECEIPT|ERROR", answer) and (more := connection.recv(4096)):
                    answer += more
                return re.findall(b"CONNECTED|RECEIPT|ERROR", answer)
        self.assertEqual(send(PASSWORD, "ann-q"), [b"CONNECTED", b"RECEIPT"])
        self.assertEqual(send(PASSWORD, "other"), [b"CONNECTED", b"ERROR"])
        self.assertEqual(send("canary wrong", "ann-q"), [b"ERROR"])
        self.assertEqual(self.node.api("PUT", "/queues/%2F/ann-r", {}, login=("ann", PASSWORD))[0], 201)
        self.assertEqual(self.node.api("PUT", "/queues/%2F/other", {}, login=("ann", PASSWORD))[0], 401)
        self.assertEqual((self.tags("ann"), self.tags("bob"), self.tags("ann", "canary wrong")),
                         (["management"], 401, 401))


class ChainTest(LdapCase):
    USERS = {"users": [{"name": "ann", "password": "internal", "tags": ["monitoring"]}],
             "permissions": [permissions("ann", configure="^internal")]}
    TAGS = queries(tags=f"[{{policymaker, {in_group('admins')}}}]")

    def test_ldap_and_internal(self):
        self.start({"auth_backends.1": None, "auth_backends.1.authn": "ldap", "auth_backends.1.authz": "internal"}
                   | self.TAGS, self.USERS)
        self.assertEqual((self.declares("internal"), self.declares("q"), self.enters("bob")), (True, False, False))
        self.assertEqual(self.tags("ann"), ["monitoring", "policymaker"])

    def test_internal_followed_ldap_and_internal(self):
        self.start({"auth_backends.1": "internal", "auth_backends.2": None, "auth_backends.2.authn": "ldap",
                    "auth_backends.2.authz": "internal"} | self.TAGS, self.USERS)
        self.assertEqual((self.tags("ann", "internal"), self.tags("ann")),
                         (["monitoring"], ["monitoring", "policymaker"]))

    def test_internal_passwords_with_permissions_from_ldap(self):
        self.start({"auth_backends.1": None, "auth_backends.1.authn": "internal", "auth_backends.1.authz": "ldap"}
                   | ldap(other_bind="anon") | queries(resource_access=in_group("team")), self.USERS)
        self.assertTrue(self.declares("q", client=self.client("ann", "internal")))
        self.assertFalse(self.enters())


class QueryTest(LdapCase):
    def test_ldap_only_rules(self):
        self.start(ldap(group_lookup_base=GROUPS))
        team, missing, member_of = in_group("team"), in_group("missing"), '{attribute, "${user_dn}", "memberOf"}'
        for query, ann, bob in [
            ("{constant, false}", False, False),
            (f'{{exists, "uid=${{username}},{PEOPLE}"}}', True, True),
            (f'{{exists, "ou=${{vhost}},{BASE}"}}', False, False),
            (f'{{in_group, "CN=Team, {GROUPS}", "member"}}', True, False),
            (f"{{'not', {team}}}", False, True),
            (in_group("all"), False, False),
            (in_group("ALL", "in_group_nested"), True, False),
            (f"{{'not', {in_group('guests', 'in_group_nested')}}}", True, False),  # The cycle is skipped.
            (f'{{in_group_nested, "{group_dn("all")}", "member", single_level}}', False, False),
            (f'{{in_group_nested, "{group_dn("team")}", "member", one_level}}', True, False),
            (f'{{equals, {member_of}, {{string, "{group_dn("team")}"}}}}', True, False),
            # match_bidirectional
            (f'{{match, {member_of}, "^cn=te.m,"}}', True, False),
            ('{match, "second of ${username}", {attribute, "${user_dn}", "description"}}', True, False),
            # invalid_or_clause, invalid_and_clause
            (f"{{'or', [{missing},\n  % A comment\n  {team}]}}.", True, False),
            (f"{{'and', [{missing}, {team}]}}", False, False),
            (f"{{'not', {missing}}}", False, False),
        ]:
            with self.subTest(query=query):
                self.reload(queries(vhost_access=query))
                self.assertEqual((self.enters("ann"), self.enters("bob")), (ann, bob))
        row = self.explain("ann", "--vhost", "/")[1]
        self.assertEqual((row["answer"], row["reason"]),
                         ("refused", f'vhost_access: in_group "{group_dn("missing")}": No such object (32)'))

    def test_tag_attribution(self):
        self.start(queries(tags=f"""[{{administrator, {in_group("admins")}}}, {{management, {{constant, true}}}},
            {{monitoring, {in_group("missing")}}}, {{policymaker, {in_group("${vhost}")}}}]"""))
        self.assertEqual((self.tags("ann"), self.tags("bob")), (["administrator", "management"], ["management"]))
        self.reload(ldap(queries__tags=None, tags__monitoring__group=group_dn("all"), groups__nested="true",
                         group_lookup_base=GROUPS))
        self.assertEqual((self.tags("ann"), self.tags("bob")), (["monitoring"], 401))

    def test_topic_authorisation(self):
        self.start(ldap(topic_access__write__routing_key_match=r"^${username}\.",
                        topic_access__read__routing_key_match="^r"))
        term = queries(topic_access=rf"""{{'and', [{in_group("team")}, {{for, [
            {{permission, write, {{match, "${{routing_key}}", "^${{username}}\\."}}}},
            {{permission, read, {{match, "${{resource}} ${{name}} ${{routing_key}}", "^topic amq.topic r"}}}}]}}]}}""")
        for changes in ({}, term):
            self.reload(changes)
            self.assertEqual([self.publishes(key) for key in ("ann.a", "annxa", "r")], [True, False, False])
            self.assertEqual([self.binds(key) for key in ("r.#", "ann.a")], [True, False])

    def test_removed_group_and_changed_password_revoke_permissions(self):
        self.start(queries(resource_access=f"{{for, [{{resource, queue, {in_group('${name}')}}}]}}"))
        for queue, change in [("team", lambda: self.slapd.delete(group_dn("team"))),
                              ("admins", lambda: self.slapd.replace(ANN, "userPassword", "canary-new"))]:
            client = self.client()
            self.assertTrue(self.declares(queue, client=client))
            change()
            self.node.ctl("clear_auth_backend_cache")
            self.assertFalse(self.declares(queue, client=client))

    def test_a_deleted_user_loses_permissions_although_groups_still_name_it(self):
        self.start(queries(resource_access=in_group("team")) | {
            "auth_ldap.other_bind.user_dn": user_dn("service", BASE), "auth_ldap.other_bind.password": SERVICE_PASSWORD})
        client = self.client("Ann")
        self.assertTrue(self.declares("q", client=client))
        self.slapd.delete(ANN)
        self.node.ctl("clear_auth_backend_cache")
        self.assertFalse(self.declares("q", client=client))


class InjectionTest(LdapCase):
    """GHSA-hqjp-fc45-wj4f"""

    def test_user_names_in_dns_and_filters(self):
        self.start(queries(vhost_access='{equals, "${username}", {attribute, "${user_dn}", "sn"}}'))
        self.slapd.add(*(user(name, PASSWORD) for name in HOSTILE), unit("more", PEOPLE),
                       user("eve", PASSWORD, f"ou=more,{PEOPLE}"))
        for changes in ({}, LOOKUP | ldap(dn_lookup_bind="anon")):
            self.reload(changes)
            self.assertEqual([name for name in HOSTILE if not self.enters(name)], [])
            for name in ("eve,ou=more", "eve\\,ou=more", "an*", "*", "\\61nn", "a\\6En", "x)(|(uid=ann)"):
                self.assert_login("refused", name=name)

    def test_names_of_vhosts_and_queues_in_dns(self):
        names = [*HOSTILE, "staff,ou=deep", "t\\65am"]
        self.start(queries(vhost_access=f"{{'or', [{in_group('${vhost}')}, {{equals, \"${{vhost}}\", \"/\"}}]}}",
                           resource_access=in_group("${name}")), {"vhosts": [{"name": name} for name in names]})
        self.slapd.add(*(group(name, ANN) for name in HOSTILE))
        self.slapd.replace(group_dn("staff", f"ou=deep,{GROUPS}"), "member", ANN)
        self.assertEqual([name for name in names if self.enters(vhost=name)], HOSTILE)
        self.assertEqual([name for name in names if self.declares(name)], HOSTILE)

    def test_user_names_in_regular_expressions(self):
        self.start(ldap(resource_access__name_match="^${username}-"))
        self.slapd.add(user(".*", PASSWORD), user("(", PASSWORD))
        self.assertEqual([self.declares(*each) for each in [("ann-q", ".*"), (".*-q", ".*"), ("(-q", "(")]],
                         [False, True, True])


if __name__ == "__main__":
    runner.main()
