#pragma once
// `cairn batch` executes the lines of standard input concurrently. A line is an operation or a
// transaction (transaction_input.h, api/json/transaction_json.h), or a line of an export.
//
// Lines that name the same key run in input order, as do lines with a range. A line with a delete,
// and any line after a condition, runs only if all earlier lines have succeeded. All other lines may
// run in any order. The first line that fails ends the batch.

#include "cli/common/streams.h"
#include "client/client.h"

namespace cairn::cli {

/// Runs the batch, prints what its lines read, and returns the exit code. Missing keys are counted
/// and are not errors, but a failed condition is. `values` is --values. `progress` shows a line counter
/// on the error stream.
[[nodiscard]] int RunBatch(client::Client* client, const Streams& streams, bool json,
                           std::string_view values, bool progress);

}  // namespace cairn::cli
