#pragma once
// States the rules of the consensus protocol and argues why they are sufficient. Code and tests
// refer to the rules by number.
//
// The log is the chain: slot s holds block s, which contains the hash of block s-1, and slot 0
// holds the genesis block. Equal hashes at a slot imply equal histories up to that slot. Every node
// durably stores its promised and accepted ballots (one of each for the whole log), the blocks
// 1..tip, and a lower bound of the decided slot.
//
// R1  A ballot is (round, node, incarnation). Promised and accepted never decrease, and accepted <=
//     promised. A candidate durably promises its ballot to itself before it sends Prepare, so that
//     no ballot is used twice.
// R2  Phase 1 covers the whole log. A Promise reports the accepted ballot, tip and decided slot,
//     and carries the blocks that the candidate lacks: those above the candidate's tip if the
//     sender has the block at that tip (equal hashes, equal logs), otherwise those above a decided
//     slot.
// R3  With promises from a quorum, the candidate adopts the log with the greatest (accepted, tip).
//     It brings each follower to that log in one step (AcceptSync), which replaces only undecided
//     blocks.
// R4  A follower accepts block s in ballot b only if it has promised b, its log is in b, and the
//     block's parent is its tip. So a log accepted in b is a prefix of the log of b's leader,
//     except for blocks that the node has since learned as decided. Acceptor::matched separates the
//     two: a node acknowledges to the leader only what that leader has sent or confirmed.
// R5  Block s is decided when a quorum has accepted it in the leader's ballot and the leader's own
//     disk has it. All earlier blocks are then decided too. A decided block never changes. A peer
//     with a different decided block belongs to another cluster (a copy, or one that `cairn
//     recover` left behind), and its messages are rejected.
//     Any node that knows those votes knows the decision. So after its own sync, a leader announces
//     its vote to the followers that have forwarded writes. A follower that forms a quorum with the
//     leader decides what both disks have, unless an undecided block names members. An Accept is no
//     such vote, because it leaves before the leader's sync.
// R6  Nothing leaves a node before the state that it depends on is durable (core/engine/turn.h). A
//     node applies a block only when the block is on its own disk.
// R7  The chain determines which incarnation of a node counts. Block 1 names every node's
//     incarnation and is decided by all nodes. A node with another incarnation learns without
//     voting until a decided block readmits it. The log before a block determines whose votes count
//     for it. Messages from an incarnation that the chain has replaced are rejected. Incarnations
//     are durable as soon as they are decided. A directory whose incarnation was replaced asks the
//     leader, and takes a new incarnation if the leader replies that the successor is silent and
//     that no recovery lies in between.
// R8  A node that can reach a majority can lead. A node that merely reconnects deposes no leader
//     (election.h).
// R9  A read is answered when everything that the leader adopted is decided, and a quorum has
//     confirmed, after the read arrived, that the leader's ballot is the greatest it has promised
//     (leader.h). A follower that forwards a read confirms in the same message.
//     The read also waits until every slot is decided that the leader had announced (R5) before the
//     read arrived, unless the follower that got it reports afterwards that its disk lacks it.
// R10 Each request is applied once (core/kv/sessions.h).
// R11 The state depends only on the blocks. In particular, time enters it only through blocks.
// R12 The chain determines the members (base/common/members.h). C(s) is the set of voters, each as
//     (node, incarnation), by the chain up to and including block s. C(0) is the genesis block's
//     nodes in any incarnation. D is a node's decided slot. Only a set's members count (quorum.h).
//     - Block s is decided by a quorum of C(s-1). Reads are confirmed by a quorum of C(D).
//     - A candidate first learns whatever any promiser knows as decided. It skips logs that lack
//       its block D. It leads only with promises from a quorum of each set from C(D) to C(tip) of
//       the log that it adopts.
//     - From cluster version 4 on, every node promises, with or without a vote. Only a voter in
//       C(D) stands for election or leads.
//     - A leader proposes a change only if its log holds no undecided change, and if the node that
//       it adds or readmits, and a quorum of the new set, have durably accepted its log up to D.
//     - D is written with every block, so no log holds two changes above its durable D.
//     - A change is complete when a block is decided that was sealed after the change was known as
//       decided. Only then may a removed voter be shut down
//       (core/replica/members/member_changes.h).
//
// Why a decided block is never lost. Let block s be decided in ballot b, so a quorum Q accepted it
// in b. Claim: every leader of a ballot c > b adopts a log that holds s. The proof is by induction
// over the ballots in between. The leader of c has promises from a quorum P, and P and Q share a
// node n. n accepted in b before it promised c (afterwards R3 and R4 forbid b), so its promise
// reports an accepted ballot a with b <= a < c. So the greatest accepted ballot in P is some a'
// with b <= a' < c, and the leader of a' produced the corresponding log. If a' > b, that log holds
// s by induction, because it extends what that leader adopted. If a' = b, it is a prefix of b's
// log, and the longest such log in P is at least as long as n's, which holds s. An AcceptSync
// installs the whole log in one durable step, so a log is never partly in one ballot and partly in
// another; a tip alone (a longer log of an older ballot) proves nothing. Blocks learned as decided
// replace only undecided blocks, and never raise the accepted ballot.
//
// Why a read sees every answered write. Let a node have answered the write of block s, decided in
// ballot b, before the read arrived at the leader of ballot c. If b > c, a quorum had promised b, so
// none confirms c. If b < c, the adopted log holds s by the argument above, which needs only the
// votes and not that any leader counted them. If b = c, either the leader counted the votes, or a
// follower did. A slot from s on had been announced to it, and its disk has had s ever since,
// also across a restart. So nothing that it reports releases the read before s is decided.
//
// Why this holds while members change. Let t be the lowest decided slot that the adopted log lacks.
// t is above the candidate's D, and the log holds t-1. So the candidate has a quorum of C(t-1),
// which shares an incarnation of some node with the quorum that decided t. The argument above
// applies to that incarnation, and does not require two sets to overlap. Likewise, the first leader
// of a later ballot has a quorum of the C(D) with which an older leader confirms reads.
//
// Why a node that lost its data does no harm. The promises and votes of a lost directory are void,
// so the node's new incarnation must not count where the old incarnation may be needed. A
// readmission is a change like any other (R12): while it is undecided, a candidate needs one quorum
// that counts only the old incarnation, and one that counts only the new. It is proposed only for a
// node that has durably accepted the leader's log, in the leader's ballot, up to the decided slot.
// So whatever the old incarnation voted for is in that log or was never decided. The readmission is
// decided without the readmitted node's vote, because the log before a block determines who votes.
// The incarnation in a ballot separates the old incarnation's ballots from the new incarnation's.
//
// A node that has lost a block but still has the ledger's head, which identifies the block by hash,
// keeps its incarnation. If the block is undecided, the node does not participate until it has that
// exact block again, so each of its promises reports the whole log that it had accepted
// (storage/salvage/salvage.h).
//
// Who may declare a node's disk stale. A directory can be valid but old (a restored backup), and
// nothing in it shows that. A node that relied on one of its later votes must be able to stop it
// from contradicting that vote, or two disjoint quorums could decide. Nothing else may stop it, or
// a copy of the cluster, or one false message, could shut down the original. Both hold, because:
//   - A peer tracks the commit count of each process run of a node, and each run starts with all
//     commits of the earlier runs. A run that starts with fewer commits than an earlier run had is
//     stale. A node that relied on a vote has seen the vote's stamp, and reports that stamp in
//     every message until it gets a reply.
//   - The peer judges a run when it first appears, against the runs that it has seen before. So of
//     two incompatible runs, the newcomer is the suspect, never the run with which the others have
//     been deciding. The peer rejects the suspect's messages and does not use them as evidence.
//   - An accusation names the run, so it stops no other run, wherever it arrives.
//   - A node stops voting as soon as a message accuses its own run, which is always safe. It takes
//     a new incarnation only when the peer repeats the accusation in reply to a query, which
//     carries a number that only this peer was sent. So no forged, old or damaged message can cause
//     this, and meanwhile no vote that another node relied on is revoked. A node that can't replay
//     sends no query: it gives up its incarnation only if a majority is working, and after repeated
//     accusations (core/replica/transfer/startup_transfer.h).
// If two processes share an incarnation, each peer accepts only the process that it already hears
// from. So a working quorum keeps its members (core/replica/fencing/peer_run_tracker.h).
//
// What a false number can do. Every number that a node keeps from a message is bounded by what the
// node knows. A node answers a round only if it leaps by at most kMaxRoundLeap, so no message
// exhausts the ballots, and no node creates a ballot that the others refuse. A decided slot lies
// within the log that the same message describes. A leap in a run's commit count takes effect only
// after three messages report it. Everything else in a message is replaced by the next message of
// the same kind. tests/sim/liar.h falsifies each field in turn.
