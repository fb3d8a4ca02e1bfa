#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "net/codec/shared_codec.h"
#include "net/peers/peer_codec.h"
#include "proto/peer.pb.h"

namespace cairn::net {
namespace {

using wire::PeerEnvelope;
using wire::PeerMessage;

void FillStamp(const replica::Stamp& from, wire::Stamp* to) {
  to->set_life(from.run_id);
  to->set_commits(from.commits);
  to->set_began(from.commits_at_start);
}

void FillSeen(const replica::SeenStamp& from, wire::Seen* to) {
  to->set_incarnation(from.incarnation);
  to->set_accused(from.suspect_run_id);
  to->set_life(from.run_id);
  to->set_commits(from.commits);
}

void FillDigests(const paxos::StateDigests& from, wire::StateDigests* to) {
  const auto fill = [](const paxos::BlockDigest& digest, wire::BlockDigest* field) {
    field->set_block(digest.block);
    field->set_value(digest.value);
  };
  fill(from.outcomes, to->mutable_outcomes());
  fill(from.previous_outcomes, to->mutable_previous_outcomes());
  fill(from.state, to->mutable_state());
  to->set_is_hashing(from.is_hashing);
  to->set_wants_round(from.wants_round);
  to->set_round(from.round);
  to->set_round_slot(from.round_slot);
  to->set_is_rebuilt(from.is_rebuilt);
  to->set_contests(from.contests);
}

// Encoding: one Put function for each message type.

void Put(const paxos::Heartbeat& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Heartbeat* to = message.mutable_heartbeat();
  Fill(from.promised, to->mutable_promised());
  to->set_leading(from.leading);
  to->set_satisfied(from.satisfied);
  to->set_heard(from.heard);
  Fill(from.accepted, to->mutable_accepted());
  to->set_tip(from.tip);
  to->set_decided(from.decided);
  to->set_full(from.full);
  to->set_sent(from.sent);
  to->set_echo(from.echo);
  to->set_held(from.held);
  to->set_behind_blocks(from.behind_blocks);
  if (from.signer_key != SignerKey{}) {
    to->set_key(ToBytes(Hash{from.signer_key.bytes}));
  }
  to->set_watched(from.watched);
  to->set_leaving(from.leaving);
  to->set_forked(from.forked);
  to->set_speaks(from.speaks);
  to->set_version(from.version);
  to->set_base(from.base);
  to->set_checkpoint(from.checkpoint);
  if (!from.digest.IsZero()) {
    to->set_digest(ToBytes(from.digest));
  }
  to->set_taking(from.taking);
  to->set_reserve(from.reserve);
  to->set_kept(from.kept);
  to->set_wall(from.wall);
  to->set_lacks_cluster_key(from.lacks_cluster_key);
  to->set_applied(from.applied);
  to->set_tests_links(true);  // Without it, a node of 0.7.0 does not test the link.
  to->set_stuck(from.stuck);
  to->set_wanted_test(from.wanted_test);
  to->set_was_stuck(from.was_stuck);
  if (from.is_test) {
    to->mutable_padding()->resize(kLargeMessageBytes);
  }
  if (from.digests != paxos::StateDigests{}) {
    FillDigests(from.digests, to->mutable_digests());
  }
}

void Put(const paxos::Prepare& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Prepare* to = message.mutable_prepare();
  Fill(from.ballot, to->mutable_ballot());
  to->set_decided(from.decided);
  Fill(from.accepted, to->mutable_accepted());
  to->set_tip(from.tip);
  to->set_tip_hash(ToBytes(from.tip_hash));
}

void Put(const paxos::Promise& from, PeerMessage& message, BlockLoan& loan) {
  wire::Promise* to = message.mutable_promise();
  Fill(from.ballot, to->mutable_ballot());
  Fill(from.accepted, to->mutable_accepted());
  to->set_tip(from.tip);
  to->set_decided(from.decided);
  loan.Lend(from.blocks, to->mutable_blocks());
  to->set_tip_hash(ToBytes(from.tip_hash));
  to->set_base(from.base);
}

void Put(const paxos::Refuse& from, PeerMessage& message, BlockLoan& /*loan*/) {
  Fill(from.promised, message.mutable_refuse()->mutable_promised());
}

void Put(const paxos::AcceptSync& from, PeerMessage& message, BlockLoan& loan) {
  wire::AcceptSync* to = message.mutable_accept_sync();
  Fill(from.ballot, to->mutable_ballot());
  to->set_decided(from.decided);
  to->set_tip(from.tip);
  to->set_tip_hash(ToBytes(from.tip_hash));
  loan.Lend(from.blocks, to->mutable_blocks());
}

void Put(const paxos::Accept& from, PeerMessage& message, BlockLoan& loan) {
  CAIRN_CHECK(from.block != nullptr, "an Accept carries a block");
  wire::Accept* to = message.mutable_accept();
  Fill(from.ballot, to->mutable_ballot());
  to->set_decided(from.decided);
  loan.Lend({&from.block, 1}, to->mutable_blocks());
}

void Put(const paxos::Accepted& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Accepted* to = message.mutable_accepted();
  Fill(from.ballot, to->mutable_ballot());
  to->set_tip(from.tip);
}

void Put(const paxos::Behind& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Behind* to = message.mutable_behind();
  Fill(from.ballot, to->mutable_ballot());
  Fill(from.accepted, to->mutable_accepted());
  to->set_matched(from.matched);
  to->set_decided(from.decided);
}

void Put(const paxos::Fetch& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Fetch* to = message.mutable_fetch();
  to->set_from(from.from);
  to->set_last(from.last);
  to->set_by_hash(from.by_hash);
}

void Put(const paxos::Blocks& from, PeerMessage& message, BlockLoan& loan) {
  wire::Blocks* to = message.mutable_blocks();
  to->set_decided(from.decided);
  loan.Lend(from.blocks, to->mutable_blocks());
  to->set_by_hash(from.by_hash);
}

void Put(const paxos::Probe& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Probe* to = message.mutable_probe();
  Fill(from.ballot, to->mutable_ballot());
  to->set_number(from.number);
  to->mutable_renewed()->Add(from.renewed.begin(), from.renewed.end());
}

void Put(const paxos::ProbeAck& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::ProbeAck* to = message.mutable_probe_ack();
  Fill(from.ballot, to->mutable_ballot());
  to->set_durable_tip(from.durable_tip);
  to->set_number(from.number);
}

void Put(const paxos::TakeOver& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::TakeOver* to = message.mutable_take_over();
  Fill(from.ballot, to->mutable_ballot());
  to->set_tip(from.tip);
}

void Put(const replica::AskAges& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::AskAges* to = message.mutable_ask_ages();
  Fill(from.ballot, to->mutable_ballot());
  to->set_number(from.number);
  to->set_from(from.from);
}

void Put(const replica::TellAges& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::TellAges* to = message.mutable_tell_ages();
  Fill(from.ballot, to->mutable_ballot());
  to->set_number(from.number);
  Fill(from.covers, to->mutable_covers());
  Fill(from.vouched, to->mutable_vouched());
  for (const replica::LeaseAge& lease : from.page.ages) {
    to->add_ids(lease.id);
    to->add_granted(lease.granted);
    to->add_ages(lease.age);
  }
  to->set_next(from.page.next);
}

void Put(const replica::ForwardWrite& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::ForwardWrite* to = message.mutable_forward_write();
  to->set_token(from.token);
  Fill(from.request, to->mutable_request());
  to->set_checked_at(from.checked_at);
}

void Put(const replica::ForwardRead& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::ForwardRead* to = message.mutable_forward_read();
  to->set_token(from.token);
  to->set_key(from.key);
  to->set_checked_at(from.checked_at);
  if (from.lease) {
    to->mutable_lease()->set_id(from.lease->id);
    to->mutable_lease()->set_renew(from.lease->renew);
    to->mutable_lease()->set_owner(ToBytes(from.lease->owner));
  }
  to->set_author(ToBytes(from.author));
  if (from.manage) {
    Fill(*from.manage, to->mutable_manage());
  }
  if (!from.promised.IsNone()) {
    Fill(from.promised, to->mutable_promised());
  }
}

void Put(const replica::ForwardAnswer& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::ForwardAnswer* to = message.mutable_forward_answer();
  to->set_token(from.token);
  Fill(from.answer, to->mutable_answer());
}

void Put(const replica::AskMemory& from, PeerMessage& message, BlockLoan& /*loan*/) {
  message.mutable_ask_memory()->set_number(from.number);
}

void Put(const replica::TellMemory& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::TellMemory* to = message.mutable_tell_memory();
  to->set_number(from.number);
  if (from.seen.incarnation != 0) {
    FillSeen(from.seen, to->mutable_seen());
  }
}

void Put(const replica::AskHead& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::AskHead* to = message.mutable_ask_head();
  to->set_size(from.size);
  to->set_kept(from.kept);
}

void Put(const replica::Cosigned& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Cosigned* to = message.mutable_cosigned();
  to->set_size(from.size);
  to->set_root(ToBytes(from.root));
  to->set_seconds(from.cosignature.seconds);
  to->set_signature(std::string(ViewOf(from.cosignature.signature)));
}

void Put(const replica::KeptHead& from, PeerMessage& message, BlockLoan& /*loan*/) {
  message.mutable_kept_head()->set_note(from.note);
}

void Put(const replica::AskStatement& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::AskStatement* to = message.mutable_ask_statement();
  const chain::Question& question = from.question;
  to->set_id(from.id);
  to->set_is_disputed(from.is_disputed);
  to->set_size(from.size);
  to->set_root(ToBytes(from.root));
  to->set_of_entries(question.kind == chain::Question::Kind::kEntries);
  to->set_slot(question.slot);
  to->set_index(question.index);
  to->set_from(question.from);
  to->set_to(question.to);
  to->set_revision(question.revision);
  to->set_hash_only(question.hash_only);
  to->set_begin_revision(question.begin.revision);
  to->set_begin_offset(question.begin.offset);
}

void Put(const replica::StatementReply& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::StatementReply* to = message.mutable_statement_reply();
  to->set_id(from.id);
  to->set_digest(ToBytes(from.digest));
  to->set_signature(std::string(ViewOf(from.signature)));
  to->set_refusal(from.refusal);
}

void Put(const replica::Base& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Base* to = message.mutable_base();
  to->set_slot(from.slot);
  to->set_hash(ToBytes(from.hash));
  to->set_digest(ToBytes(from.digest));
  to->set_version(from.version);
}

void Put(const replica::FetchPart& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::FetchPart* to = message.mutable_fetch_part();
  to->set_slot(from.slot);
  to->set_digest(ToBytes(from.digest));
  to->set_of_index(from.of_index);
  to->set_at(from.at);
}

void Put(const replica::Part& from, PeerMessage& message, BlockLoan& /*loan*/) {
  wire::Part* to = message.mutable_part();
  to->set_slot(from.slot);
  to->set_of_index(from.of_index);
  to->set_at(from.at);
  to->set_index_bytes(from.index_bytes);
  to->set_bytes(from.bytes);
}

void FillHeader(const PeerHeader& header, PeerEnvelope& envelope) {
  envelope.set_version(header.version);
  envelope.set_cluster(ToBytes(header.cluster.genesis));
  envelope.set_cluster_name(header.cluster.name);
  if (header.cluster.formed) {
    envelope.set_formed(ToBytes(*header.cluster.formed));
  }
  if (!header.era.IsZero()) {
    envelope.set_era(ToBytes(header.era));
  }
  envelope.set_from(header.from);
  envelope.set_to(header.to);
  envelope.set_incarnation(header.incarnation);
  FillStamp(header.stamp, envelope.mutable_stamp());
  if (header.seen.incarnation != 0) {
    FillSeen(header.seen, envelope.mutable_seen());
  }
}

}  // namespace

struct PeerEncoder::Impl {
  /// Writes a frame of one message, which `fill` sets.
  template <typename Fill>
  Status EncodeOne(const PeerHeader& header, const Allocate& allocate, const Fill& fill) {
    auto* envelope = arena.New<PeerEnvelope>();
    FillHeader(header, *envelope);
    fill(*envelope->add_messages());
    return WriteTo(*envelope, kMaxPeerFrameBytes, allocate);
  }

  FrameArena arena;
};

PeerEncoder::PeerEncoder() : impl_(std::make_unique<Impl>()) {}
PeerEncoder::~PeerEncoder() = default;

Result<std::size_t> PeerEncoder::Encode(const PeerHeader& header,
                                        std::span<const replica::Message* const> messages,
                                        const Allocate& allocate,
                                        std::span<const std::uint64_t> ids) {
  CAIRN_CHECK(!messages.empty(), "a frame has a message");
  auto* envelope = impl_->arena.New<PeerEnvelope>();
  BlockLoan loan;
  FillHeader(header, *envelope);
  std::size_t taken = 0;
  std::size_t load = 0;
  while (taken < messages.size() && taken < kMaxBatch) {
    load += std::visit([](const auto& body) { return LoadOf(body); }, *messages[taken]);
    if (taken > 0 && load > kBatchBytes) {
      break;
    }
    PeerMessage* message = envelope->add_messages();
    message->set_id(ids.empty() ? 0 : ids[taken]);
    std::visit([&](const auto& body) { Put(body, *message, loan); }, *messages[taken]);
    ++taken;
  }
  if (Status status = WriteTo(*envelope, kMaxPeerFrameBytes, allocate); !status.ok()) {
    return status;
  }
  return taken;
}

Status PeerEncoder::Encode(const PeerHeader& header, const LinkFault& fault,
                           const Allocate& allocate) {
  return impl_->EncodeOne(header, allocate, [&](PeerMessage& to) {
    to.mutable_link_fault()->set_cut(fault.cut);
    to.mutable_link_fault()->set_reminder(fault.reminder);
  });
}

Status PeerEncoder::Encode(const PeerHeader& header, const Unheeded& why,
                           const Allocate& allocate) {
  return impl_->EncodeOne(header, allocate, [&](PeerMessage& to) {
    to.mutable_unheeded()->set_replaced(why.replaced);
    to.mutable_unheeded()->set_removed_at(why.removed_at);
  });
}

Status PeerEncoder::Encode(const PeerHeader& header, const AskEcho& ask, const Allocate& allocate) {
  return impl_->EncodeOne(header, allocate,
                          [&](PeerMessage& to) { to.mutable_ask_echo()->set_offset(ask.offset); });
}

Status PeerEncoder::Encode(const PeerHeader& header, const Echo& echo, const Allocate& allocate) {
  return impl_->EncodeOne(header, allocate,
                          [&](PeerMessage& to) { to.mutable_echo()->set_offset(echo.offset); });
}

}  // namespace cairn::net
