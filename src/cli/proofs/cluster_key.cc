#include "cli/proofs/cluster_key.h"

#include <ostream>
#include <set>

#include "base/text/text.h"
#include "client/admin.h"
#include "core/chain/head.h"
#include "core/chain/proof_check.h"

namespace cairn::cli {
namespace {

std::string WitnessPolicy(const std::string& cluster_key, const Signers& signers) {
  std::string text;
  std::string names;
  for (const auto& [node, signer] : signers) {
    const chain::Verifier log{cluster_key, chain::SignatureType::kPlain, signer.key};
    text += "log " + log.Format() + "\n";
  }
  for (const auto& [node, signer] : signers) {
    const std::string name = "node" + std::to_string(node);
    text += "witness " + name + " " + chain::MakeVerifier(cluster_key, node, signer.key).Format() +
            "\n";
    names += " " + name;
  }
  return text + "group majority " + std::to_string(QuorumOf(signers.size())) + names +
         "\nquorum majority\n";
}

/// Re-enables proofs after most signing keys were lost, and prints what verifiers must accept.
int RecoverKeys(const Invocation& command) {
  const client::OperationResult result = command.client->Prove(api::HeadCall{.recover = true});
  const Result<chain::Proof> proof =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  if (!proof.ok()) {
    return Reject(command, "key", proof.status());
  }
  // The head is not saved, because each user must accept a recovery explicitly.
  const chain::TrustAnchors claimed = chain::ClaimedAnchors(proof.value());
  if (const Result<chain::VerifiedProof> verified = chain::CheckProof(proof.value(), claimed);
      !verified.ok()) {
    return Reject(command, "key", verified.status());
  }
  std::vector<std::string> recoveries;
  recoveries.reserve(claimed.recoveries.size());
  for (const auto& [slot, hash] : claimed.recoveries) {
    recoveries.push_back(std::to_string(slot) + ":" + hash.Hex());
  }
  if (command.json) {
    const text::Json json{{"op", "key"},
                          {"ok", true},
                          {"cluster_key", claimed.cluster_key},
                          {"recoveries", recoveries}};
    *command.streams.out << text::Dump(json) << "\n";
    return FinishOutput(command.streams, Code::kOk);
  }
  *command.streams.err << (recoveries.empty()
                               ? "the cluster can issue proofs, and needs no recovery\n"
                               : "the cluster can issue proofs; to verify new ones, add:\n");
  for (const std::string& recovery : recoveries) {
    *command.streams.out << "--accept-recovery " << recovery << "\n";
  }
  return FinishOutput(command.streams, Code::kOk);
}

enum class KeyForm : std::uint8_t { kKey, kSigners, kPolicy };

Status NoClusterKeyError(const client::NodeReport& node) {
  return Status::Unavailable("no node that answers knows the cluster key yet; node " +
                             std::to_string(node.node) + " reports: " + node.report->replica.words +
                             "; see `cairn status`, and try again");
}

int PrintClusterKey(const Invocation& command, KeyForm form) {
  const auto reports = client::AwaitReports(
      *command.client, [](const api::StatusReport& report) { return !report.cluster_key.empty(); });
  if (!reports.ok()) {
    return Reject(command, "key", reports.status());
  }
  std::set<std::string> keys;
  Signers signers;
  Slot newest = 0;
  for (const client::NodeReport& node : reports.value()) {
    if (!node.report->cluster_key.empty()) {
      keys.insert(node.report->cluster_key);
      if (node.report->replica.applied >= newest) {
        newest = node.report->replica.applied;
        signers = node.report->signers;
      }
    }
  }
  if (keys.size() != 1) {
    return Reject(command, "key",
                  keys.empty() ? NoClusterKeyError(reports->front())
                               : Status::Integrity("the nodes report different cluster keys: " +
                                                   text::JoinWords(keys)));
  }
  const std::string& key = *keys.begin();
  std::vector<std::string> lines;
  for (const auto& [node, signer] : signers) {
    lines.push_back(chain::MakeVerifier(key, node, signer.key).Format());
  }
  if (command.json) {
    *command.streams.out << text::Dump({{"cluster_key", key},
                                        {"vkeys", lines},
                                        {"policy", WitnessPolicy(key, signers)}})
                         << "\n";
  } else if (form == KeyForm::kKey) {
    *command.streams.out << key << "\n";
  } else if (form == KeyForm::kPolicy) {
    *command.streams.out << WitnessPolicy(key, signers);
  } else {
    for (const std::string& line : lines) {
      *command.streams.out << line << "\n";
    }
  }
  return FinishOutput(command.streams, Code::kOk);
}

}  // namespace

void AddClusterKey(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto form = std::make_shared<KeyForm>(KeyForm::kKey);
  CLI::App* key = AddCommand(app, context, "key", "Print the cluster key, which verifies proofs",
                             form, PrintClusterKey);
  CLI::Option* signers = key->add_flag_callback(
      "--vkeys", [form] { *form = KeyForm::kSigners; }, "print the keys of the members");
  key->add_flag_callback(
         "--policy", [form] { *form = KeyForm::kPolicy; },
         "print a C2SP tlog-policy that makes other verifiers require a majority")
      ->excludes(signers);
  AddCommand(key, context, "recover",
             "Restore proofs after the loss of a majority of the signing keys", RecoverKeys);
}

}  // namespace cairn::cli
