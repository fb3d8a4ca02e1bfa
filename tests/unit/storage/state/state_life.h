#pragma once
// A state on a disk that loses unsynced data, stops in the middle, or fails.

#include <gtest/gtest.h>

#include "storage/state/state.h"
#include "tests/unit/storage/forgetful_file_system.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {

inline constexpr int kKeys = 10;
inline constexpr int kFillers = 20;

/// One run of a state on a forgetful disk.
class StateLife {
 public:
  explicit StateLife(std::string directory, const ForgetfulFileSystem::Image& durable = {})
      : disk_(std::make_shared<ForgetfulFileSystem>(durable)),
        env_(rocksdb::NewCompositeEnv(disk_)),
        directory_(std::move(directory)) {}
  ~StateLife() { state_.reset(); }

  [[nodiscard]] Status TryOpen(State::Options options = {}) {
    options.env = env_.get();
    auto state = State::Open(directory_, options);
    if (state.ok()) {
      state_ = std::move(state).value();
    }
    return state.status();
  }
  void Open(const State::Options& options = {}) {
    const Status opened = TryOpen(options);
    ASSERT_TRUE(opened.ok()) << opened.message();
  }
  /// Block n sets each of ten keys to n, adds a filler and erases the filler of block n - 20.
  void Apply(int number, std::size_t filler_bytes = 200) {
    for (int key = 0; key < kKeys; ++key) {
      state_->Put("key" + std::to_string(key), std::to_string(number));
    }
    state_->Put("filler" + std::to_string(number), std::string(filler_bytes, 'x'));
    if (number > kFillers) {
      state_->Erase("filler" + std::to_string(number - kFillers));
    }
    state_->EndBlock();
  }
  ForgetfulFileSystem& disk() { return *disk_; }
  State& state() { return *state_; }

 private:
  std::shared_ptr<ForgetfulFileSystem> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  std::string directory_;
  std::unique_ptr<State> state_;
};

}  // namespace cairn::storage
