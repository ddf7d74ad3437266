"""Users of the test's cluster, and the headers with which they sign in."""
import base64
import os
import pathlib
import re
import time

import jwt
from api import sherd

CLUSTER = pathlib.Path(os.environ["HTTP_CLUSTER"])
WORK = pathlib.Path(os.environ["HTTP_WORK"])


def setting(path, name):
    return re.search(name + r' = "(.*)"', path.read_text())[1]


SECRET = setting(CLUSTER / "jwt.conf", "jwt_secret")


def bearer(token):
    return {"Authorization": "Bearer " + token}


def basic(name, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}


def signed(key=SECRET, algorithm="HS256", header=None, **changes):
    """Signs with PyJWT. A claim that is None is left out."""
    claims = {"sub": "reader", "exp": time.time() + 600, **changes}
    claims = {name: value for name, value in claims.items() if value is not None}
    return bearer(jwt.encode(claims, key, algorithm, header))


def issued(name):
    return bearer(sherd("user", "token", name).decode().strip())


def add_writer(name):
    """Returns the headers with its token, and those with its password."""
    path = WORK / f"{name}.key"
    sherd("user", "add", name, "--role", "writer", "--out", path)
    return issued(name), basic(name, setting(path, "password"))
