#include "node/observe/trace_details.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/json/block_json.h"
#include "api/json/status_json.h"
#include "api/operation.h"
#include "api/ops/write.h"
#include "base/common/coding.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

/// The web page shows at most this many slots of each disk.
constexpr std::size_t kTracedBlocks = 8;
constexpr std::size_t kTracedIds = 8;
constexpr std::size_t kTracedHashDigits = 12;
constexpr std::size_t kTracedMessageBytes = 400;

text::Json TracedBlocks(std::span<const BlockPtr> blocks) {
  text::Json list = text::Json::array();
  for (const BlockPtr& block : blocks.last(std::min(blocks.size(), kTracedBlocks))) {
    const std::span<const Request> requests = block->requests;
    text::Json json{{"slot", block->slot()},
                    {"hash", block->hash.Hex().substr(0, kTracedHashDigits)},
                    {"count", requests.size()},
                    {"ids", text::Json::array()}};
    for (const Request& request : requests.first(std::min(requests.size(), kTracedIds))) {
      json["ids"].push_back(RequestId(request.client, request.sequence));
    }
    if (!requests.empty() && requests.front().client == 0) {
      json["op"] = api::NameOf(requests.front().op);
    }
    list.push_back(std::move(json));
  }
  return list;
}

}  // namespace

std::string RequestId(ClientId client, Sequence sequence) {
  return text::ClientText(client) + "/" + std::to_string(sequence);
}

std::string RequestDetail(const std::string& id, const Request& request) {
  text::Json summary = json::RequestSummary(request);
  if (ops::IsFence(request)) {
    summary["op"] = "fence";
  }
  return text::Dump({{"id", id}, {"request", std::move(summary)}});
}

std::string ReplyDetail(const std::string& id, const api::Answer& answer, bool is_awaited,
                        bool is_retried) {
  return text::Dump({{"id", id},
                     {"outcome", std::string(CodeName(answer.code))},
                     {"slot", answer.slot},
                     {"reason", answer.message.substr(0, kTracedMessageBytes)},
                     {"awaited", is_awaited},
                     {"retried", is_retried}});
}

text::Json StateDetail(const api::StatusReport& report) {
  const text::Json status = json::LiveNodeJson(report.replica.node, &report);
  text::Json state{{"faults", text::Json::array()}};
  for (const auto& fault : status["faults"].items()) {
    state["faults"].push_back(fault.key());
  }
  for (const char* const field : {"role", "links", "full", "members", "members_at"}) {
    state[field] = status.value(field, text::Json());
  }
  return state;
}

text::Json DiskDetail(const replica::LedgerHead& head, const paxos::Log& log) {
  return {{"decided", log.decided()},
          {"disk",
           {{"promised", json::BallotJson(head.promised)},
            {"accepted", json::BallotJson(head.accepted)},
            {"tip", head.tip},
            {"decided", head.decided}}},
          {"blocks", TracedBlocks(NewestBlocks(log, 1, head.tip))}};
}

std::string SyncDetail(const replica::LedgerWrite& write) {
  const Slot written = write.blocks.empty() ? write.head.tip + 1 : write.blocks.front()->slot();
  return text::Dump(
      {{"written", write.base ? 0 : written}, {"blocks", TracedBlocks(write.blocks)}});
}

std::string BlocksDetail(std::span<const BlockPtr> blocks) {
  return text::Dump({{"blocks", TracedBlocks(blocks)}});
}

std::vector<BlockPtr> NewestBlocks(const paxos::Log& log, Slot first, Slot last) {
  std::vector<BlockPtr> blocks;
  for (Slot slot = std::max(first, last - std::min<Slot>(last, kTracedBlocks - 1)); slot <= last;
       ++slot) {
    if (BlockPtr block = log.At(slot)) {
      blocks.push_back(std::move(block));
    }
  }
  return blocks;
}

bool ChangedNoKey(const Block& block, const kv::StateMachine& machine) {
  const auto writes_keys = [](const Request& request) {
    const api::OperationInfo* const row = api::FindOperation(request.op);
    return row != nullptr && (row->has_key || api::IsTransaction(request.op));
  };
  if (machine.paused() || block.slot() > machine.applied() || block.requests.empty() ||
      !std::ranges::all_of(block.requests, writes_keys)) {
    return false;
  }
  // A block's effects begin with the revision before the block. Pruning deletes them.
  const auto revision_before = [&machine](Slot slot) -> std::optional<Revision> {
    const auto effects = machine.store().table().Get(kv::EffectsRecorder::RowKey(slot));
    return effects ? std::optional(Reader(*effects).Varint()) : std::nullopt;
  };
  const std::optional<Revision> before = revision_before(block.slot());
  return before &&
         before == (block.slot() == machine.applied() ? machine.revision()
                                                      : revision_before(block.slot() + 1));
}

}  // namespace cairn::node
