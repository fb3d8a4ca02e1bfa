#include "cli/admin/verify_cluster.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/admin/verify_states.h"
#include "client/admin.h"
#include "client/membership_view.h"
#include "core/chain/block_format.h"

namespace cairn::cli {
namespace {

/// The check restarts if a node prunes a block that it needs.
constexpr int kMaxVerifyAttempts = 10;

std::string NodeLabel(NodeId node) { return "node " + std::to_string(node); }

class ClusterVerifier {
 public:
  explicit ClusterVerifier(client::Client* client) : client_(client) {}

  ClusterVerdict Run(bool full) {
    const std::vector<client::NodeReport> reports = client_->StatusOfAll();
    const Members table = client::BuildMembershipView(reports).table;
    voters_ = table.CountVoters();
    for (const client::NodeReport& report : reports) {
      const Member* const member = table.Find(report.node);
      NodeVerdict node;
      node.node = report.node;
      node.votes = member != nullptr && member->is_voter();
      node.reachable = report.report.has_value();
      node.is_starting = report.is_starting;
      node.decided = node.reachable ? report.report->replica.decided : 0;
      node.base = node.reachable ? report.report->replica.base : 0;
      node.problem = node.reachable
                         ? Status::Ok()
                         : Status(report.refused == Code::kOk ? Code::kUnavailable : report.refused,
                                  report.reason);
      verdict_.nodes.push_back(std::move(node));
      if (report.report) {
        if (const auto lost = report.report->coded_notes.find(api::NoteCode::kLostFiles);
            lost != report.report->coded_notes.end()) {
          verdict_.nodes.back().problem = Status::Integrity(lost->second);
        }
        RecordLostProofs(report.report->coded_notes);
        eras_[report.node] = report.report->era;
      }
    }
    ExcludeNodesBelowBase();
    if (ChooseReference()) {
      for (NodeVerdict& node : verdict_.nodes) {
        CompareWithReference(&node);
      }
      for (NodeVerdict& node : verdict_.nodes) {
        if (full || node.node == verdict_.reference) {
          VerifyChain(&node);
        }
      }
    }
    verdict_.status = OverallStatus();
    if (verdict_.status.ok()) {
      verdict_.status = CompareStates(table);
    }
    if (verdict_.status.ok() && full) {
      verdict_.undone = DescribeUnverifiedNodes();
    }
    return std::move(verdict_);
  }

  [[nodiscard]] bool was_pruned() const { return was_pruned_; }

 private:
  /// Records the node's error. kUnavailable and kCompacted also mark the node as unreachable.
  void RecordError(NodeVerdict* node, const Status& status) {
    if (status.code() == Code::kCompacted) {
      was_pruned_ = node->below_base = true;
      return RecordError(node, Status::Unavailable("it pruned blocks while they were being read"));
    }
    node->reachable = node->reachable && status.code() != Code::kUnavailable;
    node->problem = status;
  }

  void RecordLostProofs(const api::CodedNotes& notes) {
    if (const auto note = notes.find(api::NoteCode::kLostProofs); note != notes.end()) {
      proof_status_ = Status::Integrity(note->second);
    }
  }

  /// A node that has not reached another node's base shares no block with that node.
  void ExcludeNodesBelowBase() {
    const Slot base = std::ranges::max(verdict_.nodes, {}, &NodeVerdict::base).base;
    for (NodeVerdict& node : verdict_.nodes) {
      if (node.reachable && node.decided < base) {
        node.below_base = true;
        RecordError(&node, Status::Unavailable("it has not reached slot " + std::to_string(base) +
                                               ", below which another node has pruned its blocks"));
      }
    }
  }

  [[nodiscard]] std::size_t CountReachableVoters() const {
    return static_cast<std::size_t>(
        std::count_if(verdict_.nodes.begin(), verdict_.nodes.end(),
                      [](const NodeVerdict& node) { return node.reachable && node.votes; }));
  }

  /// Returns the node's hash at `slot`. On failure, records the error and returns nullopt.
  std::optional<Hash> FetchHash(NodeVerdict* node, Slot slot) {
    const auto known = hashes_.find({node->node, slot});
    if (known != hashes_.end()) {
      return known->second;
    }
    std::optional<Hash> hash;
    const Status status =
        client::ReadChain(*client_, node->node, slot, slot,
                          [&hash](const Block& block, Slot /*decided*/) { hash = block.hash; });
    if (!status.ok()) {
      RecordError(node, status);
      return std::nullopt;
    }
    hashes_[{node->node, slot}] = *hash;
    return hash;
  }

  /// Chooses the most advanced node of the largest group that agrees at the common slot.
  bool ChooseReference() {
    if (CountReachableVoters() < QuorumOf(voters_)) {
      return false;
    }
    std::optional<Slot> common;
    for (const NodeVerdict& node : verdict_.nodes) {
      if (node.reachable) {
        common = std::min(common.value_or(node.decided), node.decided);
      }
    }
    verdict_.common = *common;
    std::map<Hash, std::vector<NodeVerdict*>> groups;
    for (NodeVerdict& node : verdict_.nodes) {
      if (!node.reachable) {
        continue;
      }
      if (const auto hash = FetchHash(&node, *common)) {
        groups[*hash].push_back(&node);
      }
    }
    const std::vector<NodeVerdict*>* largest = nullptr;
    for (const auto& [hash, nodes] : groups) {
      if (largest == nullptr || nodes.size() > largest->size()) {
        largest = &nodes;
        verdict_.hash = hash;
      }
    }
    if (largest == nullptr) {
      return false;
    }
    reference_ = *std::max_element(
        largest->begin(), largest->end(),
        [](const NodeVerdict* a, const NodeVerdict* b) { return a->decided < b->decided; });
    verdict_.reference = reference_->node;
    return true;
  }

  void CompareWithReference(NodeVerdict* node) {
    if (!node->reachable || !node->problem.ok()) {
      return;
    }
    node->compared = std::min(node->decided, reference_->decided);
    const auto hash = FetchHash(node, node->compared);
    const auto reference = FetchHash(reference_, node->compared);
    if (hash && reference && *hash != *reference) {
      FindFirstDifference(node);
    }
  }

  /// Uses binary search: all hashes are equal below the first difference, and none from there on.
  void FindFirstDifference(NodeVerdict* node) {
    const Slot base = std::max(node->base, reference_->base);
    Slot low = base;
    Slot high = node->compared;
    while (low < high) {
      const Slot middle = low + (high - low) / 2;
      const auto hash = FetchHash(node, middle);
      const auto reference = FetchHash(reference_, middle);
      if (!hash || !reference) {
        return;
      }
      (*hash == *reference ? low : high) = *hash == *reference ? middle + 1 : middle;
    }
    const auto hash = FetchHash(node, low);
    const auto reference = FetchHash(reference_, low);
    if (!hash || !reference) {
      return;
    }
    node->first_difference = low;
    node->problem = Status::Integrity(
        "DISAGREEMENT: " + NodeLabel(node->node) + " and " + NodeLabel(reference_->node) +
        " have different decided blocks from slot " + std::to_string(low) +
        (base != 0 && low == base ? " on, or earlier: " : " on: ") + hash->Hex() + " and " +
        reference->Hex() +
        (eras_[node->node] == eras_[reference_->node]
             ? ". This must never happen: stop both and run `cairn verify` on their directories."
             : ". They belong to different eras: stop the one that uses a directory from before "
               "the last `cairn restore` or `cairn recover`."));
  }

  /// Ignores the node list, because the file's nodes need not be those that formed the cluster.
  [[nodiscard]] bool IsExpectedGenesis(const Block& block) const {
    const Result<chain::GenesisParameters> found = chain::ReadGenesis(block);
    if (!found.ok()) {
      return false;
    }
    chain::GenesisParameters expected = config::ParametersOf(client_->cluster());
    expected.nodes = found->nodes;
    return block.hash == chain::MakeGenesis(expected)->hash;
  }

  void VerifyChain(NodeVerdict* node) {
    if (!node->reachable || !node->problem.ok()) {
      return;
    }
    std::uint64_t requests = 0;
    Hash last;
    const Status status = client::ReadChain(
        *client_, node->node, std::nullopt, node->decided,
        [&](const Block& block, Slot /*decided*/) {
          node->base = node->blocks == 0 ? block.slot() : node->base;
          if (block.slot() == 0 && !IsExpectedGenesis(block)) {
            node->problem = Status::Integrity(
                NodeLabel(node->node) +
                " has a different genesis block from the one that the cluster file " +
                client_->cluster().path + " defines: " + block.hash.Hex());
          }
          ++node->blocks;
          requests += block.requests.size();
          last = block.hash;
        });
    if (!status.ok()) {
      return RecordError(node, status);
    }
    const auto known = hashes_.find({node->node, node->decided});
    if (known != hashes_.end() && last != known->second) {
      node->problem =
          Status::Integrity(NodeLabel(node->node) + " gave two different blocks for slot " +
                            std::to_string(node->decided) + ", which is decided.");
    }
    verdict_.blocks += node->blocks;
    verdict_.requests += requests;
  }

  Status CompareStates(const Members& table) {
    std::vector<NodeId> reachable;
    for (const NodeVerdict& node : verdict_.nodes) {
      if (node.reachable) {
        reachable.push_back(node.node);
      }
    }
    const Result<std::vector<NodeId>> equal = VerifyStates(client_, reachable, table);
    for (NodeVerdict& node : verdict_.nodes) {
      node.has_equal_state =
          equal.ok() && equal->size() > 1 && std::ranges::count(equal.value(), node.node) > 0;
    }
    return equal.status();
  }

  [[nodiscard]] std::string DescribeUnverifiedNodes() const {
    std::vector<NodeId> ids;
    for (const NodeVerdict& node : verdict_.nodes) {
      if (!node.problem.ok() || (!node.has_equal_state && verdict_.nodes.size() > 1)) {
        ids.push_back(node.node);
      }
    }
    return ids.empty() ? ""
                       : "the chain or state of " + text::NodesText(ids) +
                             " was not verified; check `cairn status`, or leave --full out to "
                             "verify only the nodes that answer";
  }

  [[nodiscard]] Status OverallStatus() const {
    for (const NodeVerdict& node : verdict_.nodes) {
      if (!node.problem.ok() && node.problem.code() != Code::kUnavailable &&
          node.problem.code() != Code::kDenied) {
        return Status::Integrity(node.first_difference
                                     ? node.problem.message()
                                     : NodeLabel(node.node) + ": " + node.problem.message());
      }
    }
    for (const NodeVerdict& node : verdict_.nodes) {
      if (node.problem.code() == Code::kDenied) {
        return Status::Denied(NodeLabel(node.node) + ": " + node.problem.message());
      }
    }
    if (was_pruned_) {
      return Status::Unavailable(
          "the nodes kept pruning blocks during the check; try again, or keep blocks for longer "
          "with `cairn retain`");
    }
    if (CountReachableVoters() < QuorumOf(voters_)) {
      return Status::Unavailable(
          "no majority to compare: " + std::to_string(CountReachableVoters()) + " of " +
          std::to_string(voters_) + (voters_ == verdict_.nodes.size() ? " nodes" : " voters") +
          (std::ranges::any_of(verdict_.nodes, &NodeVerdict::is_starting) ? " can serve, "
                                                                          : " answer, ") +
          std::to_string(QuorumOf(voters_)) + (voters_ == 1 ? " is needed" : " are needed"));
    }
    return reference_ != nullptr && reference_->reachable
               ? proof_status_
               : Status::Unavailable(
                     NodeLabel(verdict_.reference) +
                     " stopped answering while its chain was being verified; try again");
  }

  client::Client* client_;
  ClusterVerdict verdict_;
  std::size_t voters_ = 0;
  bool was_pruned_ = false;
  Status proof_status_;  // an error if the cluster can't produce proofs
  std::map<NodeId, Hash> eras_;
  NodeVerdict* reference_ = nullptr;
  std::map<std::pair<NodeId, Slot>, Hash> hashes_;
};

std::string NodeLine(const NodeVerdict& node, const ClusterVerdict& verdict) {
  if (!node.reachable) {
    return node.problem.code() != Code::kUnavailable ? "NOT COMPARED"
           : node.below_base || node.is_starting     ? "not compared: " + node.problem.message()
                                                     : "no answer";
  }
  std::string line = "decided up to slot " + text::CountText(node.decided);
  if (node.first_difference) {
    line += ", DIFFERENT from slot " + text::CountText(*node.first_difference) + " on";
  } else if (!node.problem.ok()) {
    line += ", DOES NOT VERIFY";
  } else if (verdict.reference == 0) {
    line += ", not compared";
  } else if (node.node != verdict.reference) {
    line += ", equal to " + NodeLabel(verdict.reference) + " up to slot " +
            text::CountText(node.compared);
  }
  return line + (node.blocks > 0 && node.problem.ok()
                     ? ", " + text::Plural(node.blocks, "block") + " verified" +
                           (node.base == 0
                                ? ""
                                : ", from its base at slot " + text::CountText(node.base) + " on")
                     : "");
}

std::string StatesLine(const ClusterVerdict& verdict) {
  std::vector<NodeId> equal;
  for (const NodeVerdict& node : verdict.nodes) {
    if (node.has_equal_state) {
      equal.push_back(node.node);
    }
  }
  return equal.empty()
             ? "states are compared only if several nodes answer, and all run this release"
             : "a majority confirms the whole state of " + text::NodesText(equal);
}

}  // namespace

ClusterVerdict VerifyCluster(client::Client* client, bool full) {
  for (int attempt = 1;; ++attempt) {
    ClusterVerifier verifier(client);
    ClusterVerdict verdict = verifier.Run(full);
    if (!verifier.was_pruned() || verdict.status.code() == Code::kIntegrity ||
        attempt == kMaxVerifyAttempts) {
      return verdict;
    }
  }
}

std::string VerdictText(const ClusterVerdict& verdict) {
  std::string text;
  for (const NodeVerdict& node : verdict.nodes) {
    text += NodeLabel(node.node) + ": " + NodeLine(node, verdict) + "\n";
  }
  if (verdict.status.ok()) {
    text += "the nodes that answer have the same chain up to slot " +
            text::CountText(verdict.common) + " (" + verdict.hash.Hex() + "); " +
            text::Plural(verdict.blocks, "block") + " and " +
            text::Plural(verdict.requests, "request") +
            " verified: hashes, links, nonces and request roots\n" + StatesLine(verdict) + "\n";
  }
  return text;
}

text::Json VerdictJson(const ClusterVerdict& verdict) {
  const auto message = [](const Status& status) {
    return status.ok() ? text::Json(nullptr) : text::Json(status.message());
  };
  text::Json json;
  json["ok"] = verdict.status.ok();
  json["error"] = verdict.status.ok() ? text::Json(nullptr)
                                      : text::Json(std::string(CodeName(verdict.status.code())));
  json["message"] = message(verdict.status);
  json["common_slot"] = verdict.reference == 0 ? text::Json(nullptr) : text::Json(verdict.common);
  json["hash"] = verdict.reference == 0 ? text::Json(nullptr) : text::Json(verdict.hash.Hex());
  json["reference"] = verdict.reference == 0 ? text::Json(nullptr) : text::Json(verdict.reference);
  json["blocks"] = verdict.blocks;
  json["requests"] = verdict.requests;
  json["nodes"] = text::Json::array();
  for (const NodeVerdict& node : verdict.nodes) {
    text::Json entry;
    entry["id"] = node.node;
    entry["reachable"] = node.reachable;
    entry["decided"] = node.reachable ? text::Json(node.decided) : text::Json(nullptr);
    const bool compared = node.reachable && verdict.reference != 0;
    entry["compared"] = compared ? text::Json(node.compared) : text::Json(nullptr);
    entry["equal"] =
        compared ? text::Json(!node.first_difference && node.problem.ok()) : text::Json(nullptr);
    entry["first_difference"] =
        node.first_difference ? text::Json(*node.first_difference) : text::Json(nullptr);
    entry["blocks"] = node.blocks;
    entry["equal_state"] = node.has_equal_state ? text::Json(true) : text::Json(nullptr);
    if (node.base != 0) {
      entry["base"] = node.base;
    }
    entry["message"] = message(node.problem);
    json["nodes"].push_back(std::move(entry));
  }
  return json;
}

}  // namespace cairn::cli
