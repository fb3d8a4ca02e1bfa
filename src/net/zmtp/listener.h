#pragma once
// The client port, which accepts ZeroMQ's protocol (ZMTP) from anybody. It owns the connections and
// their input and output buffers, and bounds that memory per connection and in total. One thread
// owns a Listener; no call blocks.
//
// Unlike the peer port, it does not use libzmq's ROUTER, because clients are less trusted than
// nodes. A ROUTER can't bound a multipart message, stop reading from one connection, or accept
// clients with and without keys at the same time.
//
// Connections are served round-robin, one message each. A connection is not read while it is paused
// or there is no memory for its frame, so TCP slows its sender down. Under memory pressure, a
// connection that holds much memory and makes slow progress is closed, so that others can continue.
//
// With an Admission, a connection must prove a known key before its first message. That costs CPU
// time, so the handshake steps per turn are limited. At the connection limit, unauthenticated
// connections are closed first.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/common/status.h"
#include "net/wire/port.h"
#include "net/wire/unauthenticated_set.h"
#include "net/zmtp/zmtp.h"

namespace cairn::net {

class Listener {
 public:
  /// Identifies a connection. Ids are never reused; 0 means none.
  using Id = std::uint64_t;
  struct Limits {
    std::size_t max_frame_bytes = 0;  ///< A connection that sends a larger frame is closed.
    /// The memory for the input of all connections. A frame that does not fit waits.
    std::size_t max_input_bytes = 0;
    /// The queued output of all connections. Memory pressure begins at half of this. Send does not
    /// enforce the limit; the caller decides whether to send more.
    std::size_t max_unsent_bytes = 0;
    /// At this limit, a new connection evicts an unauthenticated one, or else the longest idle.
    std::size_t max_connections = 0;
  };

  /// Starts listening. Returns kOther, with the address and advice, on failure. `setting` is the
  /// port's name in the cluster file, such as "client_port", for the error message.
  static Result<std::unique_ptr<Listener>> Open(const Limits& limits, const std::string& host,
                                                std::uint16_t port, const std::string& setting);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// Replaces the admission; null admits everybody. Closes the connections that no longer qualify,
  /// and those that are still in their handshake.
  void SetAdmission(std::shared_ptr<const Admission> admission);
  /// Looks up the local user of each future connection that may have no key. See access().
  void CheckUsers() { checks_users_ = true; }

  /// Closes a connection and drops its queued output. No effect if it is already closed.
  void Close(Id id);
  void CloseAllExcept(std::span<const Id> spared);

  /// Returns a descriptor that is readable while Poll has work.
  [[nodiscard]] int descriptor() const { return epoll_; }
  /// Handles the events of all connections, and continues to send queued data.
  void Poll();
  /// Resumes deferred handshakes and sends, and closes stalled connections. Call it once per turn.
  void Tick();
  /// Continues to send queued data, and pings the connections that have none, at a bounded rate.
  /// Another thread may call this while the owner is stalled and calls no method.
  void StayAlive();

  /// Returns whether there may be work even without another Poll.
  [[nodiscard]] bool MayReceive() const {
    return !ready_.empty() || !sending_.empty() || !deferred_handshakes_.empty();
  }
  enum class ReceiveResult : std::uint8_t {
    kNone,       ///< There is no message.
    kMessage,    ///< The accessors below describe it until the next Receive, Poll or Tick.
    kMalformed,  ///< A message had the wrong number of frames, and was dropped.
    kDenied,     ///< A client was not admitted; see remote() and key().
  };
  [[nodiscard]] ReceiveResult Receive();
  [[nodiscard]] Id from() const { return current_->id; }
  [[nodiscard]] std::string_view body() const { return current_->input.body(); }
  [[nodiscard]] bool delimited() const { return current_->input.delimited(); }  ///< See zmtp.h.
  /// Returns the key that the sender has proved, or nullopt if the connection is not encrypted.
  [[nodiscard]] const std::optional<keys::PublicKey>& key() const { return current_->input.key(); }
  /// Returns CheckLocalUser's result if the sender has no key, or else ok. The caller enforces it.
  [[nodiscard]] Status access() const { return key() ? Status::Ok() : current_->local_user; }
  /// Returns the sender's IP address, for log messages.
  [[nodiscard]] const std::string& remote() const { return current_->remote; }
  [[nodiscard]] int sender_fd() const { return current_->fd; }

  /// Sends what the kernel accepts and queues the rest. Returns false if the connection is closed.
  bool Send(Id to, ZmtpFrame frame, bool delimited);
  /// Returns the bytes that are queued for the connection, or 0 if it is closed.
  [[nodiscard]] std::size_t unsent(Id to) const;
  [[nodiscard]] std::size_t unsent() const { return unsent_; }
  /// Stops or resumes reading from the connection.
  void Pause(Id id, bool paused);
  /// Returns the connections that have closed, or whose backlog has drained, since the last call.
  [[nodiscard]] std::vector<Id> TakeChangedConnections() { return std::exchange(changed_, {}); }
  [[nodiscard]] bool Has(Id id) const { return connections_.contains(id); }
  [[nodiscard]] Traffic traffic() const { return {received_, sent_, connections_.size()}; }

 private:
  using Time = std::chrono::steady_clock::duration;  // by clock_
  /// The progress of one direction: when the current step of kProgressStepBytes began, and how many
  /// of its bytes have been transferred.
  struct Progress {
    Time since{};
    std::size_t bytes = 0;
    void Reset(Time now) { *this = {now, 0}; }
    void Add(std::size_t count, Time now);
  };
  struct Frame {
    ZmtpFrame memory;
    std::string_view rest;
  };
  struct Connection {
    Connection(Id name, int descriptor, std::string address, ZmtpReader reader, Time now)
        : id(name),
          fd(descriptor),
          remote(std::move(address)),
          input(std::move(reader)),
          last_active(now) {}
    Id id;
    int fd;
    std::string remote;
    ZmtpReader input;
    Status local_user;
    Time last_active;  // the accept, or the last handshake step or message
    Progress read_progress;
    Time confirmed_at{};       // start of the incoming frame, or its last confirmation
    bool readable = false;     // the kernel may have data
    bool peer_closed = false;  // input may remain in the kernel
    bool queued = false;       // in ready_
    bool paused = false;
    bool starved = false;  // in starved_
    bool closing = false;  // in closing_
    std::deque<Frame> output;
    std::size_t unsent = 0;
    Progress write_progress;
    bool blocked = false;      // the kernel accepts no more data
    bool was_blocked = false;  // at any time since `output` was last empty
  };

  Listener(const Limits& limits, int socket, int epoll);
  static bool AddToEpoll(int epoll, int fd, std::uint32_t events, Id id);
  void Accept();
  void Admit(int fd, std::string remote);
  void Enqueue(Connection& connection);
  void EnqueueIfMore(Connection& connection);
  void ReleaseBuffer(Connection& connection);
  bool Read(Connection& connection);
  [[nodiscard]] bool IsAdmitted(Connection& connection) const;
  /// Returns false if there are too many unauthenticated connections, but the next to evict is new.
  bool EvictIfFull();
  void ResumeSending();
  void SendQueued(Connection& connection);
  void SendControl(Connection& connection, std::string_view bytes);
  void ScheduleClose(Connection& connection);
  void CloseScheduled();
  void CloseStalled();
  void SetAccepting(bool accepting);
  void ResumeStarved();

  const Limits limits_;
  int socket_;
  int epoll_;
  bool accepting_ = true;
  bool checks_users_ = false;
  std::unordered_map<Id, std::unique_ptr<Connection>> connections_;
  Id last_id_ = 0;
  Connection* current_ = nullptr;
  std::shared_ptr<const Admission> admission_;
  UnauthenticatedSet unauthenticated_;
  std::size_t handshake_replies_ = 0;    // in this turn
  std::vector<Id> deferred_handshakes_;  // until the next turn
  std::deque<Id> ready_;
  std::deque<Id> starved_;
  std::deque<Id> sending_;  // writable again, with queued output
  std::vector<Id> closing_;
  std::vector<Id> changed_;
  std::size_t input_bytes_ = 0;
  std::size_t unsent_ = 0;
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;
  // Stops while the owner is stalled, so that local delays don't count against the clients.
  Time clock_{};
  std::chrono::steady_clock::time_point last_tick_;
  Time last_sweep_{};
  std::chrono::steady_clock::time_point last_ping_;
};

}  // namespace cairn::net
