#include "node/ports/etcd/stream_limiter.h"

#include "net/http/server_options.h"

namespace cairn::ports::etcd {

StreamLimiter::StreamLimiter(std::size_t max_connections) {
  const net::http::ServerOptions server;
  // The server lets large bodies use only half of its request memory.
  budgets_ = std::make_shared<Budgets>(
      Budgets{.connections = engine::Budget(max_connections),
              .streams = engine::Budget(server.max_streams),
              .body_bytes = engine::Budget(server.max_request_bytes / 2)});
}

std::shared_ptr<void> StreamLimiter::Acquire(const Channel::Context& call) {
  const api::Caller* const client = call.caller.get();
  if (client == nullptr) {
    return budgets_;
  }
  const std::pair key(client->name, call.connection);
  const std::size_t connections = budgets_->calls.contains(key) ? 0 : 1;
  if ((connections > 0 && !budgets_->connections.Allows(client)) ||
      !budgets_->streams.Allows(client) ||
      (call.body_bytes > 0 && !budgets_->body_bytes.Allows(client, call.body_bytes))) {
    return nullptr;
  }
  ++budgets_->calls[key];
  budgets_->connections.Acquire(client, connections);
  budgets_->streams.Acquire(client);
  budgets_->body_bytes.Acquire(client, call.body_bytes);
  return {this, [budgets = budgets_, caller = call.caller, key, bytes = call.body_bytes](void*) {
            budgets->body_bytes.Release(caller.get(), bytes);
            budgets->streams.Release(caller.get());
            if (--budgets->calls.at(key) == 0) {
              budgets->calls.erase(key);
              budgets->connections.Release(caller.get());
            }
          }};
}

}  // namespace cairn::ports::etcd
