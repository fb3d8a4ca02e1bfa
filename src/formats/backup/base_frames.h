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

/// Gives a checked part. It must be called once for each part, in their order.
using NextPart = std::function<Result<std::string>(std::size_t number)>;
/// Keeps a checkpoint, and returns a reader of it. It passes on the errors of `part`.
using BaseStore = std::function<Result<checkpoint::FileReader>(const checkpoint::IndexPtr& index,
                                                               const NextPart& part)>;
/// A BaseStore.
[[nodiscard]] Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                                           const NextPart& part);

/// `first`: the content of the base's first frame, which `frames` has just returned. The errors of both
/// functions are those of SeriesReader::Next.
[[nodiscard]] Result<checkpoint::IndexPtr> ReadIndexFrames(std::string_view first,
                                                           FrameReader* frames);
[[nodiscard]] Result<std::string> ReadPartFrame(const checkpoint::Index& index, std::size_t number,
                                                FrameReader* frames);

}  // namespace cairn::backup
