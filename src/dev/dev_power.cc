#include "dev/dev_power.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "base/system/file.h"
#include "base/text/plural.h"
#include "node/faults/sync_journal.h"

namespace cairn::dev {
namespace {

/// The user may keep other files in a data directory. The node's syncs say nothing about those.
bool BelongsToNode(const std::string& name) {
  static const std::set<std::string> kStems = {"LOCK",    "checkpoints", "guard",    "heads",
                                               "history", "identity",    "joined",   "last",
                                               "ledger",  "quarantine",  "salvaged", "state"};
  return kStems.contains(name.substr(0, name.find_first_of(".-")));
}

std::string DescribeLosses(const node::SyncJournal::Losses& losses) {
  std::uint64_t ledger_bytes = 0;
  std::uint64_t other_bytes = 0;
  for (const auto& [path, bytes] : losses) {
    const std::string name = std::filesystem::path(path).filename();
    if (name != "LOCK" && !name.starts_with("LOG")) {  // These hold no data.
      (path.starts_with("ledger/") ? ledger_bytes : other_bytes) += bytes;
    }
  }
  return fmt::format("it lost {} of its ledger, and {} of files that it rebuilds",
                     ledger_bytes == 0 ? "nothing" : text::Plural(ledger_bytes, "unsynced byte"),
                     text::Plural(other_bytes, "byte"));
}

}  // namespace

std::filesystem::file_time_type LastChangeIn(const std::string& directory) {
  std::error_code error;
  auto last = std::filesystem::last_write_time(directory, error);
  for (std::filesystem::recursive_directory_iterator at(directory, error), end; at != end;
       at.increment(error)) {
    last = std::max(last, at->last_write_time(error));
  }
  return last;
}

std::string DevPower::BeforeStart(const config::Cluster& cluster, NodeId node) {
  const std::lock_guard lock(mutex_);
  disks_[node] = {config::DefaultDataDirectory(cluster, node)};
  const std::filesystem::path journal = journals_ / std::to_string(node);
  std::error_code error;
  std::filesystem::remove_all(journal, error);
  if (!cluster.allow_faults || error) {
    return "";
  }
  ::mkdir(journals_.c_str(), 0700);  // The journals have the contents of the nodes' files.
  return ::mkdir(journal.c_str(), 0700) == 0 ? journal : "";
}

void DevPower::AfterExit(NodeId node) {
  const std::lock_guard lock(mutex_);
  disks_[node].changed_at_exit = LastChangeIn(disks_[node].directory);
}

Result<std::string> DevPower::Discard(NodeId node) {
  const std::lock_guard lock(mutex_);
  Disk& disk = disks_[node];
  const std::filesystem::path journal = journals_ / std::to_string(node);
  const auto failure = [node](const std::string& reason) {
    return Status::Other(fmt::format(
        "node {0} is stopped, but keeps its unsynced data: {1}. Run `cairn dev start {0}`, and "
        "try again",
        node, reason));
  };
  if (std::error_code error; !std::filesystem::exists(journal, error)) {
    return failure(
        "its syncs were not recorded, which needs allow_faults at its start, free space "
        "and hard links from " +
        disk.directory + " to " + journals_.string());
  }
  // The journal knows nothing of another process's writes, and would discard them all.
  const system::FileDescriptor lock_file(
      ::open((disk.directory + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC));
  if (lock_file.valid() && ::flock(lock_file.get(), LOCK_SH | LOCK_NB) != 0) {
    return Status::Other(
        fmt::format("node {} keeps its power, because a process that `cairn dev` did not start "
                    "uses {}; stop that process first",
                    node, disk.directory));
  }
  if (LastChangeIn(disk.directory) != disk.changed_at_exit) {
    return failure("another process has used " + disk.directory + " since the node stopped");
  }
  // A node that was killed right at its start has neither recorded nor written anything.
  node::SyncJournal syncs(disk.directory, journal);
  const auto losses = syncs.KnowsDirectory() ? syncs.DiscardUnsynced(nullptr, BelongsToNode)
                                             : node::SyncJournal::Losses();
  if (!losses.ok()) {
    return failure(losses.status().message());
  }
  disk.changed_at_exit = LastChangeIn(disk.directory);
  if (disk.loss.empty()) {
    disk.loss = fmt::format("node {} is powered off; {}", node, DescribeLosses(losses.value()));
  }
  return disk.loss;
}

std::string DevPower::LastLoss(NodeId node) {
  const std::lock_guard lock(mutex_);
  return disks_[node].loss;
}

void DevPower::RemoveJournals() {
  std::error_code ignored;
  std::filesystem::remove_all(journals_, ignored);
}

}  // namespace cairn::dev
