#include "client/member_change.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "api/readiness.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "client/link/wait_times.h"
#include "client/obstacle.h"

namespace cairn::client {
namespace {

using OrderKind = MemberOrder::Kind;

/// A leader replies only when the change is done, so stop waiting after this time to poll progress.
constexpr Micros kLongestChangeCall = 2 * kSecond;
constexpr Micros kChangeNewsEvery = kSecond;
/// After an update, the links to the node are reconnected or found dead within this time.
constexpr Micros kRelinkTime = 3 * kSecond;

api::ManageCall::Kind CallKindOf(OrderKind kind) {
  using Kind = api::ManageCall::Kind;
  return kind == OrderKind::kAdd       ? Kind::kAdd
         : kind == OrderKind::kPromote ? Kind::kPromote
         : kind == OrderKind::kRemove  ? Kind::kRemove
                                       : Kind::kUpdate;
}

std::string HostAndPort(const std::string& host, std::uint16_t port) {
  return host + ":" + std::to_string(port);
}

/// The state of one call of ChangeMembers.
class FollowedChange {
 public:
  FollowedChange(Client& client, const MemberOrder& order, const ChangeWatcher& watcher)
      : client_(client),
        order_(order),
        watcher_(watcher),
        name_("node " + std::to_string(order.node)) {}

  OperationResult Run() {
    if (const Status status = Prepare(); !status.ok()) {
      return Failed(status.code(), status.message() + "; nothing was changed");
    }
    const Micros began = Now();
    Micros led_at = began;
    while (true) {
      if (std::optional<OperationResult> refusal =
              recorded_ || answered_at_ ? std::nullopt : Send()) {
        return *std::move(refusal);
      }
      if (Look()) {
        led_at = Now();
        if (std::optional<OperationResult> end = Judge()) {
          return *std::move(end);
        }
      } else if (Now() - led_at >= client_.timeout()) {
        return Unfinished("no node with a majority answers");
      }
      if (watcher_.goes_on && !watcher_.goes_on()) {
        return Unfinished("stopped waiting");
      }
      client_.environment().sleep(PollPause(Now() - began));
    }
  }
  [[nodiscard]] const Roll& roll() const { return roll_; }

 private:
  [[nodiscard]] Micros Now() const { return client_.environment().now(); }

  Status Prepare() {
    CAIRN_RETURN_IF_ERROR(CheckMemberId(order_.node));
    CAIRN_RETURN_IF_ERROR(AwaitRoll(client_, &roll_));
    call_ = {.kind = CallKindOf(order_.kind),
             .node = order_.node,
             .slot = roll_.decided,
             .address = order_.address,
             .learner = order_.learner};
    const MemberState* const state = roll_.Find(order_.node);
    if (state != nullptr) {
      before_ = *state;
    }
    if (state == nullptr || order_.kind != OrderKind::kReplace) {
      return Status::Ok();
    }
    replaced_life_ = state->member.incarnation;
    const std::string next =
        roll_.table.CountVoters() > 2 ? "start the voters that are down, or " : "";
    // The leader sees only an update, so it can't know that the node's vote is about to be lost.
    const std::size_t others = roll_.CountServing() - (state->counts ? 1 : 0);
    return others >= QuorumOf(roll_.table.CountVoters())
               ? Status::Ok()
               : Status::Usage("without " + name_ +
                               " no majority would be left to readmit its successor: " + next +
                               "add the new machine under another id and "
                               "then remove " +
                               name_);
  }

  /// Returns the error if the request was refused. An unanswered request may still be in the chain.
  std::optional<OperationResult> Send() {
    const Micros timeout = client_.timeout();
    client_.SetTimeout(std::min(timeout, kLongestChangeCall));
    OperationResult result = client_.Manage(call_);
    client_.SetTimeout(timeout);
    if (result.ok()) {
      answered_at_ = result.slot;
      return std::nullopt;
    }
    const bool is_open =
        result.refusal == api::ChangeRefusal::kNone &&
        (result.code == Code::kUnavailable || result.code == Code::kUnknownOutcome);
    return is_open ? std::nullopt : std::optional(std::move(result));
  }

  /// Returns false if no node with a leader replies, or if the reported member table is outdated.
  bool Look() {
    reports_ = client_.StatusOfAll();
    Roll roll = TakeRoll(reports_);
    if (roll.leader == 0 ||
        roll.table.changed < std::max(roll_.table.changed, answered_at_.value_or(0))) {
      return false;
    }
    roll_ = std::move(roll);
    return true;
  }

  /// Returns the final result, or nullopt to keep waiting.
  std::optional<OperationResult> Judge() {
    const MemberState* const state = roll_.Find(order_.node);
    if (!recorded_ && !answered_at_ && !IsInTable(state)) {
      Tell("waiting for the leader to accept the change");
      return std::nullopt;
    }
    if (!std::exchange(recorded_, true)) {
      recorded_at_ = Now();
      if (watcher_.recorded) {
        watcher_.recorded(roll_);
      }
    }
    if (order_.kind == OrderKind::kRemove) {
      const FormerMember* const leaving = roll_.table.Leaving();
      if (answered_at_ || leaving == nullptr || leaving->member.id != order_.node) {
        return Done(" may be switched off");
      }
      Tell(name_ + " must keep running: the change waits for " + roll_.waits);
      return std::nullopt;
    }
    if (state == nullptr) {
      return Failed(Code::kNotFound, name_ + " was removed by another command in the meantime");
    }
    const Member& member = state->member;
    if (order_.kind == OrderKind::kUpdate ||
        (order_.kind == OrderKind::kReplace && !order_.waits)) {
      if (order_.kind == OrderKind::kUpdate && !IsRelinked(*state)) {
        return std::nullopt;
      }
      return Done(" is at " + HostAndPort(member.address.host, member.address.client_port) +
                  (member.address.key != before_.member.address.key ? ", with a new key" : ""));
    }
    std::string step = StepOf(*state);
    if (step.empty() && order_.kind == OrderKind::kReplace && member.votes()) {
      step = StepAfterReadmission(*state);
    }
    if (step.empty() && order_.kind == OrderKind::kReplace && member.votes() &&
        member.incarnation == replaced_life_) {
      return Done(" votes, with the same data directory as before this command");
    }
    if (step.empty() || !order_.waits) {
      return Done(member.votes()                        ? " votes"
                  : member.role == MemberRole::kJoining ? " is joining"
                                                        : " is a learner");
    }
    // A node that runs at another address is the one being replaced.
    const std::string obstacle =
        RunsAtItsAddress(member) ? FindObstacle(reports_, member.id, true) : "";
    if (obstacle_.HasLasted(obstacle, Now())) {
      return Unfinished(obstacle);
    }
    Tell(step);
    return std::nullopt;
  }

  /// An addition needs the leader's reply instead, because the table may have had the node before.
  [[nodiscard]] bool IsInTable(const MemberState* state) const {
    if (order_.kind == OrderKind::kRemove) {
      return roll_.table.RemovalOf(order_.node) != nullptr;
    }
    return order_.kind == OrderKind::kPromote && state != nullptr &&
           state->member.role != MemberRole::kLearner;
  }

  /// Returns true if the view of an updated node is current. A leader notices a lost link late.
  [[nodiscard]] bool IsRelinked(const MemberState& state) const {
    const api::StatusReport* const own = ReportOf(reports_, order_.node);
    const bool is_there = state.connected && own != nullptr && own->listens == state.member.address;
    const bool is_down = own == nullptr && !state.connected;
    return is_there || is_down || Now() >= recorded_at_ + kRelinkTime;
  }

  [[nodiscard]] bool RunsAtItsAddress(const Member& member) const {
    const api::StatusReport* const own = ReportOf(reports_, member.id);
    return own != nullptr && own->listens.host == member.address.host &&
           own->listens.client_port == member.address.client_port &&
           own->listens.peer_port == member.address.peer_port;
  }

  /// Describes what the node still waits for. Returns an empty string if it has fully joined.
  [[nodiscard]] std::string StepOf(const MemberState& state) const {
    const Member& member = state.member;
    const api::StatusReport* const own = ReportOf(reports_, member.id);
    const bool is_open = roll_.table.open && roll_.table.Leaving() == nullptr;
    if (member.votes() && order_.kind != OrderKind::kReplace) {
      return is_open ? name_ + " has its vote; the change waits for " + roll_.waits : "";
    }
    const MemberAddress& address = member.address;
    const bool runs_there = RunsAtItsAddress(member);
    // The leader may still count a predecessor that has just stopped, or that runs elsewhere.
    const bool is_successor =
        member.incarnation != replaced_life_ ||
        (runs_there && (!member.votes() || own->incarnation == member.incarnation));
    if (state.counts && is_successor) {
      return "";
    }
    if (own != nullptr && own->replica.installs != 0) {
      return name_ + " is fetching the checkpoint: " + text::CountText(own->replica.parts_here) +
             " of " + text::CountText(own->replica.parts) + " parts";
    }
    if (state.counts && !runs_there) {
      return "the old " + name_ + " is still running: stop it, and start the new one at " +
             HostAndPort(address.host, address.client_port);
    }
    if (!state.connected) {
      return runs_there ? name_ + " is running; waiting for the leader to reach it at " +
                              HostAndPort(address.host, address.peer_port)
                        : "waiting for " + name_ + " to run at " +
                              HostAndPort(address.host, address.client_port);
    }
    if (state.behind > api::kNewsBehind || state.decided < member.admitted) {
      return name_ + " is catching up: " + text::CountText(state.decided.value_or(0)) + " of " +
             text::CountText(roll_.decided) + " blocks";
    }
    if (member.role == MemberRole::kLearner) {
      return order_.kind != OrderKind::kReplace || runs_there ? "" : "waiting for the new " + name_;
    }
    return member.votes() ? "waiting for the leader to readmit " + name_
                          : "waiting for " + roll_.waits;
  }

  /// While only the leader knows that the readmission is decided, its loss may cost the majority.
  std::string StepAfterReadmission(const MemberState& state) {
    readmitted_by_ = readmitted_by_.value_or(roll_.decided);
    return state.decided >= readmitted_by_ ? "" : "waiting for " + name_ + " to learn of its vote";
  }

  void Tell(const std::string& words) {
    if (watcher_.progress && words != told_ && (told_.empty() || Now() >= next_news_)) {
      told_ = words;
      next_news_ = Now() + kChangeNewsEvery;
      watcher_.progress(words);
    }
  }

  [[nodiscard]] OperationResult Done(const std::string& words) const {
    OperationResult result;
    result.slot = roll_.table.changed;
    result.value = name_ + words;
    result.leader = roll_.leader;
    return result;
  }

  [[nodiscard]] OperationResult Unfinished(const std::string& why) const {
    return Failed(
        Code::kUnknownOutcome,
        why +
            (recorded_ || answered_at_
                 ? "; the cluster has accepted the change, and continues with it"
                 : "; the change is not confirmed, but may still be applied") +
            (order_.kind == OrderKind::kRemove ? ". Do not switch " + name_ + " off yet" : "") +
            ". `cairn member list` shows the progress, and it is safe to repeat the command");
  }

  Client& client_;
  const MemberOrder& order_;
  const ChangeWatcher& watcher_;
  const std::string name_;
  api::ManageCall call_;
  MemberState before_;  // The node's state before the change.
  Incarnation replaced_life_ = 0;
  Micros recorded_at_ = 0;
  std::optional<Slot> answered_at_;    // The slot in the leader's reply.
  std::optional<Slot> readmitted_by_;  // Decided slot when the new node first voted.
  bool recorded_ = false;              // The member table has the change.
  std::vector<NodeReport> reports_;
  Roll roll_;
  ObstacleTimer obstacle_;
  std::string told_;
  Micros next_news_ = 0;
};

}  // namespace

Status CheckMemberId(std::uint64_t id) {
  return id >= 1 && id <= kMaxNodes
             ? Status::Ok()
             : Status::Usage("there can be no node " + std::to_string(id) +
                             ": a cluster has at most 9 nodes, with the ids 1 to 9. Choose a free "
                             "id, or remove a node first");
}

ChangeOutcome ChangeMembers(Client& client, const MemberOrder& order,
                            const ChangeWatcher& watcher) {
  FollowedChange change(client, order, watcher);
  OperationResult result = change.Run();
  return {std::move(result), change.roll()};
}

}  // namespace cairn::client
