#include "storage/ledger/ledger.h"

#include <algorithm>

#include "base/common/coding.h"
#include "core/chain/block_format.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {
namespace {

/// A range of at least this many slots is read ahead in pieces of this many bytes, instead of with
/// one system call for each block of RocksDB.
constexpr Slot kLongRange = 32;
constexpr std::size_t kReadAheadBytes = std::size_t{256} << 10;

std::shared_ptr<Block> TakeOne(std::vector<std::shared_ptr<Block>>* spares) {
  if (spares == nullptr || spares->empty()) {
    return nullptr;
  }
  std::shared_ptr<Block> one = std::move(spares->back());
  spares->pop_back();
  return one;
}

/// Reads blocks from the top down, usually with one backward step of an iterator.
class Descent {
 public:
  explicit Descent(rocksdb::DB* db) {
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    at_.reset(db->NewIterator(options));
  }

  /// NotFound if there is no such block. The bytes are valid until the next call.
  rocksdb::Status At(Slot slot, std::string_view* bytes) {
    const std::string key = BlockKey(slot);
    if (at_->Valid() && at_->key().compare(key) > 0) {
      at_->Prev();
    }
    if (!at_->Valid() || at_->key() != key) {
      at_->Seek(key);  // Seeks forward: entries below the slot may be damaged and are not read.
    }
    if (!at_->Valid() || at_->key() != key) {
      return at_->status().ok() ? rocksdb::Status::NotFound() : at_->status();
    }
    *bytes = at_->value().ToStringView();
    return rocksdb::Status::OK();
  }

 private:
  std::unique_ptr<rocksdb::Iterator> at_;
};

void NoteBad(Ledger::Checked* checked, Slot slot, Status problem) {
  if (!checked->highest_bad) {
    checked->highest_bad = slot;
    checked->problem = std::move(problem);
  }
  checked->lowest_bad = slot;
}

Status AboveTheTip(Slot slot, Slot tip) {
  return Status::NotFound("there is no block at slot " + std::to_string(slot) + "; the tip is " +
                          std::to_string(tip) + ".");
}

}  // namespace

const replica::Hole* HoleAt(const std::vector<replica::Hole>& holes, Slot slot) {
  const auto after = std::ranges::upper_bound(holes, slot, {}, &replica::Hole::first);
  if (after == holes.begin() || std::prev(after)->last < slot) {
    return nullptr;
  }
  return &*std::prev(after);
}

Status Ledger::Impl::Damaged(Slot slot, const std::string& why) const {
  return Status::Integrity("the block of slot " + std::to_string(slot) + " in " + path +
                           " is damaged: " + why + ". It is neither used nor served.");
}

Status Ledger::Impl::BlockFailure(Slot slot, const rocksdb::Status& status) const {
  if (IsDamage(status, *refusals)) {
    return Damaged(
        slot, status.IsNotFound() ? "it is missing" : "RocksDB says \"" + status.ToString() + "\"");
  }
  return Status::Other("could not read the block of slot " + std::to_string(slot) + " in " + path +
                       ": RocksDB says \"" + status.ToString() + "\". " +
                       refusals->first().value_or("Start the node again."));
}

Result<BlockPtr> Ledger::Impl::Decode(Slot slot, std::string_view bytes,
                                      std::shared_ptr<Block> spare) const {
  const std::optional<BlockLocation> location = DecodeBlockLocation(bytes);
  if (!location) {
    Result<BlockPtr> block = DecodeBlockRecord(bytes, slot, std::move(spare));
    return block.ok() ? block : Damaged(slot, block.status().message());
  }
  std::string encoded;
  if (const auto status = ReadFromBlockFile(env.get(), path, *location, &encoded); !status.ok()) {
    return BlockFailure(slot, status);
  }
  Result<BlockPtr> block = DecodeBlockOf(slot, encoded, std::move(spare));
  if (block.ok() && block.value()->hash == HeaderOfRecord(bytes)->hash) {
    return block;
  }
  return Damaged(slot, (block.ok() ? "its record names another block" : block.status().message()) +
                           " (" + BlockFilePath(path, location->file) + ")");
}

Result<BlockPtr> Ledger::Impl::ReadBlock(Slot slot) const {
  rocksdb::PinnableSlice bytes;
  const rocksdb::Status status = db->Get({}, db->DefaultColumnFamily(), BlockKey(slot), &bytes);
  return status.ok() ? Decode(slot, bytes.ToStringView()) : BlockFailure(slot, status);
}

std::vector<replica::Hole> Ledger::Impl::Holes() const {
  const std::lock_guard<std::mutex> lock(holes_mutex);
  return holes;
}

Status Ledger::Impl::Met(Slot slot, Status problem) {
  if (Pruned(slot)) {
    return Compacted(slot);
  }
  const std::lock_guard<std::mutex> lock(damage_mutex);
  if (!first_damage && problem.code() == Code::kIntegrity) {
    first_damage = problem;
  }
  return problem;
}

Ledger::Ledger(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Ledger::~Ledger() = default;

const replica::LedgerHead& Ledger::head() const { return impl_->record.head; }

ClusterVersion Ledger::version() const { return impl_->record.lifecycle.version; }
const Hash& Ledger::era() const { return impl_->record.lifecycle.era; }
const Hash& Ledger::tip_hash() const { return impl_->record.tip_hash; }

std::uint64_t Ledger::commits() const { return impl_->record.commits; }

std::vector<replica::Hole> Ledger::holes() const { return impl_->Holes(); }

std::optional<Status> Ledger::damage() const {
  const std::lock_guard<std::mutex> lock(impl_->damage_mutex);
  return impl_->first_damage;
}

const std::vector<std::string>& Ledger::torn() const { return impl_->torn; }

Result<BlockPtr> Ledger::Read(Slot slot) const {
  return slot > head().tip ? Result<BlockPtr>(AboveTheTip(slot, head().tip)) : ReadDecided(slot);
}

Result<BlockPtr> Ledger::ReadDecided(Slot slot) const {
  if (impl_->Pruned(slot)) {
    return impl_->ReadKept(slot);
  }
  if (HoleAt(impl_->Holes(), slot) != nullptr) {
    return Status::Integrity("the block of slot " + std::to_string(slot) + " in " + impl_->path +
                             " is missing; it is being fetched from the other nodes.");
  }
  Result<BlockPtr> block = impl_->ReadBlock(slot);
  if (block.ok()) {
    return block;
  }
  const Status problem = impl_->Met(slot, block.status());
  // Another thread may just have moved the base.
  return problem.code() == Code::kCompacted ? impl_->ReadKept(slot) : problem;
}

Result<std::vector<BlockPtr>> Ledger::ReadRange(Slot from, Slot to, std::size_t max_blocks,
                                                std::size_t max_bytes,
                                                std::vector<std::shared_ptr<Block>>* spares) const {
  to = std::min(to, head().tip);
  if (from > to) {
    return AboveTheTip(from, head().tip);
  }
  if (impl_->Pruned(from)) {
    return impl_->Compacted(from);
  }
  to = from == 0 && impl_->Pruned(1) ? 0 : to;
  std::vector<BlockPtr> blocks;
  std::size_t bytes = 0;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  if (to - from >= kLongRange && max_bytes >= kReadAheadBytes) {
    options.readahead_size = kReadAheadBytes;
  }
  const std::unique_ptr<rocksdb::Iterator> at(impl_->db->NewIterator(options));
  at->Seek(BlockKey(from));
  for (Slot slot = from; slot <= to && blocks.size() < max_blocks; ++slot, at->Next()) {
    if (!at->Valid() || at->key() != BlockKey(slot) || HoleAt(impl_->holes, slot) != nullptr) {
      break;
    }
    bytes += EncodedBlockSize(at->value().ToStringView());
    if (!blocks.empty() && bytes > max_bytes) {
      break;
    }
    Result<BlockPtr> block = impl_->Decode(slot, at->value().ToStringView(), TakeOne(spares));
    if (!block.ok() ||
        (!blocks.empty() && !chain::VerifyLink(*blocks.back(), *block.value()).ok())) {
      break;
    }
    blocks.push_back(std::move(block).value());
  }
  if (blocks.empty()) {
    Result<BlockPtr> first = Read(from);  // Read returns the error.
    if (!first.ok()) {
      return first.status();
    }
    blocks.push_back(std::move(first).value());
  }
  return blocks;
}

Result<std::string> Ledger::ReadEncoded(Slot from, Slot to, std::size_t max_blocks,
                                        std::size_t max_bytes) const {
  if (impl_->Pruned(from)) {
    return impl_->Compacted(from);
  }
  to = from == 0 && impl_->Pruned(1) ? 0 : std::min({to, head().tip, from + max_blocks - 1});
  Writer blocks;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> at(impl_->db->NewIterator(options));
  at->Seek(BlockKey(from));
  for (Slot slot = from; slot <= to; ++slot, at->Next()) {
    if (!at->Valid() || at->key() != BlockKey(slot) || HoleAt(impl_->holes, slot) != nullptr) {
      break;
    }
    const std::string_view record = at->value().ToStringView();
    if (!record.starts_with(static_cast<char>(kBlockRecordVersion)) ||
        (slot > from && blocks.bytes().size() + record.size() > max_bytes)) {
      break;
    }
    blocks.String(record.substr(1));
  }
  if (blocks.bytes().empty()) {
    const Result<BlockPtr> first = Read(from);  // Read returns the error.
    if (!first.ok()) {
      return first.status();
    }
    blocks.String(first.value()->encoded);
  }
  return blocks.Take();
}

Result<std::vector<BlockPtr>> Ledger::ReadUpperEnd(Slot from, Slot to, std::size_t max_blocks,
                                                   std::size_t max_bytes) const {
  if (impl_->Pruned(to)) {
    return impl_->Compacted(to);
  }
  const Result<BlockPtr> top = Read(to);
  if (!top.ok()) {
    return top.status();
  }
  std::vector<BlockPtr> blocks = {top.value()};
  std::size_t bytes = top.value()->encoded.size();
  while (blocks.back()->slot() > std::max(from, base()) && blocks.size() < max_blocks) {
    const Result<BlockPtr> below = Read(blocks.back()->slot() - 1);
    if (!below.ok() || bytes + below.value()->encoded.size() > max_bytes ||
        !chain::VerifyLink(*below.value(), *blocks.back()).ok()) {
      break;
    }
    bytes += below.value()->encoded.size();
    blocks.push_back(below.value());
  }
  std::ranges::reverse(blocks);
  return blocks;
}

Result<std::string> Ledger::ReadUnverified(Slot slot) const {
  std::string record;
  rocksdb::Status status = impl_->db->Get({}, BlockKey(slot), &record);
  if (status.ok() && (record.empty() || DecodeBlockLocation(record))) {
    status = rocksdb::Status::Corruption("its record does not contain the block");
  }
  if (impl_->Pruned(slot)) {  // After the read: the base may move meanwhile.
    return impl_->Compacted(slot);
  }
  if (!status.ok()) {
    return impl_->BlockFailure(slot, status);
  }
  record.erase(0, 1);  // The record begins with its version.
  return record;
}

Result<std::vector<Hash>> Ledger::HashesOf(Slot first, Slot last) const {
  const std::vector<replica::Hole> holes = impl_->Holes();
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.readahead_size = kReadAheadBytes;
  const std::unique_ptr<rocksdb::Iterator> at(impl_->db->NewIterator(options));
  std::vector<Hash> hashes;
  at->Seek(BlockKey(first));
  for (Slot slot = first; slot <= last; ++slot, at->Next()) {
    if (impl_->Pruned(slot)) {
      return impl_->Compacted(slot);
    }
    if (HoleAt(holes, slot) != nullptr) {
      return impl_->BlockFailure(slot, rocksdb::Status::NotFound());
    }
    if (!at->Valid() || at->key() != BlockKey(slot)) {
      return impl_->Met(slot,
                        impl_->BlockFailure(
                            slot, at->status().ok() ? rocksdb::Status::NotFound() : at->status()));
    }
    const Result<HeaderFacts> header = HeaderOfRecord(at->value().ToStringView());
    if (!header.ok()) {
      return impl_->Met(slot, impl_->Damaged(slot, header.status().message()));
    }
    if (!hashes.empty() && header->parent != hashes.back()) {
      return impl_->Met(slot - 1, impl_->Damaged(slot - 1, "the block above it names another one"));
    }
    hashes.push_back(header->hash);
  }
  return hashes;
}

Ledger::Checked Ledger::Check(Slot first, Slot last,
                              const std::optional<Hash>& hash_of_last) const {
  DropCachedBlocks(*impl_->db);  // A sound copy in the cache would hide damage of the file.
  return impl_->CheckRange(first, last, hash_of_last);
}

Status Ledger::VerifyIndexes(const std::function<bool()>& proceed) const {
  const std::optional<TableFailure> failure =
      CheckLiveTables(impl_->db.get(), impl_->unwatched_env, TableCheck::kIndex, proceed);
  if (!failure) {
    return Status::Ok();
  }
  const std::string cause = ": RocksDB says \"" + failure->status.ToString() + "\".";
  return IsDamage(failure->status, *failure->refusals)
             ? Status::Integrity("the table " + failure->path + " is damaged" + cause)
             : Status::Other("could not read the table " + failure->path + cause + " " +
                             failure->refusals->first().value_or("Start the node again."));
}

Ledger::Checked Ledger::Impl::CheckRange(Slot first, Slot last,
                                         const std::optional<Hash>& hash_of_last) const {
  Checked checked;
  const std::vector<replica::Hole> skipped = Holes();
  Descent descent(db.get());
  std::optional<Hash> expected = hash_of_last;
  const auto bad = [&](Slot slot, Status problem) {
    if (!Pruned(slot)) {  // The base may have moved during the read.
      NoteBad(&checked, slot, std::move(problem));
    }
    expected.reset();
  };
  for (Slot slot = last;; --slot) {
    std::string_view bytes;
    if (Pruned(slot)) {
      slot = std::max<Slot>(first, 1);
      expected.reset();
    } else if (HoleAt(skipped, slot) != nullptr) {
      expected.reset();
    } else if (const rocksdb::Status status = descent.At(slot, &bytes); !status.ok()) {
      bad(slot, BlockFailure(slot, status));
    } else if (const Result<BlockPtr> block = Decode(slot, bytes); !block.ok()) {
      bad(slot, block.status());
    } else if (expected && block.value()->hash != *expected) {
      bad(slot, Damaged(slot, "its hash is " + block.value()->hash.Hex() +
                                  ", but the chain expects " + expected->Hex()));
    } else {
      checked.blocks += 1;
      checked.bytes += EncodedBlockSize(bytes);
      expected = block.value()->header.parent;
    }
    if (slot == first) {
      break;
    }
  }
  checked.below = expected;
  return checked;
}

}  // namespace cairn::storage
