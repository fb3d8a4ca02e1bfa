#pragma once
// The base of a data directory: how the ledger, the base's file and the state come to agree on it.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/checkpoints/base_file.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::storage {

/// Opens the file that the ledger names as its base, if it names one, and lets the ledger read the blocks
/// that `base` keeps, now and after later moves. `verifies`: it reads the whole file first. Integrity if
/// the file is missing or damaged, or has another block at its slot than the ledger; otherwise Other.
[[nodiscard]] Status OpenBase(const std::string& directory, Ledger* ledger,
                              const std::shared_ptr<BaseFile>& base, bool verifies);

/// Makes the file the base: first for all readers, then by one commit of the ledger. The ledger gives the
/// space back by itself; the caller deletes older files (checkpoints/checkpoint_folder.h). After an error
/// nothing has changed. Requires: OpenBase was called; the conditions of BaseFile::Set and of
/// Ledger::MoveBase hold.
[[nodiscard]] Status MoveBase(std::shared_ptr<CheckpointFile> file, Ledger* ledger, BaseFile* base);

/// Deletes the folder "state" or "versions", if it exists. It must be closed. The folder loses its name first,
/// so that no start meets half of it.
[[nodiscard]] Status DeleteDerived(const std::string& directory, const std::string& name);

/// Replaces the state in `directory`, which must be closed, by that of `base`. It loads the state
/// in the folder state.new and renames that, so a crash leaves the old state, none, or the whole new one.
/// `progress` gets the bytes of the file that were read, and all.
[[nodiscard]] Status LoadState(const std::string& directory, const CheckpointFile& base,
                               State::Options options,
                               const std::function<void(std::uint64_t, std::uint64_t)>& progress);

/// Deletes what a crash has left: unfinished checkpoints and states, and files below the base.
[[nodiscard]] Status TidyAroundBase(const std::string& directory, Slot base);

}  // namespace cairn::storage
