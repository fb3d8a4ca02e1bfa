#include "cli/data/export_reader.h"

#include <utility>

namespace cairn::cli {
namespace {

/// Unknown fields stay, so that the reader of transactions rejects them.
void RewriteAsPut(text::Json* line) {
  text::Json key = std::move(line->at("key"));
  line->erase("key");
  (*line)["put"] = std::move(key);
  // Without the revisions, "version" may be meant as a condition, which must not be dropped.
  if (line->erase("create_revision") + line->erase("mod_revision") > 0) {
    line->erase("version");
  }
  if (line->contains("lease") && line->at("lease").is_null()) {
    line->erase("lease");
  }
}

}  // namespace

Result<ExportReader::Kind> ExportReader::Translate(text::Json* line) {
  if (line->contains("key") && line->contains("value") && !line->contains("put")) {
    RewriteAsPut(line);
    return Kind::kKey;
  }
  if (line->contains("cairn")) {
    if (line->at("cairn") != 1) {
      return Status::Usage("this release reads only exports of format 1; use a newer release");
    }
    if (Status previous = CheckComplete(); !previous.ok()) {
      return previous;
    }
    is_open_ = true;
    return Kind::kSkipped;
  }
  if (line->size() == 1 && line->contains("end")) {
    is_open_ = false;
    return Kind::kSkipped;
  }
  const bool is_lease = line->size() == 2 && line->contains("lease") && line->contains("ttl");
  return is_lease ? Kind::kSkipped : Kind::kOther;
}

Status ExportReader::CheckComplete() const {
  return is_open_ ? Status::Usage(
                        R"(the export is incomplete: it lacks its last line, {"end":COUNT}, so )"
                        "export or copy it again")
                  : Status::Ok();
}

}  // namespace cairn::cli
