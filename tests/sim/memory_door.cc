#include "sim/memory_door.h"

#include <algorithm>
#include <array>

#include "base/common/check.h"
#include "core/engine/lagging_watches.h"

namespace cairn::sim {
namespace {

struct SmallLimit {
  std::size_t kv::PartLimits::* limit;
  std::size_t most;
  Situation crossed;
};
constexpr std::array<SmallLimit, 8> kSmallLimits = {{
    {&kv::PartLimits::entries, 2, Situation::kPartEndedByEntries},
    {&kv::PartLimits::entries, 6, Situation::kPartEndedByEntries},
    {&kv::PartLimits::bytes, 40, Situation::kPartEndedByBytes},
    {&kv::PartLimits::tombstones, 4, Situation::kPartEndedByErased},
    {&kv::PartLimits::blocks, 4, Situation::kPartEndedByBlocks},
    {&kv::PartLimits::block_bytes, 16'000, Situation::kPartEndedByBlockBytes},
    {&kv::PartLimits::versions, 40, Situation::kPartEndedByVersions},
    {&kv::PartLimits::lookups, 4, Situation::kPartEndedByCountingBack},
}};

bool HasRest(const api::RangeCall& call, const api::RangePart& part, Revision present) {
  return call.view == api::View::kChanges    ? part.revision < present
         : call.view == api::View::kVersions ? part.revision != 0
                                             : !part.next.empty();
}

/// A client drops a part that is too large, and asks for the rest of a part for ever.
void CheckPart(const api::RangeCall& call, const api::RangePart& part,
               const kv::PartLimits& limits) {
  CAIRN_CHECK(part.entries.size() <= limits.entries, "a part has no more entries than its limit");
  std::size_t bytes = 0;
  for (const api::Entry& entry : part.entries) {
    CAIRN_CHECK(bytes < limits.bytes, "only the last entry of a part exceeds its bytes");
    bytes += entry.key.size() + entry.value.size();
  }
  CAIRN_CHECK(part.next.empty() || part.next > call.from, "a part makes progress");
}

}  // namespace

engine::ReturnAddress MemoryDoor::Open(World::OnReply on_reply) {
  open_.emplace(++calls_, std::move(on_reply));
  return {.call_id = calls_};
}

void MemoryDoor::Queue(const engine::ReturnAddress& to, api::ReplyBody body) {
  auto call = open_.extract(to.call_id);
  CAIRN_CHECK(!call.empty(), "a call gets one reply");
  replies_.emplace_back(std::move(call.mapped()), std::move(body));
}

void MemoryDoor::Reply(const engine::ReturnAddress& to, const api::ReplyBody& body) {
  if (const auto* answer = std::get_if<api::Answer>(&body);
      is_from_pass_ && answer != nullptr && answer->code == Code::kCompacted) {
    world_->Note(Situation::kSharedPassCutOff);
  }
  Queue(to, body);
}

void MemoryDoor::ReplyWithRange(const engine::ReturnAddress& to, api::RangePart&& part) {
  CheckPart(*range_, part, env_->sizes.part_limits);
  has_rest_ = HasRest(*range_, part, env_->machine->revision());
  Queue(to, std::move(part));
}

void MemoryDoor::NoteSnapshot() {
  if (range_ != nullptr && range_->view == api::View::kAt &&
      range_->revision < env_->machine->revision()) {
    world_->Note(Situation::kPageRewound);
  }
}

void MemoryDoor::Defer(engine::InboundCall call) {
  const bool has_collected = call.collected != nullptr && !call.collected->part.entries.empty();
  const auto end = has_collected ? std::optional(call.collected->part.revision) : std::nullopt;
  if (std::exchange(pass_end_, end) == end && end) {
    world_->Note(Situation::kWatchesSharedAPass);
  }
  if (call.collected != nullptr && random_->Chance(0.2)) {
    held_.emplace(world_->now() + random_->Below(kSecond / 2), std::move(call));
    return;
  }
  const auto is_for_chain = [](const engine::InboundCall& one) {
    return std::holds_alternative<api::ChainCall>(one.body);
  };
  // A real door serves its connections in turn, so a flood of calls for the chain delays no other client.
  const auto place =
      is_for_chain(call) ? deferred_.end() : std::ranges::find_if(deferred_, is_for_chain);
  deferred_.insert(place, std::move(call));
}

void MemoryDoor::ServeDeferred(const std::function<std::size_t(engine::InboundCall&)>& serve,
                               const std::function<bool()>& time_is_up) {
  while (!held_.empty() && held_.begin()->first <= world_->now()) {
    deferred_.push_back(std::move(held_.extract(held_.begin()).mapped()));
  }
  const auto serve_in_small_parts = [&](engine::InboundCall& call) {
    range_ = std::get_if<api::RangeCall>(&call.body);
    is_from_pass_ = call.collected != nullptr;
    if (range_ == nullptr) {
      return serve(call);
    }
    kv::PartLimits& limits = env_->sizes.part_limits = {};
    limits.cache_bytes = random_->Chance(0.3) ? 0 : limits.cache_bytes;
    const SmallLimit& small = kSmallLimits.at(random_->Below(kSmallLimits.size()));
    limits.*small.limit = 1 + random_->Below(small.most);
    has_rest_.reset();
    const std::size_t bytes = serve(call);
    // A second read with the default limits shows whether the small one has ended the part.
    if (std::exchange(has_rest_, std::nullopt) == true) {
      limits = {};
      call.address = Open([](const api::ReplyBody&) {});
      serve(call);
      if (has_rest_ == false) {
        world_->Note(small.crossed);
      }
    }
    return bytes;
  };
  QueuedClients::ServeDeferred(serve_in_small_parts, time_is_up);
  range_ = nullptr;
  is_from_pass_ = false;
  pass_end_.reset();
}

}  // namespace cairn::sim
