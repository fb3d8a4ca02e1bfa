#include "node/ports/etcd/grpc_server.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/check.h"
#include "net/grpc/call.h"
#include "node/ports/etcd/admission.h"
#include "node/ports/etcd/message_wire.h"
#include "node/ports/etcd/methods.h"
#include "node/ports/etcd/watch_stream.h"

namespace cairn::ports::etcd {
namespace {

constexpr std::string_view kPackage = "/etcdserverpb.";

class GrpcChannel final : public Channel {
 public:
  GrpcChannel(Context context, std::shared_ptr<net::grpc::Call> call,
              std::shared_ptr<MethodMetrics> metrics)
      : Channel(std::move(context)), call_(std::move(call)), tracker_(std::move(metrics)) {}
  ~GrpcChannel() override { tracker_.End(call_->code()); }

  RpcStatus Parse(const RawRequest& request, Message* message) const override {
    tracker_.RecordReceived(request.bytes.size());
    return ParseMessage(request.bytes, message)
               ? RpcStatus()
               : EtcdError(GrpcCode::kInvalidArgument, "can't read the request");
  }
  void Send(const Message& message) override {
    std::string bytes = message.SerializeAsString();
    tracker_.RecordSent(bytes.size());
    call_->Send(std::move(bytes));
  }
  void BeginMessage(std::size_t bytes, const google::protobuf::FieldDescriptor* field) override {
    ++depth_;
    if (field == nullptr) {
      call_->Begin(bytes);
    } else {
      buffer_ += EncodeFieldPrefix(*field, bytes);
    }
  }
  void AddChunk(const Message& chunk) override {
    CAIRN_CHECK(chunk.AppendToString(&buffer_), "a chunk of a reply is smaller than 2 GiB");
  }
  void AddSharedChunk(SharedChunk* chunk) override {
    if (chunk->wire.empty()) {
      chunk->wire = chunk->message->SerializeAsString();
    }
    buffer_ += chunk->wire;
  }
  void EndMessage() override {
    if (--depth_ == 0) {
      Flush();
    }
  }
  [[nodiscard]] bool HasSpareCapacity(std::size_t bytes) const override {
    return call_->HasSpareCapacity(bytes);
  }
  void AwaitCapacity(std::size_t bytes, CapacityCallback callback) override {
    Flush();
    call_->WhenWritable(std::move(callback), bytes);
  }
  void End(const RpcStatus& status) override {
    call_->End({static_cast<int>(status.code), status.message});
  }

 private:
  void Flush() {
    if (!buffer_.empty()) {
      tracker_.RecordSent(buffer_.size());
      call_->Write(std::exchange(buffer_, {}));
    }
  }

  const std::shared_ptr<net::grpc::Call> call_;
  CallTracker tracker_;
  std::string buffer_;
  std::size_t depth_ = 0;
};

std::shared_ptr<Receiver> BeginRpc(PortState* port, const std::shared_ptr<net::grpc::Call>& call) {
  const std::string_view path = call->request().path;
  const std::string_view rpc = path.starts_with(kPackage) ? path.substr(kPackage.size()) : path;
  const Method* const method = FindMethodByRpc(rpc);
  Channel::Context context{.has_deadline = call->request().Header("grpc-timeout").has_value()};
  RpcStatus status =
      method == nullptr && rpc != "Watch/Watch"
          ? RpcStatus{GrpcCode::kUnimplemented, std::string(path) + " is not served by cairn"}
          : AdmitRequest(port->bridge(), call->request(),
                         method != nullptr && method->kind == Method::Kind::kPublic, &context);
  if (status.ok()) {
    status = AdmitStream(method, port, &context);
  }
  auto channel =
      std::make_shared<GrpcChannel>(std::move(context), call, port->call_metrics.Find(rpc));
  if (!status.ok()) {
    channel->End(status);
    return nullptr;
  }
  if (channel->context().stream_permit != nullptr) {
    call->AllowIdleStart();  // The stream counts toward its client's share while it waits.
  }
  return method != nullptr ? BeginCall(method, port, std::move(channel))
                           : std::make_shared<WatchStream>(port, std::move(channel));
}

}  // namespace

void ServeGrpc(PortState* port, const net::http::ExchangePtr& exchange) {
  net::grpc::Call::Serve(&port->bridge().loop(), exchange, kMaxWireRequestBytes,
                         [port](const auto& call) { return BeginRpc(port, call); });
}

net::http::Reply GrpcErrorReply(const RpcStatus& status) {
  return {.type = "application/grpc",
          .headers = {{"grpc-status", std::to_string(static_cast<int>(status.code))},
                      {"grpc-message", net::grpc::PercentEncode(status.message)}}};
}

}  // namespace cairn::ports::etcd
