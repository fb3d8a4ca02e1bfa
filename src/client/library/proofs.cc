#include "client/library/proofs.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/keys/key.h"
#include "base/text/lines.h"
#include "base/text/text.h"
#include "client/library/types.h"
#include "client/proof_client.h"
#include "core/chain/demands.h"
#include "core/chain/head.h"
#include "core/chain/known_head.h"
#include "core/chain/proof_check.h"
#include "core/chain/recovery.h"

namespace cairn {
namespace {

/// Parses `file` into `proof`, and verifies it.
Result<chain::VerifiedProof> CheckProofFile(const std::string& file, const std::string& cluster_key,
                                            const std::vector<std::string>& recoveries,
                                            chain::Proof* proof) {
  keys::InitSodium();
  chain::TrustAnchors trusted{cluster_key, {}};
  for (const std::string& recovery_text : recoveries) {
    const std::optional<chain::RecoveryId> recovery = chain::ParseRecovery(recovery_text);
    if (!recovery) {
      return Status::Usage("a recovery is written SLOT:HASH, as `cairn restore` prints it");
    }
    trusted.recoveries.insert(*recovery);
  }
  if (!chain::IsOrigin(cluster_key)) {
    return Status::Usage(
        "this is not a cluster key: use the line that `cairn key` prints, cairn/…");
  }
  const Result<std::string> bare = text::TrimLines(file);
  Result<chain::Proof> parsed =
      bare.ok() ? chain::ParseProof(bare.value()) : Status::Integrity(bare.status().message());
  CAIRN_RETURN_IF_ERROR(parsed.status());
  *proof = std::move(parsed).value();
  return chain::CheckProof(*proof, trusted);
}

/// Verifies that the files form exactly one complete proof. The result points into `proven`.
Result<chain::ProofGroup> CheckParts(const std::vector<std::string>& parts,
                                     const std::string& cluster_key,
                                     const std::vector<std::string>& recoveries,
                                     std::vector<chain::Proof>* parsed,
                                     std::vector<chain::VerifiedProof>* proven) {
  proven->reserve(parts.size());
  std::vector<const chain::VerifiedProof*> verified_parts;
  for (const std::string& part : parts) {
    Result<chain::VerifiedProof> checked =
        CheckProofFile(part, cluster_key, recoveries, &parsed->emplace_back());
    CAIRN_RETURN_IF_ERROR(checked.status());
    verified_parts.push_back(&proven->emplace_back(std::move(checked).value()));
  }
  const std::vector<chain::ProofGroup> groups = chain::GroupParts(verified_parts);
  if (groups.size() != 1 || !groups[0].status.ok() || groups[0].IsPartial()) {
    return Status::Integrity("a part is missing, repeated, or of another proof");
  }
  return groups[0];
}

}  // namespace

Client::Reply ProveEntries(client::Client* client, const api::EntriesQuery& query,
                           std::vector<std::string>* parts) {
  Revision revision = 0;
  Client::Reply reply =
      ToPublicReply(client::ProofClient(client, {})
                        .GetEntries(query, [&](const client::HeadStore::CheckedProof& part) {
                          parts->push_back(chain::FormatProof(part.proof));
                          revision = part.verified.statement->question.revision;
                          return Status::Ok();
                        }));
  reply.revision = revision;
  if (!reply.ok()) {
    parts->clear();
  }
  return reply;
}

Client::Reply VerifyReceipt(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, Client::Proven* proven) {
  chain::Proof proof;
  const Result<chain::VerifiedProof> checked =
      CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ToPublicReply(checked.status());
  }
  if (!checked->request) {
    return ToPublicReply(Status::Usage(
        checked->statement ? "this is a proof of a range: use CheckEntries or CheckChanges"
                           : "this is the proof of a head, not a receipt"));
  }
  *proven = {.request = ToPublicRequest(checked->request->request),
             .value_hash = checked->request->digest.Hex(),
             .slot = checked->block.slot,
             .time = checked->block.time,
             .signed_at = checked->head.MedianTime() * kSecond};
  return {};
}

Client::Reply VerifyOutcome(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries,
                            Client::ProvenOutcome* outcome) {
  chain::Proof proof;
  const Result<chain::VerifiedProof> checked =
      CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ToPublicReply(checked.status());
  }
  if (!checked->request || !checked->statement) {
    return ToPublicReply(Status::Usage("this proof does not show the outcome of a request"));
  }
  *outcome = {checked->statement->revision, {}};
  for (const chain::StatementChange& change : checked->statement->changes) {
    if (change.kind == chain::StatementChange::Kind::kPut) {
      outcome->changes.push_back({change.key, change.digest.Hex(), 0, {}});
    } else if (change.kind == chain::StatementChange::Kind::kDelete) {
      outcome->changes.push_back({change.key, {}, 1, change.key});
    } else {
      outcome->changes.push_back({change.key, {}, change.count, change.last});
    }
  }
  return {};
}

Client::Reply VerifyEntries(const std::string& proof, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries,
                            Client::ProvenEntries* entries) {
  chain::Proof parsed;
  const Result<chain::VerifiedProof> checked =
      CheckProofFile(proof, cluster_key, recoveries, &parsed);
  if (!checked.ok()) {
    return ToPublicReply(checked.status());
  }
  if (!checked->statement || !checked->statement->is_entries()) {
    return ToPublicReply(
        Status::Usage("this is a receipt, a head or a proof of changes, not a proof of entries"));
  }
  const chain::Statement& statement = *checked->statement;
  const auto& values = parsed.statement->values;
  *entries = {
      .from = statement.question.from,
      .to = statement.question.to,
      .next = statement.next_key,
      .revision = statement.question.revision,
      .is_newest = statement.question.revision == statement.revision && checked->abandoned_at == 0,
      .signed_at = checked->head.MedianTime() * kSecond,
      .items = {}};
  for (const chain::StatementEntry& entry : statement.entries) {
    entries->items.push_back({entry.key, values ? (*values)[entries->items.size()] : "",
                              entry.digest.Hex(), entry.created, entry.revision, entry.version,
                              entry.lease});
  }
  return {};
}

Client::Reply VerifyChanges(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries,
                            Client::ProvenChanges* changes) {
  std::vector<chain::Proof> parsed;
  std::vector<chain::VerifiedProof> proven;
  const Result<chain::ProofGroup> group =
      CheckParts(parts, cluster_key, recoveries, &parsed, &proven);
  if (!group.ok() || !proven[0].statement || !proven[0].statement->is_changes()) {
    return ToPublicReply(group.ok() ? Status::Usage("this is not a proof of changes")
                                    : group.status());
  }
  const chain::Question& question = group->parts.front()->statement->question;
  *changes = {.from = question.from,
              .to = question.to,
              .first_revision = question.begin.revision,
              .last_revision = question.revision,
              .is_newest = chain::CheckDemands({.newest = true}, group.value()).ok(),
              .is_append_only = chain::CheckDemands({.append_only = true}, group.value()).ok(),
              .signed_at = UINT64_MAX,
              .items = {}};
  for (const chain::VerifiedProof* part : group->parts) {
    const auto& values = parsed[static_cast<std::size_t>(part - proven.data())].statement->values;
    changes->skipped_after = std::max(changes->skipped_after, part->statement->skipped_after);
    changes->signed_at = std::min(changes->signed_at, part->head.MedianTime() * kSecond);
    for (std::size_t i = 0; const chain::StatementEvent& event : part->statement->events) {
      changes->items.push_back(
          {event.key, values ? (*values)[i++] : "", event.is_delete ? "" : event.digest.Hex(),
           event.revision, event.time,
           event.author.IsNone() ? "" : text::Base64(ViewOf(event.author.bytes).substr(0, 15))});
    }
  }
  return {};
}

Client::Reply VerifyDemands(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries,
                            const Client::Demands& demands) {
  chain::Proof head;
  const Result<chain::VerifiedProof> known =
      demands.head ? CheckProofFile(*demands.head, cluster_key, recoveries, &head)
                   : chain::VerifiedProof();
  std::vector<chain::Proof> parsed;
  std::vector<chain::VerifiedProof> proven;
  const auto group =
      known.ok() ? CheckParts(parts, cluster_key, recoveries, &parsed, &proven)
                 : Status(known.status().code(), "the known head: " + known.status().message());
  Status status = group.status();
  for (std::size_t i = 0; status.ok() && i < proven.size(); ++i) {
    status = demands.head ? CheckAgainstKnownHead(known.value(), parsed[i], &proven[i]) : status;
    status = status.ok() && proven[i].abandoned_at != 0 ? CheckNotRecovered(proven[i]) : status;
  }
  const chain::Demands wanted{.newest = demands.newest,
                              .prefix = demands.prefix,
                              .absent = demands.absent,
                              .at = demands.at};
  return ToPublicReply(status.ok() ? chain::CheckDemands(wanted, group.value()) : status);
}

}  // namespace cairn
