#pragma once
// Waits for a lock, or to win an election, by etcd's recipe. Each candidate has a key below NAME/ with its
// lease. The oldest key is first, and each other one waits for the end of the key created right before it.
// `cairn lock`, the library and etcd's services run this op, and `etcdctl lock` uses the same keys.
//
// The op ends with ok when its key is first, and with kNotFound if that key is gone by then. Once it has its
// key, it outlasts any time without a leader. While it waits, it has an empty output about every second.

#include <cstdint>
#include <optional>
#include <string>

#include "api/lease.h"
#include "api/ops/op.h"
#include "api/ops/scan.h"
#include "api/ops/transact.h"
#include "api/ops/watch.h"
#include "api/ops/write.h"

namespace cairn::ops {

struct Candidacy {
  std::string name = {};
  std::string value = {};
  api::LeaseId lease = 0;
  std::uint32_t grant_seconds = 0;  ///< Not 0: the op first grants the lease, for so long.
  /// Selects the keys below `prefix` that are candidates. Null: all keys are, as in etcd.
  bool (*is_candidate)(const api::Entry& entry, const std::string& prefix) = nullptr;
  /// The watch of the preceding key uses `stale` and `wait_ms` from this query.
  WatchQuery watch = {.stale = true};
};

/// The key of a lease in a queue, as etcd spells it.
[[nodiscard]] std::string KeyInQueue(const std::string& name, api::LeaseId lease);
/// Finds the first entry of a queue.
[[nodiscard]] Query FirstInQueue(const std::string& name);

class Queue final : public Compound {
 public:
  /// The session must outlive the op. A lease that has a key in the queue keeps its place.
  Queue(Session* session, Candidacy candidacy, const Terms& terms = {});

  [[nodiscard]] const std::string& key() const { return key_; }
  /// After a good end: the revision that created the key, and one at which it was first.
  [[nodiscard]] Revision created() const { return created_; }
  [[nodiscard]] Revision revision() const { return revision_; }

  /// Gives up: the op deletes its key, and ends with kUnavailable. It keeps a key that may have been first
  /// before the op began, or that somebody has written since. It may void the open call: call Next.
  void Leave();

 private:
  enum class Phase : std::uint8_t {
    kNew,
    kGranting,
    kEntering,
    kLooking,  ///< Reads its own key and the preceding key.
    kWaiting,  ///< Waits for the deletion of the preceding key.
    kLeaving,
    kDeleting,
  };

  void Advance() override;
  [[nodiscard]] bool Survives(const Status& failure) const override;
  void Enter();
  void TakeEntry();
  void Look();
  void TakeRead();
  void TakeChanges();
  void TakeFailure(const Status& failure);
  void Delete();

  Session* const session_;
  Candidacy candidacy_;
  const std::string key_;
  Phase phase_ = Phase::kNew;
  Status why_;  // it leaves; ok: it stays
  Revision created_ = 0;
  Revision written_ = 0;
  Revision revision_ = 0;
  bool may_delete_ = false;
  bool has_key_ = false;             // The last read has found its own key.
  std::optional<api::Entry> found_;  // The preceding key.
  std::optional<Write> grant_;
  std::optional<Transact> write_;
  std::optional<Scan> scan_;
  std::optional<Watch> watch_;
};

}  // namespace cairn::ops
