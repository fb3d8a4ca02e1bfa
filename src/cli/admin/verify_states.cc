#include "cli/admin/verify_states.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "client/admin.h"

namespace cairn::cli {
namespace {

constexpr Micros kComparisonPollInterval = 50'000;

/// Tracks one node's hashing. Several rounds count as progress, because one may be running before
/// the request, and the next may fail.
struct HashProgress {
  static constexpr int kMaxRounds = 4;

  /// Returns whether the node has made progress.
  bool Advance(std::uint64_t hashed_bytes) {
    ended_rounds += hashed_bytes < bytes ? 1 : 0;
    return std::exchange(bytes, hashed_bytes) != hashed_bytes && ended_rounds < kMaxRounds;
  }

  std::uint64_t bytes = 0;
  int ended_rounds = 0;
};

/// Returns kIntegrity if the node reports a difference, or has found one since the status `first`.
Status CheckDifferences(const api::StatusReport& report, const api::ComparisonStatus& first) {
  if (const auto note = report.coded_notes.find(api::NoteCode::kStatesDiffer);
      note != report.coded_notes.end()) {
    return Status::Integrity(note->second);
  }
  return report.comparison.is_disputed || report.comparison.differences > first.differences
             ? Status::Integrity(
                   "THE STATES DIFFER: node " + std::to_string(report.replica.node) +
                   " has found a difference; `cairn status` and the logs name the nodes")
             : Status::Ok();
}

}  // namespace

Result<std::vector<NodeId>> VerifyStates(client::Client* client, const std::vector<NodeId>& nodes,
                                         const Members& members) {
  const client::Environment& environment = client->environment();
  system::ProgressLine progress(system::ProgressLine::Terminal());
  std::map<NodeId, api::ComparisonStatus> requests;
  std::vector<NodeId> reachable = nodes;
  std::map<NodeId, HashProgress> hashed;
  for (Micros deadline = environment.now() + client->timeout();;) {
    std::vector<NodeId> confirmed;
    std::vector<NodeId> awaited;
    for (const NodeId node : std::vector(reachable)) {
      const Result<api::StatusReport> report = client::Expect<api::StatusReport>(
          client->Ask(node, api::StatusCall{.compare = !requests.contains(node)}, /*repeat=*/true));
      if (!report.ok()) {
        std::erase(reachable, node);
        continue;
      }
      const api::ComparisonStatus& status = report->comparison;
      if (status.requested == 0) {
        return std::vector<NodeId>();
      }
      api::ComparisonStatus& first = requests.try_emplace(node, status).first->second;
      CAIRN_RETURN_IF_ERROR(CheckDifferences(report.value(), first));
      // A restarted node resets its counters, and compares its state without a request.
      if (status.confirmed >= std::min(first.requested, status.requested)) {
        confirmed.push_back(node);
      } else if (report->replica.quorum && !report->replica.full) {
        awaited.push_back(node);  // Without a quorum or free space, a node may never get there.
      }
      if (hashed[node].Advance(status.hashed_bytes)) {
        deadline = environment.now() + client->timeout();
        progress.Show(
            0, 0, [&] { return "comparing the states: " + text::SizeText(status.hashed_bytes); });
      }
    }
    const auto voters = static_cast<std::size_t>(
        std::ranges::count_if(confirmed, [&](NodeId node) { return members.HasVoter(node); }));
    if (awaited.empty() && voters >= QuorumOf(members.CountVoters())) {
      return confirmed;
    }
    if (environment.now() >= deadline) {
      return Status::Unavailable(
          "the chains are equal, but the states " +
          (awaited.empty() ? "of a majority" : "of " + text::NodesText(awaited)) +
          " were not compared in time: check `cairn status`, or pass a longer --timeout");
    }
    environment.sleep(kComparisonPollInterval);
  }
}

}  // namespace cairn::cli
