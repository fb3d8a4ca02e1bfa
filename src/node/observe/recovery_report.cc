#include "node/observe/recovery_report.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>
#include <span>

#include "base/system/log_context.h"
#include "base/text/plural.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

/// How long to wait for a leader before logging that there is none, and for the leader's undecided
/// blocks to be decided.
constexpr Micros kRecoveryWait = 2 * kSecond;

/// Formats the slots in (after, last].
std::string FormatSlotsAfter(Slot after, Slot last) {
  return after + 1 == last ? fmt::format("slot {}", last)
                           : fmt::format("slots {} to {}", after + 1, last);
}

/// Returns, for example, "no blocks" or "2 blocks (slots 4 to 5)".
std::string FormatSlotCount(const char* noun, Slot after, Slot last) {
  return last <= after ? fmt::format("no {}s", noun)
                       : fmt::format("{} {}{} ({})", text::CountText(last - after), noun,
                                     last - after == 1 ? "" : "s", FormatSlotsAfter(after, last));
}

std::string DescribeDiskContents(const DurableState& durable) {
  const StartRecord& start = durable.start;
  const auto ballot = [](const char* kind, const Ballot& held) {
    return held.IsNone() ? fmt::format("no {} ballot", kind)
                         : fmt::format("{} ballot {}", kind, held.ToString());
  };
  const Slot decided = std::min(start.head.tip, durable.recovered.head.decided);
  return fmt::format(
      "RocksDB held {}, {} and {}{}{}{}", ballot("promised", start.head.promised),
      ballot("accepted", start.head.accepted), FormatSlotCount("block", start.base, start.head.tip),
      start.base == 0 ? "" : fmt::format(" after the checkpoint of slot {}", start.base),
      decided == 0 ? "" : fmt::format(", decided up to slot {}", decided),
      durable.repaired.contains("blocks") ? "; not all blocks were readable" : "");
}

std::string DescribeReplay(const DurableState& durable) {
  const StartRecord& start = durable.start;
  return fmt::format(
      "{}replayed {} onto {}{}",
      start.repaired_by.empty()
          ? ""
          : "repaired its disk with data from " + text::NodesText(start.repaired_by) + ", then ",
      FormatSlotCount("block", start.saved_state, durable.recovered.head.decided),
      start.saved_state == 0    ? "an empty state"
      : start.loaded_checkpoint ? fmt::format("the checkpoint of slot {}", start.saved_state)
                                : fmt::format("the state saved at slot {}", start.saved_state),
      start.counted_all_keys ? ", which gives " + text::Plural(start.keys, "key") : "");
}

/// Returns the blocks that the message offers for the end of the receiver's log.
std::span<const BlockPtr> OfferedBlocks(const replica::Message& message) {
  if (const auto* const accept = std::get_if<paxos::Accept>(&message)) {
    return {&accept->block, 1};
  }
  if (const auto* const sync = std::get_if<paxos::AcceptSync>(&message)) {
    return sync->blocks;
  }
  if (const auto* const promise = std::get_if<paxos::Promise>(&message)) {
    return promise->blocks;
  }
  const auto* const fetched = std::get_if<paxos::Blocks>(&message);
  return fetched != nullptr && !fetched->by_hash ? fetched->blocks : std::span<const BlockPtr>();
}

}  // namespace

RecoveryReport::RecoveryReport(const replica::Replica* replica, const DurableState* durable,
                               Micros now)
    : replica_(*replica),
      durable_(*durable),
      start_time_(now),
      is_restart_(durable->recovered.head.tip > 0 || !durable->recovered.head.promised.IsNone() ||
                  !DescribeLostChain(*durable).empty()),
      confirmed_slot_(durable->recovered.head.decided) {
  for (const BlockPtr& block : durable->recovered.blocks) {
    if (block->slot() > confirmed_slot_) {
      undecided_.push_back(block->hash);
    }
  }
}

void RecoveryReport::OnMessage(const replica::Inbound& inbound) {
  if (step_ > Step::kMissed) {
    return;
  }
  FollowLog();
  const std::span<const BlockPtr> blocks = OfferedBlocks(inbound.message);
  if (blocks.empty() || replica_.refusal() != api::Refusal::kNone) {
    return;
  }
  auto& [first, last] =
      received_slots_.try_emplace(inbound.from, blocks.front()->slot(), 0).first->second;
  first = std::min(first, blocks.front()->slot());
  last = std::max(last, blocks.back()->slot());
}

void RecoveryReport::FollowLog() {
  const paxos::Log& log = replica_.acceptor().log();
  for (; !undecided_.empty() && confirmed_slot_ < log.decided(); ++confirmed_slot_) {
    // Only a message can replace a block, and right after it the new block is still in memory.
    if (confirmed_slot_ + 1 >= log.first() && !log.Has(confirmed_slot_ + 1, undecided_.front())) {
      undecided_.clear();
      break;
    }
    undecided_.pop_front();
  }
  const storage::Identity& self = durable_.directory.identity();
  const Member* const own = log.members().Find(self.node);
  const bool is_voter = own != nullptr && own->is_voter();
  was_learner_ = was_learner_ || !is_voter;
  is_restart_ = is_restart_ || (is_voter && log.decided() > 0 && !own->VotesAs(self.incarnation));
}

std::optional<RecoveryReport::Goal> RecoveryReport::FindGoal(const api::ReplicaStatus& status,
                                                             Micros now) const {
  if (status.leader == status.node) {
    return Goal{replica_.leadership().decided, replica_.leadership().tip, now};
  }
  const paxos::Heartbeat* const last =
      status.leader == 0 ? nullptr : replica_.LastOf(status.leader);
  // A heartbeat that does not echo this process may have been queued since the crash.
  if (last == nullptr || (last->sent != 0 && (last->echo < start_time_ || last->echo > now))) {
    return std::nullopt;
  }
  return Goal{last->decided, last->tip, now};
}

void RecoveryReport::LogMissed(Slot last) const {
  std::set<NodeId> senders;
  for (const auto& [peer, slots] : received_slots_) {
    if (slots.first <= last && slots.second > confirmed_slot_) {
      senders.insert(peer);
    }
  }
  std::string line = last <= confirmed_slot_
                         ? fmt::format("missed no decision after slot {}", confirmed_slot_)
                         : "missed " + FormatSlotCount("decision", confirmed_slot_, last) +
                               (senders.empty() ? "" : ", sent by " + text::NodesText(senders));
  const replica::LedgerHead& held = durable_.recovered.head;
  if (confirmed_slot_ > held.decided) {
    line += "; what it had accepted in " + FormatSlotsAfter(held.decided, confirmed_slot_) +
            " is decided";
  }
  if (confirmed_slot_ < held.tip) {
    line += "; what it had accepted in " + FormatSlotsAfter(confirmed_slot_, held.tip) +
            (undecided_.empty() ? " was replaced" : " is not known as decided");
  }
  const system::ScopedLogPeers log_peer{OnlyNode(senders)};
  spdlog::info("recovery 3/4: {}", line);
}

void RecoveryReport::Poll(const api::ReplicaStatus& status, Micros now) {
  if (step_ == Step::kDone) {
    return;
  }
  FollowLog();
  goal_ = goal_ ? goal_ : FindGoal(status, now);
  const bool has_caught_up =
      goal_ &&
      status.decided >= (now - goal_->heard_at < kRecoveryWait ? goal_->tip : goal_->decided);
  if (!is_restart_) {
    step_ = has_caught_up ? Step::kDone : step_;
    return;
  }
  const system::ScopedLogEmphasis bold(system::Emphasis::kBold);
  if (step_ == Step::kDisk) {
    spdlog::info("recovery 1/4: {}", DescribeDiskContents(durable_));
    const system::ScopedLogPeers log_peer{OnlyNode(durable_.start.repaired_by)};
    spdlog::info("recovery 2/4: {}", DescribeReplay(durable_));
    step_ = Step::kMissed;
  }
  if (status.removed != 0) {
    return;
  }
  if (status.installs > status.tip && !std::exchange(logged_install_, true)) {
    spdlog::info("recovery waits: its peers have pruned what it missed, and send their checkpoint");
  } else if (!goal_ && status.leader == 0 && now - start_time_ >= kRecoveryWait &&
             !std::exchange(logged_wait_, true)) {
    spdlog::info(
        "recovery waits: this node hears no leader, so it can't know yet what it has missed");
  }
  if (step_ == Step::kMissed && has_caught_up) {
    LogMissed(std::min(status.decided, goal_->tip));
    step_ = Step::kVote;
  }
  const Member* const own = replica_.members().Find(status.node);
  const bool is_learner = own != nullptr && own->role == MemberRole::kLearner;
  if (step_ == Step::kVote && status.leader != 0 && (is_learner || replica_.IsVoter())) {
    const system::ScopedLogPeers log_peer{status.leader};
    spdlog::info("recovery 4/4: is {}, and {} in ballot {}",
                 is_learner     ? "a learner without a vote"
                 : was_learner_ ? "voting"
                                : "voting again",
                 status.leader == status.node ? "is the leader"
                                              : fmt::format("follows node {}", status.leader),
                 status.ballot.ToString());
    step_ = Step::kDone;
  }
}

}  // namespace cairn::node
