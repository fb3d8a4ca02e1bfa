#pragma once
// A node for the tests of ops: the real state machine and its reads, without a cluster.

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "api/operation.h"
#include "api/ops/op.h"
#include "api/ops/session.h"
#include "api/transaction_format.h"
#include "core/chain/block_format.h"
#include "core/kv/history.h"
#include "core/kv/range.h"

namespace cairn::ops::testing {

using Entries = std::vector<api::Entry>;

class FakeNode {
 public:
  explicit FakeNode(std::uint64_t max_sessions = 100) : machine_(&table_, max_sessions, 0) {}

  /// Decides the request in a block of its own.
  api::Answer Apply(const Request& request) {
    EXPECT_TRUE(!api::FindOperation(request.op)->is_client_op || api::CheckRequest(request).ok());
    chain_.push_back(chain::Seal(machine_.applied() + 1, machine_.applied_hash(),
                                 1000 + machine_.applied(), {request}));
    const kv::Outcome outcome = machine_.Apply(*chain_.back()).at(0);
    index_.Add(*chain_.back(), machine_);
    return {outcome.code,
            api::DescribeOutcome(outcome.code),
            outcome.slot,
            forgets_results ? "" : machine_.ResultOf(request.client, request.sequence),
            0,
            outcome.revision};
  }
  /// The request of another client.
  api::Answer Do(cairn::Op op, std::string key, std::string value, ClientId client = 999) {
    ++sequence_;
    return Apply(
        {client, sequence_, sequence_, machine_.applied(), op, std::move(key), std::move(value)});
  }
  void Put(std::string key, std::string value) {
    Do(cairn::Op::kPut, std::move(key), std::move(value));
  }
  api::Answer Do(const api::Transaction& transaction) {
    return Do(cairn::Op::kTxn, {}, api::EncodeTransaction(transaction));
  }

  api::ReplyBody Answer(const api::CallBody& body) {
    ++calls;
    if (const auto* write = std::get_if<api::Write>(&body)) {
      ++writes;
      return Apply(write->request);
    }
    if (std::holds_alternative<api::Hello>(body)) {
      api::Welcome welcome;
      welcome.decided = machine_.applied();
      return welcome;
    }
    const auto& call = std::get<api::RangeCall>(body);
    const auto read = [this](const api::RangeCall& some) -> Result<api::RangePart> {
      // Only the state can omit values.
      const bool is_present = some.view == api::View::kAt && some.revision == machine_.revision();
      return some.view == api::View::kPresent || (is_present && some.may_omit_values)
                 ? kv::ReadRange(machine_, some, limits)
                 : history_.Read(some, limits);
    };
    const Result<api::RangePart> part =
        call.keys.empty() ? read(call) : kv::ReadKeys(call, limits, read, [] { return false; });
    if (!part.ok()) {
      return api::Answer{part.status().code(), part.status().message(), 0, {}, 0,
                         machine_.compacted()};
    }
    for (const api::Entry& entry : part->entries) {
      values += entry.value.empty() ? 0 : 1;
    }
    return part.value();
  }

  /// Drives the op until its next output (true) or its end.
  bool Pull(Op* op) {
    for (;;) {
      const Step step = op->Next(now);
      if (step.kind == Step::Kind::kCall) {
        const std::optional<api::Answer> refusal = before ? before(*step.call) : std::nullopt;
        op->OnReply(refusal ? *refusal : Answer(*step.call));
      } else if (step.kind == Step::Kind::kWait) {
        now = step.until;
      } else {
        return step.kind == Step::Kind::kOutput;
      }
    }
  }
  /// All entries up to the end, without the fields that only the past has.
  Entries Drain(CompositeOp* op) {
    Entries all;
    while (Pull(op)) {
      Append(op->entries(), &all);
    }
    return all;
  }
  static void Append(const Entries& entries, Entries* all) {
    for (const api::Entry& entry : entries) {
      all->push_back(entry);
      all->back().time = 0;
    }
  }

  /// The store as it is.
  [[nodiscard]] Entries Present(const std::string& from = {}, const std::string& to = {}) const {
    Entries all;
    api::RangeCall call{.from = from, .to = to};
    do {
      const api::RangePart part = kv::ReadRange(machine_, call);
      Append(part.entries, &all);
      call.from = part.next;
    } while (!call.from.empty());
    return all;
  }
  [[nodiscard]] Revision revision() const { return machine_.revision(); }

  Session session{[id = ClientId{1000}]() mutable { return ++id; }};
  kv::PartLimits limits;
  bool forgets_results = false;
  /// Runs before each call, and may answer it in place of the node.
  std::function<std::optional<api::Answer>(const api::CallBody&)> before;
  Micros now = kSecond;
  int calls = 0;
  int writes = 0;
  int values = 0;  ///< That ranges have returned.

 private:
  Sequence sequence_ = 0;
  kv::MemoryTable table_;
  kv::MemoryTable index_table_;
  kv::StateMachine machine_;
  kv::VersionIndex index_{&index_table_};
  std::vector<BlockPtr> chain_;
  kv::History history_{&machine_, &index_, [this](Slot slot) { return chain_.at(slot - 1); }};
};

inline api::Answer Unavailable() { return {Code::kUnavailable, "no leader", 0, {}}; }

inline std::string KeyOf(int number) { return "k" + std::to_string(10'000 + number); }

}  // namespace cairn::ops::testing
