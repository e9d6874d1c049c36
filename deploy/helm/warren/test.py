"""`helm test`: all nodes run, and a message passes through a quorum queue; a standby must follow instead.

Arguments: URL USER NODES
"""

import base64
import json
import pathlib
import ssl
import sys
import urllib.error
import urllib.request
import uuid

url, user, expected = sys.argv[1:]
password = pathlib.Path("/test/password").read_text(encoding="utf-8").rstrip("\n")
login = "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
trusted = None
if url.startswith("https:"):
    trusted = ssl.create_default_context(cafile="/test/ca.crt")
    trusted.check_hostname = False  # The certificate may only have the names that clients use.


def ask(method, path, body=None):
    request = urllib.request.Request(f"{url}/api/{path}", body and json.dumps(body).encode(),
                                     {"Authorization": login, "Content-Type": "application/json"}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60, context=trusted) as answer:
            return json.loads(answer.read() or "null")
    except urllib.error.HTTPError as refusal:
        sys.exit(f"{method} {request.full_url}: {refusal.code} {refusal.read().decode()}")
    except OSError as failure:
        sys.exit(f"{method} {request.full_url}: {failure}")


nodes = {node["name"]: node["running"] for node in ask("GET", "nodes")}
if list(nodes.values()) != [True] * int(expected):
    sys.exit(f"expected {expected} nodes that all run, but found {nodes}; see `warrenctl cluster_status`")
if (site := ask("GET", "standby"))["role"] == "standby":
    if not site["is_healthy"]:
        sys.exit(f"the standby does not follow the active site: {site}; see `warrenctl standby status`")
    print(f"{expected} nodes run, and follow the active site")
    sys.exit()
vhost = f"helm-test-{uuid.uuid4()}"
ask("PUT", f"vhosts/{vhost}")
try:
    ask("PUT", f"permissions/{vhost}/{urllib.request.quote(user, safe='')}", dict.fromkeys(("configure", "write", "read"), ".*"))
    ask("PUT", f"queues/{vhost}/test", {"durable": True, "arguments": {"x-queue-type": "quorum"}})
    ask("POST", f"exchanges/{vhost}/amq.default/publish",
        {"properties": {}, "routing_key": "test", "payload": "hello", "payload_encoding": "string"})
    found = ask("POST", f"queues/{vhost}/test/get", {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"})
finally:
    ask("DELETE", f"vhosts/{vhost}")
if [message["payload"] for message in found] != ["hello"]:
    sys.exit(f"published one message, but got {found}")
print(f"{expected} nodes run, and a quorum queue has delivered a message")
