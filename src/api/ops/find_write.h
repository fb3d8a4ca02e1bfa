#pragma once
// Finds the write that a receipt of a key is to prove: the put or delete that made the version which the
// key had at a revision.

#include <optional>
#include <string>
#include <utility>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

class FindWrite final : public Compound {
 public:
  /// With revision 0 it finds the put of the key's present value. Ends with kNotFound if there is no such
  /// write, and with kFutureRevision or kCompacted if the revision can't be read.
  FindWrite(std::string key, Revision at, const Terms& terms = {})
      : Compound(terms), key_(std::move(key)), at_(at) {}

  /// The call that asks for the write's receipt. Requires: the op has succeeded.
  [[nodiscard]] const api::ReceiptCall& found() const { return found_; }

 private:
  void Advance() override;
  void Read(api::View view, Revision revision);

  std::string key_;
  Revision at_;
  std::optional<Call> call_;
  api::ReceiptCall found_;
};

}  // namespace cairn::ops
