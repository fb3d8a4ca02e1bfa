#include "offline/new_directories.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <span>
#include <system_error>

#include "base/common/return_if_error.h"
#include "core/chain/closing.h"
#include "core/chain/ed25519.h"
#include "offline/scratch_state.h"
#include "storage/checkpoints/checkpoint_builder.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

Status CopyState(const storage::DataDirectory& from, const storage::DataDirectory& to) {
  Status status = storage::MakeDirectories(to.Sub("state"));
  std::error_code error;
  if (status.ok()) {
    std::filesystem::copy(from.Sub("state"), to.Sub("state"), error);
  }
  return error ? storage::SystemError("copy the state to", to.Sub("state"), error.value()) : status;
}

Result<std::unique_ptr<storage::Ledger>> OpenNodeLedger(const storage::DataDirectory& directory,
                                                        const BlockPtr& genesis, bool read_only) {
  storage::Ledger::Options options;
  options.read_only = read_only;
  options.node = directory.identity().node;
  options.incarnation = directory.identity().incarnation;
  return storage::Ledger::Open(directory.path(), genesis, options);
}

}  // namespace

std::string DirectoryName(NodeId node) { return "node" + std::to_string(node); }

std::vector<NodeId> MemberIds(const std::vector<Member>& nodes) {
  std::vector<NodeId> ids(nodes.size());
  std::ranges::transform(nodes, ids.begin(), &Member::id);
  return ids;
}

Result<std::shared_ptr<storage::CheckpointFile>> StoreCheckpoint(
    const std::string& directory, const checkpoint::IndexPtr& index,
    const std::function<Result<std::string>(std::size_t number)>& part) {
  const auto file = storage::CheckpointBuilder::Begin(directory, index);
  Status status = file.status();
  for (std::size_t number = 0; status.ok() && number < index->part_count(); ++number) {
    const Result<std::string> bytes = part(number);
    status = bytes.ok() ? file.value()->PutPart(number, bytes.value()) : bytes.status();
  }
  return status.ok() ? file.value()->Finish() : status;
}

Status NewDirectories::Create() {
  for (const NodeId node : ids_) {
    auto directory = storage::DataDirectory::Open(parent_ + "/" + DirectoryName(node),
                                                  genesis_->hash, parameters_.name, node);
    CAIRN_RETURN_IF_ERROR(directory.status());
    const Result<chain::SignerSeed> seed = storage::LoadOrCreateSigningSeed(directory.value());
    CAIRN_RETURN_IF_ERROR(seed.status());
    nodes_[node] = {directory->identity().incarnation, chain::DerivePublicKey(seed.value())};
    directories_.push_back(std::move(directory).value());
  }
  CAIRN_RETURN_IF_ERROR(storage::ReplaceFile(parent_ + "/" + storage::kUnfinishedMark, ""));
  CAIRN_RETURN_IF_ERROR(OpenLedgers());
  auto state = storage::State::Open(first_path(), {.writes_tallies = true});
  CAIRN_RETURN_IF_ERROR(state.status());
  state_ = std::move(state).value();
  machine_ = std::make_unique<kv::StateMachine>(state_.get(), parameters_.max_sessions);
  state_->SetRebuilding(true);
  return Status::Ok();
}

Status NewDirectories::SetBase(
    const std::shared_ptr<storage::CheckpointFile>& file,
    const std::function<void(std::uint64_t done, std::uint64_t total)>& progress) {
  const checkpoint::IndexPtr& index = file->index();
  // The file is copied for each node but the first, and loaded once.
  const std::uint64_t total = index->file_bytes() * directories_.size();
  std::uint64_t done = 0;
  const auto count = [&](std::size_t bytes) {
    progress(done = std::min(total, done + bytes), total);
  };
  machine_.reset();
  CAIRN_RETURN_IF_ERROR(base_->Set(file));
  if (base_->blocks().front()->hash != genesis_->hash) {
    return Status::Integrity("the checkpoint at slot " + std::to_string(index->slot()) +
                             " is of another cluster");
  }
  const auto part = [&](std::size_t number) {
    count(index->PartLength(number));
    return file->reader().ReadPart(number);
  };
  for (const storage::DataDirectory& directory : std::span(directories_).subspan(1)) {
    CAIRN_RETURN_IF_ERROR(StoreCheckpoint(directory.path(), index, part).status());
  }
  CAIRN_RETURN_IF_ERROR(state_->LoadBase(file->reader(), count));
  CAIRN_RETURN_IF_ERROR(CheckBaseState(*state_, *base_->blocks().back()));
  machine_ = std::make_unique<kv::StateMachine>(state_.get(), parameters_.max_sessions);
  replica::LedgerWrite write = MakeLedgerWrite({}, index->slot());
  write.base = {base_->blocks().back(), index->digest(), index->version()};
  for (const auto& ledger : ledgers_) {
    ledger->Commit(write);
  }
  return Status::Ok();
}

Status NewDirectories::OpenLedgers() {
  for (const storage::DataDirectory& directory : directories_) {
    auto ledger = OpenNodeLedger(directory, genesis_, false);
    CAIRN_RETURN_IF_ERROR(ledger.status());
    ledger.value()->MoveHead();
    ledgers_.emplace_back(std::move(ledger).value())->SetLogging(false);
  }
  return Status::Ok();
}

replica::LedgerWrite NewDirectories::MakeLedgerWrite(std::vector<BlockPtr> blocks, Slot tip) const {
  // Use the first ballot of a new incarnation. It need not exceed the old nodes' promises: they are
  // not in the new cluster, and a bad message may have driven their ballots to the highest round.
  const Ballot ballot{1, nodes_.begin()->first, nodes_.begin()->second.incarnation};
  replica::LedgerWrite write;
  write.needed = true;
  write.head = {ballot, ballot, tip, machine_->applied()};
  write.blocks = std::move(blocks);
  return write;
}

void NewDirectories::Append(const std::vector<BlockPtr>& blocks,
                            const std::function<void()>& apply) {
  const replica::LedgerWrite write = MakeLedgerWrite(blocks, blocks.back()->slot());
  std::future<void> others = std::async([&] {
    for (const auto& ledger : std::span(ledgers_).subspan(1)) {
      ledger->Commit(write);
    }
  });
  ledgers_.front()->Commit(write);
  apply();
  others.get();
}

void NewDirectories::AppendClosingBlock(const BlockPtr& closing) {
  replica::LedgerWrite write = MakeLedgerWrite({closing}, closing->slot());
  write.promise = true;
  write.head.decided = closing->slot();
  for (const auto& ledger : ledgers_) {
    // A node needs one head in its log to detect foreign logs (storage/ledger/mixed_files.h).
    ledger->SetLogging(true);
    ledger->Commit(write);
    if (chain::FindSkipTarget(*closing)) {
      ledger->SetEra(closing->hash);
    }
  }
  machine_->Apply(*closing);
}

Status NewDirectories::FinishLedgers() {
  ledgers_.clear();
  for (const storage::DataDirectory& directory : directories_) {
    CAIRN_RETURN_IF_ERROR(OpenNodeLedger(directory, genesis_, true).status());
    CAIRN_RETURN_IF_ERROR(storage::SyncFiles(directory.Sub("ledger")));
  }
  return Status::Ok();
}

Status NewDirectories::Finish(
    const std::function<Status(const std::string& directory)>& add_files) {
  Status status = state_->Flush();
  machine_.reset();
  state_.reset();
  // Checking the ledgers is CPU-bound and copying the state is disk-bound, so they run in parallel.
  std::future<Status> checked = std::async([this] { return FinishLedgers(); });
  for (const storage::DataDirectory& directory : directories_) {
    if (status.ok() && &directory != &directories_.front()) {
      status = CopyState(directories_.front(), directory);
    }
    status = status.ok() ? storage::SyncFiles(directory.Sub("state")) : status;
  }
  const Status ledgers = checked.get();
  CAIRN_RETURN_IF_ERROR(status.ok() ? ledgers : status);
  for (const storage::DataDirectory& directory : directories_) {
    CAIRN_RETURN_IF_ERROR(add_files ? add_files(directory.path()) : Status::Ok());
    CAIRN_RETURN_IF_ERROR(storage::SyncDirectory(directory.path()));
  }
  return storage::SyncDirectory(parent_);
}

}  // namespace cairn::offline
