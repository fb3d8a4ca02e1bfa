// Gives the tests the journal of syncs that `cairn dev power-off` uses (node/faults/sync_journal.h).
//
// Preloaded into a process (LD_PRELOAD), this library records the syncs below the parent of the
// folder $POWER_LOSS_JOURNAL in that folder. tests/harness/power_loss.py calls its other functions.
//
// While the file `steps` exists in the journal, the process stops (SIGSTOP) before each sync,
// rename and deletion, after it has added a line "CALL PATH" to that file. A test can then copy the
// files as they are at that step (tests/harness/steps.py).

#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <string>

#include "node/faults/sync_journal.h"

namespace {

using cairn::node::SyncJournal;

template <typename Function>
Function* NextDefinition(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

const char* JournalFolder() { return std::getenv("POWER_LOSS_JOURNAL"); }

/// Stops the process before a call, if the test asks for steps.
void AwaitStep(const char* call, const char* path) {
  const char* const folder = JournalFolder();
  if (folder == nullptr) {
    return;
  }
  const int steps =
      ::open((std::string(folder) + "/steps").c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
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
      std::perror("power_loss: could not note a step");
      std::abort();
    }
    std::raise(SIGSTOP);
  }
  ::close(steps);
}

int SyncAndRecord(int file, const char* function) {
  auto* const sync = NextDefinition<int(int)>(function);
  if (JournalFolder() == nullptr) {
    return sync(file);
  }
  AwaitStep("sync", ("/proc/self/fd/" + std::to_string(file)).c_str());
  static auto* const journal =
      new SyncJournal(SyncJournal::Path(JournalFolder()).parent_path(), JournalFolder());
  return journal->Sync(file, sync);
}

bool Report(const cairn::Status& status) {
  if (!status.ok()) {
    std::fprintf(stderr, "power_loss: %s\n", status.message().c_str());
  }
  return status.ok();
}

}  // namespace

#pragma GCC visibility push(default)

extern "C" int fsync(int file) { return SyncAndRecord(file, "fsync"); }
extern "C" int fdatasync(int file) { return SyncAndRecord(file, "fdatasync"); }

extern "C" int rename(const char* from, const char* to) {
  AwaitStep("rename", from);
  return NextDefinition<int(const char*, const char*)>("rename")(from, to);
}

extern "C" int unlink(const char* path) {
  AwaitStep("delete", path);
  return NextDefinition<int(const char*)>("unlink")(path);
}

extern "C" bool RecordAll(const char* directory, const char* journal) {
  SyncJournal(directory, journal).RecordAll();
  return std::filesystem::exists(journal);
}

extern "C" bool CopySynced(const char* directory, const char* journal, const char* image) {
  return Report(SyncJournal(directory, journal).CopySynced(image));
}

extern "C" bool DiscardUnsynced(const char* directory, const char* journal,
                                std::uint64_t (*survivors)(std::uint64_t unsynced),
                                void (*on_loss)(const char* path, std::uint64_t bytes)) {
  const auto losses = SyncJournal(directory, journal).DiscardUnsynced(survivors);
  for (const auto& [path, bytes] : losses.ok() ? losses.value() : SyncJournal::Losses()) {
    on_loss(path.c_str(), bytes);
  }
  return Report(losses.status());
}

#pragma GCC visibility pop
