#include "client/member_change.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "api/readiness.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "client/catch_up_blocker.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

using ChangeKind = MemberChangeRequest::Kind;

/// A leader replies only when the change is done, so stop waiting after this time to poll progress.
constexpr Micros kChangeCallTimeout = 2 * kSecond;
constexpr Micros kChangeProgressInterval = kSecond;
/// After an update, the links to the node are reconnected or found dead within this time.
constexpr Micros kRelinkTimeout = 3 * kSecond;

api::ManageCall::Kind ToManageKind(ChangeKind kind) {
  using Kind = api::ManageCall::Kind;
  return kind == ChangeKind::kAdd       ? Kind::kAdd
         : kind == ChangeKind::kPromote ? Kind::kPromote
         : kind == ChangeKind::kRemove  ? Kind::kRemove
                                        : Kind::kUpdate;
}

std::string HostAndPort(const std::string& host, std::uint16_t port) {
  return host + ":" + std::to_string(port);
}

/// The state of one call of ChangeMembers.
class MemberChange {
 public:
  MemberChange(Client& client, const MemberChangeRequest& request,
               const MemberChangeCallbacks& callbacks)
      : client_(client),
        request_(request),
        callbacks_(callbacks),
        name_("node " + std::to_string(request.node)) {}

  OperationResult Run() {
    if (const Status status = Prepare(); !status.ok()) {
      return ErrorResult(status.code(), status.message() + "; nothing was changed");
    }
    const Micros began = Now();
    Micros leader_seen_at = began;
    while (true) {
      if (std::optional<OperationResult> refusal =
              recorded_ || answer_slot_ ? std::nullopt : Send()) {
        return *std::move(refusal);
      }
      if (Poll()) {
        leader_seen_at = Now();
        if (std::optional<OperationResult> end = Evaluate()) {
          return *std::move(end);
        }
      } else if (Now() - leader_seen_at >= client_.timeout()) {
        return UnfinishedResult("no node with a majority answers");
      }
      if (callbacks_.should_continue && !callbacks_.should_continue()) {
        return UnfinishedResult("stopped waiting");
      }
      client_.environment().sleep(PollInterval(Now() - began));
    }
  }
  [[nodiscard]] const MembershipView& membership() const { return membership_; }

 private:
  [[nodiscard]] Micros Now() const { return client_.environment().now(); }

  Status Prepare() {
    CAIRN_RETURN_IF_ERROR(CheckMemberId(request_.node));
    CAIRN_RETURN_IF_ERROR(AwaitMembership(client_, &membership_));
    call_ = {.kind = ToManageKind(request_.kind),
             .node = request_.node,
             .slot = membership_.decided,
             .address = request_.address,
             .learner = request_.learner};
    const MemberState* const state = membership_.Find(request_.node);
    if (state != nullptr) {
      before_ = *state;
    }
    if (state == nullptr || request_.kind != ChangeKind::kReplace) {
      return Status::Ok();
    }
    replaced_incarnation_ = state->member.incarnation;
    const std::string next =
        membership_.table.CountVoters() > 2 ? "start the voters that are down, or " : "";
    // The leader sees only an update, so it can't know that the node's vote is about to be lost.
    const std::size_t others = membership_.CountActiveVoters() - (state->is_active_voter ? 1 : 0);
    return others >= QuorumOf(membership_.table.CountVoters())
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
    client_.SetTimeout(std::min(timeout, kChangeCallTimeout));
    OperationResult result = client_.Manage(call_);
    client_.SetTimeout(timeout);
    if (result.ok()) {
      answer_slot_ = result.slot;
      return std::nullopt;
    }
    const bool is_open =
        result.refusal == api::ChangeRefusal::kNone &&
        (result.code == Code::kUnavailable || result.code == Code::kUnknownOutcome);
    return is_open ? std::nullopt : std::optional(std::move(result));
  }

  /// Returns false if no node with a leader replies, or if the reported member table is outdated.
  bool Poll() {
    reports_ = client_.StatusOfAll();
    MembershipView membership = BuildMembershipView(reports_);
    if (membership.leader == 0 ||
        membership.table.changed_slot <
            std::max(membership_.table.changed_slot, answer_slot_.value_or(0))) {
      return false;
    }
    membership_ = std::move(membership);
    return true;
  }

  /// Returns the final result, or nullopt to keep waiting.
  std::optional<OperationResult> Evaluate() {
    const MemberState* const state = membership_.Find(request_.node);
    if (!recorded_ && !answer_slot_ && !IsInTable(state)) {
      ReportProgress("waiting for the leader to accept the change");
      return std::nullopt;
    }
    if (!std::exchange(recorded_, true)) {
      recorded_at_ = Now();
      if (callbacks_.on_recorded) {
        callbacks_.on_recorded(membership_);
      }
    }
    if (request_.kind == ChangeKind::kRemove) {
      const FormerMember* const leaving = membership_.table.LeavingVoter();
      if (answer_slot_ || leaving == nullptr || leaving->member.id != request_.node) {
        return CompletedResult(" may be switched off");
      }
      ReportProgress(name_ + " must keep running: the change waits for " + membership_.waiting_for);
      return std::nullopt;
    }
    if (state == nullptr) {
      return ErrorResult(Code::kNotFound,
                         name_ + " was removed by another command in the meantime");
    }
    const Member& member = state->member;
    if (request_.kind == ChangeKind::kUpdate ||
        (request_.kind == ChangeKind::kReplace && !request_.wait)) {
      if (request_.kind == ChangeKind::kUpdate && !IsRelinked(*state)) {
        return std::nullopt;
      }
      return CompletedResult(
          " is at " + HostAndPort(member.address.host, member.address.client_port) +
          (member.address.key != before_.member.address.key ? ", with a new key" : ""));
    }
    std::string step = DescribePendingStep(*state);
    if (step.empty() && request_.kind == ChangeKind::kReplace && member.is_voter()) {
      step = DescribePendingReadmission(*state);
    }
    if (step.empty() && request_.kind == ChangeKind::kReplace && member.is_voter() &&
        member.incarnation == replaced_incarnation_) {
      return CompletedResult(" votes, with the same data directory as before this command");
    }
    if (step.empty() || !request_.wait) {
      return CompletedResult(member.is_voter()                     ? " votes"
                             : member.role == MemberRole::kJoining ? " is joining"
                                                                   : " is a learner");
    }
    // A node that runs at another address is the one being replaced.
    const std::string blocker =
        RunsAtItsAddress(member) ? FindCatchUpBlocker(reports_, member.id, true) : "";
    if (blocker_timer_.HasPersisted(blocker, Now())) {
      return UnfinishedResult(blocker);
    }
    ReportProgress(step);
    return std::nullopt;
  }

  /// An addition needs the leader's reply instead, because the table may have had the node before.
  [[nodiscard]] bool IsInTable(const MemberState* state) const {
    if (request_.kind == ChangeKind::kRemove) {
      return membership_.table.FindRemoval(request_.node) != nullptr;
    }
    return request_.kind == ChangeKind::kPromote && state != nullptr &&
           state->member.role != MemberRole::kLearner;
  }

  /// Returns true if the view of an updated node is current. A leader notices a lost link late.
  [[nodiscard]] bool IsRelinked(const MemberState& state) const {
    const api::StatusReport* const report = FindReport(reports_, request_.node);
    const bool is_up =
        state.connected && report != nullptr && report->listens == state.member.address;
    const bool is_down = report == nullptr && !state.connected;
    return is_up || is_down || Now() >= recorded_at_ + kRelinkTimeout;
  }

  [[nodiscard]] bool RunsAtItsAddress(const Member& member) const {
    const api::StatusReport* const report = FindReport(reports_, member.id);
    return report != nullptr && report->listens.host == member.address.host &&
           report->listens.client_port == member.address.client_port &&
           report->listens.peer_port == member.address.peer_port;
  }

  /// Describes what the node still waits for. Returns an empty string if it has fully joined.
  [[nodiscard]] std::string DescribePendingStep(const MemberState& state) const {
    const Member& member = state.member;
    const api::StatusReport* const report = FindReport(reports_, member.id);
    const bool is_open =
        membership_.table.change_pending && membership_.table.LeavingVoter() == nullptr;
    if (member.is_voter() && request_.kind != ChangeKind::kReplace) {
      return is_open ? name_ + " has its vote; the change waits for " + membership_.waiting_for
                     : "";
    }
    const MemberAddress& address = member.address;
    const bool runs_at_address = RunsAtItsAddress(member);
    // The leader may still count a predecessor that has just stopped, or that runs elsewhere.
    const bool is_successor =
        member.incarnation != replaced_incarnation_ ||
        (runs_at_address && (!member.is_voter() || report->incarnation == member.incarnation));
    if (state.is_active_voter && is_successor) {
      return "";
    }
    if (report != nullptr && report->replica.installs != 0) {
      return name_ + " is fetching the checkpoint: " + text::CountText(report->replica.parts_here) +
             " of " + text::CountText(report->replica.parts) + " parts";
    }
    if (state.is_active_voter && !runs_at_address) {
      return "the old " + name_ + " is still running: stop it, and start the new one at " +
             HostAndPort(address.host, address.client_port);
    }
    if (!state.connected) {
      return runs_at_address ? name_ + " is running; waiting for the leader to reach it at " +
                                   HostAndPort(address.host, address.peer_port)
                             : "waiting for " + name_ + " to run at " +
                                   HostAndPort(address.host, address.client_port);
    }
    if (state.behind > api::kMaxLagSlots || state.decided < member.added_slot) {
      return name_ + " is catching up: " + text::CountText(state.decided.value_or(0)) + " of " +
             text::CountText(membership_.decided) + " blocks";
    }
    if (member.role == MemberRole::kLearner) {
      return request_.kind != ChangeKind::kReplace || runs_at_address
                 ? ""
                 : "waiting for the new " + name_;
    }
    return member.is_voter() ? "waiting for the leader to readmit " + name_
                             : "waiting for " + membership_.waiting_for;
  }

  /// While only the leader knows that the readmission is decided, its loss may cost the majority.
  std::string DescribePendingReadmission(const MemberState& state) {
    readmission_slot_ = readmission_slot_.value_or(membership_.decided);
    return state.decided >= readmission_slot_ ? ""
                                              : "waiting for " + name_ + " to learn of its vote";
  }

  void ReportProgress(const std::string& message) {
    if (callbacks_.on_progress && message != last_progress_ &&
        (last_progress_.empty() || Now() >= next_progress_at_)) {
      last_progress_ = message;
      next_progress_at_ = Now() + kChangeProgressInterval;
      callbacks_.on_progress(message);
    }
  }

  [[nodiscard]] OperationResult CompletedResult(const std::string& message) const {
    OperationResult result;
    result.slot = membership_.table.changed_slot;
    result.value = name_ + message;
    result.leader = membership_.leader;
    return result;
  }

  [[nodiscard]] OperationResult UnfinishedResult(const std::string& why) const {
    return ErrorResult(
        Code::kUnknownOutcome,
        why +
            (recorded_ || answer_slot_
                 ? "; the cluster has accepted the change, and continues with it"
                 : "; the change is not confirmed, but may still be applied") +
            (request_.kind == ChangeKind::kRemove ? ". Do not switch " + name_ + " off yet" : "") +
            ". `cairn member list` shows the progress, and it is safe to repeat the command");
  }

  Client& client_;
  const MemberChangeRequest& request_;
  const MemberChangeCallbacks& callbacks_;
  const std::string name_;
  api::ManageCall call_;
  MemberState before_;  // The node's state before the change.
  Incarnation replaced_incarnation_ = 0;
  Micros recorded_at_ = 0;
  std::optional<Slot> answer_slot_;       // The slot in the leader's reply.
  std::optional<Slot> readmission_slot_;  // Decided slot when the new node first voted.
  bool recorded_ = false;                 // The member table has the change.
  std::vector<NodeReport> reports_;
  MembershipView membership_;
  BlockerTimer blocker_timer_;
  std::string last_progress_;
  Micros next_progress_at_ = 0;
};

}  // namespace

Status CheckMemberId(std::uint64_t id) {
  return id >= 1 && id <= kMaxNodes
             ? Status::Ok()
             : Status::Usage("there can be no node " + std::to_string(id) +
                             ": a cluster has at most 9 nodes, with the ids 1 to 9. Choose a free "
                             "id, or remove a node first");
}

MemberChangeResult ChangeMembers(Client& client, const MemberChangeRequest& request,
                                 const MemberChangeCallbacks& callbacks) {
  MemberChange change(client, request, callbacks);
  OperationResult result = change.Run();
  return {std::move(result), change.membership()};
}

}  // namespace cairn::client
