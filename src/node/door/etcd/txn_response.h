#pragma once
// The results of a transaction, as the messages of etcd's response.

#include <vector>

#include "api/ops/transact.h"
#include "node/door/etcd/outline.h"

namespace cairn::door::etcd {

/// Adds an output of ops::Transact to a TxnResponse, moving from `entries`.
void AddResult(const ops::Piece& piece, std::vector<api::Entry>* entries, Outline* outline);

}  // namespace cairn::door::etcd
