#pragma once
// The result of a benchmark run with its latency histogram, and the recorder that computes it.
//
//   warm-up            measured                     afterwards
//   |------------------[begin --------------- end)--------------|
//
// Throughput counts the operations that succeed in the measured interval. Latency covers those that
// were due in it, even if the reply comes later, so that the slowest are not left out. In an open
// loop, latency also covers operations that never started, with their wait until `end`; otherwise
// an overload would look fast. A failure that overlaps the interval counts only as an error.

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::load {

/// A latency histogram in the style of HdrHistogram: each power of two has 128 buckets. It records
/// any value from one microsecond to centuries to within 1 %, in 60 KB and without any settings.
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

struct LoadResult {
  Micros elapsed = 0;            ///< Length of the measured interval.
  std::uint64_t operations = 0;  ///< Successes in the measured interval.
  Histogram latency;             ///< Microseconds from due time to reply.
  std::map<Code, std::uint64_t> errors;
  std::uint64_t not_found = 0;  ///< Reads that found no key; they count as operations.
  std::uint64_t retries = 0;    ///< Transmissions after the first one of an operation.
  std::uint64_t late = 0;       ///< Open loop: due in the interval but never started.
  Micros longest_gap = 0;       ///< Longest time in the interval without a success.
  std::size_t connections = 0;  ///< Connections whose nodes answered at the start.

  [[nodiscard]] double Throughput() const;  ///< Operations per second.
  [[nodiscard]] std::uint64_t ErrorCount() const;
  /// Returns kOk if there was no error.
  [[nodiscard]] Code MostFrequentError() const;
};

class LoadRecorder {
 public:
  LoadRecorder(Micros begin, Micros end) : begin_(begin), end_(end), last_success_(begin) {}

  void RecordSuccess(Micros due, Micros now);
  void RecordFailure(Code code, Micros due, Micros now);
  void RecordNotFound(Micros now);
  /// Records an operation that was due but had not started when the run ended.
  void RecordNotStarted(Micros due);
  /// Sets the end of the measured interval, if that was not known at the start.
  void SetEnd(Micros end) { end_ = end; }

  [[nodiscard]] Micros end() const { return end_; }
  /// Returns the number of all successes, including those of the warm-up.
  [[nodiscard]] std::uint64_t successes() const { return successes_; }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  [[nodiscard]] LoadResult Finish();

 private:
  [[nodiscard]] bool IsMeasured(Micros time) const { return time >= begin_ && time < end_; }

  Micros begin_;
  Micros end_;
  Micros last_success_;
  std::uint64_t successes_ = 0;
  std::uint64_t failures_ = 0;
  LoadResult result_;
};

}  // namespace cairn::load
