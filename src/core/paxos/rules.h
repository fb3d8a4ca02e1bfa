#pragma once
// The rules of agreement, and why they are sufficient. Code and tests refer to them by number.
//
// The log is the chain: slot s holds block s, block s names the hash of block s-1, slot 0 is the
// genesis block. Equal hashes at a slot mean equal histories up to it. Every node durably keeps the
// ballots promised and accepted (one each for the whole log), the blocks 1..tip, and a lower bound
// of decided.
//
// R1  A ballot is (round, node, incarnation). Promised and accepted never go down; accepted <=
//     promised. A candidate durably promises its ballot to itself before it sends Prepare, so that
//     no ballot is used twice.
// R2  Phase 1 covers the whole log: a Promise names accepted ballot, tip and decided slot, and
//     carries the blocks that the candidate lacks: those above the candidate's tip if the sender
//     has the block at that tip (equal hashes, equal logs), otherwise those above a decided slot.
// R3  With promises of a quorum the candidate adopts the log with the greatest (accepted, tip). It
//     brings each follower to that log in one step (AcceptSync), which replaces only undecided
//     blocks.
// R4  A follower accepts block s in ballot b only if b is promised, its log is in b, and the
//     block's parent is its tip. So a log accepted in b is a prefix of the log of b's leader,
//     except for blocks that the node has since learned as decided (Acceptor::matched separates the
//     two: a node acknowledges to the leader only what the leader itself said).
// R5  Block s is decided when a quorum has accepted it in the leader's ballot, the leader's own
//     disk included. All blocks before it are then decided, too. A decided block never changes.
//     A peer that knows another block as decided belongs to another cluster (one that `cairn
//     recover` has left behind, or a copy), and is not heeded.
// R6  Nothing leaves a node before what it depends on is durable (core/engine/turn.h). A node applies a block
//     only when its own disk has it.
// R7  The chain says which incarnation of a node counts: block 1 names every node's incarnation and
//     is decided by all nodes. A node with another incarnation learns, without a vote, until a
//     decided block readmits it. Votes for a block are counted by the log before it. An incarnation
//     that the chain has replaced is not heeded. Incarnations are durable as soon as they are
//     decided. A directory whose incarnation was replaced takes a new one when the leader says, in
//     answer to its question, that its successor is silent and that no recovery lies between.
// R8  A node that hears a majority can lead; one that merely came back deposes no leader
//     (election.h).
// R9  A read is answered when a quorum has confirmed, after the read arrived, that the leader's
//     ballot is the greatest that they have promised, and all that the leader adopted is decided
//     (leader.h). The follower that forwards a read confirms with the same message.
// R10 Requests are applied once (core/kv/sessions.h).  R11 Time enters through blocks only.
// R12 The chain says who the members are (base/common/members.h). C(s) is the set of voters, each as (node,
//     incarnation), by the chain up to and with block s; C(0) is the genesis' nodes in any life. D is
//     a node's decided slot. Whom a set does not know counts nowhere (quorum.h).
//     - Block s is decided by a quorum of C(s-1). Reads are confirmed by a quorum of C(D).
//     - A candidate first learns what any promiser knows as decided. It passes over logs that lack its
//       block D. It leads only with promises of a quorum of each set from C(D) to C(tip) of the log
//       that it adopts.
//     - From cluster version 4 on every node promises, with or without a vote. Only a voter by C(D)
//       stands or leads.
//     - A leader proposes a change only if its log holds no undecided one, and if the node that it
//       adds or readmits, and a quorum of the new set, have durably accepted its log up to D.
//     - D is written with every block, so no log holds two changes above its durable D.
//     - A change is done when a block is decided that was sealed after the change was known as decided.
//       Only then may a removed voter be switched off (core/replica/members/member_changes.h).
//
// Why a decided block stays. Let block s be decided in ballot b, so a quorum Q has accepted it in
// b. Claim: the log that any leader of a ballot c > b adopts holds it. The proof is by induction
// over the ballots between. The leader of c has promises of a quorum P, and P and Q share a node n.
// n accepted in b before it promised c (afterwards R4 and R3 forbid b), so its promise names an
// accepted ballot a with b <= a < c. So the greatest accepted ballot among P is some a' with b <=
// a' < c, and a leader of a' made the log that goes with it. If a' > b, that log holds s by
// induction, because it extends what that leader adopted. If a' = b, it is a prefix of b's log, and
// the longest such log in P is at least as long as n's, which has s. An AcceptSync carries the
// whole log in one durable step, so a log is never partly in one ballot and partly in another; a
// tip alone (a longer log of an older ballot) proves nothing. Blocks learned as decided replace
// only undecided blocks, and never raise the accepted ballot.
//
// Why that holds while members change. Let t be the lowest decided slot that the adopted log lacks. t
// is above the candidate's D, and the log holds t-1. So C(t-1) is one of the sets of which the
// candidate has a quorum, and that quorum shares a life with the one that decided t. The argument above
// applies to that life. Nothing in it asks that two sets overlap. Likewise, the first leader of a later
// ballot has a quorum of the C(D) with which an older leader confirms reads.
//
// Why a node that has forgotten does no harm. What a lost directory had promised and accepted is
// void, so the node's new incarnation must not count where the old one may be needed. A readmission
// is a change like any other (R12): while it is undecided, a candidate needs a quorum that counts only
// the old incarnation, and one that counts only the new one. A readmission is proposed only for a
// node that has durably accepted the leader's log, in its ballot, up to the decided slot: so
// whatever the old incarnation had voted for is in that log or was never decided. The readmission
// is decided without the vote of the readmitted node, because votes are counted by the log before
// the block. The incarnation within the ballot distinguishes what the old incarnation began from
// what the new one begins.
//
// A node that has lost a block, but not the head that names it by its hash, has not forgotten. If the
// block is undecided, the node takes no part until it has that very block again, so each of its
// promises names the whole log that it had accepted (storage/salvage/salvage.h).
//
// Who may say that a node has forgotten. A directory can be valid but old (a restored backup), and
// nothing in it says so. A node that relied on one of its later votes must be able to stop it from
// voting against that vote, or two quorums without a common node could decide. Nothing else may
// stop it, or a copy of the cluster, or one false message, could end the original. Both hold,
// because
//   - a peer remembers the commits of each life of a node (one start of its process), and each life
//     begins with all commits of the lives before it. A life that began with fewer than an earlier
//     one had is the one that has forgotten. A node that relied on a vote has seen the stamp that
//     the vote carried, and says so in every message until it is answered;
//   - the peer judges a life when it first appears, by those that it has heard before. So of two
//     lives that can't follow each other, the newcomer is the suspect, never the one with which the
//     others have been deciding all along. The peer does not heed the suspect, and the suspect's
//     messages are no evidence;
//   - an accusation names the life, so it ends no other one, wherever it arrives;
//   - a node stops voting at once when a message speaks against its own life. Not voting is always
//     safe. The node takes a new incarnation only when the peer says the same again in answer to
//     its question, which carries a number that only the peer has been told. So no forged, old or
//     damaged message can cause this, and a vote that another node relied on is not taken back
//     meanwhile. A node that can't replay asks no question: it gives up only beside a working
//     majority, and after repeated accusations (core/replica/transfer/startup_transfer.h).
// Of two processes that share an incarnation, each peer heeds only one: the one that it hears
// already. So a working quorum keeps the members that it works with (core/replica/fencing/peer_memory.h).
//
// What a false number can do. Every number that a node keeps from a message is bounded by what the
// node knows. A round may leap by kMaxRoundLeap and no more, and is answered only then, so no
// message uses up the remaining ballots, and no node makes one that others refuse. A decided slot
// lies within the log that the same message shows. A leap in the commits of a life counts only when
// it is said three times. All else in a message is replaced by the next one of the same kind.
// (tests/sim/liar.h goes through the fields.)
