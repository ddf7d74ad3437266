"""Reads and writes through the gateway, so that the charts have something to show."""
import base64
import contextlib
import http.client
import os
import random
import threading
import urllib.parse

from browser import URL, password_of


def run(stop, keys, size):
    secret = base64.b64encode(f"admin:{password_of('admin')}".encode()).decode()
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(URL).netloc, timeout=60)
    with contextlib.closing(connection):
        while not stop.wait(0.002):
            is_write = random.random() < 0.3
            number = random.randrange(keys if is_write else keys * 11 // 10)  # Some reads miss.
            connection.request("PUT" if is_write else "GET",
                               f"/v1/namespaces/default/keys/traffic/{number}",
                               os.urandom(size) if is_write else None,
                               {"Authorization": "Basic " + secret})
            connection.getresponse().read()


@contextlib.contextmanager
def traffic(keys=20, size=1000):
    stop = threading.Event()
    thread = threading.Thread(target=run, args=(stop, keys, size))
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
