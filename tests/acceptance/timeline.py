"""Plays seeded random sequences of writes, failed conditions, cuts, crashes and changes of members,
and checks each claim of the page's timeline in a browser. tests/harness/walk.py has the checks.
The walk also double-clicks, and checks that no control moves unless the members change.

    tests/acceptance/timeline.py                three seeds and the fixed cases
    tests/acceptance/timeline.py --seeds 1-10   only these seeds; also 7 or 3,5
    tests/acceptance/timeline.py --length 20    actions in each sequence (default: 10)

packages: chromium chromium-driver
"""

import argparse
import pathlib
import random
import sys
import unittest
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE / "browser"), str(HERE.parent)]

from harness import walk  # noqa: E402
from harness.cluster import wait_until  # noqa: E402
from harness.ports import Ports  # noqa: E402
from process import timeline_test  # noqa: E402
from webdriver import Browser  # noqa: E402

# Reads the steps from the elements that a person sees, in the form of harness/page.py.
READ = """
    const all = (selector, root = document) => [...root.querySelectorAll(selector)];
    const text = (selector) => document.querySelector(selector).textContent;
    const press = (key) => document.querySelector('#lanes')
      .dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
    const labels = (selector, pattern) => all(selector)
      .map((each) => pattern.exec(each.getAttribute('aria-label')).slice(1));
    const cell = ({ title, textContent, dataset }) => {
      const [, state, label, unchanged, hash] =
        /: (\\w+)(?:, (?!hash |changed )([^,]*))?(, changed nothing)?(?:, hash (\\w+))?/
          .exec(title);
      return [dataset.slot, { state, label: label ?? null, hash: hash ?? null,
        unchanged: Boolean(unchanged) && (!label || textContent === 'no change') }];
    };
    const read = () => ({
      sentence: text('#sentence'), kind: document.querySelector('#situation').className,
      words: text('#situation'), reason: text('#reason'),
      badges: Object.fromEntries(labels('#stage .node', /Node (\\d): (.*)/)),
      cuts: labels('#stage .link.cut', /(\\d) and (\\d)/).map((ends) => ends.map(Number)),
      disks: Object.fromEntries(all('#grid [data-node]').map((row) => [row.dataset.node, {
        ballots: all('td', row).slice(0, 2).map((each) => each.textContent),
        cells: Object.fromEntries(all('.cell', row).map(cell)) }])),
    });
    if (!document.querySelector('#lanes .step')) {
      return [];
    }
    if (arguments[0] === 'last' && text('#position') !== 'live') {
      document.querySelector('#pause')?.click();
    }
    if (arguments[0] === 'last') {
      press('End');
      return [read()];
    }
    // Returns the steps before the current one in chunks, because WebDriver limits a script's time.
    const steps = [], drawing = document.querySelector('#lanes svg');
    drawing.style.display = 'none';  // Its layout would take most of the time.
    while (steps.length < 100 && !text('#position').startsWith('step 1 ')) {
      press('ArrowLeft');
      steps.unshift(read());
    }
    drawing.style.display = '';
    return steps;"""

# Returns the boxes of the first screen's controls, live and at the first and the last step.
BOXES = """
    const boxes = () => [...document.querySelectorAll(
      '#screen :is(button, input, select, summary, .node .body, .touch)')].map((each) => {
        const { x, y, width, height } = each.getBoundingClientRect();
        return [x + scrollX, y + scrollY, width, height].map(Math.round).join() });
    const at = (key) => {
      document.querySelector('#lanes')
        .dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true }));
      return [ids(), boxes()];
    };
    const ids = () => [...document.querySelectorAll('#stage .number')]
      .map((each) => each.textContent).join() + '/' + document.querySelectorAll('#names li').length;
    const steps = [at('Home'), at('End')];
    document.querySelector('#pause').click();
    return [...steps, [ids(), boxes()]];"""


class PageInBrowser:
    """Has the methods of harness.page.HeadlessPage."""

    def __init__(self, test, folder):
        ports = Ports(1)
        test.addCleanup(ports.release)
        self.browser, self.folder = test.enterContext(Browser(ports[0])), folder

    def open(self, url):
        self.browser.open(url, 1280, 800)

    def last_step(self):
        return next(iter(self.browser.run(READ, "last")), None)

    def all_steps(self):
        steps = [self.last_step()]
        while earlier := self.browser.run(READ, "earlier"):
            steps[:0] = earlier
        return steps

    def steps_and_save(self):
        file = self.folder / "cairn-recording.html"
        file.unlink(missing_ok=True)
        self.browser.download_to(self.folder)
        self.browser.click("#save")
        wait_until("the recording is saved", file.exists)
        return self.all_steps(), file

    def steps_of(self, file):
        self.open(file.as_uri())
        return self.all_steps()


class InBrowser(walk.Walk):
    def open_page(self):
        self.boxes: dict[tuple[int, str], list[str]] = {}  # by the window's width and the nodes
        return PageInBrowser(self, self.folder)

    def agree(self) -> None:
        super().agree()
        browser = self.page.browser
        browser.run("document.querySelector('#more').open = true")
        for size in ((390, 844), (1280, 800)):
            browser.look(*size)
            for nodes, boxes in browser.run(BOXES):
                self.assertEqual(boxes, self.boxes.setdefault((size[0], nodes), boxes), size)

    def double_click(self, selector: str, effect: str) -> None:
        """The second click comes when the page shows the effect of the first."""
        browser = self.page.browser
        point = browser.locate(selector)
        browser.click_at(point)
        browser.wait(effect, "return !!document.querySelector(arguments[0])", effect)
        browser.click_at(point, 2)

    def double_click_on_kill(self, node: int) -> None:
        circle = f"#stage .node[aria-label^='Node {node}:']"
        self.double_click(f"{circle} .word", f"{circle}.selected")
        self.double_click("[data-does='Kill it']", "[data-does='Start it']")
        self.note_end(node)
        self.agree()

    def double_click_on_link(self, a: int, b: int) -> None:
        link = f"#stage .link[aria-label*='nodes {a} and {b}']"
        self.double_click(f"{link} .cross", f"{link}.cut")
        self.cuts.add((a, b))
        self.agree()

    def possible_actions(self, dice: random.Random) -> list[tuple[Any, ...]]:
        actions = super().possible_actions(dice)
        if self.is_healthy:
            # Another link or a label may cover the middle of a link, except for the lowest one.
            ring = sorted(map(int, self.page.browser.run(
                "return [...document.querySelectorAll('#stage .number')].map((n) => n.textContent)"
            )))
            ends = ring[(len(ring) - 1) // 2:][:2]
            actions += [(self.double_click_on_kill, dice.choice(self.active))]
            actions += [(self.double_click_on_link, *ends)] * (set(ends) <= self.voters)
        return list(actions)


class Writes(InBrowser, timeline_test.TimelineOfWrites):
    pass


class Faults(InBrowser, timeline_test.TimelineOfFaults):
    pass


class Followers(InBrowser, timeline_test.TimelineOfFollowers):
    pass


class Ends(InBrowser, timeline_test.TimelineOfEnds):
    def test_double_clicks(self) -> None:
        self.begin()
        self.double_click_on_link(2, 3)
        self.write()
        self.heal()
        self.double_click_on_kill(1)
        self.write()
        self.heal()
        self.end()


class Lecture(InBrowser):
    def test_a_long_lecture_keeps_its_crashes(self):
        self.begin()
        lost = self.crash_in_a_write(loses=True)
        self.write()
        self.heal()
        for _ in range(130):
            self.cairn("put", "many", "1")
        self.add()
        self.kill(2)
        steps = self.end()
        self.assertRegex(timeline_test.sentences_of(steps, f"({lost})"), timeline_test.FATES)

        browser = self.page.browser
        self.assertNotRegex(
            self.recorder.file.read_text("utf-8"),
            r"<form|<dialog|id=\"(save|keys|faults)\"|#blocks li|Looking for",
        )
        browser.open(self.recorder.file.as_uri(), 390, 844)
        for words in ("crashes just after the sync", "stops answering"):
            browser.click("#landmarks [data-does=Crash]")
            self.assertIn(words, browser.text("#sentence"))
        browser.run("scrollTo(0, 0)")
        below = """return [...document.querySelectorAll('#situation, #grid, #next, #sentence')]
            .filter((each) => each.getBoundingClientRect().bottom > innerHeight).length"""
        self.assertEqual(browser.run(below), 0)
        self.assertLessEqual(browser.run("return document.documentElement.scrollWidth"), 390)


class Seeds(InBrowser):
    def __init__(self, seed, length):
        super().__init__()
        self.seed, self.length = seed, length

    def __str__(self):
        return f"--seeds {self.seed} --length {self.length}"

    def runTest(self):  # noqa: N802
        self.play(self.seed, self.length)


def seeds_in(text):
    ranges = ([int(end) for end in part.split("-")] for part in text.split(","))
    return [seed for ends in ranges for seed in range(ends[0], ends[-1] + 1)]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--seeds", type=seeds_in)
    parser.add_argument("--length", type=int, default=10)
    options = parser.parse_args()
    suite = unittest.TestSuite(Seeds(seed, options.length) for seed in options.seeds or (1, 2, 3))
    if not options.seeds:
        cases = (Writes, Faults, Followers, Ends, Lecture)
        suite.addTests(map(unittest.defaultTestLoader.loadTestsFromTestCase, cases))
    sys.exit(not unittest.TextTestRunner(verbosity=2).run(suite).wasSuccessful())
