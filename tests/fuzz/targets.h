#pragma once
// The decoders that scripts/fuzz.sh feeds with mutated bytes. Each accepts what it may, refuses the
// rest with a Status, and never ends the process.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::fuzz {

struct Target {
  std::string_view name;
  void (*run)(std::string_view bytes);
  /// Valid inputs to begin with, different for each seed.
  std::vector<std::string> (*samples)(std::uint64_t seed);
};
[[nodiscard]] std::span<const Target> Targets();

}  // namespace cairn::fuzz
