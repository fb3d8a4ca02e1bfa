#pragma once
// The door through which all clients of a simulated node reach its engine. For each range, one limit of a part
// (core/kv/range.h) is small by chance, so that a few keys cross each of them.

#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/engine/environment.h"
#include "sim/world.h"
#include "tests/unit/core/engine/queued_clients.h"

namespace cairn::sim {

class MemoryDoor final : public engine::QueuedClients<> {
 public:
  /// Becomes the door of `env`. The pointers are not owned.
  MemoryDoor(World* world, engine::Environment* env, Random* random)
      : world_(world), env_(env), random_(random) {
    env->clients = this;
  }

  /// Returns the address for a new call.
  engine::ReturnAddress Open(World::OnReply on_reply);
  /// Clients may act on the node at once, so the world delivers the replies after the turn.
  using Replies = std::vector<std::pair<World::OnReply, api::ReplyBody>>;
  Replies TakeReplies() { return std::exchange(replies_, {}); }
  /// The engine has frozen its state.
  void NoteSnapshot();

  void Reply(const engine::ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const engine::ReturnAddress& to, api::RangePart&& part) override;
  [[nodiscard]] bool CanReply(const engine::ReturnAddress& /*to*/) const override {
    return random_->Chance(0.9);
  }
  void Defer(engine::InboundCall call) override;
  void ServeDeferred(const std::function<std::size_t(engine::InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  [[nodiscard]] bool CanServeDeferred() const override {
    return !deferred_.empty() || (!held_.empty() && held_.begin()->first <= world_->now());
  }

 private:
  void Queue(const engine::ReturnAddress& to, api::ReplyBody body);

  World* world_;
  engine::Environment* env_;
  Random* random_;
  std::unordered_map<std::uint64_t, World::OnReply> open_;
  std::uint64_t calls_ = 0;
  Replies replies_;
  // The clients of these watches do not read until the given time, so the past may be pruned meanwhile.
  std::multimap<Micros, engine::InboundCall> held_;
  const api::RangeCall* range_ = nullptr;  // The call that is being served.
  std::optional<bool> has_rest_;           // Set when that call has got a part.
  bool is_from_pass_ = false;              // That call has come from a shared pass.
  std::optional<Revision> pass_end_;  // Of the last call, if a shared pass has just deferred it.
};

}  // namespace cairn::sim
