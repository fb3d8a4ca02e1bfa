#include "cli/admin/write_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/lines.h"
#include "core/chain/sha256.h"
#include "offline/file_source.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kRecordChunkBytes = std::size_t{1} << 20;
constexpr std::size_t kRecordKeyDigits = 10;
constexpr offline::OutputKind kRecordOutput{
    .name = "a record of writes", .magic = kRecordMagic, .mode = {}};

/// Parses the lines of a record, and skips empty ones.
class RecordParser {
 public:
  /// Returns false if the line is invalid at this position.
  bool Add(std::string_view line) {
    std::istringstream words{std::string(line)};
    std::string kind;
    if (!(words >> kind)) {
      return true;
    }
    if (record.prefix.empty()) {
      return kind == std::string(kRecordMagic) + "1" && words >> record.prefix && IsAtEnd(words);
    }
    if (std::size_t count = 0; kind == "end") {
      return !std::exchange(has_ended, true) && words >> count && count == record.writes.size() &&
             IsAtEnd(words);
    }
    std::string key;
    RecordedWrite& write = record.writes.emplace_back();
    words >> key >> std::hex >> write.hash >> std::dec;
    const std::optional<std::uint64_t> number = record.NumberOf(key);
    write.number = number.value_or(0);
    return (kind == "unknown" ||
            (kind == "acknowledged" && words >> write.slot && write.slot > 0)) &&
           words && number && !has_ended && IsAtEnd(words);
  }

  WriteRecord record;
  bool has_ended = false;

 private:
  static bool IsAtEnd(std::istream& words) { return (words >> std::ws).eof(); }
};

}  // namespace

std::string WriteRecord::KeyOf(std::uint64_t number) const {
  return fmt::format("{}{:0{}}", prefix, number, kRecordKeyDigits);
}

std::optional<std::uint64_t> WriteRecord::NumberOf(std::string_view key) const {
  std::uint64_t number = 0;
  const char* const end = key.data() + key.size();
  return key.starts_with(prefix) && key.size() == prefix.size() + kRecordKeyDigits &&
                 std::from_chars(end - kRecordKeyDigits, end, number).ptr == end
             ? std::optional(number)
             : std::nullopt;
}

std::uint64_t RecordedHash(std::string_view value) {
  return std::stoull(chain::Sha256(value).Hex().substr(0, 16), nullptr, 16);
}

Result<WriteRecord> ReadWriteRecord(const std::string& path) {
  const backup::Source source = offline::MakeFileSource(path);
  RecordParser parser;
  text::LineReader lines;
  while (!lines.ended()) {
    const Result<std::string> chunk = offline::ReadSource(source, kRecordChunkBytes);
    CAIRN_RETURN_IF_ERROR(chunk.status());
    lines.Add(chunk.value());
    while (const std::optional<text::Line> line = lines.Next()) {
      if (!parser.Add(line->text)) {
        return Status::Integrity(fmt::format(
            "{}, line {}: the record is damaged, or a newer release wrote it", path, line->number));
      }
    }
  }
  if (!lines.error().ok()) {
    return Status::Integrity(path + ": " + lines.error().message());
  }
  if (!parser.has_ended) {
    return Status::Integrity(path +
                             " is unfinished; stop `cairn bench --record` with SIGTERM or "
                             "Ctrl-C, and wait until it has exited");
  }
  std::ranges::sort(parser.record.writes, {}, &RecordedWrite::number);
  return std::move(parser.record);
}

Result<RecordWriter> RecordWriter::Create(const std::string& path, const std::string& prefix) {
  RecordWriter writer;
  writer.buffer_ = fmt::format("{}1 {}\n", kRecordMagic, prefix);
  CAIRN_RETURN_IF_ERROR(offline::CheckOutput(path, kRecordOutput));
  CAIRN_RETURN_IF_ERROR(offline::WriteOutput(path, kRecordOutput, writer.buffer_));
  Result<offline::OutputFile> file = offline::OutputFile::Create(path, kRecordOutput);
  CAIRN_RETURN_IF_ERROR(file.status());
  writer.file_ = std::move(file).value();
  return writer;
}

void RecordWriter::Add(const Client::Operation& put, Code code, Slot slot) {
  if (code == Code::kOk) {
    ++acknowledged_;
    buffer_ += fmt::format("acknowledged {} {:016x} {}\n", put.key, RecordedHash(put.value), slot);
  } else if (code == Code::kUnknownOutcome) {
    ++unknown_;
    buffer_ += fmt::format("unknown {} {:016x}\n", put.key, RecordedHash(put.value));
  }
  if (buffer_.size() >= kRecordChunkBytes && status_.ok()) {
    status_ = file_.Append(std::exchange(buffer_, {}));
  }
}

Status RecordWriter::Finish() {
  CAIRN_RETURN_IF_ERROR(status_);
  return file_.Publish(buffer_ + fmt::format("end {}\n", acknowledged_ + unknown_));
}

}  // namespace cairn::cli
