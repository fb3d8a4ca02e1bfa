#pragma once
// The ZeroMQ sockets of the links between nodes: their context, and one descriptor on which the
// event loop waits for all of them. An empty receive costs system calls, so a socket is read only
// if its own descriptor (ZMQ_FD) has signalled, or if a send may have consumed that signal.

#include <cstdint>
#include <memory>
#include <optional>
#include <zmq.hpp>

#include "base/common/status.h"
#include "net/wire/zmq_io.h"

namespace cairn::net {

class SocketSet {
 public:
  /// Returns kOther if the system can't provide ZeroMQ's descriptors.
  static Result<std::unique_ptr<SocketSet>> Open();
  ~SocketSet();
  SocketSet(const SocketSet&) = delete;
  SocketSet& operator=(const SocketSet&) = delete;

  /// Returns a descriptor that is readable while any socket is signalling.
  [[nodiscard]] int descriptor() const { return epoll_; }
  /// Marks the sockets that are signalling. Does not block.
  void Poll() const;
  [[nodiscard]] zmq::context_t& context() { return context_; }

 private:
  SocketSet();

  zmq::context_t context_;
  int epoll_;
};

/// A socket that is registered with a SocketSet, which must outlive it. No call blocks.
class PolledSocket {
 public:
  /// Throws zmq::error_t, as cppzmq's constructors do.
  PolledSocket(SocketSet* set, zmq::socket_t socket);
  ~PolledSocket();
  PolledSocket(const PolledSocket&) = delete;
  PolledSocket& operator=(const PolledSocket&) = delete;

  [[nodiscard]] zmq::socket_t& get() { return socket_; }
  /// Returns whether the socket has signalled since Receive last found nothing.
  [[nodiscard]] bool signalled() const { return signalled_; }
  /// Returns whether the socket has signalled, or a send may have consumed the signal.
  [[nodiscard]] bool MayReceive() const { return signalled_ || sent_; }
  /// Returns false if there is no frame.
  [[nodiscard]] bool Receive(zmq::message_t& frame);
  /// Returns false if the connection is down or its queue is full.
  [[nodiscard]] bool Send(zmq::message_t& frame, bool more = false);

 private:
  friend class SocketSet;
  friend class MonitoredSocket;

  SocketSet* set_;
  zmq::socket_t socket_;
  bool signalled_ = true;
  bool sent_ = false;
};

/// A TCP socket that also reports its connection events.
class MonitoredSocket : public PolledSocket {
 public:
  /// `events` is a mask of ZMQ_EVENT_* flags. Throws zmq::error_t.
  MonitoredSocket(SocketSet* set, zmq::socket_type type, int events);
  ~MonitoredSocket();

  [[nodiscard]] bool MayHaveEvent() const { return events_.MayReceive(); }
  [[nodiscard]] std::optional<ConnectionEvent> NextEvent();
  /// Makes NextEvent also find the events that have arrived since the set's last Poll.
  void ExpectEvents() { events_.signalled_ = true; }

 private:
  PolledSocket events_;
};

}  // namespace cairn::net
