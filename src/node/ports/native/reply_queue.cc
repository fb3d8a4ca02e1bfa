#include "node/ports/native/reply_queue.h"

#include <algorithm>
#include <utility>

#include "net/codec/sender.h"

namespace cairn::ports {
namespace {

// After a burst, only this many connections keep their buffers.
constexpr std::size_t kKeptConnections = 256;
// A value of this size ends its frame, because copying it would cost more than another frame.
constexpr std::size_t kFrameEndingValueBytes = std::size_t{64} << 10;

}  // namespace

ReplyQueue::ReplyQueue(net::ClientHeader header, net::Listener* listener, net::WarnLimiter* limiter)
    : header_(std::move(header)), listener_(listener), limiter_(limiter) {}

void ReplyQueue::Add(const ReturnAddress& to, const api::ReplyBody& body) {
  Connection& connection = FindOrAddConnection(to);
  if (!connection.batch.Fits(body)) {
    Send(connection);
  }
  const auto* const answer = std::get_if<api::Answer>(&body);
  if (answer != nullptr && answer->value.size() >= kFrameEndingValueBytes) {
    Send(connection, to.call_id, answer);
  } else if (const Status status = connection.batch.Add(to.call_id, body); !status.ok()) {
    ++unsent_;
    limiter_->Warn("to a client: " + status.message());
  }
}

ReplyQueue::Connection& ReplyQueue::FindOrAddConnection(const ReturnAddress& to) {
  const auto [entry, added] = index_by_connection_.try_emplace(to.connection, num_active_);
  if (!added) {
    return connections_[entry->second];
  }
  if (num_active_ == connections_.size()) {
    connections_.push_back({.batch = net::ReplyBatch(header_)});
  }
  Connection& connection = connections_[num_active_++];
  connection.id = to.connection;
  connection.delimited = to.delimited;
  return connection;
}

void ReplyQueue::SetFormed(const Hash& block_1) {
  Flush();
  header_.cluster.formed = block_1;
  connections_.clear();  // Their batches have the old header.
}

void ReplyQueue::SetMembersAt(Slot slot) {
  Flush();
  header_.members_at = slot;
  connections_.clear();
}

void ReplyQueue::Flush() {
  for (std::size_t i = 0; i < num_active_; ++i) {
    Send(connections_[i]);
  }
  num_active_ = 0;
  index_by_connection_.clear();
  if (connections_.size() > kKeptConnections) {
    connections_.erase(connections_.begin() + kKeptConnections, connections_.end());
  }
}

void ReplyQueue::Send(Connection& connection, std::uint64_t call_id, const api::Answer* last) {
  const std::size_t replies = connection.batch.size() + (last == nullptr ? 0 : 1);
  if (replies == 0) {
    return;
  }
  net::ZmtpFrame frame;
  const auto allocate = [&frame](std::size_t bytes) { return frame.Allocate(bytes); };
  const Status status = last == nullptr ? connection.batch.Write(allocate)
                                        : connection.batch.WriteWith(call_id, *last, allocate);
  if (!status.ok()) {
    limiter_->Warn("to a client: " + status.message());
    connection.batch = net::ReplyBatch(header_);
  }
  if (!status.ok() || !listener_->Send(connection.id, std::move(frame), connection.delimited)) {
    unsent_ += replies;
  }
}

}  // namespace cairn::ports
