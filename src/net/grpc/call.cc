#include "net/grpc/call.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <utility>

#include "base/common/check.h"

namespace cairn::net::grpc {
namespace {

constexpr std::string_view kContentType = "application/grpc";
// Limits the count because an empty message takes 5 bytes of the window, but far more in a queue.
constexpr std::size_t kMostHeld = 64;

// gRPC status codes.
constexpr int kDeadlineExceeded = 4;
constexpr int kResourceExhausted = 8;
constexpr int kUnimplemented = 12;
constexpr int kInternal = 13;

}  // namespace

bool IsCall(const http::Request& request) {
  const std::string_view type = request.Header("content-type").value_or("");
  return request.version == 20 && request.method == "POST" &&
         type.substr(0, type.find_first_of("+;")) == kContentType;
}

Call::Call(http::Loop* loop, http::ExchangePtr exchange, std::size_t most_message_bytes)
    : loop_(loop), exchange_(std::move(exchange)), reader_(most_message_bytes) {}

void Call::Serve(http::Loop* loop, const http::ExchangePtr& exchange,
                 std::size_t most_message_bytes, const Service& service) {
  const auto call = std::make_shared<Call>(loop, exchange, most_message_bytes);
  if (!call->TakeTimeout()) {
    return;
  }
  const std::shared_ptr<Receiver> receiver = service(call);
  if (call->is_over_) {
    return receiver != nullptr ? receiver->Cancel() : void();
  }
  CAIRN_CHECK(receiver != nullptr, "a service ends a call for which it has no receiver");
  call->receiver_ = receiver;
  exchange->OnGone([call] {
    if (const std::shared_ptr<Receiver> left = call->Finish()) {
      left->Cancel();
    }
  });
  exchange->OnBody([call](std::string_view piece, bool last) {
    call->reader_.Add(piece);
    call->has_last_ = last;
    call->Deliver();
  });
}

bool Call::TakeTimeout() {
  const std::optional<std::string_view> header = request().Header("grpc-timeout");
  if (!header) {
    return true;
  }
  const auto expire = [this] { End({kDeadlineExceeded, "context deadline exceeded"}); };
  const std::optional<Micros> timeout = ParseTimeout(*header);
  if (!timeout) {
    End({kInternal, "malformed grpc-timeout"});
  } else if (*timeout == 0) {
    expire();
  } else {
    timer_ = loop_->After(*timeout, expire);
  }
  return !is_over_;
}

void Call::Deliver() {
  const std::shared_ptr<Call> self = shared_from_this();
  while (!is_over_ && held_ < kMostHeld) {
    Message message;
    const Reader::Found found = reader_.Next(&message.bytes);
    if (found == Reader::Found::kCompressed) {
      return End({kUnimplemented, "messages must not be compressed"});
    }
    if (found == Reader::Found::kTooLarge) {
      return End({kResourceExhausted, "the message is larger than this server accepts"});
    }
    if (found == Reader::Found::kNothing) {
      if (std::exchange(has_last_, false)) {
        reader_.held() == 0 ? receiver_->ReceiveEnd()
                            : End({kInternal, "the request ends within a message"});
      }
      return;
    }
    ++held_;
    message.room = {nullptr, [self, bytes = kPrefixBytes + message.bytes.size()](void* /*none*/) {
                      self->Release(bytes);
                    }};
    receiver_->Receive(std::move(message));
  }
}

void Call::Release(std::size_t bytes) {
  if (is_over_) {
    return;
  }
  exchange_->Release(bytes);
  if (held_-- == kMostHeld) {
    loop_->Post([self = shared_from_this()] { self->Deliver(); });  // Yields to other calls.
  }
}

void Call::Transmit(std::string bytes) {
  if (std::exchange(has_begun_, true)) {
    exchange_->Write(std::move(bytes));
  } else {
    exchange_->Begin({.type = std::string(kContentType), .body = std::move(bytes)});
  }
}

void Call::Send(std::string_view message) {
  if (!is_over_) {
    CAIRN_CHECK(missing_ == 0, "the previous message is complete");
    Transmit(Frame(message));
  }
}

void Call::Begin(std::size_t bytes) {
  if (is_over_) {
    return;
  }
  CAIRN_CHECK(missing_ == 0, "the previous message is complete");
  if (bytes > std::numeric_limits<std::uint32_t>::max()) {
    return End({kResourceExhausted, "the response is larger than a message of gRPC can be"});
  }
  missing_ = bytes;
  Transmit(Prefix(bytes));
}

void Call::Write(std::string piece) {
  if (piece.size() > missing_) {
    missing_ = piece.size();
    End({});
  } else if (!is_over_) {
    missing_ -= piece.size();
    Transmit(std::move(piece));
  }
}

void Call::WhenRoom(std::function<void()> then, std::size_t bytes) {
  exchange_->WhenRoom(bytes, std::move(then));
}

void Call::End(const Status& status) {
  if (is_over_) {
    return;
  }
  const std::shared_ptr<Call> self = shared_from_this();  // The exchange drops its callbacks.
  if (std::shared_ptr<Receiver> receiver = Finish()) {
    loop_->Defer([receiver = std::move(receiver)] { receiver->Cancel(); });
  }
  code_ = missing_ > 0 && status.code == 0 ? kInternal : status.code;
  http::Headers trailers = {{"grpc-status", std::to_string(status.code)}};
  if (!status.message.empty()) {
    trailers.emplace_back("grpc-message", EncodeText(status.message));
  }
  if (missing_ > 0) {
    exchange_->Abort();
  } else if (has_begun_) {
    exchange_->End(std::move(trailers));
  } else {
    exchange_->Send({.type = std::string(kContentType), .headers = std::move(trailers)});
  }
}

std::shared_ptr<Receiver> Call::Finish() {
  is_over_ = true;
  timer_.Cancel();
  return std::exchange(receiver_, nullptr);
}

}  // namespace cairn::net::grpc
