#include "cli/load/load_generator.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "client/link/outcome.h"
#include "client/link/wait_times.h"

namespace cairn::load {
namespace {

/// How often connections and overdue clients are checked.
constexpr Micros kLoadTickInterval = 10'000;
/// Time constant for the decay of the peak response time: a few seconds.
constexpr Micros kPeakDecayTicks = 256;
constexpr Micros kMembersCallInterval = 100'000;
constexpr Micros kProgressInterval = 200'000;
/// Nodes that don't reply to Hello within this time are left out, provided that another node did.
constexpr Micros kHelloTimeout = 1'000'000;
/// After a request to stop, the open operations get at most this time.
constexpr Micros kStopTimeout = 1'000'000;
/// Limits the replies read from one connection at a time, so that the others don't starve.
constexpr int kMaxRepliesPerPoll = 256;
constexpr Micros kNever = ~Micros{0};

/// Further operations would only queue at the node, which might apply them after their timeout.
constexpr std::size_t kMaxInFlightPerConnection = 512;

}  // namespace

LoadGenerator::LoadGenerator(config::Cluster cluster, LoadOptions options,
                             client::Environment environment)
    : cluster_(std::move(cluster)),
      options_(std::move(options)),
      environment_(std::move(environment)),
      workload_(options_.op, options_.keys, options_.value_size, environment_.random(),
                options_.prefixes) {
  CAIRN_CHECK(
      options_.clients > 0 && options_.clients <= kMaxLoadClients && !options_.nodes.empty(),
      "a load has clients, and nodes to go to");
  view_.cluster_file = &cluster_;
  for (const config::NodeAddress& node : cluster_.nodes) {
    links_.try_emplace(node.id, node, &environment_, &view_);
  }
}

Result<LoadResult> LoadGenerator::Run(const ProgressCallback& on_progress) {
  on_progress_ = on_progress;
  CAIRN_RETURN_IF_ERROR(Connect());
  const std::size_t ready_connections = connections_.size();
  AssignClients();
  start_ = environment_.now();
  const Micros begin = start_ + options_.warmup;
  recorder_.emplace(begin, options_.op == LoadOp::kFill ? kNever : begin + options_.duration);
  next_progress_ = start_ + kProgressInterval;
  next_tick_ = start_;
  Micros now = start_;
  while (!(IsOver(now) && idle_.size() == clients_.size())) {
    if (now >= next_tick_) {
      Tick(now);
    }
    StartDueOperations(now);
    if (!ReceiveReplies()) {
      Wait(environment_.now());
    }
    now = environment_.now();
  }
  if (options_.op == LoadOp::kFill) {
    recorder_->SetEnd(std::max(now, begin + 1));
  }
  CountLate();
  LoadResult result = recorder_->Finish();
  result.connections = ready_connections;
  return result;
}

// --- connections

Status LoadGenerator::Connect() {
  view_.formed = environment_.formed;
  view_.pin_path = environment_.kept_at;
  for (std::size_t i = 0; i < options_.connections; ++i) {
    CAIRN_RETURN_IF_ERROR(Open(options_.nodes[i % options_.nodes.size()]));
  }
  const Micros began = environment_.now();
  Micros now = began;
  const bool is_recorded = options_.op == LoadOp::kRecord;  // Such a run outlasts any outage.
  while (!AllNodesReplied() && now - began < (is_recorded ? options_.duration : options_.timeout) &&
         !(options_.should_stop && options_.should_stop()) &&
         (now - began < kHelloTimeout || !FindReadyConnection(0))) {
    for (LoadConnection& connection : connections_) {
      connection.Tick(now);
    }
    environment_.wait(transports_, now + kLoadTickInterval);
    (void)ReceiveReplies();
    now = environment_.now();
  }
  if (!FindReadyConnection(0)) {
    return ConnectError();
  }
  std::erase_if(connections_,
                [](const LoadConnection& candidate) { return !candidate.is_ready(); });
  transports_.clear();
  for (const LoadConnection& connection : connections_) {
    transports_.push_back(connection.transport());
  }
  return Status::Ok();
}

Status LoadGenerator::ConnectError() const {
  for (const LoadConnection& connection : connections_) {
    if (!connection.refusal().ok()) {
      return connection.refusal();
    }
  }
  return Status::Unavailable(text::NodesText(options_.nodes) +
                             " did not answer; `cairn status` shows the nodes");
}

Status LoadGenerator::Open(NodeId node) {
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
bool LoadGenerator::AllNodesReplied() const {
  return std::ranges::all_of(connections_, [](const LoadConnection& connection) {
    return connection.is_ready() || client::IsPermanentRefusal(connection.refusal());
  });
}

std::optional<std::size_t> LoadGenerator::FindReadyConnection(std::size_t connection) const {
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    const std::size_t at = (connection + i) % connections_.size();
    if (connections_[at].is_ready()) {
      return at;
    }
  }
  return std::nullopt;
}

/// Opens a connection if there is none. A new connection is not ready until its node replies.
std::optional<std::size_t> LoadGenerator::ConnectionTo(NodeId node) {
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

void LoadGenerator::ConnectToMembers() {
  for (const auto& [node, link] : links_) {
    (void)ConnectionTo(node);
  }
}

// --- members

void LoadGenerator::RequestMembers(const LoadConnection& connection) {
  const Micros now = environment_.now();
  if (now >= next_members_call_) {
    next_members_call_ = now + kMembersCallInterval;
    (void)connection.transport()->Send(kMembersCallId, api::StatusCall{});
  }
}

void LoadGenerator::HandleMembers(const api::StatusReport& report) {
  const bool is_change = view_.members.has_value();
  members_slot_ = std::max(members_slot_, report.members.table.changed_slot);
  if (!view_.LearnMembers(report)) {
    return;
  }
  client::UpdateLinks(&environment_, &view_, &links_);
  for (LoadConnection& connection : connections_) {
    const client::Link& link = links_.at(connection.node());
    const config::NodeAddress& old_address = connection.address();
    const config::NodeAddress& new_address = link.address();
    if (!link.is_member() || new_address.host != old_address.host ||
        new_address.client_port != old_address.client_port || new_address.key != old_address.key) {
      connection.Retire();
    }
  }
  if (is_change) {
    ConnectToMembers();  // The next change may remove the nodes that are in use.
  }
}

// --- operations

void LoadGenerator::AssignClients() {
  for (std::uint32_t i = 0; i < options_.clients; ++i) {
    clients_.emplace_back(i, environment_.random);
    clients_.back().connection = i % connections_.size();
    idle_.push_back(i);
  }
  std::ranges::reverse(idle_);
}

Micros LoadGenerator::DueTime(std::uint64_t number) const {
  return start_ + static_cast<Micros>(static_cast<double>(number) * 1e6 / options_.rate);
}

bool LoadGenerator::IsOver(Micros now) const { return exhausted_ || now >= recorder_->end(); }

void LoadGenerator::CountLate() {
  for (std::uint64_t i = started_; options_.rate > 0 && DueTime(i) < recorder_->end(); ++i) {
    recorder_->RecordNotStarted(DueTime(i));
  }
}

void LoadGenerator::StartDueOperations(Micros now) {
  while (!idle_.empty() && !IsOver(now)) {
    const Micros due = options_.rate > 0 ? DueTime(started_) : now;
    if (due > now || due >= recorder_->end()) {
      return;
    }
    LoadClient& client = clients_[idle_.back()];
    idle_.pop_back();
    StartOperation(client, due, now);
  }
}

void LoadGenerator::StartOperation(LoadClient& client, Micros due, Micros now) {
  const std::optional<LoadOperation> operation = workload_.Next();
  if (!operation) {
    exhausted_ = true;
    idle_.push_back(client.index());
    return;
  }
  ++started_;
  client.Begin(*operation, &workload_, due, now);
  Transmit(client, now);
}

void LoadGenerator::FinishOperation(LoadClient& client, Code code, Micros now) {
  if (code == Code::kOk || code == Code::kNotFound) {
    recorder_->RecordSuccess(client.due(), now);
    if (code == Code::kNotFound) {
      recorder_->RecordNotFound(now);
    }
  } else {
    recorder_->RecordFailure(code, client.due(), now);
  }
  if (ops::Write* const write = client.write(); write != nullptr && options_.on_write) {
    options_.on_write(write->request(), code, write->answer().slot);
  }
  LeaveConnection(client);
  client.End();
  idle_.push_back(client.index());
}

// --- events

bool LoadGenerator::ReceiveReplies() {
  bool any = false;
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    for (int received = 0; received < kMaxRepliesPerPoll; ++received) {
      const std::optional<api::ClientReply> reply = connections_[i].transport()->Receive(0);
      if (!reply) {
        break;
      }
      any = true;
      HandleReply(connections_[i], *reply);  // May grow connections_, so hold no reference into it.
    }
  }
  return any;
}

void LoadGenerator::HandleReply(LoadConnection& from, const api::ClientReply& reply) {
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (Status sender = client::CheckSender(from.address(), view_, reply); !sender.ok()) {
    from.OnRefusal(std::move(sender));
    return;
  }
  if (view_.Learn(reply.formed) && environment_.keep) {
    environment_.keep(*reply.formed);
  }
  if (const auto* report = std::get_if<api::StatusReport>(&reply.body);
      report != nullptr && reply.id == kMembersCallId) {
    HandleMembers(*report);
    return;
  }
  if (reply.members_at > members_slot_ && recorder_) {
    RequestMembers(from);
  }
  if (reply.id == kHelloId) {
    if (const auto* welcome = std::get_if<api::Welcome>(&reply.body)) {
      from.OnWelcome(*welcome);
      view_.Learn(*welcome);
    } else if (answer != nullptr) {
      from.OnRefusal(client::RefusalStatus(*answer));
    }
    return;
  }
  const std::optional<std::uint32_t> index = LoadClient::ClientIndex(reply.id);
  if (!index || *index >= clients_.size()) {
    return;
  }
  LoadClient& client = clients_[*index];
  const LoadClient::ReplyAction action = client.HandleReply(reply);
  const Micros now = environment_.now();
  const std::size_t at = client.connection;
  if (action != LoadClient::ReplyAction::kIgnore) {
    connections_[at].OnReply(now);
    RecordResponseTime(client, now);
  }
  if (action == LoadClient::ReplyAction::kRetry) {
    (void)view_.LowerDecidedSlot(*answer);
    Retry(client, now);
  } else if (action == LoadClient::ReplyAction::kFinish) {
    if (answer != nullptr) {
      view_.Learn(from.node(), *answer);
    }
    FinishOperation(client, client.outcome(), now);
    SendQueued(at, now);
    StartDueOperations(now);
  }
}

void LoadGenerator::Tick(Micros now) {
  next_tick_ = now + kLoadTickInterval;
  if (options_.should_stop && options_.should_stop()) {
    recorder_->SetEnd(std::min(now, recorder_->end()));
    options_.timeout = std::min(options_.timeout, kStopTimeout);
  }
  for (LoadConnection& connection : connections_) {
    connection.Tick(now);
  }
  for (LoadClient& client : clients_) {
    if (client.busy()) {
      CheckTimeouts(client, now);
    }
  }
  SendAllQueued(now);
  peak_response_time_ -= peak_response_time_ / kPeakDecayTicks;
  if (now >= next_progress_) {
    ReportProgress(now);
  }
}

void LoadGenerator::CheckTimeouts(LoadClient& client, Micros now) {
  if (now - client.started_at() >= options_.timeout) {
    FinishOperation(client, client.TimeoutCode(), now);
    return;
  }
  if (client.backing_off) {
    if (now >= client.retry_at) {
      Transmit(client, now);
    }
    return;
  }
  LoadConnection& connection = connections_[client.connection];
  if (client.queued ? connection.is_alive() : !IsReplyOverdue(client, now)) {
    return;
  }
  connection.OnTimeout();
  LeaveConnection(client);
  client.connection = (client.connection + 1) % connections_.size();
  Transmit(client, now);
}

void LoadGenerator::Wait(Micros now) {
  Micros until = next_tick_;
  if (options_.rate > 0 && !idle_.empty() && !IsOver(now)) {
    until = std::min(until, DueTime(started_));
  }
  if (until > now) {
    environment_.wait(transports_, until);
  }
}

void LoadGenerator::ReportProgress(Micros now) {
  if (on_progress_) {
    const Micros elapsed = now - start_;
    const double seconds = static_cast<double>(elapsed - last_progress_.elapsed) / 1e6;
    const std::uint64_t before = last_progress_.operations;
    last_progress_ = {elapsed,
                      options_.op == LoadOp::kFill ? 0 : options_.warmup + options_.duration,
                      recorder_->successes(), recorder_->failures(), 0};
    last_progress_.rate = static_cast<double>(last_progress_.operations - before) / seconds;
    on_progress_(last_progress_);
  }
  next_progress_ = now + kProgressInterval;
}

// --- transmissions

void LoadGenerator::Transmit(LoadClient& client, Micros now) {
  const std::optional<std::size_t> usable = FindReadyConnection(client.connection);
  if (!usable) {
    ConnectToMembers();
    BackOff(client, now);
    return;
  }
  if (client.connection != *usable) {
    LeaveConnection(client);
    client.connection = *usable;
  }
  LoadConnection& connection = connections_[*usable];
  client.backing_off = false;
  if (!client.in_flight && connection.in_flight >= kMaxInFlightPerConnection) {
    client.queued = true;
    connection.queue.push_back(client.index());
    return;
  }
  if (!client.in_flight) {
    client.in_flight = true;
    ++connection.in_flight;
  }
  if (client.transmitted()) {
    recorder_->RecordRetry(now);
  }
  if (client.Transmit(connection.transport(), view_.decided, now)) {
    client.sent_at = now;
  } else {
    BackOff(client, now);
  }
}

void LoadGenerator::LeaveConnection(LoadClient& client) {
  connections_[client.connection].in_flight -= client.in_flight ? 1 : 0;
  client.in_flight = false;
  client.queued = false;
}

void LoadGenerator::SendQueued(std::size_t connection, Micros now) {
  while (connections_[connection].in_flight < kMaxInFlightPerConnection &&
         !connections_[connection].queue.empty()) {
    LoadClient& client = clients_[connections_[connection].queue.front()];
    connections_[connection].queue.pop_front();
    if (!client.queued || client.connection != connection) {
      continue;
    }
    client.queued = false;
    if (IsTooLateToSend(client, now)) {
      FinishOperation(client, client.TimeoutCode(), now);
    } else {
      Transmit(client, now);
    }
  }
}

void LoadGenerator::SendAllQueued(Micros now) {
  for (std::size_t i = 0; i < connections_.size(); ++i) {
    SendQueued(i, now);
  }
}

bool LoadGenerator::IsTooLateToSend(const LoadClient& client, Micros now) const {
  const Micros left = options_.timeout - std::min(options_.timeout, now - client.started_at());
  return !client.transmitted() && left < std::min(2 * peak_response_time_, options_.timeout / 2);
}

/// Waits longer for a node that replies to other clients: it is busy, and retries make that worse.
bool LoadGenerator::IsReplyOverdue(const LoadClient& client, Micros now) const {
  const LoadConnection& connection = connections_[client.connection];
  const bool is_responsive = now - connection.last_reply_at() < options_.try_timeout;
  const Micros busy_timeout = 2 * std::max(peak_response_time_, options_.try_timeout);
  const Micros since = std::max(client.sent_at, connection.progress_at());
  return !connection.is_alive() ||
         now >= since + (is_responsive ? busy_timeout : options_.try_timeout);
}

void LoadGenerator::RecordResponseTime(const LoadClient& client, Micros now) {
  peak_response_time_ = std::max(peak_response_time_, now - std::min(now, client.sent_at));
}

void LoadGenerator::BackOff(LoadClient& client, Micros now) {
  LeaveConnection(client);
  client.backoff = client::NextBackoff(client.backoff);
  client.backing_off = true;
  client.retry_at = now + client.backoff;
  next_tick_ = std::min(next_tick_, client.retry_at);
}

void LoadGenerator::Retry(LoadClient& client, Micros now) {
  const NodeId last_node = connections_[client.connection].node();
  if (client.leader_hint() != 0 && client.leader_hint() != last_node && !client.followed_hint) {
    if (const std::optional<std::size_t> leader = ConnectionTo(client.leader_hint())) {
      LeaveConnection(client);
      client.connection = *leader;
      client.followed_hint = true;
      Transmit(client, now);
      return;
    }
  }
  client.followed_hint = false;
  LeaveConnection(client);
  client.connection = (client.connection + 1) % connections_.size();
  BackOff(client, now);
}

}  // namespace cairn::load
