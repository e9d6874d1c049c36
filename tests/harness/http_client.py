"""HTTP requests. They ignore the proxies of the environment, and do not follow redirects."""

import base64
import collections
import contextlib
import http.client
import json

from tests.harness.waiting import TIMEOUT

Answer = collections.namedtuple("Answer", "status headers body")


def request(port, path, method="GET", body=None, *, login=None, headers=None, host="127.0.0.1", seconds=TIMEOUT):
    """Sends `body` as JSON, or unchanged if it is bytes. `login` is a user's name and password."""
    fields = {"Content-Type": "application/json", **(headers or {})}
    if login:
        fields["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=seconds)) as connection:
        connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body), fields)
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())
