#pragma once
// The byte format of the ledger: its keys, its head record and its block records. No other file
// knows it. Integers are little-endian, except for the slot in a key: it is big-endian, so that
// byte order is chain order.
//
//   key      "b" u64 slot                         value   u8 version=1 | encoded block
//                                                         (core/chain/block_format.h), or version 2:
//                                                         its location (block_files.h)
//   key      "f"                     value   the holes, if there are any
//   key      "h"                     value   the head
//
//   head     u8 version=4 | 32 genesis hash | u32 node | u64 incarnation | u64 commits |
//            registers | 32 hash of the tip | lifecycle | 8 checksum
//            Versions 2 and 3 lack the lifecycle, and are only read.
//   marker   u8 version=5 | 8 checksum
//   lifecycle  u32 greatest cluster version seen | u64 base | 32 digest | 32 era | u64 erased
//   holes    u8 version=1 | u32 count | count times: u64 first | u64 last | 32 hash of the last
//            | 8 checksum
//   registers  promised | accepted | u64 tip | u64 decided
//   ballot   u64 round | u32 node | u64 incarnation
//   checksum the first 8 bytes of SHA-256 over everything before it. Every version has it, so that
//            a flipped bit is not taken for another version
//
// The keys "f" and "h" are in the column family "head", and "h" in the default column family is the
// marker. A ledger begins with all keys in the default column family (storage/migration/move_head.cc).
//
// The batch that first writes a block of a later cluster version, decided or not, also records that
// version in the head. So no release reads a block that it does not know and takes it for damage.
//
// The head names the hash of the tip and the node that owns the ledger. So all undecided blocks can
// be verified from the head down, and a ledger that was copied from another node is detected.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "base/common/status.h"
#include "base/common/version.h"
#include "core/replica/effects.h"

namespace cairn::storage {

inline constexpr std::uint8_t kBlockRecordVersion = 1;
inline constexpr std::uint8_t kLocationVersion = 2;
inline constexpr std::uint8_t kHeadVersion = 4;
inline constexpr std::uint8_t kMovedHeadVersion = 5;
inline constexpr std::uint8_t kOldestHeadVersion = 2;
inline constexpr std::uint8_t kHolesVersion = 1;
inline constexpr std::size_t kChecksumBytes = 8;

/// The fields that head version 4 adds.
struct Lifecycle {
  /// The greatest cluster version that a block of this ledger has ever needed. It never falls.
  ClusterVersion version = kFirstVersion;
  Slot base = 0;     ///< The slot of the checkpoint on which the blocks stand; 0: genesis.
  Hash digest = {};  ///< Of that checkpoint.
  Hash era = {};  ///< The hash of the block of the last restore or recovery; zeros: there was none.
  Slot erased = 0;  ///< For redaction: values are erased up to this slot. Always 0.

  friend bool operator==(const Lifecycle&, const Lifecycle&) = default;
};

/// Everything that the ledger remembers besides the blocks. It is part of every batch.
struct HeadRecord {
  Hash genesis;
  NodeId node = 0;  ///< The owner of this ledger, and its incarnation.
  Incarnation incarnation = 0;
  std::uint64_t commits = 0;  ///< The number of batches so far, including the creation.
  replica::LedgerHead head;
  Hash tip_hash;
  Lifecycle lifecycle = {};

  friend bool operator==(const HeadRecord&, const HeadRecord&) = default;
};

[[nodiscard]] std::string BlockKey(Slot slot);
/// The slot of a block's key; empty for any other key.
[[nodiscard]] std::optional<Slot> SlotOfKey(std::string_view key);
[[nodiscard]] std::string_view HolesKey();
[[nodiscard]] std::string_view HeadKey();

[[nodiscard]] std::string EncodeHead(const HeadRecord& record);
/// Errors don't name a path. Integrity, "its checksum does not fit"; Usage, naming both versions,
/// if the checksum fits and the format or the cluster version is not this program's.
[[nodiscard]] Result<HeadRecord> DecodeHead(std::string_view bytes);
/// Returns the record that replaces a moved head. Older releases refuse it as a head of a newer format.
[[nodiscard]] std::string MovedHeadMarker();

[[nodiscard]] std::string EncodeHoles(const std::vector<replica::Hole>& holes);
/// Like DecodeHead. Integrity unless the holes are ascending and not adjacent.
[[nodiscard]] Result<std::vector<replica::Hole>> DecodeHoles(std::string_view bytes);

/// Decodes an encoded block and verifies it; it must be that of `slot`. Integrity, without a path.
/// `spare`: see chain::DecodeBlock.
[[nodiscard]] Result<BlockPtr> DecodeBlockOf(Slot slot, std::string_view encoded,
                                             std::shared_ptr<Block> spare = nullptr);
/// The same for a record of version 1.
[[nodiscard]] Result<BlockPtr> DecodeBlockRecord(std::string_view bytes, Slot slot,
                                                 std::shared_ptr<Block> spare = nullptr);

/// The hash of a block and of the one below it, by the header alone.
struct HeaderFacts {
  Hash hash;
  Hash parent;
};
/// Integrity, without a path, if the record has no header. The requests are not looked at.
[[nodiscard]] Result<HeaderFacts> HeaderOfRecord(std::string_view bytes);

/// Shared with the guard, which stores the same registers.
void WriteRegisters(Writer& writer, const replica::LedgerHead& head);
[[nodiscard]] replica::LedgerHead ReadRegisters(Reader& reader);
void WriteLifecycle(Writer& writer, const Lifecycle& lifecycle);
[[nodiscard]] Lifecycle ReadLifecycle(Reader& reader);
/// Usage, naming both versions, if this program does not speak the cluster version.
[[nodiscard]] Status CheckSpoken(const Lifecycle& lifecycle);
[[nodiscard]] std::string Checksum(std::string_view bytes);

/// "commit 12, promised 3.1, accepted 3.1, tip 7, decided 6".
[[nodiscard]] std::string Describe(std::uint64_t commits, const replica::LedgerHead& head);

}  // namespace cairn::storage
