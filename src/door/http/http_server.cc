#include "door/http/http_server.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <exception>
#include <utility>

#include "common/check.h"
#include "door/asker.h"
#include "net/wire/tcp.h"
#include "system/clock.h"
#include "text/json.h"

namespace cairn::door {
namespace {

/// A client that has ended its sending may still wait for the reply: work goes on for this time.
constexpr Micros kHalfClosedFor = 10 * kSecond;
constexpr std::size_t kMostHeadBytes = 16 * 1024;
constexpr Micros kRequestEvery = 30 * kSecond;
constexpr Micros kBodyTime = 30 * kSecond;
// For a client that is refused, to take the reply.
constexpr Micros kRestTime = 2 * kSecond;
constexpr std::size_t kMostRest = std::size_t{16} << 20;
constexpr int kListenAgainMs = 5'000;
// Bytes of all bodies together.
constexpr std::size_t kMostBodies = std::size_t{32} << 20;
// Threads that end connections while others begin.
constexpr std::size_t kSpareThreads = 32;
// Connections that are accepted before the loop looks at other events.
constexpr int kAcceptsAtOnce = 64;

// Of the size of a chunk.
constexpr std::size_t kMostSizeDigits = 8;
constexpr char kTooLargeWords[] = "a value has 1 MiB at most; nothing was read or changed";

constexpr int kBadChunk = 400;
constexpr int kTimeout = 408;
constexpr int kTooLarge = 413;
constexpr int kHeadTooLarge = 431;
constexpr int kFailed = 500;
constexpr int kBusy = 503;

}  // namespace

HttpReply ErrorReply(int status, std::string_view error, const std::string& why) {
  return {.status = status,
          .body = text::Dump({{"error", std::string(error)}, {"message", why}}) + "\n"};
}

HttpServer::HttpServer(HttpServerOptions options)
    : options_(std::move(options)),
      end_(::eventfd(0, EFD_CLOEXEC)),
      crew_(options_.most_connections + kSpareThreads) {
  CAIRN_CHECK(end_ >= 0, "a start has descriptors to spare");
  if (options_.tls.any()) {
    if (const auto use = TryCertificate(options_.tls); use.ok()) {
      use.value()();
    } else {
      options_.warn("no " + options_.service + ": " + use.status().message() +
                    "; correct it, and run `cairn keys reload`: the servers read it again");
    }
  }
  Listen();
  if (!options_.waits_for_start) {
    Start();
  }
}

HttpServer::~HttpServer() {
  CAIRN_CHECK(::eventfd_write(end_, 1) == 0, "the event is open");
  if (thread_.joinable()) {
    thread_.join();
  }
  {
    const std::lock_guard lock(mutex_);
    for (const auto& connection : open_) {
      if (connection != nullptr) {
        connection->Abort();
      }
    }
  }
  ::close(end_);
  if (listening()) {
    ::close(listener_);
  }
}

void HttpServer::Start() {
  if (!thread_.joinable()) {
    thread_ = std::thread([this] { Run(); });
  }
}

Result<std::function<void()>> HttpServer::TryCertificate(const keys::TlsFiles& files) {
  const Result<TlsIdentity> identity = LoadTlsIdentity(files, options_.serve_http2 != nullptr);
  if (!identity.ok()) {
    return identity.status();
  }
  const std::lock_guard lock(mutex_);
  if (tls_ != nullptr && !HasExpired(tls_) && HasExpired(identity.value())) {
    return Status::Usage("can't use " + files.certificate + ": it has expired");
  }
  return std::function<void()>([this, tested = identity.value()] {
    const std::lock_guard again(mutex_);
    tls_ = tested;
  });
}

void HttpServer::Listen() {
  const Result<int> listener = net::ListenAt(options_.host, options_.port, options_.setting);
  if (listener.ok()) {
    listener_ = listener.value();
  } else if (!std::exchange(told_, true)) {
    options_.warn("no " + options_.service + " for now: " + listener.status().message() +
                  ". Everything else works, and the port is tried again until it is free");
  }
}

void HttpServer::Run() {
  for (;;) {
    std::array<pollfd, 2> items = {{{end_, POLLIN, 0}, {listener_, POLLIN, 0}}};
    ::poll(items.data(), items.size(), listening() ? -1 : kListenAgainMs);
    if (items[0].revents != 0) {
      return;
    }
    if (listening()) {
      Accept();
    } else {
      Listen();
    }
  }
}

void HttpServer::Accept() {
  for (int i = 0; i < kAcceptsAtOnce; ++i) {
    const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      Admit(fd);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
      // The connection stays in the kernel's queue. Without this pause the thread would spin.
      if (!MakeRoom()) {
        pollfd item{end_, POLLIN, 0};
        ::poll(&item, 1, 100);
      }
      return;
    } else if (errno != ECONNABORTED && errno != EINTR) {
      return;
    }
  }
}

void HttpServer::Admit(int fd) {
  net::TuneConnection(fd);
  std::shared_ptr<HttpConnection> connection;
  Open::iterator place;
  bool full = false;
  {
    const std::lock_guard lock(mutex_);
    if (options_.tls.any() && tls_ == nullptr) {
      ::close(fd);  // never in the clear instead
      return;
    }
    connection = std::make_shared<HttpConnection>(fd, traffic_, tls_);
    full = open_.size() >= options_.most_connections;
    place = open_.insert(open_.end(), connection);
  }
  const auto forget = [this, place] {
    const std::lock_guard lock(mutex_);
    open_.erase(place);
  };
  const bool served = (!full || MakeRoom()) && crew_.Do([this, connection, forget] {
    Serve(connection);
    forget();
  });
  if (!served) {
    ++refused_;
    forget();
    Refuse(*connection, kBusy, "too many connections: try again in a moment");
  }
}

bool HttpServer::MakeRoom() {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<HttpConnection>* oldest = nullptr;
  for (auto& connection : open_) {
    const Micros since = connection == nullptr ? 0 : connection->waits_since();
    if (since != 0 && (oldest == nullptr || since < (*oldest)->waits_since())) {
      oldest = &connection;
    }
  }
  if (oldest == nullptr) {
    return false;
  }
  (*oldest)->Abort();
  oldest->reset();  // its thread ends in a moment; it must not be chosen again
  return true;
}

void HttpServer::Serve(const std::shared_ptr<HttpConnection>& connection) {
  try {
    while (ServeRequest(connection)) {
    }
    connection->AwaitReaderOfRefusal(kMostRest, kRestTime);
  } catch (const std::exception&) {
    connection->Abort();  // there is no memory for this request; the others go on
  }
}

bool HttpServer::ServeRequest(const std::shared_ptr<HttpConnection>& connection) {
  std::string bytes;
  switch (connection->ReadHead(kMostHeadBytes, kRequestEvery, options_.patience, &bytes)) {
    case HttpConnection::Reading::kDone:
      break;
    case HttpConnection::Reading::kTooMuch:
      Refuse(*connection, kHeadTooLarge, "the head of a request has 16 KiB at most");
      return false;
    case HttpConnection::Reading::kTooSlow:
      Refuse(*connection, kTimeout, "the request did not come to its end in time");
      return false;
    case HttpConnection::Reading::kEnded:
      return false;
  }
  if (bytes == kHttp2Preface && options_.serve_http2) {
    options_.serve_http2(connection);
    return false;
  }
  RequestHead head = ReadRequestHead(bytes);
  if (head.refusal != 0) {
    Refuse(*connection, head.refusal, head.why);
    return false;
  }
  std::size_t reserved = 0;
  const bool goes_on = ReadBody(*connection, &head, &reserved) && Answer(connection, head);
  body_bytes_ -= reserved;
  return goes_on;
}

bool HttpServer::ReadBody(HttpConnection& connection, RequestHead* head, std::size_t* reserved) {
  std::string* const body = &head->request.body;
  if (head->body_bytes > options_.most_body_bytes) {
    Refuse(connection, kTooLarge, kTooLargeWords);
    return false;
  }
  if (head->body_bytes == 0 && !head->chunked) {
    return true;
  }
  if (head->wants_continue && !connection.Write("HTTP/1.1 100 Continue\r\n\r\n", kBodyTime)) {
    return false;
  }
  return head->chunked ? ReadChunks(connection, body, reserved)
                       : ReadPart(connection, head->body_bytes, body, reserved);
}

bool HttpServer::ReadChunks(HttpConnection& connection, std::string* body, std::size_t* reserved) {
  for (;;) {
    std::string line;
    const auto read = connection.ReadLine(kMostSizeDigits, kBodyTime, &line);
    std::size_t bytes = 0;
    const char* const end = line.data() + line.size();
    const auto [at, error] = std::from_chars(line.data(), end, bytes, 16);
    if (read != HttpConnection::Reading::kDone || at != end || error != std::errc()) {
      Refuse(connection, kBadChunk, "a chunk begins with a line that says its size, and no more");
      return false;
    }
    if (*reserved + bytes > options_.most_body_bytes) {
      Refuse(connection, kTooLarge, kTooLargeWords);
      return false;
    }
    // Each chunk ends with an empty line; so does the last one, which has no bytes.
    if (!ReadPart(connection, bytes, body, reserved)) {
      return false;
    }
    if (connection.ReadLine(0, kBodyTime, &line) != HttpConnection::Reading::kDone) {
      Refuse(connection, kBadChunk,
             "a chunk ends with an empty line, and nothing follows the last");
      return false;
    }
    if (bytes == 0) {
      return true;
    }
  }
}

bool HttpServer::ReadPart(HttpConnection& connection, std::size_t bytes, std::string* body,
                          std::size_t* reserved) {
  *reserved += bytes;
  if (body_bytes_.fetch_add(bytes) + bytes > kMostBodies) {
    Refuse(connection, kBusy, "too many large requests: try again in a moment");
    return false;
  }
  std::string part;
  const auto read = connection.ReadBody(bytes, kBodyTime, &part);
  if (read == HttpConnection::Reading::kTooSlow) {
    Refuse(connection, kTimeout, "the body did not come to its end in time; nothing was changed");
  }
  *body += part;
  return read == HttpConnection::Reading::kDone;
}

bool HttpServer::Answer(const std::shared_ptr<HttpConnection>& connection,
                        const RequestHead& head) {
  HttpReply reply;
  try {
    const Micros began = system::MonotonicNow();
    const Audience audience(
        [&] { return system::MonotonicNow() - began > kHalfClosedFor && connection->ended(); });
    reply = options_.serve(head.request);
  } catch (const std::exception& error) {
    reply = {.status = kFailed, .type = "text/plain", .body = error.what()};
  }
  const bool last = head.last || reply.stream;
  const std::string bytes = ReplyBytes(reply, head.request.method != "HEAD", last);
  const bool room =
      reply_bytes_.fetch_add(bytes.size()) + bytes.size() <= options_.most_reply_bytes;
  const bool written = room && (reply.stream ? connection->Write(bytes, kBodyTime)
                                             : connection->WriteEnd(bytes, kBodyTime));
  reply_bytes_ -= bytes.size();
  if (!room) {
    Refuse(*connection, kBusy, "too many large replies: try again in a moment");
  }
  if (written && reply.stream) {
    reply.stream(connection);
  }
  return written && !last;
}

void HttpServer::Refuse(HttpConnection& connection, int status, const std::string& why) const {
  // A connection that was refused something may still hold bytes of the refused request, so it
  // never serves another one.
  connection.WriteRefusal(ReplyBytes(options_.refusal(status, why), true, true));
}

}  // namespace cairn::door
