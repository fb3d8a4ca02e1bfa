#pragma once
// One machine of a world: its disk, its process, and what the checks remember of it.

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/common/node_map.h"
#include "core/kv/table.h"
#include "core/replica/replica.h"
#include "core/replica/transfer/startup_transfer.h"
#include "sim/disk.h"
#include "sim/labour.h"

namespace cairn::sim {

/// Every release is today's replica. The older two form a cluster at WorldOptions::old_version, and raise
/// its version only on an admin's order.
enum class Release : std::uint8_t {
  kVersion4,  ///< Like 0.4.0, it supports cluster version 4.
  kPrevious,  ///< Like 0.7.0, it supports cluster version 5.
  kPresent,
};

[[nodiscard]] inline ClusterVersion SupportedBy(Release release) {
  return release == Release::kVersion4   ? kFourthVersion
         : release == Release::kPrevious ? kFifthVersion
                                         : kNewestVersion;
}

class Process;

/// The statements that one process run collects.
struct OpenStatements {
  struct Open {
    replica::Statements::Id id = 0;
    chain::Head head;
    Signers signers;
    std::function<void(const Result<chain::SignedStatement>&)> on_result;
  };
  std::uint64_t life = 0;
  std::vector<Open> open = {};
};

/// The parts of an unfinished file.
using Fetching = std::set<std::size_t>;

/// A process that fetches something before its replay.
struct Startup {
  replica::StartupTransfer transfer;
  Micros began_at = 0;
  std::optional<Micros> accused_at = {};  // when a peer last told it, truly, that its disk is stale
};

/// A state whose writer can fall behind, like storage::State.
struct DelayedTable final : kv::MemoryTable {
  explicit DelayedTable(const kv::MemoryTable& rows) : kv::MemoryTable(rows) {}
  void BeginBlock() override { has_blocked = has_blocked || is_full; }
  void EndBlock() override { is_full = is_writer_held; }
  [[nodiscard]] bool MayWait() const override { return is_full; }
  /// Scans as if an erased entry followed each entry.
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override {
    std::string rest;
    std::size_t erased = 0;
    Scan(from, to, [&](std::string_view key, std::string_view value) {
      const bool goes_on = visit(key, value);
      if (goes_on && ++erased == how.most_erased) {
        rest = api::KeyAfter(std::string(key));
      }
      return goes_on && rest.empty();
    });
    return rest;
  }

  bool is_writer_held = false;
  bool is_full = false;
  bool has_blocked = false;  // A real node's loop would have waited.
};

/// The state that a process has left behind.
struct LeftState {
  std::unique_ptr<DelayedTable> table = nullptr;
  BlockPtr block = nullptr;  // the last one that is applied
};

struct SimulatedNode {
  explicit SimulatedNode(Disk d) : disk(std::move(d)) {}
  Disk disk;
  kv::MemoryTable index;  // of versions
  std::unique_ptr<DelayedTable> table;
  std::unique_ptr<kv::StateMachine> machine;
  std::unique_ptr<replica::Replica> replica;
  std::shared_ptr<Process> process;  // exists as long as `replica`
  std::unique_ptr<Startup> startup;  // never beside `replica`
  std::uint64_t life = 0;
  Micros ran_until = 0;  // when its last replica ended
  Release release = Release::kPresent;
  // The greatest version that each node has told this life that it speaks.
  std::array<ClusterVersion, kMaxNodes + 1> heard_speak = {};
  std::vector<Member> file;        // the nodes of its cluster file
  bool joins = false;              // that file has the cluster key
  bool lacks_cluster_key = false;  // as its heartbeats report
  bool off = false;                // there is no such machine now
  std::size_t machines = 0;
  Slot kept = 0;               // the size of the last head that it has kept
  Micros notice_at = 0;        // when it may next be told of its removal
  bool lost = false;           // its disk was lost at least once
  bool old = false;            // its disk was replaced by an old one
  bool holes_known = false;    // this life knows that a block has rotted
  bool has_found_rot = false;  // It stops at the end of this turn.
  Micros full_until = 0;
  std::size_t reserve = 0;                                   // bytes, while the disk is full
  replica::DiskSpace room = replica::DiskSpace::kAvailable;  // as the replica knows it
  replica::DiskSpace room_when_taken =
      replica::DiskSpace::kExhausted;  // the last block that waits for a write
  replica::DiskSpace room_before_turn = replica::DiskSpace::kAvailable;
  Micros clock_offset = 0;
  Micros clock = 0;      // of the replica, when it was last read
  Micros looked_at = 0;  // the time of that reading
  bool woken = false;    // by a message, since the last tick
  Micros paused_until = 0;
  Micros slow_until = 0;
  Micros slow_sync = 0;
  Micros stood = 0;  // the time for which long syncs have stopped the replica's clock
  NodeMap<paxos::Heartbeat> beats;  // the last one to each node
  // When each node has confirmed the large blocks that this one has sent it.
  std::array<Micros, kMaxNodes + 1> blocks_confirmed_at = {};
  bool moved_out = false;  // its address is that of its copy
  bool was_leading = false;
  bool terminates = false;
  bool loses_files = false;     // Its next commit goes to a file without a name.
  bool is_quarantined = false;  // Its next start rebuilds a state that was found wrong.
  bool is_in_turn = false;      // The engine runs, or waits for a commit.
  Micros turn_began_at = 0;
  Inbox inbox;        // waits for the write or the pause
  Micros worked = 0;  // processor time used in this turn
  std::size_t questions_open = 0;
  std::optional<bool> kill_at_commit;  // true: before the write
  LeftState left;
  OpenStatements statements;
  Slot decided_at_start = 0;
  Micros backup_until = 0;
  std::shared_ptr<Fetching> fetching;
  std::shared_ptr<Slot> taking;   // the checkpoint that it writes
  std::optional<Micros> move_at;  // when the archive is written, and the base can move
};

}  // namespace cairn::sim
