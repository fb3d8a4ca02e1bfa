#include "client/link/route.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "client/link/outcome.h"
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

void UpdateLinks(const Environment* environment, ClusterView* view, Links* links) {
  if (!std::exchange(view->has_new_members, false) || !view->members) {
    return;
  }
  const config::Cluster& file = *view->cluster_file;
  const Members& table = view->members->table;
  for (config::NodeAddress& node : config::ResolveNodes(table, file)) {
    if (const config::NodeAddress* const overriding =
            config::OverridingEntry(table, node.id, file)) {
      node = *overriding;
    }
    if (!file.has_keys()) {
      node.key.reset();
    }
    if (MayDial(file, node)) {
      Link& link = links->try_emplace(node.id, node, environment, view).first->second;
      const config::NodeAddress* const listed = file.Find(node.id);
      const bool is_retired =
          listed != nullptr && listed->key && table.IsRetiredKey(listed->key->bytes);
      link.Follow(node, is_retired ? nullptr : listed);
    }
  }
  const bool has_reachable_member = std::ranges::any_of(
      table.entries, [links](const Member& member) { return links->contains(member.id); });
  for (auto& [node, link] : *links) {
    link.SetMember(!has_reachable_member || table.Find(node) != nullptr);
  }
}

void DropQueuedCalls(Links* links) {
  for (auto& [node, link] : *links) {
    if (!link.Connected()) {
      link.Close();
    }
  }
}

bool RunsAtOtherAddress(const api::StatusReport& report, const Member& member) {
  const MemberAddress& actual = report.listens;
  return !actual.host.empty() &&
         (actual.host != member.address.host || actual.client_port != member.address.client_port);
}

NodeId NextPreferredNode(const Options& options, const Links& links, NodeId first,
                         const OperationResult& last) {
  if (last.code == Code::kUnavailable && !options.only_preferred) {
    const auto next = links.upper_bound(first);
    return (next == links.end() ? links.begin() : next)->first;
  }
  return first != options.preferred && last.node != 0 ? last.node : first;
}

Route::Route(const Options& options, const Links* links, const ClusterView* view)
    : preferred_(options.preferred),
      only_node_(options.only_preferred ? options.preferred : 0),
      links_(links),
      view_(view) {}

NodeId Route::First() const {
  if (only_node_ != 0) {
    return only_node_;
  }
  for (const NodeId node : {preferred_, view_->leader, view_->last_good_node}) {
    if (IsUsable(node) && links_->at(node).is_member()) {
      return node;
    }
  }
  return NextMatching(preferred_ != 0 ? preferred_ : view_->last_good_node, IsWorthAsking);
}

NodeId Route::Next(NodeId last, NodeId hint) {
  if (only_node_ != 0) {
    return only_node_;
  }
  if (IsUsable(hint)) {
    return hint;
  }
  const auto is_due = [this](const Link& link) {
    return link.is_member() && IsUsable(link.node());
  };
  const NodeId next = NextMatching(last, is_due);
  if (is_due(links_->at(next))) {
    return next;
  }
  tried_this_round_.clear();
  return NextMatching(last, IsWorthAsking);
}

/// Returns the first usable node after `last`, with `last` itself as the final candidate; if none
/// is usable, the node after `last`.
NodeId Route::NextMatching(NodeId last, const std::function<bool(const Link&)>& usable) const {
  auto it = links_->upper_bound(last);
  NodeId fallback = 0;
  for (std::size_t i = 0; i < links_->size(); ++i, ++it) {
    if (it == links_->end()) {
      it = links_->begin();
    }
    if (usable(it->second)) {
      return it->first;
    }
    fallback = fallback == 0 ? it->first : fallback;
  }
  return fallback;
}

const Status* Route::PermanentRefusal() const {
  const Status* reason = nullptr;
  for (const auto& [node, link] : *links_) {
    if (only_node_ != 0 ? node != only_node_ : !link.is_member()) {
      continue;
    }
    if (tried_.count(node) == 0 || !IsPermanentRefusal(link.refusal())) {
      return nullptr;
    }
    reason = reason == nullptr || node == preferred_ ? &link.refusal() : reason;
  }
  return reason;
}

std::string Route::DescribeRefusals() const {
  std::map<std::string, std::set<NodeId>> by_reason;
  for (const NodeId node : tried_) {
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

bool Route::IsUsable(NodeId node) const {
  const auto it = links_->find(node);
  return it != links_->end() && (only_node_ == 0 || node == only_node_) &&
         tried_this_round_.count(node) == 0 && !it->second.IsQuiet();
}

}  // namespace cairn::client
