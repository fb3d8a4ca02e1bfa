#pragma once
// The ZeroMQ sockets of the links between nodes: their context, and one descriptor on which the event
// loop waits for all of them. A receive that finds nothing costs system calls, so a socket is asked
// only if its own descriptor (ZMQ_FD) has signalled, or if a send may have consumed that signal.

#include <cstdint>
#include <memory>
#include <optional>
#include <zmq.hpp>

#include "base/common/status.h"
#include "net/wire/zmq_io.h"

namespace cairn::net {

class SocketSet {
 public:
  /// Other if the system has no room for ZeroMQ's descriptors.
  static Result<std::unique_ptr<SocketSet>> Open();
  ~SocketSet();
  SocketSet(const SocketSet&) = delete;
  SocketSet& operator=(const SocketSet&) = delete;

  /// Readable while a socket signals.
  [[nodiscard]] int descriptor() const { return epoll_; }
  /// Marks the sockets that signal.
  void Look() const;
  [[nodiscard]] zmq::context_t& context() { return context_; }

 private:
  SocketSet();

  zmq::context_t context_;
  int epoll_;
};

/// A socket of a set, which must outlive it. No call blocks.
class PolledSocket {
 public:
  /// Throws zmq::error_t, as cppzmq's constructors do.
  PolledSocket(SocketSet* set, zmq::socket_t socket);
  ~PolledSocket();
  PolledSocket(const PolledSocket&) = delete;
  PolledSocket& operator=(const PolledSocket&) = delete;

  [[nodiscard]] zmq::socket_t& get() { return socket_; }
  /// Whether the socket has signalled since Receive last found nothing.
  [[nodiscard]] bool signalled() const { return signalled_; }
  /// The same, or a send may have consumed the signal.
  [[nodiscard]] bool MayReceive() const { return signalled_ || sent_; }
  /// False if there is no frame.
  [[nodiscard]] bool Receive(zmq::message_t& frame);
  /// As TrySend.
  [[nodiscard]] bool Send(zmq::message_t& frame, bool more = false);

 private:
  friend class SocketSet;
  friend class MonitoredSocket;

  SocketSet* set_;
  zmq::socket_t socket_;
  bool signalled_ = true;
  bool sent_ = false;
};

/// A socket for TCP that reports what happens to its connections.
class MonitoredSocket : public PolledSocket {
 public:
  /// `events`: a sum of ZMQ_EVENT_…. Throws zmq::error_t.
  MonitoredSocket(SocketSet* set, zmq::socket_type type, int events);
  ~MonitoredSocket();

  [[nodiscard]] bool MayHaveEvent() const { return events_.MayReceive(); }
  [[nodiscard]] std::optional<ConnectionEvent> NextEvent();
  /// Makes NextEvent also find the events that have come since the set's last Look.
  void ExpectEvents() { events_.signalled_ = true; }

 private:
  PolledSocket events_;
};

}  // namespace cairn::net
