#include "core/replica/leases/lease_times.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// A follower whose clock falls this far behind the leader's was paused, and queries again.
constexpr Micros kMaxClockLag = kSecond / 2;
/// After a quorum has answered, a new leader waits this many heartbeats or round trips for others.
constexpr Micros kLateAnswerHeartbeats = 3;

Micros FindAge(const AgePage& page, api::LeaseId id, Slot granted) {
  const auto found = std::ranges::lower_bound(page.ages, id, {}, &LeaseAge::id);
  return found != page.ages.end() && found->id == id && found->granted == granted ? found->age : 0;
}

}  // namespace

LeaseTimes::LeaseTimes(Core& core)
    : core_(core), advanced_at_(core.now), voters_changed_(core.members().voters_changed_slot) {
  CheckAdmission();
}

void LeaseTimes::CheckAdmission() {
  if (admitted_) {
    return;
  }
  // L6. No earlier process run or incarnation has vouched in a ballot above this promise.
  clock_.Clear();
  covers_ = {};
  vouched_ = core_.acceptor.promised();
  admitted_ =
      core_.IsFormed() && core_.acceptor.IsVoter(core_.options.self, core_.options.incarnation);
}

void LeaseTimes::CheckVoters() {
  const Slot changed = core_.members().voters_changed_slot;
  if (std::exchange(voters_changed_, changed) == changed || IsServing()) {
    return;
  }
  // L7.
  clock_.Clear();
  covers_ = {};
  query_.reset();
  source_.reset();
}

// --- the lease time

void LeaseTimes::Advance() {
  Micros step = core_.now - std::exchange(advanced_at_, core_.now);
  if (step == 0) {
    return;
  }
  if (SharesAges() && step > core_.options.timing.silence) {
    // This node was paused. A leader has served nobody meanwhile, and a follower queries again.
    step = core_.options.timing.silence;
    if (source_ && source_->done) {
      source_.reset();
    }
  }
  if (is_running_) {
    time_ += step;
    for (const api::LeaseId id : just_set_) {
      clock_.ReduceAge(id, step, time_);
    }
  }
  just_set_.clear();
}

void LeaseTimes::Tick(bool supported) {
  MakeProgress();
  is_running_ = !SharesAges() || (core_.leader ? is_serving_ && supported : SyncWithLeader());
  if (!is_running_) {
    time_ = last_led_time_;  // It takes a while to notice that a leader is gone.
  } else if (core_.leader || !SharesAges()) {
    last_led_time_ = time_;
  } else {
    const Micros silent = core_.now - core_.election.HeardAt(source_->ballot.node);
    last_led_time_ = std::max(last_led_time_, time_ - std::min(time_, silent));
  }
}

void LeaseTimes::MakeProgress() {
  CheckAdmission();
  CheckVoters();
  if (leader_query_ && leader_query_->ballot == core_.acceptor.accepted() && admitted_) {
    if (leader_query_->ballot == core_.acceptor.promised()) {
      core_.Send(leader_query_->ballot.node, MakeReply(*leader_query_));
    }
    leader_query_.reset();
  }
  if (!core_.leader || is_serving_ || !core_.IsFormed() || !core_.Votes(core_.options.self) ||
      !core_.leader->HasApplied(core_.log(), core_.machine->applied())) {
    return;
  }
  if (SharesAges() && !core_.machine->leases().all().empty()) {
    GatherAges();
  } else {
    StartServing();
  }
}

void LeaseTimes::OnStopLeading() {
  is_serving_ = false;
  deferred_queries_.clear();
  query_.reset();
  source_.reset();
  clock_.StepDown();
  if (!SharesAges()) {
    clock_.Clear();
    covers_ = {};
  }
}

std::vector<api::LeaseRevoke> LeaseTimes::CollectExpired(std::size_t budget) {
  if (!IsServing() && !SharesAges()) {
    return {};
  }
  return clock_.CollectExpired(core_.machine->leases(), time_, IsServing() ? budget : 0);
}

std::vector<api::LeaseState> LeaseTimes::Answer(const api::LeaseCall& call) {
  CAIRN_CHECK(IsServing(), "a leader answers for leases once it knows their ages");
  return clock_.Answer(call, core_.machine->leases(), time_);
}

void LeaseTimes::Vouch(std::span<const api::LeaseId> renewed) {
  for (const api::LeaseId id : renewed) {
    vouched_ = core_.acceptor.promised();
    clock_.Renew(id, time_);
    if (SharesAges()) {
      just_set_.push_back(id);
    }
    if (query_) {
      query_->renewed.insert(id);
    }
  }
}

// --- queries and answers

void LeaseTimes::BeginQuery(const Ballot& ballot, api::LeaseId from) {
  // The first page ignores the measured round trips, which may date from a past fault. Later pages
  // wait for them, because duplicates of full pages would congest a slow link.
  const Micros heartbeat = core_.options.timing.heartbeat;
  query_ = Query{.ask = {ballot, core_.Random(0), from},
                 .asked_at = core_.now,
                 .retry_interval = from == 0 ? heartbeat : core_.QuorumRttAtLeast(heartbeat)};
}

TellAges LeaseTimes::MakeReply(const AskAges& ask) const {
  return {ask.ballot, ask.number, covers_, vouched_, clock_.Page(ask.from, time_)};
}

void LeaseTimes::OnAskAges(NodeId from, const AskAges& ask) {
  if (ask.ballot.node == from && ask.ballot >= core_.acceptor.promised()) {
    leader_query_ = ask;
  } else if (core_.leader && ask.ballot == core_.leader->ballot()) {
    if (is_serving_) {
      core_.Send(from, MakeReply(ask));
    } else {
      deferred_queries_[from] = ask;
    }
  }
}

void LeaseTimes::OnTellAges(NodeId from, Incarnation incarnation, const TellAges& reply) {
  if (!query_ || reply.number != query_->ask.number || reply.ballot != query_->ask.ballot ||
      reply.ballot != core_.acceptor.promised() ||
      (reply.page.next != 0 && reply.page.next <= query_->ask.from)) {
    return;
  }
  if (!core_.leader) {
    if (from == reply.ballot.node) {
      AdoptPage(reply.page);
    }
    return;
  }
  if (core_.members().IsVoter(from, incarnation)) {
    query_->answers.try_emplace(from, reply);
  }
}

api::LeaseId LeaseTimes::AdoptAges(const std::vector<const AgePage*>& pages,
                                   std::size_t quorum_size) {
  const auto& leases = core_.machine->leases().all();
  std::vector<Micros> ages(pages.size());
  auto lease = leases.lower_bound(query_->ask.from);
  for (std::size_t left = kMaxAgesPerPage; lease != leases.end(); ++lease, --left) {
    const api::LeaseId id = lease->first;
    const auto ends_before = [id](const AgePage* page) {
      return page->next != 0 && page->next <= id;
    };
    if (left == 0 || std::ranges::any_of(pages, ends_before)) {
      return id;
    }
    if (query_->renewed.contains(id)) {
      continue;
    }
    for (std::size_t i = 0; i < pages.size(); ++i) {
      ages[i] = FindAge(*pages[i], id, lease->second.grant_slot);
    }
    std::ranges::sort(ages, std::greater{});
    clock_.Set({id, lease->second.grant_slot, ages[quorum_size - 1]}, time_);
    just_set_.push_back(id);
  }
  return 0;
}

// --- a new leader

void LeaseTimes::StartServing() {
  is_serving_ = true;
  covers_ = core_.leader->ballot();
  query_.reset();
  source_.reset();
  for (const auto& [node, ask] : std::exchange(deferred_queries_, {})) {
    core_.Send(node, MakeReply(ask));
  }
}

void LeaseTimes::GatherAges() {
  const Ballot& ballot = core_.leader->ballot();
  if (!query_ || query_->ask.ballot != ballot) {
    BeginQuery(ballot, 0);
    for (const NodeId node : core_.election.peers()) {
      if (core_.members().HasVoter(node)) {
        query_->awaited.insert(node);
      }
    }
  }
  if (HasEnoughAnswers()) {
    const api::LeaseId next = MergeAnswers();
    if (next == 0) {
      StartServing();
      return;
    }
    const std::map<NodeId, TellAges> answers = std::move(query_->answers);
    BeginQuery(ballot, next);
    for (const auto& [node, answer] : answers) {
      query_->awaited.insert(node);
    }
  }
  if (core_.now < query_->retry_at) {
    return;
  }
  query_->retry_at = core_.now + query_->retry_interval;
  query_->retry_interval = std::min(2 * query_->retry_interval, core_.ElectionTimeout());
  for (const NodeId node : core_.election.peers()) {
    if (!query_->answers.contains(node) && core_.election.Last(node) != nullptr) {
      core_.Send(node, query_->ask);
    }
  }
}

bool LeaseTimes::HasEnoughAnswers() {
  const auto has_answered = [this](const Member& voter) {
    return voter.id == core_.options.self || query_->answers.contains(voter.id);
  };
  if (!paxos::HasQuorum(core_.members(), has_answered)) {
    return false;
  }
  // More answers can only make the ages more exact. A node may answer before its heartbeats show
  // that it hears this node.
  query_->quorum_at = std::min(query_->quorum_at, core_.now);
  const Micros timeout =
      kLateAnswerHeartbeats * core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
  return core_.now - query_->quorum_at >= timeout ||
         std::ranges::none_of(query_->awaited, [this](NodeId node) {
           return !query_->answers.contains(node) && core_.election.Heard(node, core_.now);
         });
}

api::LeaseId LeaseTimes::MergeAnswers() {
  const TellAges own = MakeReply(query_->ask);
  std::vector<const TellAges*> answers = {&own};
  for (const auto& [node, answer] : query_->answers) {
    answers.push_back(&answer);
  }
  const TellAges& best = **std::ranges::max_element(answers, {}, &TellAges::covers);
  std::vector<const AgePage*> pages;
  for (const TellAges* const answer : answers) {
    const bool is_superseded = answer->covers < best.covers && answer->vouched < best.covers;  // L5
    pages.push_back(is_superseded ? &best.page : &answer->page);
  }
  return AdoptAges(pages, paxos::QuorumSize(core_.members()));
}

// --- a follower

bool LeaseTimes::SyncWithLeader() {
  const NodeId leader =
      admitted_ && !core_.machine->leases().all().empty() ? core_.LeaderHint() : 0;
  const paxos::Heartbeat* const beat = leader == 0 ? nullptr : core_.election.Last(leader);
  if (beat == nullptr || beat->promised != core_.acceptor.promised() ||
      beat->promised.node != leader) {
    source_.reset();
    query_.reset();
    return false;
  }
  const Micros heard_at = core_.election.HeardAt(leader);
  if (!source_ || source_->ballot != beat->promised ||
      (source_->done &&
       beat->sent + source_->heard_at > source_->sent_at + heard_at + kMaxClockLag)) {
    source_ = Source{beat->promised, beat->decided};
    query_.reset();
  }
  if (source_->done || core_.machine->applied() < source_->decided) {
    return source_->done;
  }
  if (!query_ || (core_.now >= query_->retry_at && beat->echo > query_->asked_at)) {
    AskLeader(query_ ? query_->ask.from : 0);
  }
  return false;
}

void LeaseTimes::AskLeader(api::LeaseId from) {
  // A retry uses a new nonce, so that few keep-alives accumulate per query. Heartbeats can overtake
  // a large answer (lane.h), so the retry interval must grow until it covers the transfer.
  const bool is_large =
      core_.machine->leases().all().size() * sizeof(LeaseAge) > kLargeMessageBytes / 2;
  const Micros retry_interval =
      is_large && query_ && query_->ask.from == from ? 2 * query_->retry_interval : 0;
  BeginQuery(source_->ballot, from);
  // The first interval ignores the measured round trips, which may date from a past fault.
  const paxos::Timing& timing = core_.options.timing;
  query_->retry_interval =
      std::clamp(retry_interval, std::min(2 * timing.heartbeat, timing.patience), timing.patience);
  query_->retry_at = core_.now + query_->retry_interval;
  core_.Send(source_->ballot.node, query_->ask);
}

void LeaseTimes::AdoptPage(const AgePage& page) {
  if (const api::LeaseId next = AdoptAges({&page}, 1); next != 0) {
    AskLeader(next);
    return;
  }
  query_.reset();
  covers_ = source_->ballot;
  source_->done = true;
  source_->heard_at = core_.election.HeardAt(covers_.node);
  source_->sent_at = core_.election.Last(covers_.node)->sent;
}

}  // namespace cairn::replica
