#pragma once
// Keeps the ledger, the base's checkpoint file and the state of a data directory on the same base.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/checkpoints/base_file.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::storage {

/// Opens the ledger's base file, if any, and lets the ledger read the blocks in `base`, also after
/// later moves. If `verify` is set, reads the whole file first. Returns kIntegrity if the file is
/// missing or damaged or its last block differs from the ledger's, and kOther after an I/O error.
[[nodiscard]] Status OpenBase(const std::string& directory, Ledger* ledger,
                              const std::shared_ptr<BaseFile>& base, bool verify);

/// Makes `file` the base: first for all readers, then durably with one ledger commit. The ledger
/// frees its own space; the caller deletes older files (checkpoints/checkpoint_folder.h). An error
/// changes nothing. Requires: OpenBase was called, and the preconditions of BaseFile::Set and
/// Ledger::MoveBase hold.
[[nodiscard]] Status MoveBase(std::shared_ptr<CheckpointFile> file, Ledger* ledger, BaseFile* base);

/// Deletes the folder "state" or "versions" if it exists. Its database must be closed. The folder
/// is renamed first, so that no start finds it half deleted.
[[nodiscard]] Status DeleteDerivedFolder(const std::string& directory, const std::string& name);

/// Replaces the closed state in `directory` with the state in `base`. Loads it into state.new and
/// renames that folder, so a crash leaves the old state, no state, or the complete new one.
/// `progress` receives the bytes read so far and the file's size.
[[nodiscard]] Status LoadState(const std::string& directory, const CheckpointFile& base,
                               State::Options options,
                               const std::function<void(std::uint64_t, std::uint64_t)>& progress);

/// Deletes unfinished checkpoints and derived folders, and the checkpoint files below `base`.
[[nodiscard]] Status DeleteCrashLeftovers(const std::string& directory, Slot base);

}  // namespace cairn::storage
