#include "client/link/route.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "client/link/outcome_tracker.h"
#include "config/host.h"
#include "config/members_file.h"

namespace cairn::client {
namespace {

/// The member table must not make a client open a connection that its cluster file would forbid.
bool MayDial(const config::Cluster& file, const config::NodeAddress& node) {
  return file.has_keys() ? node.key.has_value() : file.insecure || config::IsLoopback(node.host);
}

bool IsWorthAsking(const Link& link) { return link.is_member() && !link.IsQuiet(); }

}  // namespace

void FollowMembers(const Environment* environment, ClusterView* view, Links* links) {
  if (!std::exchange(view->has_new_members, false) || !view->members) {
    return;
  }
  const config::Cluster& file = *view->file;
  const Members& table = view->members->table;
  for (config::NodeAddress& node : config::NodesOf(table, file)) {
    if (const config::NodeAddress* const own = config::OverridingEntry(table, node.id, file)) {
      node = *own;
    }
    if (!file.has_keys()) {
      node.key.reset();
    }
    if (MayDial(file, node)) {
      Link& link = links->try_emplace(node.id, node, environment, view).first->second;
      const config::NodeAddress* const listed = file.Find(node.id);
      const bool is_retired =
          listed != nullptr && listed->key && table.IsRetired(listed->key->bytes);
      link.Follow(node, is_retired ? nullptr : listed);
    }
  }
  const bool reaches_one = std::ranges::any_of(
      table.all, [links](const Member& member) { return links->contains(member.id); });
  for (auto& [node, link] : *links) {
    link.SetMember(!reaches_one || table.Find(node) != nullptr);
  }
}

void DropWaitingCalls(Links* links) {
  for (auto& [node, link] : *links) {
    if (!link.Connected()) {
      link.Close();
    }
  }
}

bool RunsElsewhere(const api::StatusReport& report, const Member& member) {
  const MemberAddress& runs = report.listens;
  return !runs.host.empty() &&
         (runs.host != member.address.host || runs.client_port != member.address.client_port);
}

NodeId NextStart(const Options& options, const Links& links, NodeId first,
                 const OperationResult& last) {
  if (last.code == Code::kUnavailable && !options.only_preferred) {
    const auto next = links.upper_bound(first);
    return (next == links.end() ? links.begin() : next)->first;
  }
  return first != options.preferred && last.node != 0 ? last.node : first;
}

Route::Route(const Options& options, const Links* links, const ClusterView* view)
    : preferred_(options.preferred),
      only_(options.only_preferred ? options.preferred : 0),
      links_(links),
      view_(view) {}

NodeId Route::First() const {
  if (only_ != 0) {
    return only_;
  }
  for (const NodeId node : {preferred_, view_->leader, view_->good}) {
    if (Usable(node) && links_->at(node).is_member()) {
      return node;
    }
  }
  return InTurn(preferred_ != 0 ? preferred_ : view_->good, IsWorthAsking);
}

NodeId Route::Next(NodeId last, NodeId hint) {
  if (only_ != 0) {
    return only_;
  }
  if (Usable(hint)) {
    return hint;
  }
  const auto is_due = [this](const Link& link) { return link.is_member() && Usable(link.node()); };
  const NodeId next = InTurn(last, is_due);
  if (is_due(links_->at(next))) {
    return next;
  }
  round_.clear();
  return InTurn(last, IsWorthAsking);
}

/// Returns the first usable node after `last`, with `last` itself as the final candidate; if none
/// is usable, the node after `last`.
NodeId Route::InTurn(NodeId last, const std::function<bool(const Link&)>& usable) const {
  auto place = links_->upper_bound(last);
  NodeId fallback = 0;
  for (std::size_t i = 0; i < links_->size(); ++i, ++place) {
    if (place == links_->end()) {
      place = links_->begin();
    }
    if (usable(place->second)) {
      return place->first;
    }
    fallback = fallback == 0 ? place->first : fallback;
  }
  return fallback;
}

const Status* Route::Hopeless() const {
  const Status* reason = nullptr;
  for (const auto& [node, link] : *links_) {
    if (only_ != 0 ? node != only_ : !link.is_member()) {
      continue;
    }
    if (asked_.count(node) == 0 || !IsLasting(link.refusal())) {
      return nullptr;
    }
    reason = reason == nullptr || node == preferred_ ? &link.refusal() : reason;
  }
  return reason;
}

std::string Route::Refusals() const {
  std::map<std::string, std::set<NodeId>> by_reason;
  for (const NodeId node : asked_) {
    if (const Status& refusal = links_->at(node).refusal(); !refusal.ok()) {
      by_reason[refusal.message()].insert(node);
    }
  }
  std::string text;
  for (const auto& [reason, nodes] : by_reason) {
    text +=
        text::NodesText(nodes) + (nodes.size() == 1 ? " refuses: " : " refuse: ") + reason + "; ";
  }
  return text;
}

bool Route::Usable(NodeId node) const {
  const auto place = links_->find(node);
  return place != links_->end() && (only_ == 0 || node == only_) && round_.count(node) == 0 &&
         !place->second.IsQuiet();
}

}  // namespace cairn::client
