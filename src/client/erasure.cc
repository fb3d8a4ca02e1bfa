#include "client/erasure.h"

#include <map>
#include <utility>

#include "base/text/text.h"

namespace cairn::client {
namespace {

constexpr Micros kErasurePollInterval = 50'000;
constexpr Micros kErasureStallTimeout = 60 * kSecond;
/// A node that misses this many status calls in a row counts as down.
constexpr int kMaxMissedErasurePolls = 3;

/// Returns the files of the note with this code, or an empty string.
std::string FilesInNote(const api::StatusReport& report, api::NoteCode code) {
  const auto note = report.coded_notes.find(code);
  return note == report.coded_notes.end() ? std::string() : note->second;
}

struct ErasureTracker {
  bool is_awaited = true;
  int missed_polls = 0;
  std::string erasing = {};
  Micros changed_at = 0;
  std::vector<std::string> leftovers = {};
  std::string archive = {};

  void Update(const NodeReport& node, Micros now) {
    missed_polls = node.report ? 0 : missed_polls + 1;
    if (!node.report) {
      if (missed_polls >= kMaxMissedErasurePolls) {
        is_awaited = false;
        leftovers = {"its data directory: it no longer answers, and continues when it is back"};
      }
      return;
    }
    if (std::string files = FilesInNote(*node.report, api::NoteCode::kErasing); files != erasing) {
      erasing = std::move(files);
      changed_at = now;
    }
    is_awaited = !erasing.empty() && now - changed_at < kErasureStallTimeout;
    leftovers = {FilesInNote(*node.report, api::NoteCode::kLeftovers)};
    archive = FilesInNote(*node.report, api::NoteCode::kArchiveOnly);
    if (!erasing.empty()) {
      leftovers.push_back(erasing + ": it is still erasing them, as `cairn status` shows");
    }
    std::erase(leftovers, "");
  }
};

}  // namespace

std::vector<LeftoverFiles> AwaitErasure(Client& client, const std::vector<UnprunedNode>& unpruned,
                                        const PruneProgressCallback& progress) {
  const Environment& environment = client.environment();
  std::map<NodeId, ErasureTracker> trackers;
  for (const UnprunedNode& skipped : unpruned) {
    trackers[skipped.node].is_awaited = false;
  }
  while (true) {
    std::vector<NodeId> awaited;
    for (const NodeReport& node : client.StatusOfAll()) {
      ErasureTracker& tracker = trackers[node.node];
      if (tracker.is_awaited) {
        tracker.Update(node, environment.now());
      }
      if (tracker.is_awaited) {
        awaited.push_back(node.node);
      }
    }
    if (awaited.empty()) {
      break;
    }
    progress("erasing the pruned values from the files of " + text::NodesText(awaited));
    environment.sleep(kErasurePollInterval);
  }
  std::vector<LeftoverFiles> leftovers;
  for (const auto& [node, tracker] : trackers) {
    for (const std::string& files : tracker.leftovers) {
      leftovers.push_back({node, files, files == tracker.archive});
    }
  }
  return leftovers;
}

}  // namespace cairn::client
