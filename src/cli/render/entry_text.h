#pragma once
// Formats the entries of the key-value store for output.

#include <string>

#include "api/range.h"
#include "base/text/json.h"

namespace cairn::cli {

/// Returns the line "key" = "value", or only the key.
[[nodiscard]] std::string EntryText(const api::Entry& entry, bool with_value);

/// Returns one line of a key's history. `author` is empty if unknown.
[[nodiscard]] std::string VersionText(const api::Entry& version, const std::string& author);
/// Returns the fields op, key, value, slot, revision, created, version, lease, time and author.
[[nodiscard]] text::Json ChangeJson(const api::Entry& change, const std::string& author);

/// Returns the value, quoted if it goes to a terminal and may contain control characters.
[[nodiscard]] std::string QuoteIfTerminal(bool to_terminal, const std::string& value);

}  // namespace cairn::cli
