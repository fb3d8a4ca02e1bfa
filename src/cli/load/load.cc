#include "cli/load/load.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "client/link/outcome_tracker.h"
#include "client/link/wait_times.h"

namespace cairn::load {
namespace {

/// How often connections and overdue clients are checked.
constexpr Micros kTick = 10'000;
/// Time constant for the decay of the peak response time: a few seconds.
constexpr Micros kTicksOfMemory = 256;
constexpr Micros kMembersCallAgain = 100'000;
constexpr Micros kProgressEvery = 200'000;
/// Nodes that don't reply to Hello within this time are left out, provided that another node did.
constexpr Micros kGreetingTime = 1'000'000;
/// Limits the replies read from one connection at a time, so that the others don't starve.
constexpr int kRepliesInARow = 256;
constexpr Micros kNever = ~Micros{0};

/// Further operations would only queue at the node, which might apply them after their timeout.
constexpr std::size_t kMostOpen = 512;

}  // namespace

Load::Load(config::Cluster cluster, LoadOptions options, client::Environment environment)
    : cluster_(std::move(cluster)),
      options_(std::move(options)),
      environment_(std::move(environment)),
      work_(options_.op, options_.keys, options_.value_size, environment_.random()) {
  CAIRN_CHECK(
      options_.clients > 0 && options_.clients <= kMaxLoadClients && !options_.nodes.empty(),
      "a load has clients, and nodes to go to");
  view_.file = &cluster_;
  for (const config::NodeAddress& node : cluster_.nodes) {
    links_.try_emplace(node.id, node, &environment_, &view_);
  }
}

Result<LoadResult> Load::Run(const OnProgress& on_progress) {
  on_progress_ = on_progress;
  CAIRN_RETURN_IF_ERROR(Connect());
  const std::size_t standing = connections_.size();
  AssignClients();
  start_ = environment_.now();
  const Micros begin = start_ + options_.warmup;
  recorder_.emplace(begin, options_.op == LoadOp::kFill ? kNever : begin + options_.duration);
  next_progress_ = start_ + kProgressEvery;
  next_tick_ = start_;
  Micros now = start_;
  while (!(Over(now) && idle_.size() == clients_.size())) {
    if (now >= next_tick_) {
      Tick(now);
    }
    BeginDue(now);
    if (!Receive()) {
      Wait(environment_.now());
    }
    now = environment_.now();
  }
  if (options_.op == LoadOp::kFill) {
    recorder_->EndAt(std::max(now, begin + 1));
  }
  CountLate();
  LoadResult result = recorder_->Finish();
  result.connections = standing;
  return result;
}

// --- connections

Status Load::Connect() {
  view_.formed = environment_.formed;
  view_.kept_at = environment_.kept_at;
  for (std::size_t i = 0; i < options_.connections; ++i) {
    CAIRN_RETURN_IF_ERROR(Open(options_.nodes[i % options_.nodes.size()]));
  }
  const Micros began = environment_.now();
  Micros now = began;
  while (!AllAnswered() && now - began < options_.timeout &&
         (now - began < kGreetingTime || !TrustedFrom(0))) {
    for (LoadConnection& connection : connections_) {
      connection.Tick(now);
    }
    environment_.wait(transports_, now + kTick);
    (void)Receive();
    now = environment_.now();
  }
  if (!TrustedFrom(0)) {
    return NobodyToTrust();
  }
  std::erase_if(connections_, [](const LoadConnection& one) { return !one.trusted(); });
  transports_.clear();
  for (const LoadConnection& connection : connections_) {
    transports_.push_back(connection.transport());
  }
  return Status::Ok();
}

Status Load::NobodyToTrust() const {
  for (const LoadConnection& connection : connections_) {
    if (!connection.refusal().ok()) {
      return connection.refusal();
    }
  }
  return Status::Unavailable(text::NodesText(options_.nodes) +
                             " did not answer; `cairn status` shows the nodes");
}

Status Load::Open(NodeId node) {
  CAIRN_CHECK(links_.contains(node), "a load goes to nodes of the cluster");
  const config::NodeAddress& address = links_.at(node).address();
  Result<std::unique_ptr<client::Transport>> transport = environment_.connect(address);
  CAIRN_RETURN_IF_ERROR(transport.status());
  connections_.emplace_back(address, std::move(transport).value());
  if (view_.formed) {
    connections_.back().transport()->MeantFor(*view_.formed);
  }
  transports_.push_back(connections_.back().transport());
  return Status::Ok();
}

/// Returns true if every node has accepted this client or refused it permanently.
bool Load::AllAnswered() const {
  return std::ranges::all_of(connections_, [](const LoadConnection& connection) {
    return connection.trusted() || client::IsLasting(connection.refusal());
  });
}

std::optional<std::size_t> Load::TrustedFrom(std::size_t connection) const {
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    const std::size_t at = (connection + i) % connections_.size();
    if (connections_[at].trusted()) {
      return at;
    }
  }
  return std::nullopt;
}

/// Opens a connection if there is none. A new connection is not ready until its node replies.
std::optional<std::size_t> Load::ConnectionTo(NodeId node) {
  const auto found = std::ranges::find_if(connections_, [node](const LoadConnection& connection) {
    return connection.node() == node && !connection.retired();
  });
  if (found != connections_.end()) {
    return static_cast<std::size_t>(found - connections_.begin());
  }
  if (!links_.contains(node) || !links_.at(node).is_member() || !Open(node).ok()) {
    return std::nullopt;
  }
  return connections_.size() - 1;
}

void Load::ConnectToMembers() {
  for (const auto& [node, link] : links_) {
    (void)ConnectionTo(node);
  }
}

// --- members

void Load::AskForMembers(const LoadConnection& connection) {
  const Micros now = environment_.now();
  if (now >= next_members_call_) {
    next_members_call_ = now + kMembersCallAgain;
    (void)connection.transport()->Send(kMembersCallId, api::StatusCall{});
  }
}

void Load::TakeMembers(const api::StatusReport& report) {
  const bool is_change = view_.members.has_value();
  members_at_ = std::max(members_at_, report.members.table.changed);
  if (!view_.LearnMembers(report)) {
    return;
  }
  client::FollowMembers(&environment_, &view_, &links_);
  for (LoadConnection& connection : connections_) {
    const client::Link& link = links_.at(connection.node());
    const config::NodeAddress& was = connection.address();
    const config::NodeAddress& is = link.address();
    if (!link.is_member() || is.host != was.host || is.client_port != was.client_port ||
        is.key != was.key) {
      connection.Retire();
    }
  }
  if (is_change) {
    ConnectToMembers();  // The next change may remove the nodes that are in use.
  }
}

// --- operations

void Load::AssignClients() {
  for (std::uint32_t i = 0; i < options_.clients; ++i) {
    clients_.emplace_back(i, environment_.random);
    clients_.back().connection = i % connections_.size();
    idle_.push_back(i);
  }
  std::ranges::reverse(idle_);
}

Micros Load::DueAt(std::uint64_t number) const {
  return start_ + static_cast<Micros>(static_cast<double>(number) * 1e6 / options_.rate);
}

bool Load::Over(Micros now) const { return exhausted_ || now >= recorder_->end(); }

void Load::CountLate() {
  for (std::uint64_t i = begun_; options_.rate > 0 && DueAt(i) < recorder_->end(); ++i) {
    recorder_->NotBegun(DueAt(i));
  }
}

void Load::BeginDue(Micros now) {
  while (!idle_.empty() && !Over(now)) {
    const Micros due = options_.rate > 0 ? DueAt(begun_) : now;
    if (due > now || due >= recorder_->end()) {
      return;
    }
    LoadClient& client = clients_[idle_.back()];
    idle_.pop_back();
    Begin(client, due, now);
  }
}

void Load::Begin(LoadClient& client, Micros due, Micros now) {
  const std::optional<LoadOperation> operation = work_.Next();
  if (!operation) {
    exhausted_ = true;
    idle_.push_back(client.index());
    return;
  }
  ++begun_;
  client.Begin(*operation, &work_, due, now);
  Transmit(client, now);
}

void Load::Finish(LoadClient& client, Code code, Micros now) {
  if (code == Code::kOk || code == Code::kNotFound) {
    recorder_->Succeeded(client.due(), now);
    if (code == Code::kNotFound) {
      recorder_->NotFound(now);
    }
  } else {
    recorder_->Failed(code, client.due(), now);
  }
  Leave(client);
  client.End();
  idle_.push_back(client.index());
}

// --- events

bool Load::Receive() {
  bool any = false;
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    for (int row = 0; row < kRepliesInARow; ++row) {
      const std::optional<api::ClientReply> reply = connections_[i].transport()->Receive(0);
      if (!reply) {
        break;
      }
      any = true;
      Take(connections_[i], *reply);  // May grow connections_, so hold no reference into it.
    }
  }
  return any;
}

void Load::Take(LoadConnection& from, const api::ClientReply& reply) {
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (Status sender = client::CheckSender(from.address(), view_, reply); !sender.ok()) {
    from.Refused(std::move(sender));
    return;
  }
  if (view_.Learn(reply.formed) && environment_.keep) {
    environment_.keep(*reply.formed);
  }
  if (const auto* report = std::get_if<api::StatusReport>(&reply.body);
      report != nullptr && reply.id == kMembersCallId) {
    TakeMembers(*report);
    return;
  }
  if (reply.members_at > members_at_ && recorder_) {
    AskForMembers(from);
  }
  if (reply.id == kHelloId) {
    if (const auto* welcome = std::get_if<api::Welcome>(&reply.body)) {
      from.Greeted(*welcome);
      view_.Learn(*welcome);
    } else if (answer != nullptr) {
      from.Refused(client::RefusalOf(*answer));
    }
    return;
  }
  const std::optional<std::uint32_t> index = LoadClient::IndexOf(reply.id);
  if (!index || *index >= clients_.size()) {
    return;
  }
  LoadClient& client = clients_[*index];
  const LoadClient::Verdict verdict = client.Take(reply);
  const Micros now = environment_.now();
  const std::size_t at = client.connection;
  if (verdict != LoadClient::Verdict::kStray) {
    connections_[at].Heard(now);
    NoteAnswer(client, now);
  }
  if (verdict == LoadClient::Verdict::kAgain) {
    (void)view_.Unlearn(*answer);
    TryAgain(client, now);
  } else if (verdict == LoadClient::Verdict::kSettled) {
    if (answer != nullptr) {
      view_.Learn(from.node(), *answer);
    }
    Finish(client, client.outcome(), now);
    LetIn(at, now);
    BeginDue(now);
  }
}

void Load::Tick(Micros now) {
  next_tick_ = now + kTick;
  for (LoadConnection& connection : connections_) {
    connection.Tick(now);
  }
  for (LoadClient& client : clients_) {
    if (client.busy()) {
      Check(client, now);
    }
  }
  LetAllIn(now);
  slow_ -= slow_ / kTicksOfMemory;
  if (now >= next_progress_) {
    SayProgress(now);
  }
}

void Load::Check(LoadClient& client, Micros now) {
  if (now - client.began() >= options_.timeout) {
    Finish(client, client.GiveUp(), now);
    return;
  }
  if (client.pausing) {
    if (now >= client.wait_until) {
      Transmit(client, now);
    }
    return;
  }
  LoadConnection& connection = connections_[client.connection];
  if (client.queued ? connection.standing() : !Silent(client, now)) {
    return;
  }
  connection.Silent();
  Leave(client);
  client.connection = (client.connection + 1) % connections_.size();
  Transmit(client, now);
}

void Load::Wait(Micros now) {
  Micros until = next_tick_;
  if (options_.rate > 0 && !idle_.empty() && !Over(now)) {
    until = std::min(until, DueAt(begun_));
  }
  if (until > now) {
    environment_.wait(transports_, until);
  }
}

void Load::SayProgress(Micros now) {
  if (on_progress_) {
    const Micros elapsed = now - start_;
    const double seconds = static_cast<double>(elapsed - said_.elapsed) / 1e6;
    const std::uint64_t before = said_.operations;
    said_ = {elapsed, options_.op == LoadOp::kFill ? 0 : options_.warmup + options_.duration,
             recorder_->successes(), recorder_->failures(), 0};
    said_.rate = static_cast<double>(said_.operations - before) / seconds;
    on_progress_(said_);
  }
  next_progress_ = now + kProgressEvery;
}

// --- transmissions

void Load::Transmit(LoadClient& client, Micros now) {
  const std::optional<std::size_t> usable = TrustedFrom(client.connection);
  if (!usable) {
    ConnectToMembers();
    Pause(client, now);
    return;
  }
  if (client.connection != *usable) {
    Leave(client);
    client.connection = *usable;
  }
  LoadConnection& connection = connections_[*usable];
  client.pausing = false;
  if (!client.placed && connection.open >= kMostOpen) {
    client.queued = true;
    connection.waiting.push_back(client.index());
    return;
  }
  if (!client.placed) {
    client.placed = true;
    ++connection.open;
  }
  if (client.transmitted()) {
    recorder_->Retried(now);
  }
  if (client.Transmit(connection.transport(), view_.decided, now)) {
    client.sent_at = now;
  } else {
    Pause(client, now);
  }
}

void Load::Leave(LoadClient& client) {
  connections_[client.connection].open -= client.placed ? 1 : 0;
  client.placed = false;
  client.queued = false;
}

void Load::LetIn(std::size_t at, Micros now) {
  while (connections_[at].open < kMostOpen && !connections_[at].waiting.empty()) {
    LoadClient& client = clients_[connections_[at].waiting.front()];
    connections_[at].waiting.pop_front();
    if (!client.queued || client.connection != at) {
      continue;
    }
    client.queued = false;
    if (TooLate(client, now)) {
      Finish(client, client.GiveUp(), now);
    } else {
      Transmit(client, now);
    }
  }
}

void Load::LetAllIn(Micros now) {
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    LetIn(i, now);
  }
}

bool Load::TooLate(const LoadClient& client, Micros now) const {
  const Micros left = options_.timeout - std::min(options_.timeout, now - client.began());
  return !client.transmitted() && left < std::min(2 * slow_, options_.timeout / 2);
}

/// Waits longer for a node that replies to other clients: it is busy, and retries make that worse.
bool Load::Silent(const LoadClient& client, Micros now) const {
  const LoadConnection& connection = connections_[client.connection];
  const bool answers = now - connection.heard_at() < options_.try_timeout;
  const Micros most = 2 * std::max(slow_, options_.try_timeout);
  const Micros since = std::max(client.sent_at, connection.progress_at());
  return !connection.standing() || now >= since + (answers ? most : options_.try_timeout);
}

void Load::NoteAnswer(const LoadClient& client, Micros now) {
  slow_ = std::max(slow_, now - std::min(now, client.sent_at));
}

void Load::Pause(LoadClient& client, Micros now) {
  Leave(client);
  client.pause = client::NextPause(client.pause);
  client.pausing = true;
  client.wait_until = now + client.pause;
  next_tick_ = std::min(next_tick_, client.wait_until);
}

void Load::TryAgain(LoadClient& client, Micros now) {
  const NodeId asked = connections_[client.connection].node();
  if (client.hint() != 0 && client.hint() != asked && !client.followed) {
    if (const std::optional<std::size_t> leader = ConnectionTo(client.hint())) {
      Leave(client);
      client.connection = *leader;
      client.followed = true;
      Transmit(client, now);
      return;
    }
  }
  client.followed = false;
  Leave(client);
  client.connection = (client.connection + 1) % connections_.size();
  Pause(client, now);
}

}  // namespace cairn::load
