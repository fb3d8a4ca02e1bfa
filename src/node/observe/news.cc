#include "node/observe/news.h"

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
constexpr Micros kAway = kSecond;
/// A node that lacks this many blocks is reported as catching up, whatever the reason.
constexpr Slot kFarBehind = 2 * kRecentBlocks;
/// The first line waits up to this long to learn which peers send the blocks.
constexpr Micros kFirstBlocks = kSecond;
constexpr Micros kProgressEvery = 5 * kSecond;

std::string Blocks(Slot count) { return text::Plural(count, "block"); }

/// Returns, for example, "block 5" or "blocks 5 to 9".
std::string Range(Slot first, Slot last) {
  return first == last ? fmt::format("block {}", last)
                       : fmt::format("blocks {} to {}", first, last);
}

/// Returns the peers whose fetch count has grown. If there are none, returns the leader, which
/// sends a follower the few blocks that it lacks.
std::vector<NodeId> Sources(const std::map<NodeId, Slot>& before, const News::Facts& facts) {
  std::vector<NodeId> nodes;
  for (const auto& [node, count] : facts.fetched) {
    const auto known = before.find(node);
    if (known == before.end() || known->second < count) {
      nodes.push_back(node);
    }
  }
  if (nodes.empty() && facts.status.leader != 0) {
    nodes.push_back(facts.status.leader);
  }
  return nodes;
}

std::string Speed(Slot blocks, Micros took) {
  const double seconds = static_cast<double>(std::max<Micros>(took, 1000)) / kSecond;
  return text::CountText(static_cast<std::uint64_t>(static_cast<double>(blocks) / seconds)) +
         " a second";
}

}  // namespace

void News::Look(const Facts& facts, Micros now) {
  LookAtLead(facts);
  LookAtInstall(facts.status, now);
  if (facts.status.installs == 0) {
    LookAtDistance(facts, now);
  }
  LookAtHoles(facts);
  LookAtWho(facts);
}

void News::LookAtLead(const Facts& facts) {
  const replica::Leadership& lead = facts.leadership;
  const bool leads = facts.status.role == api::NodeRole::kLeader;
  if (leading_ && !leads && lead.ballot == led_) {
    const std::size_t nodes = facts.status.heard + facts.status.missing.size();
    Tell(fmt::format(
        "no longer leads in ballot {}: {}", led_.ToString(),
        facts.status.promised > led_
            ? fmt::format("ballot {} is higher", facts.status.promised.ToString())
        : facts.status.heard < QuorumOf(nodes)
            ? fmt::format(
                  "it has lost its majority: it is connected with {} of {} nodes (itself included)",
                  facts.status.heard, nodes)
            : "a majority no longer follows it, or is better connected without it, or its disk "
              "takes no writes"));
  }
  if (lead.ballot != led_) {
    led_ = lead.ballot;
    const std::string adopted =
        lead.tip == lead.decided
            ? "no block was undecided"
            : fmt::format("it adopted {}, undecided until now, {}",
                          Range(lead.decided + 1, lead.tip),
                          lead.adopted_from == facts.status.node
                              ? "which it had itself"
                              : fmt::format("from node {}", lead.adopted_from));
    const system::LogPeer about{lead.tip == lead.decided ? 0 : lead.adopted_from};
    Tell(fmt::format("leads in ballot {} with the promises of {}; {}", led_.ToString(),
                     text::NodesText(lead.promised), adopted));
  }
  leading_ = leads;
}

void News::LookAtDistance(const Facts& facts, Micros now) {
  const api::ReplicaStatus& status = facts.status;
  const Slot behind = status.goal - std::min(status.goal, status.tip);
  if (return_) {
    TellOfReturn(facts, now);
    return;
  }
  if (status.leader == 0) {
    if (!away_since_) {
      // A process start counts as an absence, however short the downtime was.
      away_since_ = began_ ? now : now - std::min(now, kAway);
      away_tip_ = status.tip;
      fetched_ = facts.fetched;
    }
    began_ = true;
    if (behind < kFarBehind) {
      return;
    }
  }
  const bool was_away = away_since_ && now - *away_since_ >= kAway;
  const Slot missed = status.goal - std::min(status.goal, was_away ? away_tip_ : status.tip);
  if ((was_away && missed > 0 && status.goal > 1 && status.role != api::NodeRole::kLeader) ||
      behind >= kFarBehind) {
    return_ = Return{.from = was_away ? away_tip_ : status.tip, .began = now};
    fetched_ = was_away ? fetched_ : facts.fetched;
    TellOfReturn(facts, now);
  }
  began_ = true;
  away_since_.reset();
}

void News::TellOfReturn(const Facts& facts, Micros now) {
  const api::ReplicaStatus& status = facts.status;
  const Slot got = status.tip - std::min(status.tip, return_->from);
  const Micros took = now - return_->began;
  const std::vector<NodeId> senders = Sources(fetched_, facts);
  const std::string sources = senders.empty() ? "" : " from " + text::NodesText(senders);
  const system::LogPeer about{OnlyNode(senders)};
  // `status.goal` comes only from connected peers, so it drops when links are lost.
  return_->goal = status.leader != 0 ? status.goal : std::max(return_->goal, status.goal);
  if (status.tip >= return_->goal) {
    const bool is_repeated = facts.is_recovering && return_->said_at == 0;
    const system::LogEmphasis emphasis(is_repeated ? system::Emphasis::kDim
                                                   : system::Emphasis::kNone);
    Tell(return_->said_at == 0
             ? fmt::format("was {} behind, and fetched up to slot {}{}", Blocks(got), status.tip,
                           sources)
             : fmt::format("has caught up: {}{} in {}, {}; its newest is {}", Blocks(got), sources,
                           took < kSecond ? text::MillisText(took) : text::SecondsText(took),
                           Speed(got, took), status.tip));
    return_.reset();
    return;
  }
  if (status.tip >= status.goal) {
    return;  // No peer that has the blocks is connected.
  }
  const Slot behind = status.goal - status.tip;
  if (return_->said_at == 0) {
    if (facts.fetched == fetched_ && took < kFirstBlocks) {
      return;  // The senders will be known soon.
    }
    Tell(fmt::format("is {} behind, at {} of {}, and fetches them{}",
                     Blocks(status.goal - return_->from), return_->from, status.goal, sources));
  } else if (now - return_->said_at >= kProgressEvery) {
    Tell(fmt::format(
        "is still {} behind, and gets {}{}", Blocks(behind),
        Speed(status.tip - std::min(status.tip, return_->said), now - return_->said_at), sources));
  } else {
    return;
  }
  return_->said_at = now;
  return_->said = status.tip;
}

void News::LookAtInstall(const api::ReplicaStatus& status, Micros now) {
  if (status.installs == 0) {
    installs_ = 0;
    return;
  }
  if (std::exchange(installs_, status.installs) != status.installs) {
    Tell(fmt::format("fetches the checkpoint of slot {} from the other nodes", installs_));
  } else if (now - install_said_at_ < kProgressEvery) {
    return;
  } else if (status.parts == 0) {
    Tell(fmt::format("still waits for the index of the checkpoint of slot {}", installs_));
  } else {
    Tell(fmt::format("has {} of {} parts of the checkpoint of slot {}",
                     text::CountText(status.parts_here), text::CountText(status.parts), installs_));
  }
  install_said_at_ = now;
}

void News::LookAtHoles(const Facts& facts) {
  const Slot lost = facts.status.lost;
  if (lost == 0 && lost_ > 0) {
    Tell(
        fmt::format("the {} that its disk had lost {} back, verified by the hashes of the blocks "
                    "above: its ledger is complete again",
                    lost_ == 1 ? "block" : "blocks", lost_ == 1 ? "is" : "are"));
  }
  lost_ = lost == 0 ? 0 : std::max(lost, lost_);
}

void News::LookAtWho(const Facts& facts) {
  const NodeId self = facts.status.node;
  const auto votes = [&facts](NodeId node) {
    return facts.who.contains(node) && facts.confirmed.contains(node) &&
           facts.who.at(node) == facts.confirmed.at(node);
  };
  if (facts.who != who_) {
    // A node that has lost its disk replays past readmissions, which are not logged.
    const bool replays = facts.who.contains(self) && !votes(self);
    for (const auto& [node, incarnation] : std::exchange(who_, facts.who)) {
      if (!who_.contains(node)) {
        rejoining_.erase(node);
      } else if (who_.at(node) != incarnation && (node == self || !replays)) {
        rejoining_.insert(node);
      }
    }
  }
  if (const auto node = std::ranges::find_if(rejoining_, votes); node != rejoining_.end()) {
    const system::LogPeer about{*node};
    Tell(fmt::format("{} is readmitted as incarnation {}, and votes again",
                     *node == self ? "this node" : fmt::format("node {}", *node),
                     FormatIncarnation(who_.at(*node))));
    rejoining_.erase(node);
  }
}

}  // namespace cairn::node
