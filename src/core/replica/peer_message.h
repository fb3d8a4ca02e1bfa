#pragma once
// Everything that one node sends to another: the messages of agreement, and requests that a node
// forwards to the leader for a client that is connected to it.
//
// The network may lose or reorder any message, or delay it by minutes and into another life of its
// receiver. Messages of agreement may also arrive twice. Forwarded requests must not, and over
// TCP connections they don't: otherwise a node's next life would refuse, as surely not
// applied, a second copy of a request that its last life has put into a block.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "api/answer.h"
#include "api/lease.h"
#include "api/manage.h"
#include "api/users.h"
#include "base/common/block.h"
#include "core/chain/head.h"
#include "core/chain/statement.h"
#include "core/paxos/message.h"
#include "core/replica/fencing/peer_run_tracker.h"
#include "core/replica/leases/lease_messages.h"
#include "core/replica/transfer/base_messages.h"

namespace cairn::replica {

/// Names a request at the node where its client is connected; unique over that node's lives,
/// so that a late answer never reaches another client.
using Token = std::uint64_t;

/// Who has made a request.
struct Sender {
  Author author = {};
  /// For a user, the revision of the users by which its node has checked the permission. The leader
  /// refuses the request if the user's rights have changed since. 0 for all other clients.
  api::UsersRevision checked_at = 0;
};

/// A follower forwards a write to the leader.
struct ForwardWrite {
  Token token = 0;
  Request request;
  api::UsersRevision checked_at = 0;  ///< See Sender.
};

/// A follower forwards a linearizable read to the leader, a question about leases, or an admin's call.
struct ForwardRead {
  Token token = 0;
  std::string key = {};
  std::optional<api::LeaseCall> lease = {};
  Author author = {};  ///< Who asks.
  std::optional<api::ManageCall> manage = {};
  /// The sender's promise after the read had arrived. It counts as a ProbeAck for this read (R9). None if
  /// the sender may not vote, or runs an older release.
  Ballot promised = {};
  api::UsersRevision checked_at = 0;  ///< See Sender.
};

/// R7: "You remember more of me than I do: what is it, and which life does it accuse?" The sender
/// does not vote until it has the answer (suspicion_tracker.h).
struct AskMemory {
  std::uint64_t number = 0;  ///< Random: only a node that was asked can answer.
};

/// The answer. If seen.incarnation is 0, nothing is remembered against the asker's life. If it
/// accuses that life and names no earlier one, the chain has replaced the asker's incarnation, and
/// its successor is silent.
struct TellMemory {
  std::uint64_t number = 0;
  SeenStamp seen;
};

/// Asks a node to sign the head of this size (heads.h). It does so as soon as it has applied as much.
struct AskHead {
  Slot size = 0;
  Slot kept = 0;  ///< The size of the last head that the sender has kept; 0: none.
};

/// The signature of a head. Its first line is the cluster's, so only size and root are named.
struct Cosigned {
  Slot size = 0;
  Hash root;
  chain::Cosignature cosignature;
};

/// The first head that the sender has kept beyond the one that the receiver named: a signed note.
struct KeptHead {
  std::string note;
};

/// Asks a node for its own answer to a question, under the head of this size and root (statements.h).
struct AskStatement {
  std::uint64_t id = 0;
  Slot size = 0;
  Hash root = {};
  chain::Question question = {};
  bool is_disputed = false;  ///< The receiver's answer differed from a majority's. Needs no reply.
};

/// The digest and the signature of that answer, or the reason why the node has none.
struct StatementReply {
  std::uint64_t id = 0;
  Hash digest = {};
  chain::Signature signature = {};
  std::string refusal = {};
};

/// The leader's answer to a Forward.
struct ForwardAnswer {
  Token token = 0;
  api::Answer answer;
};

using Message =
    std::variant<paxos::Heartbeat, paxos::Prepare, paxos::Promise, paxos::Refuse, paxos::AcceptSync,
                 paxos::Accept, paxos::Accepted, paxos::Behind, paxos::Fetch, paxos::Blocks,
                 paxos::Probe, paxos::ProbeAck, ForwardWrite, ForwardRead, ForwardAnswer, AskMemory,
                 TellMemory, AskHead, Cosigned, KeptHead, paxos::TakeOver, AskAges, TellAges, Base,
                 FetchPart, Part, AskStatement, StatementReply>;

/// A message with its sender, as the network certifies it.
struct Inbound {
  NodeId from = 0;
  Incarnation incarnation = 0;
  Message message;
  Stamp stamp = {};     ///< Of the sender's memory.
  SeenStamp seen = {};  ///< What the sender remembers of this node.
  Hash era = {};        ///< The sender's (era.h).
};

/// A message to a peer. The network adds sender, incarnation, cluster, era, version, the stamp of the
/// ledger, and what Fencing::SeenStampOf says of the receiver.
struct Outbound {
  NodeId to = 0;
  Message message;
};

}  // namespace cairn::replica
