#include "node/observe/replica_event_logger.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/common/limits.h"
#include "base/system/log_context.h"
#include "base/text/plural.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

/// A shorter time without a leader is an ordinary leader change, and not an absence.
constexpr Micros kMinAbsence = kSecond;
/// A node that lacks this many blocks is reported as catching up, whatever the reason.
constexpr Slot kFarBehindBlocks = 2 * kRecentBlocks;
/// The first line waits up to this long to learn which peers send the blocks.
constexpr Micros kFirstBlocksTimeout = kSecond;
constexpr Micros kProgressLogInterval = 5 * kSecond;

std::string FormatBlockCount(Slot count) { return text::Plural(count, "block"); }

/// Returns, for example, "block 5" or "blocks 5 to 9".
std::string FormatBlockRange(Slot first, Slot last) {
  return first == last ? fmt::format("block {}", last)
                       : fmt::format("blocks {} to {}", first, last);
}

/// Returns the peers whose fetch count has grown. If there are none, returns the leader, which
/// sends a follower the few blocks that it lacks.
std::vector<NodeId> FindBlockSenders(const std::map<NodeId, Slot>& before,
                                     const ReplicaEventLogger::Observation& current) {
  std::vector<NodeId> nodes;
  for (const auto& [node, count] : current.fetched) {
    const auto known = before.find(node);
    if (known == before.end() || known->second < count) {
      nodes.push_back(node);
    }
  }
  if (nodes.empty() && current.status.leader != 0) {
    nodes.push_back(current.status.leader);
  }
  return nodes;
}

std::string FormatBlockRate(Slot blocks, Micros took) {
  const double seconds = static_cast<double>(std::max<Micros>(took, 1000)) / kSecond;
  return text::CountText(static_cast<std::uint64_t>(static_cast<double>(blocks) / seconds)) +
         " a second";
}

}  // namespace

void ReplicaEventLogger::Poll(const Observation& current, Micros now) {
  LogLeadership(current);
  LogInstall(current.status, now);
  if (current.status.installs == 0) {
    DetectCatchUp(current, now);
  }
  LogRepairedBlocks(current);
  LogReadmissions(current);
}

void ReplicaEventLogger::LogLeadership(const Observation& current) {
  const replica::Leadership& lead = current.leadership;
  const bool leads = current.status.role == api::NodeRole::kLeader;
  if (leading_ && !leads && lead.ballot == last_ballot_) {
    const std::size_t nodes = current.status.heard + current.status.missing.size();
    Log(fmt::format(
        "no longer leads in ballot {}: {}", last_ballot_.ToString(),
        current.status.promised > last_ballot_
            ? fmt::format("ballot {} is higher", current.status.promised.ToString())
        : current.status.heard < QuorumOf(nodes)
            ? fmt::format(
                  "it has lost its majority: it is connected with {} of {} nodes (itself included)",
                  current.status.heard, nodes)
            : "a majority no longer follows it, or is better connected without it, or its disk "
              "takes no writes"));
  }
  if (lead.ballot != last_ballot_) {
    last_ballot_ = lead.ballot;
    const std::string adopted =
        lead.tip == lead.decided
            ? "no block was undecided"
            : fmt::format("it adopted {}, undecided until now, {}",
                          FormatBlockRange(lead.decided + 1, lead.tip),
                          lead.adopted_from == current.status.node
                              ? "which it had itself"
                              : fmt::format("from node {}", lead.adopted_from));
    const system::ScopedLogPeers log_peer{lead.tip == lead.decided ? 0 : lead.adopted_from};
    Log(fmt::format("leads in ballot {} with the promises of {}; {}", last_ballot_.ToString(),
                    text::NodesText(lead.promised_by), adopted));
  }
  leading_ = leads;
}

void ReplicaEventLogger::DetectCatchUp(const Observation& current, Micros now) {
  const api::ReplicaStatus& status = current.status;
  const Slot behind = status.goal - std::min(status.goal, status.tip);
  if (catch_up_) {
    LogCatchUp(current, now);
    return;
  }
  if (status.leader == 0) {
    if (!leaderless_since_) {
      // A process start counts as an absence, however short the downtime was.
      leaderless_since_ = has_polled_ ? now : now - std::min(now, kMinAbsence);
      leaderless_tip_ = status.tip;
      fetched_ = current.fetched;
    }
    has_polled_ = true;
    if (behind < kFarBehindBlocks) {
      return;
    }
  }
  const bool was_away = leaderless_since_ && now - *leaderless_since_ >= kMinAbsence;
  const Slot missed = status.goal - std::min(status.goal, was_away ? leaderless_tip_ : status.tip);
  if ((was_away && missed > 0 && status.goal > 1 && status.role != api::NodeRole::kLeader) ||
      behind >= kFarBehindBlocks) {
    catch_up_ = CatchUp{.from = was_away ? leaderless_tip_ : status.tip, .began = now};
    fetched_ = was_away ? fetched_ : current.fetched;
    LogCatchUp(current, now);
  }
  has_polled_ = true;
  leaderless_since_.reset();
}

void ReplicaEventLogger::LogCatchUp(const Observation& current, Micros now) {
  const api::ReplicaStatus& status = current.status;
  const Slot got = status.tip - std::min(status.tip, catch_up_->from);
  const Micros took = now - catch_up_->began;
  const std::vector<NodeId> senders = FindBlockSenders(fetched_, current);
  const std::string sources = senders.empty() ? "" : " from " + text::NodesText(senders);
  const system::ScopedLogPeers log_peer{OnlyNode(senders)};
  // `status.goal` comes only from connected peers, so it drops when links are lost.
  catch_up_->goal = status.leader != 0 ? status.goal : std::max(catch_up_->goal, status.goal);
  if (status.tip >= catch_up_->goal) {
    const bool is_repeated = current.is_recovering && catch_up_->logged_at == 0;
    const system::ScopedLogEmphasis emphasis(is_repeated ? system::Emphasis::kDim
                                                         : system::Emphasis::kNone);
    Log(catch_up_->logged_at == 0
            ? fmt::format("was {} behind, and fetched up to slot {}{}", FormatBlockCount(got),
                          status.tip, sources)
            : fmt::format("has caught up: {}{} in {}, {}; its newest is {}", FormatBlockCount(got),
                          sources,
                          took < kSecond ? text::MillisText(took) : text::SecondsText(took),
                          FormatBlockRate(got, took), status.tip));
    catch_up_.reset();
    return;
  }
  if (status.tip >= status.goal) {
    return;  // No peer that has the blocks is connected.
  }
  const Slot behind = status.goal - status.tip;
  if (catch_up_->logged_at == 0) {
    if (current.fetched == fetched_ && took < kFirstBlocksTimeout) {
      return;  // The senders will be known soon.
    }
    Log(fmt::format("is {} behind, at {} of {}, and fetches them{}",
                    FormatBlockCount(status.goal - catch_up_->from), catch_up_->from, status.goal,
                    sources));
  } else if (now - catch_up_->logged_at >= kProgressLogInterval) {
    Log(fmt::format("is still {} behind, and gets {}{}", FormatBlockCount(behind),
                    FormatBlockRate(status.tip - std::min(status.tip, catch_up_->logged_tip),
                                    now - catch_up_->logged_at),
                    sources));
  } else {
    return;
  }
  catch_up_->logged_at = now;
  catch_up_->logged_tip = status.tip;
}

void ReplicaEventLogger::LogInstall(const api::ReplicaStatus& status, Micros now) {
  if (status.installs == 0) {
    install_slot_ = 0;
    return;
  }
  if (std::exchange(install_slot_, status.installs) != status.installs) {
    Log(fmt::format("fetches the checkpoint of slot {} from the other nodes", install_slot_));
  } else if (now - install_logged_at_ < kProgressLogInterval) {
    return;
  } else if (status.parts == 0) {
    Log(fmt::format("still waits for the index of the checkpoint of slot {}", install_slot_));
  } else {
    Log(fmt::format("has {} of {} parts of the checkpoint of slot {}",
                    text::CountText(status.parts_here), text::CountText(status.parts),
                    install_slot_));
  }
  install_logged_at_ = now;
}

void ReplicaEventLogger::LogRepairedBlocks(const Observation& current) {
  const Slot lost = current.status.lost;
  if (lost == 0 && lost_blocks_ > 0) {
    Log(
        fmt::format("the {} that its disk had lost {} back, verified by the hashes of the blocks "
                    "above: its ledger is complete again",
                    lost_blocks_ == 1 ? "block" : "blocks", lost_blocks_ == 1 ? "is" : "are"));
  }
  lost_blocks_ = lost == 0 ? 0 : std::max(lost, lost_blocks_);
}

void ReplicaEventLogger::LogReadmissions(const Observation& current) {
  const NodeId self = current.status.node;
  const auto votes = [&current](NodeId node) {
    return current.incarnations.contains(node) && current.confirmed.contains(node) &&
           current.incarnations.at(node) == current.confirmed.at(node);
  };
  if (current.incarnations != incarnations_) {
    // A node that has lost its disk replays past readmissions, which are not logged.
    const bool replays = current.incarnations.contains(self) && !votes(self);
    for (const auto& [node, incarnation] : std::exchange(incarnations_, current.incarnations)) {
      if (!incarnations_.contains(node)) {
        rejoining_.erase(node);
      } else if (incarnations_.at(node) != incarnation && (node == self || !replays)) {
        rejoining_.insert(node);
      }
    }
  }
  if (const auto node = std::ranges::find_if(rejoining_, votes); node != rejoining_.end()) {
    const system::ScopedLogPeers log_peer{*node};
    Log(fmt::format("{} is readmitted as incarnation {}, and votes again",
                    *node == self ? "this node" : fmt::format("node {}", *node),
                    FormatIncarnation(incarnations_.at(*node))));
    rejoining_.erase(node);
  }
}

}  // namespace cairn::node
