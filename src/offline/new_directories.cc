#include "offline/new_directories.h"

#include <filesystem>
#include <future>
#include <span>
#include <system_error>

#include "chain/ed25519.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

Status CopyState(const storage::DataDirectory& from, const storage::DataDirectory& to) {
  Status made = storage::MakeDirectories(to.Sub("state"));
  std::error_code error;
  if (made.ok()) {
    std::filesystem::copy(from.Sub("state"), to.Sub("state"), error);
  }
  return error ? storage::SystemError("copy the state to", to.Sub("state"), error.value()) : made;
}

Result<std::unique_ptr<storage::Ledger>> OpenLedgerOf(const storage::DataDirectory& directory,
                                                      const BlockPtr& genesis, bool read_only) {
  storage::Ledger::Options options;
  options.read_only = read_only;
  options.node = directory.identity().node;
  options.incarnation = directory.identity().incarnation;
  return storage::Ledger::Open(directory.path(), genesis, options);
}

}  // namespace

std::string DirectoryName(NodeId node) { return "node" + std::to_string(node); }

Status NewDirectories::Make() {
  for (const NodeId node : parameters_.nodes) {
    auto directory = storage::DataDirectory::Open(place_ + "/" + DirectoryName(node),
                                                  genesis_->hash, parameters_.name, node);
    if (!directory.ok()) {
      return directory.status();
    }
    const Result<chain::SignerSeed> seed = storage::SigningSeedOf(directory.value());
    if (!seed.ok()) {
      return seed.status();
    }
    nodes_[node] = {directory->identity().incarnation, chain::PublicHalf(seed.value())};
    directories_.push_back(std::move(directory).value());
  }
  Status status = storage::ReplaceFile(place_ + "/" + storage::kUnfinishedMark, "");
  status = status.ok() ? OpenLedgers() : status;
  if (!status.ok()) {
    return status;
  }
  // As in a node: without peers, the state keeps a second copy of each value.
  auto state =
      storage::State::Open(directories_.front().path(),
                           {.ledger = ledgers_.front().get(), .places_values = nodes_.size() > 1});
  if (!state.ok()) {
    return state.status();
  }
  state_ = std::move(state).value();
  machine_ = std::make_unique<kv::StateMachine>(state_.get(), parameters_.max_sessions);
  state_->SetRebuilding(true);
  return Status::Ok();
}

Status NewDirectories::OpenLedgers() {
  for (const storage::DataDirectory& directory : directories_) {
    auto ledger = OpenLedgerOf(directory, genesis_, false);
    if (!ledger.ok()) {
      return ledger.status();
    }
    ledgers_.push_back(std::move(ledger).value());
  }
  return Status::Ok();
}

replica::LedgerWrite NewDirectories::WriteOf(std::vector<BlockPtr> blocks) const {
  // The first ballot of a new incarnation. It need not be above what old nodes have promised: none of them
  // is among the new ones, and a wrong message may have driven their ballots to the highest round.
  const Ballot ballot{1, nodes_.begin()->first, nodes_.begin()->second.incarnation};
  replica::LedgerWrite write;
  write.needed = true;
  write.head = {ballot, ballot, blocks.back()->slot(), machine_->applied()};
  write.blocks = std::move(blocks);
  return write;
}

void NewDirectories::Append(const std::vector<BlockPtr>& blocks,
                            const std::function<void()>& apply) {
  const replica::LedgerWrite write = WriteOf(blocks);
  std::future<void> others = std::async([&] {
    for (const auto& ledger : std::span(ledgers_).subspan(1)) {
      ledger->Commit(write);
    }
  });
  ledgers_.front()->Commit(write);
  apply();
  others.get();
}

void NewDirectories::Close(const BlockPtr& closing) {
  replica::LedgerWrite write = WriteOf({closing});
  write.promise = true;
  write.head.decided = closing->slot();
  for (const auto& ledger : ledgers_) {
    ledger->Commit(write);
    ledger->SetEra(closing->hash);
  }
  machine_->Apply(*closing);
}

Status NewDirectories::FinishLedgers() {
  ledgers_.clear();
  Status status;
  for (const storage::DataDirectory& directory : directories_) {
    // One at a time: an open ledger holds its log in memory.
    status = status.ok() ? OpenLedgerOf(directory, genesis_, true).status() : status;
    status = status.ok() ? storage::SyncFiles(directory.Sub("ledger")) : status;
  }
  return status;
}

Status NewDirectories::Finish(const OldChain& old) {
  const Slot tip = machine_->applied() - 1;
  Status status = state_->Flush();
  machine_.reset();
  state_.reset();
  // The check of the ledgers takes processor time, and the copies of the state wait for the disk.
  std::future<Status> checked = std::async([this] { return FinishLedgers(); });
  for (const storage::DataDirectory& directory : directories_) {
    if (status.ok() && &directory != &directories_.front()) {
      status = CopyState(directories_.front(), directory);
    }
    status = status.ok() ? storage::SyncFiles(directory.Sub("state")) : status;
  }
  const Status ledgers = checked.get();
  status = status.ok() ? ledgers : status;
  for (const storage::DataDirectory& directory : directories_) {
    status = status.ok() ? old.CopyHeads(directory.path(), tip) : status;
    status = status.ok() ? storage::SyncDirectory(directory.path()) : status;
  }
  return status.ok() ? storage::SyncDirectory(place_) : status;
}

}  // namespace cairn::offline
