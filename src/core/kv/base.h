#pragma once
// The base, as reads of the past see it: the table at one slot, in place of the blocks up to that slot.
// Each node moves its base at a time of its own, so a base may limit a read, never a change (R11).

#include <functional>
#include <string_view>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

struct Base {
  /// Like TableView::Scan, but it can fail. No record continues.
  using Scan = std::function<Status(std::string_view from, std::string_view to,
                                    const TableView::Visit& visit)>;

  Slot slot = 0;          ///< 0: there is none.
  Revision revision = 0;  ///< Of the store after that block.
  Scan scan = {};
};

}  // namespace cairn::kv
