"""Answers the calls of Consul's HTTP API that Warren and its tests use, for machines without Consul.

usage: consul_stand_in.py PORT [TLS_PORT TOKEN CACERTFILE CERTFILE KEYFILE]"""

import http.server
import json
import ssl
import sys
import threading
import time
import urllib.parse

services, expiries, keys, lock = {}, {}, {}, threading.Lock()


def renew(name):
    expiries[name] = time.monotonic() + int(services[name]["Check"]["TTL"].removesuffix("s"))


def health(service, query):
    entries = [{"Service": each, "Checks": [{"Status": "passing" if time.monotonic() < expiries[name] else "critical"}]}
               for name, each in services.items()
               if each["Name"] == service and set(query.get("tag", [])) <= set(each["Tags"])]
    return [each for each in entries if "passing" not in query or each["Checks"][0]["Status"] == "passing"]


def answer(method, path, query, body):
    """Returns the body, as bytes or for JSON; None for 404."""
    match method, path.split("/")[2:]:
        case "PUT", ["agent", "service", "register"]:
            service = json.loads(body)
            services[service["ID"]] = service
            renew(service["ID"])
            return b""
        case "PUT", ["agent", "service", "deregister", *name]:
            return services.pop("/".join(name), None) and b""
        case "PUT", ["agent", "check", "pass", *check] if (name := "/".join(check).removeprefix("service:")) in services:
            renew(name)
            return b""
        case "GET", ["health", "service", service]:
            return health(service, query)
        case "GET", ["kv", *_] if path in keys:
            return keys[path] if "raw" in query else [{"Key": path}]
        case "PUT", ["kv", *_] if query == {"cas": ["0"]}:
            return keys.setdefault(path, body) is body
        case "DELETE", ["kv", *_]:
            return keys.pop(path, None) is not None
    return None


class Handler(http.server.BaseHTTPRequestHandler):
    def handle_call(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        token = self.headers.get("X-Consul-Token")
        if sys.argv[3:] and token not in ("root", sys.argv[3]):
            return self.send_error(403)
        with lock:
            reply = answer(self.command, urllib.parse.unquote(url.path), urllib.parse.parse_qs(url.query, True), body)
        self.send_response(404 if reply is None else 200)
        data = reply if isinstance(reply, bytes) else json.dumps(reply).encode()
        self.send_header("Content-Length", str(len(data)))  # Python closes TLS in a way that looks like a truncation.
        self.end_headers()
        return self.wfile.write(data)

    do_GET = do_PUT = do_DELETE = handle_call


if __name__ == "__main__":
    if sys.argv[2:]:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=sys.argv[4])
        context.load_cert_chain(*sys.argv[5:])
        context.verify_mode = ssl.CERT_REQUIRED
        secure = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler)
        secure.socket = context.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=secure.serve_forever).start()
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
