#pragma once
// The guard: a second, small, separately written record of what the ledger must not forget. No mode
// of RocksDB detects a write-ahead log that was cut or deleted, so the ledger alone can't be
// trusted. A ledger that is behind its guard has forgotten (R7).
//
//   two slots of 512 bytes at 0 and 4096:
//   "cairngrd" | u32 version=2 | u64 commit counter | promised | accepted | u64 tip | u64 decided |
//   first 8 bytes of SHA-256 over what stands before | the rest of the head | zeros | such a checksum
//
//   the rest of the head   32 genesis hash | u32 node | u64 incarnation | 32 hash of the tip |
//                          u8 1: at a start | lifecycle (schema.h) | such a checksum over all that
//                          stands before
//
// With the rest, the guard has a second copy of the ledger's head (salvage.h says when that counts).
// Its lifecycle keeps an older release out even if the ledger's head is damaged.
//
// Version 1 is only read. It lacks the lifecycle and the last checksum, and may have zeros for the rest.
//
// A version above 1 must keep the magic and the version in place and end its 512 bytes with such a
// checksum, so that a flipped bit is not taken for a newer version.
//
// A write never goes to the slot that holds the newest record known to be durable. So the last
// synced record survives whatever a power loss does to the other slot. The file is created together
// with its first record (temporary name, synced, renamed), so an existing guard without a valid
// record is damaged, never new.

#include <optional>
#include <string>

#include "base/common/status.h"
#include "core/replica/effects.h"
#include "storage/files/files.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

struct GuardRecord {
  std::uint64_t commits = 0;
  replica::LedgerHead head;
  std::optional<HeadRecord> copy = {};  ///< The whole head, with these commits and registers.
  /// Written by a start or a stop, which moves the ledger's log to a table with this head.
  bool at_start = false;

  friend bool operator==(const GuardRecord&, const GuardRecord&) = default;
};

/// `guard` remembers more than `ledger`, so the ledger has forgotten.
[[nodiscard]] bool IsBehind(const GuardRecord& ledger, const GuardRecord& guard);

class Guard {
 public:
  /// The newest valid record of the file, or nothing if there is no file. Changes nothing.
  /// Integrity if the file exists and no slot is valid; Usage if a newer program wrote it.
  static Result<std::optional<GuardRecord>> Read(const std::string& path);
  /// Like Read, but ready to write. `last()` is durable when Open returns.
  static Result<Guard> Open(const std::string& path);

  [[nodiscard]] const std::optional<GuardRecord>& last() const { return last_; }
  /// Writes the record; if `sync`, it is durable on return. The first record of a new file is
  /// always durable. After an error this process must not write the file again.
  Status Write(const GuardRecord& record, bool sync);

  /// These two surround the start of a ledger with this head. A record `at_start` never names a
  /// head that is older than the one in the newest table of a start, whenever the power fails.
  /// Require: there is a record.
  Status BeforeStart(const HeadRecord& head);
  Status AfterStart(const HeadRecord& head);

 private:
  Guard(FileDescriptor file, std::string path, std::optional<GuardRecord> last, int free_slot);

  FileDescriptor file_;  // not valid until the first record is written
  std::string path_;
  std::optional<GuardRecord> last_;
  int free_slot_ = 0;  // the one that doesn't hold the newest durable record
};

}  // namespace cairn::storage
