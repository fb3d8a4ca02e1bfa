#pragma once
// Implements the proof methods of cairn::Client, and converts their results to its public types.

#include <string>
#include <vector>

#include "api/call.h"
#include "client/cairn/client.h"
#include "client/client.h"

namespace cairn {

/// Fetches a proof file for each part of the range. Leaves `parts` empty on error.
[[nodiscard]] Client::Reply ProveEntries(client::Client* client, const api::EntriesQuery& query,
                                         std::vector<std::string>* parts);

/// These implement Client::CheckReceipt, CheckOutcome, CheckEntries, CheckChanges and CheckDemands.
[[nodiscard]] Client::Reply VerifyReceipt(const std::string& receipt,
                                          const std::string& cluster_key,
                                          const std::vector<std::string>& recoveries,
                                          Client::Proven* proven);
[[nodiscard]] Client::Reply VerifyOutcome(const std::string& receipt,
                                          const std::string& cluster_key,
                                          const std::vector<std::string>& recoveries,
                                          Client::ProvenOutcome* outcome);
[[nodiscard]] Client::Reply VerifyEntries(const std::string& proof, const std::string& cluster_key,
                                          const std::vector<std::string>& recoveries,
                                          Client::ProvenEntries* entries);
[[nodiscard]] Client::Reply VerifyChanges(const std::vector<std::string>& parts,
                                          const std::string& cluster_key,
                                          const std::vector<std::string>& recoveries,
                                          Client::ProvenChanges* changes);
[[nodiscard]] Client::Reply VerifyDemands(const std::vector<std::string>& parts,
                                          const std::string& cluster_key,
                                          const std::vector<std::string>& recoveries,
                                          const Client::Demands& demands);

}  // namespace cairn
