#pragma once
// A checkpoint file with rows of no meaning, and the answers of a peer that has it.

#include <string>
#include <string_view>

#include "base/common/block.h"
#include "core/checkpoint/file_writer.h"
#include "core/replica/transfer/file_fetch.h"

namespace cairn::replica {

struct ServedFile {
  /// Each part has one row, with a key of `key_bytes` or more.
  ServedFile(const Block& block, std::size_t parts, std::size_t key_bytes = 0) {
    checkpoint::FileWriter writer(kSecondVersion, block.slot(), [this](std::string_view more) {
      bytes += more;
      return Status::Ok();
    });
    const std::string head(checkpoint::kFullPartBytes - key_bytes, 'h');
    for (std::size_t part = 0; part < parts; ++part) {
      (void)writer.Add({OrderedU64(part) + std::string(key_bytes, 'k'), head});
    }
    index = writer.Finish().value();
    base = {block.slot(), block.hash, index->digest(), kSecondVersion};
  }

  [[nodiscard]] std::string BytesOf(std::size_t part) const {
    return bytes.substr(index->PartOffset(part), index->PartLength(part));
  }
  [[nodiscard]] Part Answer(const FetchPart& ask) const {
    if (ask.slot != base.slot || ask.digest != base.digest) {
      return {ask.slot, ask.of_index, ask.at};
    }
    return ask.of_index ? MakeIndexChunk(ask, index->bytes())
                        : Part{ask.slot, false, ask.at, 0, BytesOf(ask.at)};
  }

  std::string bytes;
  checkpoint::IndexPtr index;
  Base base;
};

}  // namespace cairn::replica
