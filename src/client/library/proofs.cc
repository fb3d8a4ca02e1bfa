// The library's calls that get and check proofs.

#include <optional>
#include <string>
#include <vector>

#include "api/operation.h"
#include "api/range.h"
#include "chain/head.h"
#include "chain/proof_check.h"
#include "chain/recovery.h"
#include "client/library/library.h"
#include "client/library/types.h"
#include "client/proof_client.h"
#include "common/limits.h"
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

}  // namespace

Client::Reply Client::Put(const std::string& key, const std::string& value, std::string* receipt) {
  receipt->clear();
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ReplyOf(client.Put(key, value));
    if (reply.ok()) {
      const auto met = client::ProofClient(&client, {}).Receipt(client.last_write());
      *receipt = met.ok() ? chain::FormatProof(met->proof) : "";
      reply.message = met.status().message();
    }
  });
  return reply;
}

Client::Reply Client::Receipt(const std::string& key, std::string* receipt) {
  return ReceiptAt(key, 0, receipt);
}

Client::Reply Client::ReceiptAt(const std::string& key, std::uint64_t revision,
                                std::string* receipt) {
  receipt->clear();
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    const auto met = client::ProofClient(&client, {}).ReceiptAt(key, revision, false);
    *receipt = met.ok() ? chain::FormatProof(met->proof) : "";
    reply = ReplyOf(met.status());
  });
  return reply;
}

Client::Reply Client::ProveKey(const std::string& key, std::uint64_t revision, std::string* proof) {
  proof->clear();
  if (const cairn::Status valid = api::CheckKey(key); !valid.ok()) {
    return ReplyOf(valid);
  }
  Reply reply = Closed();
  std::vector<std::string> parts;
  impl_->Do([&](client::Client& client) {
    reply = ProveEntries(&client, {key, api::KeyAfter(key), revision}, &parts);
  });
  *proof = parts.empty() ? "" : parts.front();
  return reply;
}

Client::Reply Client::ProvePrefix(const std::string& prefix, std::uint64_t revision,
                                  std::vector<std::string>* parts) {
  parts->clear();
  if (prefix.size() > kMaxKeyBytes) {
    return ReplyOf(api::CheckKey(prefix));
  }
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    reply = ProveEntries(&client, {prefix, api::EndOfPrefix(prefix), revision}, parts);
  });
  return reply;
}

Client::Reply Client::CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                                   Proven* proven) {
  return CheckReceipt(receipt, cluster_key, {}, proven);
}

Client::Reply Client::CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries, Proven* proven) {
  chain::Proof proof;
  const Result<chain::Proven> checked = CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (!checked->request) {
    return ReplyOf(cairn::Status::Usage(checked->statement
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

Client::Reply Client::CheckOutcome(const std::string& receipt, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   ProvenOutcome* outcome) {
  chain::Proof proof;
  const Result<chain::Proven> checked = CheckProofFile(receipt, cluster_key, recoveries, &proof);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (!checked->request || !checked->statement) {
    return ReplyOf(cairn::Status::Usage("this proof does not show the outcome of a request"));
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

Client::Reply Client::CheckEntries(const std::string& proof, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   ProvenEntries* entries) {
  chain::Proof parsed;
  const Result<chain::Proven> checked = CheckProofFile(proof, cluster_key, recoveries, &parsed);
  if (!checked.ok()) {
    return ReplyOf(checked.status());
  }
  if (checked->request || !checked->statement) {
    return ReplyOf(cairn::Status::Usage("this is a receipt or a head, not a proof of entries"));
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
