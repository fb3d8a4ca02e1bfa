#include "node/faults/message_delayer.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/replica/lane.h"

namespace cairn::node {

void MessageDelayer::Delay(NodeId peer, Micros delay) {
  if (delay == 0) {
    delays_.erase(peer);
  } else {
    delays_[peer] = delay;
  }
}

void MessageDelayer::Release() {
  holds_.clear();
  decided_.reset();
  while (!held_.entries.empty()) {
    released_.push_back(PopFront(&held_));
  }
}

bool MessageDelayer::IsIdle() const {
  return delays_.empty() && holds_.empty() && released_.empty() &&
         std::ranges::all_of(queues_,
                             [](const auto& queue) { return queue.second.entries.empty(); });
}

void MessageDelayer::Add(StampedMessage stamped, Micros now) {
  Queue& queue =
      MustHold(stamped.message.to, &stamped.message.message) ? held_ : queues_[stamped.message.to];
  Append(&queue, {now, std::move(stamped)});
}

std::vector<StampedMessage> MessageDelayer::TakeDue(Micros now) {
  std::vector<StampedMessage> due = std::exchange(released_, {});
  for (auto& [peer, queue] : queues_) {
    const auto found = delays_.find(peer);
    const Micros delay = found == delays_.end() ? 0 : found->second;
    while (!queue.entries.empty() && queue.entries.front().queued_at + delay <= now) {
      due.push_back(PopFront(&queue));
    }
  }
  return due;
}

void MessageDelayer::Append(Queue* queue, Entry entry) {
  queue->bytes += replica::ApproximateSize(entry.stamped.message.message);
  queue->entries.push_back(std::move(entry));
  while (queue->entries.size() > kMaxMessages || queue->bytes > kMaxBytes) {
    PopFront(queue);
    ++dropped_;
  }
}

StampedMessage MessageDelayer::PopFront(Queue* queue) {
  StampedMessage stamped = std::move(queue->entries.front().stamped);
  queue->entries.pop_front();
  queue->bytes -= replica::ApproximateSize(stamped.message.message);
  return stamped;
}

bool MessageDelayer::MustHold(NodeId to, replica::Message* message) {
  return (holds_.contains(HeldKind::kAccepted) &&
          std::holds_alternative<paxos::Accepted>(*message)) ||
         (holds_.contains(HeldKind::kPromise) &&
          std::holds_alternative<paxos::Promise>(*message)) ||
         (holds_.contains(HeldKind::kDecided) && HoldDecided(to, message));
}

bool MessageDelayer::HoldDecided(NodeId to, replica::Message* message) {
  return std::visit(
      [this, to](auto& body) {
        using Body = std::decay_t<decltype(body)>;
        // A Promise stays unchanged, because its receiver must learn what may have been decided.
        if constexpr (std::is_same_v<Body, paxos::Heartbeat> ||
                      std::is_same_v<Body, paxos::Accept> ||
                      std::is_same_v<Body, paxos::AcceptSync> ||
                      std::is_same_v<Body, paxos::Blocks>) {
          const Slot lowest = body.decided - std::min(body.decided, kMaxHeldDecisions);
          decided_ = std::max(decided_.value_or(body.decided), lowest);
          body.decided = std::min(body.decided, *decided_);
        }
        if constexpr (std::is_same_v<Body, paxos::Accepted>) {
          return body.ballot.node != to;  // With its leader's vote, a follower could decide.
        }
        if constexpr (std::is_same_v<Body, paxos::Blocks>) {
          return !body.blocks.empty() && body.blocks.back()->slot() > *decided_;
        }
        return false;
      },
      *message);
}

}  // namespace cairn::node
