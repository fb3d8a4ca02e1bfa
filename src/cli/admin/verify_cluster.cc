#include "cli/admin/verify_cluster.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/admin/verify_states.h"
#include "client/admin.h"
#include "client/roll.h"
#include "core/chain/block_format.h"

namespace cairn::cli {
namespace {

/// The check restarts if a node prunes a block that it needs.
constexpr int kMaxComparisons = 10;

std::string Name(NodeId node) { return "node " + std::to_string(node); }

class Comparison {
 public:
  explicit Comparison(client::Client* client) : client_(client) {}

  ClusterVerdict Run(bool full) {
    const std::vector<client::NodeReport> reports = client_->StatusOfAll();
    const Members table = client::TakeRoll(reports).table;
    voters_ = table.CountVoters();
    for (const client::NodeReport& report : reports) {
      const Member* const member = table.Find(report.node);
      NodeVerdict node;
      node.node = report.node;
      node.votes = member != nullptr && member->votes();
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
        NoteLostProofs(report.report->coded_notes);
        eras_[report.node] = report.report->era;
      }
    }
    LeaveOutBelowBases();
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
    verdict_.status = Conclude();
    if (verdict_.status.ok()) {
      verdict_.status = CompareStates(table);
    }
    return std::move(verdict_);
  }

  [[nodiscard]] bool was_pruned() const { return was_pruned_; }

 private:
  /// Records the node's error. kUnavailable and kCompacted also mark the node as unreachable.
  void Note(NodeVerdict* node, const Status& status) {
    if (status.code() == Code::kCompacted) {
      was_pruned_ = node->below_a_base = true;
      return Note(node, Status::Unavailable("it pruned blocks while they were being read"));
    }
    node->reachable = node->reachable && status.code() != Code::kUnavailable;
    node->problem = status;
  }

  void NoteLostProofs(const api::CodedNotes& notes) {
    if (const auto note = notes.find(api::NoteCode::kLostProofs); note != notes.end()) {
      proofs_ = Status::Integrity(note->second);
    }
  }

  /// A node that has not reached another node's base shares no block with that node.
  void LeaveOutBelowBases() {
    const Slot base = std::ranges::max(verdict_.nodes, {}, &NodeVerdict::base).base;
    for (NodeVerdict& node : verdict_.nodes) {
      if (node.reachable && node.decided < base) {
        node.below_a_base = true;
        Note(&node, Status::Unavailable("it has not reached slot " + std::to_string(base) +
                                        ", below which another node has pruned its blocks"));
      }
    }
  }

  [[nodiscard]] std::size_t Answering() const {
    return static_cast<std::size_t>(
        std::count_if(verdict_.nodes.begin(), verdict_.nodes.end(),
                      [](const NodeVerdict& node) { return node.reachable && node.votes; }));
  }

  /// Returns the node's hash at `slot`. On failure, records the error and returns nullopt.
  std::optional<Hash> HashOf(NodeVerdict* node, Slot slot) {
    const auto known = hashes_.find({node->node, slot});
    if (known != hashes_.end()) {
      return known->second;
    }
    std::optional<Hash> hash;
    const Status status =
        client::ReadChain(*client_, node->node, slot, slot,
                          [&hash](const Block& block, Slot /*decided*/) { hash = block.hash; });
    if (!status.ok()) {
      Note(node, status);
      return std::nullopt;
    }
    hashes_[{node->node, slot}] = *hash;
    return hash;
  }

  /// Chooses the most advanced node of the largest group that agrees at the common slot.
  bool ChooseReference() {
    if (Answering() < QuorumOf(voters_)) {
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
      if (const auto hash = HashOf(&node, *common)) {
        groups[*hash].push_back(&node);
      }
    }
    const std::vector<NodeVerdict*>* most = nullptr;
    for (const auto& [hash, nodes] : groups) {
      if (most == nullptr || nodes.size() > most->size()) {
        most = &nodes;
        verdict_.hash = hash;
      }
    }
    if (most == nullptr) {
      return false;
    }
    reference_ = *std::max_element(
        most->begin(), most->end(),
        [](const NodeVerdict* a, const NodeVerdict* b) { return a->decided < b->decided; });
    verdict_.reference = reference_->node;
    return true;
  }

  void CompareWithReference(NodeVerdict* node) {
    if (!node->reachable || !node->problem.ok()) {
      return;
    }
    node->compared = std::min(node->decided, reference_->decided);
    const auto its = HashOf(node, node->compared);
    const auto reference = HashOf(reference_, node->compared);
    if (its && reference && *its != *reference) {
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
      const auto its = HashOf(node, middle);
      const auto reference = HashOf(reference_, middle);
      if (!its || !reference) {
        return;
      }
      (*its == *reference ? low : high) = *its == *reference ? middle + 1 : middle;
    }
    const auto its = HashOf(node, low);
    const auto reference = HashOf(reference_, low);
    if (!its || !reference) {
      return;
    }
    node->first_difference = low;
    node->problem = Status::Integrity(
        "DISAGREEMENT: " + Name(node->node) + " and " + Name(reference_->node) +
        " have different decided blocks from slot " + std::to_string(low) +
        (base != 0 && low == base ? " on, or earlier: " : " on: ") + its->Hex() + " and " +
        reference->Hex() +
        (eras_[node->node] == eras_[reference_->node]
             ? ". This must never happen: stop both and run `cairn verify` on their directories."
             : ". They belong to different eras: stop the one that uses a directory from before "
               "the last `cairn restore` or `cairn recover`."));
  }

  /// Ignores the node list, because the file's nodes need not be those that formed the cluster.
  [[nodiscard]] bool IsGenesisOfFile(const Block& block) const {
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
          if (block.slot() == 0 && !IsGenesisOfFile(block)) {
            node->problem = Status::Integrity(
                Name(node->node) +
                " has a different genesis block from the one that the cluster file " +
                client_->cluster().path + " defines: " + block.hash.Hex());
          }
          ++node->blocks;
          requests += block.requests.size();
          last = block.hash;
        });
    if (!status.ok()) {
      return Note(node, status);
    }
    const auto known = hashes_.find({node->node, node->decided});
    if (known != hashes_.end() && last != known->second) {
      node->problem = Status::Integrity(Name(node->node) + " gave two different blocks for slot " +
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

  [[nodiscard]] Status Conclude() const {
    for (const NodeVerdict& node : verdict_.nodes) {
      if (!node.problem.ok() && node.problem.code() != Code::kUnavailable &&
          node.problem.code() != Code::kDenied) {
        return Status::Integrity(node.first_difference
                                     ? node.problem.message()
                                     : Name(node.node) + ": " + node.problem.message());
      }
    }
    for (const NodeVerdict& node : verdict_.nodes) {
      if (node.problem.code() == Code::kDenied) {
        return Status::Denied(Name(node.node) + ": " + node.problem.message());
      }
    }
    if (was_pruned_) {
      return Status::Unavailable(
          "the nodes kept pruning blocks during the check; try again, or keep blocks for longer "
          "with `cairn retain`");
    }
    if (Answering() < QuorumOf(voters_)) {
      return Status::Unavailable(
          "no majority to compare: " + std::to_string(Answering()) + " of " +
          std::to_string(voters_) + (voters_ == verdict_.nodes.size() ? " nodes" : " voters") +
          (std::ranges::any_of(verdict_.nodes, &NodeVerdict::is_starting) ? " can serve, "
                                                                          : " answer, ") +
          std::to_string(QuorumOf(voters_)) + (voters_ == 1 ? " is needed" : " are needed"));
    }
    return reference_ != nullptr && reference_->reachable
               ? proofs_
               : Status::Unavailable(
                     Name(verdict_.reference) +
                     " stopped answering while its chain was being verified; try again");
  }

  client::Client* client_;
  ClusterVerdict verdict_;
  std::size_t voters_ = 0;
  bool was_pruned_ = false;
  Status proofs_;  // an error if the cluster can't produce proofs
  std::map<NodeId, Hash> eras_;
  NodeVerdict* reference_ = nullptr;
  std::map<std::pair<NodeId, Slot>, Hash> hashes_;
};

std::string NodeLine(const NodeVerdict& node, const ClusterVerdict& verdict) {
  if (!node.reachable) {
    return node.problem.code() != Code::kUnavailable ? "NOT COMPARED"
           : node.below_a_base || node.is_starting   ? "not compared: " + node.problem.message()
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
    line +=
        ", equal to " + Name(verdict.reference) + " up to slot " + text::CountText(node.compared);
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
    Comparison comparison(client);
    ClusterVerdict verdict = comparison.Run(full);
    if (!comparison.was_pruned() || verdict.status.code() == Code::kIntegrity ||
        attempt == kMaxComparisons) {
      return verdict;
    }
  }
}

std::string VerdictText(const ClusterVerdict& verdict) {
  std::string text;
  for (const NodeVerdict& node : verdict.nodes) {
    text += Name(node.node) + ": " + NodeLine(node, verdict) + "\n";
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
    text::Json one;
    one["id"] = node.node;
    one["reachable"] = node.reachable;
    one["decided"] = node.reachable ? text::Json(node.decided) : text::Json(nullptr);
    const bool compared = node.reachable && verdict.reference != 0;
    one["compared"] = compared ? text::Json(node.compared) : text::Json(nullptr);
    one["equal"] =
        compared ? text::Json(!node.first_difference && node.problem.ok()) : text::Json(nullptr);
    one["first_difference"] =
        node.first_difference ? text::Json(*node.first_difference) : text::Json(nullptr);
    one["blocks"] = node.blocks;
    one["equal_state"] = node.has_equal_state ? text::Json(true) : text::Json(nullptr);
    if (node.base != 0) {
      one["base"] = node.base;
    }
    one["message"] = message(node.problem);
    json["nodes"].push_back(std::move(one));
  }
  return json;
}

}  // namespace cairn::cli
