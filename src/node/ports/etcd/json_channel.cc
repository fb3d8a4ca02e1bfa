#include "node/ports/etcd/json_channel.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/json.h"
#include "net/grpc/framing.h"

namespace cairn::ports::etcd {
namespace {

constexpr Micros kMaxCallTimeout = kSecond * 3600 * 24 * 365;
// Bounds the receiver's queue, in which even a two-byte request takes much more memory.
constexpr std::size_t kMaxRequestsPerBatch = 64;

std::size_t SizeInBase64(std::size_t bytes) { return bytes + bytes / 3; }

std::string FormatStreamError(const RpcStatus& status) {
  return text::Dump({{"error",
                      {{"grpc_code", static_cast<int>(status.code)},
                       {"http_code", ToHttpStatus(status.code)},
                       {"message", status.message}}}}) +
         "\n";
}

}  // namespace

net::http::Reply ErrorReply(const RpcStatus& status) {
  net::http::Reply reply{.status = ToHttpStatus(status.code),
                         .body = text::Dump({{"error", status.message},
                                             {"message", status.message},
                                             {"code", static_cast<int>(status.code)}})};
  if (status.code == GrpcCode::kUnauthenticated) {
    reply.headers.emplace_back("WWW-Authenticate", "Bearer");
  }
  return reply;
}

JsonChannel::JsonChannel(Context context, net::http::Loop* loop, net::http::ExchangePtr exchange,
                         bool is_stream, std::shared_ptr<MethodMetrics> metrics)
    : Channel(std::move(context)),
      loop_(loop),
      exchange_(std::move(exchange)),
      is_stream_(is_stream),
      tracker_(std::move(metrics)) {}

void JsonChannel::Serve(const std::shared_ptr<Receiver>& receiver, std::string_view requests) {
  receiver_ = receiver;
  requests_ = requests;
  exchange_->OnCancel([self = shared_from_this()] {
    self->deadline_.Cancel();
    std::exchange(self->receiver_, nullptr)->Cancel();
  });
  if (const std::optional<Micros> timeout =
          net::grpc::ParseTimeout(exchange_->request().Header("grpc-timeout").value_or(""))) {
    deadline_ = loop_->After(std::min(*timeout, kMaxCallTimeout), [this] {
      End({GrpcCode::kDeadlineExceeded, "context deadline exceeded"});
    });
  }
  Deliver();
}

void JsonChannel::Deliver() {
  std::shared_ptr<void> batch;
  for (std::size_t left = kMaxRequestsPerBatch; left > 0 && receiver_ != nullptr; --left) {
    std::string request(ConsumeDocument(&requests_));
    if (batch == nullptr && !requests_.empty()) {
      batch = {this, [self = shared_from_this()](void* /*channel*/) {
                 if (self->receiver_ != nullptr && !self->requests_.empty()) {
                   self->loop_->Post([self] { self->Deliver(); });
                 }
               }};
    }
    receiver_->Receive({.bytes = std::move(request), .reservation = batch});
    if (receiver_ != nullptr && requests_.empty()) {
      return receiver_->ReceiveEnd();
    }
  }
}

void JsonChannel::Flush(int status) {
  if (!std::exchange(has_sent_headers_, true)) {
    exchange_->Begin({.status = status, .body = std::exchange(buffer_, {})});
  } else if (!buffer_.empty()) {
    exchange_->Write(std::exchange(buffer_, {}));
  }
}

RpcStatus JsonChannel::Parse(const RawRequest& request, Message* message) const {
  return FromJson(request.bytes, message);
}

void JsonChannel::Send(const Message& message) {
  BeginMessage(0, nullptr);
  AddChunk(message);
  EndMessage();
}

void JsonChannel::BeginMessage(std::size_t /*bytes*/,
                               const google::protobuf::FieldDescriptor* field) {
  buffer_ += is_stream_ && field == nullptr ? "{\"result\":" : "";
  writer_.BeginMessage(field);
}

void JsonChannel::EndMessage() {
  writer_.EndMessage();
  if (is_stream_ && !writer_.is_open()) {
    buffer_ += "}\n";
    Flush();  // Some clients expect one document in each HTTP chunk.
  }
}

bool JsonChannel::HasSpareCapacity(std::size_t bytes) const {
  return exchange_->HasSpareCapacity(SizeInBase64(bytes));
}

void JsonChannel::AwaitCapacity(std::size_t bytes, CapacityCallback callback) {
  if (writer_.is_open()) {
    Flush();
  }
  exchange_->WhenWritable(SizeInBase64(bytes), std::move(callback));
}

void JsonChannel::End(const RpcStatus& status) {
  if (receiver_ == nullptr) {
    return;
  }
  deadline_.Cancel();
  tracker_.End(static_cast<int>(status.code));
  loop_->Defer([receiver = std::exchange(receiver_, nullptr)] { receiver->Cancel(); });
  if (writer_.is_open()) {
    exchange_->Abort();
  } else if (is_stream_ || has_sent_headers_) {
    buffer_ += status.ok() ? std::string() : FormatStreamError(status);
    Flush(ToHttpStatus(status.code));
    exchange_->End({});
  } else {
    exchange_->Send(status.ok() ? net::http::Reply{.body = std::move(buffer_)}
                                : ErrorReply(status));
  }
}

}  // namespace cairn::ports::etcd
