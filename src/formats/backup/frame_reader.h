#pragma once
// Splits a source into frames (formats/backup/format.h), and checks all that needs no block: checksums, the
// order of the kinds, and the end. A source may hold several files, one behind the other.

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

  /// Nothing at the end of the source, which is the end of a whole file. Errors are those of
  /// SeriesReader::Next.
  [[nodiscard]] Result<std::optional<Frame>> Next();
  /// The status with the name of the source in front. Integrity also says where the last frame begins.
  [[nodiscard]] Status Located(const Status& status) const;
  [[nodiscard]] const std::string& name() const { return source_.name; }
  /// The bytes of the frames so far.
  [[nodiscard]] std::uint64_t bytes() const { return offset_; }

 private:
  /// The next `count` bytes, or fewer if the source ends.
  Result<std::string_view> Peek(std::size_t count);
  void Skip(std::size_t count);
  /// False at the end of the source.
  Result<bool> BeginFile();
  /// Returns the error for bytes that should begin a file and do not.
  Status ForeignBytes();
  Result<Frame> ReadFrame();
  [[nodiscard]] Status CheckPlace(const Frame& frame) const;
  [[nodiscard]] bool MayFollow(const Frame& frame) const;
  [[nodiscard]] Status Cut(std::size_t rest) const;

  Source source_;
  std::string buffer_;
  std::size_t begin_ = 0;  // of the bytes in the buffer that are not used yet
  std::size_t end_ = 0;
  bool ended_ = false;        // the source has no more
  std::uint64_t offset_ = 0;  // of begin_, in the source
  std::uint64_t frame_offset_ = 0;
  std::uint8_t version_ = kFileVersion;
  std::uint64_t frames_ = 0;  // of the present file
  bool in_archive_ = false;
  FrameKind last_ = FrameKind::kEnd;
};

/// Where a file ends in the chain.
struct FileEnd {
  Start start = {};
  Hash hash = {};         ///< Of the block at start.last.
  chain::Head head = {};  ///< An archive file has none.
};
/// Reads only the first frame.
[[nodiscard]] Result<Start> ReadFileStart(Source source);
/// Reads all frames, but decodes no block and checks no signature. `progress` gets the bytes so far.
[[nodiscard]] Result<FileEnd> ReadFileEnd(Source source,
                                          const std::function<void(std::uint64_t)>& progress);

}  // namespace cairn::backup
