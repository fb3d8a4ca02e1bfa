#pragma once
// After `cairn prune`, each node erases the pruned values from its files. It reports on that in the notes of
// its status (status_report.h), which begin as follows.

#include <string_view>

namespace cairn::api {

/// The erasure is under way. The files follow; the text changes as the node makes progress.
inline constexpr std::string_view kErasingNote = "is erasing pruned values from ";
/// The node can't erase some files. These follow, with the next step.
inline constexpr std::string_view kLeftoverNote = "may still have pruned values in ";

}  // namespace cairn::api
