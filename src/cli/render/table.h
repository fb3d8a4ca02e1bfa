#pragma once
// Formats text in aligned columns.

#include <string>
#include <vector>

namespace cairn::cli {

using TableRow = std::vector<std::string>;

/// Returns one line per row. Each column is as wide as its longest cell.
[[nodiscard]] std::string TableText(const std::vector<TableRow>& rows);

}  // namespace cairn::cli
