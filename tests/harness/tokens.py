"""Keys, and JSON Web Tokens for the OAuth 2 backend. The program openssl signs them.

    key = tokens.Key(folder)
    node = Node(settings=key.settings() | {"auth_backends.1": "oauth2", "auth_backends.2": "internal"})
    node.client(password=key.token("write:*/*/eu.*", "tag:management", sub="ann"))
"""

import base64
import hmac
import json
import os
import pathlib
import subprocess
import time

SERVER = "warren"  # The id of the resource server.
_CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}


def encode(part):
    """Returns bytes, or the JSON of another value, in Base64 for URLs."""
    return base64.urlsafe_b64encode(part if isinstance(part, bytes) else json.dumps(part).encode()).decode().rstrip("=")


def claims(*scopes, seconds=3600, **more):
    """Returns valid claims. The scopes get the server's prefix. `more` replaces claims; None omits one."""
    usual = {"sub": "ann", "aud": SERVER, "exp": int(time.time()) + seconds,
             "scope": " ".join(f"{SERVER}.{scope}" for scope in scopes)}
    return {name: value for name, value in (usual | more).items() if value is not None}


def _openssl(*words):
    return subprocess.run(["openssl", *words], capture_output=True, check=True).stdout


class Key:
    """A new key for the algorithm, in files of `folder`. `file` verifies its tokens; so does `jwk`."""

    def __init__(self, folder, algorithm="RS256", kid="key", bits=2048):
        self.algorithm, self.kid = algorithm, kid
        self._private, self.file = pathlib.Path(folder, f"{kid}.private"), pathlib.Path(folder, f"{kid}.public")
        if algorithm.startswith("HS"):
            self._secret = os.urandom(64)
            self.jwk = {"kid": kid, "kty": "oct", "k": encode(self._secret)}
            self.file.write_text(json.dumps(self.jwk))
            return
        curve, size = _CURVES.get(algorithm, (None, 32))
        kind = (("ED25519",) if algorithm == "EdDSA" else ("EC", "-pkeyopt", f"ec_paramgen_curve:{curve}") if curve
                else ("RSA", "-pkeyopt", f"rsa_keygen_bits:{bits}"))
        _openssl("genpkey", "-algorithm", *kind, "-out", self._private)
        self.file.write_bytes(_openssl("pkey", "-in", self._private, "-pubout"))
        self.der = der = base64.b64decode("".join(self.file.read_text().splitlines()[1:-1]))  # Ends with the numbers.
        self.jwk = {"kid": kid} | (
            {"kty": "OKP", "crv": "Ed25519", "x": encode(der[-size:])} if algorithm == "EdDSA" else
            {"kty": "EC", "crv": curve, "x": encode(der[-2 * size:-size]), "y": encode(der[-size:])} if curve else
            {"kty": "RSA", "n": encode(der[-5 - bits // 8:-5]), "e": "AQAB"})

    def settings(self):
        """Returns the settings of a node that accepts this key, except for auth_backends."""
        return {"auth_oauth2.resource_server_id": SERVER, f"auth_oauth2.signing_keys.{self.kid}": self.file}

    def token(self, *scopes, **more):
        """Takes the arguments of claims()."""
        return self.sign(claims(*scopes, **more))

    def sign(self, payload, **header):
        """Returns a token with these claims or bytes. `header` replaces fields; None omits one."""
        header = {"alg": self.algorithm, "kid": self.kid} | header
        text = f"{encode({name: value for name, value in header.items() if value is not None})}.{encode(payload)}"
        return f"{text}.{encode(self._signature(text.encode()))}"

    def _signature(self, text):
        family, digest = self.algorithm[:2], f"sha{self.algorithm[2:]}"
        if family == "HS":
            return hmac.digest(self._secret, text, digest)
        source = self._private.with_suffix(".text")
        source.write_bytes(text)
        options = [] if family == "Ed" else ["-digest", digest]
        if family == "PS":
            options += ["-pkeyopt", "rsa_padding_mode:pss", "-pkeyopt", "rsa_pss_saltlen:digest"]
        signature = _openssl("pkeyutl", "-sign", "-rawin", "-in", source, "-inkey", self._private, *options)
        if family != "ES":
            return signature
        first = signature.index(2, 2)  # DER: a sequence of two integers, each with the type 2 and a length.
        second = first + 2 + signature[first + 1]
        return b"".join(int.from_bytes(number, "big").to_bytes(_CURVES[self.algorithm][1], "big")
                        for number in (signature[first + 2:second], signature[second + 2:]))
