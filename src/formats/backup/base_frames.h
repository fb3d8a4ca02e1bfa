#pragma once
// Reads the frames of a base (formats/backup/format.h): the index of a checkpoint, and then its parts. Each is checked
// against the digest that the first frame names. Only a kPrune in the chain vouches for that digest.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "core/checkpoint/file_reader.h"
#include "formats/backup/frame_reader.h"

namespace cairn::backup {

/// Returns a verified part of a base. Must be called once for each part, in order.
using NextPart = std::function<Result<std::string>(std::size_t number)>;
/// Stores a checkpoint and returns a reader for it. Propagates the errors of `part`.
using BaseStore = std::function<Result<checkpoint::FileReader>(const checkpoint::IndexPtr& index,
                                                               const NextPart& part)>;
/// A BaseStore that holds the whole checkpoint in memory.
[[nodiscard]] Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                                           const NextPart& part);

/// `first`: the content of the base's first frame, which `frames` has just returned. The errors of both
/// functions are those of SeriesReader::Next.
[[nodiscard]] Result<checkpoint::IndexPtr> ReadIndexFrames(std::string_view first,
                                                           FrameReader* frames);
[[nodiscard]] Result<std::string> ReadPartFrame(const checkpoint::Index& index, std::size_t number,
                                                FrameReader* frames);

}  // namespace cairn::backup
