#include "formats/backup/frame_reader.h"

#include <algorithm>
#include <cstring>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "core/chain/proof.h"
#include "core/chain/sha256.h"
#include "core/checkpoint/part.h"
#include "formats/backup/frame_contents.h"

namespace cairn::backup {
namespace {

constexpr std::size_t kMaxFrameBytes =
    std::max({chain::kMaxProofBytes, kMaxEncodedBlockBytes, checkpoint::kMaxPartBytes});
/// The buffer grows to this size, or to that of the largest frame.
constexpr std::size_t kSourceBufferBytes = std::size_t{256} << 10;
/// How far to search for the magic string in a file that does not start with it.
constexpr std::size_t kMagicSearchBytes = 4096;

bool IsKnown(FrameKind kind) { return kind >= FrameKind::kStart && kind <= FrameKind::kArchive; }

}  // namespace

Status FrameReader::WithLocation(const Status& status) const {
  return {status.code(), status.code() == Code::kIntegrity
                             ? name() + " is damaged in the frame at byte " +
                                   text::CountText(frame_offset_) + ": " + status.message() +
                                   "; use another copy, or an older backup"
                             : name() + ": " + status.message()};
}

Status FrameReader::TruncatedError(std::size_t rest) const {
  return Status::Integrity(name() + " is cut: it ends after " + text::CountText(offset_ + rest) +
                           " bytes, before its last frame; use another copy, or an older backup");
}

Result<std::string_view> FrameReader::Peek(std::size_t count) {
  if (end_ - begin_ < count && !ended_) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
    buffer_.resize(
        std::max({buffer_.size(), count, std::min(2 * buffer_.size(), kSourceBufferBytes)}));
  }
  while (end_ - begin_ < count && !ended_) {
    const Result<std::size_t> read = source_.read(std::span(buffer_).subspan(end_));
    CAIRN_RETURN_IF_ERROR(read.status());
    end_ += read.value();
    ended_ = read.value() == 0;
  }
  return std::string_view(buffer_).substr(begin_, std::min(count, end_ - begin_));
}

void FrameReader::Skip(std::size_t count) {
  begin_ += count;
  offset_ += count;
}

Status FrameReader::BadMagicError() {
  if (offset_ > 0) {
    return Status::Integrity(name() + " is changed: other bytes follow its end. If they are " +
                             "messages, as after `2>&1`, cut them off with `head -c " +
                             std::to_string(offset_) + "`; otherwise use another copy");
  }
  const Result<std::string_view> front = Peek(kMagicSearchBytes);
  CAIRN_RETURN_IF_ERROR(front.status());
  const std::size_t magic = front->find(std::string(kMagic) + static_cast<char>(kFileVersion));
  return Status::Integrity(
      name() + " does not begin like a backup of cairn; " +
      (magic == std::string_view::npos
           ? "name a file that `cairn backup` wrote, and unpack it if it is compressed"
           : "if it begins with messages, as after `2>&1`, cut them off with `tail -c +" +
                 std::to_string(magic + 1) + "`"));
}

Result<bool> FrameReader::BeginFile() {
  const Result<std::string_view> front = Peek(kMagic.size() + 1);
  CAIRN_RETURN_IF_ERROR(front.status());
  if (front->empty()) {
    return offset_ > 0
               ? Result<bool>(false)
               : Status::Integrity(name() + " is empty; use another copy, or an older backup");
  }
  if (!kMagic.starts_with(front->substr(0, kMagic.size()))) {
    return BadMagicError();
  }
  if (front->size() <= kMagic.size()) {
    return TruncatedError(front->size());
  }
  version_ = static_cast<std::uint8_t>(front->back());
  frames_ = 0;
  Skip(front->size());
  return true;
}

Result<Frame> FrameReader::ReadFrame() {
  frame_offset_ = offset_;
  const Result<std::string_view> header = Peek(kFrameHeaderBytes);
  if (!header.ok() || header->size() < kFrameHeaderBytes) {
    return header.ok() ? TruncatedError(header->size()) : header.status();
  }
  Reader fields(header.value());
  const auto kind = static_cast<FrameKind>(fields.U8());
  const std::size_t length = fields.U32();
  if (length > kMaxFrameBytes) {
    return WithLocation(Status::Integrity("no frame has " + text::CountText(length) + " bytes"));
  }
  const std::size_t summed = kFrameHeaderBytes + length;
  const Result<std::string_view> raw = Peek(summed + kFrameTrailerBytes);
  if (!raw.ok() || raw->size() < summed + kFrameTrailerBytes) {
    return raw.ok() ? TruncatedError(raw->size()) : raw.status();
  }
  if (Reader(raw->substr(summed)).U64() != FrameChecksum(raw->substr(0, summed), version_)) {
    return WithLocation(Status::Integrity("its checksum is wrong"));
  }
  Skip(raw->size());
  return Frame{kind, raw->substr(kFrameHeaderBytes, length)};
}

bool FrameReader::MayFollow(const Frame& frame) const {
  if (frame.IsStart() || last_kind_ == FrameKind::kEnd) {
    return frame.IsStart() && last_kind_ == FrameKind::kEnd;
  }
  if (in_archive_) {
    return frame.kind == FrameKind::kBlock ||
           (frame.kind == FrameKind::kEnd && last_kind_ == FrameKind::kBlock);
  }
  if (frame.kind == FrameKind::kBase) {
    return last_kind_ == FrameKind::kStart || last_kind_ == FrameKind::kBase;
  }
  return (frame.kind == FrameKind::kEnd) == (last_kind_ == FrameKind::kProof);
}

Status FrameReader::ValidateFrame(const Frame& frame) const {
  if (version_ > kFileVersion) {
    return NeedsNewerRelease("it has format version " + std::to_string(version_) +
                             ", and this program reads version " + std::to_string(kFileVersion));
  }
  if (!IsKnown(frame.kind)) {
    return NeedsNewerRelease("it has a frame of kind " +
                             std::to_string(static_cast<int>(frame.kind)));
  }
  if (version_ == 0 || !MayFollow(frame)) {
    return Status::Integrity("the frames are out of order");
  }
  if (frame.kind == FrameKind::kEnd && frame.content != Writer().U64(frames_).bytes()) {
    return Status::Integrity("the file has another number of frames than its end says");
  }
  return Status::Ok();
}

Result<std::optional<Frame>> FrameReader::Next() {
  if (last_kind_ == FrameKind::kEnd) {
    const Result<bool> more = BeginFile();
    if (!more.ok() || !more.value()) {
      return more.ok() ? Result<std::optional<Frame>>(std::optional<Frame>()) : more.status();
    }
  }
  const Result<Frame> frame = ReadFrame();
  CAIRN_RETURN_IF_ERROR(frame.status());
  if (const Status valid = ValidateFrame(frame.value()); !valid.ok()) {
    return WithLocation(valid);
  }
  ++frames_;
  last_kind_ = frame->kind;
  in_archive_ = frame->IsStart() ? last_kind_ == FrameKind::kArchive : in_archive_;
  return std::optional(frame.value());
}

Result<StartFrame> ReadFileStart(Source source) {
  FrameReader frames(std::move(source));
  const Result<std::optional<Frame>> first = frames.Next();
  CAIRN_RETURN_IF_ERROR(first.status());
  const Result<StartFrame> start = DecodeStart(first.value()->content, first.value()->kind);
  return start.ok() ? start : frames.WithLocation(start.status());
}

Result<FileEnd> ReadFileEnd(Source source, const std::function<void(std::uint64_t)>& progress) {
  FrameReader frames(std::move(source));
  FileEnd end;
  for (;; progress(frames.bytes())) {
    const Result<std::optional<Frame>> next = frames.Next();
    if (!next.ok() || !next.value()) {
      return next.ok() ? Result<FileEnd>(std::move(end)) : next.status();
    }
    const Frame& frame = *next.value();
    if (frame.IsStart()) {
      const Result<StartFrame> start = DecodeStart(frame.content, frame.kind);
      if (!start.ok()) {
        return frames.WithLocation(start.status());
      }
      end = {.start = start.value()};
    } else if (frame.kind == FrameKind::kBlock && end.start.is_archive) {
      end.hash = chain::Sha256(frame.content.substr(0, chain::kHeaderBytes));
    } else if (frame.kind == FrameKind::kProof) {
      const Result<chain::Proof> proof = chain::ParseProof(frame.content);
      const Result<chain::Head> head = proof.ok() ? ReadHead(proof->head) : proof.status();
      if (!head.ok() || head->size != end.start.last + 1) {
        return frames.WithLocation(Status::Integrity("the proof is not that of the last block"));
      }
      end.head = head.value();
      end.hash = chain::Sha256(proof->header);
    }
  }
}

}  // namespace cairn::backup
