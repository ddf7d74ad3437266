"""The HTTP API as the administrator, to prepare and to check what the browser works on."""
import base64
import http.client
import urllib.parse

from browser import URL, password_of


def call(method, ns, key, body=None, headers=None, query=""):
    """Returns the response, with its bytes in `body`."""
    secret = base64.b64encode(f"admin:{password_of('admin')}".encode()).decode()
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(URL).netloc, timeout=60)
    connection.request(method, f"/v1/namespaces/{ns}/keys/{urllib.parse.quote(key, safe='')}{query}",
                       body, {"Authorization": f"Basic {secret}", **(headers or {})})
    response = connection.getresponse()
    response.body = response.read()
    connection.close()
    return response


def put(key, value, headers=None, query="", ns="default"):
    response = call("PUT", ns, key, value, headers, query)
    assert response.status == 204, response.body


def get(key, ns="default"):
    return call("GET", ns, key)
