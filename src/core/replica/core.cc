#include "core/replica/core.h"

#include <array>
#include <functional>
#include <map>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"

namespace cairn::replica {
namespace {

/// A peer's notice that this node was removed expires after this time, unless it is repeated.
constexpr Micros kRemovalNoticeTtl = 5 * kSecond;
/// A leader uses its own clock while it is this close to the quorum's, which is known only from
/// delayed heartbeats.
constexpr Micros kClockTolerance = kSecond;

/// See Contacts::updated.
std::vector<Member> UpdatedPeers(const paxos::Log& log, NodeId self) {
  std::vector<Member> updated;
  if (log.members().changed_slot == 0) {
    return updated;  // The first table is only a copy of the leader's file.
  }
  for (const Member& member : log.MembersAt(log.tip()).entries) {
    const Member* const decided = log.members().Find(member.id);
    if (member.id != self && decided != nullptr && decided->address != member.address) {
      updated.push_back({.id = member.id, .address = member.address});
    }
  }
  return updated;
}

}  // namespace

Options DefaultOptions(NodeId self, Incarnation incarnation, std::vector<NodeId> nodes,
                       std::uint64_t seed) {
  Options options;
  options.self = self;
  options.incarnation = incarnation;
  options.nodes = std::move(nodes);
  options.seed = seed;
  options.run_id = seed == 0 ? 1 : seed;
  options.max_slots_in_flight = kMaxSlotsInFlight;
  options.max_block_requests = kMaxSealedRequests;
  options.max_block_bytes = kMaxBlockBytes;
  options.recent_blocks = kRecentBlocks;
  options.catch_up_blocks = kMaxCatchUpBlocks;
  return options;
}

Core::Core(Options opts, const RecoveredState& recovered, kv::StateMachine* state,
           Micros start_time)
    : options(std::move(opts)),
      machine(state),
      acceptor(recovered.head.promised, recovered.head.accepted,
               paxos::Log(recovered.blocks, recovered.head.decided,
                          state->members().entries.empty() ? InitialMembers(options.nodes)
                                                           : state->members())),
      election(options.self, {}, options.timing, start_time),
      now(start_time),
      base(recovered.base),
      random_state_(options.seed),
      listed_(options.listed) {
  CAIRN_CHECK(machine->applied() == recovered.head.decided,
              "the state is the chain up to what is known as decided");
  CAIRN_CHECK(log().tip() == recovered.head.tip, "the blocks of a ledger end at its tip");
  CAIRN_CHECK(base.slot <= recovered.head.decided, "the block of a base is decided");
  CAIRN_CHECK(options.self != 0 && options.self <= kMaxNodes, "a replica has the id of a node");
  CAIRN_CHECK(options.run_id != 0, "a run id is not 0");
  CAIRN_CHECK(options.max_slots_in_flight > 0 && options.max_block_requests > 0 &&
                  options.catch_up_blocks > 0,
              "a limit of 0 is none");
  RebuildContacts();
  RebuildCallers({}, /*admits_users=*/false);
}

void Core::RebuildCallers(access::FileAccess file, bool admits_users) {
  using enum access::Startup;
  const bool may_have_users = machine->applied() == 0 || machine->users().revision != 0;
  callers = std::make_shared<const access::CallerTable>(std::move(file), machine->users(),
                                                        admits_users     ? kDone
                                                        : may_have_users ? kWithUsers
                                                                         : kWithoutUsers,
                                                        ++caller_tables_);
}

Slot Core::FirstUnappliedUserChange() const {
  for (Slot slot = machine->applied() + 1; slot <= log().tip(); ++slot) {
    // A kAuth request is always the last of its block (Proposals::TakeBatch).
    if (const BlockPtr block = log().At(slot);
        block != nullptr && !block->requests.empty() && block->requests.back().op == Op::kAuth) {
      return slot;
    }
  }
  return 0;
}

// --- peers

void Core::SetListed(std::vector<Member> listed) {
  listed_ = std::move(listed);
  RebuildContacts();
}

void Core::AddGuest(NodeId guest) {
  guests_.push_back(guest);
  RebuildContacts();
}

void Core::UpdateContacts() {
  const auto is_expired = [this](NodeId node) {
    const paxos::Heartbeat* const last = election.Last(node);
    return last == nullptr || last->decided <= log().decided() ||
           now - election.HeardAt(node) > options.timing.patience;
  };
  if (std::erase_if(guests_, is_expired) > 0 || seen_log_changes_ != log().changes()) {
    RebuildContacts();
  }
}

void Core::RebuildContacts() {
  seen_log_changes_ = log().changes();
  Members table = members();
  std::map<NodeId, MemberAddress> addresses;
  for (const NodeId guest : guests_) {
    addresses[guest] = {};
  }
  for (const Member& node : listed_) {
    const bool may_be_member =
        (MustNotForm() || !Votes(options.self)) && table.FindRemoval(node.id) == nullptr;
    if (may_be_member || table.Find(node.id) != nullptr || addresses.contains(node.id)) {
      addresses[node.id] = node.address;
    }
  }
  for (Member& member : table.entries) {
    MemberAddress& address = addresses[member.id];
    if (table.changed_slot == 0) {
      member.address = address;
    } else if (!member.address.host.empty()) {
      address = member.address;
    }
  }
  if (const FormerMember* const leaving = table.LeavingVoter()) {
    addresses[leaving->member.id] = leaving->member.address;
  }
  addresses.erase(options.self);
  std::vector<Member> peers;
  std::vector<NodeId> ids;
  for (const auto& [id, address] : addresses) {
    peers.push_back({.id = id, .address = address});
    ids.push_back(id);
  }
  election.SetPeers(std::move(ids), table);
  std::vector<Member> updated = UpdatedPeers(log(), options.self);
  if (contacts_.generation == 0 || table != contacts_.members || peers != contacts_.peers ||
      updated != contacts_.updated) {
    contacts_ = {contacts_.generation + 1, std::move(table), std::move(peers), std::move(updated)};
  }
}

void Core::OnRemovalNotice(Slot slot) {
  removal_notice_slot_ = slot;
  removal_notice_expiry_ = now + kRemovalNoticeTtl;
}

bool Core::IsRemovalDone() const {
  // Members send their notice only once the change is done, and then no longer send blocks.
  const FormerMember* const removal = members().FindRemoval(options.self, options.incarnation);
  return removal != nullptr &&
         (removal != members().LeavingVoter() || removal_notice_slot_ == removal->end_slot);
}

Slot Core::RemovedAt() const {
  // A table that lacks this node, or has removed its id, may be outdated. Only the removal of this
  // incarnation is final.
  if (const FormerMember* const removal =
          members().FindRemoval(options.self, options.incarnation)) {
    return removal->end_slot;
  }
  if (now >= removal_notice_expiry_) {
    return 0;
  }
  const Member* const self_member = members().Find(options.self);
  const bool is_outdated = self_member != nullptr && self_member->added_slot > removal_notice_slot_;
  return is_outdated || LeaderHint() != 0 || HasConnectedQuorum() ? 0 : removal_notice_slot_;
}

// --- the view of the cluster

NodeId Core::LeaderHint() const {
  return leader ? options.self : election.Leader(acceptor.promised(), now);
}

Slot Core::MatchedSlot() const {
  const NodeId followed = leader ? 0 : LeaderHint();
  const bool has_other_ballot =
      followed != 0 && election.Last(followed)->promised > acceptor.accepted();
  return has_other_ballot ? 0 : acceptor.matched();
}

Micros Core::QuorumWallTime() const {
  std::array<Micros, kMaxNodes> clocks{};
  std::size_t count = 0;
  for (const Member& member : members().entries) {
    if (!member.is_voter()) {
      continue;
    }
    const paxos::Heartbeat* const last = election.Last(member.id);
    if (member.id == options.self) {
      clocks.at(count++) = wall;
    } else {
      // A silent voter still counts, or a leader that is cut off would be left with its own clock.
      clocks.at(count++) = last == nullptr ? 0 : last->wall + election.AgeOfLast(member.id, now);
    }
  }
  std::ranges::sort(clocks, std::greater());
  return clocks.at(QuorumOf(count) - 1);
}

Micros Core::BlockTime() const {
  const Micros agreed = QuorumWallTime();
  const bool is_close = std::max(wall, agreed) - std::min(wall, agreed) <= kClockTolerance;
  const Micros time = is_close ? wall : agreed;
  const Micros parent = log().tip_block().header.time;
  return time >= parent ? time : parent + (now - last_block_at) / 2;
}

std::uint64_t Core::Random(std::uint64_t below) {
  // SplitMix64 (Steele, Lea, Flood, OOPSLA 2014).
  random_state_ += 0x9e3779b97f4a7c15U;
  std::uint64_t z = random_state_;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9U;
  z = (z ^ z >> 27) * 0x94d049bb133111ebU;
  return below == 0 ? z ^ z >> 31 : (z ^ z >> 31) % below;
}

Slot Core::MaxPeerDecided() const {
  Slot max_decided = 0;
  for (const NodeId node : election.peers()) {
    if (election.Linked(node, now)) {
      max_decided = std::max(max_decided, election.Last(node)->decided);
    }
  }
  return max_decided;
}

Slot Core::MaxPeerBase() const {
  Slot max_base = 0;
  for (const NodeId node : election.peers()) {
    if (election.Linked(node, now)) {
      max_base = std::max(max_base, election.Last(node)->base);
    }
  }
  return max_base;
}

std::vector<NodeId> Core::MissingVoters() const {
  std::vector<NodeId> missing;
  for (const Member& member : members().entries) {
    if (member.is_voter() && !IsConnected(member.id)) {
      missing.push_back(member.id);
    }
  }
  return missing;
}

std::vector<NodeId> Core::VotersToReadmit() const {
  std::vector<NodeId> voters;
  for (const Member& member : members().entries) {
    if (member.is_voter() && election.Linked(member.id, now) &&
        !member.VotesAs(IncarnationOf(member.id))) {
      voters.push_back(member.id);
    }
  }
  return voters;
}

void Core::Send(NodeId to, Message message) {
  effects.after_sync.push_back({to, std::move(message)});
}

void Core::Exit(ExitReason reason) {
  CAIRN_CHECK(!exit_reason, "a replica that has stopped does nothing, so it stops only once");
  exit_reason = std::move(reason);
}

void Core::SendEarly(NodeId to, Message message) {
  effects.before_sync.push_back({to, std::move(message)});
}

void Core::SendAheadOfBlocks(NodeId to, Message message) {
  (acceptor.only_appended() ? effects.before_sync : effects.after_sync)
      .push_back({to, std::move(message)});
}

}  // namespace cairn::replica
