// A library to preload into a node (LD_PRELOAD). It records how much of each file was synced, so
// that a test that kills the process can afterwards remove what a power loss would have removed.
// kill -9 alone loses nothing: the kernel keeps what was written.
//
// After every successful fsync and fdatasync, the library writes a note to the directory
// $POWER_LOSS_NOTES. The note holds the size that the file had when the call began, and where the
// zeros at its end began. Its name consists of the file's device, inode and time of birth; so a
// note stays valid through renames and is never taken for another file's. Small files, which may be
// overwritten in place, are noted whole. tests/harness/power_loss.py reads the notes.
//
//   note: u64 size at the last sync | u64 size without the zeros at the end | the content, if it is
//   at most kSmallFile bytes
//
// The note of a directory has a line "INODE NAME" for each entry that it had when the sync began.
//
// While the file `steps` exists among the notes, the process stops (SIGSTOP) before each sync,
// rename and deletion, after it has added a line "CALL PATH" to that file. A test can then copy the
// files as they are at that step (tests/harness/steps.py).
//
// Not covered: a deletion that was not synced stays, and so do changes of large files that are
// overwritten in place (RocksDB only appends, and a ledger's log is written over the zeros at its
// end).

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <string>

namespace {

constexpr std::size_t kSmallFile = 16 * 1024;

template <typename Function>
Function* NextDefinition(const char* name) {
  Function* next = nullptr;
  void* const found = ::dlsym(RTLD_NEXT, name);
  std::memcpy(&next, &found, sizeof next);
  return next;
}

/// Returns false if the file can lose neither bytes nor entries.
bool NameOf(int file, std::array<char, 512>& path, std::uint64_t* size, bool* is_directory) {
  const char* const directory = std::getenv("POWER_LOSS_NOTES");
  struct statx facts = {};
  if (directory == nullptr ||
      ::statx(file, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &facts) != 0 ||
      !(S_ISREG(facts.stx_mode) || S_ISDIR(facts.stx_mode))) {
    return false;
  }
  *size = facts.stx_size;
  *is_directory = S_ISDIR(facts.stx_mode);
  const int length = std::snprintf(
      path.data(), path.size(), "%s/%x-%x-%llx-%llx.%x", directory, facts.stx_dev_major,
      facts.stx_dev_minor, static_cast<unsigned long long>(facts.stx_ino),
      static_cast<unsigned long long>(facts.stx_btime.tv_sec), facts.stx_btime.tv_nsec);
  return length > 0 && static_cast<std::size_t>(length) < path.size();
}

/// Aborts the process: a test with wrong notes would prove nothing.
[[noreturn]] void Stop(const char* what) {
  std::perror(what);
  std::abort();
}

void Read(int file, char* bytes, std::size_t count, std::uint64_t at) {
  if (::pread(file, bytes, count, static_cast<off_t>(at)) != static_cast<ssize_t>(count)) {
    Stop("power_loss: could not read what is synced");
  }
}

std::uint64_t EndWithoutZeros(int file, std::uint64_t size) {
  std::array<char, kSmallFile> part{};
  for (std::uint64_t end = size; end > 0;) {
    const std::uint64_t from = end > part.size() ? end - part.size() : 0;
    Read(file, part.data(), end - from, from);
    for (; end > from; --end) {
      if (part[end - from - 1] != '\0') {
        return end;
      }
    }
  }
  return 0;
}

std::string NoteOfFile(const std::string& path, std::uint64_t size) {
  // Opens another descriptor, because the caller's may be open for writing only.
  const int reader = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (reader < 0) {
    Stop("power_loss: could not open what is synced");
  }
  const std::array<std::uint64_t, 2> sizes = {size, EndWithoutZeros(reader, size)};
  std::string note(sizeof sizes + (size <= kSmallFile ? size : 0), '\0');
  std::memcpy(note.data(), sizes.data(), sizeof sizes);
  Read(reader, note.data() + sizeof sizes, note.size() - sizeof sizes, 0);
  ::close(reader);
  return note;
}

std::string NoteOfDirectory(const std::string& path) {
  DIR* const directory = ::opendir(path.c_str());
  if (directory == nullptr) {
    Stop("power_loss: could not list what is synced");
  }
  std::string note;
  while (const dirent* const entry = ::readdir(directory)) {
    note += std::to_string(entry->d_ino) + " " + entry->d_name + "\n";
  }
  ::closedir(directory);
  return note;
}

/// Stops the process before a call, if the test asks for steps.
void AwaitStep(const char* call, const char* path) {
  const char* const directory = std::getenv("POWER_LOSS_NOTES");
  if (directory == nullptr) {
    return;
  }
  const int steps =
      ::open((std::string(directory) + "/steps").c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (steps < 0) {
    return;
  }
  std::array<char, PATH_MAX> resolved{};
  if (::realpath(path, resolved.data()) != nullptr) {  // A call on a missing file changes nothing.
    // The test reads one line at each stop, so two threads must not share a stop.
    static std::mutex one_step;
    const std::lock_guard<std::mutex> lock(one_step);
    const std::string line = std::string(call) + " " + resolved.data() + "\n";
    if (::write(steps, line.data(), line.size()) != static_cast<ssize_t>(line.size())) {
      Stop("power_loss: could not note a step");
    }
    std::raise(SIGSTOP);
  }
  ::close(steps);
}

int SyncAndNote(int file, const char* function) {
  auto* const sync = NextDefinition<int(int)>(function);
  const std::string self = "/proc/self/fd/" + std::to_string(file);
  AwaitStep("sync", self.c_str());
  std::array<char, 512> path{};
  std::uint64_t size = 0;
  bool is_directory = false;
  if (!NameOf(file, path, &size, &is_directory)) {
    return sync(file);
  }
  // Two threads may sync one directory, and the older listing must not replace the newer one.
  static std::mutex directories;
  std::unique_lock lock(directories, std::defer_lock);
  if (is_directory) {
    lock.lock();
  }
  const std::string note = is_directory ? NoteOfDirectory(self) : NoteOfFile(self, size);
  if (sync(file) != 0) {
    return -1;
  }
  const int out = ::open(path.data(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (out < 0 || ::pwrite(out, note.data(), note.size(), 0) != static_cast<ssize_t>(note.size()) ||
      ::ftruncate(out, static_cast<off_t>(note.size())) != 0) {
    Stop("power_loss: could not write a note");
  }
  ::close(out);
  return 0;
}

}  // namespace

extern "C" int fsync(int file) { return SyncAndNote(file, "fsync"); }
extern "C" int fdatasync(int file) { return SyncAndNote(file, "fdatasync"); }

extern "C" int rename(const char* from, const char* to) {
  AwaitStep("rename", from);
  return NextDefinition<int(const char*, const char*)>("rename")(from, to);
}

extern "C" int unlink(const char* path) {
  AwaitStep("delete", path);
  return NextDefinition<int(const char*)>("unlink")(path);
}
