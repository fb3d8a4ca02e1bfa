#include "client/erasure.h"

#include <map>
#include <utility>

#include "base/text/text.h"

namespace cairn::client {
namespace {

constexpr Micros kErasurePoll = 50'000;
constexpr Micros kErasureStallTimeout = 60 * kSecond;
/// A node that misses this many status calls in a row counts as down.
constexpr int kMissedErasurePolls = 3;

/// Returns the files of the note with this code, or an empty string.
std::string FilesOfNote(const api::StatusReport& report, api::NoteCode code) {
  const auto note = report.coded_notes.find(code);
  return note == report.coded_notes.end() ? std::string() : note->second;
}

struct NodeErasure {
  bool is_awaited = true;
  int missed = 0;
  std::string erasing = {};
  Micros changed_at = 0;
  std::vector<std::string> leftovers = {};
  std::string archive = {};

  void Update(const NodeReport& node, Micros now) {
    missed = node.report ? 0 : missed + 1;
    if (!node.report) {
      if (missed >= kMissedErasurePolls) {
        is_awaited = false;
        leftovers = {"its data directory: it no longer answers, and continues when it is back"};
      }
      return;
    }
    if (std::string files = FilesOfNote(*node.report, api::NoteCode::kErasing); files != erasing) {
      erasing = std::move(files);
      changed_at = now;
    }
    is_awaited = !erasing.empty() && now - changed_at < kErasureStallTimeout;
    leftovers = {FilesOfNote(*node.report, api::NoteCode::kLeftovers)};
    archive = FilesOfNote(*node.report, api::NoteCode::kArchiveOnly);
    if (!erasing.empty()) {
      leftovers.push_back(erasing + ": it is still erasing them, as `cairn status` shows");
    }
    std::erase(leftovers, "");
  }
};

}  // namespace

std::vector<Leftover> AwaitErasure(Client& client, const std::vector<Unpruned>& unpruned,
                                   const PruneProgress& progress) {
  const Environment& environment = client.environment();
  std::map<NodeId, NodeErasure> erasures;
  for (const Unpruned& each : unpruned) {
    erasures[each.node].is_awaited = false;
  }
  while (true) {
    std::vector<NodeId> awaited;
    for (const NodeReport& node : client.StatusOfAll()) {
      NodeErasure& erasure = erasures[node.node];
      if (erasure.is_awaited) {
        erasure.Update(node, environment.now());
      }
      if (erasure.is_awaited) {
        awaited.push_back(node.node);
      }
    }
    if (awaited.empty()) {
      break;
    }
    progress("erasing the pruned values from the files of " + text::NodesText(awaited));
    environment.sleep(kErasurePoll);
  }
  std::vector<Leftover> leftovers;
  for (const auto& [node, erasure] : erasures) {
    for (const std::string& files : erasure.leftovers) {
      leftovers.push_back({node, files, files == erasure.archive});
    }
  }
  return leftovers;
}

}  // namespace cairn::client
