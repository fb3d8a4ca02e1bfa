#pragma once
// A client that works on the cluster during a whole run, one operation after the other.

#include <cstdint>
#include <utility>
#include <vector>

#include "base/common/types.h"

namespace cairn::sim {

class Worker {
 public:
  virtual ~Worker() = default;

  /// Begins the next operation, and continues with another one whenever one is done.
  virtual void Run() = 0;
  /// Begins no further operation until Resume.
  virtual void Stop() = 0;
  virtual void Resume() = 0;
  [[nodiscard]] virtual bool idle() const = 0;
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::uint64_t given_up() const { return given_up_; }
  /// Writes that were refused as surely not applied.
  [[nodiscard]] const std::vector<std::pair<ClientId, Sequence>>& refused() const {
    return refused_;
  }

 protected:
  std::uint64_t acknowledged_ = 0;
  std::uint64_t given_up_ = 0;
  std::vector<std::pair<ClientId, Sequence>> refused_;
};

}  // namespace cairn::sim
