#pragma once
// Tracks the transmissions of one request, to decide whether an answer settles the request, and
// what its outcome is after a timeout:
//   every transmission was refused, or none was sent     kUnavailable: certainly not applied
//   one is unanswered, or its node lost track of it      kUnknownOutcome (writes only)
//
// Even a definite refusal applies only to its own transmission, so it settles a write only if no
// other transmission is in doubt. The same holds if a block refused the write with kFull. Any other
// result that the log has decided always settles the write.

#include <cstddef>

#include "api/answer.h"

namespace cairn::api {

class Transmissions {
 public:
  explicit Transmissions(bool write) : write_(write) {}

  void RecordSent() { ++in_flight_; }
  /// Records an answer. Returns true if it settles the request, and false to retry. A write that
  /// settles with kUnknownOutcome was decided so by the log: the cluster has evicted the session.
  bool RecordAnswer(const Answer& answer);

  /// Returns true if the write may be applied, now or later.
  [[nodiscard]] bool IsInDoubt() const { return write_ && (lost_ || in_flight_ > 0); }
  /// Returns true if the write was refused and certainly not applied. A retry may put it in doubt.
  [[nodiscard]] bool IsCertainlyRefused() const { return write_ && refused_ && !IsInDoubt(); }
  /// Returns kUnknownOutcome if the write is in doubt, else kUnavailable.
  [[nodiscard]] Code TimeoutCode() const;

 private:
  bool write_;
  bool refused_ = false;
  bool lost_ = false;          // A node lost track of a transmission.
  std::size_t in_flight_ = 0;  // Transmissions without an answer.
};

}  // namespace cairn::api
