#include "storage/history/history_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/chain/merkle.h"
#include "core/chain/merkle_path.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kHashBytes = sizeof(Hash);
static_assert(kHashBytes == 32, "a hash in memory is its bytes");

/// Returns fewer hashes at the end of the file or after a read error.
std::vector<Hash> ReadHashes(const FileDescriptor& file, std::uint64_t first, std::size_t count) {
  std::vector<Hash> hashes(count);
  auto* const to = reinterpret_cast<char*>(hashes.data());
  std::size_t done = 0;
  while (done < count * kHashBytes) {
    const ssize_t got = ::pread(file.get(), to + done, count * kHashBytes - done,
                                static_cast<off_t>(first * kHashBytes + done));
    if (got == 0 || (got < 0 && errno != EINTR)) {
      break;
    }
    done += static_cast<std::size_t>(std::max<ssize_t>(got, 0));
  }
  hashes.resize(done / kHashBytes);
  return hashes;
}

}  // namespace

Result<HistoryFiles> HistoryFiles::Open(const std::string& directory, Slot max_size) {
  CAIRN_RETURN_IF_ERROR(MakeDirectories(directory));
  HistoryFiles files;
  for (std::size_t i = 0; i < files.levels_.size(); ++i) {
    Level& level = files.levels_.at(i);
    level.path = directory + "/" + std::to_string(i);
    level.file = FileDescriptor(::open(level.path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    const off_t bytes = level.file.valid() ? ::lseek(level.file.get(), 0, SEEK_END) : -1;
    if (bytes < 0) {
      return SystemError("open", level.path, errno);
    }
    const std::uint64_t usable = std::min(static_cast<std::uint64_t>(bytes) / kHashBytes, max_size);
    level.tail_start = usable - usable % kTileSize;
    level.tail = ReadHashes(level.file, level.tail_start, i == 0 ? 0 : usable - level.tail_start);
    level.in_file = level.count();
    if (::ftruncate(level.file.get(), static_cast<off_t>(level.in_file * kHashBytes)) != 0) {
      return SystemError("shorten", level.path, errno);
    }
    while (i > 0 && level.count() < max_size) {  // Each hash is the root of a tile one level down.
      std::vector<Hash> tile = files.Read(i - 1, level.count() * kTileSize, kTileSize);
      if (tile.size() < kTileSize) {
        return Status::Other("could not read " + files.levels_.at(i - 1).path +
                             ". Check the disk, or remove the directory " + directory +
                             ": it is rebuilt from the chain.");
      }
      if (std::ranges::any_of(tile, &Hash::IsZero)) {
        return Open(directory, 0);
      }
      level.tail.push_back(chain::MerkleRoot(std::move(tile)));
    }
    max_size = level.count() / kTileSize;
  }
  const auto tree =
      chain::HistoryTree::Load(files.levels_[0].count(),
                               [&files](std::size_t level, std::uint64_t first, std::size_t count) {
                                 return files.Read(level, first, count);
                               });
  if (!tree) {
    return Status::Other("could not read " + directory + ". Check the disk.");
  }
  files.tree_ = *tree;
  return files;
}

void HistoryFiles::Add(const Hash& block) { AddLeaf(chain::HashLeaf(ViewOf(block.bytes))); }

void HistoryFiles::AddLeaf(const Hash& leaf) {
  const std::vector<Hash> entries = tree_.AppendLeaf(leaf);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    levels_.at(i).tail.push_back(entries[i]);
  }
}

std::vector<Hash> HistoryFiles::Read(std::size_t level, std::uint64_t first,
                                     std::size_t count) const {
  const Level& from = levels_.at(level);
  CAIRN_CHECK(first + count <= from.count(), "only hashes that the tree has can be read");
  if (first < from.tail_start) {
    return ReadHashes(from.file, first, count);
  }
  const auto begin = from.tail.begin() + static_cast<std::ptrdiff_t>(first - from.tail_start);
  return {begin, begin + static_cast<std::ptrdiff_t>(count)};
}

std::vector<Hash> HistoryFiles::ReadChecked(std::size_t level, std::uint64_t first,
                                            std::size_t count) const {
  const Level& from = levels_.at(level);
  if (first >= from.tail_start) {
    return Read(level, first, count);
  }
  CAIRN_CHECK(first % kTileSize + count <= kTileSize, "hashes are read within one tile");
  const std::uint64_t tile = first / kTileSize;
  if (from.checked_tile != tile) {
    const std::vector<Hash> parent = ReadChecked(level + 1, tile, 1);
    if (parent.empty()) {
      return {};
    }
    std::vector<Hash> hashes = ReadHashes(from.file, tile * kTileSize, kTileSize);
    if (hashes.size() < kTileSize || chain::MerkleRoot(hashes) != parent.front()) {
      const Slot before = tile << (chain::kLevelBits * (level + 1));
      valid_blocks_ = std::min(before, valid_blocks_.value_or(before));
      return {};
    }
    from.checked_tile = tile;
    from.checked_hashes = std::move(hashes);
  }
  const auto begin = from.checked_hashes.begin() + static_cast<std::ptrdiff_t>(first % kTileSize);
  return {begin, begin + static_cast<std::ptrdiff_t>(count)};
}

bool HistoryFiles::TailMatches(const chain::KeptTiles& kept) const {
  for (std::size_t level = 0; level + 1 < levels_.size(); ++level) {
    for (std::uint64_t tile = levels_.at(level + 1).tail_start; IsWritten(level, tile); ++tile) {
      if (kept.Has(level, tile) && !MatchesParent(level, tile)) {
        return false;
      }
    }
  }
  return true;
}

bool HistoryFiles::MatchesParent(std::size_t level, std::uint64_t tile) const {
  std::vector<Hash> hashes = ReadHashes(levels_.at(level).file, tile * kTileSize, kTileSize);
  const std::vector<Hash> parent = ReadHashes(levels_.at(level + 1).file, tile, 1);
  return hashes.size() < kTileSize || parent.empty() ||
         chain::MerkleRoot(std::move(hashes)) == parent.front();
}

std::vector<HistoryFiles::Chunk> HistoryFiles::UnwrittenChunks() const {
  std::vector<Chunk> chunks;
  for (std::size_t i = 0; i < levels_.size(); ++i) {
    const Level& level = levels_.at(i);
    const std::size_t partial = i == 0 ? level.tail.size() % kTileSize : 0;
    if (level.count() - partial > level.in_file) {
      chunks.push_back(
          {i,
           level.tail_start,
           {level.tail.begin(), level.tail.end() - static_cast<std::ptrdiff_t>(partial)}});
    }
  }
  return chunks;
}

Status HistoryFiles::Write(const Chunk& chunk) const {
  const Level& level = levels_.at(chunk.level);
  return WriteAt(
      level.file, level.path,
      {reinterpret_cast<const char*>(chunk.hashes.data()), chunk.hashes.size() * kHashBytes},
      chunk.first * kHashBytes);
}

void HistoryFiles::MarkWritten(const Chunk& chunk) {
  Level& level = levels_.at(chunk.level);
  CAIRN_CHECK(chunk.first == level.tail_start, "tiles are written in order");
  level.in_file = chunk.first + chunk.hashes.size();
  const std::size_t whole = chunk.hashes.size() - chunk.hashes.size() % kTileSize;
  level.tail_start += whole;
  level.tail.erase(level.tail.begin(), level.tail.begin() + static_cast<std::ptrdiff_t>(whole));
}

Status HistoryFiles::Resize(Slot size) const {
  for (std::size_t i = 0; i < levels_.size(); ++i) {
    const Level& level = levels_.at(i);
    const auto bytes = static_cast<off_t>(chain::LevelSize(i, size) * kHashBytes);
    if (::ftruncate(level.file.get(), bytes) != 0) {
      return SystemError("lengthen", level.path, errno);
    }
  }
  return Status::Ok();
}

Status HistoryFiles::KeepOnly(const chain::KeptTiles& kept) const {
  for (std::size_t i = 0; i < levels_.size(); ++i) {
    const Level& level = levels_.at(i);
    for (const chain::KeptTiles::Gap& gap : kept.Gaps(i)) {
      if (::fallocate(level.file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                      static_cast<off_t>(gap.begin * kTileSize * kHashBytes),
                      static_cast<off_t>((gap.end - gap.begin) * kTileSize * kHashBytes)) != 0) {
        return SystemError("punch a hole into", level.path, errno);
      }
    }
  }
  return Status::Ok();
}

}  // namespace cairn::storage
