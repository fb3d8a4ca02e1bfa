#pragma once
// Waits for a checkpoint, as a node's loop would.

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "storage/state/checkpoint_taker.h"

namespace cairn::storage {

inline CheckpointTaker::FileResult AwaitCheckpoint(CheckpointTaker* taker) {
  for (;;) {
    if (std::optional<CheckpointTaker::FileResult> taken = taker->Poll()) {
      return *std::move(taken);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

}  // namespace cairn::storage
