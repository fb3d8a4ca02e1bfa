"""`undisturbed` repeats a scenario only if the machine stalled during the failed try."""

import signal
import time
from unittest import mock

import case
from stalls import Stalls


class Undisturbed(case.ProcessTest):
    def measure(self, *stalls):
        """The watchers report these stalls, one for each try."""
        watch = self.enterContext(mock.patch("case.Stalls")).return_value
        watch.__enter__.side_effect = [mock.Mock(longest=stall) for stall in stalls]
        watch.__exit__.return_value = False

    def assert_fails(self, words, tries):
        scenario = mock.Mock(side_effect=[False] * tries + [True])
        with self.assertRaisesRegex(AssertionError, words):
            self.undisturbed(scenario)
        self.assertEqual(scenario.call_count, tries)

    def test_a_failure_without_a_stall_is_not_repeated(self):
        self.measure(case.STALL / 2)
        self.assert_fails("did not stall", tries=1)

    def test_a_stall_excuses_only_its_own_try(self):
        self.measure(case.STALL, 0)
        self.assert_fails("did not stall", tries=2)

    def test_stalls_in_all_tries_are_no_pass(self):
        self.measure(*[case.STALL] * 3)
        self.assert_fails("stalled in each", tries=3)

    def test_a_stall_of_one_processor_is_measured_and_the_try_is_repeated(self):
        stalls, tries = Stalls(), []

        def scenario():
            tries.append(stalls.watchers[-1])
            if len(tries) > 1:
                return True
            tries[0].send_signal(signal.SIGSTOP)
            time.sleep(5 * case.STALL)
            tries[0].send_signal(signal.SIGCONT)
            return False

        with mock.patch("case.Stalls", return_value=stalls):
            self.undisturbed(scenario)
        self.assertEqual(len(tries), 2)
