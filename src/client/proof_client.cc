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
Result<HeadStore::CheckedProof> MergeNotices(const HeadStore::CheckedProof& earlier,
                                             Result<HeadStore::CheckedProof> result) {
  CAIRN_RETURN_IF_ERROR(result.status());
  HeadStore::CheckedProof merged = std::move(result).value();
  const std::string later = std::exchange(merged.notices, earlier.notices);
  merged.AddNotice(later);
  merged.first_use = merged.first_use || earlier.first_use;
  return merged;
}

}  // namespace

ProofClient::ProofClient(Client* client, chain::TrustAnchors trusted, bool no_outcome)
    : client_(client),
      head_store_(client->heads_at()),
      trusted_(std::move(trusted)),
      no_outcome_(no_outcome) {
  if (trusted_.cluster_key.empty()) {
    trusted_.cluster_key = client->cluster().cluster_key;
  }
  if (trusted_.kept_proof != nullptr) {
    const chain::Head& kept = trusted_.kept_proof->head.head;
    trusted_.cluster_key = trusted_.cluster_key.empty() ? kept.origin : trusted_.cluster_key;
    after_size_ = kept.size;
    audit_.emplace(trusted_);
  }
}

Result<HeadStore::CheckedProof> ProofClient::Fetch(const api::CallBody& call, int depth) {
  const OperationResult result = client_->Prove(call);
  return result.ok() ? Verify(result.value, depth)
                     : Status(result.code, result.message, result.reason);
}

Status ProofClient::CheckContinues(const std::string& file) {
  const Result<chain::Proof> proof = chain::ParseProof(file);
  Status status = proof.ok() ? audit_->Check(proof.value()).status() : proof.status();
  if (status.ok()) {  // The kept proof has confirmed these recoveries.
    trusted_.recoveries.merge(chain::ClaimedAnchors(proof.value()).recoveries);
  }
  return status;
}

Result<HeadStore::CheckedProof> ProofClient::Verify(const std::string& file, int depth) {
  CAIRN_RETURN_IF_ERROR(audit_ && depth == 0 ? CheckContinues(file) : Status::Ok());
  Result<HeadStore::CheckedProof> checked = head_store_.Verify(client_->formed(), trusted_, file);
  if (checked.status().code() == Code::kIntegrity && depth < kMaxConfirmedRenewals) {
    checked = ConfirmRenewal(file, depth, checked.status());
  }
  if (!checked.ok() || depth > 0) {
    return checked;
  }
  HeadStore::CheckedProof result = std::move(checked).value();
  const std::optional<chain::RecoveryId> renewal = chain::FindRenewal(result.proof);
  if (renewal &&
      (confirmed_renewals_.contains(*renewal) || !trusted_.recoveries.contains(*renewal))) {
    result.AddNotice(
        "the proof leaves out older changes of keys; to verify it offline, add --accept-recovery " +
        chain::FormatRecovery(*renewal));
  }
  return result;
}

Result<HeadStore::CheckedProof> ProofClient::ConfirmRenewal(const std::string& file, int depth,
                                                            const Status& refusal) {
  const Result<chain::Proof> proof = chain::ParseProof(file);
  const std::optional<chain::RecoveryId> renewal =
      proof.ok() ? chain::FindRenewal(proof.value()) : std::nullopt;
  if (!renewal || trusted_.recoveries.contains(*renewal)) {
    return refusal;
  }
  const Result<HeadStore::CheckedProof> renewal_proof =
      Fetch(api::ReceiptCall{.slot = renewal->first, .header = proof->legs.front().steps[1].header},
            depth + 1);
  // An unreachable node is no evidence against the proof.
  if (renewal_proof.status().code() == Code::kUnavailable) {
    return renewal_proof.status();
  }
  if (!renewal_proof.ok() || renewal_proof->verified.hash != renewal->second) {
    return refusal;
  }
  trusted_.recoveries.insert(*renewal);
  confirmed_renewals_.insert(*renewal);
  return MergeNotices(renewal_proof.value(), head_store_.Verify(client_->formed(), trusted_, file));
}

Result<HeadStore::CheckedProof> ProofClient::GetHeadSince(Slot slot, std::uint64_t older) {
  return Fetch(api::HeadCall{.slot = slot, .older = older, .after = after_size_});
}

Result<HeadStore::CheckedProof> ProofClient::GetHead(Slot slot) {
  const Result<std::string> key = trusted_.cluster_key.empty()
                                      ? head_store_.LoadClusterKey(client_->formed())
                                      : trusted_.cluster_key;
  CAIRN_RETURN_IF_ERROR(key.status());
  // The first reply identifies the cluster, and shows whether a restore truncated the stored head.
  const std::uint64_t guess = head_store_.HeadSize(key.value());
  Result<HeadStore::CheckedProof> fetched = GetHeadSince(slot, guess);
  std::string origin = key.value();
  std::optional<HeadStore::Lock> lock;
  if (fetched.ok()) {
    origin = fetched->verified.head.head.origin;
    // Another command may have stored a newer head meanwhile. The lock prevents a second such race.
    lock.emplace(head_store_, origin);
    const std::uint64_t size = head_store_.HeadSize(origin);
    if (size != 0 && (size != guess || size > fetched->verified.head.head.size)) {
      // A node that is behind the stored head refuses this call, and the client tries another node.
      fetched = MergeNotices(fetched.value(), GetHeadSince(std::max(slot, size - 1), size));
    }
  }
  if (fetched.status().code() == Code::kCompacted) {
    // A cluster that has rewritten its history could send the same error, so the user must decide.
    return Status(Code::kCompacted, fetched.status().message() + ", which is stored in " +
                                        head_store_.HeadPath(origin) +
                                        "; if you expect that, move this file away");
  }
  CAIRN_RETURN_IF_ERROR(fetched.status());
  HeadStore::CheckedProof head = std::move(fetched).value();
  std::string warning;
  CAIRN_RETURN_IF_ERROR(head_store_.Update(head.proof, head.verified, &warning));
  head.AddNotice(warning);
  head.is_incomplete = !warning.empty();
  return head;
}

Result<HeadStore::CheckedProof> ProofClient::GetReceipt(api::ReceiptCall call) {
  call.with_outcome = !no_outcome_;
  call.after = after_size_;
  Result<HeadStore::CheckedProof> reply = Fetch(call);
  if (no_outcome_ || !reply.ok() || reply->verified.statement || !reply->verified.request) {
    return reply;
  }
  HeadStore::CheckedProof receipt = std::move(reply).value();
  const api::OperationInfo* const row = api::FindOperation(receipt.verified.request->request.op);
  if (row != nullptr && row->is_client_op) {
    receipt.AddNotice(
        "the receipt does not show the request's outcome. That needs a majority of nodes that have "
        "the block, and the right to read all keys that the request changed");
    receipt.is_incomplete = true;
  }
  return receipt;
}

Status ProofClient::ExplainNoChanges(Revision first, const Status& refusal) {
  if (refusal.code() != Code::kUsage && refusal.code() != Code::kCompacted) {
    return refusal;
  }
  // A cluster that has lost its history also lacks these revisions, and only its head shows that.
  if (const Status head = GetHeadSince(0, 0).status(); head.code() == Code::kIntegrity) {
    return head;
  }
  return refusal.code() == Code::kUsage || first == 0
             ? refusal
             : Status(Code::kCompacted,
                      refusal.message() + ". If a later proof has them, name it as --after. " +
                          "If you skip ahead with --from, the audit has a gap " + "from revision " +
                          std::to_string(first) + " on, and its verification needs --accept-gap");
}

Status ProofClient::GetEntries(api::EntriesQuery query,
                               const std::function<Status(const HeadStore::CheckedProof&)>& visit) {
  const bool resumes = audit_ && query.of_changes && query.first == 0;
  query.first = resumes ? audit_->NextRevision(query.from, query.to) : query.first;
  for (;;) {
    const Result<HeadStore::CheckedProof> fetched =
        Fetch(api::HeadCall{.entries = query, .after = after_size_});
    if (!fetched.ok()) {
      return resumes ? ExplainNoChanges(query.first, fetched.status()) : fetched.status();
    }
    const std::optional<chain::Statement>& part = fetched->verified.statement;
    const bool is_answer =
        part && (query.of_changes ? part->is_changes() : part->is_entries()) &&
        (query.first == 0 || part->question.begin.revision == query.first) &&
        part->question.begin.offset == query.offset && part->question.from == query.from &&
        part->question.to == query.to &&
        part->question.revision == (query.revision == 0 ? part->revision : query.revision) &&
        fetched->proof.statement->values.has_value() != query.hash_only &&
        (part->next_key.empty() || part->next_key > query.from);
    if (!is_answer) {
      return Status::Integrity("the node has sent the proof of other keys or another revision");
    }
    const bool is_last = part->next_key.empty() && part->next_position.revision == 0;
    if (Status visited = visit(fetched.value()); !visited.ok() || is_last) {
      return visited;
    }
    query.from = query.of_changes ? query.from : part->next_key;
    query.first = part->next_position.revision;
    query.offset = part->next_position.offset;
    query.revision = part->question.revision;
    after_size_ = audit_ ? fetched->verified.head.head.size : 0;
  }
}

Result<HeadStore::CheckedProof> ProofClient::RefreshReceipt(const chain::Proof& receipt) {
  api::ReceiptCall call{.slot = receipt.slot,
                        .index = receipt.request->index,
                        .hash_only = !receipt.request->shown,
                        .after = after_size_};
  if (receipt.statement && !no_outcome_) {
    Result<HeadStore::CheckedProof> with_outcome = GetReceipt(call);
    if (with_outcome.ok() && !with_outcome->verified.statement &&
        with_outcome->proof.header == receipt.header) {
      return Status::Unavailable(
          "no majority has signed the request's outcome again, or you may not read it, so the "
          "receipt "
          "was not changed; see `cairn status`, and try again");
    }
    if (with_outcome.status().code() != Code::kCompacted &&
        with_outcome.status().code() != Code::kDenied) {
      return with_outcome;
    }
  }
  call.header = receipt.header;
  const OperationResult result = client_->Prove(call);
  Result<chain::Proof> block =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  CAIRN_RETURN_IF_ERROR(block.status());
  chain::Proof renewed = std::move(block).value();
  renewed.request = receipt.request;
  Result<HeadStore::CheckedProof> fetched = Verify(FormatProof(renewed), 0);
  // Fetch the cluster's receipt for this slot and index, so the caller sees if the block differs.
  call.header.clear();
  if (fetched.status().code() != Code::kIntegrity) {
    return fetched;
  }
  Result<HeadStore::CheckedProof> from_cluster = Fetch(call);
  return from_cluster.status().code() == Code::kCompacted ? std::move(fetched)
                                                          : std::move(from_cluster);
}

Result<HeadStore::CheckedProof> ProofClient::GetReceiptAt(const std::string& key, Revision at,
                                                          bool hash_only) {
  CAIRN_RETURN_IF_ERROR(api::CheckKey(key));
  ops::FindWrite write(key, at, Client::kTerms);
  if (const OperationResult result = client_->Drive(write, [] { return true; }); !result.ok()) {
    return Status(result.code, result.message);
  }
  api::ReceiptCall call = write.receipt_call();
  call.hash_only = hash_only;
  return GetReceipt(call);
}

}  // namespace cairn::client
