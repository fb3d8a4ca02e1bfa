#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "net/codec/shared_codec.h"
#include "net/peers/peer_codec.h"
#include "proto/peer.pb.h"

namespace cairn::net {
namespace {

using wire::PeerEnvelope;
using wire::PeerMessage;

// Decoding: one Take function for each message type.

replica::Stamp CheckedStamp(const wire::Stamp& from, FieldCheck& check) {
  check.Require(from.began() <= from.commits(), "its sender began with more than it has");
  return {.run_id = from.life(),
          .commits = CheckedSlot(from.commits(), check),
          .commits_at_start = from.began()};
}

replica::SeenStamp CheckedSeen(const wire::Seen& from, FieldCheck& check) {
  return {.incarnation = from.incarnation(),
          .suspect_run_id = from.accused(),
          .run_id = from.life(),
          .commits = CheckedSlot(from.commits(), check)};
}

paxos::StateDigests CheckedDigests(const wire::StateDigests& from, FieldCheck& check) {
  return {.outcomes = {from.outcomes().block(), from.outcomes().value()},
          .previous_outcomes = {from.previous_outcomes().block(), from.previous_outcomes().value()},
          .state = {from.state().block(), from.state().value()},
          .is_hashing = from.is_hashing(),
          .wants_round = from.wants_round(),
          .round = from.round(),
          .round_slot = CheckedSlot(from.round_slot(), check),
          .is_rebuilt = from.is_rebuilt(),
          .contests = from.contests()};
}

paxos::Heartbeat Take(const wire::Heartbeat& from, FieldCheck& check) {
  constexpr std::uint32_t kNodeBits = ((1U << kMaxNodes) - 1) << 1;
  check.Require((from.heard() & ~kNodeBits) == 0, "it hears a node that no cluster can have");
  return {.promised = CheckedBallot(from.promised(), check),
          .leading = from.leading(),
          .satisfied = from.satisfied(),
          .heard = from.heard(),
          .accepted = CheckedBallot(from.accepted(), check),
          .tip = CheckedSlot(from.tip(), check),
          .decided = CheckedSlot(from.decided(), check),
          .full = from.full(),
          .sent = from.sent(),
          .echo = from.echo(),
          .held = from.held(),
          .behind_blocks = from.behind_blocks(),
          .signer_key = {CheckedHashOrNone(from.key(), check).value_or(Hash{}).bytes},
          .watched = from.watched(),
          .forked = from.forked(),
          .speaks = std::max(from.speaks(), kFirstVersion),
          .version = std::max(from.version(), kFirstVersion),
          .leaving = from.leaving(),
          .base = CheckedSlot(from.base(), check),
          .checkpoint = CheckedSlot(from.checkpoint(), check),
          .digest = CheckedHashOrNone(from.digest(), check).value_or(Hash{}),
          .taking = from.taking(),
          .reserve = from.reserve(),
          .kept = CheckedSlot(from.kept(), check),
          .wall = from.wall(),
          .stuck = from.stuck() & kNodeBits,
          .wanted_test = from.wanted_test(),
          .was_stuck = from.was_stuck(),
          .is_test = from.padding().size() >= kLargeMessageBytes,
          .digests = CheckedDigests(from.digests(), check),
          .lacks_cluster_key = from.lacks_cluster_key(),
          .applied = CheckedSlot(from.applied(), check)};
}

paxos::Prepare Take(const wire::Prepare& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .decided = CheckedSlot(from.decided(), check),
          .accepted = CheckedBallot(from.accepted(), check),
          .tip = CheckedSlot(from.tip(), check),
          .tip_hash = CheckedHash(from.tip_hash(), check)};
}

paxos::Promise Take(const wire::Promise& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .accepted = CheckedBallot(from.accepted(), check),
          .tip = CheckedSlot(from.tip(), check),
          .decided = CheckedSlot(from.decided(), check),
          .blocks = CheckedBlocks(from.blocks(), check),
          .tip_hash = CheckedHash(from.tip_hash(), check),
          .base = CheckedSlot(from.base(), check)};
}

paxos::Refuse Take(const wire::Refuse& from, FieldCheck& check) {
  return {.promised = CheckedBallotNotNone(from.promised(), check)};
}

paxos::AcceptSync Take(const wire::AcceptSync& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .decided = CheckedSlot(from.decided(), check),
          .tip = CheckedSlot(from.tip(), check),
          .tip_hash = CheckedHash(from.tip_hash(), check),
          .blocks = CheckedBlocks(from.blocks(), check)};
}

paxos::Accept Take(wire::Accept& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .decided = CheckedSlot(from.decided(), check),
          .block = CheckedOneBlock(from.mutable_blocks(), check)};
}

paxos::Accepted Take(const wire::Accepted& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .tip = CheckedSlot(from.tip(), check)};
}

paxos::Behind Take(const wire::Behind& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .accepted = CheckedBallot(from.accepted(), check),
          .matched = CheckedSlot(from.matched(), check),
          .decided = CheckedSlot(from.decided(), check)};
}

paxos::Fetch Take(const wire::Fetch& from, FieldCheck& check) {
  return {.from = CheckedSlot(from.from(), check),
          .last = CheckedSlot(from.last(), check),
          .by_hash = from.by_hash()};
}

paxos::Blocks Take(const wire::Blocks& from, FieldCheck& check) {
  return {.blocks = CheckedBlocks(from.blocks(), check),
          .decided = CheckedSlot(from.decided(), check),
          .by_hash = from.by_hash()};
}

paxos::Probe Take(const wire::Probe& from, FieldCheck& check) {
  check.Require(std::cmp_less_equal(from.renewed_size(), replica::kMaxRenewalsPerProbe),
                "it renews too many leases");
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .number = from.number(),
          .renewed = {from.renewed().begin(), from.renewed().end()}};
}

paxos::ProbeAck Take(const wire::ProbeAck& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .number = from.number(),
          .durable_tip = CheckedSlot(from.durable_tip(), check)};
}

paxos::TakeOver Take(const wire::TakeOver& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .tip = CheckedSlot(from.tip(), check)};
}

replica::AskAges Take(const wire::AskAges& from, FieldCheck& check) {
  return {.ballot = CheckedBallotNotNone(from.ballot(), check),
          .number = from.number(),
          .from = from.from()};
}

replica::TellAges Take(const wire::TellAges& from, FieldCheck& check) {
  replica::TellAges told{.ballot = CheckedBallotNotNone(from.ballot(), check),
                         .number = from.number(),
                         .covers = CheckedBallot(from.covers(), check),
                         .vouched = CheckedBallot(from.vouched(), check),
                         .page = {.next = from.next()}};
  check.Require(std::cmp_less_equal(from.ids_size(), replica::kMaxAgesPerPage) &&
                    from.granted_size() == from.ids_size() && from.ages_size() == from.ids_size(),
                "its lists of leases have wrong lengths");
  for (int i = 0; check.ok() && i < from.ids_size(); ++i) {
    check.Require(i == 0 || from.ids(i - 1) < from.ids(i), "its leases are out of order");
    check.Require(from.ages(i) <= replica::kMaxLeaseAge, "a lease in it is older than any can be");
    told.page.ages.push_back({from.ids(i), CheckedSlot(from.granted(i), check), from.ages(i)});
  }
  return told;
}

replica::ForwardWrite Take(wire::ForwardWrite* from, FieldCheck& check) {
  return {.token = from->token(),
          .request = CheckedRequest(from->mutable_request(), check),
          .checked_at = from->checked_at()};
}

replica::ForwardRead Take(wire::ForwardRead* from, FieldCheck& check) {
  return {.token = from->token(),
          .key = CheckedKey(from->mutable_key(), check),
          .lease = from->has_lease()
                       ? std::optional(api::LeaseCall{from->lease().id(), from->lease().renew(),
                                                      CheckedAuthor(from->lease().owner(), check)})
                       : std::nullopt,
          .author = CheckedAuthor(from->author(), check),
          .manage = from->has_manage() ? std::optional(CheckedManage(from->manage(), check))
                                       : std::nullopt,
          .promised = CheckedBallot(from->promised(), check),
          .checked_at = from->checked_at()};
}

replica::ForwardAnswer Take(wire::ForwardAnswer* from, FieldCheck& check) {
  return {.token = from->token(), .answer = CheckedAnswer(from->mutable_answer(), check)};
}

replica::AskMemory Take(const wire::AskMemory& from, FieldCheck& /*check*/) {
  return {.number = from.number()};
}

replica::TellMemory Take(const wire::TellMemory& from, FieldCheck& check) {
  return {.number = from.number(), .seen = CheckedSeen(from.seen(), check)};
}

replica::AskHead Take(const wire::AskHead& from, FieldCheck& check) {
  return {.size = CheckedSlot(from.size(), check), .kept = CheckedSlot(from.kept(), check)};
}

chain::Signature CheckedSignature(const std::string& bytes, FieldCheck& check) {
  chain::Signature signature{};
  check.Require(bytes.size() == signature.size(), "its signature has a wrong length");
  if (check.ok()) {
    std::ranges::copy(bytes, signature.begin());
  }
  return signature;
}

replica::Cosigned Take(const wire::Cosigned& from, FieldCheck& check) {
  return {.size = CheckedSlot(from.size(), check),
          .root = CheckedHash(from.root(), check),
          .cosignature = {from.seconds(), CheckedSignature(from.signature(), check)}};
}

replica::AskStatement Take(wire::AskStatement* from, FieldCheck& check) {
  using Kind = chain::Question::Kind;
  return {.id = from->id(),
          .size = CheckedSlot(from->size(), check),
          .root = CheckedHash(from->root(), check),
          .question = {.kind = from->begin_revision() != 0 ? Kind::kChanges
                               : from->of_entries()        ? Kind::kEntries
                                                           : Kind::kOutcome,
                       .slot = CheckedSlot(from->slot(), check),
                       .index = from->index(),
                       .from = CheckedBound(from->mutable_from(), check),
                       .to = CheckedBound(from->mutable_to(), check),
                       .revision = from->revision(),
                       .hash_only = from->hash_only(),
                       .begin = {from->begin_revision(), from->begin_offset()}},
          .is_disputed = from->is_disputed()};
}

replica::StatementReply Take(wire::StatementReply* from, FieldCheck& check) {
  return {.id = from->id(),
          .digest = CheckedHash(from->digest(), check),
          .signature = CheckedSignature(from->signature(), check),
          .refusal = CheckedText(from->mutable_refusal(), check)};
}

replica::KeptHead Take(wire::KeptHead* from, FieldCheck& check) {
  return {.note = CheckedText(from->mutable_note(), check)};
}

replica::Base Take(const wire::Base& from, FieldCheck& check) {
  check.Require(from.slot() != 0, "its base has no slot");
  return {.slot = CheckedSlot(from.slot(), check),
          .hash = CheckedHash(from.hash(), check),
          .digest = CheckedHash(from.digest(), check),
          .version = from.version()};
}

replica::FetchPart Take(const wire::FetchPart& from, FieldCheck& check) {
  return {.slot = CheckedSlot(from.slot(), check),
          .digest = CheckedHash(from.digest(), check),
          .of_index = from.of_index(),
          .at = CheckedSlot(from.at(), check)};
}

replica::Part Take(wire::Part* from, FieldCheck& check) {
  check.Require(!from->of_index() || from->bytes().size() <= replica::kIndexChunkBytes,
                "its piece of an index is too long");
  return {.slot = CheckedSlot(from->slot(), check),
          .of_index = from->of_index(),
          .at = CheckedSlot(from->at(), check),
          .index_bytes = CheckedSlot(from->index_bytes(), check),
          .bytes = std::move(*from->mutable_bytes())};
}

Result<PeerHeader> TakeHeader(const PeerEnvelope& envelope) {
  FieldCheck check;
  PeerHeader header;
  check.Require(envelope.cluster_name().size() <= kMaxWireNameBytes,
                "its cluster's name is too long");
  check.Require(envelope.incarnation() != 0, "its sender has no incarnation");
  check.Require(envelope.messages_size() > 0, "it holds no message");
  header.cluster.genesis = CheckedHash(envelope.cluster(), check);
  header.cluster.formed = CheckedHashOrNone(envelope.formed(), check);
  header.era = CheckedHashOrNone(envelope.era(), check).value_or(Hash{});
  header.from = CheckedNodeNotNone(envelope.from(), check);
  header.to = CheckedNodeNotNone(envelope.to(), check);
  header.incarnation = envelope.incarnation();
  header.stamp = CheckedStamp(envelope.stamp(), check);
  header.seen = CheckedSeen(envelope.seen(), check);
  if (!check.ok()) {
    return check.status();
  }
  header.cluster.name = envelope.cluster_name();
  return header;
}

/// Decodes the messages that are handled below the replica.
PeerBody TakeLinkBody(const PeerMessage& message, FieldCheck& check) {
  switch (message.body_case()) {
    case PeerMessage::kLinkFault:
      return LinkFault{.cut = message.link_fault().cut(),
                       .reminder = message.link_fault().reminder()};
    case PeerMessage::kUnheeded:
      return Unheeded{.replaced = message.unheeded().replaced(),
                      .removed_at = CheckedSlot(message.unheeded().removed_at(), check)};
    case PeerMessage::kAskEcho:
      return AskEcho{message.ask_echo().offset()};
    case PeerMessage::kEcho:
      return Echo{message.echo().offset()};
    default:
      break;
  }
  check.Fail("it is of no verb that this version knows");
  return LinkFault{};
}

PeerBody TakeBody(PeerMessage& message, FieldCheck& check) {
  using replica::Message;
  switch (message.body_case()) {
    case PeerMessage::kHeartbeat:
      return Message(Take(message.heartbeat(), check));
    case PeerMessage::kPrepare:
      return Message(Take(message.prepare(), check));
    case PeerMessage::kPromise:
      return Message(Take(message.promise(), check));
    case PeerMessage::kRefuse:
      return Message(Take(message.refuse(), check));
    case PeerMessage::kAcceptSync:
      return Message(Take(message.accept_sync(), check));
    case PeerMessage::kAccept:
      return Message(Take(*message.mutable_accept(), check));
    case PeerMessage::kAccepted:
      return Message(Take(message.accepted(), check));
    case PeerMessage::kBehind:
      return Message(Take(message.behind(), check));
    case PeerMessage::kFetch:
      return Message(Take(message.fetch(), check));
    case PeerMessage::kBlocks:
      return Message(Take(message.blocks(), check));
    case PeerMessage::kProbe:
      return Message(Take(message.probe(), check));
    case PeerMessage::kProbeAck:
      return Message(Take(message.probe_ack(), check));
    case PeerMessage::kTakeOver:
      return Message(Take(message.take_over(), check));
    case PeerMessage::kAskAges:
      return Message(Take(message.ask_ages(), check));
    case PeerMessage::kTellAges:
      return Message(Take(message.tell_ages(), check));
    case PeerMessage::kForwardWrite:
      return Message(Take(message.mutable_forward_write(), check));
    case PeerMessage::kForwardRead:
      return Message(Take(message.mutable_forward_read(), check));
    case PeerMessage::kForwardAnswer:
      return Message(Take(message.mutable_forward_answer(), check));
    case PeerMessage::kAskMemory:
      return Message(Take(message.ask_memory(), check));
    case PeerMessage::kTellMemory:
      return Message(Take(message.tell_memory(), check));
    case PeerMessage::kAskHead:
      return Message(Take(message.ask_head(), check));
    case PeerMessage::kCosigned:
      return Message(Take(message.cosigned(), check));
    case PeerMessage::kKeptHead:
      return Message(Take(message.mutable_kept_head(), check));
    case PeerMessage::kAskStatement:
      return Message(Take(message.mutable_ask_statement(), check));
    case PeerMessage::kStatementReply:
      return Message(Take(message.mutable_statement_reply(), check));
    case PeerMessage::kBase:
      return Message(Take(message.base(), check));
    case PeerMessage::kFetchPart:
      return Message(Take(message.fetch_part(), check));
    case PeerMessage::kPart:
      return Message(Take(message.mutable_part(), check));
    default:
      return TakeLinkBody(message, check);
  }
}

}  // namespace

struct PeerDecoder::Impl {
  FrameArena arena;
  PeerEnvelope* envelope = nullptr;  // In the arena; null: there are no more messages.
  int next = 0;
  std::uint64_t last_id = 0;
};

PeerDecoder::PeerDecoder() : impl_(std::make_unique<Impl>()) {}
PeerDecoder::~PeerDecoder() = default;

Result<PeerHeader> PeerDecoder::Open(std::string_view frame) {
  Skip();
  auto* envelope = impl_->arena.Parse<PeerEnvelope>(frame);
  if (envelope == nullptr) {
    return Status::Usage("the bytes are no message between nodes of cairn");
  }
  if (envelope->version() != kWireVersion) {
    PeerHeader stranger;  // Its other fields may have another meaning.
    stranger.version = envelope->version();
    return stranger;
  }
  Result<PeerHeader> header = TakeHeader(*envelope);
  if (header.ok()) {
    impl_->envelope = envelope;
    impl_->next = 0;
  }
  return header;
}

std::size_t PeerDecoder::left() const {
  return impl_->envelope == nullptr
             ? 0
             : static_cast<std::size_t>(impl_->envelope->messages_size() - impl_->next);
}

std::uint64_t PeerDecoder::last_id() const { return impl_->last_id; }

void PeerDecoder::Skip() { impl_->envelope = nullptr; }

Result<PeerBody> PeerDecoder::Next() {
  CAIRN_CHECK(left() > 0, "a message that is taken is left");
  FieldCheck check;
  impl_->last_id = impl_->envelope->messages(impl_->next).id();
  PeerBody body = TakeBody(*impl_->envelope->mutable_messages(impl_->next++), check);
  if (!check.ok()) {
    return check.status();
  }
  return body;
}

}  // namespace cairn::net
