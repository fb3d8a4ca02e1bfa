#include "node/health/state_monitor.h"

#include <spdlog/spdlog.h>

#include <utility>
#include <vector>

#include "base/text/text.h"

namespace cairn::node {

Status StateMonitor::Poll() {
  if (std::string text = DescribeDifferences(); text != logged_differences_) {
    logged_differences_ = std::move(text);
    if (logged_differences_.empty()) {
      spdlog::info("no member's state differs from this node's any more");
    } else {
      spdlog::error("THE STATES DIFFER: {}", logged_differences_);
    }
  }
  const std::optional<Result<std::uint64_t>> digest = hasher_ ? hasher_->Poll() : std::nullopt;
  if (!digest) {
    return Status::Ok();
  }
  hasher_.reset();
  comparison_->OnHashed(digest->ok() ? std::optional(digest->value()) : std::nullopt);
  if (digest->ok() || digest->status().code() == Code::kIntegrity) {
    return digest->status();
  }
  spdlog::warn("could not compare its state with the other nodes, and will try again: {}",
               digest->status().message());
  return Status::Ok();
}

std::string StateMonitor::DescribeDifferences() const {
  std::vector<NodeId> outvoted;
  std::vector<NodeId> undecided;
  for (const auto& [node, difference] : comparison_->Differences()) {
    (difference.is_outvoted ? outvoted : undecided).push_back(node);
  }
  if (!undecided.empty()) {
    return "its state differs from that of " + text::NodesText(undecided) +
           ", and no majority confirms either: start all nodes. If all run, stop each in turn, and "
           "run `cairn verify` on its directory";
  }
  return outvoted.empty() ? ""
                          : "the majority has another state than " + text::NodesText(outvoted) +
                                ": check memory and disk there. Unless the log there shows a "
                                "rebuild, stop the node, and run `cairn verify` on its directory";
}

void StateMonitor::AddToReport(api::StatusReport* report) const {
  report->comparison = comparison_->Report();
  report->comparison.hashed_bytes = hasher_ ? hasher_->bytes() : 0;
  if (const std::string text = DescribeDifferences(); !text.empty()) {
    report->AddNote(api::NoteCode::kStatesDiffer, "THE STATES DIFFER: node " +
                                                      std::to_string(report->replica.node) +
                                                      " reports that " + text);
  }
}

}  // namespace cairn::node
