#pragma once
// Formats blocks and their requests as JSON, for commands and the HTTP port.

#include <functional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns the fields op, key, value, client (16 hex digits), sequence and author (null if empty).
/// A transaction's value has the form of transaction_json.h. A request that the client may not see
/// has only the field `hidden`, with its hash.
[[nodiscard]] text::Json RequestJson(const Request& request, const std::string& author);

/// Returns the fields slot, hash, prev_hash, nonce, time (microseconds since the Unix epoch) and
/// requests. `name_of` returns the name of a request's author.
[[nodiscard]] text::Json BlockJson(const Block& block,
                                   const std::function<std::string(const Author&)>& name_of);

/// Returns the fields op and key, and for a put also value; keys and values are quoted and
/// truncated. A small transaction with one conditional put adds may_put (the put's key) and value.
[[nodiscard]] text::Json RequestSummary(const Request& request);

/// Summarizes a block in a few hundred bytes for live views: slot, hash, prev_hash, nonce, time,
/// count, bytes, and requests (summaries of the first few; only the first one has its value).
[[nodiscard]] text::Json BlockSummary(const Block& block);

/// Adds `"unchanged": true` if the block is in `unchanged`, the slots whose writes changed no key.
[[nodiscard]] text::Json MarkUnchanged(text::Json block, const std::vector<Slot>& unchanged);

}  // namespace cairn::json
