#pragma once
// Reads the entries of a range at one revision, part by part. Each output has at least one entry. A
// range in ascending key order that fits into one part takes a single call.

#include <memory>
#include <optional>

#include "api/ops/call.h"
#include "api/ops/op.h"
#include "api/ops/scan_query.h"

namespace cairn::ops {

class ScanStrategy;

class Scan final : public CompositeOp {
 public:
  explicit Scan(ScanQuery query, const Timeouts& timeouts = {});
  ~Scan() override;

  [[nodiscard]] const ScanSummary& summary() const { return summary_; }
  /// Returns true if the current output is certainly the last. False does not promise another.
  [[nodiscard]] bool IsAtLastOutput() const;
  /// Starts over, at the same revision if one was read. The entries and the summary will be the
  /// same, but may be split into outputs differently.
  void Restart();
  /// Lets the outputs until Restart have blank values of the right sizes, if that saves reads.
  void AllowBlankValues();

 private:
  void Advance() override;

  ScanQuery query_;
  ScanSummary summary_;
  std::unique_ptr<Call> revision_call_;
  std::unique_ptr<ScanStrategy> strategy_;
};

}  // namespace cairn::ops
