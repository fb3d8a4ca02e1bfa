#pragma once
// Writes one backup file (formats/backup/format.h). It checks nothing: the caller gives the base, then the blocks in order,
// and each kept head behind its newest block.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/checkpoint/index.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// Each function returns the error of the sink. After an error the file must be thrown away.
class FileWriter {
 public:
  FileWriter(Sink sink, const Start& start);

  /// Begins the base. Each of its parts must follow.
  Status AddIndex(const checkpoint::Index& index);
  Status AddPart(std::string_view part) { return Add(FrameKind::kBase, part); }
  /// `encoded`: Block::encoded.
  Status AddBlock(std::string_view encoded) { return Add(FrameKind::kBlock, encoded); }
  Status AddHead(std::string_view note) { return Add(FrameKind::kHead, note); }
  /// Ends the file and gives the sink the rest. `proof`: FormatProof of chain::ProveHead for the last
  /// block, under a head of the size last + 1; empty for an archive file.
  Status Finish(std::string_view proof);
  /// The size of the file so far.
  [[nodiscard]] std::uint64_t bytes() const { return flushed_ + buffer_.size(); }

 private:
  Status Add(FrameKind kind, std::string_view content);
  void Append(FrameKind kind, std::string_view content);
  Status Flush();

  Sink sink_;
  std::string buffer_;
  std::uint64_t frames_ = 0;
  std::uint64_t flushed_ = 0;
};

}  // namespace cairn::backup
