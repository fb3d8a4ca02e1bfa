#include "node/faults/late_messages.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/replica/lane.h"

namespace cairn::node {

void LateMessages::Delay(NodeId peer, Micros by) {
  if (by == 0) {
    delays_.erase(peer);
  } else {
    delays_[peer] = by;
  }
}

void LateMessages::Release() {
  holds_.clear();
  decided_.reset();
  while (!held_.all.empty()) {
    released_.push_back(TakeFirst(&held_));
  }
}

bool LateMessages::Idle() const {
  return delays_.empty() && holds_.empty() && released_.empty() &&
         std::ranges::all_of(lines_, [](const auto& line) { return line.second.all.empty(); });
}

void LateMessages::Add(Said said, Micros now) {
  Line& line = MustWait(&said.message.message) ? held_ : lines_[said.message.to];
  Append(&line, {now, std::move(said)});
}

std::vector<Said> LateMessages::Take(Micros now) {
  std::vector<Said> due = std::exchange(released_, {});
  for (auto& [peer, line] : lines_) {
    const auto delay = delays_.find(peer);
    const Micros by = delay == delays_.end() ? 0 : delay->second;
    while (!line.all.empty() && line.all.front().since + by <= now) {
      due.push_back(TakeFirst(&line));
    }
  }
  return due;
}

void LateMessages::Append(Line* line, Waiting waiting) {
  line->bytes += replica::SizeOf(waiting.said.message.message);
  line->all.push_back(std::move(waiting));
  while (line->all.size() > kMostMessages || line->bytes > kMostBytes) {
    TakeFirst(line);
    ++dropped_;
  }
}

Said LateMessages::TakeFirst(Line* line) {
  Said said = std::move(line->all.front().said);
  line->all.pop_front();
  line->bytes -= replica::SizeOf(said.message.message);
  return said;
}

bool LateMessages::MustWait(replica::Message* message) {
  return (holds_.contains(HeldKind::kAccepted) &&
          std::holds_alternative<paxos::Accepted>(*message)) ||
         (holds_.contains(HeldKind::kPromise) &&
          std::holds_alternative<paxos::Promise>(*message)) ||
         (holds_.contains(HeldKind::kDecided) && HoldDecided(message));
}

bool LateMessages::HoldDecided(replica::Message* message) {
  return std::visit(
      [this](auto& verb) {
        using Verb = std::decay_t<decltype(verb)>;
        // A Promise stays unchanged, because its receiver must learn what may have been decided.
        if constexpr (std::is_same_v<Verb, paxos::Heartbeat> ||
                      std::is_same_v<Verb, paxos::Accept> ||
                      std::is_same_v<Verb, paxos::AcceptSync> ||
                      std::is_same_v<Verb, paxos::Blocks>) {
          const Slot least = verb.decided - std::min(verb.decided, kMostDecisions);
          decided_ = std::max(decided_.value_or(verb.decided), least);
          verb.decided = std::min(verb.decided, *decided_);
        }
        if constexpr (std::is_same_v<Verb, paxos::Blocks>) {
          return !verb.blocks.empty() && verb.blocks.back()->slot() > *decided_;
        }
        return false;
      },
      *message);
}

}  // namespace cairn::node
