#include "net/http/server.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "net/http/connection.h"
#include "net/wire/tcp.h"
#include "net/wire/warn_limiter.h"

namespace cairn::net::http {
namespace {

constexpr Micros kListenRetryInterval = 5 * kSecond;
// Applies while the process is out of descriptors. Connections wait in the kernel's queue.
constexpr Micros kAcceptRetryInterval = 100'000;
constexpr int kMaxAcceptsPerTurn = 16;
// Connections over the limit are kept briefly, so that they can get a 503 or GOAWAY.
constexpr std::size_t kMaxOverLimitConnections = 8;
// The time that a stopping server allows for open exchanges and GOAWAY.
constexpr Micros kDrainTimeout = 250'000;
// Shortens the timeout of an unread reply while other connections wait for its memory.
constexpr Micros kPressureTimeoutDivisor = 15;

}  // namespace

class Server::Listener {
 public:
  Listener(Loop* loop, ServerOptions options) : context_(loop, std::move(options)) {
    shared_.on_flushed = [this] { ShedReplies(); };
    shared_.on_closed = [this](Connection* connection) { RemoveConnection(connection); };
    shared_.identity = context_.options.tls;
    shared_.warn = [this](const std::string& line) { warn_limiter_.Warn(line); };
  }

  void Listen(bool is_first) {
    const Result<int> fd = ListenAt(options().host, options().port, options().setting);
    const std::string reason =
        fd.ok() ? ""
                : "no " + options().service + " for now: " + fd.status().message() +
                      ". Everything else works, and the port is tried again until it is free";
    {
      const std::lock_guard lock(mutex_);
      listen_error_ = reason;
    }
    if (fd.ok()) {
      socket_.emplace(loop(), fd.value());
      listening = true;
      return AwaitClients();
    }
    if (is_first && options().warn) {
      options().warn(reason);
    }
    timer_ = loop()->After(kListenRetryInterval, [this] { Listen(false); });
  }

  void Start() {
    started_ = true;
    AwaitClients();
  }

  void CloseConnections(bool is_silent = false) {
    ForEach(is_silent ? &Connection::Silence : &Connection::Close);
  }

  void Drain() {
    if (drain_deadline_ != 0) {
      return;
    }
    if (started_ && socket_) {
      Accept();  // Closing the port would reset the connections in the kernel's queue.
    }
    listening = false;
    socket_.reset();
    timer_.Cancel();
    drain_deadline_ = Loop::now() + kDrainTimeout;
    ForEach([](Connection& connection) { connection.AnnounceClose(); });
  }

  /// Calls `done` when nothing on the loop refers to this object any more.
  void Stop(Loop::Job done) {
    Drain();
    on_stopped_ = std::move(done);
    ForEach([](Connection& connection) { connection.Drain(); });
    const Micros deadline = drain_deadline_;
    timer_ = loop()->After(connections_.empty() ? 0 : deadline - std::min(deadline, Loop::now()),
                           [this] { Finish(); });
  }

  [[nodiscard]] bool draining() const {
    return connection_count_ > 0 && Loop::now() < drain_deadline_;
  }

  [[nodiscard]] std::string listen_error() {
    const std::lock_guard lock(mutex_);
    return listen_error_;
  }

  [[nodiscard]] int FindDescriptor(const void* client) const {
    const auto found = std::ranges::find_if(
        connections_, [client](const auto& each) { return &each.first->client() == client; });
    return found == connections_.end() ? -1 : found->first->fd();
  }

  [[nodiscard]] Loop* loop() const { return context_.loop; }
  [[nodiscard]] const ServerOptions& options() const { return context_.options; }
  [[nodiscard]] Traffic traffic() const {
    return {shared_.received, shared_.sent, connection_count_};
  }

  std::atomic<bool> listening = false;
  std::atomic<std::uint64_t> refused = 0;
  std::once_flag stop_once;

 private:
  void AwaitClients() {
    if (started_ && socket_) {
      socket_->Wait(FdMonitor::Event::kRead, [this] { Accept(); });
    }
  }

  void Accept() {
    timer_ =
        loop()->After(kAcceptRetryInterval, [this] { AwaitClients(); });  // also if Admit throws
    for (int i = 0; i < kMaxAcceptsPerTurn; ++i) {
      const int fd = ::accept4(socket_->fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (fd >= 0) {
        Admit(fd);
        continue;
      }
      // Only the first attempt is certain to have a waiting client.
      const bool out_of_resources =
          errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
      if (out_of_resources && i == 0 && !EvictIdleConnection()) {
        return;
      }
      break;
    }
    timer_.Cancel();
    AwaitClients();
  }

  void Admit(int fd) {
    const TlsIdentity identity = options().tls ? options().tls() : nullptr;
    if (options().tls && identity == nullptr) {
      ::close(fd);  // never falls back to plaintext
      return;
    }
    const bool is_over_limit =
        connections_.size() - over_limit_count_ >= options().max_connections &&
        !EvictIdleConnection();
    refused += is_over_limit ? 1 : 0;
    if (is_over_limit && over_limit_count_ == kMaxOverLimitConnections) {
      ::close(fd);
      return;
    }
    TuneConnection(fd);
    LimitKernelSendQueue(fd);
    const auto connection =
        std::make_shared<Connection>(&context_, &shared_, fd, identity, is_over_limit);
    connections_.emplace(connection.get(), connection);
    over_limit_count_ += is_over_limit ? 1 : 0;
    connection_count_ = connections_.size();
    connection->Wake();
    if (connections_.size() == 1) {
      ScheduleSweep();
    }
  }

  /// Closes the connection that has been idle longest. Returns false if none is idle.
  bool EvictIdleConnection() {
    Connection* oldest = nullptr;
    for (const auto& [connection, owner] : connections_) {
      const ClientContext& client = connection->client();
      if (client.active_streams == 0 && !client.is_over_limit &&
          (oldest == nullptr || client.idle_since < oldest->client().idle_since)) {
        oldest = connection;
      }
    }
    if (oldest != nullptr) {
      oldest->Close();
    }
    return oldest != nullptr;
  }

  void RemoveConnection(Connection* connection) {
    over_limit_count_ -= connection->client().is_over_limit ? 1 : 0;
    connections_.erase(connection);
    connection_count_ = connections_.size();
    if (connections_.empty() && on_stopped_) {
      timer_ = loop()->After(0, [this] { Finish(); });
    }
  }

  void Finish() {
    Loop::Job done = std::exchange(on_stopped_, nullptr);
    CloseConnections();
    sweep_timer_.Cancel();
    timer_.Cancel();
    loop()->Defer(std::move(done));  // after the handlers' OnCancel callbacks
  }

  /// The action may close its connection.
  void ForEach(const std::function<void(Connection&)>& action) {
    for (auto next = connections_.begin(); next != connections_.end();) {
      const std::shared_ptr<Connection> connection = (next++)->second;
      action(*connection);
    }
  }

  /// One timer enforces the time limits of all connections and streams.
  void ScheduleSweep() {
    const Micros shortest = std::min(options().head_timeout, options().idle_timeout);
    sweep_timer_ = loop()->After(std::min(kSecond, shortest / 4), [this] {
      if (!connections_.empty()) {
        ScheduleSweep();
        Sweep();
      }
    });
  }

  void Sweep() {
    const Micros now = Loop::now();
    const auto ago = [now](Micros time) { return now - std::min(now, time); };
    ForEach([&](Connection& connection) {
      connection.CheckTimeouts(now);
      connection.DropUnreadReplies(ago(options().idle_timeout), 0, true);
      if (connection.client().replies.blocks_others()) {
        connection.DropUnreadReplies(ago(options().idle_timeout / kPressureTimeoutDivisor), 0,
                                     false);
      }
    });
  }

  /// Keeps unread replies within their memory limit, by aborting the longest unread first.
  void ShedReplies() {
    const std::size_t limit = options().max_reply_bytes;
    if (context_.replies.used() <= limit || std::exchange(shed_scheduled_, true)) {
      return;
    }
    loop()->Defer([this, limit] {  // after the other connections have written what they can
      shed_scheduled_ = false;
      const Micros now = Loop::now();
      for (const Micros age : {kSecond, kSecond / 10, kSecond / 100, Micros{0}}) {
        if (context_.replies.used() > limit) {
          ForEach([&](Connection& connection) {
            connection.DropUnreadReplies(now - std::min(now, age), limit - limit / 8, true);
          });
        }
      }
    });
  }

  ServerContext context_;
  WarnLimiter warn_limiter_{context_.options.warn};
  Connection::SharedState shared_;
  std::mutex mutex_;  // guards listen_error_
  std::string listen_error_;
  std::optional<FdMonitor> socket_;
  std::map<Connection*, std::shared_ptr<Connection>> connections_;
  std::atomic<std::size_t> connection_count_ = 0;
  std::size_t over_limit_count_ = 0;
  std::atomic<Micros> drain_deadline_ = 0;
  bool started_ = false;
  bool shed_scheduled_ = false;
  Loop::Job on_stopped_;
  Loop::Timer timer_;  // retries listen or accept, or finishes Stop
  Loop::Timer sweep_timer_;
};

Server::Server(Loop* loop, ServerOptions options)
    : listener_(std::make_unique<Listener>(loop, std::move(options))) {
  loop->PostAndWait([this] { listener_->Listen(true); });
  if (!listener_->options().waits_for_start) {
    Start();
  }
}

Server::~Server() { Stop(); }

void Server::Start() {
  listener_->loop()->PostAndWait([this] { listener_->Start(); });
}

void Server::CloseConnections(bool is_silent) {
  listener_->loop()->PostAndWait([=, this] { listener_->CloseConnections(is_silent); });
}

int Server::FindDescriptor(const void* connection) const {
  return listener_->FindDescriptor(connection);
}

void Server::Drain() {
  listener_->loop()->PostAndWait([this] { listener_->Drain(); });
}

void Server::Stop() {
  std::call_once(listener_->stop_once, [this] {
    const auto stopped = std::make_shared<std::promise<void>>();
    const std::future<void> done = stopped->get_future();
    listener_->loop()->Post(
        [this, stopped] { listener_->Stop([stopped] { stopped->set_value(); }); });
    done.wait();
  });
}

std::string Server::listen_error() const { return listener_->listen_error(); }
bool Server::listening() const { return listener_->listening; }
bool Server::draining() const { return listener_->draining(); }
Traffic Server::traffic() const { return listener_->traffic(); }
std::uint64_t Server::refused() const { return listener_->refused; }

}  // namespace cairn::net::http
