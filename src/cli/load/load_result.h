#pragma once
// The result of one run of a load, and the recorder that computes it.
//
//   warm-up            measured                     afterwards
//   |------------------[begin --------------- end)--------------|
//
// Throughput counts the operations that succeed between begin and end. Latencies are those of the
// operations that were due between begin and end, even if the answer comes later: otherwise the
// slowest would be missing. In an open loop they include operations that were never begun, with the
// time that these had waited by the end; otherwise an overload would look fast. An operation that
// fails and overlaps the measured time counts only as an error.

#include <cstdint>
#include <map>

#include "base/common/status.h"
#include "base/common/types.h"
#include "cli/load/histogram.h"

namespace cairn::load {

struct LoadResult {
  Micros elapsed = 0;            ///< Length of the measured time.
  std::uint64_t operations = 0;  ///< Successes in the measured time.
  Histogram latency;             ///< In microseconds, from when the operation was due.
  std::map<Code, std::uint64_t> errors;
  std::uint64_t not_found = 0;  ///< Reads that found no key; they count as operations.
  std::uint64_t retries = 0;    ///< Transmissions after the first one of an operation.
  std::uint64_t late = 0;       ///< Open loop: due in the measured time but never begun.
  Micros longest_gap = 0;       ///< Longest part of the measured time without a success.
  std::size_t connections = 0;  ///< Connections that worked at the beginning.

  [[nodiscard]] double Throughput() const;  ///< Operations per second.
  [[nodiscard]] std::uint64_t Errors() const;
  /// The most frequent kind of error; kOk if there was none.
  [[nodiscard]] Code WorstError() const;
};

class LoadRecorder {
 public:
  LoadRecorder(Micros begin, Micros end) : begin_(begin), end_(end), last_success_(begin) {}

  void Succeeded(Micros due, Micros now);
  void Failed(Code code, Micros due, Micros now);
  void NotFound(Micros now);
  void Retried(Micros now);
  /// The operation was due, but the run ended before it began.
  void NotBegun(Micros due);
  /// Sets the end of the measured time, if it was not known at the beginning.
  void EndAt(Micros end) { end_ = end; }

  [[nodiscard]] Micros end() const { return end_; }
  /// All successes, including those of the warm-up.
  [[nodiscard]] std::uint64_t successes() const { return successes_; }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  [[nodiscard]] LoadResult Finish();

 private:
  [[nodiscard]] bool Measured(Micros time) const { return time >= begin_ && time < end_; }

  Micros begin_;
  Micros end_;
  Micros last_success_;
  std::uint64_t successes_ = 0;
  std::uint64_t failures_ = 0;
  LoadResult result_;
};

}  // namespace cairn::load
