#pragma once
// A backup file holds the blocks first..last of a chain, and a signed head that vouches for them.
// A full backup begins at slot 0, and a base may stand for its first blocks; an incremental one begins behind
// the file before it. An archive file holds only blocks: the next backup in its series vouches for them.
//
//   file    "cairnbak" | u8 version=1 | frames
//   frame   u8 kind | u32 length | bytes | u64 XXH3 of these three, with the seed version - 1
//
//   1 start   string name | 32 hash of block 1 | u64 first slot | 32 its parent | u64 last slot
//   2 base    the first: u64 slot | 32 digest | u64 bytes of the index. Then one for each piece of the index,
//             and one for each part of the checkpoint (core/checkpoint/index.h)
//   3 block   as the chain encodes it (core/chain/block_format.h)
//   4 head    a kept head (core/replica/proofs/heads.h), right behind its newest block, or before the first block
//   5 proof   of a head whose newest block is the last one (core/chain/proof.h)
//   6 end     u64 number of frames before it
//   7 archive the start of an archive file, with the content of 1
//
// All versions keep the form of a frame. So the seed tells a newer file from a changed version byte.
// docs/internals/backup-format.md has the rules.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::backup {

inline constexpr std::string_view kMagic = "cairnbak";
inline constexpr std::uint8_t kFileVersion = 1;

enum class FrameKind : std::uint8_t {
  kStart = 1,
  kBase = 2,
  kBlock = 3,
  kHead = 4,
  kProof = 5,
  kEnd = 6,
  kArchive = 7,
};
/// Bytes of a frame before its content, and behind it.
inline constexpr std::size_t kFrameFrontBytes = 5;
inline constexpr std::size_t kFrameBackBytes = 8;

/// The index of a base travels in pieces of this size, in calls and in frames. The last one may be shorter.
inline constexpr std::size_t kIndexPieceBytes = std::size_t{256} << 10;
[[nodiscard]] constexpr std::uint64_t PiecesOfIndex(std::uint64_t bytes) {
  return (bytes + kIndexPieceBytes - 1) / kIndexPieceBytes;
}

/// What a file says of itself in its first frame.
struct Start {
  std::string name = {};  ///< Of the cluster.
  Hash formed = {};       ///< Hash of block 1.
  Slot first = 0;
  Hash parent = {};  ///< Hash of the block before `first`; zero in a full backup.
  Slot last = 0;     ///< `first` - 1 if an incremental backup found no new block.
  bool is_archive = false;

  friend bool operator==(const Start&, const Start&) = default;
};

/// The checkpoint that stands for the blocks up to its slot.
struct BaseName {
  Slot slot = 0;  ///< 0: there is none.
  Hash digest = {};
  std::uint64_t index_bytes = 0;
};

/// A head that leads verifiers from one list of signers to the next.
struct KeptHead {
  Slot size = 0;  ///< It covers the blocks below this slot.
  std::string note = {};

  friend bool operator==(const KeptHead&, const KeptHead&) = default;
};

/// Takes the next bytes of a file.
using Sink = std::function<Status(std::string_view bytes)>;

/// The bytes of one file.
struct Source {
  std::string name = {};  ///< For messages.
  /// Fills the front of the buffer and returns the number of bytes; 0: the file has ended.
  std::function<Result<std::size_t>(std::span<char> buffer)> read = {};
};
/// A source of bytes in memory.
[[nodiscard]] Source SourceOf(std::string name, std::string bytes);

[[nodiscard]] std::string EncodeStart(const Start& start);
/// Integrity if the bytes are not what EncodeStart returns for a possible file.
[[nodiscard]] Result<Start> DecodeStart(std::string_view bytes, FrameKind kind = FrameKind::kStart);
/// "17-4096.cairn".
[[nodiscard]] std::string ArchiveName(Slot first, Slot last);
/// The first and the last slot; nothing unless ArchiveName returns this name.
[[nodiscard]] std::optional<std::pair<Slot, Slot>> SlotsOfArchive(std::string_view name);
/// Usage, for a file that is sound and that this program can't read. `sign`: how that shows.
[[nodiscard]] Status NeedsNewerProgram(const std::string& sign);
/// `frame`: kind, length and content.
[[nodiscard]] std::uint64_t FrameChecksum(std::string_view frame, std::uint8_t version);

}  // namespace cairn::backup
