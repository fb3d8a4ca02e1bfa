#pragma once
// Fuzz targets for text that users write.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::fuzz {

/// The cluster file.
void ClusterFiles(std::string_view bytes);
std::vector<std::string> ClusterFileSamples(std::uint64_t seed);

/// Key files and PEM files.
void KeyFiles(std::string_view bytes);
std::vector<std::string> KeyFileSamples(std::uint64_t seed);

/// The input of the consoles, of `cairn txn` and of `cairn batch`.
void Commands(std::string_view bytes);
std::vector<std::string> CommandSamples(std::uint64_t seed);

/// Single values of options, parameters and headers.
void Arguments(std::string_view bytes);
std::vector<std::string> ArgumentSamples(std::uint64_t seed);

}  // namespace cairn::fuzz
