#include "client/trace_feed.h"

#include <algorithm>
#include <utility>

#include "client/link/outcome_tracker.h"

namespace cairn::client {
namespace {

constexpr Micros kRound = 50'000;
/// How long to wait for one node's reply before checking the next node.
constexpr Micros kTraceSlice = 1'000;
/// A connected node that sends nothing for this long counts as unreachable, and is polled again.
constexpr Micros kTracePatience = 1'000'000;

}  // namespace

TraceFeed::TraceFeed(config::Cluster cluster, const std::vector<NodeId>& nodes, std::uint32_t kinds,
                     Environment environment, Micros began)
    : environment_(std::move(environment)),
      cluster_(std::move(cluster)),
      follows_members_(nodes.empty()),
      kinds_(kinds),
      began_(began) {
  view_.formed = environment_.formed;
  view_.kept_at = environment_.kept_at;
  view_.file = &cluster_;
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

std::vector<TraceFeed::News> TraceFeed::Next() {
  std::vector<News> news;
  const Micros until = environment_.now() + kRound;
  if (view_.has_new_members) {
    FollowMembers(&environment_, &view_, &links_);
    AddSources();
  }
  for (auto& [node, source] : sources_) {
    Ask(source, &news);
  }
  for (bool waits = true; waits && environment_.now() < until;) {
    waits = false;
    for (auto& [node, source] : sources_) {
      if (!source.question) {
        continue;
      }
      const Micros slice = std::min(until, environment_.now() + kTraceSlice);
      if (const auto reply = source.link.Receive(slice)) {
        Take(source, *reply, &news);
      }
      waits = waits || source.question;
    }
  }
  const Micros now = environment_.now();
  const bool more =
      std::ranges::any_of(sources_, [](const auto& one) { return one.second.has_more; });
  if (now < until && !more) {
    environment_.sleep(until - now);
  }
  return news;
}

void TraceFeed::Ask(Source& source, std::vector<News>* news) {
  const Micros now = environment_.now();
  if (source.refuses) {
    return;
  }
  if (!source.opened) {
    source.opened = source.link.Send(api::Hello{}).ok();  // Opens the connection.
  }
  const bool connected = source.link.Connected();
  const bool overdue =
      source.question && now > source.link.RetryAt(source.asked_at, kTracePatience);
  if (source.answers && (!connected || overdue)) {
    source.answers = false;
    news->push_back({.node = source.link.node(), .kind = News::Kind::kSilent});
  }
  if (!connected) {
    source.question.reset();  // A queued call is lost with the connection.
    return;
  }
  if (source.question && !overdue) {
    return;
  }
  if (follows_members_) {
    source.link.AskForMembers();
  }
  const Micros within = now - began_ + source.delay;
  const auto id = source.link.Send(api::TraceCall{kinds_, source.life, source.last, within});
  source.asked_at = now;
  source.question = id.ok() ? std::optional(id.value()) : std::nullopt;
}

void TraceFeed::Take(Source& source, const api::ClientReply& reply, std::vector<News>* news) {
  const NodeId node = source.link.node();
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  Status refusal = source.link.CheckSender(reply);
  if (refusal.ok() && answer != nullptr && IsLasting(RefusalOf(*answer))) {
    refusal = RefusalOf(*answer);
  }
  if (!refusal.ok()) {
    source.refuses = true;
    source.question.reset();
    news->push_back({.node = node, .kind = News::Kind::kRefuses, .refusal = std::move(refusal)});
    return;
  }
  if (reply.id != source.question) {
    return;
  }
  source.question.reset();
  const auto* part = std::get_if<api::TracePart>(&reply.body);
  if (part == nullptr) {
    return;  // The node does not serve clients yet.
  }
  // A node counts `within` back from the time at which it reads its first call. If it read the call
  // late, the reply lacks the oldest events, so the next call asks for a longer period.
  const Micros took = environment_.now() - source.asked_at;
  if (part->life != source.life && took > source.delay + kRound) {
    source.delay = took;
    return;
  }
  if (!std::exchange(source.answers, true)) {
    news->push_back({.node = node, .kind = News::Kind::kAnswers});
  }
  source.life = part->life;
  source.last = part->last;
  source.has_more = part->events.size() == api::kMostTraceEvents;
  news->push_back({.node = node, .kind = News::Kind::kTold, .part = *part});
}

}  // namespace cairn::client
