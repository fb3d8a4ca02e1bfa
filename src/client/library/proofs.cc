#include "client/library/proofs.h"

#include <optional>
#include <string>
#include <vector>

#include "chain/head.h"
#include "chain/proof_check.h"
#include "chain/recovery.h"
#include "client/library/types.h"
#include "client/proof_client.h"
#include "keys/key.h"
#include "text/lines.h"

namespace cairn {
namespace {

/// Parses the file into `proof`, and checks it.
Result<chain::Proven> CheckProofFile(const std::string& file, const std::string& cluster_key,
                                     const std::vector<std::string>& recoveries,
                                     chain::Proof* proof) {
  keys::InitSodium();
  chain::Trusted trusted{cluster_key, {}};
  for (const std::string& word : recoveries) {
    const std::optional<chain::Recovery> recovery = chain::ParseRecovery(word);
    if (!recovery) {
      return Status::Usage("a recovery is written SLOT:HASH, as `cairn restore` prints it");
    }
    trusted.recoveries.insert(*recovery);
  }
  if (!chain::IsOrigin(cluster_key)) {
    return Status::Usage(
        "this is not a cluster key: use the line that `cairn key` prints, cairn/…");
  }
  const Result<std::string> bare = text::BareText(file);
  Result<chain::Proof> parsed =
      bare.ok() ? chain::ParseProof(bare.value()) : Status::Integrity(bare.status().message());
  if (!parsed.ok()) {
    return parsed.status();
  }
  *proof = std::move(parsed).value();
  return chain::CheckProof(*proof, trusted);
}

}  // namespace

Client::Reply ProveEntries(client::Client* client, const api::EntriesQuery& query,
                           std::vector<std::string>* parts) {
  Revision revision = 0;
  Client::Reply reply = ReplyOf(
      client::ProofClient(client, {}).Entries(query, [&](const client::HeadMemory::Met& part) {
        parts->push_back(chain::FormatProof(part.proof));
        revision = part.proven.statement->question.revision;
        return Status::Ok();
      }));
  reply.revision = revision;
  if (!reply.ok()) {
    parts->clear();
  }
  return reply;
}

Client::Reply ReadReceipt(const std::string& receipt, const std::string& cluster_key,
                          const std::vector<std::string>& recoveries, Client::Proven* proven) {
  chain::Proof proof;
  const Result<chain::Proven> checked = CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (!checked->request) {
    return ReplyOf(Status::Usage(checked->statement
                                     ? "this is a proof of entries: use CheckEntries"
                                     : "this is the proof of a head, not a receipt"));
  }
  *proven = {.request = RequestOf(checked->request->request),
             .value_hash = checked->request->digest.Hex(),
             .slot = checked->block.slot,
             .time = checked->block.time,
             .signed_at = checked->head.Time() * kSecond};
  return {};
}

Client::Reply ReadOutcome(const std::string& receipt, const std::string& cluster_key,
                          const std::vector<std::string>& recoveries,
                          Client::ProvenOutcome* outcome) {
  chain::Proof proof;
  const Result<chain::Proven> checked = CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (!checked->request || !checked->statement) {
    return ReplyOf(Status::Usage("this proof does not show the outcome of a request"));
  }
  *outcome = {checked->statement->revision, {}};
  for (const chain::StatedChange& change : checked->statement->changes) {
    if (change.kind == chain::StatedChange::Kind::kPut) {
      outcome->changes.push_back({change.key, change.digest.Hex(), 0, {}});
    } else if (change.kind == chain::StatedChange::Kind::kDelete) {
      outcome->changes.push_back({change.key, {}, 1, change.key});
    } else {
      outcome->changes.push_back({change.key, {}, change.count, change.last});
    }
  }
  return {};
}

Client::Reply ReadEntries(const std::string& proof, const std::string& cluster_key,
                          const std::vector<std::string>& recoveries,
                          Client::ProvenEntries* entries) {
  chain::Proof parsed;
  const Result<chain::Proven> checked = CheckProofFile(proof, cluster_key, recoveries, &parsed);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (checked->request || !checked->statement) {
    return ReplyOf(Status::Usage("this is a receipt or a head, not a proof of entries"));
  }
  const chain::Statement& statement = *checked->statement;
  const auto& values = parsed.statement->values;
  *entries = {.from = statement.question.from,
              .to = statement.question.to,
              .next = statement.next,
              .revision = statement.question.revision,
              .is_newest = statement.question.revision == statement.revision,
              .signed_at = checked->head.Time() * kSecond,
              .items = {}};
  for (const chain::StatedEntry& entry : statement.entries) {
    entries->items.push_back({entry.key, values ? (*values)[entries->items.size()] : "",
                              entry.digest.Hex(), entry.created, entry.revision, entry.version,
                              entry.lease});
  }
  return {};
}

}  // namespace cairn
