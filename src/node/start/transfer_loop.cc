#include "node/start/transfer_loop.h"

#include <fmt/format.h>

#include <array>
#include <memory>
#include <utility>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "config/members_file.h"
#include "core/checkpoint/contents.h"
#include "core/replica/transfer/startup_transfer.h"
#include "node/driver.h"
#include "node/node_options.h"
#include "node/peer_plan.h"
#include "node/ports/native/native_port.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/checkpoints/checkpoint_store.h"

namespace cairn::start {
namespace {

using Outcome = replica::StartupTransfer::Outcome;

constexpr int kTransferPollTimeoutMs = 50;
// A peer that sends requests without pause must not keep the loop from opening its own connections.
constexpr int kMaxTransferMessagesPerTurn = 64;
constexpr Micros kTransferWarnInterval = 5 * kSecond;

/// Includes the cluster file's nodes even if `members` lacks them, because the state may be old.
replica::Contacts ContactsAtStart(const config::Cluster& cluster, const Members& members,
                                  NodeId self) {
  replica::Contacts contacts;
  contacts.members = members;
  for (NodeId id = 1; id <= kMaxNodes; ++id) {
    const Member* const member = members.changed_slot != 0 ? members.Find(id) : nullptr;
    const config::NodeAddress* const listed = cluster.Find(id);
    if (id != self && (member != nullptr || listed != nullptr)) {
      contacts.peers.push_back(member != nullptr ? *member : config::ToMember(*listed));
    }
  }
  return contacts;
}

class TransferLoop {
 public:
  TransferLoop(const MissingData& missing, const storage::DataDirectory& directory,
               storage::Ledger* ledger, const std::function<void(const std::string&)>& warn,
               std::set<NodeId>* senders)
      : missing_(missing), directory_(directory), ledger_(ledger), warn_(warn), senders_(senders) {}

  Status Run(const config::Cluster& cluster, const Members& members) {
    Status opened = OpenBaseFile();
    if (!missing_.blocks_from &&
        (file_ ? file_->damaged_parts().empty() : opened.code() == Code::kOther)) {
      return opened;
    }
    base_problem_ = fmt::format("the checkpoint {} is {}",
                                storage::CheckpointPath(directory_.path(), ledger_->base()),
                                opened.code() == Code::kNotFound ? "missing" : "damaged");
    CAIRN_RETURN_IF_ERROR(Connect(cluster, members));
    transfer_.emplace(TransferOptions(), system::MonotonicNow());
    if (!missing_.blocks_from) {
      file_ ? transfer_->OnDamagedBase(file_->index(), file_->damaged_parts())
            : transfer_->OnUnreadableBase(opened.code() != Code::kNotFound);
    }
    const Slot base = ledger_->base();
    for (Micros warned_at = 0; !transfer_->outcome();) {
      if (const Micros now = system::MonotonicNow();
          warned_at == 0 || now - warned_at >= kTransferWarnInterval) {
        warn_(DescribeProgress(/*is_first=*/std::exchange(warned_at, now) == 0));
      }
      if (const Status status = RunTurn(); !status.ok()) {
        // Only Finish may tell the caller to give up.
        return status.code() == Code::kNotFound ? Status::Other(status.message()) : status;
      }
    }
    return Finish(base);
  }

 private:
  /// Opens the base's file, if any. If the base is to be repaired, also finds the damaged parts.
  Status OpenBaseFile() {
    auto file =
        storage::CheckpointFile::Open(directory_.path(), ledger_->base(), ledger_->base_digest());
    Status status = file.ok() && !missing_.blocks_from ? file.value()->Verify() : file.status();
    if (file.ok() && status.code() == Code::kIntegrity) {
      status = file.value()->RewriteIndex();
    }
    file_ = status.ok() ? file.value() : nullptr;
    return status;
  }

  Status Connect(const config::Cluster& cluster, const Members& members) {
    const storage::Identity& identity = directory_.identity();
    const replica::Contacts contacts = ContactsAtStart(cluster, members, identity.node);
    if (contacts.peers.empty()) {
      return Status::Integrity(NoPeerMessage() + missing_.advice);
    }
    net::PeerNetworkOptions options = node::MakePeerOptions(cluster, identity);
    options.peers = node::PlanPeers(contacts, cluster, identity.node, identity.incarnation).peers;
    auto network = net::PeerNetwork::Open(std::move(options));
    CAIRN_RETURN_IF_ERROR(network.status());
    network_ = std::move(network).value();
    network_->SetEra(ledger_->era());
    if (const Hash formed = identity.formed.value_or(Hash{}); !formed.IsZero()) {
      network_->SetFormed(formed);
    }
    auto port = ports::NativePort::Open(node::MakeNativePortOptions(cluster, identity));
    CAIRN_RETURN_IF_ERROR(port.status());
    port_ = std::move(port).value();
    port_->SetCallers(node::MakeStartupCallers(cluster, members));
    return Status::Ok();
  }

  [[nodiscard]] replica::StartupTransfer::Options TransferOptions() const {
    const auto read_hash = [ledger = ledger_](Slot slot) {
      const Result<BlockPtr> block = ledger->Read(slot);
      return block.ok() ? std::optional(block.value()->hash) : std::nullopt;
    };
    const Slot base = ledger_->base();
    return {
        .incarnation = directory_.identity().incarnation,
        .stamp = {system::RandomBits() | 1, ledger_->commits(), ledger_->commits()},
        .era = ledger_->era(),
        .peers = network_->peers(),
        .head = ledger_->head(),
        .holes = ledger_->holes(),
        .base = {base, file_ ? read_hash(base).value_or(Hash{}) : Hash{}, ledger_->base_digest(),
                 file_ ? file_->index()->version() : ledger_->version()},
        .replay_from = missing_.blocks_from,
        .read_hash = read_hash};
  }

  Status RunTurn() {
    net::WaitFor(std::array<net::Port*, 2>{network_.get(), port_.get()}, kTransferPollTimeoutMs,
                 {});
    for (int i = 0; i < kMaxTransferMessagesPerTurn; ++i) {
      const std::optional<replica::Inbound> message = network_->Next();
      if (!message) {
        break;
      }
      transfer_->Step(*message, system::MonotonicNow());
      replica::Effects effects = transfer_->TakeEffects();
      if (!effects.write.repaired.empty() ||
          (!effects.file.empty() && std::holds_alternative<replica::Part>(message->message))) {
        senders_->insert(message->from);
      }
      CAIRN_RETURN_IF_ERROR(ExecuteEffects(std::move(effects)));
    }
    while (const auto call = port_->Next()) {
      port_->Reply(
          call->address,
          api::Answer{Code::kUnavailable,
                      missing_.blocks_from ? "this node is fetching blocks that its disk has lost, "
                                             "and serves nothing until it has them"
                                           : "this node is fetching a checkpoint that its disk has "
                                             "lost, and serves nothing until it has it",
                      0,
                      {},
                      0});
    }
    for (const auto& [peer, at] : network_->SlowSenders(system::MonotonicNow())) {
      transfer_->OnMessageProgress(peer, at);
    }
    transfer_->Tick(system::MonotonicNow());
    return ExecuteEffects(transfer_->TakeEffects());
  }

  Status ExecuteEffects(replica::Effects effects) {
    if (effects.write.needed) {
      ledger_->Commit(effects.write);
      transfer_->OnDurable(ledger_->head(), ledger_->holes());
    }
    for (const replica::ServeBlocks& serve : effects.serve) {
      if (Result<paxos::Blocks> blocks = node::ReadBlocksToServe(*ledger_, serve); blocks.ok()) {
        effects.after_sync.push_back({serve.to, std::move(blocks).value()});
      }
    }
    for (const replica::ServePart& serve : effects.serve_parts) {
      effects.after_sync.push_back({serve.to, storage::AnswerFetchPart(serve.ask, file_.get())});
    }
    for (const replica::Outbound& message : effects.after_sync) {
      network_->Send(message, transfer_->stamp(), {});
    }
    for (const replica::FileStep& step : effects.file) {
      CAIRN_RETURN_IF_ERROR(Store(step));
    }
    return Status::Ok();
  }

  Status Store(const replica::FileStep& step) {
    if (step.kind == replica::FileStep::Kind::kMend) {
      return file_->ReplacePart(step.part, step.bytes);
    }
    if (step.kind == replica::FileStep::Kind::kRepairIndex) {
      const auto file = storage::CheckpointFile::RestoreIndex(directory_.path(), step.index);
      CAIRN_RETURN_IF_ERROR(file.status());
      file_ = file.value();
      const Status verified = file_->Verify();
      transfer_->OnDamagedBase(file_->index(), file_->damaged_parts());
      return file_->damaged_parts().empty() ? verified : Status::Ok();
    }
    const Result<BlockPtr> block = store_.Execute(step);
    if (!block.ok() || block.value() == nullptr) {
      return block.status();
    }
    transfer_->OnFileStored(block.value());
    return CheckCluster(*step.index);
  }

  /// Returns kIntegrity if block 1 in the stored file is not that of this node's cluster. The
  /// network layer can't detect this if the peer does not name its block 1.
  [[nodiscard]] Status CheckCluster(const checkpoint::Index& index) const {
    const auto file =
        storage::CheckpointFile::Open(directory_.path(), index.slot(), index.digest());
    const Result<BlockPtr> first =
        file.ok() ? checkpoint::ReadBlock(file.value()->reader(), 1) : file.status();
    const Hash formed = directory_.identity().formed.value_or(Hash{});
    return !first.ok() || formed.IsZero() || first.value()->hash == formed
               ? first.status()
               : Status::Integrity("the other nodes belong to another cluster than " +
                                   directory_.path() + ": compare the cluster files");
  }

  /// `base` is the ledger's base before the transfer.
  [[nodiscard]] Status Finish(Slot base) const {
    if (transfer_->outcome() == Outcome::kChainMismatch) {
      return Status::Integrity(fmt::format(
          "the other nodes know another block as decided at slot {} than {} does: move that "
          "directory away, and start this node with an empty one",
          transfer_->fetch()->base().slot, directory_.path()));
    }
    if (transfer_->outcome() == Outcome::kGiveUp) {
      const Slot slot = missing_.blocks_from ? ledger_->holes().back().last : 0;
      return Status::NotFound(
          (slot == 0
               ? base_problem_
               : fmt::format("the block of slot {} in {}{} can't be read", slot,
                             directory_.Sub("ledger"),
                             slot > ledger_->head().decided ? ", which is not decided," : "")) +
          ", and no other node sends it, although a majority is working" +
          (transfer_->IsReportedStale() ? "; its peers report that this directory is an old copy"
                                        : ""));
    }
    warn_(ledger_->base() != base
              ? fmt::format("has installed the checkpoint of slot {} as its base", ledger_->base())
          : missing_.blocks_from
              ? "the blocks that were lost are back, verified by the hashes of their neighbours"
              : "the checkpoint is whole again, verified by its digest");
    return Status::Ok();
  }

  [[nodiscard]] std::string NoPeerMessage() const {
    if (!missing_.blocks_from) {
      return base_problem_ +
             ", and there is no other node that could have it: put back a copy of that file, or "
             "restore a backup";
    }
    return fmt::format(
        "slots {} to {} of {} are lost or can't be verified, and there is no other node that "
        "could have them: "
        "restore a copy of {} if there is one, or try `cairn recover` on this one",
        ledger_->holes().front().first, ledger_->holes().back().last, directory_.Sub("ledger"),
        directory_.path());
  }

  [[nodiscard]] std::string DescribeProgress(bool is_first) const {
    if (const std::optional<replica::FileFetch>& fetch = transfer_->fetch(); fetch && !is_first) {
      const Slot slot = fetch->base().slot;
      return fetch->parts() == 0
                 ? fmt::format("waiting for the index of the checkpoint of slot {}", slot)
                 : fmt::format("has {} of {} parts of the checkpoint of slot {}",
                               fetch->parts() - fetch->missing_parts(), fetch->parts(), slot);
    }
    if (!missing_.blocks_from) {
      return base_problem_ +
             ": it is fetched from the other nodes; until then this node neither votes nor serves. "
             "If that takes long, check that they are running, and read their logs. If no node has "
             "an intact copy of it, restore a backup" +
             missing_.advice;
    }
    return fmt::format(
        "the blocks of {} that are lost and needed for the state are fetched from the other nodes; "
        "until then this node neither votes nor serves. If that takes long, check that they are "
        "running, and what their logs say about this node. If no node has them, stop all nodes and "
        "run `cairn recover`{}",
        directory_.Sub("ledger"), missing_.advice);
  }

  const MissingData& missing_;
  const storage::DataDirectory& directory_;
  storage::Ledger* ledger_;
  const std::function<void(const std::string&)>& warn_;
  std::set<NodeId>* senders_;
  std::shared_ptr<storage::CheckpointFile> file_;  // The base's file; null if it can't be opened.
  std::string base_problem_;
  storage::CheckpointStore store_{directory_.path()};
  std::unique_ptr<net::PeerNetwork> network_;
  std::unique_ptr<ports::ClientPort> port_;
  std::optional<replica::StartupTransfer> transfer_;
};

}  // namespace

Status RunTransfer(const MissingData& missing, const config::Cluster& cluster,
                   const Members& members, const storage::DataDirectory& directory,
                   storage::Ledger* ledger, const std::function<void(const std::string&)>& warn,
                   std::set<NodeId>* senders) {
  CAIRN_CHECK(missing.blocks_from
                  ? replica::StartupTransfer::LacksBlocks(ledger->holes(), missing.blocks_from)
                  : ledger->base() != 0,
              "the ledger has lost these blocks, or has a base");
  return TransferLoop(missing, directory, ledger, warn, senders).Run(cluster, members);
}

}  // namespace cairn::start
