"""Sends the writes of harness/walk.py to a node's HTTP port or to its port for etcd's API."""

import base64
import http.client
import json


def etcd_transaction(value: str, fails: bool) -> str:
    key, encoded = (base64.b64encode(each.encode()).decode() for each in ("owner", value))
    result = "EQUAL" if fails else "GREATER"
    return json.dumps({
        "compare": [{"key": key, "target": "VERSION", "result": result, "version": 0}],
        "success": [{"requestPut": {"key": key, "value": encoded}}],
    })


def post_write(api: str, port: int, value: str, fails: bool,
               seconds: float) -> tuple[str, int | None]:
    """Returns the result as Walk.send does. `api` is "http" or "etcd"."""
    path, body = (("/put?key=owner" + "&revision=0" * fails, value) if api == "http"
                  else ("/v3/kv/txn", etcd_transaction(value, fails)))
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)
    try:
        connection.request("POST", path, body)
        reply = connection.getresponse()
        got = json.loads(reply.read())
    except OSError:
        return "none", None
    finally:
        connection.close()
    if reply.status not in (200, 412):
        return "none", None
    is_ok = reply.status == 200 and (api == "http" or got.get("succeeded"))
    return "ok" if is_ok else "failed", got.get("slot")
