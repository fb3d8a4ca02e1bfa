#pragma once
// Acquires a lock or wins an election with etcd's recipe. Each candidate puts a key below NAME/
// with its lease. The oldest key is first, and every other candidate waits for the deletion of its
// predecessor. `cairn lock`, the library and etcd's services run this op, and `etcdctl lock` uses
// the same keys.
//
// The op succeeds when its key is first, and ends with kNotFound if the key is gone by then. Once
// the key exists, the op retries while the cluster is unavailable. While it waits, it emits an
// empty output about once a second.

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

struct QueueOptions {
  std::string name = {};
  std::string value = {};
  api::LeaseId lease = 0;
  std::uint32_t grant_seconds = 0;  ///< If not 0, the op first grants the lease with this TTL.
  /// Selects the keys below `prefix` that are candidates. If null, all keys are, as in etcd.
  bool (*is_candidate)(const api::Entry& entry, const std::string& prefix) = nullptr;
  /// Supplies `stale` and `wait_ms` for the watch of the predecessor.
  WatchQuery watch = {.stale = true};
};

/// Returns the key of a lease in the queue `name`, spelled as in etcd.
[[nodiscard]] std::string KeyInQueue(const std::string& name, api::LeaseId lease);
/// Returns the query that finds the first entry of the queue `name`.
[[nodiscard]] ScanQuery FirstInQueueQuery(const std::string& name);

class WaitInQueue final : public CompositeOp {
 public:
  /// The session must outlive the op. A lease that is already in the queue keeps its position.
  WaitInQueue(Session* session, QueueOptions options, const Timeouts& timeouts = {});

  [[nodiscard]] const std::string& key() const { return key_; }
  /// After success, these return the key's creation revision and a revision at which it was first.
  [[nodiscard]] Revision created() const { return created_; }
  [[nodiscard]] Revision revision() const { return revision_; }

  /// Deletes the key and ends the op with kUnavailable. Keeps a key that may have been first before
  /// the op began, or that was written since. May abandon the call in flight, so call Next.
  void Leave();

 private:
  enum class Phase : std::uint8_t {
    kNew,
    kGranting,
    kEntering,
    kScanning,  ///< Reads the op's own key and its predecessor.
    kWaiting,   ///< Waits for the deletion of the predecessor.
    kLeaving,
    kDeleting,
  };

  void Advance() override;
  [[nodiscard]] bool HandlesFailure(const Status& failure) const override;
  void Enter();
  void OnEntered();
  void StartScan();
  void OnScanOutput();
  void OnChanges();
  void OnFailure(const Status& failure);
  void Delete();

  Session* const session_;
  QueueOptions options_;
  const std::string key_;
  Phase phase_ = Phase::kNew;
  Status leave_reason_;  // Ok unless the op is leaving the queue.
  Revision created_ = 0;
  Revision written_revision_ = 0;
  Revision revision_ = 0;
  bool may_delete_ = false;
  bool has_key_ = false;  // The last scan found the op's own key.
  std::optional<api::Entry> predecessor_;
  std::optional<Write> grant_;
  std::optional<Transact> write_;
  std::optional<Scan> scan_;
  std::optional<Watch> watch_;
};

}  // namespace cairn::ops
