#include "client/link/exchange.h"

#include <algorithm>
#include <bitset>
#include <memory>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "client/link/outcome.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// A wait for a reply checks the connection after a short time, and then ever less often. A check
/// costs system calls, and most replies come sooner.
constexpr Micros kFirstCheckInterval = 5'000;
constexpr Micros kLongestCheckInterval = 80'000;

class Exchange final : public Task {
 public:
  Exchange(Loop* loop, const Options& options, std::string name, api::CallBody* call,
           Callback<OperationResult> done, QueuePosition position)
      : loop_(loop),
        options_(options),
        name_(std::move(name)),
        call_(call),
        write_(std::get_if<api::Write>(call)),
        done_(std::move(done)),
        queue_(position),
        route_(options, &loop->links, &loop->view) {}

  std::optional<Micros> Advance(Micros now) override;
  void OnReply(Link& link, api::ClientReply& reply) override;

 private:
  /// The attempt at one node goes through these phases, from kPausing on.
  enum class Phase : std::uint8_t {
    kNew,
    kPausing,
    kGreeting,
    kAwaitingAnswer,
    kAwaitingMembers,
    kEnded
  };

  /// Each of these returns a time to wait for, or 0 after it has changed the phase.
  Micros Begin(Micros now);
  Micros Pause(Micros now);
  Micros Greet(Micros now);
  Micros AwaitAnswer(Micros now);
  Micros AwaitMembers(Micros now);

  bool Send(Micros now);
  /// Returns when to check again, or 0 if the node's reply is not worth waiting for any more.
  Micros NextCheck(Micros now, Micros timeout, std::size_t bytes);
  void EndAttempt(Micros now, bool was_silent);
  void OnRefusal(NodeId node, const api::Answer& answer);
  [[nodiscard]] bool IsWorthAsking(Micros now) const;
  [[nodiscard]] OperationResult GiveUp(Micros now);
  [[nodiscard]] std::string TimeoutText(Micros took) const;

  Loop* const loop_;
  const Options options_;
  const std::string name_;
  api::CallBody* const call_;
  api::Write* const write_;  // Null unless the call is a write.
  const Callback<OperationResult> done_;
  const QueuePosition queue_;
  Route route_;
  api::Transmissions sent_{write_ != nullptr};
  std::optional<OperationResult> result_;

  Phase phase_ = Phase::kNew;
  Micros began_ = 0;
  Micros deadline_ = 0;
  Micros pause_ = 0;
  Micros paused_until_ = 0;
  bool was_sent_ = false;
  bool was_refused_ = false;
  std::string reason_;  // The last one that a node gave for a refusal.
  Reason reason_code_ = Reason::kNone;
  NodeId refused_by_ = 0;
  std::set<NodeId> silent_;             // The nodes that did not answer when last asked.
  std::bitset<kMaxNodes + 1> reached_;  // The nodes that have answered a Hello.

  // The attempt at the current node.
  Link* link_ = nullptr;
  Micros attempt_began_ = 0;
  std::optional<std::uint64_t> awaited_;  // The id of the transmission, until it is answered.
  Micros waits_since_ = 0;
  std::uint64_t link_failures_ = 0;
  NodeId hint_ = 0;  // The leader that the node named.
};

std::optional<Micros> Exchange::Advance(Micros now) {
  if (queue_.progress != nullptr && queue_.progress->settled_number < queue_.number) {
    deadline_ = std::max(deadline_, queue_.progress->settled_at + options_.timeout);
  }
  deadline_ = std::min(deadline_, loop_->closes_at);
  Micros due = 0;
  while (due == 0) {
    switch (phase_) {
      case Phase::kNew:
        due = Begin(now);
        break;
      case Phase::kPausing:
        due = Pause(now);
        break;
      case Phase::kGreeting:
        due = Greet(now);
        break;
      case Phase::kAwaitingAnswer:
        due = AwaitAnswer(now);
        break;
      case Phase::kAwaitingMembers:
        due = AwaitMembers(now);
        break;
      case Phase::kEnded:
        done_(result_ ? *std::move(result_) : GiveUp(now));
        return std::nullopt;
    }
  }
  return std::min(due, deadline_);
}

Micros Exchange::Begin(Micros now) {
  const QueueProgress* const progress = queue_.progress;
  began_ = progress == nullptr ? now : std::max(queue_.queued_at, progress->settled_at);
  deadline_ = std::min(began_ + options_.timeout, loop_->closes_at);
  if (progress != nullptr && progress->refused_at > began_) {
    was_refused_ = true;
    reason_ = progress->reason;
  }
  loop_->FollowMembers();
  link_ = &loop_->links.at(route_.First());
  link_->AskForMembers();
  phase_ = Phase::kPausing;
  return 0;
}

Micros Exchange::Pause(Micros now) {
  if (!result_ && now < std::min(paused_until_, deadline_)) {
    return paused_until_;
  }
  if (result_ || now >= deadline_ || !IsWorthAsking(now)) {
    phase_ = Phase::kEnded;
    return 0;
  }
  route_.MarkTried(link_->node());
  attempt_began_ = now;
  hint_ = 0;
  // A command's outcome depends on whether the Welcome names a leader. A broken connection would
  // put a write in doubt.
  if (std::holds_alternative<api::ManageCall>(*call_) || link_->IsBroken()) {
    link_->GreetAgain();
  }
  link_->Greet(options_);
  phase_ = Phase::kGreeting;
  return 0;
}

Micros Exchange::Greet(Micros now) {
  if (result_) {
    EndAttempt(now, false);
    return 0;
  }
  if (!link_->greeted() && now < deadline_ && link_->PollGreeting(options_)) {
    return now + kConnectionCheckInterval;
  }
  if (link_->greeted() || !link_->refusal().ok()) {
    reached_.set(link_->node());
    silent_.erase(link_->node());
  }
  if (link_->greeted() && Send(now)) {
    phase_ = Phase::kAwaitingAnswer;
    return now + kFirstCheckInterval;
  }
  EndAttempt(now, true);
  return 0;
}

bool Exchange::Send(Micros now) {
  if (write_ != nullptr && !sent_.IsInDoubt()) {
    loop_->session.StampBase(&write_->request, loop_->view.decided);
  }
  const Result<std::uint64_t> id = loop_->Send(*link_, *call_, this);
  if (id.ok()) {
    loop_->retransmissions += std::exchange(was_sent_, true) ? 1 : 0;
    sent_.RecordSent();
    awaited_ = id.value();
    waits_since_ = now;
    link_failures_ = link_->failures();
  }
  return id.ok();
}

Micros Exchange::AwaitAnswer(Micros now) {
  if (awaited_ && !result_) {
    std::size_t bytes = write_ == nullptr ? 0 : write_->request.value.size();
    if (queue_.progress != nullptr) {
      waits_since_ = std::max(waits_since_, link_->AnsweredBefore(*awaited_));
      bytes = queue_.progress->bytes;
    }
    if (const Micros due = NextCheck(now, options_.try_timeout, bytes); due != 0) {
      return due;
    }
  }
  EndAttempt(now, awaited_ && !result_);
  return 0;
}

Micros Exchange::NextCheck(Micros now, Micros timeout, std::size_t bytes) {
  if (now >= deadline_ || link_->failures() != link_failures_ || link_->IsBroken()) {
    return 0;
  }
  const Micros end = link_->RetryAt(waits_since_, timeout, bytes);
  const Micros interval =
      std::clamp(now - waits_since_, kFirstCheckInterval, kLongestCheckInterval);
  return now < end ? std::min(end, now + interval) : 0;
}

void Exchange::EndAttempt(Micros now, bool was_silent) {
  awaited_.reset();
  if (was_silent) {
    link_->Silent();
    if (link_->refusal().ok()) {
      silent_.insert(link_->node());
    }
  }
  if (result_ && route_.tried().size() == 1) {
    phase_ = Phase::kEnded;
    return;
  }
  // A node that has failed may have a new key or address, which the members know. A node that is
  // about to stop refuses the Hello, and still gives its status.
  if (link_->greeted() || link_->refusal().code() == Code::kUnavailable) {
    link_->AskForMembers();
  }
  waits_since_ = now;
  link_failures_ = link_->failures();
  phase_ = Phase::kAwaitingMembers;
}

Micros Exchange::AwaitMembers(Micros now) {
  if (link_->awaits_members()) {
    if (const Micros due = NextCheck(now, HelloTimeout(options_), 0); due != 0) {
      return due;
    }
    link_->StopAwaitingMembers();
  }
  loop_->FollowMembers();
  const bool follows_hint = route_.IsUsable(hint_);
  const NodeId next = route_.Next(link_->node(), hint_);
  // A broken connection says nothing about the other nodes, so the next one is asked at once.
  if (!follows_hint && !(route_.IsUsable(next) && link_->IsBroken())) {
    pause_ = NextBackoff(pause_);
    paused_until_ = attempt_began_ + pause_;
  }
  link_ = &loop_->links.at(next);
  phase_ = Phase::kPausing;
  return 0;
}

void Exchange::OnReply(Link& link, api::ClientReply& reply) {
  if (result_ || reply.id == 0) {
    return;
  }
  silent_.erase(link.node());
  auto* const answer = std::get_if<api::Answer>(&reply.body);
  auto* const part = std::get_if<api::RangePart>(&reply.body);
  auto* const proof = std::get_if<api::ProofFile>(&reply.body);
  if ((answer == nullptr && part == nullptr && proof == nullptr) || !link.CheckSender(reply).ok()) {
    return;
  }
  if (&link == link_ && reply.id == awaited_) {
    awaited_.reset();
  }
  if (answer != nullptr && link.was_dropped()) {
    sent_.RecordAnswer({Code::kUnavailable, {}, 0, {}});
    return;
  }
  if (answer != nullptr && !sent_.RecordAnswer(*answer)) {
    return OnRefusal(link.node(), *answer);
  }
  OperationResult& result = result_.emplace();
  if (answer != nullptr) {
    loop_->view.Learn(link.node(), *answer);
    std::string value = std::exchange(answer->value, {});
    result = ToOperationResult(*answer);
    result.value = std::move(value);
  } else if (part != nullptr) {
    result.slot = part->slot;
    result.revision = part->revision;
    result.range = std::move(*part);
  } else {
    result.value = std::move(proof->text);
  }
  result.node = link.node();
  if (QueueProgress* const progress = queue_.progress) {
    progress->settled_at = loop_->now();
    progress->settled_number = queue_.number;
    progress->refused_at = 0;
  }
}

void Exchange::OnRefusal(NodeId node, const api::Answer& answer) {
  if (loop_->view.LowerDecidedSlot(answer)) {
    DropQueuedCalls(&loop_->links);
  }
  was_refused_ = true;
  hint_ = answer.leader;
  if (!answer.message.empty()) {
    reason_ = answer.message + " (reported by node " + std::to_string(node) + ")";
    refused_by_ = node;
    reason_code_ = answer.reason;
  }
  if (QueueProgress* const progress = queue_.progress) {
    progress->refused_at = loop_->now();
    progress->reason = reason_;
  }
}

/// Returns true if the call can still be executed, or is a write with an unknown outcome.
bool Exchange::IsWorthAsking(Micros now) const {
  const bool is_too_late = was_refused_ && write_ != nullptr && now + kMaxRefusalDelay > deadline_;
  return sent_.IsInDoubt() || (!is_too_late && route_.PermanentRefusal() == nullptr);
}

OperationResult Exchange::GiveUp(Micros now) {
  if (const Status* hopeless = route_.PermanentRefusal();
      hopeless != nullptr && !sent_.IsInDoubt()) {
    return ToOperationResult(*hopeless);
  }
  // The timeout may have cut short one more try at the node whose refusal explains the failure.
  if (silent_.contains(refused_by_) && loop_->links.at(refused_by_).Connected() &&
      !sent_.IsInDoubt()) {
    silent_.erase(refused_by_);
  }
  OperationResult result = TimeoutResult(sent_, write_ != nullptr, name_,
                                         (reason_.empty() ? "" : reason_ + "; ") +
                                             route_.DescribeRefusals() + TimeoutText(now - began_));
  result.reason = write_ != nullptr ? result.reason : reason_code_;
  return result;
}

/// Tells dead nodes from running ones that have no result, for example because votes are missing.
std::string Exchange::TimeoutText(Micros took) const {
  if (route_.tried().empty()) {
    return "no earlier operation finished within " + text::SecondsText(took);
  }
  std::vector<NodeId> running;
  std::vector<NodeId> dead;
  for (const NodeId node : silent_) {
    (reached_.test(node) && loop_->links.at(node).Connected() ? running : dead).push_back(node);
  }
  std::string nodes;
  if (!running.empty()) {
    nodes = text::NodesText(running) + (running.size() == 1 ? " is" : " are") +
            " connected but did not complete the request" + (dead.empty() ? "" : "; ");
  }
  std::string addresses;
  for (const NodeId node : dead) {
    addresses += loop_->links.at(node).TriedAddresses();
  }
  nodes += dead.empty() ? "" : text::NodesText(dead) + " did not answer";
  return (nodes.empty() ? "tried " + text::NodesText(route_.tried()) + " for "
                        : nodes + " within ") +
         text::SecondsText(took) + addresses;
}

}  // namespace

void StartExchange(Loop* loop, const Options& options, std::string name, api::CallBody* call,
                   Callback<OperationResult> done, QueuePosition position) {
  Options chosen = options;
  if (const auto* range = std::get_if<api::RangeCall>(call);
      range != nullptr && options.preferred == 0 && range->view != api::View::kChanges &&
      range->transaction.empty() && range->to != api::KeyAfter(range->from)) {
    // The node that has read one part keeps that state for the others. Any node reads as well as
    // the leader, which has more to do.
    chosen.preferred = loop->view.last_good_node;
  }
  loop->Start(
      std::make_unique<Exchange>(loop, chosen, std::move(name), call, std::move(done), position));
}

}  // namespace cairn::client
