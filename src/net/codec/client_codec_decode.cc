#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "net/codec/client_codec.h"
#include "net/codec/shared_codec.h"
#include "proto/client.pb.h"

namespace cairn::net {
namespace {

constexpr int kMaxNotes = 16;
/// A cluster file has at most 1,000 clients, and a few other settings that admit clients.
constexpr std::size_t kMaxAccessRules = 1024;

using wire::CallEnvelope;
using wire::ReplyEnvelope;

template <typename Envelope>
Result<ClientHeader> TakeHeader(const Envelope& envelope) {
  ClientHeader header;
  header.version = envelope.version();
  if (header.version != kWireVersion) {
    return header;  // Its other fields may have another meaning.
  }
  FieldCheck check;
  check.Require(envelope.cluster_name().size() <= kMaxWireNameBytes,
                "its cluster's name is too long");
  header.cluster.genesis = CheckedHash(envelope.cluster(), check);
  header.cluster.formed = CheckedHashOrNone(envelope.formed(), check);
  if constexpr (std::is_same_v<Envelope, ReplyEnvelope>) {
    header.node = CheckedNodeNotNone(envelope.node(), check);
    header.members_at = CheckedSlot(envelope.members_at(), check);
  }
  if (!check.ok()) {
    return check.status();
  }
  header.cluster.name = envelope.cluster_name();
  return header;
}

// Decoding: one Take function for each message type that has fields.

api::ChainCall Take(const wire::ChainCall& from, FieldCheck& check) {
  // A client may ask for everything "to the end" by the greatest possible number.
  return {.first = CheckedSlot(from.first(), check), .last = from.last()};
}

api::FaultCall Take(const wire::FaultCall& from, FieldCheck& check) {
  const int kind = from.kind();
  check.Require(kind >= wire::FaultCall::FAIL_LINK && kind <= wire::FaultCall::REAL_SYNC,
                "it asks for a fault that this version does not know");
  const bool link = kind < wire::FaultCall::FAIL_PROCESS;
  api::FaultCall call;
  call.a = link ? CheckedNodeNotNone(from.a(), check) : CheckedNode(from.a(), check);
  call.b = link ? CheckedNodeNotNone(from.b(), check) : CheckedNode(from.b(), check);
  call.ms = from.ms();
  call.interception = from.interception();
  if (check.ok()) {
    call.kind = static_cast<api::FaultCall::Kind>(kind);
  }
  return call;
}

api::TraceCall Take(const wire::TraceCall& from, FieldCheck& check) {
  return {.kinds = from.kinds(),
          .life = from.life(),
          .after = CheckedSlot(from.after(), check),
          .within = from.within()};
}

api::ReceiptCall Take(wire::ReceiptCall* from, FieldCheck& check) {
  check.Require(from->header().empty() || from->header().size() == chain::kHeaderBytes,
                "it names a block by something that is no header");
  return {.slot = CheckedSlot(from->slot(), check),
          .index = from->index(),
          .key = from->key().empty() ? std::string() : CheckedKey(from->mutable_key(), check),
          .client = from->client(),
          .sequence = from->sequence(),
          .hash_only = from->hash_only(),
          .header = std::move(*from->mutable_header()),
          .revision = from->revision(),
          .with_outcome = from->with_outcome(),
          .after = CheckedSlot(from->after(), check)};
}

api::HeadCall Take(wire::HeadCall* from, FieldCheck& check) {
  api::HeadCall head{CheckedSlot(from->slot(), check), CheckedSlot(from->older(), check),
                     from->recover()};
  head.after = CheckedSlot(from->after(), check);
  if (from->has_entries() || from->has_changes()) {
    check.Require(head.older == 0 && !head.recover && from->has_entries() != from->has_changes(),
                  "it asks for entries and for something else");
    wire::EntriesQuery* entries =
        from->has_changes() ? from->mutable_changes() : from->mutable_entries();
    head.entries = {CheckedBound(entries->mutable_from(), check),
                    CheckedBound(entries->mutable_to(), check),
                    entries->revision(),
                    entries->hash_only(),
                    from->has_changes(),
                    entries->first(),
                    entries->offset()};
  }
  return head;
}

api::UsersCall Take(const wire::UsersCall& from, FieldCheck& check) {
  check.Require(from.user().size() <= kMaxKeyBytes && from.role().size() <= kMaxKeyBytes,
                "it names a user or role of more than 4 KiB");
  return {.user = from.has_user() ? std::optional(from.user()) : std::nullopt,
          .role = from.has_role() ? std::optional(from.role()) : std::nullopt};
}

api::BackupCall Take(const wire::BackupCall& from, FieldCheck& check) {
  check.Require(wire::BackupCall::Step_IsValid(from.step()),
                "it asks for what this version does not know");
  return {.step = static_cast<api::BackupCall::Step>(from.step()),
          .first = CheckedSlot(from.first(), check),
          .last = CheckedSlot(from.last(), check),
          .base = CheckedSlot(from.base(), check),
          .backup = from.backup()};
}

api::BackupPart Take(wire::BackupPart* from, FieldCheck& check) {
  return {.items = std::move(*from->mutable_items()),
          .base = CheckedSlot(from->base(), check),
          .digest = CheckedHashOrNone(from->digest(), check).value_or(Hash()),
          .index_bytes = from->index_bytes()};
}

api::RangeCall Take(wire::RangeCall* from, FieldCheck& check) {
  check.Require(from->view() >= 0 && from->view() <= static_cast<int>(api::View::kChanges),
                "it asks for what this version does not know");
  check.Require(from->wait_ms() <= api::kMaxWaitMs, "it wants to wait for too long");
  check.Require(from->transaction().size() <= kMaxValueBytes, "its transaction is too large");
  check.Require(
      from->transaction().empty() || from->view() == static_cast<int>(api::View::kPresent),
      "it has a transaction and does not read the present");
  return {.from = CheckedBound(from->mutable_from(), check),
          .to = CheckedBound(from->mutable_to(), check),
          .limit = from->limit(),
          .keys_only = from->keys_only(),
          .count_only = from->count_only(),
          .stale = from->stale(),
          .view = static_cast<api::View>(from->view()),
          .revision = from->revision(),
          .change_offset = from->place(),
          .wait_ms = from->wait_ms(),
          .is_continuation = from->goes_on(),
          .with_previous = from->with_previous(),
          .filter = {from->least_revision(), from->most_revision(), from->least_created(),
                     from->most_created()},
          .counts_rest = from->counts_rest(),
          .lease = from->lease(),
          .transaction = std::move(*from->mutable_transaction())};
}

Result<api::CallBody> TakeBody(wire::Call& call, FieldCheck& check) {
  switch (call.body_case()) {
    case wire::Call::kHello:
      return api::CallBody(api::Hello{});
    case wire::Call::kWrite:
      return api::CallBody(
          api::Write{CheckedRequest(call.mutable_write()->mutable_request(), check)});
    case wire::Call::kRead:
      return api::CallBody(api::Read{CheckedKey(call.mutable_read()->mutable_key(), check)});
    case wire::Call::kStaleRead:
      return api::CallBody(
          api::StaleRead{CheckedKey(call.mutable_stale_read()->mutable_key(), check)});
    case wire::Call::kLease:
      return api::CallBody(api::LeaseCall{call.lease().id(), call.lease().renew()});
    case wire::Call::kRange:
      return api::CallBody(Take(call.mutable_range(), check));
    case wire::Call::kManage:
      return api::CallBody(CheckedManage(call.manage(), check));
    case wire::Call::kUsers:
      return api::CallBody(Take(call.users(), check));
    case wire::Call::kReload:
      return api::CallBody(api::ReloadCall{});
    case wire::Call::kStatus:
      return api::CallBody(api::StatusCall{call.status().compare()});
    case wire::Call::kChain:
      return api::CallBody(Take(call.chain(), check));
    case wire::Call::kFault:
      return api::CallBody(Take(call.fault(), check));
    case wire::Call::kTrace:
      return api::CallBody(Take(call.trace(), check));
    case wire::Call::kHead:
      return api::CallBody(Take(call.mutable_head(), check));
    case wire::Call::kBackup:
      return api::CallBody(Take(call.backup(), check));
    case wire::Call::kReceipt:
      return api::CallBody(Take(call.mutable_receipt(), check));
    case wire::Call::BODY_NOT_SET:
      break;
  }
  return Status::Usage("it is of no verb that this version knows");
}

api::Welcome Take(wire::Welcome* from, FieldCheck& check) {
  check.Require(from->cluster_name().size() <= kMaxWireNameBytes, "its cluster's name is too long");
  return {.node = CheckedNodeNotNone(from->node(), check),
          .cluster_name = CheckedText(from->mutable_cluster_name(), check),
          .cluster = CheckedHash(from->cluster(), check),
          .decided = CheckedSlot(from->decided(), check),
          .leader = CheckedNode(from->leader(), check),
          .speaks = std::max(from->speaks(), kFirstVersion),
          .version = std::max(from->version(), kFirstVersion)};
}

void TakePruning(wire::StatusReport* from, FieldCheck& check, api::StatusReport* report) {
  api::ReplicaStatus& replica = report->replica;
  replica.policy = CheckedPolicy(from->policy(), check);
  replica.pending = CheckedSlot(from->pending(), check);
  replica.pending_bytes = from->pending_bytes();
  replica.agreed = CheckedSlot(from->agreed(), check);
  replica.base_bytes = from->base_bytes();
  replica.pruning_waits = CheckedText(from->mutable_pruning_waits(), check);
  replica.obstacle = CheckedText(from->mutable_obstacle(), check);
  report->disk = {.ledger = from->ledger_bytes(),
                  .state = from->state_bytes(),
                  .versions = from->versions_bytes(),
                  .history = from->history_bytes(),
                  .checkpoints = from->checkpoints_bytes(),
                  .total = from->disk_bytes(),
                  .live = from->live_bytes()};
  report->differed = CheckedSlot(from->differed(), check);
}

void TakeMembers(wire::StatusReport* from, FieldCheck& check, api::StatusReport* report) {
  check.Require(from->voters() <= kMaxNodes &&
                    std::cmp_less_equal(from->linked_size(), kMaxNodes) &&
                    std::cmp_less_equal(from->differences_size(), api::kMaxDifferences),
                "it says more of the members than a cluster can have");
  if (!check.ok()) {
    return;
  }
  if (!from->members().empty()) {
    std::optional<Members> table = DecodeMembers(from->members());
    check.Require(table.has_value(), "it names members in another form");
    report->members.table = std::move(table).value_or(Members{});
  }
  report->members.waits = CheckedText(from->mutable_change_waits(), check);
  for (const wire::PeerProgress& peer : from->linked()) {
    report->members.linked.push_back({.node = CheckedNodeNotNone(peer.node(), check),
                                      .incarnation = peer.incarnation(),
                                      .decided = CheckedSlot(peer.decided(), check),
                                      .speaks = std::max(peer.speaks(), kFirstVersion)});
  }
  report->replica.voters = from->voters();
  report->replica.removed = CheckedSlot(from->removed(), check);
  report->listens = CheckedAddress(from->listens(), check);
  for (std::string& difference : *from->mutable_differences()) {
    report->differences.push_back(CheckedText(&difference, check));
  }
}

api::CodedNotes TakeCodedNotes(std::string_view bytes, FieldCheck& check) {
  api::CodedNotes notes;
  Reader coded(bytes);
  while (coded.ok() && coded.left() > 0) {
    const auto code = static_cast<api::NoteCode>(coded.U8());
    std::string text(coded.String());
    notes[code] = CheckedText(&text, check);
  }
  check.Require(coded.AtEnd(), "its coded notes are malformed");
  return notes;
}

api::ComparisonStatus TakeComparison(const wire::ComparisonStatus& from) {
  return {from.requested(),   from.confirmed(),    from.age(),
          from.differences(), from.hashed_bytes(), from.is_disputed()};
}

api::StatusReport Take(wire::StatusReport* from, FieldCheck& check) {
  api::StatusReport report;
  api::ReplicaStatus& replica = report.replica;
  replica.node = CheckedNodeNotNone(from->node(), check);
  replica.role =
      api::FromName<api::NodeRole>(api::kNodeRoleNames, CheckedText(from->mutable_role(), check));
  replica.ballot = CheckedBallot(from->ballot(), check);
  replica.promised = CheckedBallot(from->promised(), check);
  replica.accepted = CheckedBallot(from->accepted(), check);
  replica.decided = CheckedSlot(from->decided(), check);
  replica.applied = CheckedSlot(from->applied(), check);
  replica.tip = CheckedSlot(from->tip(), check);
  replica.tip_hash = CheckedHash(from->tip_hash(), check);
  replica.leader = CheckedNode(from->leader(), check);
  replica.quorum = from->quorum();
  check.Require(from->heard() <= kMaxNodes && from->missing_size() <= static_cast<int>(kMaxNodes) &&
                    from->links_size() <= static_cast<int>(kMaxNodes),
                "it counts more nodes than a cluster can have");
  check.Require(from->notes_size() <= kMaxNotes, "it has too many notes");
  if (!check.ok()) {
    return report;
  }
  replica.heard = from->heard();
  for (const std::uint32_t node : from->missing()) {
    replica.missing.push_back(CheckedNodeNotNone(node, check));
  }
  replica.words = CheckedText(from->mutable_words(), check);
  report.incarnation = from->incarnation();
  for (wire::LinkStatus& link : *from->mutable_links()) {
    report.links.push_back({.peer = CheckedNodeNotNone(link.peer(), check),
                            .state = api::FromName<api::LinkState>(
                                api::kLinkStateNames, CheckedText(link.mutable_state(), check))});
  }
  report.dropped = from->dropped();
  replica.goal = CheckedSlot(from->goal(), check);
  replica.lost = CheckedSlot(from->lost(), check);
  replica.full = from->full();
  replica.base = CheckedSlot(from->base(), check);
  replica.installs = CheckedSlot(from->installs(), check);
  replica.parts = from->parts();
  replica.parts_here = from->parts_here();
  replica.lost_parts = from->lost_parts();
  TakePruning(from, check, &report);
  TakeMembers(from, check, &report);
  report.comparison = TakeComparison(from->comparison());
  replica.version = std::max(from->version(), kFirstVersion);
  replica.speaks = std::max(from->speaks(), kFirstVersion);
  replica.all_speak = from->all_speak();
  report.verified = CheckedSlot(from->verified(), check);
  report.sessions = from->sessions();
  report.longest_turn = from->longest_turn_us();
  for (std::string& note : *from->mutable_notes()) {
    report.notes.push_back(CheckedText(&note, check));
  }
  report.coded_notes = TakeCodedNotes(from->coded_notes(), check);
  report.formed = CheckedHashOrNone(from->formed(), check);
  if (from->backup_age() > 0) {
    report.backup_age = from->backup_age() - 1;
  }
  report.backup_slot = CheckedSlot(from->backup_slot(), check);
  report.clients = CheckedHashOrNone(from->clients(), check).value_or(Hash{});
  report.era = CheckedHashOrNone(from->era(), check).value_or(Hash{});
  report.cluster_key = CheckedText(from->mutable_cluster_key(), check);
  if (!from->signers().empty()) {
    const Result<SignerList> signers = DecodeSigners(from->signers());
    check.Require(signers.ok(), "it names signers in another form");
    report.signers = signers.ok() ? signers->signers : Signers{};
  }
  return report;
}

api::ChainPart Take(const wire::ChainPart& from, FieldCheck& check) {
  return {.blocks = CheckedBlocks(from.blocks(), check, true),
          .tip = CheckedSlot(from.tip(), check),
          .decided = CheckedSlot(from.decided(), check),
          .base = CheckedSlot(from.base(), check)};
}

api::TraceEvent Take(const wire::TraceEvent& from, FieldCheck& check) {
  check.Require(from.verb() <= static_cast<std::uint32_t>(api::TraceEventType::kLast) &&
                    from.refusal() <= static_cast<std::uint32_t>(api::Refusal::kLast),
                "it tells of an event that this version does not know");
  check.Require(from.detail().size() <= api::kMaxTraceDetailBytes, "an event is too large");
  api::TraceEvent event;
  if (!check.ok()) {
    return event;
  }
  event.time = from.time();
  event.type = static_cast<api::TraceEventType>(from.verb());
  event.to = CheckedNode(from.to(), check);
  event.from = CheckedNode(from.from(), check);
  event.ballot = CheckedBallot(from.ballot(), check);
  event.accepted = CheckedBallot(from.accepted(), check);
  event.first = CheckedSlot(
      event.type == api::TraceEventType::kSynced ? from.decided() : from.first(), check);
  event.slot = CheckedSlot(from.slot(), check);
  event.count = from.count();
  event.accepted_by = from.by();
  event.refusal = static_cast<api::Refusal>(from.refusal());
  event.link_cut = from.cut();
  event.detail = from.detail();
  return event;
}

api::TracePart Take(const wire::TracePart& from, FieldCheck& check) {
  check.Require(from.events_size() <= static_cast<int>(api::kMostTraceEvents),
                "it tells of too many events at once");
  check.Require(from.start().size() <= api::kMaxTraceDetailBytes, "an event is too large");
  api::TracePart part{.life = from.life(),
                      .last = CheckedSlot(from.last(), check),
                      .time = from.time(),
                      .gap = from.gap(),
                      .crash = from.crash(),
                      .crash_time = from.crash_time(),
                      .start = from.start()};
  for (int i = 0; check.ok() && i < from.events_size(); ++i) {
    part.events.push_back(Take(from.events(i), check));
  }
  return part;
}

std::vector<api::Entry> TakeEntries(std::string_view bytes, FieldCheck& check) {
  std::vector<api::Entry> entries;
  Reader reader(bytes);
  while (check.ok() && reader.ok() && !reader.AtEnd() && entries.size() < kMaxRangeEntries) {
    api::Entry& entry = entries.emplace_back();
    entry.key = reader.String();
    entry.value = reader.String();
    entry.slot = CheckedSlot(reader.U64(), check);
    entry.revision = reader.U64();
    entry.created = reader.U64();
    entry.version = reader.U64();
    entry.lease = reader.U64();
    entry.time = reader.U64();
    check.Require(entry.key.size() <= kMaxKeyBytes && entry.value.size() <= kMaxValueBytes,
                  "it has an entry that no state can hold");
  }
  check.Require(reader.ok() && reader.AtEnd(), "its entries do not add up");
  return entries;
}

api::RangePart Take(wire::RangePart* from, FieldCheck& check) {
  api::RangePart part{.entries = TakeEntries(from->entries(), check),
                      .count = from->count(),
                      .next = CheckedBound(from->mutable_next(), check),
                      .slot = CheckedSlot(from->slot(), check),
                      .revision = from->revision(),
                      .change_offset = from->place(),
                      .compacted = from->compacted(),
                      .previous = TakeEntries(from->previous(), check)};
  Reader authors(from->authors());
  for (api::Entry& entry : part.entries) {
    if (authors.left() > 0) {
      std::ranges::copy(authors.Raw(entry.author.bytes.size()), entry.author.bytes.begin());
    }
  }
  check.Require(
      authors.AtEnd() && (part.previous.empty() || part.previous.size() == part.entries.size()),
      "its entries do not add up");
  return part;
}

api::FaultDone Take(wire::FaultDone* from, FieldCheck& check) {
  api::FaultDone done{CheckedText(from->mutable_words(), check)};
  Reader access(from->access());
  while (access.ok() && access.left() > 0 && done.access.size() < kMaxAccessRules) {
    const std::string_view name = access.String();
    done.access.emplace(name, access.Digest());
  }
  check.Require(access.AtEnd(), "its access rules are malformed or too many");
  done.calls = std::move(*from->mutable_calls());
  return done;
}

api::ReplyBody TakeBody(wire::Reply& reply, FieldCheck& check) {
  switch (reply.body_case()) {
    case wire::Reply::kWelcome:
      return Take(reply.mutable_welcome(), check);
    case wire::Reply::kAnswer:
      return CheckedAnswer(reply.mutable_answer(), check);
    case wire::Reply::kStatus:
      return Take(reply.mutable_status(), check);
    case wire::Reply::kChain:
      return Take(reply.chain(), check);
    case wire::Reply::kRange:
      return Take(reply.mutable_range(), check);
    case wire::Reply::kFault:
      return Take(reply.mutable_fault(), check);
    case wire::Reply::kTrace:
      return Take(reply.trace(), check);
    case wire::Reply::kBackup:
      return Take(reply.mutable_backup(), check);
    case wire::Reply::kProof:
      return api::ProofFile{std::move(*reply.mutable_proof()->mutable_text())};
    case wire::Reply::BODY_NOT_SET:
      break;
  }
  check.Fail("it is of no verb that this version knows");
  return api::FaultDone{};
}

// The number of messages of a frame that are still to be returned.
std::size_t Left(int all, int taken) { return static_cast<std::size_t>(all - taken); }

}  // namespace

struct CallDecoder::Impl {
  FrameArena arena;
  CallEnvelope* envelope = nullptr;  // In the arena; null: there are no more calls.
  int next = 0;
};

CallDecoder::CallDecoder() : impl_(std::make_unique<Impl>()) {}
CallDecoder::~CallDecoder() = default;

Result<ClientHeader> CallDecoder::Open(std::string_view frame) {
  impl_->envelope = nullptr;
  auto* envelope = impl_->arena.Parse<CallEnvelope>(frame);
  if (envelope == nullptr) {
    return Status::Usage("the bytes are no call of a cairn client");
  }
  Result<ClientHeader> header = TakeHeader(*envelope);
  if (header.ok()) {
    impl_->envelope = envelope;
    impl_->next = 0;
  }
  return header;
}

std::size_t CallDecoder::left() const {
  return impl_->envelope == nullptr ? 0 : Left(impl_->envelope->calls_size(), impl_->next);
}

ReceivedCall CallDecoder::Next() {
  CAIRN_CHECK(left() > 0, "a call that is taken is left");
  wire::Call& call = *impl_->envelope->mutable_calls(impl_->next++);
  FieldCheck check;
  ReceivedCall received{.id = call.id(), .body = TakeBody(call, check)};
  if (!check.ok()) {
    received.body = check.status();
  }
  return received;
}

struct ReplyDecoder::Impl {
  FrameArena arena;
  ReplyEnvelope* envelope = nullptr;  // In the arena; null: there are no more replies.
  int next = 0;
  ClientHeader header;
};

ReplyDecoder::ReplyDecoder() : impl_(std::make_unique<Impl>()) {}
ReplyDecoder::~ReplyDecoder() = default;

Status ReplyDecoder::Open(std::string_view frame) {
  impl_->envelope = nullptr;
  auto* envelope = impl_->arena.Parse<ReplyEnvelope>(frame);
  if (envelope == nullptr) {
    return Status::Usage("the bytes are no reply of a cairn node");
  }
  Result<ClientHeader> header = TakeHeader(*envelope);
  if (!header.ok()) {
    return header.status();
  }
  if (header->version != kWireVersion) {
    return Status::Usage("the node speaks protocol version " + std::to_string(header->version) +
                         ", this client version " + std::to_string(kWireVersion) +
                         ": use the same version of cairn on both sides");
  }
  impl_->envelope = envelope;
  impl_->next = 0;
  impl_->header = std::move(header).value();
  return Status::Ok();
}

std::size_t ReplyDecoder::left() const {
  return impl_->envelope == nullptr ? 0 : Left(impl_->envelope->replies_size(), impl_->next);
}

Result<api::ClientReply> ReplyDecoder::Next() {
  CAIRN_CHECK(left() > 0, "a reply that is taken is left");
  wire::Reply& from = *impl_->envelope->mutable_replies(impl_->next++);
  FieldCheck check;
  api::ReplyBody body = TakeBody(from, check);
  if (!check.ok()) {
    return check.status();
  }
  return api::ClientReply{.id = from.id(),
                          .body = std::move(body),
                          .node = impl_->header.node,
                          .formed = impl_->header.cluster.formed,
                          .genesis = impl_->header.cluster.genesis,
                          .members_at = impl_->header.members_at};
}

}  // namespace cairn::net
