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
constexpr std::size_t kMaxUnreleasedMessages = 64;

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

Call::Call(http::Loop* loop, http::ExchangePtr exchange, std::size_t max_message_bytes)
    : loop_(loop), exchange_(std::move(exchange)), reader_(max_message_bytes) {}

void Call::Serve(http::Loop* loop, const http::ExchangePtr& exchange, std::size_t max_message_bytes,
                 const Service& service) {
  const auto call = std::make_shared<Call>(loop, exchange, max_message_bytes);
  if (!call->SetDeadline()) {
    return;
  }
  const std::shared_ptr<Receiver> receiver = service(call);
  if (call->is_finished_) {
    return receiver != nullptr ? receiver->Cancel() : void();
  }
  CAIRN_CHECK(receiver != nullptr, "a service ends a call for which it has no receiver");
  call->receiver_ = receiver;
  exchange->OnCancel([call] {
    if (const std::shared_ptr<Receiver> detached = call->Finish()) {
      detached->Cancel();
    }
  });
  exchange->OnBody([call](std::string_view chunk, bool last) {
    call->reader_.Add(chunk);
    call->end_pending_ = last;
    call->Deliver();
  });
}

bool Call::SetDeadline() {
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
  return !is_finished_;
}

void Call::Deliver() {
  const std::shared_ptr<Call> self = shared_from_this();
  while (!is_finished_ && unreleased_messages_ < kMaxUnreleasedMessages) {
    Message message;
    const Reader::ReadResult result = reader_.Next(&message.bytes);
    if (result == Reader::ReadResult::kCompressed) {
      return End({kUnimplemented, "messages must not be compressed"});
    }
    if (result == Reader::ReadResult::kTooLarge) {
      return End({kResourceExhausted, "the message is larger than this server accepts"});
    }
    if (result == Reader::ReadResult::kIncomplete) {
      if (std::exchange(end_pending_, false)) {
        reader_.buffered() == 0 ? receiver_->ReceiveEnd()
                                : End({kInternal, "the request ends within a message"});
      }
      return;
    }
    ++unreleased_messages_;
    message.reservation = {nullptr, [self, bytes = kPrefixBytes + message.bytes.size()](
                                        void* /*none*/) { self->Release(bytes); }};
    receiver_->Receive(std::move(message));
  }
}

void Call::Release(std::size_t bytes) {
  if (is_finished_) {
    return;
  }
  exchange_->Release(bytes);
  if (unreleased_messages_-- == kMaxUnreleasedMessages) {
    loop_->Post([self = shared_from_this()] { self->Deliver(); });  // Yields to other calls.
  }
}

void Call::Transmit(std::string bytes) {
  if (std::exchange(headers_sent_, true)) {
    exchange_->Write(std::move(bytes));
  } else {
    exchange_->Begin({.type = std::string(kContentType), .body = std::move(bytes)});
  }
}

void Call::Send(std::string message) {
  Begin(message.size());
  Write(std::move(message));
}

void Call::Begin(std::size_t bytes) {
  if (is_finished_) {
    return;
  }
  CAIRN_CHECK(remaining_bytes_ == 0, "the previous message is complete");
  if (bytes > std::numeric_limits<std::uint32_t>::max()) {
    return End({kResourceExhausted, "the response is larger than a message of gRPC can be"});
  }
  remaining_bytes_ = bytes;
  Transmit(Prefix(bytes));
}

void Call::Write(std::string chunk) {
  if (chunk.size() > remaining_bytes_) {
    remaining_bytes_ = chunk.size();
    End({});
  } else if (!is_finished_) {
    remaining_bytes_ -= chunk.size();
    Transmit(std::move(chunk));
  }
}

void Call::WhenWritable(std::function<void()> callback, std::size_t bytes) {
  exchange_->WhenWritable(bytes, std::move(callback));
}

void Call::End(const Status& status) {
  if (is_finished_) {
    return;
  }
  const std::shared_ptr<Call> self = shared_from_this();  // The exchange drops its callbacks.
  if (std::shared_ptr<Receiver> receiver = Finish()) {
    loop_->Defer([receiver = std::move(receiver)] { receiver->Cancel(); });
  }
  code_ = remaining_bytes_ > 0 && status.code == 0 ? kInternal : status.code;
  http::Headers trailers = {{"grpc-status", std::to_string(status.code)}};
  if (!status.message.empty()) {
    trailers.emplace_back("grpc-message", PercentEncode(status.message));
  }
  if (remaining_bytes_ > 0) {
    exchange_->Abort();
  } else if (headers_sent_) {
    exchange_->End(std::move(trailers));
  } else {
    exchange_->Send({.type = std::string(kContentType), .headers = std::move(trailers)});
  }
}

std::shared_ptr<Receiver> Call::Finish() {
  is_finished_ = true;
  timer_.Cancel();
  return std::exchange(receiver_, nullptr);
}

}  // namespace cairn::net::grpc
