#include "node/faults/sync_faults.h"

#include <atomic>

namespace cairn::node {
namespace {

std::atomic<bool> is_sync_fake = false;
SyncJournal* process_journal = nullptr;  // Never freed, because threads sync until the exit.

}  // namespace

int InterceptSync(int file, SyncJournal::SyncFunction sync) {
  if (is_sync_fake) {
    return 0;
  }
  return process_journal == nullptr ? sync(file) : process_journal->Sync(file, sync);
}

void JournalSyncs(const std::string& directory, const std::string& journal_folder) {
  process_journal = new SyncJournal(directory, journal_folder);
  process_journal->RecordAll();
}

void SetFakeSync(bool is_fake) {
  if (is_sync_fake.exchange(is_fake) && !is_fake && process_journal != nullptr) {
    process_journal->RecordAll();
  }
}

bool IsSyncFake() { return is_sync_fake; }

}  // namespace cairn::node
