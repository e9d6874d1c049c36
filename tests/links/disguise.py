"""A proxy that lets the management API of a Warren node name another product."""

import contextlib
import http.client
import http.server
import json
import threading


@contextlib.contextmanager
def as_rabbitmq(node, version):
    """Yields the port of the proxy. Only the answer to /api/overview is changed."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.management_port)) as connection:
                connection.request(self.command, self.path, body, dict(self.headers))
                answer = connection.getresponse()
                body = answer.read()
            if self.path == "/api/overview":
                body = json.dumps(json.loads(body) | {"product_name": "RabbitMQ", "rabbitmq_version": version}).encode()
            self.send_response(answer.status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_PUT = do_DELETE = forward

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
