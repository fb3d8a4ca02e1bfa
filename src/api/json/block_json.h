#pragma once
// Blocks as JSON.

#include <functional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/text/json.h"

namespace cairn::json {

/// Fields: op key value client sequence author, with `client` as 16 hexadecimal digits. The value of a
/// transaction is as transaction_json.h describes it. An empty author is null. A
/// request that the client may not see has only `hidden`, its hash.
[[nodiscard]] text::Json RequestJson(const Request& request, const std::string& author);

/// Fields: slot hash prev_hash nonce time requests. `time` is in microseconds since the Unix epoch.
/// `name_of` names the author of a request.
[[nodiscard]] text::Json BlockJson(const Block& block,
                                   const std::function<std::string(const Author&)>& name_of);

/// Fields: op key, and for a put also value; all are quoted and cut. A small transaction that is one put
/// under a condition also has may_put and value, from that put.
[[nodiscard]] text::Json RequestSummary(const Request& request);

/// A block in a few hundred bytes, for those who watch the chain grow. Fields: slot hash prev_hash
/// nonce time count bytes requests: the summaries of the first ones, of which only the very first has its value.
[[nodiscard]] text::Json BlockSummary(const Block& block);

/// Adds `"unchanged": true` to the JSON of a block whose slot is in the list.
[[nodiscard]] text::Json MarkUnchanged(text::Json block, const std::vector<Slot>& unchanged);

}  // namespace cairn::json
