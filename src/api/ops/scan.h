#pragma once
// The entries of a range at one revision, part by part. Each output has at least one entry. A range that fits
// into one part, in ascending order of its keys, takes one call.

#include <memory>
#include <optional>

#include "api/ops/call.h"
#include "api/ops/op.h"
#include "api/ops/query.h"

namespace cairn::ops {

class Source;

class Scan final : public Compound {
 public:
  explicit Scan(Query query, const Terms& terms = {});
  ~Scan() override;

  [[nodiscard]] const Summary& summary() const { return summary_; }
  /// With an output: true if it is certainly the last one. False does not promise another output.
  [[nodiscard]] bool IsAtLastOutput() const;
  /// Begins again, at the same revision if one was read: the entries and the summary will be the same,
  /// though the outputs may be cut elsewhere.
  void Restart();

 private:
  void Advance() override;

  Query query_;
  Summary summary_;
  std::unique_ptr<Call> present_;
  std::unique_ptr<Source> source_;
};

}  // namespace cairn::ops
