// The verbs that ask the cluster for proofs: receipt, head, key, and the receipt of a put.

#include <charconv>
#include <ostream>
#include <set>
#include <utility>

#include "chain/checkpoint.h"
#include "cli/proofs/proof_file.h"
#include "cli/verbs.h"
#include "client/proof_client.h"
#include "storage/files/files.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

/// SLOT or SLOT:INDEX.
Result<api::ReceiptCall> ParsePlace(const std::string& what) {
  api::ReceiptCall call;
  const char* const end = what.data() + what.size();
  auto parsed = std::from_chars(what.data(), end, call.slot);
  if (parsed.ec == std::errc() && parsed.ptr != end && *parsed.ptr == ':') {
    parsed = std::from_chars(parsed.ptr + 1, end, call.index);
  }
  return parsed.ec == std::errc() && parsed.ptr == end
             ? Result<api::ReceiptCall>(call)
             : cairn::Status::Usage(text::Quote(what) +
                                    " is no place in the chain: write SLOT or SLOT:INDEX");
}

std::string PolicyText(const std::string& cluster_key, const Signers& signers) {
  std::string text;
  std::string names;
  for (const auto& [node, signer] : signers) {
    const chain::Verifier log{cluster_key, chain::SignatureType::kPlain, signer.key};
    text += "log " + log.Text() + "\n";
  }
  for (const auto& [node, signer] : signers) {
    const std::string name = "node" + std::to_string(node);
    text +=
        "witness " + name + " " + chain::VerifierOf(cluster_key, node, signer.key).Text() + "\n";
    names += " " + name;
  }
  return text + "group majority " + std::to_string(QuorumOf(signers.size())) + names +
         "\nquorum majority\n";
}

}  // namespace

int Verbs::WriteProof(const std::string& op, const Result<client::HeadMemory::Met>& met,
                      const std::string& file) {
  const std::string bytes = met.ok() ? chain::FormatProof(met->proof) : "";
  const cairn::Status written = met.ok() && !file.empty()
                                    ? storage::ReplaceFile(storage::AbsolutePath(file), bytes)
                                    : met.status();
  if (!written.ok()) {
    return Reject(op, written);
  }
  const std::string& key = met->proven.head.head.origin;
  if (json_) {
    text::Json json{{"op", op}, {"ok", true}, {"cluster_key", key}};
    json[file.empty() ? "proof" : "file"] = file.empty() ? bytes : file;
    *streams_.out << text::Dump(json) << "\n";
  } else if (file.empty()) {
    *streams_.out << bytes;
  } else {
    *streams_.err << "the proof is in " << file << "; who checks it needs the cluster key " << key
                  << "\n";
  }
  if (met->first_use && !json_) {
    *streams_.err << "you meet this cluster for the first time: compare its key, " << key
                  << ", with what others know\n";
  }
  return Written(streams_, Code::kOk);
}

int Verbs::SaveReceipt(const std::string& file) {
  return WriteProof("receipt", client::ProofClient(client_, {}).Receipt(client_->last_write()),
                    file);
}

int Verbs::Receipt(const std::string& what, const std::string& key, const std::string& file,
                   bool hash_only, const chain::Trusted& trusted) {
  client::ProofClient proofs(client_, trusted);
  if (!key.empty()) {
    return WriteProof("receipt", proofs.ReceiptOf(key, hash_only), file);
  }
  const Result<api::ReceiptCall> call = ParsePlace(what);
  if (!call.ok()) {
    return Reject("receipt", call.status());
  }
  api::ReceiptCall wanted = call.value();
  wanted.hash_only = hash_only;
  return WriteProof("receipt", proofs.Receipt(wanted), file);
}

int Verbs::RefreshReceipt(const std::string& file, const chain::Trusted& trusted) {
  const Result<chain::Proof> proof = ReadProof(file);
  if (!proof.ok()) {
    return Reject("receipt", proof.status());
  }
  if (!proof->request) {
    return Reject("receipt", cairn::Status::Usage(file + " is the proof of a head: `cairn head` "
                                                         "makes a newer one"));
  }
  const api::ReceiptCall call{
      .slot = proof->slot, .index = proof->request->index, .hash_only = !proof->request->shown};
  const auto renewed = client::ProofClient(client_, trusted).Receipt(call);
  if (renewed.ok() && renewed->proof.header != proof->header) {
    return Reject("receipt", cairn::Status::Integrity(
                                 "the cluster has another block at slot " +
                                 std::to_string(proof->slot) + " than " + file +
                                 ": the file is of another cluster, or somebody rewrote the "
                                 "history; it stays as it is"));
  }
  return WriteProof("receipt", renewed, file);
}

int Verbs::Head(Slot slot, const std::optional<std::uint64_t>& older, const std::string& file,
                const chain::Trusted& trusted) {
  client::ProofClient proofs(client_, trusted);
  return WriteProof("head", older ? proofs.HeadSince(slot, *older) : proofs.Head(slot), file);
}

int Verbs::RecoverKeys() {
  const client::OperationResult result = client_->Prove(api::HeadCall{.recover = true});
  const Result<chain::Proof> proof =
      result.ok() ? chain::ParseProof(result.value) : cairn::Status(result.code, result.message);
  if (!proof.ok()) {
    return Reject("key", proof.status());
  }
  // Nothing is remembered: to accept a recovery is left to each user.
  const chain::Trusted claimed = chain::ClaimedBy(proof.value());
  if (const Result<chain::Proven> proven = chain::CheckProof(proof.value(), claimed);
      !proven.ok()) {
    return Reject("key", proven.status());
  }
  std::vector<std::string> words;
  words.reserve(claimed.recoveries.size());
  for (const auto& [slot, hash] : claimed.recoveries) {
    words.push_back(std::to_string(slot) + ":" + hash.Hex());
  }
  if (json_) {
    const text::Json json{
        {"op", "key"}, {"ok", true}, {"cluster_key", claimed.cluster_key}, {"recoveries", words}};
    *streams_.out << text::Dump(json) << "\n";
    return Written(streams_, Code::kOk);
  }
  *streams_.err << (words.empty()
                        ? "the cluster gives proofs, and needs no recovery\n"
                        : "the cluster gives proofs; tell all who check new ones to add:\n");
  for (const std::string& word : words) {
    *streams_.out << "--accept-recovery " << word << "\n";
  }
  return Written(streams_, Code::kOk);
}

int Verbs::ClusterKey(KeyForm form) {
  std::set<std::string> keys;
  Signers signers;
  Slot newest = 0;
  for (const client::NodeReport& node : client_->StatusOfAll()) {
    if (node.report && !node.report->cluster_key.empty()) {
      keys.insert(node.report->cluster_key);
      if (node.report->replica.applied >= newest) {
        newest = node.report->replica.applied;
        signers = node.report->signers;
      }
    }
  }
  if (keys.size() != 1) {
    return Reject("key", keys.empty()
                             ? cairn::Status::Unavailable(
                                   "no node that answers knows a cluster key: all nodes must be up "
                                   "once with a program that can prove things")
                             : cairn::Status::Integrity("the nodes name different cluster keys: " +
                                                        text::JoinWords(keys)));
  }
  const std::string& key = *keys.begin();
  std::vector<std::string> lines;
  for (const auto& [node, signer] : signers) {
    lines.push_back(chain::VerifierOf(key, node, signer.key).Text());
  }
  if (json_) {
    *streams_.out << text::Dump({{"cluster_key", key},
                                 {"vkeys", lines},
                                 {"policy", PolicyText(key, signers)}})
                  << "\n";
  } else if (form == KeyForm::kKey) {
    *streams_.out << key << "\n";
  } else if (form == KeyForm::kPolicy) {
    *streams_.out << PolicyText(key, signers);
  } else {
    for (const std::string& line : lines) {
      *streams_.out << line << "\n";
    }
  }
  return Written(streams_, Code::kOk);
}

}  // namespace cairn::cli
