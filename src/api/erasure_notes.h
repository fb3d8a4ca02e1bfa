#pragma once
// After `cairn prune`, each node erases the pruned values from its files. These are the prefixes of
// the status notes (status_report.h) in which it reports on the erasure.

#include <string_view>

namespace cairn::api {

/// The erasure is in progress. A list of files follows, which changes as the node advances.
inline constexpr std::string_view kErasingNotePrefix = "is erasing pruned values from ";
/// The node can't erase some files. Their list follows, with advice for the operator.
inline constexpr std::string_view kLeftoverNotePrefix = "may still have pruned values in ";

}  // namespace cairn::api
