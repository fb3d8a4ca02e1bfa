#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "net/codec/client_codec.h"
#include "net/codec/shared_codec.h"
#include "proto/client.pb.h"

namespace cairn::net {
namespace {

using wire::CallEnvelope;
using wire::ReplyEnvelope;

template <typename Envelope>
Envelope WithHeader(const ClientHeader& header) {
  Envelope envelope;
  envelope.set_version(header.version);
  envelope.set_cluster(ToBytes(header.cluster.genesis));
  envelope.set_cluster_name(header.cluster.name);
  if (header.cluster.formed) {
    envelope.set_formed(ToBytes(*header.cluster.formed));
  }
  if constexpr (std::is_same_v<Envelope, ReplyEnvelope>) {
    envelope.set_node(header.node);
    envelope.set_members_at(header.members_at);
  }
  return envelope;
}

// Encoding: one Put function for each message type.

void Put(const api::Hello& /*from*/, wire::Call& call) { call.mutable_hello(); }
void Put(const api::Write& from, wire::Call& call) {
  Fill(from.request, call.mutable_write()->mutable_request());
}
void Put(const api::Read& from, wire::Call& call) { call.mutable_read()->set_key(from.key); }
void Put(const api::StaleRead& from, wire::Call& call) {
  call.mutable_stale_read()->set_key(from.key);
}
void Put(const api::RangeCall& from, wire::Call& call) {
  wire::RangeCall* to = call.mutable_range();
  to->set_from(from.from);
  to->set_to(from.to);
  to->set_limit(from.limit);
  to->set_keys_only(from.keys_only);
  to->set_count_only(from.count_only);
  to->set_stale(from.stale);
  to->set_view(static_cast<wire::RangeCall::View>(from.view));
  to->set_revision(from.revision);
  to->set_place(from.change_offset);
  to->set_wait_ms(from.wait_ms);
  to->set_goes_on(from.is_continuation);
  to->set_with_previous(from.with_previous);
  to->set_least_revision(from.filter.min_revision);
  to->set_most_revision(from.filter.max_revision);
  to->set_least_created(from.filter.min_created);
  to->set_most_created(from.filter.max_created);
  to->set_counts_rest(from.counts_rest);
  to->set_lease(from.lease);
  to->set_transaction(from.transaction);
}
void Put(const api::LeaseCall& from, wire::Call& call) {
  call.mutable_lease()->set_id(from.id);
  call.mutable_lease()->set_renew(from.renew);
}
void Put(const api::StatusCall& from, wire::Call& call) {
  call.mutable_status()->set_compare(from.compare);
}
void Put(const api::ManageCall& from, wire::Call& call) { Fill(from, call.mutable_manage()); }
void Put(const api::ReloadCall& /*from*/, wire::Call& call) { call.mutable_reload(); }
void Put(const api::UsersCall& from, wire::Call& call) {
  wire::UsersCall* to = call.mutable_users();
  if (from.user) {
    to->set_user(*from.user);
  }
  if (from.role) {
    to->set_role(*from.role);
  }
}
void Put(const api::ChainCall& from, wire::Call& call) {
  wire::ChainCall* to = call.mutable_chain();
  to->set_first(from.first);
  to->set_last(from.last);
}
void Put(const api::FaultCall& from, wire::Call& call) {
  wire::FaultCall* to = call.mutable_fault();
  to->set_kind(static_cast<wire::FaultCall::Kind>(from.kind));
  to->set_a(from.a);
  to->set_b(from.b);
  to->set_ms(from.ms);
  to->set_interception(from.interception);
}

void Put(const api::TraceCall& from, wire::Call& call) {
  wire::TraceCall* to = call.mutable_trace();
  to->set_kinds(from.kinds);
  to->set_life(from.life);
  to->set_after(from.after);
  to->set_within(from.within);
}

void Put(const api::HeadCall& from, wire::Call& call) {
  call.mutable_head()->set_slot(from.slot);
  call.mutable_head()->set_older(from.older);
  call.mutable_head()->set_recover(from.recover);
  call.mutable_head()->set_after(from.after);
  if (from.entries) {
    wire::EntriesQuery* to = from.entries->of_changes ? call.mutable_head()->mutable_changes()
                                                      : call.mutable_head()->mutable_entries();
    to->set_from(from.entries->from);
    to->set_to(from.entries->to);
    to->set_revision(from.entries->revision);
    to->set_hash_only(from.entries->hash_only);
    to->set_first(from.entries->first);
    to->set_offset(from.entries->offset);
  }
}

void Put(const api::ReceiptCall& from, wire::Call& call) {
  wire::ReceiptCall* to = call.mutable_receipt();
  to->set_slot(from.slot);
  to->set_index(from.index);
  to->set_key(from.key);
  to->set_client(from.client);
  to->set_sequence(from.sequence);
  to->set_hash_only(from.hash_only);
  to->set_header(from.header);
  to->set_revision(from.revision);
  to->set_with_outcome(from.with_outcome);
  to->set_after(from.after);
}

void Put(const api::BackupCall& from, wire::Call& call) {
  wire::BackupCall* to = call.mutable_backup();
  to->set_step(static_cast<wire::BackupCall::Step>(from.step));
  to->set_first(from.first);
  to->set_last(from.last);
  to->set_base(from.base);
  to->set_backup(from.backup);
}

void Put(const api::Welcome& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  wire::Welcome* to = reply.mutable_welcome();
  to->set_node(from.node);
  to->set_cluster_name(from.cluster_name);
  to->set_cluster(ToBytes(from.cluster));
  to->set_decided(from.decided);
  to->set_leader(from.leader);
  to->set_speaks(from.speaks);
  to->set_version(from.version);
}

void Put(const api::Answer& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  Fill(from, reply.mutable_answer());
}

void FillPruning(const api::StatusReport& from, wire::StatusReport* to) {
  const api::ReplicaStatus& replica = from.replica;
  if (replica.policy != RetentionPolicy{}) {
    Fill(replica.policy, to->mutable_policy());
  }
  to->set_pending(replica.pending);
  to->set_pending_bytes(replica.pending_bytes);
  to->set_agreed(replica.agreed);
  to->set_base_bytes(replica.base_bytes);
  to->set_pruning_waits(replica.pruning_waits);
  to->set_obstacle(replica.obstacle);
  to->set_ledger_bytes(from.disk.ledger);
  to->set_state_bytes(from.disk.state);
  to->set_versions_bytes(from.disk.versions);
  to->set_history_bytes(from.disk.history);
  to->set_checkpoints_bytes(from.disk.checkpoints);
  to->set_disk_bytes(from.disk.total);
  to->set_live_bytes(from.disk.live);
  to->set_differed(from.differed);
}

void FillMembers(const api::StatusReport& from, wire::StatusReport* to) {
  if (!from.members.table.entries.empty()) {
    to->set_members(EncodeMembers(from.members.table));
  }
  to->set_change_waits(from.members.waits);
  for (const api::PeerProgress& peer : from.members.linked) {
    wire::PeerProgress* added = to->add_linked();
    added->set_node(peer.node);
    added->set_incarnation(peer.incarnation);
    added->set_decided(peer.decided);
    added->set_speaks(peer.speaks);
  }
  to->set_voters(static_cast<std::uint32_t>(from.replica.voters));
  to->set_removed(from.replica.removed);
  if (from.listens != MemberAddress{}) {
    Fill(from.listens, to->mutable_listens());
  }
  for (const std::string& difference : from.differences) {
    to->add_differences(difference);
  }
}

void FillComparison(const api::ComparisonStatus& from, wire::ComparisonStatus* to) {
  to->set_requested(from.requested);
  to->set_confirmed(from.confirmed);
  to->set_age(from.age);
  to->set_differences(from.differences);
  to->set_hashed_bytes(from.hashed_bytes);
  to->set_is_disputed(from.is_disputed);
}

void Put(const api::StatusReport& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  wire::StatusReport* to = reply.mutable_status();
  const api::ReplicaStatus& replica = from.replica;
  to->set_node(replica.node);
  to->set_role(api::NameOf(replica.role));
  Fill(replica.ballot, to->mutable_ballot());
  Fill(replica.promised, to->mutable_promised());
  Fill(replica.accepted, to->mutable_accepted());
  to->set_decided(replica.decided);
  to->set_applied(replica.applied);
  to->set_tip(replica.tip);
  to->set_tip_hash(ToBytes(replica.tip_hash));
  to->set_leader(replica.leader);
  to->set_quorum(replica.quorum);
  to->set_heard(static_cast<std::uint32_t>(replica.heard));
  for (const NodeId node : replica.missing) {
    to->add_missing(node);
  }
  to->set_words(replica.words);
  to->set_incarnation(from.incarnation);
  for (const api::LinkStatus& link : from.links) {
    wire::LinkStatus* added = to->add_links();
    added->set_peer(link.peer);
    added->set_state(api::NameOf(link.state));
  }
  to->set_dropped(from.dropped);
  to->set_goal(replica.goal);
  to->set_lost(replica.lost);
  to->set_full(replica.full);
  to->set_base(replica.base);
  to->set_installs(replica.installs);
  to->set_parts(replica.parts);
  to->set_parts_here(replica.parts_here);
  to->set_lost_parts(replica.lost_parts);
  FillPruning(from, to);
  FillMembers(from, to);
  FillComparison(from.comparison, to->mutable_comparison());
  to->set_version(replica.version);
  to->set_speaks(replica.speaks);
  to->set_all_speak(replica.all_speak);
  to->set_verified(from.verified);
  to->set_sessions(from.sessions);
  to->set_longest_turn_us(from.longest_turn);
  for (const std::string& note : from.notes) {
    to->add_notes(note);
  }
  // All codes share one field, because released clients limit the number of fields in a message.
  if (!from.notes.empty() || !from.coded_notes.empty()) {
    Writer coded;
    for (const auto& [code, text] : from.coded_notes) {
      coded.U8(static_cast<std::uint8_t>(code)).String(text);
    }
    to->set_coded_notes(coded.Take());
  }
  if (from.formed) {
    to->set_formed(ToBytes(*from.formed));
  }
  to->set_backup_age(from.backup_age ? *from.backup_age + 1 : 0);
  to->set_backup_slot(from.backup_slot);
  if (!from.clients.IsZero()) {
    to->set_clients(ToBytes(from.clients));
  }
  if (!from.era.IsZero()) {
    to->set_era(ToBytes(from.era));
  }
  to->set_cluster_key(from.cluster_key);
  if (!from.signers.empty()) {
    to->set_signers(EncodeSigners(0, from.signers));
  }
}

void Put(const api::ChainPart& from, wire::Reply& reply, BlockLoan& loan) {
  wire::ChainPart* to = reply.mutable_chain();
  loan.Lend(from.blocks, to->mutable_blocks());
  to->set_tip(from.tip);
  to->set_decided(from.decided);
  to->set_base(from.base);
}

std::string EntryBytes(const std::vector<api::Entry>& entries) {
  Writer bytes;
  for (const api::Entry& entry : entries) {
    bytes.String(entry.key).String(entry.value).U64(entry.slot).U64(entry.revision);
    bytes.U64(entry.created).U64(entry.version).U64(entry.lease).U64(entry.time);
  }
  return bytes.Take();
}

void Put(const api::RangePart& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  wire::RangePart* to = reply.mutable_range();
  if (std::ranges::any_of(from.entries, [](const auto& entry) { return !entry.author.IsNone(); })) {
    for (const api::Entry& entry : from.entries) {
      to->mutable_authors()->append(entry.author.bytes.begin(), entry.author.bytes.end());
    }
  }
  to->set_entries(EntryBytes(from.entries));
  to->set_previous(EntryBytes(from.previous));
  to->set_count(from.count);
  to->set_next(from.next);
  to->set_slot(from.slot);
  to->set_revision(from.revision);
  to->set_place(from.change_offset);
  to->set_compacted(from.compacted);
}

void Put(const api::FaultDone& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  reply.mutable_fault()->set_words(from.words);
  Writer access;
  for (const auto& [name, digest] : from.access) {
    access.String(name).Digest(digest);
  }
  reply.mutable_fault()->set_access(access.Take());
  reply.mutable_fault()->set_calls(from.calls);
}

void Put(const api::ProofFile& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  reply.mutable_proof()->set_text(from.text);
}

void Put(const api::BackupPart& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  wire::BackupPart* to = reply.mutable_backup();
  to->set_items(from.items);
  if (from.base > 0) {
    to->set_base(from.base);
    to->set_digest(ToBytes(from.digest));
    to->set_index_bytes(from.index_bytes);
  }
}

void Put(const api::TracePart& from, wire::Reply& reply, BlockLoan& /*loan*/) {
  wire::TracePart* to = reply.mutable_trace();
  to->set_life(from.life);
  to->set_last(from.last);
  to->set_time(from.time);
  to->set_gap(from.gap);
  to->set_crash(from.crash);
  to->set_crash_time(from.crash_time);
  to->set_start(from.start);
  for (const api::TraceEvent& event : from.events) {
    wire::TraceEvent* added = to->add_events();
    added->set_time(event.time);
    added->set_verb(static_cast<std::uint32_t>(event.type));
    added->set_to(event.to);
    added->set_from(event.from);
    Fill(event.ballot, added->mutable_ballot());
    Fill(event.accepted, added->mutable_accepted());
    // Released clients would take a sync's `first` for the start of a range.
    event.type == api::TraceEventType::kSynced ? added->set_decided(event.first)
                                               : added->set_first(event.first);
    added->set_slot(event.slot);
    added->set_count(event.count);
    added->set_by(event.accepted_by);
    added->set_refusal(static_cast<std::uint32_t>(event.refusal));
    added->set_cut(event.link_cut);
    added->set_detail(event.detail);
  }
}

}  // namespace

CallBatch::CallBatch(const ClientHeader& header)
    : batch_(std::make_unique<Batch>(WithHeader<CallEnvelope>(header), kMaxCallFrameBytes)) {}
CallBatch::~CallBatch() = default;
CallBatch::CallBatch(CallBatch&&) noexcept = default;
CallBatch& CallBatch::operator=(CallBatch&&) noexcept = default;

bool CallBatch::Fits(const api::CallBody& body) const {
  return batch_->Fits(std::visit([](const auto& verb) { return LoadOf(verb); }, body));
}

Status CallBatch::Add(std::uint64_t id, const api::CallBody& body) {
  wire::Call call;
  call.set_id(id);
  std::visit([&](const auto& verb) { Put(verb, call); }, body);
  return batch_->Add(call);
}

Status CallBatch::Write(const Allocate& allocate) { return batch_->Write(allocate); }
std::size_t CallBatch::size() const { return batch_->size(); }

ReplyBatch::ReplyBatch(const ClientHeader& header)
    : batch_(std::make_unique<Batch>(WithHeader<ReplyEnvelope>(header), kMaxReplyFrameBytes)) {}
ReplyBatch::~ReplyBatch() = default;
ReplyBatch::ReplyBatch(ReplyBatch&&) noexcept = default;
ReplyBatch& ReplyBatch::operator=(ReplyBatch&&) noexcept = default;

bool ReplyBatch::Fits(const api::ReplyBody& body) const {
  return batch_->Fits(std::visit([](const auto& verb) { return LoadOf(verb); }, body));
}

Status ReplyBatch::Add(std::uint64_t id, const api::ReplyBody& body) {
  wire::Reply reply;
  BlockLoan loan;
  reply.set_id(id);
  std::visit([&](const auto& verb) { Put(verb, reply, loan); }, body);
  return batch_->Add(reply);
}

Status ReplyBatch::WriteWith(std::uint64_t id, const api::Answer& answer,
                             const Allocate& allocate) {
  wire::Reply reply;
  reply.set_id(id);
  Fill(answer, reply.mutable_answer());
  return batch_->Write(allocate, &reply);
}

Status ReplyBatch::Write(const Allocate& allocate) { return batch_->Write(allocate); }
std::size_t ReplyBatch::size() const { return batch_->size(); }

}  // namespace cairn::net
