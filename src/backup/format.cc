#include "backup/format.h"

#include <xxhash.h>

#include <memory>
#include <utility>

#include "common/coding.h"

namespace cairn::backup {

Source SourceOf(std::string name, std::string bytes) {
  return {std::move(name),
          [all = std::make_shared<const std::string>(std::move(bytes)),
           at = std::size_t{0}](std::span<char> buffer) mutable -> Result<std::size_t> {
            const std::size_t count = all->copy(buffer.data(), buffer.size(), at);
            at += count;
            return count;
          }};
}

std::string EncodeStart(const Start& start) {
  Writer writer;
  writer.String(start.name).Digest(start.formed);
  writer.U64(start.first).Digest(start.parent).U64(start.last);
  return writer.Take();
}

Result<Start> DecodeStart(std::string_view bytes) {
  Reader reader(bytes);
  Start start{std::string(reader.String()), reader.Digest(), reader.U64(), reader.Digest(),
              reader.U64()};
  // A full backup has the block that formed the cluster, so no file begins at slot 1.
  const bool possible = start.first != 1 && (start.first == 0) == start.parent.IsZero() &&
                        start.last >= 1 && start.last + 1 != 0 && start.first <= start.last + 1;
  return reader.AtEnd() && possible
             ? Result<Start>(std::move(start))
             : Status::Integrity("the first frame does not describe a backup");
}

Status NeedsNewerProgram(const std::string& sign) {
  return Status::Usage(sign +
                       ". This is no damage: use the newer release of cairn that the cluster runs");
}

std::uint64_t FrameChecksum(std::string_view frame, std::uint8_t version) {
  return XXH3_64bits_withSeed(frame.data(), frame.size(), version - std::uint64_t{1});
}

}  // namespace cairn::backup
