#pragma once
// Writes one backup file (formats/backup/format.h). It validates nothing: the caller adds the base,
// then the blocks in order, with each kept head directly after its newest block.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/checkpoint/index.h"
#include "formats/backup/format.h"

namespace cairn::backup {

/// Methods return the sink's errors. After an error, the file must be discarded.
class FileWriter {
 public:
  FileWriter(Sink sink, const StartFrame& start);

  /// Begins the base. The caller must then add all its parts.
  Status AddIndex(const checkpoint::Index& index);
  Status AddPart(std::string_view part) { return Add(FrameKind::kBase, part); }
  /// Takes Block::encoded.
  Status AddBlock(std::string_view encoded) { return Add(FrameKind::kBlock, encoded); }
  Status AddHead(std::string_view note) { return Add(FrameKind::kHead, note); }
  /// Ends the file and flushes it to the sink. `proof` is FormatProof of chain::ProveHead for the
  /// last block, under a head of size last + 1. It is empty for an archive file.
  Status Finish(std::string_view proof);
  /// Returns the size of the file so far.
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
