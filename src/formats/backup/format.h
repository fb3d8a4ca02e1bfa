#pragma once
// The backup file format. A file holds the blocks first..last of a chain and a signed head that
// covers them. A full backup starts at slot 0, and a base may replace its first blocks. An
// incremental backup continues the previous file. An archive file holds only blocks, which the next
// backup in its series authenticates.
//
//   file    "cairnbak" | u8 version=1 | frames
//   frame   u8 kind | u32 length | bytes | u64 XXH3 of these three, with the seed version - 1
//
//   1 start   string name | 32 hash of block 1 | u64 first slot | 32 its parent | u64 last slot
//   2 base    first frame: u64 slot | 32 digest | u64 index length. Then one frame per index chunk
//             and one per checkpoint part (core/checkpoint/index.h)
//   3 block   an encoded block (core/chain/block_format.h)
//   4 head    a kept head (core/replica/proofs/heads.h), directly after its newest block, or
//             before the file's first block
//   5 proof   a proof under the head that ends with the last block (core/chain/proof.h)
//   6 end     u64 number of preceding frames
//   7 archive the start of an archive file, with the same content as 1
//
// All versions keep the frame layout, so the seed distinguishes a newer file from a corrupted
// version byte. See docs/internals/backup-format.md for the rules.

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
inline constexpr std::size_t kFrameHeaderBytes = 5;
inline constexpr std::size_t kFrameTrailerBytes = 8;

/// A base's index is split into chunks of this size in calls and frames. The last may be shorter.
inline constexpr std::size_t kIndexChunkBytes = std::size_t{256} << 10;
[[nodiscard]] constexpr std::uint64_t IndexChunkCount(std::uint64_t bytes) {
  return (bytes + kIndexChunkBytes - 1) / kIndexChunkBytes;
}

/// The content of a file's first frame.
struct StartFrame {
  std::string name = {};      ///< The cluster's name.
  Hash form_block_hash = {};  ///< Hash of block 1.
  Slot first = 0;
  Hash parent = {};  ///< Hash of the block before `first`; zero in a full backup.
  Slot last = 0;     ///< `first` - 1 if an incremental backup found no new block.
  bool is_archive = false;

  friend bool operator==(const StartFrame&, const StartFrame&) = default;
};

/// Identifies a base: the checkpoint that replaces the blocks up to its slot.
struct BaseDescriptor {
  Slot slot = 0;  ///< 0 if there is no base.
  Hash digest = {};
  std::uint64_t index_bytes = 0;
};

/// A signed head that lets verifiers move from one list of signers to the next.
struct KeptHead {
  Slot size = 0;  ///< The head covers the blocks below this slot.
  std::string note = {};

  friend bool operator==(const KeptHead&, const KeptHead&) = default;
};

/// Receives the next bytes of a file.
using Sink = std::function<Status(std::string_view bytes)>;

/// A sequential input stream.
struct Source {
  std::string name = {};  ///< Used in error messages.
  /// Reads into the buffer and returns the number of bytes read, or 0 at the end.
  std::function<Result<std::size_t>(std::span<char> buffer)> read = {};
};
[[nodiscard]] Source MemorySource(std::string name, std::string bytes);

[[nodiscard]] std::string EncodeStart(const StartFrame& start);
/// Reverses EncodeStart. Returns kIntegrity if the bytes are malformed or the slots are impossible.
[[nodiscard]] Result<StartFrame> DecodeStart(std::string_view bytes,
                                             FrameKind kind = FrameKind::kStart);
/// Returns a name such as "17-4096.cairn".
[[nodiscard]] std::string ArchiveName(Slot first, Slot last);
/// Reverses ArchiveName. Returns nullopt for any other name.
[[nodiscard]] std::optional<std::pair<Slot, Slot>> ParseArchiveName(std::string_view name);
/// Returns kUsage for an intact file that this release can't read. `reason` starts the message.
[[nodiscard]] Status NeedsNewerRelease(const std::string& reason);
/// `frame` holds the kind, the length and the content.
[[nodiscard]] std::uint64_t FrameChecksum(std::string_view frame, std::uint8_t version);

}  // namespace cairn::backup
