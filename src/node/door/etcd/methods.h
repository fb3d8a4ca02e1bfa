#pragma once
// The table of etcd's remote procedures that cairn serves, except watches. Each protocol of the door
// finds them here: a row translates no bytes, only messages.

#include <cstdint>
#include <memory>
#include <string_view>

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

struct Method {
  std::string_view path;  ///< Of HTTP, below /v3/; empty: it has none.
  /// Of gRPC: "Service/Method" in etcdserverpb, otherwise the whole path. Empty: an older name of another row.
  std::string_view rpc;
  enum class Kind : std::uint8_t {
    kUnary,
    kStream,  ///< Takes many requests, and answers each. It needs `begin`.
    kFeed,    ///< Takes one request, and has many responses (Job::Send).
    kOpen,    ///< Unary, and needs no credentials.
  } kind;
  std::unique_ptr<Message> (*request)();
  std::unique_ptr<Message> (*response)();
  /// Requires: messages of the types above.
  Refusal (*serve)(Job* job, Message* request, Message* response);
  /// Not null: the method has a receiver of its own, in place of the three functions above.
  std::shared_ptr<Receiver> (*begin)(Port* port, std::shared_ptr<Channel> channel) = nullptr;
};

/// Null if it is not served.
[[nodiscard]] const Method* FindMethod(std::string_view path);
[[nodiscard]] const Method* FindRpc(std::string_view rpc);

/// Adds all that is served, watches included.
void AddMethodsTo(CallCounts* calls);
/// Under which name a call of the method is counted. Null: a watch.
[[nodiscard]] std::string_view CountedName(const Method* method);

/// Counts a call that can stay open for long towards its client's share, or refuses it. Null: a watch.
[[nodiscard]] Refusal AdmitStream(const Method* method, Port* port, Channel::Context* context);

/// Returns the receiver for a call of the method.
[[nodiscard]] std::shared_ptr<Receiver> BeginCall(const Method* method, Port* port,
                                                  std::shared_ptr<Channel> channel);

}  // namespace cairn::door::etcd
