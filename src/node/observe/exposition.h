#pragma once
// Histograms, and Prometheus' text format, version 0.0.4.

#include <array>
#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cairn::node {

inline constexpr const char* kGauge = "gauge";
inline constexpr const char* kCounter = "counter";

/// Counts values by size, in buckets of powers of two: from `first` on, each is twice as large.
class Distribution {
 public:
  static constexpr std::size_t kBuckets = 20;  ///< The last one has no upper end.

  /// `unit`: what a value of 1 is, in the metric's unit.
  Distribution(std::uint64_t first, double unit) : first_(first), unit_(unit) {}

  void Note(std::uint64_t value);
  /// Upper end of a bucket, inclusive. Requires: it is not the last one.
  [[nodiscard]] double EndOf(std::size_t bucket) const {
    return static_cast<double>(first_ << bucket) * unit_;
  }
  [[nodiscard]] std::uint64_t CountOf(std::size_t bucket) const { return counts_.at(bucket); }
  [[nodiscard]] double sum() const { return static_cast<double>(sum_) * unit_; }

 private:
  std::uint64_t first_;
  double unit_;
  std::array<std::atomic<std::uint64_t>, kBuckets> counts_{};
  std::atomic<std::uint64_t> sum_ = 0;
};

struct Label {
  std::string_view name;
  std::string_view value;  ///< Without quotation marks, backslashes and line feeds.
};

/// Writes metrics as text. Metrics of one name must follow each other.
class Exposition {
 public:
  void Add(const char* name, const char* help, const char* type, double value,
           std::initializer_list<Label> labels = {});
  void Add(const char* name, const char* help, const Distribution& values,
           std::initializer_list<Label> labels = {});
  [[nodiscard]] std::string Take() { return std::move(text_); }

 private:
  void Begin(std::string_view name, std::string_view help, std::string_view type);
  void Line(std::string_view name, std::string_view suffix, const std::vector<Label>& labels,
            double value);

  std::string text_;
  std::string_view last_;
};

}  // namespace cairn::node
