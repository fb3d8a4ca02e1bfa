#include "start/fetch_before_replay.h"

#include <fmt/core.h>

#include <memory>
#include <variant>
#include <vector>

#include "replica/transfer/repair.h"
#include "start/base_fetcher.h"
#include "start/fetch_links.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "system/clock.h"

namespace cairn::start {
namespace {

constexpr Micros kSayEvery = 5'000'000;

class BlockFetcher {
 public:
  BlockFetcher(FetchLinks* links, storage::Ledger* ledger)
      : links_(links), ledger_(ledger), repair_(ledger->holes()) {}

  [[nodiscard]] bool Done(Slot needed) const { return repair_.whole() || highest() < needed; }
  [[nodiscard]] Slot missing() const { return repair_.missing(); }
  /// The highest lost block. Requires: there is one.
  [[nodiscard]] Slot highest() const { return repair_.holes().back().last; }
  /// Each peer was asked for that block, and has not sent it.
  [[nodiscard]] bool AskedAll() const { return asked_ > links_->peers().size(); }
  /// That block is not known as decided, and a majority works without it.
  [[nodiscard]] bool InVain() const {
    return highest() > ledger_->head().decided && links_->LedInVain();
  }

  void Take(const paxos::Blocks& blocks) {
    replica::LedgerWrite write;
    write.repaired = repair_.Take(blocks.blocks);
    if (!write.repaired.empty()) {
      write.needed = true;
      write.head = ledger_->head();
      ledger_->Commit(write);
      repair_ = replica::Repair(ledger_->holes());  // Blocks that were in doubt may verify now.
      ask_at_ = 0;
      asked_ = 0;
      links_->NoteProgress();
    }
  }
  void AskIfDue() {
    if (repair_.whole() || system::MonotonicNow() < ask_at_) {
      return;
    }
    const replica::Repair::Range range = repair_.Next();
    const NodeId peer = links_->peers()[next_peer_++ % links_->peers().size()];
    links_->Send({peer, paxos::Fetch{range.first, range.last, true}});
    ask_at_ = system::MonotonicNow() + FetchLinks::kPatience;
    ++asked_;
  }

 private:
  FetchLinks* links_;
  storage::Ledger* ledger_;
  replica::Repair repair_;
  std::size_t next_peer_ = 0;
  std::size_t asked_ = 0;  // since the last block came
  Micros ask_at_ = 0;
};

/// True now and then.
bool IsTimeToSay(Micros* said) {
  const Micros now = system::MonotonicNow();
  const bool is_time = *said == 0 || now - *said >= kSayEvery;
  *said = is_time ? now : *said;
  return is_time;
}

/// Opens and reads the file of the ledger's base, and repairs what lies around its parts. The result may
/// have damaged parts.
Result<std::shared_ptr<storage::CheckpointFile>> ExamineBase(const std::string& directory,
                                                             const storage::Ledger& ledger) {
  auto file = storage::CheckpointFile::Open(directory, ledger.base(), ledger.base_digest());
  Status status = file.ok() ? file.value()->Verify() : Status::Ok();
  if (status.code() == Code::kIntegrity) {
    status = file.value()->RewriteIndex();
  }
  return status.ok() ? file : status;
}

std::string WordsOfANewBase(const storage::Ledger& ledger) {
  return fmt::format("has installed the checkpoint of slot {} as its base", ledger.base());
}

}  // namespace

Status FetchBeforeReplay(const config::Cluster& cluster, const Members& members,
                         const storage::DataDirectory& directory, Slot needed,
                         storage::Ledger* ledger,
                         const std::function<void(const std::string&)>& say) {
  const std::vector<replica::Hole> holes = ledger->holes();
  if (holes.empty() || holes.back().last < needed) {
    return Status::Ok();
  }
  if (FetchLinks::IsAlone(cluster, members, directory)) {
    return Status::Integrity(fmt::format(
        "slots {} to {} of {} are lost, and there is no other node that could have them: "
        "restore a copy of {} if there is one, or try `cairn recover` on this one",
        holes.front().first, holes.back().last, directory.Sub("ledger"), directory.path()));
  }
  const auto opened = FetchLinks::Open(cluster, members, directory, ledger);
  if (!opened.ok()) {
    return opened.status();
  }
  FetchLinks* const links = opened.value().get();
  if (ledger->base() != 0) {
    const auto file =
        storage::CheckpointFile::Open(directory.path(), ledger->base(), ledger->base_digest());
    links->Offer(file.ok() ? file.value() : nullptr);
  }
  BlockFetcher blocks(links, ledger);
  BaseFetcher base(links, &directory, ledger);
  for (Micros said = 0; !blocks.Done(needed) && !base.done();) {
    if (blocks.InVain() && (links->greatest_base() <= blocks.highest() || links->IsAccused())) {
      return Status::NotFound(
          fmt::format("the block of slot {} in {}, which is not decided, can't be read, and no "
                      "other node sends it, although a majority is working",
                      blocks.highest(), directory.Sub("ledger")));
    }
    if (IsTimeToSay(&said)) {
      say(base.busy()
              ? base.Progress()
              : fmt::format(
                    "{} blocks of {} are lost and needed for the state: they are fetched from the "
                    "other nodes; until then this node neither votes nor serves. If that takes "
                    "long, check that they are running, and what their logs say about this node. "
                    "If no node has them, "
                    "stop all "
                    "nodes and run `cairn recover`",
                    blocks.missing(), directory.Sub("ledger")));
    }
    if (blocks.AskedAll()) {
      base.SeekAbove(blocks.highest());
    }
    links->Turn([&](const replica::Inbound& message) {
      if (const auto* sent = std::get_if<paxos::Blocks>(&message.message)) {
        blocks.Take(*sent);
      }
      base.Take(message);
    });
    blocks.AskIfDue();
    if (Status worked = base.Work(); !worked.ok()) {
      return worked;
    }
  }
  say(base.done()
          ? WordsOfANewBase(*ledger)
          : "the blocks that were lost are back, verified by the hashes of their neighbours");
  return Status::Ok();
}

Status FetchBaseBeforeReplay(const config::Cluster& cluster, const Members& members,
                             const storage::DataDirectory& directory, storage::Ledger* ledger,
                             const std::function<void(const std::string&)>& say) {
  const Slot own = ledger->base();
  const auto file = ExamineBase(directory.path(), *ledger);
  if (file.ok() ? file.value()->damaged().empty() : file.status().code() == Code::kOther) {
    return file.status();
  }
  const std::string problem =
      fmt::format("the checkpoint {} is {}", storage::CheckpointPath(directory.path(), own),
                  file.status().code() == Code::kNotFound ? "missing" : "damaged");
  if (FetchLinks::IsAlone(cluster, members, directory)) {
    return Status::Integrity(problem +
                             ", and there is no other node that could have it: put back "
                             "a copy of that file, or restore a backup");
  }
  const auto opened = FetchLinks::Open(cluster, members, directory, ledger);
  if (!opened.ok()) {
    return opened.status();
  }
  FetchLinks* const links = opened.value().get();
  BaseFetcher base(links, &directory, ledger);
  base.RepairOwn(file);
  say(problem +
      ": it is fetched from the other nodes; until then this node neither votes nor "
      "serves. If that takes long, check that they are running, and read their logs. If no node "
      "has an intact copy of it, restore a backup");
  for (Micros said = system::MonotonicNow(); !base.done();) {
    if (links->LedInVain() && (links->greatest_base() < own || links->IsAccused())) {
      return Status::NotFound(problem +
                              ", and no other node sends it, although a majority is working");
    }
    if (IsTimeToSay(&said)) {
      say(base.Progress());
    }
    base.SeekAbove(own);
    links->Turn([&base](const replica::Inbound& message) { base.Take(message); });
    if (Status worked = base.Work(); !worked.ok()) {
      return worked;
    }
  }
  say(ledger->base() != own ? WordsOfANewBase(*ledger)
                            : "the checkpoint is whole again, verified by its digest");
  return Status::Ok();
}

}  // namespace cairn::start
