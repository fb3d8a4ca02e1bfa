#pragma once
// Formats proofs and their statements (core/chain/statement.h) for `cairn verify` and `prove`.

#include <string>

#include "base/text/json.h"
#include "cli/proofs/proof_file.h"

namespace cairn::cli {

/// Returns labelled lines. Requires: the proof has a statement.
[[nodiscard]] std::string StatementText(const ProofFile& file);
/// Returns the JSON field `outcome`, `entries` or `changes`. Requires: the proof has a statement.
[[nodiscard]] text::Json StatementJson(const ProofFile& file);
/// Returns the name of the request's author. Requires: the file is a receipt.
[[nodiscard]] std::string ReceiptAuthorName(const ProofFile& file);
/// Returns all lines that follow the verdict on a proof.
[[nodiscard]] std::string ProofDetailsText(const ProofFile& file);

}  // namespace cairn::cli
