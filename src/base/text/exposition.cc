#include "base/text/exposition.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace cairn::text {
namespace {

/// Returns the shortest exact form. Queries match bucket bounds as text, so it must not change.
std::string SampleText(double value) {
  std::array<char, 32> digits{};
  const auto format =
      value >= 1e-4 && value < 1e16 ? std::chars_format::fixed : std::chars_format::general;
  return {digits.data(), std::to_chars(digits.begin(), digits.end(), value, format).ptr};
}

}  // namespace

Distribution::Distribution(std::uint64_t first, double per_unit)
    : Distribution(std::vector<std::uint64_t>(19), per_unit) {
  std::ranges::generate(bounds_, [&] { return std::exchange(first, 2 * first); });
}

void Distribution::Note(std::uint64_t value) {
  const auto bound = std::ranges::lower_bound(bounds_, value);
  auto& count = counts_.at(static_cast<std::size_t>(bound - bounds_.begin()));
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  sum_.store(sum_.load(std::memory_order_relaxed) + value, std::memory_order_relaxed);
}

void Exposition::Add(const char* name, const char* help, const char* type, double value,
                     const std::vector<Label>& labels) {
  Begin(name, help, type);
  Line(name, "", labels, value);
}

void Exposition::Add(const char* name, const char* help, const Distribution& values,
                     const std::vector<Label>& labels) {
  Begin(name, help, "histogram");
  std::uint64_t count = 0;
  const auto scaled = [&](std::uint64_t value) {
    return static_cast<double>(value) / values.per_unit_;
  };
  for (std::size_t i = 0; i < values.counts_.size(); ++i) {
    count += values.counts_[i];
    const std::string end =
        i < values.bounds_.size() ? SampleText(scaled(values.bounds_[i])) : "+Inf";
    std::vector<Label> with_end = labels;
    with_end.push_back({"le", end});
    Line(name, "_bucket", with_end, static_cast<double>(count));
  }
  Line(name, "_sum", labels, scaled(values.sum_));
  Line(name, "_count", labels, static_cast<double>(count));
}

void Exposition::Begin(std::string_view name, std::string_view help, std::string_view type) {
  if (std::exchange(last_, name) != name) {
    text_.append("# HELP ").append(name).append(" ").append(help);
    text_.append("\n# TYPE ").append(name).append(" ").append(type).append("\n");
  }
}

void Exposition::Line(std::string_view name, std::string_view suffix,
                      const std::vector<Label>& labels, double value) {
  text_.append(name).append(suffix);
  char before = '{';
  for (const Label& label : labels) {
    text_.append(1, std::exchange(before, ',')).append(label.name);
    text_.append("=\"").append(label.value).append("\"");
  }
  text_.append(labels.empty() ? " " : "} ").append(SampleText(value)).append("\n");
}

}  // namespace cairn::text
