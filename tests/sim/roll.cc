#include "sim/roll.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>

#include "base/common/signers.h"

namespace cairn::sim {

NodeSet NodesIn(const Incarnations& voters) {
  NodeSet nodes;
  for (const auto& voter : voters) {
    nodes.set(voter.first);
  }
  return nodes;
}

Incarnations VotersIn(const std::vector<Member>& table) {
  Incarnations voters;
  for (const Member& member : table) {
    if (member.role == MemberRole::kVoter) {
      voters[member.id] = member.incarnation;
    }
  }
  return voters;
}

const char* Roll::Take(const Block& block) {
  bool recovers = false;
  for (const Request& request : block.requests) {
    if (request.client != 0) {
      continue;
    }
    recovers = recovers || request.op == Op::kRecover;
    if (NamesIncarnations(request)) {
      Incarnations now = DecodeIncarnations(request.value).value_or(Incarnations());
      now.merge(Incarnations(voters()));
      if (request.op == Op::kReadmit && now.size() != voters().size()) {
        return "readmits a node that is no voter";
      }
      SetVoters(now, block.slot());
    } else if (IsIdentifyRequest(request)) {
      TakeSigners(request, block.slot());
    } else if (request.op == Op::kMembers) {
      const std::optional<MembersRecord> record = ParseMembersRequest(request);
      if (const char* wrong = record ? TakeTable(*record, block.slot(), recovers)
                                     : "has a table of members that can't be read") {
        return wrong;
      }
    }
  }
  return nullptr;
}

const char* Roll::TakeTable(const MembersRecord& record, Slot slot, bool recovers) {
  const Incarnations now = VotersIn(record.entries);
  std::vector<std::pair<NodeId, Incarnation>> differ;
  std::ranges::set_symmetric_difference(voters(), now, std::back_inserter(differ));
  if (now.empty()) {
    return "leaves no voter";
  }
  if (recovers) {
    open_ = 0;
    removals_.clear();
  } else if (record.previous != table_at_) {
    return "has a table of members that does not follow the last one";
  } else if (differ.size() > (open_ != 0 || table_at_ == 0 ? 0U : 1U)) {
    return "changes a voter before the last change is done, or several at once";
  } else if (!differ.empty()) {
    open_ = slot;
    if (const NodeId node = differ.front().first; !now.contains(node)) {
      removals_[slot] = {node, signers_.test(node)};
    }
  } else if (record.entries == table_) {
    open_ = 0;
  }
  for (const Member& member : table_) {
    const auto later = std::ranges::find(record.entries, member.id, &Member::id);
    if (later == record.entries.end() || later->address.key != member.address.key) {
      keys_gone_.push_back(member.address.key);
    }
  }
  table_ = record.entries;
  table_at_ = slot;
  SetVoters(now, slot);
  return nullptr;
}

void Roll::TakeSigners(const Request& request, Slot slot) {
  const Result<SignerList> list = DecodeSigners(request.value);
  if (!list.ok()) {
    return;
  }
  if (list->regrouped) {
    signers_.reset();
  }
  for (const auto& signer : list->signers) {
    signers_.set(signer.first);
  }
  for (auto& [at, removal] : removals_) {
    if (removal.unlisted == 0 && !signers_.test(removal.node)) {
      removal.unlisted = slot;
    }
  }
}

void Roll::SetVoters(const Incarnations& now, Slot slot) {
  for (const auto& [node, life] : now) {
    if (!voters().contains(node) || voters().at(node) != life) {
      votes_since_[node] = slot;
    }
  }
  for (Member& member : table_) {
    if (member.role == MemberRole::kVoter) {
      member.incarnation = now.at(member.id);
    }
  }
  history_[slot] = now;
}

const Incarnations& Roll::VotersAt(Slot slot) const {
  return std::prev(history_.upper_bound(slot))->second;
}

bool Roll::IsQuorumSince(Slot slot, const std::set<NodeId>& nodes) const {
  return std::any_of(std::prev(history_.upper_bound(slot)), history_.end(), [&](const auto& then) {
    const auto votes = [&then](NodeId node) { return then.second.contains(node); };
    return 2 * static_cast<std::size_t>(std::ranges::count_if(nodes, votes)) > then.second.size();
  });
}

const Member* Roll::Find(NodeId node) const {
  const auto found = std::ranges::find(table_, node, &Member::id);
  return found == table_.end() ? nullptr : &*found;
}

bool Roll::Matches(const Members& members) const {
  const auto is_retired = [&](const LinkKey& key) {
    const auto has_it = [&key](const Member& member) { return member.address.key == key; };
    return key == LinkKey{} || std::ranges::any_of(table_, has_it) || members.IsRetiredKey(key);
  };
  // A removed voter keeps its key until the change is done. Old keys are forgotten.
  const std::span gone =
      std::span(keys_gone_).last(std::min(keys_gone_.size(), kMaxFormerMembers / 2));
  return members.incarnations() == voters() && members.change_pending == (open_ != 0) &&
         members.changed_slot == table_at_ && (table_at_ == 0 || members.entries == table_) &&
         (open_ != 0 || std::ranges::all_of(gone, is_retired));
}

}  // namespace cairn::sim
