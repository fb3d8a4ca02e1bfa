#pragma once
// The table of the etcd methods that cairn serves, except Watch. gRPC and the JSON gateway share
// it, because its handlers work on parsed messages.

#include <cstdint>
#include <memory>
#include <string_view>

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

struct Method {
  std::string_view path;  ///< The HTTP path below /v3/; empty if there is none.
  /// The gRPC name: "Service/Method" in etcdserverpb, or else the full path. Empty for an alias.
  std::string_view rpc;
  enum class Kind : std::uint8_t {
    kUnary,
    kBidiStream,    ///< Many requests, each with a response. Needs `new_receiver`.
    kServerStream,  ///< One request, many responses (Job::Send).
    kPublic,        ///< Unary, and needs no credentials.
  } kind;
  std::unique_ptr<Message> (*new_request)();
  std::unique_ptr<Message> (*new_response)();
  /// Requires: the messages come from the two functions above.
  RpcStatus (*serve)(Job* job, Message* request, Message* response);
  /// If set, creates the method's own receiver, which replaces the three functions above.
  std::shared_ptr<Receiver> (*new_receiver)(PortState* port,
                                            std::shared_ptr<Channel> channel) = nullptr;
};

/// Both return null if cairn does not serve the method.
[[nodiscard]] const Method* FindMethodByPath(std::string_view path);
[[nodiscard]] const Method* FindMethodByRpc(std::string_view rpc);

/// Registers the metrics of all methods, including Watch.
void RegisterMethods(CallMetrics* metrics);
/// Returns the gRPC name under which calls of `method` are counted. Null stands for Watch.
[[nodiscard]] std::string_view RpcName(const Method* method);

/// Charges a bidirectional stream to its client's share, or rejects it. Null stands for Watch.
[[nodiscard]] RpcStatus AdmitStream(const Method* method, PortState* port,
                                    Channel::Context* context);

/// Returns the receiver for a call of the method.
[[nodiscard]] std::shared_ptr<Receiver> BeginCall(const Method* method, PortState* port,
                                                  std::shared_ptr<Channel> channel);

}  // namespace cairn::ports::etcd
