#include "cli/load/load_result.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "base/common/check.h"

namespace cairn::load {
namespace {

constexpr std::size_t kSignificantBits = 8;
constexpr std::size_t kBucketsPerPowerOfTwo = std::size_t{1} << (kSignificantBits - 1);
constexpr std::size_t kBuckets = (64 - kSignificantBits + 2) * kBucketsPerPowerOfTwo;

}  // namespace

Histogram::Histogram() : buckets_(kBuckets, 0) {}

std::size_t Histogram::BucketIndex(std::uint64_t value) {
  const auto bits = static_cast<std::size_t>(std::bit_width(value));
  const std::size_t shift = bits > kSignificantBits ? bits - kSignificantBits : 0;
  return shift * kBucketsPerPowerOfTwo + (value >> shift);
}

std::uint64_t Histogram::BucketUpperBound(std::size_t bucket) {
  const std::size_t shift =
      bucket < 2 * kBucketsPerPowerOfTwo ? 0 : bucket / kBucketsPerPowerOfTwo - 1;
  const std::uint64_t mantissa = bucket - shift * kBucketsPerPowerOfTwo;
  return (mantissa << shift) + ((std::uint64_t{1} << shift) - 1);
}

void Histogram::Record(std::uint64_t value) {
  ++buckets_[BucketIndex(value)];
  ++count_;
  max_ = std::max(max_, value);
  sum_ += static_cast<double>(value);
}

double Histogram::Mean() const { return count_ == 0 ? 0 : sum_ / static_cast<double>(count_); }

std::uint64_t Histogram::Percentile(double percent) const {
  CAIRN_CHECK(percent >= 0 && percent <= 100, "a percentile lies between 0 and 100");
  // 99.9 % of 20,000 is the 19,980th value, but the floating-point result is slightly higher.
  const double exact = percent / 100 * static_cast<double>(count_);
  const auto rank = static_cast<std::uint64_t>(std::max(1.0, std::ceil(exact - 1e-6)));
  std::uint64_t seen = 0;
  for (std::size_t bucket = 0; bucket < buckets_.size(); ++bucket) {
    seen += buckets_[bucket];
    if (seen >= rank) {
      return std::min(BucketUpperBound(bucket), max_);
    }
  }
  return max_;
}

double LoadResult::Throughput() const {
  return elapsed == 0 ? 0 : static_cast<double>(operations) * 1e6 / static_cast<double>(elapsed);
}

std::uint64_t LoadResult::ErrorCount() const {
  std::uint64_t sum = 0;
  for (const auto& [code, count] : errors) {
    sum += count;
  }
  return sum;
}

Code LoadResult::MostFrequentError() const {
  const auto most_frequent = std::ranges::max_element(
      errors, [](const auto& a, const auto& b) { return a.second < b.second; });
  return most_frequent == errors.end() ? Code::kOk : most_frequent->first;
}

void LoadRecorder::RecordSuccess(Micros due, Micros now) {
  ++successes_;
  if (IsMeasured(now)) {
    ++result_.operations;
    result_.longest_gap = std::max(result_.longest_gap, now - last_success_);
    last_success_ = now;
  }
  if (IsMeasured(due)) {
    result_.latency.Record(now - due);
  }
}

void LoadRecorder::RecordFailure(Code code, Micros due, Micros now) {
  ++failures_;
  if (due < end_ && now >= begin_) {
    ++result_.errors[code];
  }
}

void LoadRecorder::RecordNotFound(Micros now) { result_.not_found += IsMeasured(now) ? 1 : 0; }

void LoadRecorder::RecordNotStarted(Micros due) {
  if (IsMeasured(due)) {
    ++result_.late;
    result_.latency.Record(end_ - due);
  }
}

LoadResult LoadRecorder::Finish() {
  result_.elapsed = end_ - begin_;
  result_.longest_gap = std::max(result_.longest_gap, end_ - last_success_);
  return std::move(result_);
}

}  // namespace cairn::load
