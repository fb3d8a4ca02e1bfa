#include "base/common/members.h"

#include <algorithm>
#include <cctype>
#include <span>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/common/version.h"

namespace cairn {
namespace {

constexpr std::uint8_t kMembersFormat = 1;

void WriteMember(const Member& member, Writer* to) {
  const MemberAddress& address = member.address;
  Writer w;
  w.U32(member.id).U8(static_cast<std::uint8_t>(member.role)).U64(member.incarnation);
  w.U64(member.added_slot).Raw(ViewOf(address.key)).String(address.host);
  w.U16(address.client_port).U16(address.peer_port).U16(address.http_port).U16(address.etcd_port);
  if (!address.name.empty()) {
    w.String(address.name);
  }
  to->String(w.bytes());
}

/// Ignores any bytes that follow the name in an entry.
std::optional<Member> ReadMember(Reader* from) {
  Reader r(from->String());
  Member member;
  member.id = r.U32();
  member.role = static_cast<MemberRole>(r.U8());
  member.incarnation = r.U64();
  member.added_slot = r.U64();
  MemberAddress& address = member.address;
  address.key = r.Digest().bytes;
  address.host = r.String();
  address.client_port = r.U16();
  address.peer_port = r.U16();
  address.http_port = r.U16();
  address.etcd_port = r.U16();
  address.name = r.left() > 0 ? r.String() : "";
  const bool is_valid = r.ok() && address.name.size() <= kMaxMemberNameBytes && member.id != 0 &&
                        member.id <= kMaxNodes && member.role >= MemberRole::kVoter &&
                        member.role <= MemberRole::kJoining && address.host.size() <= kMaxHostBytes;
  return is_valid ? std::optional(std::move(member)) : std::nullopt;
}

void WriteMemberList(const std::vector<Member>& entries, Writer* to) {
  to->U8(static_cast<std::uint8_t>(entries.size()));
  for (const Member& member : entries) {
    WriteMember(member, to);
  }
}

bool ReadMemberList(Reader* from, std::vector<Member>* entries) {
  for (unsigned left = from->U8(); left > 0; --left) {
    std::optional<Member> member = ReadMember(from);
    if (!member || (!entries->empty() && member->id <= entries->back().id)) {
      return false;
    }
    entries->push_back(*std::move(member));
  }
  return from->ok();
}

/// Counts the (node, incarnation) pairs that vote in exactly one of the two tables.
std::size_t CountChangedVoters(const Members& left, const Members& right) {
  const auto only_in = [](const Members& here, const Members& there) {
    return static_cast<std::size_t>(std::ranges::count_if(here.entries, [&](const Member& member) {
      return member.is_voter() && !there.IsVoter(member.id, member.incarnation);
    }));
  };
  return only_in(left, right) + only_in(right, left);
}

Status ApplyIncarnations(const Request& request, Members* members) {
  const std::optional<Incarnations> decoded = DecodeIncarnations(request.value);
  const auto is_valid = [](const auto& entry) {
    return entry.first != 0 && entry.first <= kMaxNodes && entry.second != 0;
  };
  if (!decoded || !std::ranges::all_of(*decoded, is_valid)) {
    return Status::Integrity("a list of incarnations is malformed");
  }
  if (members->changed_slot == 0 && request.op != Op::kReadmit) {
    Incarnations merged = *decoded;
    merged.merge(members->incarnations());
    *members = MembersFromIncarnations(merged);
    return Status::Ok();
  }
  for (Member& member : members->entries) {
    const auto entry = decoded->find(member.id);
    if (member.is_voter() && entry != decoded->end()) {
      member.incarnation = entry->second;
    }
  }
  return Status::Ok();
}

/// `earlier` holds the requests that precede the record in its block.
Status CheckTable(const Members& before, const Members& after, std::span<const Request> earlier) {
  const auto is_valid = [&](const Member& member) {
    return member.is_voter() == (member.incarnation != 0) &&
           member.added_slot <= after.changed_slot;
  };
  if (after.CountVoters() == 0 || !std::ranges::all_of(after.entries, is_valid)) {
    return Status::Integrity("a table of members has no voter, or an entry that can't be");
  }
  const auto enables_members = [](const Request& request) {
    return ParseVersionRequest(request).value_or(0) >= kFourthVersion;
  };
  return before.changed_slot != 0 || std::ranges::any_of(earlier, enables_members)
             ? Status::Ok()
             : Status::Integrity("the first table of members does not follow its cluster version");
}

Status CheckTransition(const Members& before, const Members& after, Slot previous) {
  if (previous != before.changed_slot) {
    return Status::Integrity("a table of members follows the one at slot " +
                             std::to_string(previous) + ", and the last one is at slot " +
                             std::to_string(before.changed_slot));
  }
  return CountChangedVoters(before, after) <=
                 (before.changed_slot == 0 || before.change_pending ? 0U : 1U)
             ? Status::Ok()
             : Status::Integrity("a table of members changes more than one voter at a time");
}

/// Filling in an unknown address or key does not count as a replacement.
bool ReplacesAddressOrKey(const MemberAddress& before, const MemberAddress& after) {
  const bool has_moved = before.host != after.host || before.client_port != after.client_port ||
                         before.peer_port != after.peer_port;
  return (!before.host.empty() && has_moved) ||
         (before.key != LinkKey{} && before.key != after.key);
}

std::vector<FormerMember> FormerAfter(const Members& before, const Members& after) {
  std::vector<FormerMember> former = before.former;
  for (const Member& member : before.entries) {
    const Member* const current = after.Find(member.id);
    if (current == nullptr || ReplacesAddressOrKey(member.address, current->address)) {
      former.push_back({member, after.changed_slot, current == nullptr});
    }
  }
  while (former.size() > kMaxFormerMembers) {
    const bool is_leaving =
        after.change_pending && former.front().end_slot == after.voters_changed_slot;
    former.erase(former.begin() + (is_leaving ? 1 : 0));
  }
  return former;
}

template <typename Matches>
const FormerMember* LastRemoval(const std::vector<FormerMember>& former, const Matches& matches) {
  const auto found = std::find_if(former.rbegin(), former.rend(), [&](const FormerMember& each) {
    return each.removed && matches(each);
  });
  return found == former.rend() ? nullptr : &*found;
}

}  // namespace

std::string_view MemberRoleName(MemberRole role) {
  return role == MemberRole::kVoter     ? "voter"
         : role == MemberRole::kLearner ? "learner"
                                        : "joining";
}

const Member* Members::Find(NodeId id) const {
  const auto found = std::ranges::find(entries, id, &Member::id);
  return found == entries.end() ? nullptr : &*found;
}

bool Members::HasVoter(NodeId id) const {
  const Member* const member = Find(id);
  return member != nullptr && member->is_voter();
}

bool Members::IsVoter(NodeId id, Incarnation incarnation) const {
  const Member* const member = Find(id);
  return member != nullptr && member->VotesAs(incarnation);
}

std::size_t Members::CountVoters() const {
  return static_cast<std::size_t>(std::ranges::count_if(entries, &Member::is_voter));
}

Incarnations Members::incarnations() const {
  Incarnations by_node;
  for (const Member& member : entries) {
    if (member.is_voter() && member.incarnation != 0) {
      by_node[member.id] = member.incarnation;
    }
  }
  return by_node;
}

const FormerMember* Members::LeavingVoter() const {
  const auto is_leaving = [this](const FormerMember& each) {
    return each.end_slot == voters_changed_slot && each.member.is_voter();
  };
  return change_pending ? LastRemoval(former, is_leaving) : nullptr;
}

const FormerMember* Members::FindRemoval(NodeId id, Incarnation incarnation) const {
  const auto matches = [&](const FormerMember& each) {
    return each.member.id == id && each.member.is_voter() && each.member.incarnation == incarnation;
  };
  const FormerMember* const removal = LastRemoval(former, matches);
  return removal != nullptr && !IsVoter(id, incarnation) ? removal : nullptr;
}

const FormerMember* Members::FindRemoval(NodeId id) const {
  const auto matches = [id](const FormerMember& each) { return each.member.id == id; };
  return Find(id) == nullptr ? LastRemoval(former, matches) : nullptr;
}

bool Members::IsReserved(NodeId id) const {
  const Member* const member = Find(id);
  return member != nullptr && !member->is_voter() && member->address.key == LinkKey{} &&
         std::ranges::none_of(entries, [](const Member& each) {
           return each.is_voter() && each.address.key == LinkKey{};
         });
}

bool Members::IsRetiredKey(const LinkKey& key) const {
  const auto has_key = [&key](const Member& member) { return member.address.key == key; };
  const FormerMember* const leaving = LeavingVoter();
  return key != LinkKey{} && std::ranges::any_of(former, has_key, &FormerMember::member) &&
         std::ranges::none_of(entries, has_key) &&
         (leaving == nullptr || !has_key(leaving->member));
}

bool Members::HasOriginalEntry(NodeId id) const {
  const Member* const member = Find(id);
  const auto matches = [id](const FormerMember& each) { return each.member.id == id; };
  // A full list may have dropped the change.
  return member != nullptr && member->added_slot == 0 && former.size() < kMaxFormerMembers &&
         std::ranges::none_of(former, matches);
}

Status CheckMemberName(std::string_view name, NodeId id) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kMaxMemberNameBytes &&
                 std::ranges::all_of(name, is_allowed) &&
                 (!IsNodeName(name) || name == Member{.id = id}.name())
             ? Status::Ok()
             : Status::Usage(
                   "the name of a node must have 1 to 64 letters, digits, '.', '-' and '_', and "
                   "can't be the default name of another node");
}

Members InitialMembers(const std::vector<NodeId>& nodes) {
  Incarnations any;
  for (const NodeId node : nodes) {
    any[node] = 0;
  }
  return MembersFromIncarnations(any);
}

Members MembersFromIncarnations(const Incarnations& incarnations) {
  Members members;
  for (const auto& [node, incarnation] : incarnations) {
    members.entries.push_back({.id = node, .incarnation = incarnation});
  }
  return members;
}

Request MakeMembersRequest(const MembersRecord& record, const Author& author) {
  Writer w;
  w.U8(kMembersFormat).U64(record.previous);
  WriteMemberList(record.entries, &w);
  return {.op = Op::kMembers, .value = w.Take(), .author = author};
}

std::optional<MembersRecord> ParseMembersRequest(const Request& request) {
  Reader r(request.value);
  if (request.op != Op::kMembers || request.client != 0 || r.U8() != kMembersFormat) {
    return std::nullopt;
  }
  MembersRecord record{.previous = r.U64()};
  return ReadMemberList(&r, &record.entries) && r.AtEnd() ? std::optional(std::move(record))
                                                          : std::nullopt;
}

bool ChangesMembers(const Request& request) {
  return request.client == 0 && (request.op == Op::kMembers || NamesIncarnations(request));
}

bool ChangesMembers(const Block& block) {
  return std::ranges::any_of(block.requests,
                             [](const Request& request) { return ChangesMembers(request); });
}

Status ApplyToMembers(const Block& block, std::size_t index, Members* members) {
  const Request& request = block.requests[index];
  if (request.op != Op::kMembers) {
    return ApplyIncarnations(request, members);
  }
  std::optional<MembersRecord> record = ParseMembersRequest(request);
  if (!record) {
    return Status::Integrity("a table of members is malformed");
  }
  const std::span<const Request> earlier = std::span(block.requests).first(index);
  const bool recovers = std::ranges::any_of(
      earlier, [](const Request& each) { return each.client == 0 && each.op == Op::kRecover; });
  Members after{.entries = std::move(record->entries), .changed_slot = block.slot()};
  CAIRN_RETURN_IF_ERROR(CheckTable(*members, after, earlier));
  if (!recovers) {
    CAIRN_RETURN_IF_ERROR(CheckTransition(*members, after, record->previous));
  }
  const bool voters_differ = CountChangedVoters(*members, after) > 0;
  after.voters_changed_slot = voters_differ ? block.slot() : members->voters_changed_slot;
  after.change_pending =
      !recovers &&
      (voters_differ || (members->change_pending && after.entries != members->entries));
  after.former = FormerAfter(*members, after);
  *members = std::move(after);
  return Status::Ok();
}

Members MembersAfter(Members before, const Block& block) {
  for (std::size_t index = 0; index < block.requests.size(); ++index) {
    if (ChangesMembers(block.requests[index])) {
      static_cast<void>(ApplyToMembers(block, index, &before));
    }
  }
  return before;
}

std::string EncodeMembers(const Members& members) {
  Writer w;
  w.U8(kMembersFormat)
      .U64(members.changed_slot)
      .U64(members.voters_changed_slot)
      .U8(members.change_pending ? 1 : 0);
  WriteMemberList(members.entries, &w);
  w.U8(static_cast<std::uint8_t>(members.former.size()));
  for (const FormerMember& former : members.former) {
    WriteMember(former.member, &w);
    w.U64(former.end_slot).U8(former.removed ? 1 : 0);
  }
  return w.Take();
}

std::optional<Members> DecodeMembers(std::string_view bytes) {
  Reader r(bytes);
  const bool is_known = r.U8() == kMembersFormat;
  Members members;
  members.changed_slot = r.U64();
  members.voters_changed_slot = r.U64();
  members.change_pending = r.U8() != 0;
  if (!is_known || !ReadMemberList(&r, &members.entries)) {
    return std::nullopt;
  }
  for (unsigned left = r.U8(); left > 0; --left) {
    std::optional<Member> member = ReadMember(&r);
    if (!member || members.former.size() == kMaxFormerMembers) {
      return std::nullopt;
    }
    members.former.push_back({*std::move(member), r.U64(), r.U8() != 0});
  }
  return r.AtEnd() ? std::optional(std::move(members)) : std::nullopt;
}

}  // namespace cairn
