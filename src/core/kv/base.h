#pragma once
// Read access to the base: the table at one slot, which replaces the blocks up to that slot. Each
// node moves its base on its own schedule, so a base may limit a read, but never a write (R11).

#include <functional>
#include <string_view>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/kv/table.h"

namespace cairn::kv {

struct Base {
  /// Works like TableView::Scan, but can fail. Never yields a delta record (record.h).
  using Scan = std::function<Status(std::string_view from, std::string_view to,
                                    const TableView::Visit& visit)>;

  Slot slot = 0;          ///< 0 if there is no base.
  Revision revision = 0;  ///< The store's revision after the block at `slot`.
  Scan scan = {};
};

}  // namespace cairn::kv
