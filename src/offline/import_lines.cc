#include "offline/import_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "api/json/lease_id.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/json_input.h"
#include "base/text/text.h"

namespace cairn::offline {
namespace {

static_assert(JsonLinesSource::kMaxLineBytes > 6 * (kMaxKeyBytes + kMaxValueBytes) + 1024);

constexpr std::size_t kImportChunkBytes = std::size_t{64} << 10;
/// Bounds the memory for parsing a line. A line that `cairn export` prints has at most 9 values.
constexpr std::size_t kMaxValuesPerExportLine = 1024;
constexpr std::uint64_t kExportFormat = 1;
constexpr std::string_view kTruncatedExportMessage =
    R"(the export is incomplete: it lacks its last line, {"end":COUNT}. Export or copy it again.)";

/// Reads the fields of one line, and records the first error.
class ExportFieldReader {
 public:
  /// `names` lists all allowed fields.
  ExportFieldReader(const text::Json& line, std::initializer_list<std::string_view> names)
      : line_(line) {
    for (auto field = line.begin(); field != line.end() && error_.empty(); ++field) {
      if (std::ranges::find(names, field.key()) == names.end()) {
        error_ = fmt::format("the field {} is unknown; such a line has {}",
                             text::Quote(field.key()), text::JoinWords(names));
      }
    }
  }

  std::uint64_t Number(const char* name) {
    const text::Json& field = Get(name);
    return Expect(field.is_number_unsigned(), name,
                  "a whole number from 0 on, without a point or quotes")
               ? field.get<std::uint64_t>()
               : 0;
  }
  std::string Bytes(const char* name) {
    std::optional<std::string> bytes = text::BytesFromJson(Get(name));
    Expect(bytes.has_value(), name, R"(text in quotes, or {"base64":"…"})");
    return std::move(bytes).value_or("");
  }
  api::LeaseId Lease() {
    const text::Json& field = Get("lease");
    const std::optional<api::LeaseId> id =
        field.is_string() ? json::ParseLeaseId(field.get<std::string>()) : std::nullopt;
    Expect(id.has_value(), "lease",
           "up to 16 hexadecimal digits in quotes, and not 0; a key without a lease has null");
    return id.value_or(0);
  }
  /// Returns JSON null if the field is missing.
  [[nodiscard]] const text::Json& Get(const char* name) const {
    const auto field = line_.find(name);
    return field == line_.end() ? absent_ : *field;
  }
  /// Returns the first error, or an empty string.
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  bool Expect(bool is_valid, const char* name, const char* form) {
    if (!is_valid && error_.empty()) {
      error_ = line_.contains(name) ? fmt::format("\"{}\" must be {}", name, form)
                                    : fmt::format("the field \"{}\" is missing", name);
    }
    return is_valid;
  }

  const text::Json& line_;
  const text::Json absent_;
  std::string error_;
};

}  // namespace

JsonLinesSource::JsonLinesSource(backup::Source file, std::uint64_t bytes)
    : file_(std::move(file)), bytes_(bytes), chunk_(kImportChunkBytes, '\0') {
  reader_.SetLimit(kMaxLineBytes);
}

std::string JsonLinesSource::Location() const { return "line " + std::to_string(line_.number); }

Status JsonLinesSource::LineError(const std::string& reason) const {
  return Status::Usage(Location() + ": " + reason);
}

Status JsonLinesSource::ReadChunk() {
  const Result<std::size_t> count = file_.read(chunk_);
  CAIRN_RETURN_IF_ERROR(count.status());
  read_bytes_ += count.value();
  reader_.Add({chunk_.data(), count.value()});
  return Status::Ok();
}

Result<bool> JsonLinesSource::NextLine() {
  for (;;) {
    if (const std::optional<text::Line> line = reader_.Next()) {
      line_ = *line;
      if (!text::Trim(line_.text).empty() && !text::IsComment(line_.text)) {
        return true;
      }
    } else if (reader_.ended()) {
      return reader_.error().ok() ? Result<bool>(false) : reader_.error();
    } else if (Status read = ReadChunk(); !read.ok()) {
      return read;
    }
  }
}

Result<text::Json> JsonLinesSource::Parse() {
  // The parser's error message quotes each tab as eight bytes.
  if (std::cmp_greater(std::ranges::count(line_.text, '\t'), kMaxValuesPerExportLine)) {
    return LineError(fmt::format("it has more than {} tabs; remove them", kMaxValuesPerExportLine));
  }
  std::size_t error_offset = 0;
  Result<text::Json> parsed = text::ParseJson(line_.text, &error_offset, kMaxValuesPerExportLine);
  if (parsed.ok()) {
    return parsed->is_object() ? std::move(parsed)
                               : LineError("each line of an export is one JSON object, in { }");
  }
  const Status syntax_error =
      Status::Usage(text::FormatLineError(line_, error_offset, parsed.status().message()));
  const Result<bool> more = NextLine();
  return more.ok() && !more.value()
             ? text::AppendClause(syntax_error, "the file ends here, so it may have been cut off")
             : syntax_error;
}

Result<Revision> JsonLinesSource::Begin() {
  const Result<bool> more = NextLine();
  if (!more.ok() || !more.value()) {
    return more.ok()
               ? Status::Usage(file_.name + " is empty; name a file that `cairn export` wrote")
               : text::AppendClause(
                     more.status(),
                     "an import reads what `cairn export` or `etcdctl snapshot save` "
                     "wrote, and `cairn restore` reads a backup");
  }
  const std::string header_hint = R"(an export begins with the line {"cairn":1,"revision":R})";
  const bool is_list_or_etcd =
      line_.text.starts_with('[') || line_.text.starts_with(R"({"header")");
  const Result<text::Json> line = Parse();
  if (is_list_or_etcd || (line.ok() && line->contains("key") && !line->contains("cairn"))) {
    return LineError(header_hint +
                     "; `cairn batch <FILE` writes the JSON of etcdctl, Consul or `cairn get` to a "
                     "running cluster");
  }
  if (!line.ok() || !line->contains("cairn")) {
    return line.ok() ? LineError(header_hint)
                     : text::AppendClause(line.status(),
                                          header_hint + ", and each object stands on one line");
  }
  ExportFieldReader fields(line.value(), {"cairn", "revision"});
  if (const std::uint64_t format = fields.Number("cairn"); format > kExportFormat) {
    return LineError(
        fmt::format("the export has format {}, and this program reads format {}: use a "
                    "newer program",
                    format, kExportFormat));
  }
  const Revision revision = fields.Number("revision");
  if (!fields.error().empty() || fields.Number("cairn") != kExportFormat) {
    return LineError(fields.error().empty() ? header_hint : fields.error());
  }
  return revision;
}

Result<ImportSource::Item> JsonLinesSource::Next() {
  const Result<bool> more = NextLine();
  if (!more.ok() || !more.value()) {
    return more.ok() ? LineError(std::string(kTruncatedExportMessage)) : more.status();
  }
  const Result<text::Json> line = Parse();
  CAIRN_RETURN_IF_ERROR(line.status());
  if (line->contains("key") || line->contains("value")) {
    ExportFieldReader fields(
        line.value(), {"key", "value", "create_revision", "mod_revision", "version", "lease"});
    api::Entry entry{.key = fields.Bytes("key"), .value = fields.Bytes("value")};
    entry.created = fields.Number("create_revision");
    entry.revision = fields.Number("mod_revision");
    entry.version = fields.Number("version");
    entry.lease = fields.Get("lease").is_null() ? 0 : fields.Lease();
    ++keys_;
    return fields.error().empty() ? Result<Item>(std::move(entry)) : LineError(fields.error());
  }
  if (line->contains("lease")) {
    ExportFieldReader fields(line.value(), {"lease", "ttl"});
    const ImportedLease lease{fields.Lease(), fields.Number("ttl")};
    return fields.error().empty() ? Result<Item>(lease) : LineError(fields.error());
  }
  if (line->contains("end")) {
    return ParseEnd(line.value());
  }
  return LineError(line->contains("cairn")
                       ? "another export begins here, before the first one has ended"
                       : R"(this line has none of the fields "key", "lease" and "end")");
}

Result<ImportSource::Item> JsonLinesSource::ParseEnd(const text::Json& line) {
  ExportFieldReader fields(line, {"end"});
  const std::uint64_t count = fields.Number("end");
  if (!fields.error().empty()) {
    return LineError(fields.error());
  }
  if (count != keys_) {
    return LineError(fmt::format(
        "the export counts {0} keys, and the file has {1}. If you have added or removed keys on "
        "purpose, write {{\"end\":{1}}}.",
        count, keys_));
  }
  const Result<bool> more = NextLine();
  CAIRN_RETURN_IF_ERROR(more.status());
  return more.value()
             ? LineError("the file has data after its last line; an import takes one export")
             : Result<Item>(End{});
}

}  // namespace cairn::offline
