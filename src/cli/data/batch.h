#pragma once
// `cairn batch`: executes the lines of standard input, many at once. A line is an operation or a whole
// transaction, as `cairn txn` takes them (transaction_text.h, transaction_json.h), or a line of an export.
//
// Lines that name the same key are executed in their order, and so are ranges and transactions; all
// others in any order. The first line that fails ends the run.

#include "cli/streams.h"
#include "client/client.h"

namespace cairn::cli {

/// Prints what the lines read. `progress`: shows on the error stream how far it is. Returns the exit
/// code: 0 even if keys did not exist or conditions did not hold, which are counted. `values` is --values.
[[nodiscard]] int RunBatch(client::Client* client, const Streams& streams, bool json,
                           std::string_view values, bool progress);

}  // namespace cairn::cli
