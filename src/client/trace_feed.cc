#include "client/trace_feed.h"

#include <algorithm>
#include <utility>

#include "client/link/outcome.h"

namespace cairn::client {
namespace {

constexpr Micros kTracePollInterval = 50'000;
/// How long to wait for one node's reply before checking the next node.
constexpr Micros kTraceReceiveTimeout = 1'000;
/// A connected node that sends nothing for this long counts as unreachable, and is polled again.
constexpr Micros kTraceTimeout = 1'000'000;

}  // namespace

TraceFeed::TraceFeed(config::Cluster cluster, const std::vector<NodeId>& nodes, std::uint32_t kinds,
                     Environment environment, Micros began)
    : environment_(std::move(environment)),
      cluster_(std::move(cluster)),
      follows_members_(nodes.empty()),
      kinds_(kinds),
      began_(began) {
  view_.formed = environment_.formed;
  view_.pin_path = environment_.kept_at;
  view_.cluster_file = &cluster_;
  for (const config::NodeAddress& node : cluster_.nodes) {
    if (follows_members_ || std::ranges::count(nodes, node.id) != 0) {
      links_.try_emplace(node.id, node, &environment_, &view_);
    }
  }
  AddSources();
}

void TraceFeed::AddSources() {
  for (auto& [node, link] : links_) {
    // Reopen every link, because UpdateLinks closes the link of a node that has moved.
    sources_.try_emplace(node, Source{.link = link}).first->second.opened = false;
  }
}

std::vector<TraceFeed::Update> TraceFeed::Poll() {
  std::vector<Update> updates;
  const Micros until = environment_.now() + kTracePollInterval;
  if (view_.has_new_members) {
    UpdateLinks(&environment_, &view_, &links_);
    AddSources();
  }
  for (auto& [node, source] : sources_) {
    SendPoll(source, &updates);
  }
  for (bool waiting = true; waiting && environment_.now() < until;) {
    waiting = false;
    for (auto& [node, source] : sources_) {
      if (!source.pending_call) {
        continue;
      }
      const Micros slice = std::min(until, environment_.now() + kTraceReceiveTimeout);
      if (const auto reply = source.link.Receive(slice)) {
        HandleReply(source, *reply, &updates);
      }
      waiting = waiting || source.pending_call;
    }
  }
  const Micros now = environment_.now();
  const bool more =
      std::ranges::any_of(sources_, [](const auto& entry) { return entry.second.has_more; });
  if (now < until && !more) {
    environment_.sleep(until - now);
  }
  return updates;
}

void TraceFeed::SendPoll(Source& source, std::vector<Update>* updates) {
  const Micros now = environment_.now();
  if (source.is_refused) {
    return;
  }
  if (!source.opened) {
    source.opened = source.link.Send(api::Hello{}).ok();  // Opens the connection.
  }
  const bool connected = source.link.Connected();
  const bool overdue =
      source.pending_call && now > source.link.RetryAt(source.sent_at, kTraceTimeout);
  if (source.is_reachable && (!connected || overdue)) {
    source.is_reachable = false;
    updates->push_back({.node = source.link.node(), .kind = Update::Kind::kUnreachable});
  }
  if (!connected) {
    source.pending_call.reset();  // A queued call is lost with the connection.
    return;
  }
  if (source.pending_call && !overdue) {
    return;
  }
  if (follows_members_) {
    source.link.AskForMembers();
  }
  const Micros within = now - began_ + source.delay;
  const auto id =
      source.link.Send(api::TraceCall{kinds_, source.run_id, source.last_event, within});
  source.sent_at = now;
  source.pending_call = id.ok() ? std::optional(id.value()) : std::nullopt;
}

void TraceFeed::HandleReply(Source& source, const api::ClientReply& reply,
                            std::vector<Update>* updates) {
  const NodeId node = source.link.node();
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  Status refusal = source.link.CheckSender(reply);
  if (refusal.ok() && answer != nullptr && IsPermanentRefusal(RefusalStatus(*answer))) {
    refusal = RefusalStatus(*answer);
  }
  if (!refusal.ok()) {
    source.is_refused = true;
    source.pending_call.reset();
    updates->push_back(
        {.node = node, .kind = Update::Kind::kRefused, .refusal = std::move(refusal)});
    return;
  }
  if (reply.id != source.pending_call) {
    return;
  }
  source.pending_call.reset();
  const auto* part = std::get_if<api::TracePart>(&reply.body);
  if (part == nullptr) {
    return;  // The node does not serve clients yet.
  }
  // A node counts `within` back from the time at which it reads its first call. If it read the call
  // late, the reply lacks the oldest events, so the next call asks for a longer period.
  const Micros took = environment_.now() - source.sent_at;
  if (part->life != source.run_id && took > source.delay + kTracePollInterval) {
    source.delay = took;
    return;
  }
  if (!std::exchange(source.is_reachable, true)) {
    updates->push_back({.node = node, .kind = Update::Kind::kReachable});
  }
  source.run_id = part->life;
  source.last_event = part->last;
  source.has_more = part->events.size() == api::kMostTraceEvents;
  updates->push_back({.node = node, .kind = Update::Kind::kEvents, .part = *part});
}

}  // namespace cairn::client
