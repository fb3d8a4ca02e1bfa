#pragma once
// Recognizes a call across the runs of a crash test, although parts of its key are random.

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::cli {

/// Replaces each run of eight or more hexadecimal digits and dashes, such as a lease id or a UUID, by `*`.
[[nodiscard]] std::string MaskLongNumbers(std::string_view name);

/// Returns true if the name equals the pattern, whose first `**` stands for any text.
[[nodiscard]] bool MatchesPattern(std::string_view name, std::string_view pattern);

class CallNames {
 public:
  CallNames() = default;
  /// Learns what is random from the masked names of two runs. A name that only one run has gets a pattern
  /// if the other run has a counterpart to it.
  CallNames(const std::set<std::string>& first, const std::set<std::string>& second);

  /// Returns the same text for the calls that correspond to each other in all runs.
  [[nodiscard]] std::string StableName(std::string_view name) const;

 private:
  std::set<std::string> in_both_runs_;
  std::vector<std::string> patterns_;  // The longest is first.
};

}  // namespace cairn::cli
