#pragma once
// Lets faults act on every sync of the process, including those of RocksDB. The binary defines
// fsync and fdatasync (cli/main.cc), and passes each call to InterceptSync.

#include <string>

#include "node/faults/sync_journal.h"

namespace cairn::node {

/// Calls `sync`, unless syncs are fake. After JournalSyncs, it also records the sync.
int InterceptSync(int file, SyncJournal::SyncFunction sync);

/// Records the syncs in `directory` from now on, for a power cut. What the directory holds now
/// counts as durable. Requires: no other thread syncs yet.
void JournalSyncs(const std::string& directory, const std::string& journal_folder);

/// While syncs are fake, they do nothing and succeed. When that ends, the journal records all
/// files as durable.
void SetFakeSync(bool is_fake);
[[nodiscard]] bool IsSyncFake();

}  // namespace cairn::node
