#include "formats/backup/base_frames.h"

#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "formats/backup/contents.h"

namespace cairn::backup {
namespace {

Result<std::string_view> NextFrameOfBase(FrameReader* frames) {
  const Result<std::optional<Frame>> next = frames->Next();
  CAIRN_RETURN_IF_ERROR(next.status());
  return next.value() && next.value()->kind == FrameKind::kBase
             ? Result<std::string_view>(next.value()->content)
             : frames->Located(Status::Integrity("a piece of the checkpoint is missing"));
}

}  // namespace

Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                             const NextPart& part) {
  std::string file(checkpoint::kFileStart);
  for (std::size_t number = 0; number < index->parts(); ++number) {
    const Result<std::string> bytes = part(number);
    CAIRN_RETURN_IF_ERROR(bytes.status());
    file += bytes.value();
  }
  return checkpoint::FileReader::Of(std::move(file) + index->bytes() + index->FileEnd());
}

Result<checkpoint::IndexPtr> ReadIndexFrames(std::string_view first, FrameReader* frames) {
  Reader fields(first);
  const BaseName name{fields.U64(), fields.Digest(), fields.U64()};
  if (!fields.AtEnd() || name.slot == 0 || name.index_bytes > checkpoint::kMaxIndexBytes) {
    return frames->Located(Status::Integrity("it does not describe a checkpoint"));
  }
  std::string bytes;
  while (bytes.size() < name.index_bytes) {
    const Result<std::string_view> piece = NextFrameOfBase(frames);
    CAIRN_RETURN_IF_ERROR(piece.status());
    bytes += piece.value();
  }
  const Result<checkpoint::IndexPtr> index = ReadIndexOfBase(bytes, name);
  return index.ok() ? index : frames->Located(index.status());
}

Result<std::string> ReadPartFrame(const checkpoint::Index& index, std::size_t number,
                                  FrameReader* frames) {
  const Result<std::string_view> part = NextFrameOfBase(frames);
  CAIRN_RETURN_IF_ERROR(part.status());
  const Status fits = index.Check(number, part.value());
  return fits.ok() ? Result<std::string>(std::string(part.value())) : frames->Located(fits);
}

}  // namespace cairn::backup
