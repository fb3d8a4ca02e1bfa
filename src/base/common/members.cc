#include "base/common/members.h"

#include <algorithm>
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
  w.U64(member.admitted).Raw(ViewOf(address.key)).String(address.host);
  w.U16(address.client_port).U16(address.peer_port).U16(address.http_port).U16(address.etcd_port);
  to->String(w.bytes());
}

/// Ignores any bytes that follow the ports in an entry.
std::optional<Member> ReadMember(Reader* from) {
  Reader r(from->String());
  Member member;
  member.id = r.U32();
  member.role = static_cast<MemberRole>(r.U8());
  member.incarnation = r.U64();
  member.admitted = r.U64();
  MemberAddress& address = member.address;
  address.key = r.Digest().bytes;
  address.host = r.String();
  address.client_port = r.U16();
  address.peer_port = r.U16();
  address.http_port = r.U16();
  address.etcd_port = r.U16();
  const bool is_valid = r.ok() && member.id != 0 && member.id <= kMaxNodes &&
                        member.role >= MemberRole::kVoter && member.role <= MemberRole::kJoining &&
                        address.host.size() <= kMaxHostBytes;
  return is_valid ? std::optional(std::move(member)) : std::nullopt;
}

void WriteMemberList(const std::vector<Member>& all, Writer* to) {
  to->U8(static_cast<std::uint8_t>(all.size()));
  for (const Member& member : all) {
    WriteMember(member, to);
  }
}

bool ReadMemberList(Reader* from, std::vector<Member>* all) {
  for (unsigned left = from->U8(); left > 0; --left) {
    std::optional<Member> member = ReadMember(from);
    if (!member || (!all->empty() && member->id <= all->back().id)) {
      return false;
    }
    all->push_back(*std::move(member));
  }
  return from->ok();
}

/// Counts the (node, incarnation) pairs that vote in exactly one of the two tables.
std::size_t CountOtherVoters(const Members& one, const Members& other) {
  const auto only_in = [](const Members& here, const Members& there) {
    return static_cast<std::size_t>(std::ranges::count_if(here.all, [&](const Member& member) {
      return member.votes() && !there.Votes(member.id, member.incarnation);
    }));
  };
  return only_in(one, other) + only_in(other, one);
}

Status NameIncarnations(const Request& request, Members* members) {
  const std::optional<Incarnations> named = DecodeIncarnations(request.value);
  const auto is_sound = [](const auto& life) {
    return life.first != 0 && life.first <= kMaxNodes && life.second != 0;
  };
  if (!named || !std::ranges::all_of(*named, is_sound)) {
    return Status::Integrity("a list of incarnations is malformed");
  }
  if (members->changed == 0 && request.op != Op::kReadmit) {
    Incarnations all = *named;
    all.merge(members->incarnations());
    *members = VotersOf(all);
    return Status::Ok();
  }
  for (Member& member : members->all) {
    const auto life = named->find(member.id);
    if (member.votes() && life != named->end()) {
      member.incarnation = life->second;
    }
  }
  return Status::Ok();
}

/// `earlier` holds the requests that precede the record in its block.
Status CheckTable(const Members& before, const Members& after, std::span<const Request> earlier) {
  const auto is_sound = [&](const Member& member) {
    return member.votes() == (member.incarnation != 0) && member.admitted <= after.changed;
  };
  if (after.CountVoters() == 0 || !std::ranges::all_of(after.all, is_sound)) {
    return Status::Integrity("a table of members has no voter, or an entry that can't be");
  }
  const auto opens_gate = [](const Request& request) {
    return VersionOf(request).value_or(0) >= kFourthVersion;
  };
  return before.changed != 0 || std::ranges::any_of(earlier, opens_gate)
             ? Status::Ok()
             : Status::Integrity("the first table of members does not follow its cluster version");
}

Status CheckStep(const Members& before, const Members& after, Slot previous) {
  if (previous != before.changed) {
    return Status::Integrity("a table of members follows the one at slot " +
                             std::to_string(previous) + ", and the last one is at slot " +
                             std::to_string(before.changed));
  }
  return CountOtherVoters(before, after) <= (before.changed == 0 || before.open ? 0U : 1U)
             ? Status::Ok()
             : Status::Integrity("a table of members changes more than one voter at a time");
}

/// Filling in an unknown address or key does not count as a replacement.
bool ReplacesAddressOrKey(const MemberAddress& was, const MemberAddress& is) {
  const bool has_moved =
      was.host != is.host || was.client_port != is.client_port || was.peer_port != is.peer_port;
  return (!was.host.empty() && has_moved) || (was.key != LinkKey{} && was.key != is.key);
}

std::vector<FormerMember> FormerAfter(const Members& before, const Members& after) {
  std::vector<FormerMember> former = before.former;
  for (const Member& member : before.all) {
    const Member* const now = after.Find(member.id);
    if (now == nullptr || ReplacesAddressOrKey(member.address, now->address)) {
      former.push_back({member, after.changed, now == nullptr});
    }
  }
  while (former.size() > kMaxFormerMembers) {
    const bool is_leaving = after.open && former.front().until == after.voters_changed;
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

std::string_view NameOfRole(MemberRole role) {
  return role == MemberRole::kVoter     ? "voter"
         : role == MemberRole::kLearner ? "learner"
                                        : "joining";
}

const Member* Members::Find(NodeId id) const {
  const auto found = std::ranges::find(all, id, &Member::id);
  return found == all.end() ? nullptr : &*found;
}

bool Members::HasVoter(NodeId id) const {
  const Member* const member = Find(id);
  return member != nullptr && member->votes();
}

bool Members::Votes(NodeId id, Incarnation life) const {
  const Member* const member = Find(id);
  return member != nullptr && member->VotesAs(life);
}

std::size_t Members::CountVoters() const {
  return static_cast<std::size_t>(std::ranges::count_if(all, &Member::votes));
}

Incarnations Members::incarnations() const {
  Incarnations lives;
  for (const Member& member : all) {
    if (member.votes() && member.incarnation != 0) {
      lives[member.id] = member.incarnation;
    }
  }
  return lives;
}

const FormerMember* Members::Leaving() const {
  const auto is_leaving = [this](const FormerMember& each) {
    return each.until == voters_changed && each.member.votes();
  };
  return open ? LastRemoval(former, is_leaving) : nullptr;
}

const FormerMember* Members::RemovalOf(NodeId id, Incarnation life) const {
  const auto is_it = [&](const FormerMember& each) {
    return each.member.id == id && each.member.votes() && each.member.incarnation == life;
  };
  const FormerMember* const removal = LastRemoval(former, is_it);
  return removal != nullptr && !Votes(id, life) ? removal : nullptr;
}

const FormerMember* Members::RemovalOf(NodeId id) const {
  const auto is_it = [id](const FormerMember& each) { return each.member.id == id; };
  return Find(id) == nullptr ? LastRemoval(former, is_it) : nullptr;
}

bool Members::IsRetired(const LinkKey& key) const {
  const auto has_it = [&key](const Member& member) { return member.address.key == key; };
  const FormerMember* const leaving = Leaving();
  return key != LinkKey{} && std::ranges::any_of(former, has_it, &FormerMember::member) &&
         std::ranges::none_of(all, has_it) && (leaving == nullptr || !has_it(leaving->member));
}

bool Members::IsUntouched(NodeId id) const {
  const Member* const member = Find(id);
  const auto is_it = [id](const FormerMember& each) { return each.member.id == id; };
  // A full list may have dropped the change.
  return member != nullptr && member->admitted == 0 && former.size() < kMaxFormerMembers &&
         std::ranges::none_of(former, is_it);
}

Members Founders(const std::vector<NodeId>& nodes) {
  Incarnations any;
  for (const NodeId node : nodes) {
    any[node] = 0;
  }
  return VotersOf(any);
}

Members VotersOf(const Incarnations& incarnations) {
  Members members;
  for (const auto& [node, incarnation] : incarnations) {
    members.all.push_back({.id = node, .incarnation = incarnation});
  }
  return members;
}

Request MembersRequest(const MembersRecord& record, const Author& author) {
  Writer w;
  w.U8(kMembersFormat).U64(record.previous);
  WriteMemberList(record.all, &w);
  return {.op = Op::kMembers, .value = w.Take(), .author = author};
}

std::optional<MembersRecord> MembersOf(const Request& request) {
  Reader r(request.value);
  if (request.op != Op::kMembers || request.client != 0 || r.U8() != kMembersFormat) {
    return std::nullopt;
  }
  MembersRecord record{.previous = r.U64()};
  return ReadMemberList(&r, &record.all) && r.AtEnd() ? std::optional(std::move(record))
                                                      : std::nullopt;
}

bool NamesMembers(const Request& request) {
  return request.client == 0 && (request.op == Op::kMembers || NamesIncarnations(request));
}

bool NamesMembers(const Block& block) {
  return std::ranges::any_of(block.requests,
                             [](const Request& request) { return NamesMembers(request); });
}

Status ApplyToMembers(const Block& block, std::size_t place, Members* members) {
  const Request& request = block.requests[place];
  if (request.op != Op::kMembers) {
    return NameIncarnations(request, members);
  }
  std::optional<MembersRecord> record = MembersOf(request);
  if (!record) {
    return Status::Integrity("a table of members is malformed");
  }
  const std::span<const Request> earlier = std::span(block.requests).first(place);
  const bool recovers = std::ranges::any_of(
      earlier, [](const Request& each) { return each.client == 0 && each.op == Op::kRecover; });
  Members after{.all = std::move(record->all), .changed = block.slot()};
  CAIRN_RETURN_IF_ERROR(CheckTable(*members, after, earlier));
  if (!recovers) {
    CAIRN_RETURN_IF_ERROR(CheckStep(*members, after, record->previous));
  }
  const bool other_voters = CountOtherVoters(*members, after) > 0;
  after.voters_changed = other_voters ? block.slot() : members->voters_changed;
  after.open = !recovers && (other_voters || (members->open && after.all != members->all));
  after.former = FormerAfter(*members, after);
  *members = std::move(after);
  return Status::Ok();
}

Members MembersAfter(Members before, const Block& block) {
  for (std::size_t place = 0; place < block.requests.size(); ++place) {
    if (NamesMembers(block.requests[place])) {
      static_cast<void>(ApplyToMembers(block, place, &before));
    }
  }
  return before;
}

std::string EncodeMembers(const Members& members) {
  Writer w;
  w.U8(kMembersFormat).U64(members.changed).U64(members.voters_changed).U8(members.open ? 1 : 0);
  WriteMemberList(members.all, &w);
  w.U8(static_cast<std::uint8_t>(members.former.size()));
  for (const FormerMember& former : members.former) {
    WriteMember(former.member, &w);
    w.U64(former.until).U8(former.removed ? 1 : 0);
  }
  return w.Take();
}

std::optional<Members> DecodeMembers(std::string_view bytes) {
  Reader r(bytes);
  const bool is_known = r.U8() == kMembersFormat;
  Members members;
  members.changed = r.U64();
  members.voters_changed = r.U64();
  members.open = r.U8() != 0;
  if (!is_known || !ReadMemberList(&r, &members.all)) {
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
