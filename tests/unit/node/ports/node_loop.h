#pragma once
// A thread that serves a door as a node's loop does, with the replies of a function.

#include <poll.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "node/ports/client_port.h"

namespace cairn::ports::testing {

/// Destroy it before its door.
class NodeLoop {
 public:
  /// It runs on the loop's thread, and may call the door's SetFacts. Nothing: the call stays open, and is
  /// asked again in each turn. The `wait_ms` of a watch is 0 once it is hurried.
  using Answer = std::function<std::optional<api::ReplyBody>(const InboundCall& call)>;

  NodeLoop(ClientPort* door, Answer answer)
      : door_(door), answer_(std::move(answer)), thread_([this] { Run(); }) {}
  ~NodeLoop() {
    over_ = true;
    thread_.join();
  }
  NodeLoop(const NodeLoop&) = delete;
  NodeLoop& operator=(const NodeLoop&) = delete;

  /// The loop stands still while the lock is held, so that the holder may act as the node.
  [[nodiscard]] std::unique_lock<std::mutex> Hold() { return std::unique_lock(mutex_); }
  void AnswerWith(Answer answer) {
    const auto held = Hold();
    answer_ = std::move(answer);
  }

 private:
  void Run() {
    std::unique_lock lock(mutex_);
    while (!over_) {
      door_->Flush();
      pollfd item{door_->descriptor(), POLLIN, 0};
      const int wait_ms = door_->MayReceive() || door_->CanServeDeferred() ? 0 : 2;
      lock.unlock();
      (void)::poll(&item, 1, wait_ms);
      lock.lock();
      door_->Poll();
      door_->Tick();
      Turn();
    }
  }

  void Turn() {
    while (std::optional<InboundCall> call = door_->Next()) {
      if (std::holds_alternative<api::Write>(call->body)) {
        Serve(*call);
      } else {
        door_->Defer(*std::move(call));
      }
    }
    std::vector<ReturnAddress> hurried;
    door_->ListInterrupted(&hurried);
    for (InboundCall& call : std::exchange(open_, {})) {
      auto* range = std::get_if<api::RangeCall>(&call.body);
      if (range == nullptr) {
        Serve(call);
        continue;
      }
      for (const ReturnAddress& one : hurried) {
        if (one.port == call.address.port && one.call_id == call.address.call_id) {
          range->wait_ms = 0;
        }
      }
      door_->Defer(std::move(call));
    }
    door_->ServeDeferred([this](InboundCall& call) { return Serve(call); }, [] { return false; });
  }

  std::size_t Serve(InboundCall& call) {
    if (const std::optional<api::ReplyBody> reply = answer_(call)) {
      door_->Reply(call.address, *reply);
    } else {
      open_.push_back(std::move(call));
    }
    return 1;
  }

  ClientPort* const door_;
  std::mutex mutex_;
  Answer answer_;
  std::vector<InboundCall> open_;
  std::atomic<bool> over_ = false;
  std::thread thread_;
};

}  // namespace cairn::ports::testing
