#pragma once
// The client port, to which anybody may connect with ZeroMQ's protocol. It keeps the connections, the
// data that they send, and the data that is still to be sent to them. The bytes are bounded for each
// connection and for all of them together. One thread owns it; no call blocks.
//
// It is no ROUTER socket of libzmq, as the peer port is, because clients are not trusted as nodes are. A
// ROUTER can't bound a message of many frames, stop reading from one connection, or take
// clients with and without keys at the same time.
//
// Connections take turns: after each message another connection with a message is served. A
// connection is not read from if it is paused, or if there is no memory for its frame; then the
// kernel makes the other side wait. When memory is short, a connection that holds much of it and
// makes slow progress is closed, so that others can go on.
//
// With an admission, a connection must prove a known key before its first message. That costs
// processor time, so only a bounded number of introductions goes on in one turn. Strangers are closed
// before all others when connections run out.
//
// Files: listener.cc (incoming data), listener_accept.cc (new connections),
// listener_send.cc (outgoing data).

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
#include "net/wire/strangers.h"
#include "net/zmtp/zmtp.h"

namespace cairn::net {

class Listener {
 public:
  /// Identifies a connection and is never reused; 0: none.
  using Id = std::uint64_t;
  struct Bounds {
    std::size_t max_frame_bytes = 0;  ///< A connection that sends a larger frame is closed.
    /// Bytes of memory for incoming data of all connections. A frame that does not fit into the
    /// rest of it waits.
    std::size_t most_held = 0;
    /// Bytes that are queued for all connections. Memory counts as short from half of it on. The
    /// caller decides whether to send more.
    std::size_t most_unsent = 0;
    /// When a further connection comes, the one that has been silent for longest is closed.
    std::size_t most_connections = 0;
  };

  /// Starts to listen. Other, with the address and what to do, if that fails. `setting` names what
  /// to change in the cluster file ("client_port").
  static Result<std::unique_ptr<Listener>> Open(const Bounds& bounds, const std::string& host,
                                                std::uint16_t port, const std::string& setting);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// From now on admits only these; closes the connections of all others. Null: admits everybody.
  void SetAdmission(std::shared_ptr<const Admission> admission);
  /// Looks up the local user of each later connection that may come without a key. See access().
  void CheckUsers() { checks_users_ = true; }

  /// Closes a connection and drops what is queued for it. No effect if it is closed.
  void Close(Id id);
  void CloseAllExcept(std::span<const Id> spared);

  /// Readable while Look has something to do.
  [[nodiscard]] int descriptor() const { return epoll_; }
  /// Handles the events of all connections, and continues to send queued data.
  void Look();
  /// Closes connections that make no progress. The owner must call it regularly.
  void Tend();
  /// Continues to send what is queued, and sends a sign of life over every other connection, at a bounded
  /// rate. Another thread may call it while the owner is held up and calls nothing.
  void StayAlive();

  /// Whether Receive may find something without a Look.
  [[nodiscard]] bool MayReceive() const {
    return !ready_.empty() || !sending_.empty() || !introductions_.empty();
  }
  enum class Next : std::uint8_t {
    kNone,     ///< There is no message.
    kMessage,  ///< from(), body() … describe it until the next Receive, Look or Tend.
    kRefused,  ///< A message had the wrong number of frames, and was dropped.
    kDenied,   ///< Somebody was not admitted: remote(), and key() if he has one.
  };
  [[nodiscard]] Next Receive();
  [[nodiscard]] Id from() const { return current_->id; }
  [[nodiscard]] std::string_view body() const { return current_->in.body(); }
  [[nodiscard]] bool delimited() const { return current_->in.delimited(); }
  /// The key that the sender has proved; nothing if the connection is not encrypted.
  [[nodiscard]] const std::optional<keys::PublicKey>& key() const { return current_->in.key(); }
  /// The result of CheckLocalUser if the sender has no key, and otherwise ok. The caller refuses the message.
  [[nodiscard]] Status access() const { return key() ? Status::Ok() : current_->local_user; }
  /// The address that the message came from, for people: an IP address.
  [[nodiscard]] const std::string& remote() const { return current_->remote; }

  /// Sends at once what the kernel accepts, and the rest later. False if the connection is closed.
  bool Send(Id to, ZmtpFrame frame, bool delimited);
  /// Bytes that are queued for the connection; 0 if it is closed.
  [[nodiscard]] std::size_t unsent(Id to) const;
  [[nodiscard]] std::size_t unsent() const { return unsent_; }
  /// Stops reading from the connection until it is no longer paused.
  void Pause(Id id, bool paused);
  /// Connections that were closed, or whose queue became empty, since the last call.
  [[nodiscard]] std::vector<Id> TakeNews() { return std::exchange(news_, {}); }
  [[nodiscard]] bool Has(Id id) const { return connections_.contains(id); }
  [[nodiscard]] Traffic traffic() const { return {received_, sent_, connections_.size()}; }

 private:
  using Time = std::chrono::steady_clock::duration;  // by clock_
  /// Progress of one direction: when its current stretch of kStride bytes began, and how many of
  /// them have moved.
  struct Progress {
    Time since{};
    std::size_t bytes = 0;
    void Begin(Time now) { *this = {now, 0}; }
    void Moved(std::size_t count, Time now);
  };
  struct Frame {
    ZmtpFrame memory;
    std::string_view rest;
  };
  struct Connection {
    Connection(Id name, int descriptor, std::string address, ZmtpReader reader, Time now)
        : id(name), fd(descriptor), remote(std::move(address)), in(std::move(reader)), heard(now) {}
    Id id;
    int fd;
    std::string remote;
    ZmtpReader in;
    Status local_user;
    Time heard;  // when it connected, or last sent something
    Progress coming;
    Time confirmed{};       // when the incoming frame began, or its progress was last confirmed
    bool readable = false;  // the kernel may have data
    bool ends = false;      // the other side has closed it, after the data that the kernel has
    bool queued = false;    // in ready_
    bool paused = false;
    bool starved = false;  // in starved_
    bool doomed = false;   // in doomed_
    std::deque<Frame> out;
    std::size_t unsent = 0;
    Progress going;
    bool blocked = false;  // the kernel accepts no more data
    bool late = false;     // the kernel did not accept all of `out`
  };

  Listener(const Bounds& bounds, int socket, int epoll);
  static bool WatchSocket(int epoll, int fd, std::uint32_t events, Id id);
  void Accept();
  void Admit(int fd, std::string remote);
  void Enqueue(Connection& connection);
  void EnqueueIfMore(Connection& connection);
  void Release(Connection& connection);
  bool Read(Connection& connection);
  [[nodiscard]] bool IsAdmitted(Connection& connection) const;
  /// False if the next connection must wait: there are too many strangers, and all of them are new.
  bool MakeRoom();
  void SendOn();
  void SendSome(Connection& connection);
  void SendNow(Connection& connection, std::string_view bytes);
  void Doom(Connection& connection);
  void Bury();
  void CloseStalled();
  void SetAccepting(bool accepting);
  void FeedStarved();

  const Bounds bounds_;
  int socket_;
  int epoll_;
  bool accepting_ = true;
  bool checks_users_ = false;
  std::unordered_map<Id, std::unique_ptr<Connection>> connections_;
  Id last_id_ = 0;
  Connection* current_ = nullptr;
  std::shared_ptr<const Admission> admission_;
  Strangers strangers_;
  std::size_t answers_ = 0;        // to introductions, in this turn
  std::vector<Id> introductions_;  // wait for the next turn
  std::deque<Id> ready_;
  std::deque<Id> starved_;
  std::deque<Id> sending_;  // have more to send than one Look may send
  std::vector<Id> doomed_;
  std::vector<Id> news_;
  std::size_t held_ = 0;
  std::size_t unsent_ = 0;
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;
  // Stands still while the owner is held up, so that the owner's delays don't count against others.
  Time clock_{};
  std::chrono::steady_clock::time_point last_look_;
  Time last_tend_{};
  std::chrono::steady_clock::time_point last_ping_;
};

}  // namespace cairn::net
