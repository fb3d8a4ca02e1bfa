#include "sim/answer_check.h"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include "kv/store_model.h"

namespace cairn::sim {
namespace {

bool IsDecided(Code code) {
  return code == Code::kOk || code == Code::kNotFound || code == Code::kConditionFailed ||
         code == Code::kNoLease || code == Code::kCompacted || code == Code::kFutureRevision;
}

}  // namespace

/// Replays the chain once, and looks up answers on the way.
class AnswerCheck::Replay {
 public:
  Replay(const std::vector<Told>& told, kv::StateMachine* fold) : fold_(fold) {
    for (const Told& one : told) {
      if (one.client != 0) {
        writes_.emplace(std::pair(one.client, one.sequence), &one);
      } else {
        reads_.emplace(one.answer.slot, &one);
      }
    }
  }

  std::optional<std::string> Take(const Block& block) {
    const std::vector<kv::Outcome> outcomes = fold_->Apply(block);
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
      const Request& request = block.requests[i];
      const std::pair name(request.client, request.sequence);
      if (request.client == 0 && request.op == Op::kRevoke) {
        if (model_.Apply(request, block.slot()).code == Code::kOk) {  // a lease has expired
          expiries_.emplace_back(block.slot(), *api::DecodeRevoke(request.value));
        }
      }
      // Any later copy of the request gets the first outcome.
      if (request.client != 0 && IsDecided(outcomes[i].code) &&
          places_.try_emplace(name, Place{block.slot(), i}).second) {
        if (auto wrong = Compare(request, outcomes[i], block.slot())) {
          return wrong;
        }
      }
    }
    for (auto [read, end] = reads_.equal_range(block.slot()); read != end; ++read) {
      const auto entry = model_.entries().find(read->second->key);
      const bool found = entry != model_.entries().end();
      const api::Answer& answer = read->second->answer;
      if (answer.revision != model_.revision() || found != (answer.code == Code::kOk) ||
          (found && entry->second.value != answer.value)) {
        return "a read of " + read->second->key + " at slot " + std::to_string(block.slot()) +
               " gave \"" + answer.value + "\" at revision " + std::to_string(answer.revision);
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] const kv::StoreModel& model() const { return model_; }

  [[nodiscard]] std::optional<std::string> EarlyExpiry(const std::vector<Kept>& all) const {
    for (const auto& [slot, end] : expiries_) {
      for (const Kept& kept : all) {
        if (end.id == kept.lease && end.granted <= kept.first && kept.first < slot &&
            slot <= kept.last) {
          return "slot " + std::to_string(slot) +
                 " ends a lease before the time that was confirmed";
        }
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] bool Overtakes(const Name& abandoned, const Name& later) const {
    const auto first = places_.find(abandoned);
    const auto second = places_.find(later);
    return first != places_.end() && second != places_.end() && first->second > second->second;
  }

  /// Nothing if the chain does not have it.
  [[nodiscard]] std::optional<Place> PlaceOf(const Told& told) const {
    if (told.client == 0) {
      return Place{told.answer.slot, std::numeric_limits<std::size_t>::max()};
    }
    const auto place = places_.find({told.client, told.sequence});
    return place == places_.end() ? std::nullopt : std::optional(place->second);
  }

 private:
  std::optional<std::string> Compare(const Request& request, const kv::Outcome& outcome,
                                     Slot slot) {
    const kv::StoreModel::Answer model = model_.Apply(request, slot);
    const std::string what = "request (" + std::to_string(request.client) + ", " +
                             std::to_string(request.sequence) + ") of slot " + std::to_string(slot);
    if (outcome != kv::Outcome{model.code, slot, model.revision}) {
      return what + " has another outcome than the model of the store";
    }
    const auto told = writes_.find({request.client, request.sequence});
    if (told == writes_.end()) {
      return std::nullopt;
    }
    const api::Answer& answer = told->second->answer;
    // What a transaction has read is remembered for a while only.
    const bool same_result = answer.value.empty() || request.op != Op::kTxn ||
                             answer.value == api::EncodeResult(model.result);
    return answer.code == outcome.code && answer.slot == slot &&
                   answer.revision == outcome.revision && same_result
               ? std::nullopt
               : std::optional("the client of " + what + " was told something else");
  }

  kv::StateMachine* fold_;
  kv::StoreModel model_;
  std::vector<std::pair<Slot, api::LeaseEnd>> expiries_;
  std::map<std::pair<ClientId, Sequence>, const Told*> writes_;
  std::multimap<Slot, const Told*> reads_;
  std::map<std::pair<ClientId, Sequence>, Place> places_;
};

void AnswerCheck::AddWrite(ClientId client, Sequence sequence, const api::Answer& answer,
                           Micros called, Micros returned) {
  told_.push_back({client, sequence, {}, answer, called, returned});
}

void AnswerCheck::AddRead(const std::string& key, const api::Answer& answer, Micros called,
                          Micros returned) {
  told_.push_back({0, 0, key, answer, called, returned});
}

std::optional<std::string> AnswerCheck::FirstViolation(const std::vector<BlockPtr>& chain,
                                                       kv::StateMachine* fold) const {
  Replay replay(told_, fold);
  for (const BlockPtr& block : chain) {
    if (auto wrong = replay.Take(*block)) {
      return wrong;
    }
  }
  for (const Claim& claim : claims_) {
    if (!claim.holds(replay.model().changes())) {
      return claim.what + " differs from the chain";
    }
  }
  if (auto wrong = replay.EarlyExpiry(kept_)) {
    return wrong;
  }
  for (const auto& [abandoned, later] : orders_) {
    if (replay.Overtakes(abandoned, later)) {
      return "the abandoned request (" + std::to_string(abandoned.first) + ", " +
             std::to_string(abandoned.second) +
             ") is applied after a later one that was acknowledged";
    }
  }
  std::vector<const Told*> by_call;
  for (const Told& told : told_) {
    by_call.push_back(&told);
  }
  std::vector<const Told*> by_return = by_call;
  std::ranges::sort(by_call, {}, &Told::called);
  std::ranges::sort(by_return, {}, &Told::returned);
  Place newest;  // of all that was answered before
  auto returned = by_return.begin();
  for (const Told* told : by_call) {
    for (; (*returned)->returned < told->called; ++returned) {
      newest = std::max(newest, replay.PlaceOf(**returned).value_or(Place{}));
    }
    const std::optional<Place> place = replay.PlaceOf(*told);
    if (!place || *place < newest) {
      return "what a client was told at " + std::to_string(told->returned) +
             (place ? " stands before what was answered when it asked" : " is not in the chain");
    }
  }
  return std::nullopt;
}

}  // namespace cairn::sim
