"""The manual names all that the program offers, and nothing in it leads nowhere."""

import pathlib
import re
import subprocess
import urllib.request

from harness.case import ProcessTest
from harness.cluster import PATIENCE, PROGRAM, clean_environment, run_cairn

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("docs", "src", "storage", "proto", "tests", "scripts")
LINK = re.compile(r"\]\((?![a-z]+://)([^)#]*)(?:#([^)]*))?\)")
SOURCE = re.compile(r"`((?:src|storage|proto|tests|scripts)/[\w/.-]+)[ `]")


def page(name):
    return (ROOT / "docs" / name).read_text("utf-8")


def pages():
    below = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*.md")]
    return [ROOT / "README.md", *(path for path in below if "node_modules" not in path.parts)]


def section(text, heading):
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0]


def listed_series(heading):
    """Returns the name and type of each series in that section of the page on metrics."""
    text = section(page("reference/metrics.md"), heading)
    return [(name, kind)
            for kind, names in re.findall(r"\| (gauge|counter|histogram) \| (.*)", text)
            for name in re.findall(r"`(\w+)`", names)]


def anchors(path):
    headings = re.findall(r"(?m)^#+ (.*)", path.read_text("utf-8"))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def dead_links(path):
    text = re.sub(r"(?s)```.*?```", "", path.read_text("utf-8"))
    targets = ((path.parent / name if name else path, anchor)
               for name, anchor in LINK.findall(text))
    return [f"{path}: {target}#{anchor}" for target, anchor in targets
            if not target.exists() or anchor and anchor not in anchors(target)]


def commands(*words):
    """Yields the words and the help of each command below `words`."""
    text = run_cairn(*words, "--help").text
    if words:
        yield " ".join(words), text
    for name in re.findall(r"(?m)^  ([a-z][\w-]*)  ", text):
        yield from commands(*words, name)


class Manual(ProcessTest):
    maxDiff = None

    def test_every_link_and_every_path_of_a_source_exists(self):
        broken = []
        for path in pages():
            text = re.sub(r"(?s)```.*?```", "", path.read_text("utf-8"))
            broken += dead_links(path)
            broken += [f"{path.relative_to(ROOT)}: {name}"
                       for name in SOURCE.findall(text) if not (ROOT / name).exists()]
        self.assertEqual(broken, [])

    def test_the_readme_or_its_index_lists_every_page(self):
        linked = {name for name, _ in LINK.findall((ROOT / "README.md").read_text("utf-8"))}
        linked |= {f"docs/{name}" for name, _ in LINK.findall(page("README.md"))}
        all_pages = {str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md")}
        self.assertEqual(all_pages - linked, set())

    def test_the_page_of_commands_is_what_the_help_gives(self):
        made = subprocess.check_output([ROOT / "scripts" / "commands_page.py", PROGRAM],
                                       env=clean_environment(), encoding="utf-8")
        self.assertEqual(page("reference/commands.md"), made,
                         "run scripts/commands_page.py build/cairn >docs/reference/commands.md")
        self.assertCountEqual(re.findall(r"(?m)^### cairn (.*)", made), dict(commands()))

    def test_the_help_of_a_fault_explains_each_word_of_its_choice(self):
        choices = {name: (found[1].split("|"), text) for name, text in commands("fault")
                   if (found := re.search(r"Usage: .* (\w+(?:\|\w+)+)", text))}
        self.assertLessEqual({"fault hold", "fault crash"}, set(choices))
        for words, text in choices.values():
            for word in words:
                self.assertRegex(text, rf"(?m)^{word}: \w")

    def test_the_faults_options_and_variables_of_the_help_are_in_the_manual(self):
        helps = dict(commands())
        self.assertIn("keys reload", helps)
        faults = section(page("reference/faults.md"), "Fault injection")
        missing = [name for name in helps
                   if name.startswith("fault ") and not re.search(f"`cairn {name}[ `]", faults)]
        self.assertEqual(missing, [])
        conditions = re.findall(r"(?m)^\| `(--[\w-]+)",
                                section(page("reference/faults.md"), "Waiting for a condition"))
        self.assertCountEqual([*conditions, "--config", "--key", "--timeout", "--json"],
                              re.findall(r"(?m)^  (--[\w-]+)", helps["wait"]))

        text = page("reference/command-line.md")
        without_json = [name for name, text in helps.items()
                        if "--json" not in text and "\nCommands:\n" not in text]
        exceptions = re.search(r"`--json` \| every command except (.*)", text)[1]
        self.assertCountEqual(without_json, re.findall(r"`(\w+)`", exceptions))

        variables = set(re.findall(r"set\s+by\s+\$(\w+)", "".join(helps.values())))
        self.assertIn("CAIRN_LOG", variables)
        self.assertLessEqual(
            variables, set(re.findall(r"CAIRN_\w+", page("reference/configuration.md")))
        )

    def test_the_keys_of_the_cluster_file_are_those_of_the_program(self):
        cluster = self.make_cluster(1)
        self.assertEqual(cluster.cairn("keys", "init").code, 0)
        text = cluster.config.read_text("utf-8")
        man = (ROOT / "data" / "cairn-cluster.5").read_text("utf-8")
        for table, name in (("[cluster]", "reference/configuration.md"),
                            ("[[node]]", "reference/configuration.md"),
                            ("[[client]]", "operate/security.md")):
            cluster.config.write_text(text.replace(f"{table}\n", f"{table}\nzzzzzz = 1\n"), "utf-8")
            known = re.search("known here: (.*)", cluster.cairn("status").err)[1]
            rows = section(page(name), f"`{table}`")
            self.assertCountEqual(re.findall(r"(?m)^\| `(\w+)`", rows), re.findall(r"\w+", known))
            entries = man.split(f".SS {table}\n")[1].split("\n.S")[0]
            self.assertCountEqual(
                re.findall(r"\.TP\n\.B (\w+)", entries),
                re.findall(r"\w+", known))

    def test_the_metrics_and_alerts_are_those_of_the_program(self):
        cluster = self.make_cluster(2, http=True).form()
        url = f"http://127.0.0.1:{cluster.http_port(1)}/metrics"
        with urllib.request.urlopen(url, timeout=PATIENCE) as reply:
            served = re.findall(r"# TYPE (\w+) (\w+)", reply.read().decode())
        self.assertCountEqual(listed_series("Metrics"), served)
        text = page("reference/metrics.md")
        rules = (ROOT / "data" / "monitoring" / "alerts.yaml").read_text("utf-8")
        alerts = re.findall(
            r"(?s)alert: (\w+).*?severity: (\w+).*?runbook_url: \S+/docs/(\S+)", rules)
        self.assertEqual(len(alerts), rules.count("- alert:"))
        rows = re.findall(r"(?m)^\| \[`(\w+)`\]\(\.\./(\S+)\) \| (\w+) \|", section(text, "Alerts"))
        self.assertCountEqual([(name, severity, link) for name, link, severity in rows], alerts)
        for name, _, link in alerts:
            file, anchor = link.split("#")
            (entry,) = (entry for entry in page(file).split("\n## ") if f"`{name}`" in entry)
            heading = re.sub(r"[^\w ]", "", entry.splitlines()[0])
            self.assertEqual(heading.lower().replace(" ", "-"), anchor)

    def test_only_the_page_on_releases_names_commits(self):
        naming = [path.name for path in (ROOT / "README.md", *ROOT.glob("docs/**/*.md"))
                  if re.search("605a1b4|3b89c5c|bab981bf|62662c85|875e0355",
                               path.read_text("utf-8"))]
        self.assertEqual(naming, ["releases.md"])
