#pragma once
// A checkpoint as the base of a node's past.

#include <utility>

#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"
#include "core/kv/base.h"

namespace cairn::checkpoint {

/// The result keeps a copy of the reader. Errors: those of ReadRevision.
[[nodiscard]] inline Result<kv::Base> BaseOf(const FileReader& file) {
  const Result<Revision> revision = ReadRevision(file);
  CAIRN_RETURN_IF_ERROR(revision.status());
  return kv::Base{
      file.index()->slot(), revision.value(),
      [file](std::string_view from, std::string_view to, const kv::TableView::Visit& visit) {
        return ScanTable(file, from, to, visit);
      }};
}

}  // namespace cairn::checkpoint
