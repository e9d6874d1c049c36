"""Users and permissions in the format of RabbitMQ's definitions."""

import base64
import hashlib

ADMIN = ("suite", "suite-password")


def with_admin(sections):
    """Returns definitions with the administrator and the objects in `sections`. Users may have a plain password."""
    whole = {
        "users": [_user(*ADMIN, tags=["administrator"])],
        "vhosts": [{"name": "/"}],
        "permissions": [permissions(ADMIN[0])],
    }
    for section, objects in sections.items():
        known = whole.setdefault(section, [])
        for each in objects:
            if section == "users" and "password" in each:
                each = _user(each["name"], each["password"], each.get("tags", ()))
            if each not in known:
                known.append(each)
    # The administrator needs access to every vhost in order to delete objects after a test.
    whole["permissions"] += [permissions(ADMIN[0], vhost["name"]) for vhost in whole["vhosts"][1:]]
    return whole


def permissions(name, vhost="/", configure=".*", write=".*", read=".*"):
    return {"user": name, "vhost": vhost, "configure": configure, "write": write, "read": read}


def hashed(password, salt=b"\x4a\x17\xc3\x90"):
    """Returns base64(salt || sha256(salt || password))."""
    return base64.b64encode(salt + hashlib.sha256(salt + password.encode()).digest()).decode()


def _user(name, password, tags):
    return {"name": name, "password_hash": hashed(password), "tags": list(tags),
            "hashing_algorithm": "rabbit_password_hashing_sha256", "limits": {}}
