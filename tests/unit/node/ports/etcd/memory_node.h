#pragma once
// What a door asks a node for, answered from a store in memory: one node, no network, no disk.

#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "api/call.h"
#include "api/lease.h"
#include "core/chain/block_format.h"
#include "core/kv/history.h"
#include "core/kv/range.h"
#include "core/kv/state_machine.h"
#include "core/kv/version_index.h"
#include "node/ports/etcd/port_state.h"

namespace cairn::ports::etcd::testing {

class MemoryNode {
 public:
  /// For doors: any thread may call it.
  std::optional<api::ReplyBody> Answer(const api::CallBody& call) {
    const std::lock_guard lock(mutex_);
    return std::visit([this](const auto& body) { return Serve(body); }, call);
  }
  /// What a node tells its doors.
  [[nodiscard]] NodeFacts Standing() {
    const std::lock_guard lock(mutex_);
    return {
        .term = 5, .leader = 1, .revision = machine_.revision(), .compacted = machine_.compacted()};
  }
  [[nodiscard]] static ServerConfig FactsForTests() {
    ServerConfig facts{.self = 1};
    facts.find_node = [](const std::string& host, std::uint16_t port) -> Result<Member> {
      return host == "listed" && port == 1 ? Member{.id = 7, .address = {host, 5, 1, 0, 6}}
                                           : Member{.address = {.host = host, .peer_port = port}};
    };
    facts.cluster.bytes.fill(7);
    return facts;
  }
  [[nodiscard]] static api::StatusReport ReportForTests() {
    api::StatusReport report;
    report.replica.leader = 1;
    report.replica.quorum = true;
    report.replica.ballot.round = 5;
    report.disk = {.ledger = 700, .state = 300, .total = 1000, .live = 100};
    report.listens = {"a", 3, 1, 0, 2};
    report.members.table.entries = {{.id = 1, .address = report.listens},
                                    {.id = 2, .address = {"b", 3, 1}}};
    return report;
  }

 private:
  static api::ReplyBody Failure(Code code, Revision revision = 0) {
    return api::Answer{.code = code, .message = "it failed", .value = {}, .revision = revision};
  }
  api::ReplyBody Serve(const api::Hello& /*call*/) {
    return api::Welcome{1, "test", {}, machine_.applied(), 1};
  }
  api::ReplyBody Serve(const api::StatusCall& /*call*/) { return ReportForTests(); }
  api::ReplyBody Serve(const api::Write& write) {
    std::vector<Request> requests = {write.request};
    if (machine_.applied() == 0) {
      requests.insert(requests.begin(), MakeVersionRequest(kFloorVersion));
    }
    const BlockPtr block = chain::Seal(machine_.applied() + 1, machine_.applied_hash(),
                                       1000 + machine_.applied(), std::move(requests));
    const kv::Outcome outcome = machine_.Apply(*block).back();
    index_.Add(*block, machine_);
    chain_.push_back(block);
    return api::Answer{.code = outcome.code,
                       .message = {},
                       .slot = outcome.slot,
                       .value = machine_.ResultOf(write.request.client, write.request.sequence),
                       .revision = outcome.revision};
  }
  api::ReplyBody Serve(const api::RangeCall& range) {
    if (!range.transaction.empty()) {
      bool is_cut = false;
      return kv::ReadTransaction(&machine_, range.transaction, &is_cut);
    }
    if (range.view == api::View::kPresent) {
      return kv::ReadRange(machine_, range);
    }
    kv::KeyFilter filter;
    if (range.selector) {
      range.selector->BeginRead(machine_.revision());
      filter = [&range](std::string_view key) { return range.selector->WantsChange(key); };
    }
    Result<api::RangePart> part = history_.Read(range, {}, filter);
    return part.ok() ? api::ReplyBody(std::move(part).value())
                     : Failure(part.status().code(), machine_.compacted());
  }
  api::ReplyBody Serve(const api::LeaseCall& call) {
    std::vector<api::LeaseState> found;
    for (const auto& [id, lease] : machine_.leases().all()) {
      if (call.id == 0 || call.id == id) {
        found.push_back({id, lease.seconds, lease.seconds * kSecond});
      }
    }
    return api::Answer{
        .message = {}, .value = api::EncodeLeases(found), .revision = machine_.revision()};
  }
  template <typename Other>
  api::ReplyBody Serve(const Other& /*call*/) {
    return Failure(Code::kOther);
  }

  std::mutex mutex_;
  kv::MemoryTable table_;
  kv::MemoryTable index_table_;
  kv::StateMachine machine_{&table_, 10};
  kv::VersionIndex index_{&index_table_};
  std::vector<BlockPtr> chain_;
  kv::History history_{&machine_, &index_, [this](Slot slot) { return chain_.at(slot - 1); }};
};

}  // namespace cairn::ports::etcd::testing
