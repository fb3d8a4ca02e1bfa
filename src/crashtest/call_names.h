#pragma once
// Identifies a call across the runs of a crash test, even if parts of its key are random.

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::crashtest {

/// Replaces each run of eight or more hex digits and dashes, such as a lease id or a UUID, by `*`.
[[nodiscard]] std::string MaskLongNumbers(std::string_view name);

/// Returns true if `name` matches `pattern`, in which the first `**` matches any text.
[[nodiscard]] bool MatchesPattern(std::string_view name, std::string_view pattern);

class CallNames {
 public:
  CallNames() = default;
  /// Infers the random parts from the masked names of two runs. A name that appears in only one run
  /// gets a pattern if the other run has a similar name.
  CallNames(const std::set<std::string>& first, const std::set<std::string>& second);

  /// Returns a name that is the same for the corresponding calls of all runs.
  [[nodiscard]] std::string StableName(std::string_view name) const;

 private:
  std::set<std::string> in_both_runs_;
  std::vector<std::string> patterns_;  // Longest first.
};

}  // namespace cairn::crashtest
