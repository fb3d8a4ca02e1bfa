#pragma once
// Histograms, and a writer for the Prometheus text format, version 0.0.4.

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cairn::text {

inline constexpr const char* kGauge = "gauge";
inline constexpr const char* kCounter = "counter";

/// One thread may record values, while any thread may read them.
class Histogram {
 public:
  /// `bounds` are the inclusive upper bounds of all buckets but the last, in ascending order. The
  /// output divides bounds and sum by `per_unit`, for example to turn microseconds into seconds.
  Histogram(std::vector<std::uint64_t> bounds, double per_unit)
      : bounds_(std::move(bounds)), per_unit_(per_unit), counts_(bounds_.size() + 1) {}
  /// Creates 20 buckets, whose bounds start at `first` and double.
  Histogram(std::uint64_t first, double per_unit);

  void Record(std::uint64_t value);

 private:
  friend class PrometheusWriter;
  std::vector<std::uint64_t> bounds_;
  double per_unit_;
  std::vector<std::atomic<std::uint64_t>> counts_;
  std::atomic<std::uint64_t> sum_ = 0;
};

struct Label {
  std::string_view name;
  std::string_view value;  ///< Must not contain quotes, backslashes or line feeds.
};

/// Formats metrics as text. Samples of the same metric must be added consecutively.
class PrometheusWriter {
 public:
  void Add(const char* name, const char* help, const char* type, double value,
           const std::vector<Label>& labels = {});
  void Add(const char* name, const char* help, const Histogram& values,
           const std::vector<Label>& labels = {});
  [[nodiscard]] std::string Take() { return std::move(text_); }

 private:
  void WriteHeader(std::string_view name, std::string_view help, std::string_view type);
  void WriteSample(std::string_view name, std::string_view suffix, const std::vector<Label>& labels,
                   double value);

  std::string text_;
  std::string_view last_name_;
};

}  // namespace cairn::text
