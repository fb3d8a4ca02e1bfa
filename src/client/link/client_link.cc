#include "client/link/client_link.h"

#include <poll.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <ctime>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "net/codec/client_codec.h"
#include "net/wire/endpoint.h"
#include "net/wire/host_lookup.h"
#include "net/wire/socket_readiness.h"
#include "net/wire/tcp.h"
#include "net/wire/zmq_io.h"

namespace cairn::client {
namespace {

// A session may have 1,024 open requests; no link needs more.
constexpr std::size_t kMaxWaiting = kMaxOpenRequests;
constexpr net::SocketBounds kBounds = {.send_queue = static_cast<int>(kMaxWaiting),
                                       .max_frame_bytes = net::kMaxReplyFrameBytes};

using Clock = std::chrono::steady_clock;

// ZeroMQ gives up after a protocol error. So a link dials again if calls wait this long without a connection.
constexpr auto kRedialAfter = std::chrono::milliseconds(600);
constexpr auto kWatchTick = std::chrono::milliseconds(500);
// How long a new link waits for the look-up of its host's name, and how often it polls for a later result.
constexpr auto kLookupTime = std::chrono::milliseconds(5);
// Three for each link. ZeroMQ takes memory for all of them at once.
constexpr int kMostSockets = 4 * 1024;

api::Answer RefusalAnswer(net::ConnectionWatch::Refusal refusal, const std::string& endpoint,
                          const std::optional<net::DialKeys>& keys) {
  using Refusal = net::ConnectionWatch::Refusal;
  api::Answer answer;
  if (refusal == Refusal::kOwnKey && !keys) {
    answer.code = Code::kDenied;
    answer.message = "the node at " + endpoint +
                     " accepts only clients with a key; use the same cluster file as the nodes";
  } else if (refusal == Refusal::kOwnKey) {
    answer.code = Code::kDenied;
    answer.message = "the node at " + endpoint + " does not know this client's key " +
                     keys->own.public_key.ToBase64() +
                     "; it must belong to a user, or to a [[client]] table of the cluster file";
  } else if (refusal == Refusal::kOtherUser) {
    answer.code = Code::kDenied;
    answer.message =
        "the port " + endpoint +
        " belongs to another user, or this process can't look up its owner, so nothing was sent. "
        "Run this as the nodes' user, or see who listens there. To share a cluster, add keys with "
        "`cairn keys init`, or write insecure = true in the files of the nodes and of the clients";
  } else if (refusal == Refusal::kServerKey) {
    answer.code = Code::kIntegrity;
    answer.message = "the server at " + endpoint +
                     " does not have the key that the cluster file has for that node; compare the "
                     "file with that of the nodes, and if it is right, do not trust that address";
  } else {
    answer.code = Code::kDenied;
    answer.message =
        "the node at " + endpoint +
        " has no key, but the cluster file has one for it; start it with the same file";
  }
  return answer;
}

/// Stands for a reply whose call is not known.
api::ClientReply StandInFor(const Status& failure) {
  api::ClientReply reply;
  reply.body = api::AnswerFromStatus(failure);
  return reply;
}

Status Unreadable(const std::string& why) {
  return Status::Other("the node sent a reply that this client can't accept: " + why +
                       "; run the newest version of cairn on both sides");
}

}  // namespace

struct ClientContext::Impl {
  Impl() {
    context.set(zmq::ctxopt::max_sockets, kMostSockets);
    // The thread inherits this mask, so that it takes no signal away from the application.
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const auto restore = [](sigset_t* mask) { pthread_sigmask(SIG_SETMASK, mask, nullptr); };
    const std::unique_ptr<sigset_t, decltype(restore)> restorer(&before, restore);
    ticker = std::jthread([this](const std::stop_token& stop) {
      std::condition_variable_any timer;
      std::unique_lock lock(mutex);
      while (!timer.wait_for(lock, stop, kWatchTick, [&] { return stop.stop_requested(); })) {
        std::ranges::for_each(watches, &net::ConnectionWatch::Tick);
      }
    });
  }

  /// Links share the look-up of a host, so a slow look-up outlasts the link that started it.
  net::HostLookup* LookupOf(const std::string& host, std::uint16_t port) {
    const std::lock_guard lock(mutex);
    return &lookups.try_emplace({host, port}, host, port).first->second;
  }

  zmq::context_t context;
  std::mutex mutex;
  std::map<std::pair<std::string, std::uint16_t>, net::HostLookup> lookups;
  std::set<net::ConnectionWatch*> watches;
  std::jthread ticker;  // It also serves the links that nobody polls.
};

Result<std::shared_ptr<ClientContext>> ClientContext::Open() {
  try {
    return std::shared_ptr<ClientContext>(new ClientContext(std::make_unique<Impl>()));
  } catch (const std::exception& error) {
    return Status::Other(std::string("can't start ZeroMQ: ") + error.what() +
                         "; too many files or threads may be open");
  }
}

ClientContext::ClientContext(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClientContext::~ClientContext() = default;

struct ClientLink::Impl {
  explicit Impl(net::ClientHeader of) : header(std::move(of)), open(header) {}
  ~Impl() { StopWatching(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  std::shared_ptr<ClientContext> context;  // Before the socket, which it must outlive.
  net::HostLookup* lookup = nullptr;       // The context owns it.
  std::string dialed;  // The host's address. While it is empty, there is no socket.
  std::uint16_t port = 0;
  std::optional<net::DialKeys> keys;
  std::optional<std::vector<std::string>> owners;
  std::set<std::string> refused;  // The addresses that have refused the queued calls.
  zmq::socket_t socket;
  int descriptor = -1;  // Of the socket.
  // Set while the calls in `closed` wait for the connection.
  std::optional<Clock::time_point> waits_since;
  std::optional<net::ConnectionWatch> watch;
  std::deque<api::ClientReply> dropped;  // The answers to calls that a refusal has dropped.
  bool was_dropped = false;              // The last reply was one of them.
  net::SocketReadiness bell;
  net::ReplyDecoder decoder;
  Status opened;  // Whether the last frame could be accepted.

  // Calls in this queue were surely not sent: the socket accepts none before it is connected.
  struct Frame {
    zmq::message_t frame;
    std::vector<std::uint64_t> ids;  // Of its calls.
  };
  net::ClientHeader header;
  std::deque<Frame> closed;  // Before the calls of the open frame.
  std::size_t closed_calls = 0;
  net::CallBatch open;
  std::vector<std::uint64_t> open_ids;

  [[nodiscard]] std::size_t unsent() const { return closed_calls + open.size(); }

  /// Dials the host's address if that is known and new. ZeroMQ never gets a name: it would look the name up
  /// on the one thread that serves all connections.
  Status FollowAddress(std::chrono::milliseconds wait) {
    const Result<std::string> address =
        lookup->Address(wait, ProgressAt() > Micros{0} ? dialed : "");
    return address.ok() && address.value() != dialed ? Dial(address.value()) : Status::Ok();
  }

  /// Stops the socket's monitor before it closes the receiver. An event without a receiver would block the
  /// thread that serves all connections, for good.
  void StopWatching() {
    if (watch) {
      const std::lock_guard lock(context->impl_->mutex);
      context->impl_->watches.erase(&*watch);
      zmq_socket_monitor(socket.handle(), nullptr, 0);
      watch.reset();
    }
  }

  Status Dial(const std::string& address) {
    StopWatching();
    Result<zmq::socket_t> dealer =
        net::MakeDealer(context->impl_->context, kBounds, address, port, keys, &watch);
    if (!dealer.ok()) {
      watch.reset();
      return dealer.status();
    }
    dialed = address;
    socket = std::move(dealer).value();
    descriptor = net::DescriptorOf(socket);
    bell.Invalidate();
    waits_since.reset();
    const std::lock_guard lock(context->impl_->mutex);
    context->impl_->watches.insert(&*watch);
    return Status::Ok();
  }

  /// While calls wait for the connection, checks whether the address has changed or a key is refused.
  void CheckConnection() {
    if (closed.empty()) {
      waits_since.reset();
      refused.clear();
      return;
    }
    const Clock::time_point now = Clock::now();
    waits_since = waits_since.value_or(now);
    constexpr auto kNoRefusal = net::ConnectionWatch::Refusal::kNone;
    if (const auto refusal = watch ? watch->TakeRefusal() : kNoRefusal; refusal != kNoRefusal) {
      const api::Answer answer = RefusalAnswer(refusal, net::Endpoint(dialed, port), keys);
      refused.insert(dialed);
      DialNextAddress();  // ZeroMQ gives up when it is refused.
      if (refused.contains(dialed)) {
        DropCalls(answer);
      }
    } else if (!dialed.empty() && now - *waits_since > kRedialAfter && !ProgressAt()) {
      DialNextAddress();
    } else {
      (void)FollowAddress({});
    }
  }

  /// Dials another address of the host that listens, or else the same address again.
  void DialNextAddress() {
    lookup->Avoid(dialed);
    const Result<std::string> next = lookup->Address();
    (void)Dial(next.ok() ? next.value() : dialed);
  }

  std::optional<Micros> ProgressAt() { return watch ? watch->ProgressAt() : std::nullopt; }

  /// Drops all queued calls, and gives each of them the answer.
  void DropCalls(const api::Answer& answer) {
    closed.emplace_back().ids = std::exchange(open_ids, {});
    for (const Frame& frame : closed) {
      for (const std::uint64_t id : frame.ids) {
        api::ClientReply& reply = dropped.emplace_back();
        reply.id = id;
        reply.body = answer;
      }
    }
    closed.clear();
    closed_calls = 0;
    open = net::CallBatch(header);
    waits_since.reset();
    refused.clear();
  }

  bool IsTrusted() { return !owners || (watch && watch->HasLocalOwner(*owners)); }

  void SendClosed() {
    if (closed.empty() || dialed.empty() || !IsTrusted()) {
      return;
    }
    bell.Invalidate();
    while (!closed.empty() && net::TrySend(socket, closed.front().frame)) {
      closed_calls -= closed.front().ids.size();
      closed.pop_front();
    }
  }

  void Close() {
    Frame frame;
    if (open.Write(net::InFrame(frame.frame)).ok()) {
      frame.ids = std::exchange(open_ids, {});
      closed_calls += frame.ids.size();
      closed.push_back(std::move(frame));
      SendClosed();
    }
  }

  void Flush() {
    SendClosed();
    // While nothing can be sent, further calls are added to the open frame.
    if (closed.empty() && open.size() > 0) {
      Close();
    }
  }

  std::optional<api::ClientReply> Take() {
    was_dropped = false;
    while (decoder.left() > 0 || Receive()) {
      if (!opened.ok()) {
        return StandInFor(opened);
      }
      if (decoder.left() == 0) {
        continue;
      }
      Result<api::ClientReply> reply = decoder.Next();
      return reply.ok() ? std::move(reply).value()
                        : StandInFor(Unreadable(reply.status().message()));
    }
    CheckConnection();
    if (dropped.empty()) {
      return std::nullopt;
    }
    api::ClientReply reply = std::move(dropped.front());
    dropped.pop_front();
    was_dropped = true;
    return reply;
  }

  // False if there is nothing to do before the descriptor becomes readable.
  bool HasWork() {
    if (!dropped.empty() || dialed.empty()) {
      return !dropped.empty();
    }
    const bool has_calls = unsent() > 0;
    if (has_calls || !bell.is_armed()) {
      const net::SocketEvents now = net::EventsOf(socket);
      bell.OnChecked(now.can_receive);
      if (has_calls && now.can_send) {
        return true;
      }
    }
    return decoder.left() > 0 || !bell.is_armed();
  }

  // False if there is no message. An invalid frame leaves nothing in the decoder.
  bool Receive() {
    opened = Status::Ok();
    if (dialed.empty() || bell.ConsumeIdle()) {
      return false;
    }
    zmq::message_t frame;
    const bool found = net::TryReceive(socket, frame);
    bell.OnChecked(found);
    if (!found) {
      return false;
    }
    if (!IsTrusted()) {
      (void)Dial(dialed);  // Drops the connection with all its frames.
      return false;
    }
    if (!frame.more()) {
      opened = decoder.Open(net::View(frame));
      return true;
    }
    while (frame.more() && net::TryReceive(socket, frame)) {
    }
    opened = Unreadable("it has several frames");
    return true;
  }
};

Result<std::unique_ptr<ClientLink>> ClientLink::Open(
    const std::string& host, std::uint16_t port, const Hash& cluster,
    const std::string& cluster_name, std::shared_ptr<ClientContext> context,
    const std::optional<net::DialKeys>& keys, std::optional<std::vector<std::string>> owners) {
  if (context == nullptr) {
    Result<std::shared_ptr<ClientContext>> own = ClientContext::Open();
    if (!own.ok()) {
      return own.status();
    }
    context = std::move(own).value();
  }
  auto impl = std::make_unique<Impl>(
      net::ClientHeader{.cluster = {.genesis = cluster, .name = cluster_name}});
  impl->context = std::move(context);
  impl->lookup = impl->context->impl_->LookupOf(host, port);
  impl->port = port;
  impl->keys = keys;
  impl->owners = std::move(owners);
  if (Status status = impl->FollowAddress(kLookupTime); !status.ok()) {
    return status;
  }
  return std::unique_ptr<ClientLink>(new ClientLink(std::move(impl)));
}

ClientLink::ClientLink(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClientLink::~ClientLink() = default;

Status ClientLink::Send(std::uint64_t id, const api::CallBody& body) {
  // The connection may be up, but lead to another machine that has taken over the host's old address.
  if (std::holds_alternative<api::Hello>(body) || std::holds_alternative<api::StatusCall>(body)) {
    (void)impl_->FollowAddress({});
  }
  if (impl_->unsent() >= kMaxWaiting) {
    impl_->Flush();
  }
  if (impl_->unsent() >= kMaxWaiting) {
    return Status::Unavailable("too many calls are waiting for the connection");
  }
  if (!impl_->open.Fits(body)) {
    impl_->Close();
  }
  Status added = impl_->open.Add(id, body);
  if (added.ok()) {
    impl_->open_ids.push_back(id);
  }
  return added;
}

void ClientLink::MeantFor(const Hash& formed) {
  if (impl_->open.size() > 0) {
    impl_->Close();
  }
  impl_->header.cluster.formed = formed;
  impl_->open = net::CallBatch(impl_->header);
}

void ClientLink::Flush() { impl_->Flush(); }

std::size_t ClientLink::unsent() const { return impl_->unsent(); }

std::optional<api::ClientReply> ClientLink::Receive(int timeout_ms) {
  std::optional<api::ClientReply> reply = impl_->Take();
  if (reply) {
    return reply;
  }
  impl_->Flush();
  if (timeout_ms <= 0) {
    return std::nullopt;
  }
  const auto deadline = Clock::now() + std::chrono::milliseconds(timeout_ms);
  for (auto now = Clock::now(); !reply && now < deadline; now = Clock::now()) {
    // WaitForAny may end early; then the loop waits again.
    WaitForAny({this}, std::chrono::ceil<std::chrono::microseconds>(deadline - now));
    reply = impl_->Take();
  }
  return reply;
}

bool ClientLink::WasDropped() const { return impl_->was_dropped; }

bool ClientLink::Connected() {
  if (impl_->dialed.empty()) {
    (void)impl_->FollowAddress({});
    return false;
  }
  impl_->Flush();
  const net::SocketEvents now = net::EventsOf(impl_->socket);
  impl_->bell.OnChecked(now.can_receive);
  return now.can_send;
}

std::optional<Micros> ClientLink::ProgressAt() { return impl_->ProgressAt(); }

bool ClientLink::IsResolving() const { return impl_->lookup->IsPending(); }

std::string ClientLink::DescribeName() const {
  return impl_->lookup->is_name() ? impl_->lookup->Describe() : "";
}

bool ClientLink::IsListening() const { return net::IsListening(impl_->dialed, impl_->port); }

void ClientLink::WaitForAny(const std::vector<ClientLink*>& links,
                            std::chrono::microseconds longest, int wakeup) {
  // zmq_poll counts in milliseconds, which is too coarse for a caller that sends at a given
  // instant.
  std::vector<pollfd> items;
  items.reserve(links.size() + 1);
  for (ClientLink* link : links) {
    link->impl_->Flush();
  }
  for (ClientLink* link : links) {
    if (link->impl_->HasWork()) {
      return;
    }
    if (link->impl_->dialed.empty() && link->unsent() > 0) {
      longest = std::min<std::chrono::microseconds>(longest, kLookupTime);
    }
    items.push_back({link->impl_->descriptor, POLLIN, 0});
  }
  items.push_back({wakeup, POLLIN, 0});
  const auto wait = std::max(longest, std::chrono::microseconds(0));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(wait);
  const timespec limit{seconds.count(), std::chrono::nanoseconds(wait - seconds).count()};
  // A signal ends the wait early, which the caller must expect anyway.
  (void)ppoll(items.data(), items.size(), &limit, nullptr);
  for (std::size_t i = 0; i < links.size(); ++i) {
    links[i]->impl_->bell.OnWaited(items[i].revents != 0);
  }
}

}  // namespace cairn::client
