"""A scenario or a handover is repeated only if the machine stalled during the failed try."""

import contextlib
import io
import signal
import subprocess
import time
from unittest import mock

from case import ProcessTest, with_one_leader
from cluster import Cluster, Done
from stalls import STALL, Stalls

IN_TIME = (0, b"")
TOO_LATE = (1, b"cairn member lead: node 2 did not take over in time, and node 1 still leads")


class _StallsCase(ProcessTest):
    def setUp(self):
        self.log = self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def measure(self, *stalls):
        """The watchers report these stalls, one for each try."""
        watch = self.enterContext(mock.patch("stalls.Stalls")).return_value
        watch.__enter__.side_effect = [mock.Mock(longest=stall) for stall in stalls]
        watch.__exit__.return_value = False


class UndisturbedAlone(_StallsCase):
    def assert_fails(self, words, tries):
        scenario = mock.Mock(side_effect=[False] * tries + [True])
        with self.assertRaisesRegex(AssertionError, words):
            self.undisturbed(scenario)
        self.assertEqual(scenario.call_count, tries)

    def test_a_failure_without_a_stall_is_not_repeated(self):
        self.measure(STALL / 2)
        self.assert_fails("did not stall", tries=1)

    def test_a_stall_excuses_only_its_own_try(self):
        self.measure(STALL, 0)
        self.assert_fails("did not stall", tries=2)

    def test_stalls_in_all_tries_are_no_pass(self):
        self.measure(*[STALL] * 3)
        self.assert_fails("stalled in each", tries=3)

    def test_a_stall_of_one_processor_is_measured_and_the_try_is_repeated(self):
        stalls, tries = Stalls(), []

        def scenario():
            tries.append(stalls.watchers[-1])
            if len(tries) > 1:
                return True
            tries[0].send_signal(signal.SIGSTOP)
            time.sleep(5 * STALL)
            tries[0].send_signal(signal.SIGCONT)
            return False

        with mock.patch("stalls.Stalls", return_value=stalls):
            self.undisturbed(scenario)
        self.assertEqual(len(tries), 2)

    def fail_once_with_one_leader(self, *ballots):
        """Runs a test that fails in its first try, while the leader reports these ballots. Returns
        the cluster of each try."""
        self.form = mock.Mock
        self.enterContext(mock.patch("case.steady_leader", return_value=1))
        reports = [{"ballot": ballot} for ballot in ballots]
        self.enterContext(mock.patch("case.report_of", side_effect=reports))
        clusters = []

        @with_one_leader
        def test(_, cluster, _leader):
            clusters.append(cluster)
            self.assertGreater(len(clusters), 1, "the check failed")

        test(self)
        return clusters

    def test_a_failed_check_under_one_leader_counts_despite_a_stall(self):
        self.measure(STALL, 0)
        with self.assertRaisesRegex(AssertionError, "the check failed"):
            self.fail_once_with_one_leader("1.1", "1.1", "1.1")

    def test_an_election_without_a_stall_excuses_no_failed_check(self):
        self.measure(0, 0)
        with self.assertRaisesRegex(AssertionError, "did not stall"):
            self.fail_once_with_one_leader("1.1", "2.2", "1.1")
        self.assertIn("the check failed", self.log.getvalue())

    def test_after_an_election_and_a_stall_the_test_is_repeated_on_a_new_cluster(self):
        self.measure(STALL, 0)
        first, second = self.fail_once_with_one_leader("1.1", "2.2", "1.1")
        self.assertIsNot(first, second)
        first.kill.assert_called_once_with()


class UndisturbedBesideOthers(ProcessTest):
    def test_a_class_that_runs_beside_others_is_refused(self):
        scenario = mock.Mock(return_value=True)
        with self.assertRaisesRegex(AssertionError, "a class whose name ends in Alone"):
            self.undisturbed(scenario)
        scenario.assert_not_called()


class LateHandover(_StallsCase):
    def lead(self, *results):
        """Calls Cluster.lead, whose commands end with these exit codes and messages."""
        self.cairn = mock.Mock(side_effect=[
            Done(("member", "lead", "2"), subprocess.CompletedProcess((), code, b"", message))
            for code, message in results])
        Cluster.lead(mock.Mock(cairn=self.cairn), 2)

    def test_it_fails_if_the_machine_did_not_stall(self):
        self.measure(STALL / 2, 0)
        with self.assertRaisesRegex(AssertionError, "did not take over in time.* did not stall"):
            self.lead(TOO_LATE, IN_TIME)
        self.assertEqual(self.cairn.call_count, 1)

    def test_it_is_reported_and_repeated_after_a_stall(self):
        self.measure(STALL, 0)
        self.lead(TOO_LATE, IN_TIME)
        self.assertEqual(self.cairn.call_count, 2)
        self.assertIn("did not take over in time while the machine stalled", self.log.getvalue())

    def test_a_stall_excuses_no_other_failure(self):
        self.measure(STALL, 0)
        with self.assertRaisesRegex(AssertionError, "node 2 has no vote"):
            self.lead((2, b"node 2 has no vote"), IN_TIME)
        self.assertEqual(self.cairn.call_count, 1)
