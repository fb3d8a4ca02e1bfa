#include "core/replica/members/member_changes.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "core/replica/members/member_refusals.h"
#include "core/replica/upgrade.h"

namespace cairn::replica {
namespace {

/// A leader pauses writes for at most a tenth of the time.
constexpr Micros kPausePeriodFactor = 10;
/// Writes pause only for a node that lags by at most this many times Options::recent_blocks.
constexpr Slot kMaxLagFactor = 16;

MemberChanges::Step SuccessStep(NodeId node, const std::string& state, Slot slot) {
  return {.answer = api::Answer{Code::kOk, {}, slot, "node " + std::to_string(node) + state, 0}};
}

Request MakeTableRequest(const Members& after, const Author& author = {}) {
  return MakeMembersRequest({after.changed_slot, after.entries}, author);
}

MemberChanges::Step RecordStep(const Members& after, const Author& author) {
  return {.record = MakeTableRequest(after, author)};
}

bool HaveSamePeerEndpoint(const MemberAddress& first, const MemberAddress& second) {
  return first.host == second.host && first.peer_port == second.peer_port &&
         first.key == second.key;
}

/// Requires: the table has the node.
Member& EntryOf(Members* table, NodeId node) {
  return *std::ranges::find(table->entries, node, &Member::id);
}

}  // namespace

// --- admin calls

MemberChanges::Step MemberChanges::HandleCall(const api::ManageCall& call, const Author& author,
                                              Micros arrived_at) {
  // A change in flight may be this call's own record. Replica::ProposeFloor seals the first table.
  if (!MaySealTable() || LacksMemberTable(core_, kFloorVersion)) {
    return {};
  }
  if ((call.reserves || !call.address.name.empty()) && core_.machine->version() < kSixthVersion) {
    return {.answer = api::AnswerFromStatus(NeedsVersionError(
                call.reserves ? "a new node that no cluster file has" : "the name of a node",
                kSixthVersion))};
  }
  using Kind = api::ManageCall::Kind;
  return call.kind == Kind::kAdd       ? Add(call, author)
         : call.kind == Kind::kPromote ? Promote(call, author, arrived_at)
         : call.kind == Kind::kUpdate  ? Update(call, author)
                                       : Remove(call, author);
}

MemberChanges::Step MemberChanges::Add(const api::ManageCall& call, const Author& author) const {
  const Members& table = core_.members();
  if (std::optional<api::Answer> refusal = ValidateAdd(table, call)) {
    return {.answer = std::move(refusal)};
  }
  if (table.IsReserved(call.node) && call.address.key != LinkKey{}) {
    return Update(call, author);
  }
  if (const Member* const member = table.Find(call.node)) {
    const char* const state = member->is_voter() ? " votes"
                              : call.learner     ? " is a learner"
                                                 : " is joining";
    return SuccessStep(call.node, state, member->added_slot);
  }
  if (table.change_pending) {
    return RefuseAsBusy();
  }
  Members after = table;
  after.entries.insert(std::ranges::upper_bound(after.entries, call.node, {}, &Member::id),
                       Member{.id = call.node,
                              .role = call.learner ? MemberRole::kLearner : MemberRole::kJoining,
                              .added_slot = core_.log().tip() + 1,
                              .address = call.address});
  return RecordStep(after, author);
}

MemberChanges::Step MemberChanges::Promote(const api::ManageCall& call, const Author& author,
                                           Micros arrived_at) const {
  const Members& table = core_.members();
  const Member* const member = table.Find(call.node);
  if (member == nullptr) {
    return {.answer = RefuseUnknown(call.node)};
  }
  if (member->is_voter()) {
    const bool may_be_its_change = table.change_pending && table.LeavingVoter() == nullptr;
    return may_be_its_change ? Step{} : SuccessStep(call.node, " votes", table.changed_slot);
  }
  if (call.if_ready &&
      !(core_.IsConnected(call.node) && HasLog(call.node, core_.options.recent_blocks))) {
    return {.answer = RefuseBehind(call.node, core_.IsConnected(call.node))};
  }
  if (heads_.lost_proofs()) {
    return {.answer = RefuseWithoutProofs()};
  }
  if (const std::vector<NodeId> voters = VotersWithoutKey(); !voters.empty()) {
    // A heartbeat from before the call may be older than a reload.
    const bool is_current = std::ranges::all_of(voters, [&](NodeId voter) {
      return voter == core_.options.self || core_.election.BeatsAfter(voter, arrived_at);
    });
    return is_current ? Step{.answer = RefuseWithoutClusterKey(call.node, voters)} : Step{};
  }
  if (member->role == MemberRole::kJoining) {
    return {};
  }
  if (table.change_pending) {
    return RefuseAsBusy();
  }
  Members after = table;
  EntryOf(&after, call.node).role = MemberRole::kJoining;
  return RecordStep(after, author);
}

MemberChanges::Step MemberChanges::Update(const api::ManageCall& call, const Author& author) const {
  const Members& table = core_.members();
  const Member* const member = table.Find(call.node);
  if (member == nullptr) {
    return {.answer = RefuseUnknown(call.node)};
  }
  if (std::optional<api::Answer> refusal = ValidateAddress(table, call)) {
    return {.answer = std::move(refusal)};
  }
  if (member->address == call.address) {
    return SuccessStep(call.node, " is at " + ClientAddressOf(call.address), table.changed_slot);
  }
  if (member->is_voter() && !HaveSamePeerEndpoint(member->address, call.address) &&
      !core_.HasQuorum(table, [&](NodeId voter) { return voter != call.node; })) {
    // The leader also dials and admits the entries of its own cluster file.
    const auto listed = std::ranges::find(core_.listed(), call.node, &Member::id);
    if (listed == core_.listed().end() || !HaveSamePeerEndpoint(listed->address, call.address)) {
      return {.answer = RefuseUnconfirmedMove(call.node, core_.options.self)};
    }
  }
  // An open change does not block an update, because it may be waiting for this very node.
  Members after = table;
  EntryOf(&after, call.node).address = call.address;
  return RecordStep(after, author);
}

MemberChanges::Step MemberChanges::Remove(const api::ManageCall& call, const Author& author) {
  const Members& table = core_.members();
  const Member* const member = table.Find(call.node);
  if (member == nullptr) {
    const FormerMember* const removal = table.FindRemoval(call.node);
    return removal == nullptr ? Step{.answer = RefuseUnknown(call.node)}
           : removal == table.LeavingVoter()
               ? Step{}
               : SuccessStep(call.node, " may be switched off", removal->end_slot);
  }
  if (call.slot != 0 && member->added_slot > call.slot) {
    return {.answer = RefuseNewerMember(*member)};
  }
  if (member->is_voter() && table.CountVoters() == 1) {
    return {.answer = RefuseLastVoter(call.node)};
  }
  if (table.change_pending) {
    return RefuseAsBusy();
  }
  Members after = table;
  std::erase_if(after.entries, [&](const Member& each) { return each.id == call.node; });
  return member->is_voter() ? RemoveVoter(after, call.node, author) : RecordStep(after, author);
}

MemberChanges::Step MemberChanges::RemoveVoter(const Members& after, NodeId node,
                                               const Author& author) {
  for (const NodeId to_readmit : core_.VotersToReadmit()) {
    if (to_readmit != node) {
      return {.answer = RefuseBeforeReadmission(to_readmit)};
    }
  }
  const auto stays = [this](NodeId voter) {
    return core_.IsConnected(voter) &&
           (voter == core_.options.self || !core_.election.Last(voter)->leaving);
  };
  if (!core_.HasQuorum(after, stays)) {
    std::vector<NodeId> absent;
    for (const Member& member : after.entries) {
      if (member.is_voter() && !stays(member.id)) {
        absent.push_back(member.id);
      }
    }
    return {.answer = RefuseWithoutQuorum(node, after, absent)};
  }
  if (heads_.lost_proofs()) {
    return {.answer = RefuseWithoutProofs()};
  }
  if (node == core_.options.self) {
    return {.needs_handover = true};
  }
  return MayChangeVoters() && EnsureQuorumHasLog(after, 0) ? RecordStep(after, author) : Step{};
}

MemberChanges::Step MemberChanges::RefuseAsBusy() const {
  return {.answer = RefuseSecondChange(core_.members().voters_changed_slot, DescribeWait())};
}

// --- steps that the leader takes by itself

bool MemberChanges::HasWork() const {
  const Members& table = core_.members();
  return table.change_pending || std::ranges::find(table.entries, MemberRole::kJoining,
                                                   &Member::role) != table.entries.end();
}

std::vector<Request> MemberChanges::NextBlock() {
  const Members& table = core_.members();
  if (table.change_pending) {
    if (MaySealTable() && heads_.IsSettled()) {
      return {MakeTableRequest(table)};
    }
    return {};
  }
  if (!VotersWithoutKey().empty()) {
    return {};
  }
  for (const Member& member : table.entries) {
    if (member.role != MemberRole::kJoining || !core_.election.Linked(member.id, core_.now)) {
      continue;
    }
    const paxos::Heartbeat& last = *core_.election.Last(member.id);
    if (last.full || last.leaving || !IsNearlyCaughtUp(member.id) || !MayChangeVoters()) {
      continue;
    }
    if (const Members after = WithVote(member.id); EnsureQuorumHasLog(after, member.id)) {
      std::vector<Request> requests = {MakeTableRequest(after)};
      if (std::optional<Request> list = TryMakeRegroupRequest(core_, after.incarnations())) {
        requests.push_back(*std::move(list));
      }
      return requests;
    }
  }
  return {};
}

bool MemberChanges::HasQuorumToReadmit(NodeId node) {
  if (core_.members().changed_slot == 0) {
    return true;
  }
  const Members after = WithVote(node);
  RequestAccepted(after);
  return QuorumHasLog(after, node);
}

std::vector<NodeId> MemberChanges::VotersWithoutKey() const {
  std::vector<NodeId> voters;
  for (const Member& member : core_.members().entries) {
    if (member.is_voter() && core_.IsConnected(member.id) &&
        (member.id == core_.options.self ? core_.lacks_cluster_key
                                         : core_.election.Last(member.id)->lacks_cluster_key)) {
      voters.push_back(member.id);
    }
  }
  return voters;
}

// --- R12

bool MemberChanges::InFlight() const {
  return core_.log().HasUndecidedChange() || core_.machine->members() != core_.members();
}

bool MemberChanges::MaySealTable() const {
  return core_.acceptor.accepted() == core_.leader->ballot() && core_.leader->Ready(core_.log()) &&
         core_.Votes(core_.options.self) && !InFlight();
}

bool MemberChanges::MayChangeVoters() const {
  return MaySealTable() && leases_.IsServing() && !heads_.lost_proofs() && heads_.IsSettled();
}

bool MemberChanges::HasLog(NodeId node, Slot slack) const {
  const Incarnation incarnation = core_.IncarnationOf(node);
  return core_.leader->HasAnswered(node, incarnation) &&
         core_.leader->AcceptedBy(node, incarnation) + slack >= core_.log().decided();
}

bool MemberChanges::IsNearlyCaughtUp(NodeId node) const {
  const Slot recent = core_.options.recent_blocks;
  const paxos::Heartbeat* const last = core_.election.Last(node);
  // A node that is fetching sends no Accepted, and a fast leader can seal more than recent_blocks
  // between two heartbeats.
  return HasLog(node, recent) || (last != nullptr && !last->full &&
                                  last->decided >= core_.members().Find(node)->added_slot &&
                                  last->decided + kMaxLagFactor * recent >= core_.log().decided());
}

bool MemberChanges::QuorumHasLog(const Members& after, NodeId added) const {
  return (added == 0 || (core_.IsConnected(added) && HasLog(added, 0))) &&
         core_.HasQuorum(after, [this](NodeId node) { return HasLog(node, 0); });
}

bool MemberChanges::EnsureQuorumHasLog(const Members& after, NodeId added) {
  if (QuorumHasLog(after, added)) {
    pause_until_ = 0;
    return true;
  }
  RequestAccepted(after);
  // Under load a node that is slower than the quorum is always some blocks behind.
  if (core_.now >= next_pause_at_ &&
      core_.HasQuorum(after, [this](NodeId node) { return IsNearlyCaughtUp(node); })) {
    Micros slowest = core_.options.timing.heartbeat;
    for (const Member& member : after.entries) {
      if (member.is_voter() && core_.election.Linked(member.id, core_.now)) {
        slowest = std::max(slowest, core_.election.ToAndFrom(member.id));
      }
    }
    pause_until_ = core_.now + 2 * slowest;
    next_pause_at_ = core_.now + 2 * slowest * kPausePeriodFactor;
  }
  return false;
}

void MemberChanges::RequestAccepted(const Members& after) {
  const paxos::Log& log = core_.log();
  if (core_.now < next_request_at_ || log.tip() != log.decided()) {
    return;  // A block in flight prompts its own answers.
  }
  next_request_at_ = core_.now + core_.QuorumRttAtLeast(core_.options.timing.heartbeat);
  for (const Member& member : after.entries) {
    // A node without a vote repeats its answer unasked.
    if (core_.Votes(member.id) && core_.election.Linked(member.id, core_.now) &&
        !HasLog(member.id, 0)) {
      core_.Send(
          member.id,
          paxos::AcceptSync{core_.leader->ballot(), log.decided(), log.tip(), log.tip_hash(), {}});
    }
  }
}

Members MemberChanges::WithVote(NodeId node) const {
  Members after = core_.members();
  Member& entry = EntryOf(&after, node);
  entry.role = MemberRole::kVoter;
  entry.incarnation = core_.IncarnationOf(node);
  return after;
}

// --- status

std::string MemberChanges::DescribeWait() const {
  const Members& table = core_.members();
  if (!HasWork()) {
    return "";
  }
  std::string awaited = heads_.DescribeWait();
  if (table.change_pending) {
    return awaited.empty() ? "the leader to close the change of slot " +
                                 std::to_string(table.voters_changed_slot)
                           : awaited;
  }
  const Member& joining = *std::ranges::find(table.entries, MemberRole::kJoining, &Member::role);
  const std::string name = "node " + std::to_string(joining.id);
  if (!core_.IsConnected(joining.id)) {
    // Peers reject the old data directory of a removed voter.
    const bool is_reused = std::ranges::any_of(table.former, [&](const FormerMember& each) {
      return each.removed && each.member.id == joining.id && each.member.is_voter();
    });
    return name + " to run at " + ClientAddressOf(joining.address) +
           (is_reused ? ", started with an empty data directory" : "");
  }
  if (heads_.lost_proofs()) {
    return "a majority of the keys that verifiers know; if they are gone, run `cairn key recover`";
  }
  if (const std::vector<NodeId> voters = VotersWithoutKey(); !voters.empty()) {
    return "the cluster key in the cluster file of " + text::NodesText(voters) + ": " +
           std::string(api::kClusterKeyAdvice);
  }
  const paxos::Heartbeat* const last = core_.election.Last(joining.id);  // Null for this node.
  if (last != nullptr && last->full) {
    return "free space on the disk of " + name;
  }
  const Slot reached = last != nullptr ? last->decided : core_.log().decided();
  if (reached + core_.options.recent_blocks <
      std::max(core_.log().decided(), core_.MaxPeerDecided())) {
    return name + " to catch up";
  }
  return awaited.empty() ? name + " and a quorum of the new voters to have all decided blocks"
                         : awaited;
}

}  // namespace cairn::replica
