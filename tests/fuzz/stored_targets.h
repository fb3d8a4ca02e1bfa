#pragma once
// Fuzz targets for stored data. Each also corrects the checksums, so that changes reach the parser.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::fuzz {

/// The ledger's records, the identity file, and the state's rows about the cluster.
void Records(std::string_view bytes);
std::vector<std::string> RecordSamples(std::uint64_t seed);

/// One slot of the guard file.
void GuardSlots(std::string_view bytes);
std::vector<std::string> GuardSamples(std::uint64_t seed);

/// The ledger's write-ahead log, as salvage reads it.
void LedgerLogs(std::string_view bytes);
std::vector<std::string> LedgerLogSamples(std::uint64_t seed);

/// Requests that are sealed into blocks and applied. The state must stay readable.
void AppliedRequests(std::string_view bytes);
std::vector<std::string> RequestSamples(std::uint64_t seed);

}  // namespace cairn::fuzz
