#include "client/trace_feed.h"

#include <algorithm>
#include <utility>

#include "client/link/outcome.h"

namespace cairn::client {
namespace {

constexpr Micros kTracePollInterval = 50'000;
/// A connected node that sends nothing for this long counts as unreachable, and is polled again.
constexpr Micros kTraceTimeout = 1'000'000;

}  // namespace

TraceFeed::TraceFeed(config::Cluster cluster, const std::vector<NodeId>& nodes, std::uint32_t kinds,
                     Environment environment, Micros began)
    : loop_(std::move(cluster), std::move(environment)),
      chosen_(nodes),
      kinds_(kinds),
      began_(began) {
  loop_.on_other_reply = [this](Link& link, const api::ClientReply& reply) {
    HandleReply(sources_.at(link.node()), reply);
  };
  AddSources();
}

void TraceFeed::AddSources() {
  for (auto& [node, link] : loop_.links) {
    if (chosen_.empty() || std::ranges::count(chosen_, node) != 0) {
      // Reopen every link, because a new table closes the link of a node that has moved.
      sources_.try_emplace(node, Source{.link = link}).first->second.opened = false;
    }
  }
}

std::vector<TraceFeed::Update> TraceFeed::Poll() {
  const Micros until = loop_.now() + kTracePollInterval;
  if (loop_.view.has_new_members) {
    loop_.FollowMembers();
    AddSources();
  }
  for (auto& [node, source] : sources_) {
    SendPoll(source);
  }
  const auto has_more = [this] {
    return std::ranges::any_of(sources_, [](const auto& each) { return each.second.has_more; }) &&
           std::ranges::none_of(
               sources_, [](const auto& each) { return each.second.pending_call.has_value(); });
  };
  loop_.RunUntil(has_more, until);
  return std::exchange(updates_, {});
}

void TraceFeed::SendPoll(Source& source) {
  const Micros now = loop_.now();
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
    updates_.push_back({.node = source.link.node(), .kind = Update::Kind::kUnreachable});
  }
  if (!connected) {
    source.pending_call.reset();  // A queued call is lost with the connection.
    return;
  }
  if (source.pending_call && !overdue) {
    return;
  }
  if (chosen_.empty()) {
    source.link.AskForMembers();
  }
  const Micros within = now - began_ + source.delay;
  const auto id =
      source.link.Send(api::TraceCall{kinds_, source.run_id, source.last_event, within});
  source.sent_at = now;
  source.pending_call = id.ok() ? std::optional(id.value()) : std::nullopt;
}

void TraceFeed::HandleReply(Source& source, const api::ClientReply& reply) {
  if (source.is_refused) {
    return;
  }
  const NodeId node = source.link.node();
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  Status refusal = source.link.CheckSender(reply);
  if (refusal.ok() && answer != nullptr && IsPermanentRefusal(RefusalStatus(*answer))) {
    refusal = RefusalStatus(*answer);
  }
  if (!refusal.ok()) {
    source.is_refused = true;
    source.pending_call.reset();
    updates_.push_back(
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
  const Micros took = loop_.now() - source.sent_at;
  if (part->life != source.run_id && took > source.delay + kTracePollInterval) {
    source.delay = took;
    return;
  }
  if (!std::exchange(source.is_reachable, true)) {
    updates_.push_back({.node = node, .kind = Update::Kind::kReachable});
  }
  source.run_id = part->life;
  source.last_event = part->last;
  source.has_more = part->events.size() == api::kMostTraceEvents;
  updates_.push_back({.node = node, .kind = Update::Kind::kEvents, .part = *part});
}

}  // namespace cairn::client
