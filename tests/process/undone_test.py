"""Exit code 0 means that all of the job is done."""

import json
import re

from harness.case import ProcessTest
from harness.cluster import clean_environment, run_cairn
from harness.commands import arguments, examples, helps, options

# These run until they are stopped, start processes, or change the cluster's members or faults.
NOT_RUN = re.compile(r"dev|server|watch|client|elect|trace|crashtest|bench|fault|lock|keys (?!rel)"
                     r"|member (?!list)")
ADMISSION = re.compile(r"(?i)warning|no answer|not (compared|verified)|left out|restart node")
# Their job is to describe, or to compare, the nodes that answer.
MAY_MISS_A_NODE = {"status", "verify --cluster"}


def command_lines():
    """Each example of the help, alone and with each flag of its command."""
    for verb, text in helps().items():
        flags = [name for name, value in options(text) if not value and name != "--json"]
        for line in examples(text) if not NOT_RUN.match(" ".join(verb)) else []:
            words = [word for word in arguments(line) if word != "--json"]
            yield words
            yield from ([*words, flag] for flag in flags if flag not in words)


class Undone(ProcessTest):
    def test_with_a_dead_node_no_command_succeeds_and_admits_that_it_left_something(self):
        cluster = self.make_cluster(3).form()
        cluster.kill(cluster.follower())
        folder = cluster.directory / "work"
        folder.mkdir()
        environment = clean_environment(CAIRN_CONFIG=cluster.config, CAIRN_TIMEOUT="2s",
                                        XDG_STATE_HOME=folder / "state")
        admitted, contradicted = set(), []
        for words in command_lines():
            done = run_cairn(*words, cwd=folder, environment=environment)
            if done.code == 0 and words[0] != "help" and ADMISSION.search(done.text + done.err):
                admitted.add(" ".join(words))
            if done.code == 8:
                done = run_cairn(*words, "--json", cwd=folder, environment=environment)
                result = json.loads(done.text.splitlines()[-1])
                if done.code == 8 and (result["ok"] or not result["message"]):
                    contradicted.append(words)
        self.assertEqual((admitted - MAY_MISS_A_NODE, contradicted), (set(), []))
        self.assertIn("verify --cluster", admitted)
