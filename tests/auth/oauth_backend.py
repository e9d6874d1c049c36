"""The OAuth 2 backend: tokens over AMQP, STOMP and HTTP, and a provider that publishes keys or fails."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import itertools
import json
import pathlib
import socket
import subprocess
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from tests.auth.oauth_case import OauthCase
from tests.auth.oauth_provider import DISCOVERY, SECRET
from tests.harness import http_client, programs, runner, tokens
from tests.harness.ports import free_port
from tests.harness.amqp.player import Mismatch
from tests.harness.waiting import TIMEOUT, await_that

ALL = ("configure:*/*", "read:*/*/*", "write:*/*/*")


class ConnectionTest(OauthCase):
    def test_expiry_ends_amqp_stomp_and_live_updates_unless_the_secret_is_updated(self):
        port = free_port()
        self.start({"warren.plugins.rabbitmq_stomp": "true", "stomp.listeners.tcp.1": f"127.0.0.1:{port}"})
        token = self.key.token(*ALL, "tag:management", seconds=10)
        ending, renewed = self.connect(token), self.connect(token)
        self.assertEqual(self.update(renewed, self.key.token(*ALL)).name, "connection.update-secret-ok")

        def stomp(passcode):
            connection = self.enterContext(socket.create_connection(("127.0.0.1", port), TIMEOUT))
            connection.sendall(f"CONNECT\naccept-version:1.2\nhost:/\nlogin:any\npasscode:{passcode}\n\n\0".encode())
            return self.enterContext(connection.makefile("rb"))

        frames = stomp(token)
        self.assertEqual(frames.readline(), b"CONNECTED\n")
        live = self.enterContext(contextlib.closing(
            http.client.HTTPConnection("127.0.0.1", self.node.management_port, timeout=TIMEOUT)))
        live.request("GET", "/api/live?watch=1:/api/vhosts", headers={"Authorization": f"Bearer {token}"})
        events = live.getresponse()
        self.assertEqual(events.status, 200)

        close = ending.next(channel=0)
        self.assertEqual(close.fields["reply-code"], 320)
        self.assertIn("credential expired", close.fields["reply-text"])
        self.assertIn(b"ERROR", frames.read())
        self.assertIn(b'"status":200', events.read())
        self.assertEqual(renewed.ask("queue.declare", {"queue": "q", "durable": True}).name, "queue.declare-ok")
        await_that(lambda: self.api(token)[0] == 401, "the API refuses the token")
        self.assertEqual(stomp(token).readline(), b"ERROR\n")

    def test_update_secret_refuses_expired_garbage_another_user_and_a_lost_vhost(self):
        self.start()
        for token in (self.key.token(*ALL, seconds=-1), "garbage", self.key.token(*ALL, sub="bob"),
                      self.key.token("read:shop/*")):
            self.assertEqual(self.update(self.connect(self.key.token(*ALL)), token).fields["reply-code"], 530)

    def test_a_token_without_exp_is_replaced_too(self):
        self.start(require_exp="false")
        client = self.connect(self.key.token(*ALL, exp=None))
        self.assertEqual(self.update(client, self.key.token("read:*/*")).name, "connection.update-secret-ok")
        self.assertEqual(client.ask("queue.declare", {"queue": "q", "durable": True}).fields["reply-code"], 403)

    def test_consumers_do_not_outlive_a_revocation(self):
        self.start()
        client = self.connect(self.key.token(*ALL))
        client.ask("queue.declare", {"queue": "q", "durable": True})
        client.ask("basic.consume", {"queue": "q"})
        self.assertEqual(self.update(client, self.key.token("write:*/*")).name, "connection.update-secret-ok")
        self.assertEqual(client.next().name, "basic.cancel")

    def test_a_refresh_drops_old_tags(self):
        self.start()
        client = self.connect(self.key.token(*ALL, "tag:impersonator"))
        client.ask("confirm.select", {})
        client.publish("amq.direct", "", b"x", **{"user-id": "bob"})
        self.assertEqual(client.next().name, "basic.ack")
        self.update(client, self.key.token(*ALL))
        client.publish("amq.direct", "", b"x", **{"user-id": "bob"})
        self.assertEqual(client.next().name, "channel.close")

    def test_the_log_names_the_key_for_a_large_token(self):
        self.start()
        with contextlib.suppress(OSError):
            self.assertFalse(self.enters(self.key.token(*ALL, padding="x" * 9000)))
        self.node.await_log("initial_frame_max")


class TokenTest(OauthCase):
    def test_every_algorithm_with_fixed_and_downloaded_keys(self):
        keys = [self.new_key(name, name) for name in ("RS256", "ES256", "ES384", "ES512", "EdDSA", "HS256")]
        provider = self.provide(*keys)
        fixed = {f"signing_keys.fixed{key.kid}": key.file for key in keys}
        self.start(provider.settings(), **fixed)
        claims = tokens.claims(*ALL, iss=provider.url)
        more = {"RS256": ("RS384", "RS512", "PS256", "PS384", "PS512"), "HS256": ("HS384", "HS512")}
        for key in keys:
            for key.algorithm in (key.kid, *more.get(key.kid, ())):
                self.assertTrue(self.enters(key.sign(claims, kid=f"fixed{key.kid}")), key.algorithm)
                # Every reader of a published secret could sign.
                self.assertEqual(self.enters(key.sign(claims)), key.kid != "HS256", key.algorithm)
            head, _, signature = key.sign(claims, kid=f"fixed{key.kid}").split(".")
            self.assert_refused(f"{head}.{tokens.encode(claims | {'sub': 'bob'})}.{signature}", "signature is wrong")

    def test_forged_unsigned_and_malformed_tokens(self):
        self.start()
        claims, token = tokens.claims(*ALL), self.key.token(*ALL)
        text = token.rpartition(".")[0]
        thief = self.new_key("thief")
        self.assertTrue(self.enters(token))
        for signature in (b"", bytes(64), b"\xff" * 64, b"\x01" * 2000):
            self.assert_refused(f"{text}.{tokens.encode(signature)}", "signature is wrong")
        self.assert_refused(thief.sign(claims, kid="key", jwk=thief.jwk), "signature is wrong")
        self.assert_refused(thief.sign(claims, kid="../thief.public"), "no signing key")
        for name in ("none", "None", "", None):
            self.assert_refused(self.key.sign(claims, alg=name).rpartition(".")[0] + ".", "is not allowed")
        self.assert_refused(self.key.sign(claims, crit=["b64"]), "crit")
        self.assert_refused(self.key.sign(json.dumps(claims).replace("{", '{"sub":"bob",').encode()), "malformed")
        self.assert_refused(token + "==", "malformed")
        self.assert_refused("password", "not a JSON Web Token")

    def test_confusion_of_algorithms(self):
        self.key = self.new_key("rsa", "RS256")
        provider = self.provide(self.key)
        provider.keys = [self.key.jwk | {"kid": "published"}, self.key.jwk | {"kid": "pss", "alg": "PS256"}]
        self.start(provider.settings())
        claims = tokens.claims(*ALL, iss=provider.url)
        for kid, secret in itertools.product(("rsa", "published"), (self.key.file.read_bytes(), self.key.der, b"")):
            text = f"{tokens.encode({'alg': 'HS256', 'kid': kid})}.{tokens.encode(claims)}"
            token = f"{text}.{tokens.encode(hmac.digest(secret, text.encode(), 'sha256'))}"
            self.assert_refused(token, "does not fit its key")
        self.assert_refused(self.key.sign(claims, kid="pss"), "does not fit its key")
        self.assert_refused(self.key.sign(claims, alg="ES256"), "does not fit its key")
        self.assertTrue(self.enters(self.key.sign(claims)))
        self.reload({"auth_oauth2.algorithms.1": "PS256"})
        await_that(lambda: not self.enters(self.key.sign(claims)), "the list of algorithms applies")

    def test_exp_as_float_text_or_missing_and_nbf_and_iss(self):
        issuer = "https://127.0.0.1:1/realm"
        self.start(issuer=issuer)
        now = time.time()

        def token(**more):
            return self.key.token(*ALL, **{"iss": issuer} | more)

        for more in ({"exp": now + 3600.5}, {"exp": 1e300}, {"nbf": now + 30}, {"iss": issuer + "/"}):
            self.assertTrue(self.enters(token(**more)), more)
        self.assert_refused(token(exp=now - 0.5), "expired")
        self.assert_refused(token(exp="9999999999"), "not a number")
        optional = {"no claim exp": token(exp=None), "not valid before": token(nbf=now + 3000),
                    "verify_iss": token(iss=issuer + "2"), "issuer ''": token(iss=None), "claim aud": token(aud="x")}
        for why, each in optional.items():
            self.assert_refused(each, why)
        self.reload({name: "false" for name in ("auth_oauth2.require_exp", "auth_oauth2.verify_aud",
                                                "warren.oauth.verify_iss", "warren.oauth.verify_nbf")})
        await_that(lambda: all(map(self.enters, optional.values())), "the checks are off")

    def test_no_token_is_in_any_output(self):
        self.start()
        all_tokens = [self.key.token(*ALL, "tag:administrator", note="canary"), self.key.token(*ALL, seconds=-5),
                      self.key.token(*ALL, aud="x"), self.key.sign(tokens.claims(*ALL), kid="x"), "a.canary.canary"]
        output = ""
        for token in all_tokens:
            self.enters(token)
            output += f"{self.api(token, '/vhosts/new', 'PUT', {})} {self.explain(token, '--queue', 'q')}"
        self.connect(all_tokens[0])
        output += self.node.ctl("report") + str(self.node.api("GET", "/connections"))
        self.node.stop()
        output += self.node.log() + "".join(f.read_text() for f in pathlib.Path(self.node.data).glob("log-files/*"))
        self.assertIn("expired", output)
        for part in ("canary", *(part for token in all_tokens for part in token.split(".")[1:])):
            self.assertNotIn(part, output)

    def test_a_token_that_is_sent_as_the_name_is_not_logged(self):
        self.start({"warren.audit.output": "file"})
        token = self.key.token(*ALL)
        with self.assertRaises(Mismatch):
            self.node.client(user=token, password="x")
        self.assertEqual(self.node.api("GET", "/whoami", login=(token, "x"))[0], 401)
        self.node.stop()
        output = self.node.log() + "".join(f.read_text() for f in pathlib.Path(self.node.data).glob("log-files/*"))
        self.assertIn("login.refused", output)
        self.assertNotIn(token.split(".")[2], output)

    def test_a_withdrawn_key_stays_withdrawn_after_a_reset(self):
        self.start()
        new = self.new_key("new")
        self.reload({"auth_oauth2.signing_keys.key": None} | new.settings())
        self.node.await_log("config.reloaded")
        self.node.ctl("reset")
        await_that(lambda: self.node.log().count("server.ready") == 2, "the node has started again")
        self.assertEqual([self.enters(key.token(*ALL)) for key in (self.key, new)], [False, True])


class ScopeTest(OauthCase):
    def test_vhosts_resources_routing_keys_and_variables(self):
        self.start()
        token = self.key.token("configure:%2F/a*", "configure:shop/{vhost}-{sub}", "write:%2F/amq.*/eu.*")
        self.assertEqual([self.declares(token, name) for name in ("ab", "ba")], [True, False])
        self.assertEqual([self.declares(token, name, "shop") for name in ("shop-ann", "ab")], [True, False])
        self.assertEqual([self.publishes(token, key) for key in ("eu.paid", "us.paid")], [True, False])
        self.assertFalse(self.enters(self.key.token("read:%2F/*"), "shop"))
        self.assertFalse(self.enters(self.key.token(scope="other.read:*/*")))
        two_parts = self.key.token("write:*/*")
        self.assertEqual([self.publishes(two_parts, "k", name) for name in ("amq.direct", "amq.topic")], [True, False])
        self.assertIn("scope 'configure:%2F/a*'", self.explain(token, "--queue", "ab", "--right", "configure"))
        self.assertIn("needs a token", self.node.attempt("explain_access", "ann").stdout)

    def test_a_scope_with_a_missing_variable_permits_nothing(self):
        self.start()
        self.assertEqual([self.enters(self.key.token("read:{shop}*/*", shop=each), "shop")
                          for each in (None, "", 1, "sh")], [False, False, False, True])

    def test_lists_further_claims_aliases_keycloak_and_rich_requests(self):
        self.start(**{"additional_scopes_key": "extra realm_access.roles", "resource_server_type": "mq",
                      "scope_aliases.admin": "warren.tag:management warren.configure:*/*",
                      "scope_aliases.1.alias": "api://a.b", "scope_aliases.1.scope": "warren.configure:*/*",
                      "preferred_username_claims.1": "email", "preferred_username_claims.2": "sub"})
        scope = "warren.configure:*/*"
        for more in ({"scope": [scope], "aud": ["x", "warren"]}, {"scope": f"x {scope}", "aud": "x warren"},
                     {"extra": scope}, {"extra": [scope]}, {"extra": {"warren": ["configure:*/*"]}},
                     {"scope": "admin"}, {"realm_access": {"roles": ["api://a.b"]}},
                     {"authorization": {"permissions": [{"scopes": ["x"]}, {"scopes": [scope]}]}},
                     {"authorization_details": [{"type": "mq", "locations": "cluster:war*", "actions": "configure"}]}):
            self.assertTrue(self.declares(self.key.token(**more)), more)
        self.assertEqual(self.api(self.key.token(scope="admin", email="a@b"))[1]["name"], "a@b")

    def test_regular_expressions(self):
        self.start(scope_pattern_syntax="regex")
        token = self.key.token("configure:.*/{vhost}-(a|b)[0-9]{2}", "configure:.*/{sub}", sub=".*")
        self.assertEqual([self.declares(token, name, "shop") for name in ("shop-a12", "shop-a123", ".*")],
                         [True, False, True])

    def test_several_servers_and_providers_do_not_share_keys(self):
        keys = {name: self.new_key(name) for name in ("a", "b", "fixed")}
        first, second = self.provide(keys["a"]), self.provide(keys["b"])
        second.answers["/v2/meta"] = second.answer(DISCOVERY)
        self.start(second.settings("auth_oauth2.oauth_providers.b"), **{
            "oauth_providers.a.jwks_uri": f"{first.url}/jwks", "oauth_providers.a.https.cacertfile": first.authority,
            "oauth_providers.a.signing_keys.fixed": keys["fixed"].file, "scope_prefix": "warren.",
            "oauth_providers.b.discovery_endpoint_path": "v2/meta", "resource_servers.one.oauth_provider_id": "a",
            "oauth_providers.b.discovery_endpoint_params.p": "1", "resource_servers.1.id": "api://two",
            "resource_servers.1.oauth_provider_id": "b"})
        right = {("warren", "key"), ("one", "a"), ("one", "fixed"), ("api://two", "b")}
        for audience, key in itertools.product(("warren", "one", "api://two"), (self.key, *keys.values())):
            token = key.token(*ALL, aud=audience, iss=second.url)
            self.assertEqual(self.enters(token), (audience, key.kid) in right, (audience, key.kid))
        self.assert_refused(self.key.token(*ALL, aud=["warren", "one"]), "several resource servers")
        self.assertEqual(second.asked("/v2/meta")[0], {"p": "1"})


class KeyTest(OauthCase):
    QUICK = {"warren.oauth.key_retry_interval": "50ms"}

    def token(self, key, **header):
        return key.sign(tokens.claims(*ALL, "tag:management", iss=self.provider.url), **header)

    def begin(self, settings=None, **own):
        self.old, self.new = self.new_key("old"), self.new_key("new")
        self.provider = self.provide(self.old)
        self.start(self.provider.settings() | (settings or {}), **own)

    def test_rotation_and_withdrawal(self):
        self.begin(self.QUICK)
        self.assertEqual(self.provider.requests, [])
        self.assertTrue(self.enters(self.token(self.old)))
        self.provider.keys.append(self.new.jwk)
        await_that(lambda: self.enters(self.token(self.new)), "an unknown key is downloaded")
        self.provider.keys = [self.new.jwk]
        self.reload({"warren.oauth.key_refresh_interval": "100ms"})
        await_that(lambda: not self.enters(self.token(self.old)), "the withdrawn key is refused")
        self.assertTrue(self.enters(self.token(self.key)))

    def test_a_reload_during_an_outage_keeps_the_keys(self):
        self.begin()
        self.assertTrue(self.enters(self.token(self.old)))
        self.provider.answers = {"/jwks": (500, {})}
        self.reload({"auth_oauth2.signing_keys.new": self.new.file})
        self.node.await_log("config.reloaded")
        self.assertTrue(self.enters(self.token(self.old)))

    def test_tokens_without_kid(self):
        self.begin()
        del self.provider.keys[0]["kid"]
        self.assertEqual([self.enters(self.token(key, kid=None)) for key in (self.old, self.key)], [True, False])
        self.reload({"auth_oauth2.default_key": "key"})
        await_that(lambda: self.enters(self.token(self.key, kid=None)), "the default key is used")

    def test_unknown_key_ids_cause_one_download(self):
        self.begin({"warren.oauth.key_retry_interval": "1h"})
        for number in range(10):
            self.assertEqual(self.api(self.token(self.old, kid=f"bogus{number}"))[0], 401)
        self.assertEqual(len(self.provider.asked("/jwks")), 1)

    def test_errors_and_nonsense_do_not_wipe_the_keys(self):
        self.begin(self.QUICK)
        self.assertTrue(self.enters(self.token(self.old)))
        valid = {"keys": [self.new.jwk]}
        bodies = [b"<html>", b"", [], {"error": "x"}, {"keys": []}, {"keys": {}}, {"keys": [self.new.jwk] * 101},
                  {"keys": [1, {"kty": "RSA", "n": "AQAB", "e": "AQAB"}, {"kty": "EC", "crv": "P-256", "x": "AA"}]},
                  valid | {"padding": "x" * 2_000_000}, b"[" * 100_000]
        faults = [("/jwks", answer) for answer in [(500, valid), (302, valid), *((200, body) for body in bodies)]]
        faults += [(DISCOVERY, (200, body)) for body in (b"<html>", {"jwks_uri": 1}, {"jwks_uri": "http://127.0.0.1/"})]
        for path, answer in faults:
            self.provider.answers = {path: answer}
            self.provider.requests.clear()
            await_that(lambda: self.api(self.token(self.new))[0] == 503 and len(self.provider.asked(path)) > 1,
                       f"downloads fail with {answer}"[:200])
            self.assertTrue(self.enters(self.token(self.old)))
        self.assertEqual(self.provider.asked("/elsewhere"), [])
        self.node.await_log("auth.oauth_keys_not_loaded")
        self.provider.keys, self.provider.answers = [self.new.jwk], {}
        await_that(lambda: self.enters(self.token(self.new)), "the provider has recovered")

    def test_a_slow_provider_delays_only_unknown_keys(self):
        self.begin({"warren.oauth.request_timeout": "60s"})
        self.provider.running.clear()
        with ThreadPoolExecutor() as pool:
            large = {"durable": True, "padding": "x" * 100_000}  # The HTTP server's thread screens such a body.
            waiting = pool.submit(self.api, self.token(self.old), "/queues/shop/q", "PUT", large)
            await_that(lambda: self.provider.requests, "the node asks the provider")
            self.assertTrue(self.enters(self.token(self.key)))
            self.assertEqual(self.node.api("GET", "/whoami")[0], 200)
            self.assertFalse(waiting.done())
            self.provider.running.set()
            self.assertEqual(waiting.result()[0], 201)

    def test_a_silent_provider_neither_blocks_logins_nor_the_shutdown(self):
        self.begin(self.QUICK | {"warren.oauth.request_timeout": "200ms"})
        self.provider.running.clear()
        self.assertEqual(self.api(self.token(self.old))[0], 503)
        self.reload({"warren.oauth.request_timeout": "1h", "auth_oauth2.jwks_uri": f"{self.provider.url}/jwks"})
        with ThreadPoolExecutor() as pool:
            await_that(lambda: pool.submit(self.enters, self.token(self.old)) and self.provider.asked("/jwks"),
                       "a login waits", every=0.2)
            self.node.stop()

    def test_a_provider_that_is_down_is_no_wrong_guess(self):
        self.begin(jwks_uri=f"https://127.0.0.1:{free_port()}/jwks")
        self.assert_refused(self.token(self.old), "could not be downloaded")
        self.assertEqual(self.api(self.token(self.old))[0], 503)

    def test_without_a_ca_file_the_certificate_is_still_verified(self):
        self.begin({"auth_oauth2.https.cacertfile": None})
        self.assert_refused(self.token(self.old), "could not be downloaded")
        self.assertEqual(self.provider.requests, [])
        self.reload({"auth_oauth2.https.peer_verification": "verify_none"})
        await_that(lambda: self.enters(self.token(self.old)), "verify_none applies")

    def test_wrong_settings_prevent_the_start(self):
        weak = self.new_key("weak", "RS256", bits=1024)
        for key, value, why in (("auth_oauth2.issuer", "http://a", "https://"),
                                ("auth_oauth2.resource_server_id", None, "resource_server_id"),
                                ("auth_oauth2.signing_keys.key", None, "set issuer"),
                                ("auth_oauth2.signing_keys.key", weak.file, "2048"),
                                ("auth_oauth2.signing_keys.key", "/missing", "cannot be read"),
                                ("auth_oauth2.algorithms.1", "none", "unknown"),
                                ("auth_oauth2.default_oauth_provider", "p", "oauth_providers.p"),
                                ("auth_oauth2.https.crl_check", "true", "not supported"),
                                ("management.oauth_response_type", "token", "code"),
                                ("management.oauth_enabled", "true", "oauth_client_id")):
            settings = self.key.settings() | {"auth_backends.1": "oauth2", key: value}
            path = pathlib.Path(self.folder, "wrong.conf")
            path.write_text("".join(f"{k} = {v}\n" for k, v in settings.items() if v is not None))
            ended = subprocess.run([programs.path("warrend"), "--check-config", path], text=True,
                                   capture_output=True, check=False)
            self.assertNotEqual(ended.returncode, 0, key)
            self.assertIn(why, ended.stdout + ended.stderr)


class HttpTest(OauthCase):
    def post(self, step, **body):
        return self.node.api("POST", f"/auth/oauth/{step}", {"server": "warren"} | body, login=None)

    def begin(self, settings=None):
        self.provider = self.provide()
        browser = {"enabled": "true", "client_id": "ui", "client_secret": SECRET,
                   "token_endpoint_params.audience": "mq", "authorization_endpoint_params.prompt": "login"}
        browser = {f"management.oauth_{key}": value for key, value in browser.items()}
        self.start(self.provider.settings() | browser | (settings or {}))

    def test_bearer_and_basic_tags_and_permissions(self):
        self.start()
        token = self.key.token("tag:management", "tag:unknown", "configure:shop/a*")
        self.assertEqual(self.api(token), (200, {"name": "ann", "tags": ["management"], "is_internal_user": False}))
        self.assertEqual(self.node.api("GET", "/whoami", login=("any", token))[1]["name"], "ann")
        self.assertEqual([self.api(token, f"/queues/{name}", "PUT", {"durable": True})[0]
                          for name in ("shop/ab", "shop/b", "%2F/ab")], [201, 401, 404])
        self.assertEqual(self.api(token, "/users")[0], 401)
        self.assertEqual(self.api(self.key.token(*ALL))[1]["reason"], "Not management user")
        refused = self.node.request("GET", "/whoami", login=None, headers={"Authorization": "Bearer x"})
        self.assertEqual((refused.status, refused.headers["www-authenticate"]), (401, 'Bearer error="invalid_token"'))

    def test_a_new_vhost_gives_nothing_to_an_internal_user_with_the_name_in_the_token(self):
        self.start()
        self.node.ctl("add_user", "ann", "password")
        self.assertEqual(self.api(self.key.token("tag:administrator"), "/vhosts/new", "PUT", {})[0], 201)
        self.assertEqual(self.node.api("GET", "/users/ann/permissions"), (200, []))

    def test_disable_basic_auth(self):
        self.start({"management.disable_basic_auth": "true"})
        form = "username={}&password={}".format(*self.node.login).encode()
        self.assertEqual(self.node.api("GET", "/whoami")[0], 401)
        self.assertEqual(self.node.api("POST", "/login", form, login=None)[0], 401)
        self.assertEqual(self.api(self.key.token("tag:management"))[0], 200)
        self.assertTrue(self.node.api("GET", "/auth")[1]["oauth_disable_basic_auth"])

    def test_the_secret_goes_only_to_the_provider(self):
        self.begin()
        _, begun = self.post("authorize", redirect_uri="https://ui/callback")
        url, _, query = begun["url"].partition("?")
        challenge = base64.urlsafe_b64encode(hashlib.sha256(begun["code_verifier"].encode()).digest())
        self.assertEqual((url, dict(urllib.parse.parse_qsl(query))), (f"{self.provider.url}/login", {
            "response_type": "code", "client_id": "ui", "redirect_uri": "https://ui/callback", "prompt": "login",
            "scope": "openid profile", "state": begun["state"], "code_challenge": challenge.decode().rstrip("="),
            "code_challenge_method": "S256"}))
        grant = {"grant_type": "authorization_code", "code": "c&x=y", "code_verifier": "v", "redirect_uri": "r"}
        self.assertEqual(self.post("token", **grant), (200, {
            "access_token": "a", "refresh_token": "r", "expires_in": 60,
            "logout_url": f"{self.provider.url}/logout?client_id=ui&id_token_hint=i"}))
        self.assertEqual(self.provider.asked("/token"),
                         [grant | {"client_id": "ui", "client_secret": SECRET, "audience": "mq"}])
        shown = [self.node.api("GET", "/auth"), self.node.request("GET", "/config/effective").body]
        for answer, status in (((400, {"error": SECRET, "error_description": SECRET}), 400),
                               ((500, SECRET.encode()), 502), ((200, {"x": SECRET}), 502)):
            self.provider.answers["/token"] = answer
            shown.append(self.post("token", **grant))
            self.assertEqual(shown[-1][0], status)
        self.assertNotIn(SECRET, f"{shown} {self.node.log()}")
        self.reload({"management.oauth_client_secret": "next"})
        await_that(lambda: self.post("token", **grant) and self.provider.asked("/token")[-1]["client_secret"] == "next",
                   "the new secret is used")

    def test_the_token_proxy_allows_no_other_grant_client_or_address(self):
        """GHSA-cfvg-5q96-8mhm."""
        self.begin()
        for kind in ("client_credentials", "password", "urn:ietf:params:oauth:grant-type:token-exchange", None, [],
                     "refresh_token&grant_type=client_credentials", "authorization_code"):  # The last lacks PKCE.
            self.assertEqual(self.post("token", grant_type=kind, code="c", redirect_uri="r", refresh_token="r")[0], 400)
        self.assertEqual(self.post("token", server=self.provider.url, grant_type="refresh_token")[0], 404)
        self.assertEqual(self.node.api("GET", "/auth/oauth/token")[0], 405)
        self.assertEqual(self.provider.requests, [])
        grant = {"grant_type": "refresh_token", "refresh_token": "r"}
        self.post("token", **grant, client_id="x", scope="x", audience="x", token_endpoint="https://x")
        self.assertEqual(self.provider.asked("/token"),
                         [grant | {"client_id": "ui", "client_secret": SECRET, "audience": "mq"}])
        self.provider.answers[DISCOVERY] = 200, {"authorization_endpoint": "javascript:1", "token_endpoint": "http://"}
        self.assertEqual(self.post("authorize")[0], 502)

    def test_a_silent_provider_does_not_occupy_the_api(self):
        self.begin({"warren.oauth.request_timeout": "60s"})
        self.provider.running.clear()
        with ThreadPoolExecutor(8) as pool:
            for _ in range(8):
                pool.submit(self.post, "authorize")
            await_that(lambda: len(self.provider.requests) == 8, "eight logins wait")
            self.assertEqual(self.post("authorize")[0], 503)
            self.assertEqual(self.node.api("PUT", "/vhosts/new", {})[0], 201)
            self.provider.running.set()

    def test_a_portal_posts_a_token(self):
        self.begin()
        token = self.key.token("tag:management", iss=self.provider.url)

        def post(value):
            return http_client.request(self.node.management_port, "/login", "POST", f"access_token={value}".encode())

        self.assertEqual(post(token).status, 404)
        self.reload({"management.oauth_initiated_logon_type": "idp_initiated"})
        await_that(lambda: post(token).status == 303, "the token is accepted")
        self.assertEqual(post(token).headers["set-cookie"],
                         f"warren_token={token}; HttpOnly; SameSite=Strict; Max-Age=30")
        self.assertEqual([post(self.key.token(seconds=-1)).status, post("a.b.c%0D%0Ax:y").status], [401, 400])
        self.assertEqual(http_client.request(self.node.management_port, f"/login?access_token={token}").status, 405)


if __name__ == "__main__":
    runner.main()
