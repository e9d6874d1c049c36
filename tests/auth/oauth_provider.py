"""A stand-in for an OAuth 2 provider, which can fail in many ways. The web UI's stories use a real one."""

import http.server
import json
import ssl
import threading
import urllib.parse

SECRET = "canary-of-a-client-secret"
DISCOVERY = "/.well-known/openid-configuration"


class Provider(http.server.ThreadingHTTPServer):
    """Publishes `keys` with TLS. `answers` replaces the status and the body of a path."""

    def __init__(self, certificate, *keys):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.certfile, certificate.keyfile)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url, self.authority = f"https://127.0.0.1:{self.server_port}", certificate.cacertfile
        self.keys, self.answers, self.requests = [key.jwk for key in keys], {}, []
        self.running = threading.Event()
        self.running.set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.running.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """The node closes connections whose answers are late or too long."""

    def settings(self, prefix="auth_oauth2"):
        return {f"{prefix}.issuer": self.url, f"{prefix}.https.cacertfile": self.authority}

    def asked(self, path):
        return [fields for each, fields in self.requests if each == path]

    def answer(self, path):
        names = {"jwks_uri": "jwks", "token_endpoint": "token", "authorization_endpoint": "login",
                 "end_session_endpoint": "logout"}
        usual = {DISCOVERY: {"issuer": self.url} | {name: f"{self.url}/{end}" for name, end in names.items()},
                 "/jwks": {"keys": self.keys},
                 "/token": {"access_token": "a", "refresh_token": "r", "id_token": "i", "expires_in": 60, "x": SECRET}}
        return self.answers.get(path) or (200 if path in usual else 404, usual.get(path))


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def do_GET(self):
        path, _, form = self.path.partition("?")
        form = form or self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        status, body = self.server.answer(path)
        self.server.requests.append((path, dict(urllib.parse.parse_qsl(form))))
        self.server.running.wait()
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.send_header("Location", f"{self.server.url}/elsewhere")
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass
