#include "base/text/prometheus.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace cairn::text {
namespace {

/// Returns the shortest exact form. Queries match bucket bounds as text, so it must not change.
std::string FormatSampleValue(double value) {
  std::array<char, 32> digits{};
  const auto format =
      value >= 1e-4 && value < 1e16 ? std::chars_format::fixed : std::chars_format::general;
  return {digits.data(), std::to_chars(digits.begin(), digits.end(), value, format).ptr};
}

}  // namespace

Histogram::Histogram(std::uint64_t first, double per_unit)
    : Histogram(std::vector<std::uint64_t>(19), per_unit) {
  std::ranges::generate(bounds_, [&] { return std::exchange(first, 2 * first); });
}

void Histogram::Record(std::uint64_t value) {
  const auto bound = std::ranges::lower_bound(bounds_, value);
  auto& count = counts_.at(static_cast<std::size_t>(bound - bounds_.begin()));
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  sum_.store(sum_.load(std::memory_order_relaxed) + value, std::memory_order_relaxed);
}

void PrometheusWriter::Add(const char* name, const char* help, const char* type, double value,
                           const std::vector<Label>& labels) {
  WriteHeader(name, help, type);
  WriteSample(name, "", labels, value);
}

void PrometheusWriter::Add(const char* name, const char* help, const Histogram& values,
                           const std::vector<Label>& labels) {
  WriteHeader(name, help, "histogram");
  std::uint64_t count = 0;
  const auto scaled = [&](std::uint64_t value) {
    return static_cast<double>(value) / values.per_unit_;
  };
  for (std::size_t i = 0; i < values.counts_.size(); ++i) {
    count += values.counts_[i];
    const std::string upper_bound =
        i < values.bounds_.size() ? FormatSampleValue(scaled(values.bounds_[i])) : "+Inf";
    std::vector<Label> bucket_labels = labels;
    bucket_labels.push_back({"le", upper_bound});
    WriteSample(name, "_bucket", bucket_labels, static_cast<double>(count));
  }
  WriteSample(name, "_sum", labels, scaled(values.sum_));
  WriteSample(name, "_count", labels, static_cast<double>(count));
}

void PrometheusWriter::WriteHeader(std::string_view name, std::string_view help,
                                   std::string_view type) {
  if (std::exchange(last_name_, name) != name) {
    text_.append("# HELP ").append(name).append(" ").append(help);
    text_.append("\n# TYPE ").append(name).append(" ").append(type).append("\n");
  }
}

void PrometheusWriter::WriteSample(std::string_view name, std::string_view suffix,
                                   const std::vector<Label>& labels, double value) {
  text_.append(name).append(suffix);
  char separator = '{';
  for (const Label& label : labels) {
    text_.append(1, std::exchange(separator, ',')).append(label.name);
    text_.append("=\"").append(label.value).append("\"");
  }
  text_.append(labels.empty() ? " " : "} ").append(FormatSampleValue(value)).append("\n");
}

}  // namespace cairn::text
