#pragma once
// NativePort serves cairn's own protocol (docs/internals/protocol.md) over ZeroMQ. It splits frames
// into single calls. The replies to one connection between two calls of Flush share a frame.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/common/status.h"
#include "net/codec/client_codec.h"
#include "net/codec/sender.h"
#include "net/wire/warn_limiter.h"
#include "net/zmtp/listener.h"
#include "node/ports/client_port.h"
#include "node/ports/native/reply_queue.h"

namespace cairn::ports {

struct NativePortOptions {
  NodeId self = 0;
  Hash cluster;  ///< Hash of the genesis block.
  std::string cluster_name;
  std::string host;  ///< The address to which the port is bound.
  std::uint16_t client_port = 0;
  /// Writes a line to the log. The port limits the rate of calls.
  std::function<void(const std::string&)> warn;
  /// This node's key; empty if the cluster has no keys.
  std::optional<keys::LinkKeys> key = std::nullopt;
  std::size_t max_connections = 10'000;
  /// Serves a client without a key only if it runs as the node's user or as root.
  bool checks_users = false;
};

class NativePort final : public ClientPort {
 public:
  /// Starts to listen. Returns the errors of net::Listener::Open.
  static Result<std::unique_ptr<NativePort>> Open(NativePortOptions options);

  [[nodiscard]] int descriptor() const override { return listener_->descriptor(); }
  [[nodiscard]] bool MayReceive() override {
    return decoder_.left() > 0 || listener_->MayReceive();
  }
  void Poll() override;
  void Tick() override;
  void StayAlive() override { listener_->StayAlive(); }
  void Flush() override { replies_.Flush(); }

  std::optional<InboundCall> Next() override;
  void Reply(const ReturnAddress& to, const api::ReplyBody& body) override;
  void SetCallers(const access::CallerTablePtr& callers) override;
  void SetFormed(const Hash& block_1) override;
  void SetFacts(const NodeFacts& facts) override;
  void CutClients(std::span<const std::uint64_t> spared) override {
    listener_->CloseAllExcept(spared);
  }
  [[nodiscard]] bool CanReply(const ReturnAddress& to) const override;
  void ReserveReply(ReturnAddress* to, std::size_t bytes) override;
  void Defer(InboundCall call) override;
  void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  [[nodiscard]] bool CanServeDeferred() const override { return !ready_.empty(); }
  /// A client's ZeroMQ discards the unread replies of a closed connection.
  [[nodiscard]] bool MayLoseReply(const ReturnAddress& to) const override {
    return listener_->Has(to.connection);
  }
  [[nodiscard]] bool IsDraining() const override {
    return facts_.leaving && listener_->unsent() > 0;
  }
  [[nodiscard]] net::Traffic traffic() const override { return listener_->traffic(); }
  [[nodiscard]] std::uint64_t dropped() const override { return dropped_; }
  [[nodiscard]] std::uint64_t unsent() const override { return replies_.unsent() + lost_; }

 private:
  /// The resources that one connection uses.
  struct ConnectionState {
    std::size_t calls = 0;
    std::size_t bytes = 0;           // The total size of the open calls.
    std::size_t reserved_bytes = 0;  // For replies.
    std::deque<InboundCall> deferred{};
    bool is_scheduled = false;
  };
  NativePort(std::unique_ptr<net::Listener> listener, NativePortOptions options);
  void RecordDrop(const std::string& reason);
  void OpenFrame();
  std::optional<InboundCall> DecodeCall();
  [[nodiscard]] ReturnAddress AddressOf(std::uint64_t call_id) const;
  void Reject(std::uint64_t call_id, const Status& error, NodeId leader = 0);
  [[nodiscard]] bool IsOverLimit(std::uint64_t connection, const ConnectionState& state) const;
  void UpdateFlowControl(std::uint64_t connection);
  void HandleChangedConnections();
  void OnClosed(std::uint64_t connection);
  void ReleaseCall(const ReturnAddress& to);
  /// Returns the bytes of replies that the client has not read yet, including reserved bytes.
  [[nodiscard]] std::size_t UnreadBytes(std::uint64_t connection,
                                        const ConnectionState& state) const;
  [[nodiscard]] std::size_t UnreadBytes() const { return listener_->unsent() + reserved_bytes_; }
  void ScheduleDeferred(std::uint64_t connection, ConnectionState& state);

  std::unique_ptr<net::Listener> listener_;
  std::optional<keys::LinkKeys> key_;
  access::CallerTablePtr callers_;
  NodeFacts facts_;
  net::Membership membership_;
  net::WarnLimiter warn_limiter_;
  ReplyQueue replies_;
  net::CallDecoder decoder_;
  // The next four describe the frame that is being decoded.
  ReturnAddress frame_address_;
  bool is_cluster_unconfirmed_ = false;
  std::string remote_;
  CallerPtr caller_;
  std::unordered_map<std::uint64_t, ConnectionState> connections_;
  std::deque<std::uint64_t> ready_;     // Connections whose deferred calls can be served.
  std::vector<std::uint64_t> blocked_;  // Connections that wait for the port's total to fall.
  std::uint64_t rejected_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t lost_ = 0;
  std::size_t reserved_bytes_ = 0;  // For the replies to all connections.
  std::size_t open_bytes_ = 0;      // The total size of all unanswered calls.
};

}  // namespace cairn::ports
