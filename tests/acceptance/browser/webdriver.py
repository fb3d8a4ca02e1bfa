"""A browser for tests: Debian's chromium, driven over the WebDriver protocol by the standard library."""

import base64
import contextlib
import json
import subprocess
import time
import urllib.error
import urllib.request

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
PATIENCE = 60


class Browser:
    """One window. `with Browser(port) as browser: …` ends it, and its driver, by their process."""

    def __init__(self, port):
        self._url = f"http://127.0.0.1:{port}"
        self._driver = subprocess.Popen(
            ["chromedriver", f"--port={port}"],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self._session = None

    def __enter__(self):
        options = {
            "args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"]
        }
        wanted = {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}}
        deadline = time.monotonic() + PATIENCE
        while self._session is None:
            try:
                self._session = self._call("POST", "/session", wanted)["sessionId"]
            except (urllib.error.URLError, ConnectionError):
                assert time.monotonic() < deadline, "chromedriver does not answer"
                time.sleep(0.05)
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self._call("DELETE", f"/session/{self._session}")
        self._driver.terminate()
        self._driver.wait()

    def _call(self, method, path, body=None):
        data = None if method in ("GET", "DELETE") else json.dumps(body or {}).encode()
        request = urllib.request.Request(
            self._url + path, data, {"Content-Type": "application/json"}, method=method
        )
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
                return json.loads(reply.read())["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(json.loads(error.read())["value"]["message"]) from None

    def _do(self, verb, body=None):
        return self._call("POST", f"/session/{self._session}{verb}", body)

    def _devtools(self, command, **parameters):
        return self._do("/goog/cdp/execute", {"cmd": command, "params": parameters})

    def open(self, url, width=1280, height=900, dark=False):
        """Opens the page, as `look` has it."""
        self.look(width, height, dark)
        self._do("/url", {"url": url})

    def look(self, width, height, dark=False):
        """Shows the page in a window of this size, as people with this preference see it."""
        self._devtools(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=width < 600,
        )
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self._devtools("Emulation.setEmulatedMedia", features=[scheme])

    def run(self, script, *arguments):
        """The value of a JavaScript function's body."""
        return self._do("/execute/sync", {"script": script, "args": list(arguments)})

    def wait(self, what, script, *arguments, patience=PATIENCE):
        """Runs the script until its value is true, and returns it."""
        deadline = time.monotonic() + patience
        while True:
            value = self.run(script, *arguments)
            if value:
                return value
            assert time.monotonic() < deadline, f"waited in vain: {what}\n{self.text('body')}"
            time.sleep(0.05)

    def text(self, selector):
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def find(self, selector):
        return self._do("/element", {"using": "css selector", "value": selector})[ELEMENT]

    def click(self, selector):
        """As a person does: the element must be visible, and nothing may lie over it."""
        self._do(f"/element/{self.find(selector)}/click")

    def locate(self, selector: str) -> dict[str, float]:
        """Scrolls to the element, and returns its center in the window."""
        return dict(self.run("""const element = document.querySelector(arguments[0]);
            element.scrollIntoView({ block: 'nearest' });
            const { x, y, width, height } = element.getBoundingClientRect();
            return { x: x + width / 2, y: y + height / 2 }""", selector))

    def click_at(self, point: dict[str, float], count: int = 1) -> None:
        """Clicks whatever is there. The second click of a double click has the `count` 2."""
        for event in ("mousePressed", "mouseReleased"):
            self._devtools("Input.dispatchMouseEvent", type=event, button="left", clickCount=count,
                           **point)

    def open_tab(self, url: str) -> None:
        """Opens the page in a new tab, which hides the current one."""
        self.switch_to(self._do("/window/new", {"type": "tab"})["handle"])
        self.open(url)

    def tab(self) -> str:
        return str(self._call("GET", f"/session/{self._session}/window"))

    def switch_to(self, tab: str) -> None:
        self._do("/window", {"handle": tab})

    def type(self, selector, text):
        self._do(f"/element/{self.find(selector)}/value", {"text": text})

    def download_to(self, folder):
        self._devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))

    def picture(self, path, whole=False):
        """Writes a PNG of the window, or of the whole page."""
        shot = self._devtools("Page.captureScreenshot", captureBeyondViewport=whole)
        if whole:
            size = self.run("const e = document.documentElement; return [e.clientWidth, e.scrollHeight]")
            clip = {"x": 0, "y": 0, "width": size[0], "height": size[1], "scale": 1}
            shot = self._devtools("Page.captureScreenshot", captureBeyondViewport=True, clip=clip)
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))

    def log(self):
        """What the page has written to its console."""
        return self._do("/se/log", {"type": "browser"})
