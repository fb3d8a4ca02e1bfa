#include "client/retention.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/duration.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "client/link/wait_times.h"
#include "client/membership_view.h"

namespace cairn::client {
namespace {

/// The poll interval while a node or the majority is unreachable.
constexpr Micros kPrunePollInterval = 100'000;
/// A node that misses this many status calls in a row counts as down.
constexpr int kMaxMissedStatusCalls = 3;
/// How long a node may go without progress, with and without reporting a reason.
constexpr Micros kBlockedBaseTimeout = 10 * kSecond;
constexpr Micros kStalledBaseTimeout = 60 * kSecond;

bool AnyHasQuorum(const std::vector<NodeReport>& reports) {
  return std::ranges::any_of(
      reports, [](const NodeReport& node) { return node.report && node.report->replica.quorum; });
}

/// Makes a linearizable read. Its slot covers all acknowledged writes, and if it fails, the caller
/// can report that nothing was changed.
OperationResult ReadDecidedSlot(Client& client) {
  OperationResult read = client.ReadRevision("retain");
  if (read.code == Code::kDenied) {
    read.message = "only an admin may do this; " + read.message;
  } else if (!read.ok()) {
    read.message = "nothing was changed: " + read.message;
  }
  return read;
}

/// A request that was sent may be in the chain, so kUnavailable would wrongly mean "not applied".
OperationResult MarkUnconfirmed(OperationResult result, const std::string& next_step) {
  if (result.code == Code::kUnavailable) {
    result.code = Code::kUnknownOutcome;
    result.message = "the request is not confirmed, but may still be applied: " + result.message +
                     "; " + next_step;
  }
  return result;
}

/// Returns one voter's error if no majority is left that could write a checkpoint above `slot`.
std::string FindCheckpointFailure(const std::vector<NodeReport>& reports, Slot slot) {
  const Members table = BuildMembershipView(reports).table;
  std::size_t left = table.CountVoters();
  for (const NodeReport& node : reports) {
    if (node.report && node.report->replica.pending > slot && table.HasVoter(node.node) &&
        node.report->coded_notes.contains(api::NoteCode::kCheckpointFailed) &&
        --left < QuorumOf(table.CountVoters())) {
      return "node " + std::to_string(node.node) + " " +
             node.report->coded_notes.at(api::NoteCode::kCheckpointFailed);
    }
  }
  return "";
}

std::string DescribeCheckpointProgress(const std::vector<NodeReport>& reports) {
  const api::ReplicaStatus* leader = nullptr;
  for (const NodeReport& node : reports) {
    if (node.report && node.report->replica.role == api::NodeRole::kLeader &&
        node.report->replica.quorum) {
      leader = &node.report->replica;
    }
  }
  if (leader == nullptr) {
    return "waiting for the leader";
  }
  std::string message = "waiting for a checkpoint";
  if (leader->pending != 0) {
    const auto written = std::ranges::count_if(reports, [leader](const NodeReport& node) {
      return node.report && node.report->replica.pending == leader->pending &&
             node.report->replica.pending_bytes != 0;
    });
    message = std::to_string(written) + " of " + std::to_string(reports.size()) +
              " nodes have written the checkpoint of slot " + text::CountText(leader->pending);
  }
  return message + (leader->pruning_waits.empty() ? "" : "; it waits for " + leader->pruning_waits);
}

/// Tracks how one node moves its base.
struct BaseMoveTracker {
  bool done = false;
  int missed_polls = 0;
  bool has_reason = false;
  std::string why = {};
  Micros since = 0;  // When `why` last changed.

  void Update(const NodeReport& node, Slot slot, Micros now) {
    missed_polls = node.report ? 0 : missed_polls + 1;
    if (!node.report) {
      return;
    }
    const api::ReplicaStatus& status = node.report->replica;
    done = status.base >= slot;
    has_reason = !status.pruning_waits.empty();
    std::string message =
        status.installs != 0
            ? "it is fetching the checkpoint: " + text::CountText(status.parts_here) + " of " +
                  text::CountText(status.parts) + " parts"
        : has_reason ? "it waits for " + status.pruning_waits
                     : "it has not moved its base yet";
    if (message != why) {
      why = std::move(message);
      since = now;
    }
  }
  [[nodiscard]] bool is_down() const { return missed_polls >= kMaxMissedStatusCalls; }
  [[nodiscard]] bool IsAwaited(Micros now) const {
    return !done && !is_down() &&
           (why.empty() || now - since < (has_reason ? kBlockedBaseTimeout : kStalledBaseTimeout));
  }
};

}  // namespace

Result<RetentionPolicy> ParsePolicy(std::string_view word, bool drop_hashes) {
  using Kind = RetentionPolicy::Kind;
  if (word == "all" || word == "compacted") {
    return RetentionPolicy{word == "all" ? Kind::kAll : Kind::kCompacted, 0, drop_hashes};
  }
  const std::optional<Micros> period = text::ParseDuration(word);
  if (!period) {
    return Status::Usage(text::QuoteUnlessSecret(word) +
                         " is not a policy; write all, compacted, or a period with the units s, m "
                         "(minutes), h or d, such as 30d or 1h30m; nothing was changed");
  }
  // Round up to whole seconds, so that no block is pruned earlier than requested.
  const RetentionPolicy policy{Kind::kPeriod, *period / kSecond + (*period % kSecond == 0 ? 0 : 1),
                               drop_hashes};
  CAIRN_RETURN_IF_ERROR(CheckPolicy(policy));
  return policy;
}

std::optional<RetentionPolicy> NewestPolicy(const std::vector<NodeReport>& reports) {
  // A node of an older era may have applied more, but has no majority.
  const auto rank = [](const api::ReplicaStatus& status) {
    return std::pair(status.quorum, status.applied);
  };
  const api::ReplicaStatus* newest = nullptr;
  for (const NodeReport& node : reports) {
    if (node.report && (newest == nullptr || rank(*newest) < rank(node.report->replica))) {
      newest = &node.report->replica;
    }
  }
  return newest == nullptr ? std::nullopt : std::optional(newest->policy);
}

Result<RetentionPolicy> GetPolicy(Client& client) {
  const Environment& environment = client.environment();
  const Micros deadline = environment.now() + client.timeout();
  while (true) {
    const std::vector<NodeReport> reports = client.StatusOfAll();
    const bool any_answers = std::ranges::any_of(
        reports, [](const NodeReport& node) { return node.report.has_value(); });
    for (const NodeReport& node : reports) {
      if (node.refused != Code::kOk && !any_answers) {
        return Status(node.refused, node.reason);
      }
    }
    // A follower may not have applied the newest policy yet.
    if (std::ranges::any_of(reports, [](const NodeReport& node) {
          return node.report && node.report->replica.quorum &&
                 (node.report->replica.role == api::NodeRole::kLeader ||
                  node.report->replica.applied >= node.report->replica.goal);
        })) {
      return NewestPolicy(reports).value_or(RetentionPolicy{});
    }
    if (environment.now() >= deadline) {
      return Status::Unavailable("no node with a majority answers; `cairn status` shows the nodes");
    }
    environment.sleep(kPrunePollInterval);
  }
}

OperationResult SetPolicy(Client& client, const RetentionPolicy& policy) {
  if (std::optional<OperationResult> error = NotSentError(CheckPolicy(policy))) {
    return *std::move(error);
  }
  if (OperationResult read = ReadDecidedSlot(client); !read.ok()) {
    return read;
  }
  return MarkUnconfirmed(client.Manage({.kind = api::ManageCall::Kind::kRetain, .policy = policy}),
                         "`cairn retain` shows the policy");
}

OperationResult Prune(Client& client, Micros timeout, const PruneProgressCallback& progress) {
  const Environment& environment = client.environment();
  const Micros began = environment.now();
  OperationResult read = ReadDecidedSlot(client);
  if (!read.ok()) {
    return read;
  }
  const api::ManageCall call{.kind = api::ManageCall::Kind::kPrune, .slot = read.slot};
  progress("requesting a checkpoint above slot " + text::CountText(call.slot));
  int without_majority = 0;
  while (true) {
    OperationResult result = client.Manage(call);
    if (result.code != Code::kUnavailable) {
      return result;
    }
    const std::vector<NodeReport> reports = client.StatusOfAll();
    without_majority = AnyHasQuorum(reports) ? 0 : without_majority + 1;
    // A single poll without a majority may just have hit an election.
    if (without_majority > 1 || environment.now() - began >= timeout) {
      return MarkUnconfirmed(std::move(result), "it is safe to repeat the command");
    }
    if (const std::string why = FindCheckpointFailure(reports, call.slot); !why.empty()) {
      return ErrorResult(Code::kUnknownOutcome,
                         why + " The cluster keeps trying, and it is safe to repeat the command");
    }
    progress(DescribeCheckpointProgress(reports));
    environment.sleep(without_majority > 0 ? kPrunePollInterval
                                           : PollInterval(environment.now() - began));
  }
}

std::vector<UnprunedNode> AwaitBases(Client& client, Slot slot,
                                     const PruneProgressCallback& progress) {
  const Environment& environment = client.environment();
  const Micros began = environment.now();
  std::map<NodeId, BaseMoveTracker> moves;
  while (true) {
    std::vector<NodeId> awaited;
    bool any_unreachable = false;
    for (const NodeReport& node : client.StatusOfAll()) {
      BaseMoveTracker& move = moves[node.node];
      if (!move.done) {
        move.Update(node, slot, environment.now());
      }
      if (move.IsAwaited(environment.now())) {
        awaited.push_back(node.node);
        any_unreachable = any_unreachable || !node.report;
      }
    }
    if (awaited.empty()) {
      break;
    }
    progress("the checkpoint of slot " + text::CountText(slot) + " is agreed; waiting for " +
             text::NodesText(awaited));
    environment.sleep(any_unreachable ? kPrunePollInterval
                                      : PollInterval(environment.now() - began));
  }
  std::vector<UnprunedNode> unpruned;
  for (const auto& [node, move] : moves) {
    if (!move.done) {
      unpruned.push_back({node, move.is_down() ? "it does not answer" : move.why});
    }
  }
  return unpruned;
}

}  // namespace cairn::client
