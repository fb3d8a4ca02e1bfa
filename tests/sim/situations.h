#pragma once
// Counts how often interesting situations occurred. A simulator that never reaches a situation does
// not test it, so the test run fails if one of these counters stays at zero.

#include <array>
#include <cstddef>
#include <cstdint>

namespace cairn::sim {

enum class Situation : std::uint8_t {
  kLeaderChangeWithBlocksInFlight,
  kPromiseCarriedUndecidedBlocks,
  kUndecidedBlockReplaced,
  kCatchUpDuringElection,
  kCrashBetweenWriteAndSync,
  kCrashBetweenSyncAndWords,
  kSyncTookLongWhileOthersWentOn,
  kMessageReachedALaterLife,
  kHealedDuringPhaseOne,
  kLeaderSteppedDownAlive,
  kBallotRefused,
  kFollowerBroughtUp,
  kBlocksServedFromDisk,
  kBlocksLearnedFromAFollower,
  kRetryAnsweredFromSession,
  kRequestInTwoBlocks,
  kSessionEvicted,
  kSessionRefused,
  kReadConfirmed,
  kRequestForwarded,
  kRefusedWithoutMajority,
  kAllNodesDown,
  kClockWentBack,
  kDiskLost,
  kNodeReadmitted,
  kRotFound,
  kBlockRepaired,
  kDiskFull,
  kReserveUsed,
  kRefusedForRoom,
  kRequestsGathered,
  kFollowerAskedLater,
  kRefusedAtTheDoor,
  kAnswerLateOrLost,
  kFalseWord,
  kMemoryAsked,
  kMessageLeftToALaterTurn,
  kTurnTookLong,
  kLedgerLost,
  kHeadGathered,
  kHeadKept,
  kRangeRead,
  kVersionsRead,
  kPartEndedByEntries,
  kPartEndedByBytes,
  kPartEndedByErased,
  kPartEndedByBlocks,
  kPartEndedByBlockBytes,
  kPartEndedByVersions,
  kPartEndedByCountingBack,
  kWatchMoved,
  kLeaseKeptAlive,
  kOpCancelled,
  kWriteAfterAbandoned,
  kSessionFenced,
  kResultCut,
  kScanEnded,
  kProgramReplaced,
  kProgramTakenBack,
  kOldProgramRefusedTheHead,
  kOldProgramDroppedAMessage,
  kFormedAtVersion2,
  kUpgradeRefused,
  kVersionRaised,
  kUpgradeWithoutANode,
  kFirstVersionOutgrown,
  kApplyPaused,
  kKilledInAPause,
  kReadInAPause,
  kFullBackup,
  kIncrementalBackup,
  kRestored,
  kRecovered,
  kRestoredAgain,
  kMessageOfAnotherEra,
  kEraTaken,
  kLostEraTaken,
  kWatchCutOff,
  kWatchPassedASkip,
  kCount,
};

inline constexpr std::array<const char*, static_cast<std::size_t>(Situation::kCount)>
    kSituationNames = {
        "leader change with blocks in flight",
        "promise carried undecided blocks",
        "undecided block replaced",
        "catch-up during an election",
        "crash between write and sync",
        "crash between sync and words",
        "sync took long while others went on",
        "message reached a later life",
        "links healed during phase 1",
        "leader stepped down alive",
        "ballot refused",
        "follower brought up by Sync",
        "blocks served from disk",
        "blocks learned from a follower",
        "retry answered from the session",
        "one request in two blocks",
        "session evicted",
        "request refused for want of room for its session",
        "read confirmed by a quorum",
        "request forwarded to the leader",
        "request refused without majority",
        "all nodes down at once",
        "wall clock went back",
        "disk lost",
        "node readmitted",
        "rotten block found, not served",
        "rotten block fetched again",
        "disk full",
        "blocks in flight taken from the reserve of a full disk",
        "write refused for want of room",
        "block held back for more requests",
        "follower not asked at once",
        "call refused at a node's door",
        "answer late or lost on its way to a client",
        "false word said",
        "peer asked for its memory of this node",
        "message left to a later turn for want of time",
        "turn took long",
        "ledger lost, and not the word that its node was a member",
        "head signed by a majority",
        "head kept, because the signers have changed",
        "range read",
        "versions of a key read",
        "part ended by its limit of entries",
        "part ended by its limit of bytes",
        "part ended by its limit of deleted keys",
        "part ended by its limit of blocks",
        "part ended by its limit of bytes of blocks",
        "part ended by its limit of versions in the index",
        "part ended by its limit of changes counted back",
        "watch went on at another node",
        "lease kept alive",
        "op cancelled",
        "write acknowledged after an abandoned one",
        "session fenced before its renewal",
        "result of a transaction cut, and read again",
        "scan read to its end",
        "old program replaced by the new one",
        "new program replaced by the old one",
        "old program refused a newer head",
        "old program dropped a message that it could not read",
        "cluster formed at version 2",
        "upgrade refused",
        "cluster version raised",
        "upgrade without a node",
        "limit of version 1 exceeded before and after an upgrade",
        "block applied in several turns",
        "crash in the middle of a block",
        "read arrived in the middle of a block",
        "full backup",
        "incremental backup",
        "cluster restored from a backup",
        "cluster recovered from one disk",
        "cluster restored or recovered again",
        "message of another era refused",
        "empty node took an era",
        "empty node joined a lost era",
        "watch ended by a restore",
        "watch went on over a restore",
};

class Situations {
 public:
  void Note(Situation situation) {
    ++counts_[static_cast<std::size_t>(situation)];
    runs_[static_cast<std::size_t>(situation)] = 1;
  }
  void Add(const Situations& other) {
    for (std::size_t i = 0; i < counts_.size(); ++i) {
      counts_[i] += other.counts_[i];
      runs_[i] += other.runs_[i];
    }
  }
  /// The number of runs in which it occurred.
  [[nodiscard]] std::uint64_t runs(std::size_t index) const { return runs_[index]; }
  [[nodiscard]] std::uint64_t count(std::size_t index) const { return counts_[index]; }

 private:
  std::array<std::uint64_t, static_cast<std::size_t>(Situation::kCount)> counts_{};
  std::array<std::uint64_t, static_cast<std::size_t>(Situation::kCount)> runs_{};
};

}  // namespace cairn::sim
