#pragma once
// The replay of one era's chain, by the real state machine in whole blocks and by the model of the store
// (tests/unit/core/kv/store_model.h). It compares the two, and remembers what the checks of answers look up.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/state_machine.h"
#include "sim/retention_model.h"
#include "sim/roll.h"
#include "unit/core/kv/store_model.h"

namespace cairn::sim {

/// Equal tables have equal digests. The effects of the blocks up to `base` do not count.
[[nodiscard]] std::uint64_t DigestOf(const kv::TableView& table, Slot base = 0);

class Replay {
 public:
  /// Of a request.
  using Name = std::pair<ClientId, Sequence>;
  /// A place between the requests of the chain; a read stands behind those of its block.
  struct Place {
    Slot slot = 0;
    std::size_t index = 0;

    friend auto operator<=>(const Place&, const Place&) = default;
  };
  /// The first copy of a request that has a decided outcome. Any later copy gets the same outcome.
  struct Applied {
    Place place;
    Code code = Code::kOk;
    Revision revision = 0;
    std::string result;  ///< Of a transaction.
  };
  using MakeMachine = std::function<kv::StateMachine(kv::Table*)>;

  explicit Replay(const MakeMachine& make) : machine_(make(&table_)) {}
  Replay(const Replay&) = delete;
  Replay& operator=(const Replay&) = delete;

  /// Applies the next block. Returns a sentence if an outcome is not that of the model, or breaks the
  /// rules of the cluster version, of pruning or of members.
  [[nodiscard]] std::optional<std::string> Take(const Block& block);

  [[nodiscard]] const kv::MemoryTable& table() const { return table_; }
  [[nodiscard]] const kv::StoreModel& model() const { return model_; }
  [[nodiscard]] const std::vector<kv::Skip>& skips() const { return skips_; }
  /// Null if the chain has not applied the request.
  [[nodiscard]] const Applied* Find(const Name& name) const;
  /// What the request at this place has changed.
  [[nodiscard]] std::span<const api::Entry> ChangesBy(Place place) const;
  /// The leases that have expired, and where.
  [[nodiscard]] const std::vector<std::pair<Slot, api::LeaseRevoke>>& expiries() const {
    return expiries_;
  }
  /// The revision after the slot; nothing if the chain is shorter.
  [[nodiscard]] std::optional<Revision> RevisionAt(Slot slot) const {
    return slot < revisions_.size() ? std::optional(revisions_[slot]) : std::nullopt;
  }
  /// Whether the store was at this revision.
  [[nodiscard]] bool Had(Revision revision) const;
  /// Whether a recovery has kept the revision's block, which nobody knew as decided.
  [[nodiscard]] bool Doubts(Revision revision) const;
  [[nodiscard]] bool DoubtsBlock(Slot slot) const { return doubted_.contains(slot); }
  /// Whether a skip cuts off a watch at this revision that has seen changes up to `seen`, and tells it to
  /// begin again behind `to`.
  [[nodiscard]] bool CutsOff(Revision revision, Revision seen, Revision to) const;
  /// The revisions that both stores had, and that changed other things in each.
  [[nodiscard]] std::vector<Revision> Ambiguities(const Replay& other) const;

 private:
  /// These two return what is wrong with the request or its outcome.
  [[nodiscard]] const char* TakeRequest(const Request& request, const kv::Outcome& outcome,
                                        Place place);
  [[nodiscard]] const char* TakeOwn(const Request& request, const Block& block);
  /// Whether the last request has deleted or attached more keys than version 1 allows.
  [[nodiscard]] bool ExceedsFirstVersion(std::size_t changes_before) const;

  kv::MemoryTable table_;
  kv::StateMachine machine_;
  kv::StoreModel model_;
  RetentionModel retention_;
  Roll roll_;
  ClusterVersion version_ = kFirstVersion;
  std::vector<Revision> revisions_{1};  // by slot
  std::map<Name, Applied> applied_;
  std::vector<std::pair<Slot, api::LeaseRevoke>> expiries_;
  std::map<Place, std::pair<std::size_t, std::size_t>>
      changes_at_;  // offset and count in the model
  std::vector<kv::Skip> skips_;
  std::set<Slot> doubted_;
};

}  // namespace cairn::sim
