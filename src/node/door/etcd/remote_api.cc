#include "node/door/etcd/remote_api.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/check.h"
#include "net/grpc/call.h"
#include "node/door/etcd/admission.h"
#include "node/door/etcd/message_wire.h"
#include "node/door/etcd/methods.h"
#include "node/door/etcd/watch_stream.h"

namespace cairn::door::etcd {
namespace {

constexpr std::string_view kPackage = "/etcdserverpb.";

class GrpcChannel final : public Channel {
 public:
  GrpcChannel(Context context, std::shared_ptr<net::grpc::Call> call,
              std::shared_ptr<MethodCounts> counts)
      : Channel(std::move(context)), call_(std::move(call)), counted_(std::move(counts)) {}
  ~GrpcChannel() override { counted_.End(call_->code()); }

  Refusal Parse(const Incoming& request, Message* message) const override {
    counted_.Received(request.bytes.size());
    return ReadMessage(request.bytes, message)
               ? Refusal()
               : Refuse(GrpcCode::kInvalidArgument, "can't read the request");
  }
  void Send(const Message& message) override {
    const std::string bytes = message.SerializeAsString();
    counted_.Sent(bytes.size());
    call_->Send(bytes);
  }
  void Open(std::size_t bytes, const google::protobuf::FieldDescriptor* field) override {
    ++depth_;
    if (field == nullptr) {
      call_->Begin(bytes);
    } else {
      pieces_ += FieldPrefix(*field, bytes);
    }
  }
  void Add(const Message& piece) override {
    CAIRN_CHECK(piece.AppendToString(&pieces_), "a chunk of a reply is smaller than 2 GiB");
  }
  void Close() override {
    if (--depth_ == 0) {
      Flush();
    }
  }
  void AwaitRoom(std::size_t bytes, Room then) override {
    Flush();
    call_->WhenRoom(std::move(then), bytes);
  }
  void End(const Refusal& status) override {
    call_->End({static_cast<int>(status.code), status.text});
  }

 private:
  void Flush() {
    if (!pieces_.empty()) {
      counted_.Sent(pieces_.size());
      call_->Write(std::exchange(pieces_, {}));
    }
  }

  const std::shared_ptr<net::grpc::Call> call_;
  CountedCall counted_;
  std::string pieces_;
  std::size_t depth_ = 0;
};

std::shared_ptr<Receiver> BeginRpc(Port* port, const std::shared_ptr<net::grpc::Call>& call) {
  const std::string_view path = call->request().path;
  const std::string_view rpc = path.starts_with(kPackage) ? path.substr(kPackage.size()) : path;
  const Method* const method = FindRpc(rpc);
  Channel::Context context{.has_deadline = call->request().Header("grpc-timeout").has_value()};
  Refusal refusal =
      method == nullptr && rpc != "Watch/Watch"
          ? Refusal{GrpcCode::kUnimplemented, std::string(path) + " is not served by cairn" +
                                                  (rpc.starts_with("Auth/") ? kUsersAdvice : "")}
          : Admit(port->bridge(), call->request(),
                  method != nullptr && method->kind == Method::Kind::kOpen, &context);
  if (refusal.ok()) {
    refusal = AdmitStream(method, port, &context);
  }
  auto channel = std::make_shared<GrpcChannel>(std::move(context), call, port->calls.Of(rpc));
  if (!refusal.ok()) {
    channel->End(refusal);
    return nullptr;
  }
  if (channel->context().share != nullptr) {
    call->AllowIdleStart();  // The stream counts toward its client's share while it waits.
  }
  return method != nullptr ? BeginCall(method, port, std::move(channel))
                           : std::make_shared<WatchStream>(port, std::move(channel));
}

}  // namespace

void ServeGrpc(Port* port, const net::http::ExchangePtr& exchange) {
  net::grpc::Call::Serve(&port->bridge().loop(), exchange, kMostRequestBytes,
                         [port](const auto& call) { return BeginRpc(port, call); });
}

net::http::Reply GrpcErrorReply(const Refusal& refusal) {
  return {.type = "application/grpc",
          .headers = {{"grpc-status", std::to_string(static_cast<int>(refusal.code))},
                      {"grpc-message", net::grpc::EncodeText(refusal.text)}}};
}

}  // namespace cairn::door::etcd
