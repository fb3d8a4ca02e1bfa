#pragma once
// Rare work that is too long for a turn of the loop. Each piece gets a thread of its own, and the loop asks
// for the result without waiting. The destructor of a future waits for its thread.

#include <chrono>
#include <future>
#include <optional>
#include <utility>

namespace cairn::node {

template <typename Work>
[[nodiscard]] auto InBackground(Work work) {
  return std::async(std::launch::async, std::move(work));
}

/// The result, once; after that the future is not valid any more.
template <typename T>
[[nodiscard]] std::optional<T> TakeIfDone(std::future<T>* work) {
  if (!work->valid() || work->wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    return std::nullopt;
  }
  return work->get();
}

}  // namespace cairn::node
