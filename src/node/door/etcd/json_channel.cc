#include "node/door/etcd/json_channel.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/json.h"
#include "net/grpc/framing.h"

namespace cairn::door::etcd {
namespace {

constexpr Micros kLongestDeadline = kSecond * 3600 * 24 * 365;
// Bounds the receiver's queue, in which even a two-byte request takes much more memory.
constexpr std::size_t kRequestsOfABatch = 64;

std::string StreamError(const Refusal& refusal) {
  return text::Dump({{"error",
                      {{"grpc_code", static_cast<int>(refusal.code)},
                       {"http_code", HttpStatusOf(refusal.code)},
                       {"message", refusal.text}}}}) +
         "\n";
}

}  // namespace

net::http::Reply ErrorReply(const Refusal& refusal) {
  net::http::Reply reply{.status = HttpStatusOf(refusal.code),
                         .body = text::Dump({{"error", refusal.text},
                                             {"message", refusal.text},
                                             {"code", static_cast<int>(refusal.code)}})};
  if (refusal.code == GrpcCode::kUnauthenticated) {
    reply.headers.emplace_back("WWW-Authenticate", "Bearer");
  }
  return reply;
}

JsonChannel::JsonChannel(Context context, net::http::Loop* loop, net::http::ExchangePtr exchange,
                         bool is_stream, std::shared_ptr<MethodCounts> counts)
    : Channel(std::move(context)),
      loop_(loop),
      exchange_(std::move(exchange)),
      is_stream_(is_stream),
      counted_(std::move(counts)) {}

void JsonChannel::Serve(const std::shared_ptr<Receiver>& receiver, std::string_view requests) {
  receiver_ = receiver;
  requests_ = requests;
  exchange_->OnGone([self = shared_from_this()] {
    self->deadline_.Cancel();
    std::exchange(self->receiver_, nullptr)->Cancel();
  });
  if (const std::optional<Micros> timeout =
          net::grpc::ParseTimeout(exchange_->request().Header("grpc-timeout").value_or(""))) {
    deadline_ = loop_->After(std::min(*timeout, kLongestDeadline), [this] {
      End({GrpcCode::kDeadlineExceeded, "context deadline exceeded"});
    });
  }
  Deliver();
}

void JsonChannel::Deliver() {
  std::shared_ptr<void> batch;
  for (std::size_t left = kRequestsOfABatch; left > 0 && receiver_ != nullptr; --left) {
    std::string request(TakeDocument(&requests_));
    if (batch == nullptr && !requests_.empty()) {
      batch = {this, [self = shared_from_this()](void* /*channel*/) {
                 if (self->receiver_ != nullptr && !self->requests_.empty()) {
                   self->loop_->Post([self] { self->Deliver(); });
                 }
               }};
    }
    receiver_->Receive({.bytes = std::move(request), .room = batch});
    if (receiver_ != nullptr && requests_.empty()) {
      return receiver_->ReceiveEnd();
    }
  }
}

void JsonChannel::Flush(int status) {
  if (!std::exchange(has_begun_, true)) {
    exchange_->Begin({.status = status, .body = std::exchange(text_, {})});
  } else if (!text_.empty()) {
    exchange_->Write(std::exchange(text_, {}));
  }
}

Refusal JsonChannel::Parse(const Incoming& request, Message* message) const {
  return FromJson(request.bytes, message);
}

void JsonChannel::Send(const Message& message) {
  Open(0, nullptr);
  Add(message);
  Close();
}

void JsonChannel::Open(std::size_t /*bytes*/, const google::protobuf::FieldDescriptor* field) {
  text_ += is_stream_ && field == nullptr ? "{\"result\":" : "";
  pieces_.Open(field);
}

void JsonChannel::Close() {
  pieces_.Close();
  if (is_stream_ && !pieces_.is_open()) {
    text_ += "}\n";
    Flush();  // Some clients expect one document in each HTTP chunk.
  }
}

void JsonChannel::AwaitRoom(std::size_t bytes, Room then) {
  if (pieces_.is_open()) {
    Flush();
  }
  exchange_->WhenRoom(bytes + bytes / 3, std::move(then));  // Allows for base64.
}

void JsonChannel::End(const Refusal& status) {
  if (receiver_ == nullptr) {
    return;
  }
  deadline_.Cancel();
  counted_.End(static_cast<int>(status.code));
  loop_->Defer([receiver = std::exchange(receiver_, nullptr)] { receiver->Cancel(); });
  if (pieces_.is_open()) {
    exchange_->Abort();
  } else if (is_stream_ || has_begun_) {
    text_ += status.ok() ? std::string() : StreamError(status);
    Flush(HttpStatusOf(status.code));
    exchange_->End({});
  } else {
    exchange_->Send(status.ok() ? net::http::Reply{.body = std::move(text_)} : ErrorReply(status));
  }
}

}  // namespace cairn::door::etcd
