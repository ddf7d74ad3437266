"""Tokens that PyJWT makes, checked by a secret, by a JWKS file and by an issuer's keys."""
import hmac
import http.server
import json
import os
import signal
import subprocess
import threading
import time

import jwt
from api import PORT, Case, call
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from jwt.utils import base64url_encode
from people import CLUSTER, SECRET, WORK, bearer, issued, signed

RSA, WEAK_RSA = (rsa.generate_private_key(65537, bits) for bits in (2048, 1024))
EC, NEXT_EC, ENCRYPTING_EC = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
DISCOVERY = "/.well-known/openid-configuration"


def jwk(key, kid, **members):
    if isinstance(key, rsa.RSAPrivateKey):
        public = json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(key.public_key()))
    else:  # this version of PyJWT drops the leading zeros of a coordinate
        point = key.public_key().public_numbers()
        x, y = (base64url_encode(n.to_bytes(32, "big")).decode() for n in (point.x, point.y))
        public = {"kty": "EC", "crv": "P-256", "x": x, "y": y}
    return {**public, "kid": kid, **members}


def signed_with_public_key(key, kid):
    """Uses a public key as the secret of HS256, which PyJWT refuses to do."""
    pem = key.public_key().public_bytes(serialization.Encoding.PEM,
                                        serialization.PublicFormat.SubjectPublicKeyInfo)
    parts = ({"alg": "HS256", "kid": kid}, {"sub": "reader", "exp": time.time() + 600})
    text = b".".join(base64url_encode(json.dumps(part).encode()) for part in parts)
    return bearer((text + b"." + base64url_encode(hmac.digest(pem, text, "sha256"))).decode())


class Issuer(http.server.HTTPServer):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.requests.append(self.path)
            self.send_response(200 if self.path in self.server.pages else 500)
            self.end_headers()
            self.wfile.write(json.dumps(self.server.pages.get(self.path)).encode())

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.pages = {DISCOVERY: {"issuer": self.url, "jwks_uri": self.url + "/keys"},
                      "/keys": {"keys": [jwk(RSA, "old")]}}
        self.requests = []
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()


class Tokens(Case):
    def command(self, settings):
        """The gateway has no jwt_secret unless the environment gives one."""
        text = (CLUSTER / "cluster.conf").read_text().replace('include("jwt.conf")', "")
        settings = {"credential": "gateway.key", **settings}
        path = CLUSTER / "tokens.conf"
        path.write_text(text + "".join(f'{name} = "{value}"\n' for name, value in settings.items()))
        return [os.environ["HTTP_GATEWAY"], "--conf", path, "--http", "127.0.0.1:0"]

    def start(self, environment=None, **settings):
        with open(WORK / "gateway.log", "a") as log:
            process = subprocess.Popen(self.command(settings), stdout=subprocess.PIPE, stderr=log,
                                       env={**os.environ, **(environment or {})})
        self.addCleanup(lambda: self.assertEqual(process.wait(30), 0))
        self.addCleanup(process.terminate)
        with process.stdout:
            self.port = int(process.stdout.readline().split(b":")[1])
        return process

    def start_issuer(self):
        issuer = Issuer()
        self.addCleanup(issuer.server_close)
        self.addCleanup(issuer.shutdown)
        return issuer

    def setUp(self):
        self.port = PORT

    def ask(self, headers):
        return call("GET", "/cache?key=k", None, headers, self.port)

    def check(self, *cases):
        """Each case is the headers, and a part of the refusal, or None if they are accepted."""
        for number, (headers, why) in enumerate(cases * 2):  # the second time, some are cached
            with self.subTest(case=number % len(cases), why=why):
                if why is None:
                    self.assertEqual(self.ask(headers).status, 200)
                else:
                    self.assert_error(self.ask(headers), 401, "UNAUTHORIZED", why)

    def wait_for_log(self, text):
        self.wait_until(lambda: text in (WORK / "gateway.log").read_text())

    def test_pyjwt_reads_what_the_command_signs(self):
        claims = jwt.decode(issued("reader")["Authorization"].split()[1], SECRET, ["HS256"])
        self.assertEqual((claims["sub"], claims["exp"] - claims["iat"]), ("reader", 3600))

    def test_secret(self):
        now = time.time()
        self.check(
            (signed(), None),
            (signed(nbf=now + 2, header={"kid": "any"}), None),
            (signed(exp=now - 5), "expired"),
            (signed(exp=-1e300), "expired"),
            (signed(nbf=now + 300), "not valid yet"),
            (signed(exp=None), "'exp'"),
            (signed(exp="never"), "'exp'"),
            (signed(nbf="now"), "'nbf'"),
            (signed(iat=int(now)), None),
            (signed(iat=now - 3600), "before its user was added"),
            (signed(iat="now"), "'iat' is no number"),
            (signed(aud="another"), "'aud'"),
            (signed(sub=None), "'sub'"),
            (signed(sub="r" * 64), "'sub'"),
            (signed(sub="reader\0"), "no signed JWT"),
            (signed(sub="nobody"), "does not exist"),
            (signed(gen=1), "rotated"),
            (signed(header={"crit": ["x"], "x": 1}), "'crit'"),
            (signed("x" * 32), "signature"),
            (signed(algorithm="HS512"), "no key"),
            (signed(RSA, "RS256", {"jwk": jwk(RSA, "own")}), "no key"),
            (signed(None, "none"), "no signed JWT"),
            ({"Authorization": signed(None, "none")["Authorization"] + "AAAA"}, "no key"),
            (signed(padding="x" * 13000), "16 KiB"),
            (bearer("a.b.c"), "no signed JWT"))

    def test_secret_from_the_environment_with_an_audience(self):
        self.start({"SHERD_JWT_SECRET": SECRET}, jwt_audience="sherd")
        self.check((signed(aud="sherd"), None), (issued("reader"), None), (signed(), "'aud'"))

    def test_jwks_file(self):
        path = WORK / "jwks.json"
        path.write_text(json.dumps({"keys": [
            jwk(RSA, "rsa"), jwk(EC, "ec"), jwk(WEAK_RSA, "weak"),
            jwk(ENCRYPTING_EC, "enc", use="enc"),
            {"kty": "oct", "kid": "oct", "k": base64url_encode(SECRET.encode()).decode()}]}))
        gateway = self.start(jwks_path=path)
        withdrawn = signed(EC, "ES256", {"kid": "ec"})
        self.check(
            (signed(RSA, "RS256", {"kid": "rsa"}), None),
            (withdrawn, None),
            (signed(EC, "ES256"), None),
            (signed(EC, "ES256", exp=1), "expired"),
            (signed(NEXT_EC, "ES256", {"kid": "ec"}), "signature"),
            (signed(EC, "ES256", {"kid": "rsa"}), "no key"),
            (signed(RSA, "PS256", {"kid": "rsa"}), "no key"),
            (signed(RSA, "RS512", {"kid": "rsa"}), "no key"),
            (signed_with_public_key(RSA, "rsa"), "no key"),
            (signed(WEAK_RSA, "RS256", {"kid": "weak"}), "no key"),
            (signed(ENCRYPTING_EC, "ES256", {"kid": "enc"}), "no key"),
            (signed(header={"kid": "oct"}), "no key"))
        self.wait_for_log("keys[2] of the key set for tokens: an RSA key needs 2048")

        path.write_text("{")
        gateway.send_signal(signal.SIGHUP)
        self.wait_for_log("no JSON object")
        self.check((withdrawn, None))

        path.write_text(json.dumps({"keys": [jwk(NEXT_EC, "next")]}))
        gateway.send_signal(signal.SIGHUP)
        self.wait_until(lambda: self.ask(withdrawn).status == 401)
        self.check((signed(NEXT_EC, "ES256", {"kid": "next"}), None))

    def test_issuer(self):
        issuer = self.start_issuer()
        gateway = self.start(oidc_issuer=issuer.url, jwt_audience="sherd")

        def token(key=RSA, algorithm="RS256", kid="old", **changes):
            return signed(key, algorithm, {"kid": kid},
                          **{"iss": issuer.url, "aud": "sherd", **changes})

        old, new = token(), token(EC, "ES256", "new")
        self.check((old, None), (token(aud=["another", "sherd"]), None),
                   (token(aud="another"), "'aud'"), (token(aud=None, gen=1), "'aud'"),
                   (token(iss=issuer.url + "/"), "'iss'"), (token(iss=None), "'iss'"))

        issuer.pages["/keys"] = {"keys": [jwk(EC, "new")]}
        self.wait_until(lambda: self.ask(new).status == 200)
        self.check((old, "no key"), *((token(kid=str(i)), "no key") for i in range(10)))
        self.assertLessEqual(issuer.requests.count("/keys"), 3)

        for page, content, complaint in (
                ("/keys", {"keys": [], "padding": "x" * 300000}, "the limit is 256 KiB"),
                (DISCOVERY, {"issuer": issuer.url, "jwks_uri": (WORK / "keys").as_uri()},
                 "names no jwks_uri"),
                (DISCOVERY, {"issuer": "another", "jwks_uri": issuer.url}, "must match exactly")):
            issuer.pages[page] = content
            gateway.send_signal(signal.SIGHUP)
            self.wait_for_log(complaint)
            self.check((new, None))

    def test_an_issuer_that_is_down_makes_no_token_wrong(self):
        issuer = self.start_issuer()
        keys = issuer.pages.pop("/keys")
        gateway = self.start(oidc_issuer=issuer.url, jwt_audience="sherd")
        token = signed(RSA, "RS256", {"kid": "old"}, iss=issuer.url, aud="sherd")
        self.assert_error(self.ask(token), 503, "NO_CLUSTER", "issuer")
        issuer.pages["/keys"] = keys
        gateway.send_signal(signal.SIGHUP)
        self.wait_until(lambda: self.ask(token).status == 200)

    def test_bad_settings(self):
        for settings, complaint in (
                ({"oidc_issuer": self.start_issuer().url}, b"jwt_audience"),
                ({"oidc_issuer": (WORK / "issuer").as_uri(), "jwt_audience": "sherd"}, b"https"),
                ({"jwks_path": WORK / "missing.json"}, b"cannot read jwks_path")):
            result = subprocess.run(self.command(settings), capture_output=True, timeout=30)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(complaint, result.stderr)
