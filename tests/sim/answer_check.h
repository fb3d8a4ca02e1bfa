#pragma once
// What clients were told, compared with the chain. Every answer names a place in the chain: a write
// the block that decided it, a read the slot at which it read. So the chain is the witness: each
// answer must be the one of a sequential replay (the model of the store, tests/unit/core/kv/store_model.h), and
// what was answered before another operation began must stand before it in the chain. This takes
// linear time and covers transactions, which history.h does not. An operation that was open during a
// restore must agree with the chain before it or with the one after it.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "api/ops/scan_query.h"
#include "base/common/block.h"
#include "sim/era.h"
#include "sim/replay.h"

namespace cairn::sim {

class AnswerCheck {
 public:
  using Name = Replay::Name;
  /// How far a watch of the keys from "u" on has come.
  struct Watched {
    Revision since = 1;      ///< Where it began.
    Revision revision = 1;   ///< It has had all changes up to this one,
    std::size_t events = 0;  ///< and so many in all.
    std::string from = "u";  ///< Its range, as in api::RangeCall.
    std::string to = {};
  };

  /// A put, delete or transaction was answered, with a decided outcome.
  void AddWrite(ClientId client, Sequence sequence, const api::Answer& answer, Micros called,
                Micros returned);
  /// A linearizable read was answered.
  void AddRead(const std::string& key, const api::Answer& answer, Micros called, Micros returned);
  /// A transaction without writes was answered as a linearizable read.
  void AddReadOnly(const std::string& transaction, const api::Answer& answer, Micros called,
                   Micros returned);
  /// All pages of a range were read, at `range.revision`.
  void AddRange(const api::RangeCall& range, bool descending, std::uint64_t count,
                std::vector<api::Entry> entries);
  /// A scan was read to its end.
  void AddScan(const ops::ScanQuery& query, const ops::ScanSummary& found,
               std::vector<api::Entry> entries);
  /// A watch has told what these events have replaced, unless `previous` is empty.
  void AddPrevious(std::vector<api::Entry> events, std::vector<api::Entry> previous);
  /// A client abandoned a write, and then began another one, which was acknowledged. The first one is applied
  /// before the second, or never. Requires: all of that happened in one era.
  void AddOrder(Name abandoned, Name later, std::size_t era = 0) {
    orders_.push_back({abandoned, later, era});
  }
  /// The versions of a key were read, at least one. Those up to `compacted` may be missing.
  void AddVersions(std::vector<api::Entry> versions, Revision compacted);
  /// The watch has had these events next, and stands at `revision` now. Updates `watch`.
  void AddEvents(Watched* watch, Revision revision, std::vector<api::Entry> events);
  /// The watch, which may have seen changes up to `seen`, has ended with kCompacted and `first`. Only a
  /// restore or a base may do that: `pruned` is the greatest revision below `first` at which a node had one.
  /// Sets `watch` to where it begins again.
  void AddCutOff(Watched* watch, Revision seen, Revision first, Revision pruned = 0);
  /// A keep-alive was confirmed at slot `first`, and `last` was decided before its time was over: the
  /// blocks between them must not expire the lease.
  void AddKeepAlive(api::LeaseId lease, Slot first, Slot last, std::size_t era = 0) {
    kept_.push_back({lease, first, last, era});
  }

  /// Returns nothing if all answers agree with the chains of the eras, each of which has its replay.
  /// Else a sentence about one that does not.
  [[nodiscard]] std::optional<std::string> FirstViolation(const std::vector<Era>& eras,
                                                          const std::deque<Replay>& replays) const;

 private:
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
    std::function<bool(const Replay&)> holds;
    Revision read_at = 0;  // 0: it is a watch
  };
  struct Kept {
    api::LeaseId lease = 0;
    Slot first = 0;
    Slot last = 0;
    std::size_t era = 0;
  };
  struct Order {
    Name abandoned;
    Name later;
    std::size_t era = 0;
  };
  using Changes = std::vector<api::Entry>;

  /// The claim is about the store at this revision.
  void AddClaim(std::string what, Revision revision, std::function<bool(const Changes&)> holds);
  [[nodiscard]] static std::optional<std::string> Objection(const Told& told, const Replay& replay);
  /// Requires: there is no objection to any answer.
  [[nodiscard]] std::optional<std::string> OutOfOrder(const Era& era, const Replay& replay) const;
  [[nodiscard]] std::optional<std::string> BrokenPromise(std::size_t era,
                                                         const Replay& replay) const;

  std::vector<Told> told_;
  std::vector<Claim> claims_;
  std::vector<Kept> kept_;
  std::vector<Order> orders_;
};

}  // namespace cairn::sim
