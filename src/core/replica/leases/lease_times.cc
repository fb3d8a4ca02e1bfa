#include "core/replica/leases/lease_times.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// A follower whose clock falls this far behind the leader's was paused, and queries again.
constexpr Micros kMostLostTime = kSecond / 2;
/// After a quorum has answered, a new leader waits this many heartbeats or round trips for others.
constexpr Micros kBeatsForLateAges = 3;

Micros AgeIn(const AgePage& page, api::LeaseId id, Slot granted) {
  const auto found = std::ranges::lower_bound(page.ages, id, {}, &LeaseAge::id);
  return found != page.ages.end() && found->id == id && found->granted == granted ? found->age : 0;
}

}  // namespace

LeaseTimes::LeaseTimes(Core& core)
    : core_(core), advanced_at_(core.now), voters_changed_(core.members().voters_changed) {
  CheckAdmission();
}

void LeaseTimes::CheckAdmission() {
  if (admitted_) {
    return;
  }
  // L6. No earlier process run or incarnation has vouched in a ballot above this promise.
  clock_.Forget();
  covers_ = {};
  vouched_ = core_.acceptor.promised();
  admitted_ =
      core_.Formed() && core_.acceptor.IsVoter(core_.options.self, core_.options.incarnation);
}

void LeaseTimes::CheckVoters() {
  const Slot changed = core_.members().voters_changed;
  if (std::exchange(voters_changed_, changed) == changed || Serves()) {
    return;
  }
  // L7.
  clock_.Forget();
  covers_ = {};
  question_.reset();
  source_.reset();
}

// --- the lease time

void LeaseTimes::Advance() {
  Micros step = core_.now - std::exchange(advanced_at_, core_.now);
  if (step == 0) {
    return;
  }
  if (IsShared() && step > core_.options.timing.silence) {
    // This node was paused. A leader has served nobody meanwhile, and a follower queries again.
    step = core_.options.timing.silence;
    if (source_ && source_->done) {
      source_.reset();
    }
  }
  if (runs_) {
    time_ += step;
    for (const api::LeaseId id : just_set_) {
      clock_.Credit(id, step, time_);
    }
  }
  just_set_.clear();
}

void LeaseTimes::Tick(bool supported) {
  Run();
  runs_ = !IsShared() || (core_.leader ? serves_ && supported : Follow());
  if (!runs_) {
    time_ = led_until_;  // It takes a while to notice that a leader is gone.
  } else if (core_.leader || !IsShared()) {
    led_until_ = time_;
  } else {
    const Micros silent = core_.now - core_.election.HeardAt(source_->ballot.node);
    led_until_ = std::max(led_until_, time_ - std::min(time_, silent));
  }
}

void LeaseTimes::Run() {
  CheckAdmission();
  CheckVoters();
  if (asked_ && asked_->ballot == core_.acceptor.accepted() && admitted_) {
    if (asked_->ballot == core_.acceptor.promised()) {
      core_.Send(asked_->ballot.node, Tell(*asked_));
    }
    asked_.reset();
  }
  if (!core_.leader || serves_ || !core_.Formed() || !core_.Votes(core_.options.self) ||
      !core_.leader->HasApplied(core_.log(), core_.machine->applied())) {
    return;
  }
  if (IsShared() && !core_.machine->leases().all().empty()) {
    Gather();
  } else {
    BeginToServe();
  }
}

void LeaseTimes::OnStopLeading() {
  serves_ = false;
  early_.clear();
  question_.reset();
  source_.reset();
  clock_.StepDown();
  if (!IsShared()) {
    clock_.Forget();
    covers_ = {};
  }
}

std::vector<api::LeaseEnd> LeaseTimes::Look(std::size_t most) {
  if (!Serves() && !IsShared()) {
    return {};
  }
  return clock_.Look(core_.machine->leases(), time_, Serves() ? most : 0);
}

std::vector<api::LeaseState> LeaseTimes::Answer(const api::LeaseCall& call) {
  CAIRN_CHECK(Serves(), "a leader answers for leases once it knows their ages");
  return clock_.Answer(call, core_.machine->leases(), time_);
}

void LeaseTimes::Vouch(std::span<const api::LeaseId> renewed) {
  for (const api::LeaseId id : renewed) {
    vouched_ = core_.acceptor.promised();
    clock_.Renew(id, time_);
    if (IsShared()) {
      just_set_.push_back(id);
    }
    if (question_) {
      question_->renewed.insert(id);
    }
  }
}

// --- queries and answers

void LeaseTimes::Ask(const Ballot& ballot, api::LeaseId from) {
  // The first page ignores the measured round trips, which may date from a past fault. Later pages
  // wait for them, because duplicates of full pages would congest a slow link.
  const Micros heartbeat = core_.options.timing.heartbeat;
  question_ = Question{.ask = {ballot, core_.Random(0), from},
                       .asked_at = core_.now,
                       .pause = from == 0 ? heartbeat : core_.AtLeast(heartbeat)};
}

TellAges LeaseTimes::Tell(const AskAges& ask) const {
  return {ask.ballot, ask.number, covers_, vouched_, clock_.Page(ask.from, time_)};
}

void LeaseTimes::OnAskAges(NodeId from, const AskAges& ask) {
  if (ask.ballot.node == from && ask.ballot >= core_.acceptor.promised()) {
    asked_ = ask;
  } else if (core_.leader && ask.ballot == core_.leader->ballot()) {
    if (serves_) {
      core_.Send(from, Tell(ask));
    } else {
      early_[from] = ask;
    }
  }
}

void LeaseTimes::OnTellAges(NodeId from, Incarnation incarnation, const TellAges& told) {
  if (!question_ || told.number != question_->ask.number || told.ballot != question_->ask.ballot ||
      told.ballot != core_.acceptor.promised() ||
      (told.page.next != 0 && told.page.next <= question_->ask.from)) {
    return;
  }
  if (!core_.leader) {
    if (from == told.ballot.node) {
      TakePage(told.page);
    }
    return;
  }
  if (core_.members().Votes(from, incarnation)) {
    question_->answers.try_emplace(from, told);
  }
}

api::LeaseId LeaseTimes::TakeAges(const std::vector<const AgePage*>& pages, std::size_t enough) {
  const auto& leases = core_.machine->leases().all();
  std::vector<Micros> ages(pages.size());
  auto lease = leases.lower_bound(question_->ask.from);
  for (std::size_t left = kMostAges; lease != leases.end(); ++lease, --left) {
    const api::LeaseId id = lease->first;
    const auto ends_before = [id](const AgePage* page) {
      return page->next != 0 && page->next <= id;
    };
    if (left == 0 || std::ranges::any_of(pages, ends_before)) {
      return id;
    }
    if (question_->renewed.contains(id)) {
      continue;
    }
    for (std::size_t i = 0; i < pages.size(); ++i) {
      ages[i] = AgeIn(*pages[i], id, lease->second.granted);
    }
    std::ranges::sort(ages, std::greater{});
    clock_.Set({id, lease->second.granted, ages[enough - 1]}, time_);
    just_set_.push_back(id);
  }
  return 0;
}

// --- a new leader

void LeaseTimes::BeginToServe() {
  serves_ = true;
  covers_ = core_.leader->ballot();
  question_.reset();
  source_.reset();
  for (const auto& [node, ask] : std::exchange(early_, {})) {
    core_.Send(node, Tell(ask));
  }
}

void LeaseTimes::Gather() {
  const Ballot& ballot = core_.leader->ballot();
  if (!question_ || question_->ask.ballot != ballot) {
    Ask(ballot, 0);
    for (const NodeId node : core_.election.peers()) {
      if (core_.members().HasVoter(node)) {
        question_->awaited.insert(node);
      }
    }
  }
  if (HasEnough()) {
    const api::LeaseId next = Merge();
    if (next == 0) {
      BeginToServe();
      return;
    }
    const std::map<NodeId, TellAges> answers = std::move(question_->answers);
    Ask(ballot, next);
    for (const auto& [node, answer] : answers) {
      question_->awaited.insert(node);
    }
  }
  if (core_.now < question_->again_at) {
    return;
  }
  question_->again_at = core_.now + question_->pause;
  question_->pause = std::min(2 * question_->pause, core_.ElectionTime());
  for (const NodeId node : core_.election.peers()) {
    if (!question_->answers.contains(node) && core_.election.Last(node) != nullptr) {
      core_.Send(node, question_->ask);
    }
  }
}

bool LeaseTimes::HasEnough() {
  const auto has_answered = [this](const Member& voter) {
    return voter.id == core_.options.self || question_->answers.contains(voter.id);
  };
  if (!paxos::HasQuorum(core_.members(), has_answered)) {
    return false;
  }
  // More answers can only make the ages more exact. A node may answer before its heartbeats show
  // that it hears this node.
  question_->enough_at = std::min(question_->enough_at, core_.now);
  const Micros patience = kBeatsForLateAges * core_.AtLeast(core_.options.timing.heartbeat);
  return core_.now - question_->enough_at >= patience ||
         std::ranges::none_of(question_->awaited, [this](NodeId node) {
           return !question_->answers.contains(node) && core_.election.Heard(node, core_.now);
         });
}

api::LeaseId LeaseTimes::Merge() {
  const TellAges own = Tell(question_->ask);
  std::vector<const TellAges*> answers = {&own};
  for (const auto& [node, answer] : question_->answers) {
    answers.push_back(&answer);
  }
  const TellAges& best = **std::ranges::max_element(answers, {}, &TellAges::covers);
  std::vector<const AgePage*> pages;
  for (const TellAges* const answer : answers) {
    const bool excused = answer->covers < best.covers && answer->vouched < best.covers;  // L5
    pages.push_back(excused ? &best.page : &answer->page);
  }
  return TakeAges(pages, paxos::QuorumSize(core_.members()));
}

// --- a follower

bool LeaseTimes::Follow() {
  const NodeId leader =
      admitted_ && !core_.machine->leases().all().empty() ? core_.LeaderHint() : 0;
  const paxos::Heartbeat* const beat = leader == 0 ? nullptr : core_.election.Last(leader);
  if (beat == nullptr || beat->promised != core_.acceptor.promised() ||
      beat->promised.node != leader) {
    source_.reset();
    question_.reset();
    return false;
  }
  const Micros heard = core_.election.HeardAt(leader);
  if (!source_ || source_->ballot != beat->promised ||
      (source_->done && beat->sent + source_->heard > source_->sent + heard + kMostLostTime)) {
    source_ = Source{beat->promised, beat->decided};
    question_.reset();
  }
  if (source_->done || core_.machine->applied() < source_->decided) {
    return source_->done;
  }
  if (!question_ || (core_.now >= question_->again_at && beat->echo > question_->asked_at)) {
    AskLeader(question_ ? question_->ask.from : 0);
  }
  return false;
}

void LeaseTimes::AskLeader(api::LeaseId from) {
  // A retry uses a new nonce, so that few keep-alives accumulate per query. Heartbeats can overtake
  // a large answer (lane.h), so the retry interval must grow until it covers the transfer.
  const bool is_large =
      core_.machine->leases().all().size() * sizeof(LeaseAge) > kLargeMessageBytes / 2;
  const Micros pause =
      is_large && question_ && question_->ask.from == from ? 2 * question_->pause : 0;
  Ask(source_->ballot, from);
  // The first interval ignores the measured round trips, which may date from a past fault.
  const paxos::Timing& timing = core_.options.timing;
  question_->pause =
      std::clamp(pause, std::min(2 * timing.heartbeat, timing.patience), timing.patience);
  question_->again_at = core_.now + question_->pause;
  core_.Send(source_->ballot.node, question_->ask);
}

void LeaseTimes::TakePage(const AgePage& page) {
  if (const api::LeaseId next = TakeAges({&page}, 1); next != 0) {
    AskLeader(next);
    return;
  }
  question_.reset();
  covers_ = source_->ballot;
  source_->done = true;
  source_->heard = core_.election.HeardAt(covers_.node);
  source_->sent = core_.election.Last(covers_.node)->sent;
}

}  // namespace cairn::replica
