#include "formats/backup/file_writer.h"

#include <utility>

#include "base/common/coding.h"

namespace cairn::backup {
namespace {

constexpr std::size_t kFlushBytes = std::size_t{256} << 10;

}  // namespace

FileWriter::FileWriter(Sink sink, const StartFrame& start)
    : sink_(std::move(sink)), buffer_(kMagic) {
  buffer_.push_back(static_cast<char>(kFileVersion));
  Append(start.is_archive ? FrameKind::kArchive : FrameKind::kStart, EncodeStart(start));
}

void FileWriter::Append(FrameKind kind, std::string_view content) {
  const std::size_t begin = buffer_.size();
  buffer_ += Writer()
                 .U8(static_cast<std::uint8_t>(kind))
                 .U32(static_cast<std::uint32_t>(content.size()))
                 .bytes();
  buffer_ += content;
  const std::uint64_t sum = FrameChecksum(std::string_view(buffer_).substr(begin), kFileVersion);
  buffer_ += Writer().U64(sum).bytes();
  ++frames_;
}

Status FileWriter::Add(FrameKind kind, std::string_view content) {
  Append(kind, content);
  return buffer_.size() < kFlushBytes ? Status::Ok() : Flush();
}

Status FileWriter::AddIndex(const checkpoint::Index& index) {
  const std::string_view bytes = index.bytes();
  Status status = Add(FrameKind::kBase,
                      Writer().U64(index.slot()).Digest(index.digest()).U64(bytes.size()).bytes());
  for (std::size_t at = 0; status.ok() && at < bytes.size(); at += kIndexChunkBytes) {
    status = Add(FrameKind::kBase, bytes.substr(at, kIndexChunkBytes));
  }
  return status;
}

Status FileWriter::Finish(std::string_view proof) {
  if (!proof.empty()) {
    Append(FrameKind::kProof, proof);
  }
  Append(FrameKind::kEnd, Writer().U64(frames_).bytes());
  return Flush();
}

Status FileWriter::Flush() {
  Status status = sink_(buffer_);
  flushed_ += buffer_.size();
  buffer_.clear();
  return status;
}

}  // namespace cairn::backup
