#pragma once
// Splits a source into frames (formats/backup/format.h) and verifies checksums, frame order and the
// end frame, without decoding blocks. A source may hold several concatenated files.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/chain/head.h"
#include "formats/backup/format.h"

namespace cairn::backup {

struct Frame {
  FrameKind kind = FrameKind::kStart;
  std::string_view content = {};  ///< Valid until the next frame is read.

  [[nodiscard]] bool IsStart() const {
    return kind == FrameKind::kStart || kind == FrameKind::kArchive;
  }
};

class FrameReader {
 public:
  explicit FrameReader(Source source) : source_(std::move(source)) {}

  /// Returns the next frame, or nullopt if the source ends after a complete file. Returns the same
  /// errors as SeriesReader::Next.
  [[nodiscard]] Result<std::optional<Frame>> Next();
  /// Prefixes the message with the source's name and, for kIntegrity, the last frame's offset.
  [[nodiscard]] Status WithLocation(const Status& status) const;
  [[nodiscard]] const std::string& name() const { return source_.name; }
  /// Returns the number of bytes consumed so far.
  [[nodiscard]] std::uint64_t bytes() const { return offset_; }

 private:
  /// Returns the next `count` bytes, or fewer if the source ends.
  Result<std::string_view> Peek(std::size_t count);
  void Skip(std::size_t count);
  /// Returns false at the end of the source.
  Result<bool> BeginFile();
  Status BadMagicError();
  Result<Frame> ReadFrame();
  [[nodiscard]] Status ValidateFrame(const Frame& frame) const;
  [[nodiscard]] bool MayFollow(const Frame& frame) const;
  [[nodiscard]] Status TruncatedError(std::size_t rest) const;

  Source source_;
  std::string buffer_;
  std::size_t begin_ = 0;  // The unconsumed bytes are buffer_[begin_, end_).
  std::size_t end_ = 0;
  bool ended_ = false;        // The source is exhausted.
  std::uint64_t offset_ = 0;  // The offset of begin_ in the source.
  std::uint64_t frame_offset_ = 0;
  std::uint8_t version_ = kFileVersion;
  std::uint64_t frames_ = 0;  // Frames read from the current file.
  bool in_archive_ = false;
  FrameKind last_kind_ = FrameKind::kEnd;
};

/// Where a file ends in the chain.
struct FileEnd {
  StartFrame start = {};
  Hash hash = {};         ///< Hash of the block at start.last.
  chain::Head head = {};  ///< Empty for an archive file.
};
/// Reads only the first frame.
[[nodiscard]] Result<StartFrame> ReadFileStart(Source source);
/// Reads all frames without decoding blocks or verifying signatures. Passes the number of bytes
/// read so far to `progress`.
[[nodiscard]] Result<FileEnd> ReadFileEnd(Source source,
                                          const std::function<void(std::uint64_t)>& progress);

}  // namespace cairn::backup
