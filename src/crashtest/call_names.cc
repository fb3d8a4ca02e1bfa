#include "crashtest/call_names.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <iterator>

namespace cairn::crashtest {
namespace {

constexpr std::string_view kAnyText = "**";
/// Bounds the comparison of two runs' names, which takes quadratic time.
constexpr std::size_t kMaxComparedNames = 1000;

bool IsAlphanumeric(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

/// Replaces the words in which two names differ by `**`. Returns "" if their operations differ.
std::string CommonPattern(std::string_view a, std::string_view b) {
  auto begin = static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  if (a.substr(0, begin).find('"') == std::string_view::npos) {
    return "";
  }
  std::size_t tail = 0;
  while (begin + tail < std::min(a.size(), b.size()) &&
         a[a.size() - 1 - tail] == b[b.size() - 1 - tail]) {
    ++tail;
  }
  while (tail > 0 && IsAlphanumeric(a[a.size() - tail])) {
    --tail;
  }
  const auto is_number = [&](std::string_view name) {
    return name.find_first_not_of("0123456789", begin) >= name.size() - tail;
  };
  const bool keeps_letters = is_number(a) && is_number(b);  // As in "worker4711".
  while (keeps_letters ? std::isdigit(static_cast<unsigned char>(a[begin - 1])) != 0
                       : IsAlphanumeric(a[begin - 1])) {
    --begin;
  }
  return std::string(a.substr(0, begin)).append(kAnyText).append(a.substr(a.size() - tail));
}

/// Returns an even sample of the names that `others` lacks.
std::vector<std::string> NamesOnlyIn(const std::set<std::string>& names,
                                     const std::set<std::string>& others) {
  std::vector<std::string> missing;
  std::ranges::set_difference(names, others, std::back_inserter(missing));
  std::vector<std::string> sample;
  for (std::size_t i = 0; i < missing.size(); i += missing.size() / kMaxComparedNames + 1) {
    sample.push_back(missing[i]);
  }
  return sample;
}

/// Returns for each name the longest pattern that it shares with one of the others.
std::set<std::string> ClosestPatterns(const std::vector<std::string>& names,
                                      const std::vector<std::string>& others) {
  std::set<std::string> patterns;
  for (const std::string& name : names) {
    std::string closest;
    for (const std::string& other : others) {
      closest = std::ranges::max(closest, CommonPattern(name, other), {}, &std::string::size);
    }
    patterns.insert(closest);
  }
  patterns.erase("");
  return patterns;
}

}  // namespace

std::string MaskLongNumbers(std::string_view name) {
  constexpr std::size_t kMinMaskedDigits = 8;
  std::string masked;
  while (!name.empty()) {
    const std::size_t digits = std::min(name.find_first_not_of("0123456789abcdef-"), name.size());
    const std::string_view chunk = name.substr(0, std::max<std::size_t>(digits, 1));
    masked += digits >= kMinMaskedDigits ? "*" : chunk;
    name.remove_prefix(chunk.size());
  }
  return masked;
}

bool MatchesPattern(std::string_view name, std::string_view pattern) {
  const std::size_t any = pattern.find(kAnyText);
  return any == std::string_view::npos
             ? name == pattern
             : name.starts_with(pattern.substr(0, any)) &&
                   name.substr(any).ends_with(pattern.substr(any + kAnyText.size()));
}

CallNames::CallNames(const std::set<std::string>& first, const std::set<std::string>& second) {
  std::ranges::set_intersection(first, second, std::inserter(in_both_runs_, in_both_runs_.end()));
  const std::vector<std::string> only_first = NamesOnlyIn(first, second);
  const std::vector<std::string> only_second = NamesOnlyIn(second, first);
  // Both runs must agree on a pattern, or any random key could be mistaken for a missing call.
  std::ranges::set_intersection(ClosestPatterns(only_first, only_second),
                                ClosestPatterns(only_second, only_first),
                                std::back_inserter(patterns_));
  std::ranges::stable_sort(patterns_, std::greater(), &std::string::size);
}

std::string CallNames::StableName(std::string_view name) const {
  std::string masked = MaskLongNumbers(name);
  const auto pattern = std::ranges::find_if(
      patterns_, [&masked](const std::string& each) { return MatchesPattern(masked, each); });
  return pattern == patterns_.end() || in_both_runs_.contains(masked) ? masked : *pattern;
}

}  // namespace cairn::crashtest
