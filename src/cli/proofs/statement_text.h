#pragma once
// Statements (chain/statement.h) as `cairn prove` prints them.

#include <string>

#include "cli/proofs/proof_file.h"
#include "text/json.h"

namespace cairn::cli {

/// Returns labelled lines. Requires: the proof has a statement.
[[nodiscard]] std::string StatementText(const ProofFile& file);
/// Returns the value of the field `outcome`, `entries` or `changes`. Requires: the proof has a statement.
[[nodiscard]] text::Json StatementJson(const ProofFile& file);

}  // namespace cairn::cli
