#pragma once
// Entries of the store, as text for people.

#include <string>

#include "api/range.h"
#include "base/text/json.h"

namespace cairn::cli {

/// One line: "key" = "value", or the key alone.
[[nodiscard]] std::string EntryText(const api::Entry& entry, bool with_value);

/// One line of a key's history. `author`: empty if it is not known.
[[nodiscard]] std::string VersionText(const api::Entry& version, const std::string& author);
/// Fields: op key value slot revision created version lease time author.
[[nodiscard]] text::Json ChangeJson(const api::Entry& change, const std::string& author);

/// A value as a person reads it: on a terminal, one with control characters is quoted.
[[nodiscard]] std::string ShownValue(bool to_terminal, const std::string& value);

}  // namespace cairn::cli
