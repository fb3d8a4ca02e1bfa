#pragma once
// A latency histogram in the style of HdrHistogram: each power of two has 128 buckets. It records
// any value from one microsecond to centuries to within 1 %, in 60 KB and without any settings.

#include <cstddef>
#include <cstdint>
#include <vector>

namespace cairn::load {

class Histogram {
 public:
  Histogram();

  void Record(std::uint64_t value);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// Returns the exact maximum, or 0 if the histogram is empty.
  [[nodiscard]] std::uint64_t max() const { return max_; }
  /// Returns the exact mean, or 0 if the histogram is empty.
  [[nodiscard]] double Mean() const;
  /// Returns the smallest value that at least `percent` (0 to 100) of all values do not exceed,
  /// rounded up by less than 1 %. Returns 0 if the histogram is empty.
  [[nodiscard]] std::uint64_t Percentile(double percent) const;

 private:
  static std::size_t BucketIndex(std::uint64_t value);
  static std::uint64_t BucketUpperBound(std::size_t bucket);

  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0;
  std::uint64_t max_ = 0;
  double sum_ = 0;
};

}  // namespace cairn::load
