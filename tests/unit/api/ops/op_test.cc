#include "api/ops/op.h"

#include <gtest/gtest.h>

namespace cairn::ops {
namespace {

class Twice final : public CompositeOp {
 public:
  Twice() : CompositeOp(Timeouts()) {}

 private:
  void Advance() override {
    Emit({{.key = "k"}});
    if (++outputs_ == 2) {
      End({});
    }
  }
  int outputs_ = 0;
};

TEST(CompositeOp, PutsOutWhatComesWithItsEnd) {
  Twice op;
  EXPECT_EQ(op.Next(0).kind, Step::Kind::kOutput);
  EXPECT_EQ(op.Next(0).kind, Step::Kind::kOutput);
  EXPECT_EQ(op.entries().size(), 1U);
  EXPECT_EQ(op.Next(0).kind, Step::Kind::kEnd);
  EXPECT_TRUE(op.status().ok());
}

TEST(CompositeOp, PutsOutNothingAfterCancel) {
  Twice op;
  EXPECT_EQ(op.Next(0).kind, Step::Kind::kOutput);
  op.Cancel();
  EXPECT_EQ(op.Next(0).kind, Step::Kind::kEnd);
  EXPECT_EQ(op.status().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace cairn::ops
