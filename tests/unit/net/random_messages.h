#pragma once
// Random messages of every type, from a seed, with no field left at its default, and a comparison
// of all their fields. They reveal a codec that forgets a field.

#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "api/call.h"
#include "core/chain/block_format.h"
#include "core/replica/peer_message.h"
#include "net/codec/client_codec.h"
#include "net/peers/peer_codec.h"

namespace cairn::net::testing {

class RandomMessages {
 public:
  explicit RandomMessages(std::uint64_t seed) : random_(seed) {}

  std::uint64_t Number(std::uint64_t from, std::uint64_t to) {
    return std::uniform_int_distribution<std::uint64_t>(from, to)(random_);
  }
  std::uint64_t Wide() { return Number(1, ~std::uint64_t{0}); }
  Slot AnySlot() { return Number(1, kMaxPlausible - 1); }
  NodeId Node() { return static_cast<NodeId>(Number(1, kMaxNodes)); }
  std::string Bytes(std::size_t most) {
    std::string bytes(Number(1, most), '\0');
    for (char& c : bytes) {
      c = static_cast<char>(Number(0, 255));
    }
    return bytes;
  }
  Hash AnyHash() {
    Hash hash;
    for (auto& octet : hash.bytes) {
      octet = static_cast<std::uint8_t>(Number(0, 255));
    }
    return hash;
  }
  cairn::Ballot Ballot() { return {Number(1, kMaxPlausible - 1), Node(), Wide()}; }
  Author AnyAuthor() {
    Author author;
    author.bytes.fill(static_cast<std::uint8_t>(Number(1, 255)));
    return author;
  }
  Request AnyRequest() {
    Request request;
    request.client = Wide();
    request.sequence = Number(1, kMaxPlausible - 1);
    request.first_open = Number(1, kMaxPlausible - 1);
    request.session_base = AnySlot();
    request.op = Number(0, 1) == 0 ? Op::kPut : Op::kDel;
    request.key = Bytes(40);
    request.value = request.op == Op::kPut ? Bytes(100) : "";
    request.author = AnyAuthor();
    request.own_leases = Number(0, 1) == 1;
    return request;
  }
  api::Answer Answer() {
    api::Answer answer;
    answer.code = static_cast<Code>(Number(1, static_cast<std::uint64_t>(Code::kDenied)));
    answer.message = Bytes(50);
    answer.slot = AnySlot();
    answer.value = Bytes(50);
    answer.leader = Node();
    answer.refusal = api::ChangeRefusal::kLast;
    answer.reason = Reason::kNeedsVersion;
    return answer;
  }
  /// A chain of blocks, as in adopted logs and in catch-up.
  std::vector<BlockPtr> Chain(std::size_t length) {
    std::vector<BlockPtr> blocks;
    Slot slot = Number(2, 1'000'000);
    Hash parent = AnyHash();
    Micros time = Number(1, 1'000'000);
    for (std::size_t i = 0; i < length; ++i) {
      std::vector<Request> requests(Number(1, 4));
      for (Request& request : requests) {
        request = AnyRequest();
      }
      blocks.push_back(chain::Seal(slot, parent, time, std::move(requests)));
      parent = blocks.back()->hash;
      ++slot;
      ++time;
    }
    return blocks;
  }

  chain::Question AnyQuestion() {
    const auto kind = static_cast<chain::Question::Kind>(Number(1, 3));
    const Revision first = kind == chain::Question::Kind::kChanges ? Number(1, 1000) : 0;
    return {kind, AnySlot(), 7, Bytes(40), Bytes(40), Wide(), true, {first, Wide()}};
  }

  /// One message of every type between nodes.
  std::vector<replica::Message> EveryPeerMessage() {
    return {
        paxos::Heartbeat{
            Ballot(),
            true,
            true,
            static_cast<std::uint32_t>(Number(1, 511)) << 1,
            Ballot(),
            AnySlot(),
            AnySlot(),
            true,
            Wide(),
            Wide(),
            Wide(),
            true,
            SignerKey{AnyHash().bytes},
            true,
            Wide(),
            2,
            2,
            true,
            AnySlot(),
            AnySlot(),
            AnyHash(),
            true,
            true,
            900,
            Wide(),
            static_cast<std::uint32_t>(Number(1, 511)) << 1,
            Wide(),
            true,
            true,
            {{Wide(), Wide()}, {Wide(), Wide()}, {Wide(), Wide()}, true, true, Wide(), AnySlot()},
            true,
            AnySlot()},
        paxos::Prepare{Ballot(), AnySlot(), Ballot(), AnySlot(), AnyHash()},
        paxos::Promise{Ballot(), Ballot(), AnySlot(), AnySlot(), Chain(3), AnyHash(), AnySlot()},
        paxos::Refuse{Ballot()},
        paxos::AcceptSync{Ballot(), AnySlot(), AnySlot(), AnyHash(), Chain(2)},
        paxos::Accept{Ballot(), AnySlot(), Chain(1).front()},
        paxos::Accepted{Ballot(), AnySlot()},
        paxos::Behind{Ballot(), Ballot(), AnySlot(), AnySlot()},
        paxos::Fetch{AnySlot(), AnySlot(), true},
        paxos::Blocks{Chain(5), AnySlot(), true},
        paxos::Probe{Ballot(), Wide(), {Wide(), Wide()}},
        paxos::ProbeAck{Ballot(), Wide()},
        replica::ForwardWrite{Wide(), AnyRequest(), Wide()},
        replica::ForwardRead{Wide(), Bytes(40), {}, AnyAuthor(), {}, {7, Node(), Wide()}, Wide()},
        replica::ForwardRead{Wide(), "", api::LeaseCall{Wide(), true, AnyAuthor()}},
        replica::ForwardRead{Wide(), "", {}, AnyAuthor(), api::ManageCall{.node = Node()}},
        replica::ForwardAnswer{Wide(), Answer()},
        replica::AskMemory{Wide()},
        replica::TellMemory{Wide(), Seen()},
        replica::AskHead{AnySlot(), AnySlot()},
        replica::Cosigned{AnySlot(), AnyHash(), {Wide(), {1, 2, 3}}},
        replica::KeptHead{Bytes(300)},
        replica::AskStatement{Wide(), AnySlot(), AnyHash(), AnyQuestion(), true},
        replica::StatementReply{Wide(), AnyHash(), {1, 2, 3}, Bytes(40)},
        paxos::TakeOver{Ballot(), AnySlot()},
        replica::Base{AnySlot(), AnyHash(), AnyHash(), 2},
        replica::FetchPart{AnySlot(), AnyHash(), true, AnySlot()},
        replica::Part{AnySlot(), true, AnySlot(), AnySlot(), Bytes(300)},
        replica::AskAges{Ballot(), Wide(), Wide()},
        replica::TellAges{
            Ballot(),
            Wide(),
            Ballot(),
            Ballot(),
            {{{1, AnySlot(), 7}, {Wide() | 2U, AnySlot(), replica::kMaxLeaseAge}}, Wide()}}};
  }

  api::TraceEvent AnyEvent() {
    return {Wide(),
            api::TraceEventType::kAcceptSync,
            Node(),
            Node(),
            Ballot(),
            Ballot(),
            Wide() % kMaxPlausible,
            AnySlot(),
            Wide(),
            static_cast<std::uint32_t>(Number(1, 511)) << 1,
            api::Refusal::kBehind,
            true,
            Bytes(30)};
  }

  /// One call of every type from a client.
  std::vector<api::CallBody> EveryCall() {
    return {api::Hello{},
            api::Write{AnyRequest()},
            api::Read{Bytes(40)},
            api::StaleRead{Bytes(40)},
            api::RangeCall{Bytes(40), Bytes(40), Wide(), true, false, true, api::View::kChanges,
                           Wide(), 7, 500, true},
            api::LeaseCall{Wide(), true},
            api::StatusCall{true},
            api::ChainCall{AnySlot(), AnySlot()},
            api::FaultCall{api::FaultCall::Kind::kFailLink, Node(), Node(), 0},
            api::FaultCall{api::FaultCall::Kind::kFixLink, Node(), Node(), 0},
            api::FaultCall{api::FaultCall::Kind::kFailProcess, 0, 0, 0},
            api::FaultCall{api::FaultCall::Kind::kDelay, 0, Node(), 3000},
            api::TraceCall{api::kTraceDisk, Wide(), AnySlot(), Wide()},
            api::ReloadCall{},
            api::UsersCall{},
            api::UsersCall{.user = Bytes(40)},
            api::UsersCall{.role = ""},
            api::BackupCall{api::BackupCall::Step::kParts, AnySlot(), AnySlot(), AnySlot(), Wide()},
            api::ManageCall{api::ManageCall::Kind::kPrune,
                            Node(),
                            2,
                            8,
                            {RetentionPolicy::Kind::kPeriod, 90, true},
                            AnySlot(),
                            {"db4", 5001, 5101, 8001, 65'535, {7}, "fourth"},
                            true,
                            true,
                            true},
            api::HeadCall{AnySlot(), AnySlot(), AnySlot() % 2 == 0},
            api::HeadCall{.entries = api::EntriesQuery{Bytes(40), Bytes(40), Wide(), true,
                                                       Number(0, 1) == 1, Wide(), Wide()},
                          .after = AnySlot()},
            api::ReceiptCall{AnySlot(), 7, Bytes(40), Wide(), Wide(), true, std::string(100, 'h'),
                             Wide(), true, AnySlot()}};
  }

  /// One reply of every type to a client.
  std::vector<api::ReplyBody> EveryReply() {
    api::StatusReport report;
    report.replica = {.node = Node(),
                      .role = api::NodeRole::kLeader,
                      .ballot = Ballot(),
                      .promised = Ballot(),
                      .accepted = Ballot(),
                      .decided = AnySlot(),
                      .applied = AnySlot(),
                      .tip = AnySlot(),
                      .tip_hash = AnyHash(),
                      .leader = Node(),
                      .quorum = true,
                      .heard = 3,
                      .missing = {Node(), Node()},
                      .words = Bytes(80)};
    report.incarnation = Wide();
    report.links = {{Node(), api::LinkState::kUp}, {Node(), api::LinkState::kCut}};
    report.dropped = Wide();
    report.replica.goal = AnySlot();
    report.replica.lost = AnySlot();
    report.replica.full = true;
    report.replica.base = AnySlot();
    report.replica.installs = AnySlot();
    report.replica.parts = 700;
    report.replica.parts_here = 30;
    report.replica.lost_parts = 2;
    report.replica.policy = {RetentionPolicy::Kind::kCompacted, 0, true};
    report.replica.pending = AnySlot();
    report.replica.agreed = AnySlot();
    report.replica.pending_bytes = Wide();
    report.replica.base_bytes = Wide();
    report.replica.pruning_waits = Bytes(40);
    report.disk = {Wide(), Wide(), Wide(), Wide(), Wide(), Wide(), Wide()};
    report.differed = AnySlot();
    report.comparison = {Wide(), Wide(), Wide(), Wide(), Wide(), true};
    report.replica.voters = 2;
    report.replica.removed = 17;
    report.listens = {"db4", 5001, 5101, 8001, 2379, {7}};
    report.members = {
        MembersFromIncarnations({{1, 11}, {3, 13}}), "node 4 to catch up", {{3, 13, 900, 4}}};
    report.differences = {"one", "two"};
    report.verified = AnySlot();
    report.sessions = Wide();
    report.longest_turn = Wide();
    report.notes = {Bytes(40), Bytes(20)};
    report.AddNote(api::NoteCode::kErasing, Bytes(20));
    report.formed = AnyHash();
    report.backup_age = AnySlot();
    report.backup_slot = AnySlot();
    report.cluster_key = Bytes(70);
    report.signers = {{1, {Wide(), {AnyHash().bytes}}}, {3, {Wide(), {AnyHash().bytes}}}};
    return {
        api::Welcome{Node(), Bytes(20), AnyHash(), AnySlot(), Node()},
        Answer(),
        report,
        api::ChainPart{Chain(4), AnySlot(), AnySlot(), AnySlot()},
        api::FaultDone{Bytes(40), {{Bytes(20), AnyHash()}, {Bytes(20), AnyHash()}}},
        api::BackupPart{Bytes(300), 7, AnyHash(), Wide()},
        api::TracePart{Wide(), AnySlot(), Wide(), true,
                       std::vector<api::TraceEvent>(api::kMostTraceEvents, AnyEvent()), Bytes(12),
                       Wide(), Bytes(30)},
        api::RangePart{{{Bytes(10), Bytes(50), AnySlot(), Wide(), Wide(), Wide(), Wide(), Wide()},
                        {Bytes(1), "", AnySlot()}},
                       Wide(),
                       Bytes(40),
                       AnySlot(),
                       Wide(),
                       3,
                       Wide()},
        api::ProofFile{Bytes(500)}};
  }

  PeerHeader Header() {
    return {.version = kWireVersion,
            .cluster = {.genesis = AnyHash(), .name = Bytes(30), .formed = AnyHash()},
            .from = Node(),
            .to = Node(),
            .incarnation = Wide(),
            .stamp = {Wide(), kMaxPlausible - 1, AnySlot()},
            .seen = Seen()};
  }
  replica::SeenStamp Seen() { return {Wide(), Wide(), Wide(), AnySlot()}; }

  /// Flips one random bit.
  void Flip(std::string& frame) {
    char& c = frame[Number(0, frame.size() - 1)];
    c = static_cast<char>(static_cast<unsigned char>(c) ^ (1U << Number(0, 7)));
  }

 private:
  std::mt19937_64 random_;
};

/// Allocates memory in a string, for an encoder.
inline Allocate InString(std::string& bytes) {
  return [&bytes](std::size_t size) {
    bytes.resize(size);
    return reinterpret_cast<std::uint8_t*>(bytes.data());
  };
}

/// A frame with as many of the messages as fit into one; `taken` gets their number.
inline Result<std::string> PeerFrame(const PeerHeader& header,
                                     const std::vector<replica::Message>& messages,
                                     std::size_t* taken = nullptr) {
  std::vector<const replica::Message*> pointers;
  for (const replica::Message& message : messages) {
    pointers.push_back(&message);
  }
  std::string frame;
  PeerEncoder encoder;
  const Result<std::size_t> encoded = encoder.Encode(header, pointers, InString(frame));
  if (!encoded.ok()) {
    return encoded.status();
  }
  if (taken != nullptr) {
    *taken = encoded.value();
  }
  return frame;
}

inline Result<std::string> FaultFrame(const PeerHeader& header, const LinkFault& fault) {
  std::string frame;
  PeerEncoder encoder;
  if (Status status = encoder.Encode(header, fault, InString(frame)); !status.ok()) {
    return status;
  }
  return frame;
}

/// A frame with all of these; their ids count up from `first`.
template <typename OneBatch, typename Body>
Result<std::string> BatchFrame(const ClientHeader& header, std::uint64_t first,
                               const std::vector<Body>& bodies) {
  OneBatch batch(header);
  for (const Body& body : bodies) {
    if (Status status = batch.Add(first++, body); !status.ok()) {
      return status;
    }
  }
  std::string frame;
  if (Status status = batch.Write(InString(frame)); !status.ok()) {
    return status;
  }
  return frame;
}
inline Result<std::string> CallFrame(const ClientHeader& header, std::uint64_t first,
                                     const std::vector<api::CallBody>& bodies) {
  return BatchFrame<CallBatch>(header, first, bodies);
}
inline Result<std::string> ReplyFrame(const ClientHeader& header, std::uint64_t first,
                                      const std::vector<api::ReplyBody>& bodies) {
  return BatchFrame<ReplyBatch>(header, first, bodies);
}

// Fields(message): all fields of the message, comparable.

inline std::vector<std::string> Fields(const std::vector<BlockPtr>& blocks) {
  std::vector<std::string> encoded;
  encoded.reserve(blocks.size());
  for (const BlockPtr& block : blocks) {
    encoded.push_back(block->encoded);
  }
  return encoded;
}
inline auto Fields(const api::Answer& m) {
  return std::tie(m.code, m.message, m.slot, m.value, m.leader, m.revision, m.refusal, m.reason);
}
inline auto Fields(const paxos::Heartbeat& m) {
  return std::tie(m.promised, m.leading, m.satisfied, m.heard, m.accepted, m.tip, m.decided, m.full,
                  m.sent, m.echo, m.held, m.behind_blocks, m.signer_key.bytes, m.watched, m.leaving,
                  m.base, m.checkpoint, m.digest, m.taking, m.reserve, m.kept, m.wall, m.stuck,
                  m.wanted_test, m.was_stuck, m.is_test, m.digests, m.lacks_cluster_key, m.applied);
}
inline auto Fields(const paxos::Prepare& m) {
  return std::tie(m.ballot, m.decided, m.accepted, m.tip, m.tip_hash);
}
inline auto Fields(const paxos::Promise& m) {
  return std::make_tuple(m.ballot, m.accepted, m.tip, m.decided, m.base, Fields(m.blocks),
                         m.tip_hash);
}
inline auto Fields(const paxos::Refuse& m) { return std::tie(m.promised); }
inline auto Fields(const paxos::AcceptSync& m) {
  return std::make_tuple(m.ballot, m.decided, m.tip, m.tip_hash, Fields(m.blocks));
}
inline auto Fields(const paxos::Accept& m) {
  return std::make_tuple(m.ballot, m.decided, m.block->encoded);
}
inline auto Fields(const paxos::Accepted& m) { return std::tie(m.ballot, m.tip); }
inline auto Fields(const paxos::Behind& m) {
  return std::tie(m.ballot, m.accepted, m.matched, m.decided);
}
inline auto Fields(const paxos::Fetch& m) { return std::tie(m.from, m.last, m.by_hash); }
inline auto Fields(const paxos::Blocks& m) {
  return std::make_tuple(m.decided, m.by_hash, Fields(m.blocks));
}
inline auto Fields(const paxos::Probe& m) { return std::tie(m.ballot, m.number, m.renewed); }
inline auto Fields(const replica::AskAges& m) { return std::tie(m.ballot, m.number, m.from); }
inline auto Fields(const replica::TellAges& m) {
  return std::tie(m.ballot, m.number, m.covers, m.vouched, m.page);
}
inline auto Fields(const replica::Base& m) { return std::tie(m); }
inline auto Fields(const replica::FetchPart& m) {
  return std::tie(m.slot, m.digest, m.of_index, m.at);
}
inline auto Fields(const replica::Part& m) {
  return std::tie(m.slot, m.of_index, m.at, m.index_bytes, m.bytes);
}
inline auto Fields(const paxos::ProbeAck& m) { return std::tie(m.ballot, m.number); }
inline auto Fields(const paxos::TakeOver& m) { return std::tie(m.ballot, m.tip); }
inline auto Fields(const api::ManageCall& m) { return std::tie(m); }
inline auto Fields(const replica::ForwardWrite& m) {
  return std::tie(m.token, m.request, m.checked_at);
}
inline auto Fields(const replica::AskMemory& m) { return std::tie(m.number); }
inline auto Fields(const replica::TellMemory& m) {
  return std::tie(m.number, m.seen.incarnation, m.seen.suspect_run_id, m.seen.run_id,
                  m.seen.commits);
}
inline auto Fields(const replica::AskHead& m) { return std::tie(m.size, m.kept); }
inline auto Fields(const replica::Cosigned& m) {
  return std::tie(m.size, m.root, m.cosignature.seconds, m.cosignature.signature);
}
inline auto Fields(const replica::AskStatement& m) {
  return std::tie(m.id, m.size, m.root, m.question, m.is_disputed);
}
inline auto Fields(const replica::StatementReply& m) {
  return std::tie(m.id, m.digest, m.signature, m.refusal);
}
inline auto Fields(const replica::KeptHead& m) { return std::tie(m.note); }
inline auto Fields(const replica::ForwardRead& m) {
  return std::tie(m.token, m.key, m.lease, m.author, m.manage, m.promised, m.checked_at);
}
inline auto Fields(const replica::ForwardAnswer& m) {
  return std::tuple_cat(std::tie(m.token), Fields(m.answer));
}
inline auto Fields(const api::Hello& /*m*/) { return std::tuple<>(); }
inline auto Fields(const api::StatusCall& m) { return std::tie(m.compare); }
inline auto Fields(const api::ReloadCall& /*m*/) { return std::tuple<>(); }
inline auto Fields(const api::UsersCall& m) { return std::tie(m.user, m.role); }
inline auto Fields(const api::Write& m) { return std::tie(m.request); }
inline auto Fields(const api::Read& m) { return std::tie(m.key); }
inline auto Fields(const api::StaleRead& m) { return std::tie(m.key); }
inline auto Fields(const api::RangeCall& m) {
  return std::tie(m.from, m.to, m.limit, m.keys_only, m.count_only, m.stale, m.view, m.revision,
                  m.wait_ms);
}
inline auto Fields(const api::LeaseCall& m) { return std::tie(m.id, m.renew); }
inline auto Fields(const api::RangePart& m) {
  return std::tie(m.entries, m.count, m.next, m.slot, m.revision, m.change_offset, m.compacted);
}
inline auto Fields(const api::ChainCall& m) { return std::tie(m.first, m.last); }
inline auto Fields(const api::FaultCall& m) { return std::tie(m.kind, m.a, m.b, m.ms); }
inline auto Fields(const api::TraceCall& m) { return std::tie(m.kinds, m.life, m.after, m.within); }
inline auto Fields(const api::Welcome& m) {
  return std::tie(m.node, m.cluster_name, m.cluster, m.decided, m.leader);
}
inline auto Fields(const api::StatusReport& m) {
  const api::ReplicaStatus& r = m.replica;
  std::vector<std::pair<NodeId, api::LinkState>> links;
  for (const api::LinkStatus& link : m.links) {
    links.emplace_back(link.peer, link.state);
  }
  return std::make_tuple(r.node, r.role, r.ballot, r.promised, r.accepted, r.decided, r.applied,
                         r.tip, r.tip_hash, r.leader, r.quorum, r.heard, r.missing, r.words,
                         m.backup_age, m.backup_slot, m.incarnation, links, m.dropped, m.verified,
                         m.notes, m.formed, m.cluster_key, m.signers, r.base, r.installs, r.parts,
                         r.parts_here, r.lost_parts, r.policy, r.pending, r.agreed, r.pending_bytes,
                         r.base_bytes, r.pruning_waits, m.disk, m.differed, r.voters, r.removed,
                         m.listens, m.members, m.differences, m.coded_notes, m.comparison);
}
inline auto Fields(const api::ChainPart& m) {
  return std::make_tuple(m.tip, m.decided, Fields(m.blocks));
}
inline auto Fields(const api::HeadCall& m) {
  return std::tie(m.slot, m.older, m.recover, m.entries, m.after);
}
inline auto Fields(const api::ReceiptCall& m) {
  return std::tie(m.slot, m.index, m.key, m.client, m.sequence, m.hash_only, m.header, m.revision,
                  m.with_outcome, m.after);
}
inline auto Fields(const api::BackupCall& m) {
  return std::tie(m.step, m.first, m.last, m.base, m.backup);
}
inline auto Fields(const api::BackupPart& m) {
  return std::tie(m.items, m.base, m.digest, m.index_bytes);
}
inline auto Fields(const api::ProofFile& m) { return std::tie(m.text); }
inline auto Fields(const api::FaultDone& m) { return std::tie(m.words, m.access); }
inline auto Fields(const api::TraceEvent& m) {
  return std::tie(m.time, m.type, m.to, m.from, m.ballot, m.accepted, m.first, m.slot, m.count,
                  m.accepted_by, m.refusal, m.link_cut, m.detail);
}
inline auto Fields(const api::TracePart& m) {
  // All its events are equal.
  return std::make_tuple(m.life, m.last, m.time, m.gap, m.events.size(), Fields(m.events.at(0)),
                         m.crash, m.crash_time, m.start);
}

/// Whether both have the same type and the same fields.
template <typename Variant>
bool Same(const Variant& a, const Variant& b) {
  return a.index() == b.index() && std::visit(
                                       [&](const auto& verb) {
                                         using Verb = std::decay_t<decltype(verb)>;
                                         return Fields(verb) == Fields(std::get<Verb>(b));
                                       },
                                       a);
}

}  // namespace cairn::net::testing
