#include "door/etcd/remote_api.h"

#include <atomic>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "door/asker.h"
#include "door/etcd/message_wire.h"
#include "door/etcd/methods.h"
#include "door/etcd/watch_stream.h"

namespace cairn::door::etcd {
namespace {

constexpr std::string_view kPackage = "/etcdserverpb.";

/// A call of a method that is in the table. Requests of a stream are served one after the other.
class MethodCall final : public GrpcReceiver, public std::enable_shared_from_this<MethodCall> {
 public:
  MethodCall(const Method* method, Backend* backend, Dialogues* dialogues,
             std::shared_ptr<const api::Caller> caller, std::shared_ptr<GrpcCall> call)
      : method_(method),
        backend_(backend),
        dialogues_(dialogues),
        caller_(std::move(caller)),
        call_(std::move(call)) {}

  void Receive(GrpcMessage message) override {
    waiting_.push_back(std::move(message));
    Serve();
  }
  void ReceiveEnd() override {
    has_ended_ = true;
    Serve();
  }
  void Cancel() override {
    is_over_ = true;
    waiting_.clear();
  }

 private:
  /// Serves the next request, if it is its turn.
  void Serve() {
    if (is_busy_ || is_over_) {
      return;
    }
    if (waiting_.empty()) {
      if (has_ended_) {
        End(method_->stream ? Refusal()
                            : Refuse(GrpcCode::kInvalidArgument, "there is no request"));
      }
      return;
    }
    is_busy_ = true;
    const GrpcMessage message = std::move(waiting_.front());
    waiting_.pop_front();
    const std::shared_ptr<google::protobuf::Message> request = method_->request();
    const std::shared_ptr<google::protobuf::Message> response = method_->response();
    if (!ReadMessage(message.bytes, request.get())) {
      return End(Refuse(GrpcCode::kInvalidArgument, "can't read the request"));
    }
    dialogues_->Begin(
        caller_,
        [self = shared_from_this(), room = message.room, request, response] {
          const Audience audience([&self] { return self->is_over_.load(); });
          response->Clear();
          return self->method_->serve(self->backend_, *request, response.get());
        },
        [self = shared_from_this(), response](const Refusal& refusal) {
          self->Answer(refusal, response->SerializeAsString());
        });
  }

  void Answer(const Refusal& refusal, const std::string& response) {
    if (!refusal.ok() || !method_->stream) {
      return End(refusal, refusal.ok() ? std::optional(response) : std::nullopt);
    }
    call_->Write(response, [self = shared_from_this()] {
      self->is_busy_ = false;
      self->Serve();
    });
  }

  void End(const Refusal& refusal, const std::optional<std::string>& last = std::nullopt) {
    is_over_ = true;
    call_->End(StatusOf(refusal), last);
  }

  const Method* const method_;
  Backend* const backend_;
  Dialogues* const dialogues_;
  const std::shared_ptr<const api::Caller> caller_;
  const std::shared_ptr<GrpcCall> call_;
  std::deque<GrpcMessage> waiting_;
  bool is_busy_ = false;
  bool has_ended_ = false;
  std::atomic<bool> is_over_ = false;  // long work reads it on another thread
};

/// Auth.Authenticate: the one call that needs no token. The token is the password.
class LogInCall final : public GrpcReceiver {
 public:
  LogInCall(const Guard* guard, std::shared_ptr<GrpcCall> call)
      : guard_(guard), call_(std::move(call)) {}

  void Receive(GrpcMessage message) override {
    etcdserverpb::AuthenticateRequest request;
    const bool is_whole = ReadMessage(message.bytes, &request);
    const Refusal refusal = is_whole ? guard_->log_in(request.name(), request.password())
                                     : Refuse(GrpcCode::kInvalidArgument, "can't read the request");
    etcdserverpb::AuthenticateResponse response;
    response.mutable_header();
    response.set_token(request.password());
    call_->End(StatusOf(refusal),
               refusal.ok() ? std::optional(response.SerializeAsString()) : std::nullopt);
  }
  void ReceiveEnd() override {}
  void Cancel() override {}

 private:
  const Guard* const guard_;
  const std::shared_ptr<GrpcCall> call_;
};

}  // namespace

RemoteApi::RemoteApi(Backend* backend, const AskLater& ask, const Post& post, Guard guard)
    : backend_(backend), dialogues_(ask, post, backend->writes()), guard_(std::move(guard)) {}

std::shared_ptr<GrpcReceiver> RemoteApi::Begin(const GrpcRequest& request,
                                               const std::shared_ptr<GrpcCall>& call) {
  const std::string rpc =
      request.path.starts_with(kPackage) ? request.path.substr(kPackage.size()) : std::string();
  if (rpc == "Auth/Authenticate") {
    return std::make_shared<LogInCall>(&guard_, call);
  }
  const Method* const method = FindRpc(rpc);
  const bool is_watch = rpc == "Watch/Watch";
  if (method == nullptr && !is_watch) {
    call->End(
        {static_cast<int>(GrpcCode::kUnimplemented), request.path + " is not served by cairn"},
        std::nullopt);
    return nullptr;
  }
  const auto caller = guard_.has_keys ? guard_.who_has(request.token) : nullptr;
  if (guard_.has_keys && caller == nullptr) {
    call->End(StatusOf(Refuse(GrpcCode::kUnauthenticated, "invalid auth token")), std::nullopt);
    return nullptr;
  }
  if (is_watch) {
    return std::make_shared<WatchStream>(backend_, &dialogues_, caller, call, request.needs_leader);
  }
  return std::make_shared<MethodCall>(method, backend_, &dialogues_, caller, call);
}

}  // namespace cairn::door::etcd
