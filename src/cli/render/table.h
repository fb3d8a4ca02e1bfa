#pragma once
// Text in columns.

#include <string>
#include <vector>

namespace cairn::cli {

using TableRow = std::vector<std::string>;

/// A line for each row; each column is as wide as its longest cell.
[[nodiscard]] std::string TableText(const std::vector<TableRow>& rows);

}  // namespace cairn::cli
