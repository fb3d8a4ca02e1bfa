#include "core/replica/state_comparison.h"

#include <algorithm>

#include "base/common/coding.h"
#include "core/kv/digests.h"

namespace cairn::replica {
namespace {

/// The outcomes of a peer that is further behind than this many seconds are not compared.
constexpr std::size_t kKeptSeconds = 64;
/// A leader starts rounds at most this often.
constexpr Micros kMinRoundInterval = kSecond / 4;
/// Regular rounds take at most 1/16 of the time, so on average they read as slowly as the scrub.
constexpr Micros kRestPerHashTime = 15;
constexpr unsigned kMaxRoundBackoffs = 5;
constexpr Micros kVerdictTimeout = kSecond;
/// A node with faulty hardware makes the others rebuild at most this often.
constexpr Micros kRebuiltTime = 3600 * kSecond;

std::uint64_t TagOfBlock(const Hash& hash) { return Reader(ViewOf(hash.bytes)).U64(); }

}  // namespace

StateComparison::StateComparison(Core& core, bool is_rebuilt)
    : core_(core), confirmed_at_(core.now), awaits_confirmation_(is_rebuilt) {
  if (const BlockPtr block = core_.log().At(core_.machine->applied())) {
    second_ = block->header.time / kSecond;
  }
}

void StateComparison::RequestRound() {
  ++requested_;
  attempts_ = 0;
  retry_at_ = 0;
}

void StateComparison::OnApplied(const Block& block, std::span<const kv::Outcome> outcomes) {
  const Micros second = block.header.time / kSecond;
  if (std::exchange(second_, second).value_or(second) != second) {
    has_whole_second_ = true;
    outcomes_.emplace_front();
    outcomes_.resize(std::min(outcomes_.size(), kKeptSeconds));
  }
  if (has_whole_second_) {
    OwnDigest& newest = outcomes_.front();
    const std::uint64_t value =
        kv::DigestOutcomes(newest.digest.value, outcomes, core_.machine->last_effects());
    newest = {block.slot(), {TagOfBlock(block.hash), value}};
  } else if (hashing_ || last_hashing_.state.slot != 0) {
    // This node started within that second, so only another round can cover the block.
    RequestRound();
  }
}

void StateComparison::OnHeartbeat(const paxos::Heartbeat& heartbeat) {
  const paxos::StateDigests& digests = heartbeat.digests;
  if (heartbeat.leading && heartbeat.promised == core_.acceptor.promised() &&
      digests.round > (heartbeat.promised == round_ballot_ ? round_ : 0)) {
    JoinRound(heartbeat.promised, digests.round, digests.round_slot);
  }
}

void StateComparison::JoinRound(const Ballot& ballot, Micros round, Slot slot) {
  round_ballot_ = ballot;
  round_ = round;
  round_slot_ = slot;
  awaits_slot_ = slot >= core_.machine->applied();
  if (awaits_slot_) {
    BackOff();
    attempts_ = std::min(attempts_ + 1, kMaxRoundBackoffs);
  }
}

void StateComparison::BackOff() {
  retry_at_ = core_.now + (core_.QuorumRttAtLeast(std::max(hash_time_, kSecond / 2)) << attempts_);
}

bool StateComparison::IsDue() const {
  return awaits_slot_ && core_.machine->applied() == round_slot_ && !core_.machine->paused() &&
         !hashing_;
}

bool StateComparison::BeginHashing() {
  if (!IsDue()) {
    awaits_slot_ = awaits_slot_ && core_.machine->applied() <= round_slot_;
    return false;
  }
  awaits_slot_ = false;
  hashing_ = {{round_slot_, {TagOfBlock(core_.machine->applied_hash())}}, requested_, core_.now};
  return true;
}

void StateComparison::OnHashed(std::optional<std::uint64_t> digest) {
  const Hashing done = std::exchange(hashing_, std::nullopt).value_or(Hashing{});
  hash_time_ = core_.now - done.started_at;
  BackOff();
  if (digest) {
    last_hashing_ = done;
    last_hashing_.state.digest.value = *digest;
    is_confirmed_ = false;
  }
}

const paxos::StateDigests* StateComparison::DigestsOf(NodeId node) const {
  const bool is_heard = core_.IsPeer(node) && core_.election.Heard(node, core_.now);
  const paxos::Heartbeat* const last = is_heard ? core_.election.Last(node) : nullptr;
  return last != nullptr ? &last->digests : nullptr;
}

bool StateComparison::AnyPeerHas(bool paxos::StateDigests::* flag) const {
  return std::ranges::any_of(core_.members().entries, [&](const Member& member) {
    const paxos::StateDigests* const digests = DigestsOf(member.id);
    return digests != nullptr && digests->*flag;
  });
}

paxos::StateDigests StateComparison::PrepareHeartbeat() {
  std::erase_if(differences_,
                [this](const auto& each) { return core_.members().Find(each.first) == nullptr; });
  const bool is_alone = core_.members().entries.size() == 1;
  if (is_alone) {
    confirmed_request_ = requested_;
    confirmed_at_ = core_.now;
    awaits_confirmation_ = false;
  } else if (last_hashing_.state.slot != 0 && Compare(Subject::kState, last_hashing_.state)) {
    OnStateConfirmed();
  }
  for (const Member& member : core_.members().entries) {
    if (const paxos::StateDigests* const digests = DigestsOf(member.id)) {
      CompareOutcomes(digests->previous_outcomes);
      CompareOutcomes(digests->outcomes);
      if (digests->contests && differences_.contains(member.id) && !IsRebuilt(core_.options.self)) {
        contested_by_ = member.id;
        is_outvoted_ = true;
      }
    }
  }

  // Under load, choose a future slot, so that the peers learn of the round before applying it.
  const Slot tip = core_.log().tip();
  const Slot growth = tip - std::min(tip, std::exchange(beat_tip_, tip));
  const bool is_hashing = hashing_ || AnyPeerHas(&paxos::StateDigests::is_hashing);
  if (core_.leader && core_.IsFormed() && !is_alone && !is_hashing &&
      (round_ballot_ != core_.leader->ballot() ||
       core_.now >= round_ + core_.QuorumRttAtLeast(kMinRoundInterval)) &&
      (WantsRound() || AnyPeerHas(&paxos::StateDigests::wants_round))) {
    JoinRound(core_.leader->ballot(), core_.now, tip + (growth > 1 ? 2 * growth : 0));
  }
  const bool has_round = core_.leader && round_ballot_ == core_.leader->ballot();
  return {.outcomes = outcomes_.empty() ? paxos::BlockDigest{} : outcomes_[0].digest,
          .previous_outcomes = outcomes_.size() < 2 ? paxos::BlockDigest{} : outcomes_[1].digest,
          .state = last_hashing_.state.digest,
          .is_hashing = hashing_.has_value(),
          .wants_round = !is_hashing && WantsRound(),
          .round = has_round ? round_ : 0,
          .round_slot = has_round ? round_slot_ : 0,
          .is_rebuilt = IsRebuilt(core_.options.self),
          .contests = contests_};
}

bool StateComparison::WantsRound() const {
  const Micros rest = std::max(core_.options.comparison_interval, kRestPerHashTime * hash_time_);
  const bool hears_differing_peer = std::ranges::any_of(
      differences_, [this](const auto& each) { return DigestsOf(each.first) != nullptr; });
  // A node that is catching up will still reach the slot of the current round.
  const bool is_catching_up = awaits_slot_ && round_slot_ <= core_.MaxPeerDecided();
  return core_.now >= retry_at_ && !is_catching_up &&
         (confirmed_request_ < requested_ || core_.now >= confirmed_at_ + rest ||
          hears_differing_peer);
}

void StateComparison::CompareOutcomes(const paxos::BlockDigest& peer_digest) {
  const auto own = std::ranges::find(outcomes_, peer_digest.block,
                                     [](const OwnDigest& each) { return each.digest.block; });
  if (own != outcomes_.end() && own->digest != peer_digest) {
    Compare(Subject::kOutcomes, *own);
  }
}

bool StateComparison::Compare(Subject subject, const OwnDigest& own) {
  const bool is_state = subject == Subject::kState;
  std::map<NodeId, std::uint64_t> values = {{core_.options.self, own.digest.value}};
  for (const Member& member : core_.members().entries) {
    if (const paxos::StateDigests* const all = DigestsOf(member.id)) {
      const paxos::BlockDigest& digest = is_state ? all->state
                                         : all->outcomes.block == own.digest.block
                                             ? all->outcomes
                                             : all->previous_outcomes;
      if (digest.block == own.digest.block) {
        values[member.id] = digest.value;
      }
    }
  }
  const auto has_majority = [&](std::uint64_t value) {
    return paxos::HasQuorum(core_.members(), [&](const Member& voter) {
      return core_.Votes(voter.id) && values.contains(voter.id) && values.at(voter.id) == value;
    });
  };
  const auto is_backed_by_chain = [&](std::uint64_t value) {
    return std::ranges::any_of(
        values, [&](const auto& each) { return each.second == value && IsRebuilt(each.first); });
  };
  const bool is_confirmed = has_majority(own.digest.value);
  const bool can_outvote = core_.members().CountVoters() > 1;
  const bool awaits_votes =
      is_state && !is_confirmed && AnyPeerHas(&paxos::StateDigests::is_hashing);
  for (const auto& [node, value] : values) {
    if (value == own.digest.value) {
      if (is_state && (!differences_.contains(node) || differences_.at(node).slot <= own.slot)) {
        last_equal_[node] = last_hashing_;
        differences_.erase(node);
      }
    } else if (has_majority(value) && awaits_confirmation_ && !is_backed_by_chain(value)) {
      contests_ = true;
      RecordDifference(node, own.slot, false);
    } else if (has_majority(value) && can_outvote) {
      is_outvoted_ = true;
    } else if (!awaits_votes && (is_state || own.slot > last_equal_[node].state.slot)) {
      RecordDifference(node, own.slot, is_confirmed && can_outvote);
    }
  }
  return is_confirmed;
}

void StateComparison::RecordDifference(NodeId node, Slot slot, bool is_outvoted) {
  const auto [entry, is_new] = differences_.try_emplace(node, Difference{.since = core_.now});
  entry->second.slot = std::max(entry->second.slot, slot);
  entry->second.is_outvoted |= is_outvoted;
  difference_count_ += is_new ? 1 : 0;
}

bool StateComparison::IsRebuilt(NodeId node) const {
  if (node == core_.options.self) {
    return awaits_confirmation_ || core_.now < rebuilt_until_;
  }
  return DigestsOf(node) != nullptr && DigestsOf(node)->is_rebuilt;
}

void StateComparison::OnStateConfirmed() {
  if (std::exchange(is_confirmed_, true)) {
    return;
  }
  if (std::exchange(awaits_confirmation_, false)) {
    rebuilt_until_ = core_.now + kRebuiltTime;
    contests_ = false;
  }
  confirmed_request_ = last_hashing_.request;
  confirmed_at_ = core_.now;
  for (auto& [node, difference] : differences_) {
    difference.is_outvoted |=
        difference.slot <= last_hashing_.state.slot && core_.members().CountVoters() > 1;
  }
  if (differences_.empty()) {
    attempts_ = 0;
    retry_at_ = 0;
  }
}

std::map<NodeId, StateComparison::Difference> StateComparison::Differences() const {
  std::map<NodeId, Difference> reported = differences_;
  std::erase_if(reported, [this](const auto& each) {
    return !each.second.is_outvoted && core_.now < each.second.since + kVerdictTimeout;
  });
  return reported;
}

bool StateComparison::IsDisputed() const {
  return is_outvoted_ || contests_ || std::ranges::any_of(Differences(), [this](const auto& each) {
           return !each.second.is_outvoted && core_.members().HasVoter(each.first);
         });
}

api::ComparisonStatus StateComparison::Report() const {
  return {.requested = requested_,
          .confirmed = confirmed_request_,
          .age = (core_.now - confirmed_at_) / kSecond,
          .differences = difference_count_,
          .is_disputed = IsDisputed()};
}

}  // namespace cairn::replica
