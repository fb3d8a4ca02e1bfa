"""The harness gives commands a long timeout, and no test takes a failure for an answer."""

import re
import subprocess
from unittest import mock

from harness.case import ProcessTest
from harness.cluster import PATIENCE, Done, NotServed, wait_until


def ended(code, words=("get", "k")):
    return Done(words, subprocess.CompletedProcess(words, code, b"{}\n", b"no majority"))


class HarnessCommands(ProcessTest):
    def test_a_command_gets_a_timeout_just_below_that_of_the_harness(self):
        shown = self.make_cluster(1).cairn("CAIRN_TIMEOUT", program="printenv")
        self.assertLess(float(shown.text), PATIENCE)
        self.assertGreater(float(shown.text), 0.75 * PATIENCE)

    def test_a_real_command_ends_at_its_own_timeout_and_has_no_readable_output(self):
        done = self.make_cluster(1).cairn("get", "k", "--timeout", "0.1", patience=PATIENCE / 2)
        self.assertIn("cairn get", done.err)
        with self.assertRaisesRegex(NotServed, re.escape(done.err)):
            self.assertNotIn("a value", done.text)
        self.assertEqual((done.code, done.text), (4, ""))

    def test_the_output_after_exit_code_4_or_5_is_readable_only_after_the_code(self):
        for code in (4, 5):
            for form, output in {"out": b"{}\n", "text": "{}\n", "json": {}, "lines": [{}]}.items():
                with self.subTest(code=code, form=form):
                    done = ended(code)
                    self.assertIn(f"-> {code}", str(done))  # Printing is no check of the code.
                    with self.assertRaisesRegex(NotServed, "no majority"):
                        getattr(done, form)
                    self.assertEqual((done.code, getattr(done, form)), (code, output))

    def test_other_exit_codes_and_the_status_leave_the_output_readable(self):
        for done in (*map(ended, (0, 1, 2, 3, 6, 7)), ended(4, ("status", "--json"))):
            self.assertEqual(done.json, {})

    def test_a_poll_goes_on_after_a_command_that_was_not_served(self):
        command = mock.Mock(side_effect=[ended(4), ended(5), ended(0)])
        self.assertEqual(wait_until("an answer", lambda: command().text), "{}\n")
        self.assertEqual(command.call_count, 3)

    def test_a_poll_that_is_never_served_fails_with_the_message_of_the_command(self):
        with self.assertRaisesRegex(AssertionError, "(?s)in vain: an answer.*no majority"):
            wait_until("an answer", lambda: ended(4).text, patience=0)
