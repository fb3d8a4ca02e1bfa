#include "client/proof_client.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/operation.h"
#include "api/ops/find_write.h"
#include "base/common/return_if_error.h"

namespace cairn::client {
namespace {

/// A client without a stored head follows at most this many renewals back to the cluster key.
constexpr int kMaxConfirmedRenewals = 64;

/// Carries the notices and the first-use flag of an earlier proof over to `result`.
Result<HeadMemory::Met> WithNewsOf(const HeadMemory::Met& earlier, Result<HeadMemory::Met> result) {
  CAIRN_RETURN_IF_ERROR(result.status());
  HeadMemory::Met met = std::move(result).value();
  const std::string later = std::exchange(met.news, earlier.news);
  met.AddNews(later);
  met.first_use = met.first_use || earlier.first_use;
  return met;
}

}  // namespace

ProofClient::ProofClient(Client* client, chain::Trusted trusted, bool no_outcome)
    : client_(client),
      memory_(client->heads_at()),
      trusted_(std::move(trusted)),
      no_outcome_(no_outcome) {
  if (trusted_.cluster_key.empty()) {
    trusted_.cluster_key = client->cluster().cluster_key;
  }
  if (trusted_.kept != nullptr) {
    const chain::Head& kept = trusted_.kept->head.head;
    trusted_.cluster_key = trusted_.cluster_key.empty() ? kept.origin : trusted_.cluster_key;
    after_ = kept.size;
    audit_.emplace(trusted_);
  }
}

Result<HeadMemory::Met> ProofClient::Ask(const api::CallBody& call, int depth) {
  const OperationResult result = client_->Prove(call);
  return result.ok() ? Check(result.value, depth)
                     : Status(result.code, result.message, result.reason);
}

Status ProofClient::CheckContinues(const std::string& file) {
  const Result<chain::Proof> proof = chain::ParseProof(file);
  Status status = proof.ok() ? audit_->Check(proof.value()).status() : proof.status();
  if (status.ok()) {  // The kept proof has confirmed these recoveries.
    trusted_.recoveries.merge(chain::ClaimedBy(proof.value()).recoveries);
  }
  return status;
}

Result<HeadMemory::Met> ProofClient::Check(const std::string& file, int depth) {
  CAIRN_RETURN_IF_ERROR(audit_ && depth == 0 ? CheckContinues(file) : Status::Ok());
  Result<HeadMemory::Met> checked = memory_.Check(client_->formed(), trusted_, file);
  if (checked.status().code() == Code::kIntegrity && depth < kMaxConfirmedRenewals) {
    checked = ConfirmRenewal(file, depth, checked.status());
  }
  if (!checked.ok() || depth > 0) {
    return checked;
  }
  HeadMemory::Met met = std::move(checked).value();
  const std::optional<chain::Recovery> renewal = chain::RenewalOf(met.proof);
  if (renewal && (confirmed_.contains(*renewal) || !trusted_.recoveries.contains(*renewal))) {
    met.AddNews(
        "the proof leaves out older changes of keys; to verify it offline, add --accept-recovery " +
        chain::FormatRecovery(*renewal));
  }
  return met;
}

Result<HeadMemory::Met> ProofClient::ConfirmRenewal(const std::string& file, int depth,
                                                    const Status& refusal) {
  const Result<chain::Proof> proof = chain::ParseProof(file);
  const std::optional<chain::Recovery> renewal =
      proof.ok() ? chain::RenewalOf(proof.value()) : std::nullopt;
  if (!renewal || trusted_.recoveries.contains(*renewal)) {
    return refusal;
  }
  const Result<HeadMemory::Met> voucher =
      Ask(api::ReceiptCall{.slot = renewal->first, .header = proof->legs.front().steps[1].header},
          depth + 1);
  // An unreachable node is no evidence against the proof.
  if (voucher.status().code() == Code::kUnavailable) {
    return voucher.status();
  }
  if (!voucher.ok() || voucher->proven.hash != renewal->second) {
    return refusal;
  }
  trusted_.recoveries.insert(*renewal);
  confirmed_.insert(*renewal);
  return WithNewsOf(voucher.value(), memory_.Check(client_->formed(), trusted_, file));
}

Result<HeadMemory::Met> ProofClient::HeadSince(Slot slot, std::uint64_t older) {
  return Ask(api::HeadCall{.slot = slot, .older = older, .after = after_});
}

Result<HeadMemory::Met> ProofClient::Head(Slot slot) {
  const Result<std::string> key =
      trusted_.cluster_key.empty() ? memory_.KeyOf(client_->formed()) : trusted_.cluster_key;
  CAIRN_RETURN_IF_ERROR(key.status());
  // The first reply identifies the cluster, and shows whether a restore truncated the stored head.
  const std::uint64_t guess = memory_.SizeOf(key.value());
  Result<HeadMemory::Met> met = HeadSince(slot, guess);
  std::string origin = key.value();
  std::optional<HeadMemory::Lock> lock;
  if (met.ok()) {
    origin = met->proven.head.head.origin;
    // Another command may have stored a newer head meanwhile. The lock prevents a second such race.
    lock.emplace(memory_, origin);
    const std::uint64_t size = memory_.SizeOf(origin);
    if (size != 0 && (size != guess || size > met->proven.head.head.size)) {
      // A node that is behind the stored head refuses this call, and the client tries another node.
      met = WithNewsOf(met.value(), HeadSince(std::max(slot, size - 1), size));
    }
  }
  if (met.status().code() == Code::kCompacted) {
    // A cluster that has rewritten its history could send the same error, so the user must decide.
    return Status(Code::kCompacted, met.status().message() + ", which is stored in " +
                                        memory_.PathOf(origin) +
                                        "; if you expect that, move this file away");
  }
  CAIRN_RETURN_IF_ERROR(met.status());
  HeadMemory::Met head = std::move(met).value();
  std::string warning;
  CAIRN_RETURN_IF_ERROR(memory_.Take(head.proof, head.proven, &warning));
  head.AddNews(warning);
  head.is_incomplete = !warning.empty();
  return head;
}

Result<HeadMemory::Met> ProofClient::Receipt(api::ReceiptCall call) {
  call.with_outcome = !no_outcome_;
  call.after = after_;
  Result<HeadMemory::Met> asked = Ask(call);
  if (no_outcome_ || !asked.ok() || asked->proven.statement || !asked->proven.request) {
    return asked;
  }
  HeadMemory::Met met = std::move(asked).value();
  const api::OperationRow* const row = api::FindOperation(met.proven.request->request.op);
  if (row != nullptr && row->of_clients) {
    met.AddNews(
        "the receipt does not show the request's outcome. That needs a majority of nodes that have "
        "the block, and the right to read all keys that the request changed");
    met.is_incomplete = true;
  }
  return met;
}

Status ProofClient::ExplainNoChanges(Revision first, const Status& refusal) {
  if (refusal.code() != Code::kUsage && refusal.code() != Code::kCompacted) {
    return refusal;
  }
  // A cluster that has lost its history also lacks these revisions, and only its head shows that.
  if (const Status head = HeadSince(0, 0).status(); head.code() == Code::kIntegrity) {
    return head;
  }
  return refusal.code() == Code::kUsage || first == 0
             ? refusal
             : Status(Code::kCompacted,
                      refusal.message() + ". If a later proof has them, name it as --after. " +
                          "If you skip ahead with --from, the audit has a gap " + "from revision " +
                          std::to_string(first) + " on, and its verification needs --accept-gap");
}

Status ProofClient::Entries(api::EntriesQuery query,
                            const std::function<Status(const HeadMemory::Met&)>& take) {
  const bool resumes = audit_ && query.of_changes && query.first == 0;
  query.first = resumes ? audit_->NextRevision(query.from, query.to) : query.first;
  for (;;) {
    const Result<HeadMemory::Met> met = Ask(api::HeadCall{.entries = query, .after = after_});
    if (!met.ok()) {
      return resumes ? ExplainNoChanges(query.first, met.status()) : met.status();
    }
    const std::optional<chain::Statement>& part = met->proven.statement;
    const bool is_answer =
        part && (query.of_changes ? part->is_changes() : part->is_entries()) &&
        (query.first == 0 || part->question.begin.revision == query.first) &&
        part->question.begin.offset == query.offset && part->question.from == query.from &&
        part->question.to == query.to &&
        part->question.revision == (query.revision == 0 ? part->revision : query.revision) &&
        met->proof.statement->values.has_value() != query.hash_only &&
        (part->next.empty() || part->next > query.from);
    if (!is_answer) {
      return Status::Integrity("the node has sent the proof of other keys or another revision");
    }
    const bool is_last = part->next.empty() && part->next_position.revision == 0;
    if (Status taken = take(met.value()); !taken.ok() || is_last) {
      return taken;
    }
    query.from = query.of_changes ? query.from : part->next;
    query.first = part->next_position.revision;
    query.offset = part->next_position.offset;
    query.revision = part->question.revision;
    after_ = audit_ ? met->proven.head.head.size : 0;
  }
}

Result<HeadMemory::Met> ProofClient::Refresh(const chain::Proof& receipt) {
  api::ReceiptCall call{.slot = receipt.slot,
                        .index = receipt.request->index,
                        .hash_only = !receipt.request->shown,
                        .after = after_};
  if (receipt.statement && !no_outcome_) {
    Result<HeadMemory::Met> whole = Receipt(call);
    if (whole.ok() && !whole->proven.statement && whole->proof.header == receipt.header) {
      return Status::Unavailable(
          "no majority has signed the request's outcome again, or you may not read it, so the "
          "receipt "
          "was not changed; see `cairn status`, and try again");
    }
    if (whole.status().code() != Code::kCompacted && whole.status().code() != Code::kDenied) {
      return whole;
    }
  }
  call.header = receipt.header;
  const OperationResult result = client_->Prove(call);
  Result<chain::Proof> block =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  CAIRN_RETURN_IF_ERROR(block.status());
  chain::Proof renewed = std::move(block).value();
  renewed.request = receipt.request;
  Result<HeadMemory::Met> met = Check(FormatProof(renewed), 0);
  // Fetch the cluster's receipt for this slot and index, so the caller sees if the block differs.
  call.header.clear();
  if (met.status().code() != Code::kIntegrity) {
    return met;
  }
  Result<HeadMemory::Met> own = Ask(call);
  return own.status().code() == Code::kCompacted ? std::move(met) : std::move(own);
}

Result<HeadMemory::Met> ProofClient::ReceiptAt(const std::string& key, Revision at,
                                               bool hash_only) {
  CAIRN_RETURN_IF_ERROR(api::CheckKey(key));
  ops::FindWrite write(key, at, Client::kTerms);
  if (const OperationResult result = client_->Drive(write, [] { return true; }); !result.ok()) {
    return Status(result.code, result.message);
  }
  api::ReceiptCall call = write.found();
  call.hash_only = hash_only;
  return Receipt(call);
}

}  // namespace cairn::client
