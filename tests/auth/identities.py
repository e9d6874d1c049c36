"""Equal names of different backends are different users; the spellings of one LDAP entry are one user."""

import re
import signal
import socket
import tempfile

from tests.auth import ldap_backend
from tests.auth.ldap_backend import LOOKUP, PASSWORD, account, ldap, queries
from tests.auth.oauth_case import OauthCase
from tests.harness import runner, tokens
from tests.harness.amqp.player import Mismatch
from tests.harness.amqp.values import Value
from tests.harness.definitions import permissions
from tests.harness.slapd import BASE, PEOPLE, user
from tests.harness.waiting import await_that
from tests.harness.warren import Cluster

SCOPES = ("tag:management", "configure:*/*", "read:*/*/*", "write:*/*/*")
ANN = {"users": [{"name": "ann", "password": "inside", "tags": ["management"]}], "permissions": [permissions("ann")]}


def is_open(client):
    try:
        answer = client.ask("basic.qos", {})
    except (Mismatch, OSError):
        return False
    return answer is not None and answer.name == "basic.qos-ok"


def may_claim(client, user_id):
    client.ask("confirm.select", {})
    client.publish("amq.direct", "", b"", **{"user-id": user_id})
    return client.next().name == "basic.ack"


def running(node):
    return sorted(row["user"] for row in node.rows("list_connections", "user", "state") if row["state"] == "running")


class TokenTest(OauthCase):
    """The user in the tokens has the name of the internal user ann."""

    def start_with_ann(self, settings=None, **own):
        self.start(settings, **own)
        self.node.api("POST", "/definitions", ANN)
        self.token = self.key.token(*SCOPES)

    def inside(self):
        return self.node.client(user="ann", password="inside")

    def test_a_namesake_neither_sees_nor_closes_clients_on_another_node(self):
        chain = {"auth_backends.1": "internal", "auth_backends.2": "oauth2"}
        nodes = self.enterContext(Cluster("ab", chain | self.key.settings(), ANN, management=True))
        self.node, token = nodes["a"], self.key.token(*SCOPES)
        victim, own = (nodes["b"].client(user="ann", password=each) for each in ("inside", token))
        victim.ask("queue.declare", {"queue": "q", "durable": True})
        victim.ask("basic.consume", {"queue": "q"})
        paths = "/connections", "/connections/username/ann", "/channels", "/consumers"
        self.assertEqual([len(self.api(token, path)[1]) for path in paths], [1, 1, 1, 0])
        (seen,) = self.node.api("GET", "/connections", login=("ann", "inside"))[1]
        self.assertEqual(seen["identity"], "ann")
        self.assertEqual(self.api(token, f"/connections/{seen['name'].replace(' ', '%20')}", "DELETE")[0], 401)
        self.assertEqual(self.api(token, "/connections/username/ann", "DELETE")[0], 204)
        self.assertEqual(own.next(channel=0).name, "connection.close")
        self.assertTrue(is_open(victim))

    def test_operators_select_one_user_or_all_namesakes(self):
        self.start_with_ann()
        inside, outside = self.inside(), self.connect(self.token)
        self.node.ctl("close_all_user_connections", "oauth2:ann", "bye")
        self.assertEqual((outside.next(channel=0).name, is_open(inside)), ("connection.close", True))
        outside = self.connect(self.token)
        self.node.ctl("delete_user", "ann")
        self.assertEqual((inside.next(channel=0).name, is_open(outside)), ("connection.close", True))
        self.node.ctl("close_all_user_connections", "ann", "bye")
        self.assertEqual(outside.next(channel=0).name, "connection.close")

    def test_a_namesake_has_its_own_user_id_and_producers(self):
        self.start_with_ann()
        self.assertEqual([may_claim(self.connect(self.token), each) for each in ("ann", "oauth2:ann")], [False, True])
        self.assertEqual([may_claim(self.connect(self.key.token(*SCOPES, sub=each)), each)
                          for each in ("bob", "ldap:bob")], [True, False])
        self.inside().ask("queue.declare", {"queue": "q", "durable": True})
        stamp = {"x-warren-producer-id": Value("S", "p"), "x-warren-producer-sequence": Value("l", 1)}
        for client in self.connect(self.token), self.inside(), self.inside():
            client.publish_confirmed("q", [b"x"], headers=stamp)
        self.assertEqual(len(self.inside().take_all("q")), 2)

    def test_an_import_gives_nothing_to_an_internal_namesake(self):
        self.start_with_ann()
        token = self.key.token("tag:administrator")
        self.assertEqual(self.api(token, "/definitions", "POST", {"vhosts": [{"name": "new"}]})[0], 204)
        self.assertEqual([row["vhost"] for row in self.node.api("GET", "/users/ann/permissions")[1]], ["/"])

    def test_strangers_cannot_take_the_room_for_a_user_s_large_bodies(self):
        self.start({"management.http.max_body_size": 200_000})
        token, large = self.key.token("tag:administrator"), {"comment": "x" * 150_000}
        self.assertEqual(self.api(token)[0], 200)

        def fill_room():
            stranger = self.enterContext(socket.create_connection(("127.0.0.1", self.node.management_port)))
            stranger.sendall(b"POST /api/definitions HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer x\r\n"
                             b"Content-Length: 200000\r\n\r\n" + b" " * 199_000)
            return self.api("unknown", "/definitions", "POST", large)[0] == 503

        await_that(fill_room, "strangers have no room")
        self.assertEqual(self.api(token, "/definitions", "POST", large)[0], 204)

    def test_costly_tokens_of_one_user_take_turns_with_other_tokens(self):
        self.start(scope_pattern_syntax="regex")
        scopes = [f"read:a{{999}}{number}/b{{999}}" for number in range(10)]
        sent = [self.key.token("tag:administrator", *scopes, sub="eve")] * 40
        sent.append(self.key.token("tag:administrator", sub="boss"))
        clients = [self.enterContext(socket.create_connection(("127.0.0.1", self.node.management_port))) for _ in sent]
        self.node.group.signal(signal.SIGSTOP)
        for client, token in zip(clients, sent):
            client.sendall(f"DELETE /api/connections/username/x HTTP/1.1\r\nHost: x\r\n"
                           f"Authorization: Bearer {token}\r\n\r\n".encode())
        self.node.group.signal(signal.SIGCONT)

        def served():
            return re.findall(r"management.changed user=(\w+)", self.node.log())

        await_that(lambda: len(served()) == len(sent), "all requests are answered")
        self.assertLess(served().index("boss"), 30)

    def test_external_users_have_default_limits_and_counts_of_their_own(self):
        self.start_with_ann({"warren.external_user_limits.max_connections": 1})
        self.node.ctl("set_user_limits", "ann", '{"max-connections": 2}')
        self.connect(self.token)
        self.assertEqual([self.enters(each) for each in (self.token, self.key.token(*SCOPES, sub="bob"))], [False, True])
        self.assertTrue(all(is_open(self.inside()) for _ in range(2)))
        self.node.ctl("add_user", "oauth2:ann", "")
        self.node.ctl("set_user_limits", "oauth2:ann", '{"max-connections": 2}')
        self.connect(self.token)
        self.assertFalse(self.enters(self.token))

    def test_tokens_without_the_name_claim_are_not_one_user(self):
        self.start(**{"preferred_username_claims.1": "email"})
        self.connect(self.key.token(*SCOPES, sub="1"))
        self.assertEqual([len(self.api(self.key.token(*SCOPES, **claims), "/connections")[1])
                          for claims in ({"sub": "1"}, {"sub": "2"}, {"email": "1"})], [1, 0, 0])
        self.assert_refused(self.key.token(*SCOPES, sub=None), "names no user")


class DirectoryTest(ldap_backend.LdapCase):
    SPELLINGS = ["ann", "ANN", " ann", "\uff41nn"]

    def test_all_spellings_are_one_user(self):
        self.start(queries(vhost_access="""{'not', {equals, "${username}", "bob"}}"""))
        for changes in {}, account("other_bind"), LOOKUP | ldap(dn_lookup_bind="anon"):
            self.reload(changes)
            clients = [self.client(name) for name in self.SPELLINGS]
            self.assertEqual(running(self.node), ["ann"] * len(clients))
            self.node.ctl("close_all_user_connections", "ann", "bye")
            self.assertEqual({client.next(channel=0).name for client in clients}, {"connection.close"})
            self.assertFalse(self.enters("Bob"))
            for client in clients:
                client.close()
            await_that(lambda: self.node.rows("list_connections") == [], "the connections have ended")
        self.node.ctl("add_user", "ann", "")
        self.node.ctl("set_user_limits", "ann", '{"max-connections": 1}')
        self.assertTrue(may_claim(self.client("Ann"), "Ann"))
        self.assertEqual([name for name in self.SPELLINGS if self.enters(name)], [])

    def test_no_spelling_evades_an_operator_who_writes_lower_case(self):
        self.start()
        self.node.ctl("add_user", "cid", "")
        self.node.ctl("set_user_limits", "cid", '{"max-connections": 1}')
        self.slapd.add(user("Cid", PASSWORD))
        client = self.client("CID")
        self.assertFalse(self.enters("Cid"))
        self.node.ctl("close_all_user_connections", "ldap:cid", "bye")
        self.assertEqual(client.next(channel=0).name, "connection.close")

    def test_spaces_evade_no_close_if_the_entry_cannot_be_read(self):
        self.start(ldap(user_bind_pattern=f"uid=${{username}},{PEOPLE}", user_dn_pattern=f"uid=${{username}},ou=none,{BASE}"))
        client = self.client(" Ann")
        self.node.ctl("close_all_user_connections", "ann", "bye")
        self.assertFalse(is_open(client))

    def test_ldap_keeps_the_plain_names_behind_another_external_backend(self):
        key = tokens.Key(self.enterContext(tempfile.TemporaryDirectory()), "ES256", "key")
        self.start({"auth_backends.1": "internal", "auth_backends.2": "oauth2", "auth_backends.3": "ldap"} | key.settings())
        logins = key.token(*SCOPES), PASSWORD
        self.assertEqual([[may_claim(self.client("ann", secret), name) for name in ("ann", "oauth2:ann", "ldap:ann")]
                          for secret in logins], [[False, True, False], [True, False, True]])
        self.assertTrue(self.declares("q"))
        stamp = {"x-warren-producer-id": Value("S", "p"), "x-warren-producer-sequence": Value("l", 1)}
        for secret in logins * 2:
            self.client("ann", secret).publish_confirmed("q", [b"x"], headers=stamp)
        self.assertEqual(len(self.client().take_all("q")), 2)

    def test_the_user_of_a_pair_is_the_internal_user(self):
        self.start({"auth_backends.1": None, "auth_backends.1.authn": "ldap", "auth_backends.1.authz": "internal"},
                   {"users": [{"name": "Ann", "password": "inside", "tags": ["management"]}],
                    "permissions": [permissions("Ann")]})
        client = self.client("Ann", PASSWORD)
        self.assertTrue(may_claim(client, "Ann"))
        self.assertEqual(len(self.node.api("GET", "/connections", login=("Ann", "inside"))[1]), 1)
        self.node.ctl("delete_user", "Ann")
        self.assertEqual(client.next(channel=0).name, "connection.close")


if __name__ == "__main__":
    runner.main()
