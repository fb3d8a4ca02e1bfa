"""A stall voids a measurement of leadership, but never a failed assertion."""

import contextlib
import io
import signal
import subprocess
import time
from unittest import mock

from harness.case import ProcessTest, report_of, steady_leader
from harness.cluster import Cluster, Done
from harness.stalls import STALL, Stalls

IN_TIME = (0, b"")
TOO_LATE = (1, b"cairn member lead: node 2 did not take over in time, and node 1 still leads")


class _StallsCase(ProcessTest):
    def setUp(self):
        self.log = self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def measure(self, *stalls):
        """The watchers report these stalls, one for each try."""
        watch = self.enterContext(mock.patch("harness.stalls.Stalls")).return_value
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

        with mock.patch("harness.stalls.Stalls", return_value=stalls):
            self.undisturbed(scenario)
        self.assertEqual(len(tries), 2)

    def test_a_failed_assertion_is_final_despite_a_stall(self):
        self.measure(STALL, 0)
        with self.assertRaisesRegex(AssertionError, "the check failed"):
            self.undisturbed(mock.Mock(side_effect=[AssertionError("the check failed"), True]))

    def test_a_steady_cluster_keeps_a_leader_that_stalls(self):
        cluster = self.make_steady_cluster(3).form()
        leader = steady_leader(cluster)
        ballot = report_of(cluster, leader)["ballot"]
        cluster[leader].signal(signal.SIGSTOP)
        time.sleep(7 * STALL)
        cluster[leader].signal(signal.SIGCONT)
        cluster.put("key", "value")
        self.assertEqual(report_of(cluster, steady_leader(cluster))["ballot"], ballot)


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
