#include "sim/answer_check.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace cairn::sim {
namespace {

/// Whether a read at a slot of the replayed chain gives this answer.
bool ReadsSo(const std::vector<api::Entry>& changes, const std::string& key,
             const api::Answer& answer) {
  const auto end = std::ranges::upper_bound(changes, answer.slot, {}, &api::Entry::slot);
  const auto last = key.empty() ? changes.rend()
                                : std::find_if(std::make_reverse_iterator(end), changes.rend(),
                                               [&](const auto& one) { return one.key == key; });
  const bool found = last != changes.rend() && !last->deleted();
  return found == (answer.code == Code::kOk) && (!found || last->value == answer.value);
}

}  // namespace

void AnswerCheck::AddWrite(ClientId client, Sequence sequence, const api::Answer& answer,
                           Micros called, Micros returned) {
  told_.push_back({client, sequence, {}, answer, called, returned});
}

void AnswerCheck::AddRead(const std::string& key, const api::Answer& answer, Micros called,
                          Micros returned) {
  told_.push_back({0, 0, key, answer, called, returned});
}

std::optional<std::string> AnswerCheck::Objection(const Told& told, const Replay& replay) {
  const api::Answer& answer = told.answer;
  if (told.client == 0) {
    if (replay.RevisionAt(answer.slot) == answer.revision &&
        ReadsSo(replay.model().changes(), told.key, answer)) {
      return std::nullopt;
    }
    return "a read of " + told.key + " at slot " + std::to_string(answer.slot) + " gave \"" +
           answer.value.substr(0, 40) + "\" at revision " + std::to_string(answer.revision);
  }
  const Replay::Applied* applied = replay.Find({told.client, told.sequence});
  if (applied == nullptr) {
    return "what a client was told at " + std::to_string(told.returned) + " is not in the chain";
  }
  // What a transaction has read is remembered for a while only.
  if (answer.code == applied->code && answer.slot == applied->place.slot &&
      answer.revision == applied->revision &&
      (answer.value.empty() || applied->result.empty() || answer.value == applied->result)) {
    return std::nullopt;
  }
  return "the client of request (" + std::to_string(told.client) + ", " +
         std::to_string(told.sequence) + ") of slot " + std::to_string(applied->place.slot) +
         " was told something else";
}

std::optional<std::string> AnswerCheck::OutOfOrder(const Era& era, const Replay& replay) const {
  const auto place_of = [&replay](const Told& told) {
    return told.client == 0
               ? Replay::Place{told.answer.slot, std::numeric_limits<std::size_t>::max()}
               : replay.Find({told.client, told.sequence})->place;
  };
  std::vector<const Told*> by_call;
  for (const Told& told : told_) {
    if (era.Contains(told.called, told.returned)) {
      by_call.push_back(&told);
    }
  }
  std::vector<const Told*> by_return = by_call;
  std::ranges::sort(by_call, {}, &Told::called);
  std::ranges::sort(by_return, {}, &Told::returned);
  Replay::Place newest{era.closing, 0};  // of all that was answered before
  auto returned = by_return.begin();
  for (const Told* told : by_call) {
    for (; (*returned)->returned < told->called; ++returned) {
      newest = std::max(newest, place_of(**returned));
    }
    if (place_of(*told) < newest) {
      return "what a client was told at " + std::to_string(told->returned) +
             " stands before what was answered when it asked";
    }
  }
  return std::nullopt;
}

std::optional<std::string> AnswerCheck::BrokenPromise(std::size_t era, const Replay& replay) const {
  for (const auto& [slot, end] : replay.expiries()) {
    for (const Kept& kept : kept_) {
      if (kept.era == era && end.id == kept.lease && end.granted <= kept.first &&
          kept.first < slot && slot <= kept.last) {
        return "slot " + std::to_string(slot) + " ends a lease before the time that was confirmed";
      }
    }
  }
  for (const Order& order : orders_) {
    const Replay::Applied* first = replay.Find(order.abandoned);
    const Replay::Applied* second = replay.Find(order.later);
    if (order.era == era && first != nullptr && second != nullptr && first->place > second->place) {
      return "the abandoned request (" + std::to_string(order.abandoned.first) + ", " +
             std::to_string(order.abandoned.second) +
             ") is applied after a later one that was acknowledged";
    }
  }
  return std::nullopt;
}

std::optional<std::string> AnswerCheck::FirstViolation(const std::vector<Era>& eras,
                                                       const std::deque<Replay>& replays) const {
  for (const Told& told : told_) {
    std::optional<std::string> objection;
    for (std::size_t i = 0; i < eras.size(); ++i) {
      if (eras[i].Overlaps(told.called, told.returned)) {
        objection = Objection(told, replays[i]);
        if (!objection) {
          break;
        }
      }
    }
    if (objection) {
      return objection;
    }
  }
  // No revision has two meanings, so any era that had a claim's revisions is its witness.
  for (const Claim& claim : claims_) {
    // A read in parts may join both meanings of a revision that a recovery has in doubt.
    const auto doubts = [&claim](const Replay& replay) { return replay.Doubts(claim.read_at); };
    if (std::ranges::none_of(replays, std::cref(claim.holds)) &&
        std::ranges::none_of(replays, doubts)) {
      return claim.what + " differs from the chain";
    }
  }
  for (std::size_t i = 0; i < eras.size(); ++i) {
    if (auto wrong = BrokenPromise(i, replays[i])) {
      return wrong;
    }
    if (auto wrong = OutOfOrder(eras[i], replays[i])) {
      return wrong;
    }
  }
  return std::nullopt;
}

}  // namespace cairn::sim
