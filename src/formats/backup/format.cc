#include "formats/backup/format.h"

#include <xxhash.h>

#include <charconv>
#include <memory>
#include <utility>

#include "base/common/coding.h"

namespace cairn::backup {

Source MemorySource(std::string name, std::string bytes) {
  return {std::move(name),
          [data = std::make_shared<const std::string>(std::move(bytes)),
           at = std::size_t{0}](std::span<char> buffer) mutable -> Result<std::size_t> {
            const std::size_t count = data->copy(buffer.data(), buffer.size(), at);
            at += count;
            return count;
          }};
}

std::string EncodeStart(const StartFrame& start) {
  Writer writer;
  writer.String(start.name).Digest(start.form_block_hash);
  writer.U64(start.first).Digest(start.parent).U64(start.last);
  return writer.Take();
}

Result<StartFrame> DecodeStart(std::string_view bytes, FrameKind kind) {
  Reader reader(bytes);
  StartFrame start{
      std::string(reader.String()), reader.Digest(), reader.U64(), reader.Digest(), reader.U64(),
      kind == FrameKind::kArchive};
  // A full backup has the block that formed the cluster, so no file begins at slot 1.
  const bool possible = start.first != 1 && (start.first == 0) == start.parent.IsZero() &&
                        start.last >= 1 && start.last + 1 != 0 && start.first <= start.last + 1;
  return reader.AtEnd() && possible
             ? Result<StartFrame>(std::move(start))
             : Status::Integrity("the first frame does not describe a backup");
}

std::string ArchiveName(Slot first, Slot last) {
  return std::to_string(first) + "-" + std::to_string(last) + ".cairn";
}

std::optional<std::pair<Slot, Slot>> ParseArchiveName(std::string_view name) {
  const auto number = [](std::string_view digits) {
    Slot slot = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), slot);
    return slot;
  };
  const std::pair slots(number(name), number(name.substr(name.find('-') + 1)));
  return name == ArchiveName(slots.first, slots.second) ? std::optional(slots) : std::nullopt;
}

Status NeedsNewerRelease(const std::string& reason) {
  return Status::Usage(reason +
                       ". This is no damage: use the newer release of cairn that the cluster runs");
}

std::uint64_t FrameChecksum(std::string_view frame, std::uint8_t version) {
  return XXH3_64bits_withSeed(frame.data(), frame.size(), version - std::uint64_t{1});
}

}  // namespace cairn::backup
