"""Debian's firefox-esr, driven over WebDriver BiDi, which Firefox serves without a driver."""

import base64
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

import websocket
from harness.cluster import die_with_the_tests, wait_until
from webdriver import PATIENCE, Browser

# The tests open only files. Firefox resolves no name, and starts none of its own services.
PREFERENCES = {
    "network.dns.disabled": True,
    "network.proxy.type": 0,
    "network.trr.mode": 5,
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "services.settings.server": "data:,#remote-settings-dummy/v1",
    "dom.push.connection.enabled": False,
    "media.gmp-manager.updateEnabled": False,
}
# The first variable makes Firefox obey services.settings.server, and forbids outside connections.
OFFLINE = {"MOZ_DISABLE_NONLOCAL_CONNECTIONS": "1", "MOZ_CRASHREPORTER_DISABLE": "1",
           "DBUS_SYSTEM_BUS_ADDRESS": "disabled:", "DBUS_SESSION_BUS_ADDRESS": "disabled:"}


class Firefox:
    """Has the methods of Browser that a test of a file needs. `errors` are those of the page."""

    wait, text = Browser.wait, Browser.text

    def __init__(self, socket: Any) -> None:
        self._socket = socket
        self.errors: list[str] = []
        self._call("session.new", capabilities={})
        self._call("session.subscribe", events=["log.entryAdded"])
        self._tab = self._call("browsingContext.create", type="tab")["context"]

    def _call(self, method: str, **parameters: Any) -> Any:
        self._socket.send(json.dumps({"id": 1, "method": method, "params": parameters}))
        while (message := json.loads(self._socket.recv()))["type"] == "event":
            if message["params"]["level"] == "error":
                self.errors.append(message["params"]["text"])
        assert message["type"] == "success", message
        return message["result"]

    def _evaluate(self, expression: str) -> Any:
        done = self._call("script.evaluate", expression=expression, awaitPromise=False,
                          target={"context": self._tab})
        assert done["type"] == "success", done
        return done["result"]

    def _act(self, kind: str, actions: list[dict[str, Any]]) -> None:
        self._call("input.performActions", context=self._tab,
                   actions=[{"type": kind, "id": kind, "actions": actions}])

    def _find(self, selector: str) -> Any:
        return self._evaluate(f"document.querySelector({json.dumps(selector)})")

    def open(self, url: str, width: int = 1280, height: int = 900) -> None:
        self._call("browsingContext.setViewport", context=self._tab,
                   viewport={"width": width, "height": height})
        self._call("browsingContext.navigate", context=self._tab, url=url, wait="complete")

    def run(self, script: str, *arguments: Any) -> Any:
        call = f"(function () {{ {script} }})(...{json.dumps(arguments)})"
        return json.loads(self._evaluate(f"JSON.stringify({call} ?? null)")["value"])

    def click(self, selector: str) -> None:
        self.run("document.querySelector(arguments[0]).scrollIntoView({block: 'center'})", selector)
        origin = {"type": "element", "element": self._find(selector)}
        self._act("pointer", [{"type": "pointerMove", "x": 0, "y": 0, "origin": origin},
                              *({"type": f"pointer{way}", "button": 0} for way in ("Down", "Up"))])

    def type(self, selector: str, text: str) -> None:
        """For a file field, the text has one path on each line."""
        field = self._find(selector)
        if field["value"]["attributes"].get("type") == "file":
            self._call("input.setFiles", context=self._tab, element=field, files=text.split("\n"))
        else:
            self.click(selector)
            self._act("key", [{"type": f"key{way}", "value": key}
                              for key in text for way in ("Down", "Up")])

    def picture(self, path: str, whole: bool = False) -> None:
        shot = self._call("browsingContext.captureScreenshot", context=self._tab,
                          origin="document" if whole else "viewport")
        pathlib.Path(path).write_bytes(base64.b64decode(shot["data"]))


@contextlib.contextmanager
def firefox(port: int) -> Iterator[Firefox]:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        home = pathlib.Path(name)
        (home / "user.js").write_text("".join(f"user_pref({json.dumps(list(pair))[1:-1]});\n"
                                              for pair in PREFERENCES.items()))
        with (home / "log").open("wb") as log, subprocess.Popen(
            ["firefox-esr", "--headless", "--profile", home, f"--remote-debugging-port={port}"],
            env={"PATH": os.environ["PATH"], "HOME": name, **OFFLINE},
            stdout=log, stderr=log, preexec_fn=die_with_the_tests,
        ) as process:
            try:
                wait_until("Firefox listens", lambda: b"listening" in (home / "log").read_bytes())
                with contextlib.closing(websocket.create_connection(
                        f"ws://127.0.0.1:{port}/session", PATIENCE, suppress_origin=True,
                        http_no_proxy=["127.0.0.1"])) as socket:
                    yield Firefox(socket)
            finally:
                process.terminate()
