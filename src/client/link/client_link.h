#pragma once
// A client's connection to one node's client port, over one ZeroMQ DEALER socket.
// One thread owns it. Every send is lossy: the caller has timeouts and retries.
//
// Calls made since the last send leave together in one frame, because each frame has a fixed cost.
// They leave when the caller looks for replies and there are none to read. So a single call leaves
// as soon as the caller waits for its reply, and the calls that many replies cause leave as one
// frame.

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "net/wire/zmq_io.h"

namespace cairn::client {

/// ZeroMQ's background threads, which many links can share.
class ClientContext {
 public:
  static Result<std::shared_ptr<ClientContext>> Open();
  ~ClientContext();
  ClientContext(const ClientContext&) = delete;
  ClientContext& operator=(const ClientContext&) = delete;

 private:
  friend class ClientLink;
  struct Impl;
  explicit ClientContext(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// Sends calls to one node, and receives its replies.
class ClientLink {
 public:
  /// Starts to look the host up and to connect to it in the background, and retries until it
  /// succeeds. `cluster` is the hash of the genesis block; a node that has neither that nor the
  /// name answers with an Answer that names both clusters. Without a context the link creates its
  /// own. Without `keys` the link is not encrypted. With `owners`, it exchanges frames only with
  /// a port that passes net::CheckLocalUser for these paths.
  static Result<std::unique_ptr<ClientLink>> Open(
      const std::string& host, std::uint16_t port, const Hash& cluster,
      const std::string& cluster_name, std::shared_ptr<ClientContext> context = nullptr,
      const std::optional<net::DialKeys>& keys = std::nullopt,
      std::optional<std::vector<std::string>> owners = std::nullopt);
  ~ClientLink();
  ClientLink(const ClientLink&) = delete;
  ClientLink& operator=(const ClientLink&) = delete;

  /// Queues the call until the next Flush. Unavailable if the queue is full: surely not sent. Usage
  /// if the call is larger than a message may be.
  Status Send(std::uint64_t id, const api::CallBody& body);
  Status Send(const api::ClientCall& call) { return Send(call.id, call.body); }
  /// Makes later calls name the cluster by the hash of its block 1. Unlike the genesis block, that
  /// block differs between two clusters that were formed from the same file.
  void MeantFor(const Hash& formed);
  /// Sends the queued calls if the connection is up and trusted. Receive (once there is nothing to read),
  /// WaitForAny and Connected do the same.
  void Flush();
  /// The number of queued calls. If the link is closed now, they were surely not sent.
  [[nodiscard]] std::size_t unsent() const;
  /// Returns the next reply and waits at most `timeout_ms` for it; nothing if none came. For a
  /// frame or reply that can't be accepted, such as one of another version, returns an Answer with id 0 that
  /// says so. If the node and this client do not accept each other's keys or users, all queued calls are dropped,
  /// and each of them gets an Answer with the reason.
  std::optional<api::ClientReply> Receive(int timeout_ms);
  /// True if the last reply of Receive is the answer to a dropped call, which was surely not sent.
  [[nodiscard]] bool WasDropped() const;
  /// True while a connection to a ZeroMQ peer is up. Does not wait.
  [[nodiscard]] bool Connected();
  /// As net::ConnectionWatch::ProgressAt.
  [[nodiscard]] std::optional<Micros> ProgressAt();
  /// True while the first look-up of the host's name is running.
  [[nodiscard]] bool IsResolving() const;
  /// Returns the host's name with its addresses, or an empty string if the host is an address.
  [[nodiscard]] std::string DescribeName() const;
  /// Whether a process listens at the node's port, even if it does not answer. May take 200 ms.
  [[nodiscard]] bool IsListening() const;

  /// Waits until a reply may have come on one of the links, at most for `longest`; it may end
  /// early. If it saw that a link has no reply, the next Receive(0) of that link does not check
  /// again. A readable descriptor `wakeup` ends the wait too.
  static void WaitForAny(const std::vector<ClientLink*>& links, std::chrono::microseconds longest,
                         int wakeup = -1);

 private:
  struct Impl;
  explicit ClientLink(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::client
