#include "node/service/proof_service.h"

#include <algorithm>
#include <utility>

#include "api/operation.h"
#include "api/permission.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "core/kv/changes.h"

namespace cairn::node {
namespace {

/// After this time the client asks another node.
constexpr Micros kHeadTimeout = 1 * kSecond;

/// A proof must fit into one reply (net/codec/wire.h).
constexpr std::size_t kMaxServedProofBytes =
    2 * (kMaxKeyBytes + kMaxValueBytes) + std::size_t{60} * 1024;

/// An outcome of this size fits into the reply together with the largest request.
constexpr std::size_t kMaxOutcomeBytes = std::size_t{512} << 10;

/// Returns the index in `block` of the request that `call` selects. Requires: the block is applied.
Result<std::uint32_t> FindRequestIndex(const Block& block, const api::ReceiptCall& call,
                                       const kv::StateMachine& machine) {
  if (call.sequence == 0 && call.key.empty()) {
    return call.index;
  }
  if (call.sequence != 0) {
    const auto request = std::ranges::find_if(block.requests, [&call](const Request& each) {
      return each.client == call.client && each.sequence == call.sequence;
    });
    if (request != block.requests.end()) {
      return static_cast<std::uint32_t>(request - block.requests.begin());
    }
  } else if (block.slot() > 0) {
    // Search the effects, because a request that names the key may have failed or be a duplicate.
    const kv::Changes changes(block, machine.EffectsOf(block.slot()));
    const std::vector<kv::Change>& all = changes.inline_changes();
    const auto is_wanted = [&call](Revision revision) {
      return call.revision == 0 || revision == call.revision;
    };
    const auto last = std::find_if(all.rbegin(), all.rend(), [&](const kv::Change& change) {
      return change.key == call.key && is_wanted(change.revision);
    });
    // Chunks from this position on are newer than `last`.
    const auto after = static_cast<std::size_t>(all.rend() - last);
    const std::vector<kv::ChunkSpan>& chunks = changes.chunks();
    for (std::size_t end = chunks.size(); end > 0 && chunks[end - 1].change_index >= after; --end) {
      const kv::ChunkSpan& chunk = chunks[end - 1];
      if (is_wanted(chunk.revision) && chunk.MayContain(call.key) &&
          machine.PieceOf(block.slot(), end - 1)->Find(call.key) != nullptr) {
        return chunk.request_index;
      }
    }
    if (last != all.rend()) {
      return last->request_index;
    }
  }
  return Status::NotFound("the block at slot " + std::to_string(block.slot()) +
                          " has no such request");
}

Slot AuditedHeadSize(const std::variant<api::HeadCall, api::ReceiptCall>& call) {
  return std::visit([](const auto& each) { return each.after; }, call);
}

/// Returns the slot that the head must cover. A lagging node gets some time to reach the auditor's
/// head. After a restore it may never do so, and then only a proof shows the client why.
Slot SlotToCover(const std::variant<api::HeadCall, api::ReceiptCall>& call, Slot applied,
                 Micros waited) {
  const Slot slot = std::visit([](const auto& each) { return each.slot; }, call);
  const Slot kept = std::max<Slot>(AuditedHeadSize(call), 1) - 1;
  return kept <= applied || waited < kHeadTimeout / 2 ? std::max(slot, kept) : slot;
}

/// Returns the question whose answer the proof must state, if the call asks for a statement.
std::optional<chain::Question> MakeProofQuestion(
    const std::variant<api::HeadCall, api::ReceiptCall>& call, const chain::Proof& proof,
    const DurableState& durable) {
  if (const auto* const head = std::get_if<api::HeadCall>(&call)) {
    if (!head->entries) {
      return std::nullopt;
    }
    const api::EntriesQuery& query = *head->entries;
    chain::Question question{.kind = chain::Question::Kind::kEntries,
                             .from = query.from,
                             .to = query.to,
                             .revision = query.revision,
                             .hash_only = query.hash_only};
    if (query.of_changes) {
      const Revision kept =
          replica::FirstRetainedRevision(*durable.machine, durable.base->kv_base());
      question.kind = chain::Question::Kind::kChanges;
      question.begin = {query.first == 0 ? kept : query.first, query.offset};
    }
    return question;
  }
  if (!std::get<api::ReceiptCall>(call).with_outcome || !proof.request) {
    return std::nullopt;
  }
  return chain::Question{.slot = proof.slot, .index = proof.request->index};
}

/// Returns true if the request ended a lease and thereby deleted a key that the caller may read.
/// Requires: the state has the block's effects.
bool EndsLeaseOfReadableKey(const api::Caller& caller, const Block& block, std::uint32_t index,
                            const kv::StateMachine& machine) {
  const auto is_readable = [&](const kv::Change& change) {
    const std::string key(change.key);
    return change.request_index == index && api::MayRead(caller, key, api::KeyAfter(key));
  };
  const kv::Changes changes(block, machine.EffectsOf(block.slot()));
  return block.requests[index].op == Op::kRevoke &&
         (std::ranges::any_of(changes.inline_changes(), is_readable) ||
          std::ranges::any_of(changes.chunks(), [&](const kv::ChunkSpan& chunk) {
            return is_readable(chunk.MakeDelete(chunk.first_key)) ||
                   is_readable(chunk.MakeDelete(chunk.last_key));
          }));
}

/// This check is needed because revoking a lease deletes keys that its request does not name.
bool MaySeeOutcome(const api::Caller& caller, const chain::SignedStatement& statement) {
  const Result<chain::Statement> outcome = chain::DecodeStatement(statement.body);
  return std::ranges::all_of(outcome->changes, [&caller](const chain::StatementChange& change) {
    return api::MayRead(caller, change.key, api::KeyAfter(std::max(change.key, change.last)));
  });
}

}  // namespace

std::size_t ProofService::BeginReceipt(const engine::InboundCall& call, Micros now) {
  return Begin({.from = call.address,
                .call = std::get<api::ReceiptCall>(call.body),
                .caller = call.caller,
                .since = now});
}

std::size_t ProofService::BeginHead(replica::Token token, const engine::InboundCall& call,
                                    Micros now) {
  return Begin({.from = call.address,
                .call = std::get<api::HeadCall>(call.body),
                .caller = call.caller,
                .since = now,
                .read_token = token});
}

std::size_t ProofService::Begin(PendingProof&& pending) {
  port_->ReserveReply(&pending.from, kMaxCatchUpBytes);
  pending_.push_back(std::move(pending));
  return kMaxCatchUpBytes;
}

bool ProofService::OnReadPoint(const replica::LocalAnswer& answer, Micros now) {
  const auto pending = std::ranges::find(pending_, answer.token, &PendingProof::read_token);
  if (pending == pending_.end()) {
    return false;
  }
  if (answer.answer.code == Code::kOk) {
    auto& head = std::get<api::HeadCall>(pending->call);
    head.slot = std::max(head.slot, answer.answer.slot);
    pending->read_token.reset();
    pending->since = now;
  } else {
    port_->Reply(pending->from, answer.answer);
    pending_.erase(pending);
  }
  return true;
}

void ProofService::Serve(Micros now, const std::function<bool()>& time_is_up) {
  std::erase_if(pending_, [this](PendingProof& pending) {
    const Status allowed = replica_->callers()->Recheck(
        &pending.caller,
        std::visit([](const auto& call) { return api::CallBody(call); }, pending.call));
    if (!allowed.ok()) {
      ReplyWith(pending, allowed);
    }
    return !allowed.ok();
  });
  std::erase_if(pending_,
                [&](PendingProof& pending) { return !time_is_up() && TryAnswer(pending, now); });
  if (replica_->statements().is_busy()) {
    ComputeStatements(time_is_up);
    std::erase_if(pending_, [&](PendingProof& pending) {
      return pending.statement && !time_is_up() && AddStatement(pending, now);
    });
  }
}

void ProofService::ComputeStatements(const std::function<bool()>& time_is_up) {
  replica::StatementSources sources = reads_->MakeStatementSources(time_is_up);
  sources.history_root = [this](Slot size) { return durable_->history->RootAt(size); };
  sources.sign = [this](const std::string& text) { return chain::Sign(durable_->seed, text); };
  replica_->statements().RunJobs(sources, time_is_up);
}

bool ProofService::AddStatement(PendingProof& pending, Micros now) {
  chain::Proof& proof = *pending.proof;
  const std::optional<chain::Question> question = MakeProofQuestion(pending.call, proof, *durable_);
  if (!question) {
    ReplyWith(pending, std::move(proof));
    return true;
  }
  replica::Statements& statements = replica_->statements();
  if (!pending.statement) {
    pending.statement =
        statements.Begin(chain::ParseHead(chain::ParseNote(proof.head)->text).value(), *question);
  }
  std::optional<Result<chain::SignedStatement>> statement;
  if (pending.statement) {
    statement = statements.TakeResult(*pending.statement);
  } else if (now - pending.since >= 2 * kHeadTimeout) {
    ReplyWith(pending, Status::Unavailable("this node is busy with other proofs; try again"));
    return true;
  }
  if (!statement) {
    return false;
  }
  const Status status = statement->status();
  if (status.code() == Code::kIntegrity) {  // The client should ask a node whose state is correct.
    ReplyWith(pending, Status::Unavailable(status.message()));
    return true;
  }
  // A receipt whose outcome can't be added is still sent, and shows that the request was decided.
  if (status.ok() && (!proof.request || pending.caller == nullptr ||
                      MaySeeOutcome(*pending.caller, statement->value()))) {
    proof.statement = std::move(*statement).value();
  }
  if (proof.request && proof.statement && proof.statement->body.size() > kMaxOutcomeBytes) {
    proof.statement.reset();
  }
  if (status.ok() || proof.request) {
    ReplyWith(pending, std::move(proof));
  } else {
    ReplyWith(pending, status);
  }
  return true;
}

bool ProofService::AwaitsRenewal(PendingProof& pending) {
  auto* const call = std::get_if<api::HeadCall>(&pending.call);
  if (call == nullptr || !call->recover) {
    return false;
  }
  replica::Heads& heads = replica_->heads();
  heads.RequestRecovery();
  if (!heads.signer_lists().empty() && call->slot < heads.signer_lists().back().last_slot) {
    // The proof must include the signer list that this call caused.
    call->slot = heads.signer_lists().back().last_slot;
    pending.head_requested = false;
  }
  return heads.AreProofsLong();
}

void ProofService::ReplyWith(const PendingProof& pending, const Result<chain::Proof>& proof) {
  Result<std::string> file =
      proof.ok() ? Result<std::string>(chain::FormatProof(proof.value())) : proof.status();
  if (file.ok() && file->size() > kMaxServedProofBytes) {
    file = Status(
        Code::kTooLarge,
        "the proof has " + std::to_string(file->size()) +
            " bytes, which is too much for one reply: use --hash-only, or " +
            (AuditedHeadSize(pending.call) == 0 ? "shorten all proofs with `cairn key recover`"
                                                : "continue after a newer head"));
  }
  if (file.ok()) {
    port_->Reply(pending.from, api::ProofFile{std::move(file).value()});
  } else {
    port_->Reply(pending.from, api::AnswerFromStatus(file.status()));
  }
}

bool ProofService::TryAnswer(PendingProof& pending, Micros now) {
  if (pending.read_token) {
    return false;  // The replica always answers, so no timeout is needed.
  }
  if (pending.proof) {
    return AddStatement(pending, now);
  }
  replica::Heads& heads = replica_->heads();
  const bool renews = AwaitsRenewal(pending);
  if (heads.lost_proofs() && !heads.recovery_requested()) {
    port_->Reply(pending.from,
                 api::Answer{Code::kUnavailable, api::Describe(*heads.lost_proofs()), 0, {}, 0});
    return true;
  }
  if (renews) {
    if (heads.renewal_requested() && now - pending.since < kHeadTimeout) {
      return false;
    }
    ReplyWith(pending, Status::Unavailable("the leader has not shortened the proofs yet"));
    return true;
  }
  const Slot applied = durable_->machine->applied();
  const Slot slot = SlotToCover(pending.call, applied, now - pending.since);
  if (!pending.head_requested && applied >= slot) {
    heads.RequestHead();
    pending.head_requested = true;
  }
  Result<chain::Proof> proof = Status::Unavailable(
      applied < slot ? "this node has not reached slot " + std::to_string(slot) +
                           "; its newest is " + std::to_string(applied)
      : heads.unreadable_slot() != 0 ? "this node lacks a block that names the keys of the members"
      : heads.origin().empty() ? "the chain does not name the keys of the members yet: all nodes "
                                 "must be up once"
                               : "no majority of the members has signed a head in time");
  if (pending.head_requested && heads.newest().size > slot) {
    proof = std::visit([&](const auto& call) { return Prove(call, pending); }, pending.call);
  } else if (now - pending.since < kHeadTimeout) {
    return false;
  }
  if (!proof.ok()) {
    ReplyWith(pending, proof);
    return true;
  }
  pending.proof = std::move(proof).value();
  return AddStatement(pending, now);
}

Result<chain::ProofSource> ProofService::ReadProofSource(const PendingProof& pending) {
  const std::vector<SignerList>& lists = replica_->heads().signer_lists();
  while (signer_blocks_.size() < lists.size()) {
    const Result<BlockPtr> block = durable_->ledger->Read(lists[signer_blocks_.size()].last_slot);
    if (!block.ok()) {
      return Status::Unavailable(block.status().message());
    }
    signer_blocks_.push_back(block.value());
  }
  chain::ProofSource source{
      durable_->history->SubtreeReader(), signer_blocks_, {}, durable_->history->kept_tiles()};
  for (const replica::HeadToKeep& head : replica_->heads().kept_heads()) {
    source.heads.push_back(head.note);
  }
  source.after = AuditedHeadSize(pending.call);
  return source;
}

Result<chain::Proof> ProofService::Prove(const api::HeadCall& call, const PendingProof& pending) {
  const replica::CollectedHead& head = replica_->heads().newest();
  const Result<chain::ProofSource> source = ReadProofSource(pending);
  const Result<BlockPtr> block = durable_->ledger->Read(head.size - 1);
  if (!source.ok() || !block.ok()) {
    return source.ok() ? Status::Unavailable(block.status().message()) : source.status();
  }
  return chain::ProveHead(source.value(), *block.value(), call.older, head.note);
}

Result<chain::Proof> ProofService::Prove(const api::ReceiptCall& call, PendingProof& pending) {
  const api::Caller* const caller = pending.caller.get();
  const std::string& head = replica_->heads().newest().note;
  const Result<chain::ProofSource> source = ReadProofSource(pending);
  if (source.ok() && !call.header.empty()) {
    chain::Proof block;
    block.header = call.header;
    block.slot = call.slot;
    return chain::RefreshProof(source.value(), std::move(block), head);
  }
  const Result<BlockPtr> block = durable_->ledger->Read(call.slot);
  // Finding a request by its key needs the block's effects, which the base does not keep.
  const bool needs_effects = call.sequence == 0 && !call.key.empty() && call.slot > 0;
  if (block.status().code() == Code::kCompacted ||
      (needs_effects && call.slot <= durable_->ledger->base())) {
    const bool has_hash = durable_->history->kept_tiles().Covers(call.slot);
    return Status(Code::kCompacted,
                  "the request at slot " + std::to_string(call.slot) +
                      (has_hash ? " is pruned, so it gets no new receipt without --archive DIR; "
                                  "`cairn receipt refresh FILE` renews one that was made before"
                                : " is pruned with its hash, so it gets no new receipt; one that "
                                  "was made before still verifies"),
                  has_hash ? Reason::kNeedsArchive : Reason::kNone);
  }
  if (!source.ok() || !block.ok()) {
    return source.ok() ? Status::Unavailable(block.status().message()) : source.status();
  }
  const Result<std::uint32_t> index = FindRequestIndex(*block.value(), call, *durable_->machine);
  CAIRN_RETURN_IF_ERROR(index.status());
  const std::vector<Request>& requests = block.value()->requests;
  if (caller != nullptr && index.value() < requests.size() &&
      !api::MaySee(*caller, requests[index.value()]) &&
      (call.slot <= durable_->ledger->base() ||
       !EndsLeaseOfReadableKey(*caller, *block.value(), index.value(), *durable_->machine))) {
    return Status::Denied("this request is not within the prefixes of \"" + caller->name +
                          "\": a receipt needs permission to read all of its keys");
  }
  if (index.value() < requests.size()) {
    // Internal requests get no outcome: they change no keys, and a renewal uses an older head.
    const api::OperationInfo* const row = api::FindOperation(requests[index.value()].op);
    std::get<api::ReceiptCall>(pending.call).with_outcome &= row != nullptr && row->is_client_op;
  }
  return chain::ProveRequest(source.value(), *block.value(), index.value(), !call.hash_only, head);
}

}  // namespace cairn::node
