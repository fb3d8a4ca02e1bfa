#pragma once
// Statements (core/chain/statement.h) as `cairn prove` prints them.

#include <string>

#include "base/text/json.h"
#include "cli/proofs/proof_file.h"

namespace cairn::cli {

/// Returns labelled lines. Requires: the proof has a statement.
[[nodiscard]] std::string StatementText(const ProofFile& file);
/// Returns the value of the field `outcome`, `entries` or `changes`. Requires: the proof has a statement.
[[nodiscard]] text::Json StatementJson(const ProofFile& file);

}  // namespace cairn::cli
