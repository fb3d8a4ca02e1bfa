#pragma once
// What clients were told, compared with the chain. Every answer names a place in the chain: a write
// the block that decided it, a read the slot at which it read. So the chain is the witness: each
// answer must be the one of a sequential replay (the model of the store, tests/kv/store_model.h), and
// what was answered before another operation began must stand before it in the chain. This takes
// linear time and covers transactions, which history.h does not.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "common/block.h"
#include "kv/state_machine.h"
#include "ops/query.h"

namespace cairn::sim {

class AnswerCheck {
 public:
  /// Of a request.
  using Name = std::pair<ClientId, Sequence>;

  /// A put, delete or transaction was answered, with a decided outcome.
  void AddWrite(ClientId client, Sequence sequence, const api::Answer& answer, Micros called,
                Micros returned);
  /// A linearizable read was answered.
  void AddRead(const std::string& key, const api::Answer& answer, Micros called, Micros returned);
  /// All pages of a range were read, at `range.revision`.
  void AddRange(const api::RangeCall& range, bool descending, std::uint64_t count,
                std::vector<api::Entry> entries);
  /// A scan was read to its end.
  void AddScan(const ops::Query& query, const ops::Summary& found, std::vector<api::Entry> entries);
  /// A watch has told what these events have replaced, unless `previous` is empty.
  void AddPrevious(std::vector<api::Entry> events, std::vector<api::Entry> previous);
  /// A client abandoned a write, and then began another one, which was acknowledged. The first one is applied
  /// before the second, or never.
  void AddOrder(Name abandoned, Name later) { orders_.emplace_back(abandoned, later); }
  /// The versions of a key were read, at least one. Those up to `compacted` may be missing.
  void AddVersions(std::vector<api::Entry> versions, Revision compacted);
  /// A watch from the first revision on has had `before` events, then these, and stands at `watch` now.
  void AddEvents(const api::RangeCall& watch, std::size_t before, std::vector<api::Entry> events);
  /// A keep-alive was confirmed at slot `first`, and `last` was decided before its time was over: the
  /// blocks between them must not expire the lease.
  void AddKeepAlive(api::LeaseId lease, Slot first, Slot last) {
    kept_.push_back({lease, first, last});
  }

  /// Returns nothing if all answers agree with the chain: the blocks from slot 1 on, which `fold`, a
  /// new state machine, applies. Else a sentence about one that does not.
  [[nodiscard]] std::optional<std::string> FirstViolation(const std::vector<BlockPtr>& chain,
                                                          kv::StateMachine* fold) const;

 private:
  /// A place between the requests of the chain; a read stands behind those of its block.
  struct Place {
    Slot slot = 0;
    std::size_t index = 0;

    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Told {
    ClientId client = 0;  // 0: a read
    Sequence sequence = 0;
    std::string key;
    api::Answer answer;
    Micros called = 0;
    Micros returned = 0;
  };
  /// Something that a client was told of the store's changes.
  struct Claim {
    std::string what;
    std::function<bool(const std::vector<api::Entry>& changes)> holds;
  };
  struct Kept {
    api::LeaseId lease = 0;
    Slot first = 0;
    Slot last = 0;
  };
  class Replay;

  std::vector<Told> told_;
  std::vector<Claim> claims_;
  std::vector<Kept> kept_;
  std::vector<std::pair<Name, Name>> orders_;
};

}  // namespace cairn::sim
