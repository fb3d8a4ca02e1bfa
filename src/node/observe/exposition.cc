#include "node/observe/exposition.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace cairn::node {

void Distribution::Note(std::uint64_t value) {
  const std::uint64_t steps = value <= first_ ? 0 : (value - 1) / first_;
  auto& count = counts_.at(
      std::min<std::size_t>(static_cast<std::size_t>(std::bit_width(steps)), kBuckets - 1));
  count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  sum_.store(sum_.load(std::memory_order_relaxed) + value, std::memory_order_relaxed);
}

void Exposition::Add(const char* name, const char* help, const char* type, double value,
                     std::initializer_list<Label> labels) {
  Begin(name, help, type);
  Line(name, "", labels, value);
}

void Exposition::Add(const char* name, const char* help, const Distribution& values,
                     std::initializer_list<Label> labels) {
  Begin(name, help, "histogram");
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < Distribution::kBuckets; ++i) {
    count += values.CountOf(i);
    const bool is_last = i + 1 == Distribution::kBuckets;
    const std::string end = is_last ? "+Inf" : fmt::format("{}", values.EndOf(i));
    std::vector<Label> with_end = labels;
    with_end.push_back({"le", end});
    Line(name, "_bucket", with_end, static_cast<double>(count));
  }
  Line(name, "_sum", labels, values.sum());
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
  text_.append(labels.empty() ? " " : "} ").append(fmt::format("{}", value)).append("\n");
}

}  // namespace cairn::node
