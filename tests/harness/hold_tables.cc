// A preloaded library that holds RocksDB's flushes and compactions: the sync of a table file waits for as
// long as its directory has a file named "hold", and fails if it has one named "fail". See backpressure_test.py.

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>

namespace {

int SyncWhenReleased(int call, int descriptor) {
  std::error_code ignored;
  const std::filesystem::path file =
      std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor), ignored);
  while (file.extension() == ".sst" &&
         std::filesystem::exists(file.parent_path() / "hold", ignored)) {
    ::usleep(10'000);
  }
  if (file.extension() == ".sst" && std::filesystem::exists(file.parent_path() / "fail", ignored)) {
    errno = EIO;
    return -1;
  }
  return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int fsync(int descriptor) { return SyncWhenReleased(SYS_fsync, descriptor); }
extern "C" int fdatasync(int descriptor) { return SyncWhenReleased(SYS_fdatasync, descriptor); }
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
