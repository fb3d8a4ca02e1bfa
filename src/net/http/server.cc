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

constexpr Micros kListenAgain = 5 * kSecond;
// Applies while the process is out of descriptors. Connections wait in the kernel's queue.
constexpr Micros kAcceptAgain = 100'000;
constexpr int kAcceptsATurn = 16;
// Connections over the limit are kept briefly, so that they can get a 503 or GOAWAY.
constexpr std::size_t kMostSurplus = 8;
// The time that a stopping server allows for open exchanges and GOAWAY.
constexpr Micros kStopTime = 250'000;
// Shortens the timeout of an unread reply while other connections wait for its memory.
constexpr Micros kHasteUnderPressure = 15;

}  // namespace

class Server::Listener {
 public:
  Listener(Loop* loop, ServerOptions options) : site_(loop, std::move(options)) {
    shared_.flushed = [this] { Shed(); };
    shared_.closed = [this](Connection* connection) { Forget(connection); };
    shared_.identity = site_.options.tls;
    shared_.warn = [this](const std::string& line) { refusals_.Warn(line); };
  }

  void Listen(bool is_first) {
    const Result<int> fd = ListenAt(options().host, options().port, options().setting);
    const std::string why =
        fd.ok() ? ""
                : "no " + options().service + " for now: " + fd.status().message() +
                      ". Everything else works, and the port is tried again until it is free";
    {
      const std::lock_guard lock(mutex_);
      outage_ = why;
    }
    if (fd.ok()) {
      socket_.emplace(loop(), fd.value());
      listening = true;
      return AwaitClients();
    }
    if (is_first && options().warn) {
      options().warn(why);
    }
    retry_ = loop()->After(kListenAgain, [this] { Listen(false); });
  }

  void Start() {
    started_ = true;
    AwaitClients();
  }

  void CloseConnections() {
    ForEach([](Connection& connection) { connection.Close(); });
  }

  void Drain() {
    if (drains_until_ != 0) {
      return;
    }
    if (started_ && socket_) {
      Accept();  // Closing the port would reset the connections in the kernel's queue.
    }
    listening = false;
    socket_.reset();
    retry_.Cancel();
    drains_until_ = Loop::now() + kStopTime;
    ForEach([](Connection& connection) { connection.Dismiss(); });
  }

  /// Calls `done` when nothing on the loop refers to this object any more.
  void Stop(Loop::Job done) {
    Drain();
    stopped_ = std::move(done);
    ForEach([](Connection& connection) { connection.Drain(); });
    const Micros until = drains_until_;
    retry_ = loop()->After(open_.empty() ? 0 : until - std::min(until, Loop::now()),
                           [this] { Finish(); });
  }

  [[nodiscard]] bool draining() const { return count_ > 0 && Loop::now() < drains_until_; }

  [[nodiscard]] std::string outage() {
    const std::lock_guard lock(mutex_);
    return outage_;
  }

  [[nodiscard]] Loop* loop() const { return site_.loop; }
  [[nodiscard]] const ServerOptions& options() const { return site_.options; }
  [[nodiscard]] Traffic traffic() const { return {shared_.received, shared_.sent, count_}; }

  std::atomic<bool> listening = false;
  std::atomic<std::uint64_t> refused = 0;
  std::once_flag stop_once;

 private:
  void AwaitClients() {
    if (started_ && socket_) {
      socket_->Wait(Watcher::For::kRead, [this] { Accept(); });
    }
  }

  void Accept() {
    retry_ = loop()->After(kAcceptAgain, [this] { AwaitClients(); });  // also if Admit throws
    for (int i = 0; i < kAcceptsATurn; ++i) {
      const int fd = ::accept4(socket_->fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (fd >= 0) {
        Admit(fd);
        continue;
      }
      // Only the first attempt is certain to have a waiting client.
      const bool lacks = errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
      if (lacks && i == 0 && !MakeRoom()) {
        return;
      }
      break;
    }
    retry_.Cancel();
    AwaitClients();
  }

  void Admit(int fd) {
    const TlsIdentity identity = options().tls ? options().tls() : nullptr;
    if (options().tls && identity == nullptr) {
      ::close(fd);  // never falls back to plaintext
      return;
    }
    const bool is_surplus = open_.size() - surplus_ >= options().most_connections && !MakeRoom();
    refused += is_surplus ? 1 : 0;
    if (is_surplus && surplus_ == kMostSurplus) {
      ::close(fd);
      return;
    }
    TuneConnection(fd);
    QueueLittle(fd);
    const auto connection =
        std::make_shared<Connection>(&site_, &shared_, fd, identity, is_surplus);
    open_.emplace(connection.get(), connection);
    surplus_ += is_surplus ? 1 : 0;
    count_ = open_.size();
    connection->Wake();
    if (open_.size() == 1) {
      SweepLater();
    }
  }

  /// Closes the connection that has been idle longest. Returns false if none is idle.
  bool MakeRoom() {
    Connection* oldest = nullptr;
    for (const auto& [connection, owner] : open_) {
      const Client& client = connection->client();
      if (client.working == 0 && !client.is_surplus &&
          (oldest == nullptr || client.idle_since < oldest->client().idle_since)) {
        oldest = connection;
      }
    }
    if (oldest != nullptr) {
      oldest->Close();
    }
    return oldest != nullptr;
  }

  void Forget(Connection* connection) {
    surplus_ -= connection->client().is_surplus ? 1 : 0;
    open_.erase(connection);
    count_ = open_.size();
    if (open_.empty() && stopped_) {
      retry_ = loop()->After(0, [this] { Finish(); });
    }
  }

  void Finish() {
    Loop::Job done = std::exchange(stopped_, nullptr);
    CloseConnections();
    sweep_.Cancel();
    retry_.Cancel();
    loop()->Defer(std::move(done));  // after the handlers' OnCancel callbacks
  }

  /// The action may close its connection.
  void ForEach(const std::function<void(Connection&)>& action) {
    for (auto next = open_.begin(); next != open_.end();) {
      const std::shared_ptr<Connection> connection = (next++)->second;
      action(*connection);
    }
  }

  /// One timer enforces the time limits of all connections and streams.
  void SweepLater() {
    const Micros shortest = std::min(options().head_patience, options().patience);
    sweep_ = loop()->After(std::min(kSecond, shortest / 4), [this] {
      if (!open_.empty()) {
        SweepLater();
        Sweep();
      }
    });
  }

  void Sweep() {
    const Micros now = Loop::now();
    const auto ago = [now](Micros time) { return now - std::min(now, time); };
    ForEach([&](Connection& connection) {
      connection.CheckTimes(now);
      connection.DropUnread(ago(options().patience), 0, true);
      if (connection.client().replies.is_in_the_way()) {
        connection.DropUnread(ago(options().patience / kHasteUnderPressure), 0, false);
      }
    });
  }

  /// Keeps unread replies within their memory limit, by aborting the longest unread first.
  void Shed() {
    const std::size_t most = options().most_reply_bytes;
    if (site_.replies.used() <= most || std::exchange(sheds_, true)) {
      return;
    }
    loop()->Defer([this, most] {  // after the other connections have written what they can
      sheds_ = false;
      const Micros now = Loop::now();
      for (const Micros age : {kSecond, kSecond / 10, kSecond / 100, Micros{0}}) {
        if (site_.replies.used() > most) {
          ForEach([&](Connection& connection) {
            connection.DropUnread(now - std::min(now, age), most - most / 8, true);
          });
        }
      }
    });
  }

  Site site_;
  WarnLimiter refusals_{site_.options.warn};
  Connection::Shared shared_;
  std::mutex mutex_;  // guards listen_error_
  std::string outage_;
  std::optional<Watcher> socket_;
  std::map<Connection*, std::shared_ptr<Connection>> open_;
  std::atomic<std::size_t> count_ = 0;
  std::size_t surplus_ = 0;
  std::atomic<Micros> drains_until_ = 0;
  bool started_ = false;
  bool sheds_ = false;
  Loop::Job stopped_;
  Loop::Timer retry_;  // retries listen or accept, or finishes Stop
  Loop::Timer sweep_;
};

Server::Server(Loop* loop, ServerOptions options)
    : listener_(std::make_unique<Listener>(loop, std::move(options))) {
  loop->Call([this] { listener_->Listen(true); });
  if (!listener_->options().waits_for_start) {
    Start();
  }
}

Server::~Server() { Stop(); }

void Server::Start() {
  listener_->loop()->Call([this] { listener_->Start(); });
}

void Server::CloseConnections() {
  listener_->loop()->Call([this] { listener_->CloseConnections(); });
}

void Server::Drain() {
  listener_->loop()->Call([this] { listener_->Drain(); });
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

std::string Server::outage() const { return listener_->outage(); }
bool Server::listening() const { return listener_->listening; }
bool Server::draining() const { return listener_->draining(); }
Traffic Server::traffic() const { return listener_->traffic(); }
std::uint64_t Server::refused() const { return listener_->refused; }

}  // namespace cairn::net::http
