#pragma once
// Adapts a checkpoint file to kv::Base, so that reads of past revisions can use it.

#include <utility>

#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"
#include "core/kv/base.h"

namespace cairn::checkpoint {

/// Returns a base that holds a copy of `file`. Fails if ReadRevision fails.
[[nodiscard]] inline Result<kv::Base> MakeBase(const FileReader& file) {
  const Result<Revision> revision = ReadRevision(file);
  CAIRN_RETURN_IF_ERROR(revision.status());
  return kv::Base{
      file.index()->slot(), revision.value(),
      [file](std::string_view from, std::string_view to, const kv::TableView::Visit& visit) {
        return ScanTable(file, from, to, visit);
      }};
}

}  // namespace cairn::checkpoint
