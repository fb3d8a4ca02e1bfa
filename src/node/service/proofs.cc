#include "node/service/proofs.h"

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
constexpr Micros kHeadPatience = 1 * kSecond;

/// A proof must fit into one reply (net/codec/wire.h).
constexpr std::size_t kMaxServedProofBytes =
    2 * (kMaxKeyBytes + kMaxValueBytes) + std::size_t{60} * 1024;

/// An outcome of this size fits into the reply together with the largest request.
constexpr std::size_t kMaxOutcomeBytes = std::size_t{512} << 10;

/// Returns the index in `block` of the request that `call` selects. Requires: the block is applied.
Result<std::uint32_t> PlaceIn(const Block& block, const api::ReceiptCall& call,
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
    const std::vector<kv::Change>& all = changes.all();
    const auto is_wanted = [&call](Revision revision) {
      return call.revision == 0 || revision == call.revision;
    };
    const auto last = std::find_if(all.rbegin(), all.rend(), [&](const kv::Change& change) {
      return change.key == call.key && is_wanted(change.revision);
    });
    // Chunks from this position on are newer than `last`.
    const auto after = static_cast<std::size_t>(all.rend() - last);
    const std::vector<kv::PieceSpan>& pieces = changes.pieces();
    for (std::size_t end = pieces.size(); end > 0 && pieces[end - 1].at >= after; --end) {
      const kv::PieceSpan& piece = pieces[end - 1];
      if (is_wanted(piece.revision) && piece.MayHave(call.key) &&
          machine.PieceOf(block.slot(), end - 1)->Find(call.key) != nullptr) {
        return piece.place;
      }
    }
    if (last != all.rend()) {
      return last->place;
    }
  }
  return Status::NotFound("the block at slot " + std::to_string(block.slot()) +
                          " has no such request");
}

Slot AfterOf(const std::variant<api::HeadCall, api::ReceiptCall>& call) {
  return std::visit([](const auto& each) { return each.after; }, call);
}

/// Returns the slot that the head must cover. A lagging node gets some time to reach the auditor's
/// head. After a restore it may never do so, and then only a proof shows the client why.
Slot SlotOf(const std::variant<api::HeadCall, api::ReceiptCall>& call, Slot applied,
            Micros waited) {
  const Slot slot = std::visit([](const auto& each) { return each.slot; }, call);
  const Slot kept = std::max<Slot>(AfterOf(call), 1) - 1;
  return kept <= applied || waited < kHeadPatience / 2 ? std::max(slot, kept) : slot;
}

/// Returns the question whose answer the proof must state, if the call asks for a statement.
std::optional<chain::Question> QuestionOf(const std::variant<api::HeadCall, api::ReceiptCall>& call,
                                          const chain::Proof& proof, const DurableState& durable) {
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
      const Revision kept = replica::FirstKeptRevision(*durable.machine, durable.base->past());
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
bool EndsLeaseOfReadableKey(const api::Caller& caller, const Block& block, std::uint32_t place,
                            const kv::StateMachine& machine) {
  const auto is_readable = [&](const kv::Change& change) {
    const std::string key(change.key);
    return change.place == place && api::Covers(caller, key, api::KeyAfter(key));
  };
  const kv::Changes changes(block, machine.EffectsOf(block.slot()));
  return block.requests[place].op == Op::kRevoke &&
         (std::ranges::any_of(changes.all(), is_readable) ||
          std::ranges::any_of(changes.pieces(), [&](const kv::PieceSpan& piece) {
            return is_readable(piece.Of(piece.first)) || is_readable(piece.Of(piece.last));
          }));
}

/// This check is needed because revoking a lease deletes keys that its request does not name.
bool MaySeeOutcome(const api::Caller& caller, const chain::SignedStatement& stated) {
  const Result<chain::Statement> outcome = chain::DecodeStatement(stated.body);
  return std::ranges::all_of(outcome->changes, [&caller](const chain::StatedChange& change) {
    return api::Covers(caller, change.key, api::KeyAfter(std::max(change.key, change.last)));
  });
}

}  // namespace

std::size_t Proofs::BeginReceipt(const engine::InboundCall& call, Micros now) {
  return Begin({.from = call.address,
                .call = std::get<api::ReceiptCall>(call.body),
                .caller = call.caller,
                .since = now});
}

std::size_t Proofs::BeginHead(replica::Token token, const engine::InboundCall& call, Micros now) {
  return Begin({.from = call.address,
                .call = std::get<api::HeadCall>(call.body),
                .since = now,
                .point = token});
}

std::size_t Proofs::Begin(Waiting&& waiting) {
  door_->ReserveReply(&waiting.from, kMaxCatchUpBytes);
  waiting_.push_back(std::move(waiting));
  return kMaxCatchUpBytes;
}

bool Proofs::Take(const replica::LocalAnswer& answer, Micros now) {
  const auto waiting = std::ranges::find(waiting_, answer.token, &Waiting::point);
  if (waiting == waiting_.end()) {
    return false;
  }
  if (answer.answer.code == Code::kOk) {
    auto& head = std::get<api::HeadCall>(waiting->call);
    head.slot = std::max(head.slot, answer.answer.slot);
    waiting->point.reset();
    waiting->since = now;
  } else {
    door_->Reply(waiting->from, answer.answer);
    waiting_.erase(waiting);
  }
  return true;
}

void Proofs::Serve(Micros now, const std::function<bool()>& time_is_up) {
  std::erase_if(waiting_, [&](Waiting& waiting) { return !time_is_up() && Answer(waiting, now); });
  if (replica_->statements().is_busy()) {
    ComputeStatements(time_is_up);
    std::erase_if(waiting_, [&](Waiting& waiting) {
      return waiting.statement && !time_is_up() && AddStatement(waiting, now);
    });
  }
}

void Proofs::ComputeStatements(const std::function<bool()>& time_is_up) {
  replica::StatementSources sources = reads_->ForStatements(time_is_up);
  sources.root = [this](Slot size) { return durable_->history->RootAt(size); };
  sources.sign = [this](const std::string& text) { return chain::Sign(durable_->seed, text); };
  replica_->statements().Work(sources, time_is_up);
}

bool Proofs::AddStatement(Waiting& waiting, Micros now) {
  chain::Proof& proof = *waiting.proof;
  const std::optional<chain::Question> question = QuestionOf(waiting.call, proof, *durable_);
  if (!question) {
    ReplyWith(waiting, std::move(proof));
    return true;
  }
  replica::Statements& statements = replica_->statements();
  if (!waiting.statement) {
    waiting.statement =
        statements.Begin(chain::ParseHead(chain::ParseNote(proof.head)->text).value(), *question);
  }
  std::optional<Result<chain::SignedStatement>> stated;
  if (waiting.statement) {
    stated = statements.Take(*waiting.statement);
  } else if (now - waiting.since >= 2 * kHeadPatience) {
    ReplyWith(waiting, Status::Unavailable("this node is busy with other proofs; try again"));
    return true;
  }
  if (!stated) {
    return false;
  }
  const Status status = stated->status();
  if (status.code() == Code::kIntegrity) {  // The client should ask a node whose state is correct.
    ReplyWith(waiting, Status::Unavailable(status.message()));
    return true;
  }
  // A receipt whose outcome can't be added is still sent, and shows that the request was decided.
  if (status.ok() && (!proof.request || waiting.caller == nullptr ||
                      MaySeeOutcome(*waiting.caller, stated->value()))) {
    proof.statement = std::move(*stated).value();
  }
  if (proof.request && proof.statement && proof.statement->body.size() > kMaxOutcomeBytes) {
    proof.statement.reset();
  }
  if (status.ok() || proof.request) {
    ReplyWith(waiting, std::move(proof));
  } else {
    ReplyWith(waiting, status);
  }
  return true;
}

bool Proofs::AwaitsRenewal(Waiting& waiting) {
  auto* const call = std::get_if<api::HeadCall>(&waiting.call);
  if (call == nullptr || !call->recover) {
    return false;
  }
  replica::Heads& heads = replica_->heads();
  heads.WantRecovery();
  if (!heads.lists().empty() && call->slot < heads.lists().back().last) {
    // The proof must include the signer list that this call caused.
    call->slot = heads.lists().back().last;
    waiting.asked = false;
  }
  return heads.ProofsAreLong();
}

void Proofs::ReplyWith(const Waiting& waiting, const Result<chain::Proof>& proof) {
  Result<std::string> file =
      proof.ok() ? Result<std::string>(chain::FormatProof(proof.value())) : proof.status();
  if (file.ok() && file->size() > kMaxServedProofBytes) {
    file = Status(Code::kTooLarge,
                  "the proof has " + std::to_string(file->size()) +
                      " bytes, which is too much for one reply: use --hash-only, or " +
                      (AfterOf(waiting.call) == 0 ? "shorten all proofs with `cairn key recover`"
                                                  : "continue after a newer head"));
  }
  if (file.ok()) {
    door_->Reply(waiting.from, api::ProofFile{std::move(file).value()});
  } else {
    door_->Reply(waiting.from, api::AnswerOf(file.status()));
  }
}

bool Proofs::Answer(Waiting& waiting, Micros now) {
  if (waiting.point) {
    return false;  // The replica always answers, so no timeout is needed.
  }
  if (waiting.proof) {
    return AddStatement(waiting, now);
  }
  replica::Heads& heads = replica_->heads();
  const bool renews = AwaitsRenewal(waiting);
  if (heads.lost() && !heads.recovery_wanted()) {
    door_->Reply(waiting.from,
                 api::Answer{Code::kUnavailable, api::Describe(*heads.lost()), 0, {}, 0});
    return true;
  }
  if (renews) {
    if (heads.renewal_wanted() && now - waiting.since < kHeadPatience) {
      return false;
    }
    ReplyWith(waiting, Status::Unavailable("the leader has not shortened the proofs yet"));
    return true;
  }
  const Slot applied = durable_->machine->applied();
  const Slot slot = SlotOf(waiting.call, applied, now - waiting.since);
  if (!waiting.asked && applied >= slot) {
    heads.Want();
    waiting.asked = true;
  }
  Result<chain::Proof> proof = Status::Unavailable(
      applied < slot ? "this node has not reached slot " + std::to_string(slot) +
                           "; its newest is " + std::to_string(applied)
      : heads.missing() != 0   ? "this node lacks a block that names the keys of the members"
      : heads.origin().empty() ? "the chain does not name the keys of the members yet: all nodes "
                                 "must be up once"
                               : "no majority of the members has signed a head in time");
  if (waiting.asked && heads.newest().size > slot) {
    proof = std::visit([&](const auto& call) { return Prove(call, waiting); }, waiting.call);
  } else if (now - waiting.since < kHeadPatience) {
    return false;
  }
  if (!proof.ok()) {
    ReplyWith(waiting, proof);
    return true;
  }
  waiting.proof = std::move(proof).value();
  return AddStatement(waiting, now);
}

Result<chain::Archive> Proofs::ReadArchive(const Waiting& waiting) {
  const std::vector<SignerList>& lists = replica_->heads().lists();
  while (changes_.size() < lists.size()) {
    const Result<BlockPtr> block = durable_->ledger->Read(lists[changes_.size()].last);
    if (!block.ok()) {
      return Status::Unavailable(block.status().message());
    }
    changes_.push_back(block.value());
  }
  chain::Archive archive{durable_->history->Subtrees(), changes_, {}, durable_->history->tiles()};
  for (const replica::HeadToKeep& head : replica_->heads().kept()) {
    archive.heads.push_back(head.note);
  }
  archive.after = AfterOf(waiting.call);
  return archive;
}

Result<chain::Proof> Proofs::Prove(const api::HeadCall& call, const Waiting& waiting) {
  const replica::GatheredHead& head = replica_->heads().newest();
  const Result<chain::Archive> archive = ReadArchive(waiting);
  const Result<BlockPtr> block = durable_->ledger->Read(head.size - 1);
  if (!archive.ok() || !block.ok()) {
    return archive.ok() ? Status::Unavailable(block.status().message()) : archive.status();
  }
  return chain::ProveHead(archive.value(), *block.value(), call.older, head.note);
}

Result<chain::Proof> Proofs::Prove(const api::ReceiptCall& call, Waiting& waiting) {
  const api::Caller* const caller = waiting.caller.get();
  const std::string& head = replica_->heads().newest().note;
  const Result<chain::Archive> archive = ReadArchive(waiting);
  if (archive.ok() && !call.header.empty()) {
    chain::Proof block;
    block.header = call.header;
    block.slot = call.slot;
    return chain::Refresh(archive.value(), std::move(block), head);
  }
  const Result<BlockPtr> block = durable_->ledger->Read(call.slot);
  // Finding a request by its key needs the block's effects, which the base does not keep.
  const bool needs_effects = call.sequence == 0 && !call.key.empty() && call.slot > 0;
  if (block.status().code() == Code::kCompacted ||
      (needs_effects && call.slot <= durable_->ledger->base())) {
    const bool has_hash = durable_->history->tiles().Covers(call.slot);
    return Status(Code::kCompacted,
                  "the request at slot " + std::to_string(call.slot) +
                      (has_hash ? " is pruned, so it gets no new receipt without --archive DIR; "
                                  "`cairn receipt refresh FILE` renews one that was made before"
                                : " is pruned with its hash, so it gets no new receipt; one that "
                                  "was made before still verifies"),
                  has_hash ? Reason::kNeedsArchive : Reason::kNone);
  }
  if (!archive.ok() || !block.ok()) {
    return archive.ok() ? Status::Unavailable(block.status().message()) : archive.status();
  }
  const Result<std::uint32_t> place = PlaceIn(*block.value(), call, *durable_->machine);
  CAIRN_RETURN_IF_ERROR(place.status());
  const std::vector<Request>& requests = block.value()->requests;
  if (caller != nullptr && place.value() < requests.size() &&
      !api::MaySee(*caller, requests[place.value()]) &&
      (call.slot <= durable_->ledger->base() ||
       !EndsLeaseOfReadableKey(*caller, *block.value(), place.value(), *durable_->machine))) {
    return Status::Denied("this request is not within the prefixes of \"" + caller->name +
                          "\": a receipt needs permission to read all of its keys");
  }
  if (place.value() < requests.size()) {
    // Internal requests get no outcome: they change no keys, and a renewal uses an older head.
    const api::OperationRow* const row = api::FindOperation(requests[place.value()].op);
    std::get<api::ReceiptCall>(waiting.call).with_outcome &= row != nullptr && row->of_clients;
  }
  return chain::ProveRequest(archive.value(), *block.value(), place.value(), !call.hash_only, head);
}

}  // namespace cairn::node
