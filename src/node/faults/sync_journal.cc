#include "node/faults/sync_journal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "base/system/file.h"

namespace cairn::node {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kSmallFileBytes = 16 * 1024;
constexpr char kLinkSuffix[] = ".link";

struct SyncedSizes {
  std::uint64_t size = 0;
  std::uint64_t data_end = 0;
};

void RequireCall(bool succeeded, const fs::path& path) {
  if (!succeeded) {
    throw fs::filesystem_error("a call failed", path, {errno, std::generic_category()});
  }
}

/// Returns "" unless the path is a regular file or a directory. The ID of a directory begins with d.
std::string ObjectId(const fs::path& path, int flags = AT_SYMLINK_NOFOLLOW) {
  struct statx info = {};
  if (::statx(AT_FDCWD, path.c_str(), flags, STATX_BASIC_STATS | STATX_BTIME, &info) != 0) {
    RequireCall(errno == ENOENT, path);
    return "";
  }
  if (!S_ISDIR(info.stx_mode) && !S_ISREG(info.stx_mode)) {
    return "";
  }
  return (S_ISDIR(info.stx_mode) ? "d" : "f") + std::to_string(info.stx_ino) + "-" +
         std::to_string(info.stx_btime.tv_sec) + "-" + std::to_string(info.stx_btime.tv_nsec);
}

bool IsDirectoryId(const std::string& id) { return id.starts_with('d'); }

/// Returns fewer bytes at the end of the file, and none if the file does not exist.
std::string ReadChunk(const fs::path& path, std::uint64_t offset, std::size_t count) {
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid() && errno == ENOENT) {
    return "";
  }
  std::string bytes(count, '\0');
  const ssize_t got =
      file.valid() ? ::pread(file.get(), bytes.data(), count, static_cast<off_t>(offset)) : -1;
  RequireCall(got >= 0, path);
  bytes.resize(static_cast<std::size_t>(got));
  return bytes;
}

void WriteFront(const fs::path& path, std::string_view bytes, int flags = 0) {
  const system::FileDescriptor file(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600));
  RequireCall(file.valid() && system::WriteAt(file.get(), bytes, 0) == 0, path);
}

/// Returns where the zeros at the end of the file begin. A ledger's log is written over such zeros.
std::uint64_t FindDataEnd(const fs::path& path, std::uint64_t size) {
  static constexpr std::array<char, 2 * kSmallFileBytes> kZeros{};
  for (std::uint64_t end = size; end > 0;) {
    const std::size_t count = std::min<std::uint64_t>(end, kZeros.size());
    end -= count;
    if (const std::string chunk = ReadChunk(path, end, count);
        std::memcmp(chunk.data(), kZeros.data(), chunk.size()) != 0) {
      return end + chunk.find_last_not_of('\0') + 1;
    }
  }
  return 0;
}

/// Returns false if the file has been deleted.
bool LinkFile(const fs::path& path, const std::string& link) {
  const bool is_linked =
      ::linkat(AT_FDCWD, path.c_str(), AT_FDCWD, link.c_str(), AT_SYMLINK_FOLLOW) == 0 ||
      errno == EEXIST;
  RequireCall(is_linked || errno == ENOENT, path);
  return is_linked;
}

/// Returns the number of bytes that the file has lost.
std::uint64_t RestoreContent(const fs::path& record_path, const fs::path& path,
                             const SyncJournal::Survivors& survivors) {
  SyncedSizes synced;
  std::string record = ReadChunk(record_path, 0, sizeof synced + kSmallFileBytes);
  record.resize(std::max(record.size(), sizeof synced));
  std::memcpy(&synced, record.data(), sizeof synced);
  const std::uint64_t size = fs::file_size(path);
  const std::uint64_t end = FindDataEnd(path, size);
  std::uint64_t lost = end - std::min(end, synced.data_end);
  if (lost > 0 || size > synced.size) {
    const std::uint64_t kept = survivors ? survivors(lost) : 0;
    fs::resize_file(path, synced.data_end + kept);
    fs::resize_file(path, std::max(synced.data_end + kept, synced.size));
    lost -= kept;
  }
  if (synced.size <= kSmallFileBytes) {
    const std::string content = record.substr(sizeof synced, synced.size);
    if (ReadChunk(path, 0, content.size()) != content) {
      WriteFront(path, content);
    }
  }
  return lost;
}

fs::path DescriptorPath(int file) { return "/proc/self/fd/" + std::to_string(file); }

}  // namespace

SyncJournal::SyncJournal(const Path& directory, Path folder)
    : directory_(fs::weakly_canonical(directory)), folder_(std::move(folder)) {}

int SyncJournal::Sync(int file, SyncFunction sync) {
  std::optional<int> error;
  const auto call = [&] {
    error = sync(file) == 0 ? 0 : errno;
    return error == 0;
  };
  try {
    const std::shared_lock lock(records_mutex_);
    const Path path = DescriptorPath(file);
    if ((fs::read_symlink(path) / "").string().starts_with((directory_ / "").string())) {
      Record(path, call);
    }
  } catch (const fs::filesystem_error&) {
    Abandon();
  }
  if (!error) {
    call();
  }
  errno = error.value_or(0);
  return error == 0 ? 0 : -1;
}

void SyncJournal::RecordAll() {
  try {
    const std::lock_guard lock(records_mutex_);
    RecordTree(directory_);
  } catch (const fs::filesystem_error&) {
    Abandon();
  }
}

/// Records a directory after its entries, so that a kill leaves no names without their contents.
void SyncJournal::RecordTree(const Path& path) {
  const system::FileDescriptor file(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (!file.valid()) {
    return RequireCall(errno == ENOENT, path);
  }
  if (IsDirectoryId(ObjectId(path))) {
    std::error_code was_deleted;
    for (const fs::directory_entry& entry : fs::directory_iterator(path, was_deleted)) {
      RecordTree(entry.path());
    }
  }
  Record(DescriptorPath(file.get()), [] { return true; });
}

void SyncJournal::Record(const Path& path, const std::function<bool()>& sync) {
  const std::string id = ObjectId(path, 0);
  if (IsDirectoryId(id)) {
    const std::lock_guard lock(listings_mutex_);
    const std::string listing = ListAndLink(path);
    if (sync()) {
      WriteFront(folder_ / (id + ".new"), listing, O_TRUNC);
      // Unlike rename, renameat is no step for tests/harness/steps.py.
      RequireCall(::renameat(AT_FDCWD, (folder_ / (id + ".new")).c_str(), AT_FDCWD,
                             (folder_ / id).c_str()) == 0,
                  folder_);
      ForgetDeletedFiles();
    }
  } else if (!id.empty() && LinkFile(path, LinkOf(id))) {
    const std::uint64_t size = fs::file_size(path);
    const SyncedSizes sizes{size, FindDataEnd(path, size)};
    std::string record(reinterpret_cast<const char*>(&sizes), sizeof sizes);
    record += size <= kSmallFileBytes ? ReadChunk(path, 0, size) : "";
    if (sync()) {
      WriteFront(folder_ / id, record);
    }
  }
}

std::string SyncJournal::ListAndLink(const Path& directory) const {
  std::string listing;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory)) {
    // The descriptor keeps the ID and the link together while other threads change the name.
    const system::FileDescriptor file(
        ::open(entry.path().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!file.valid()) {
      RequireCall(errno == ENOENT, entry.path());
      return ListAndLink(directory);  // The entry may have a new name.
    }
    const Path path = DescriptorPath(file.get());
    const std::string id = entry.is_symlink() ? "" : ObjectId(path, 0);
    if (IsDirectoryId(id) || (!id.empty() && LinkFile(path, LinkOf(id)))) {
      listing += id + "/" + entry.path().filename().string() + '\0';
    }
  }
  return listing;
}

void SyncJournal::ForgetDeletedFiles() const {
  for (const fs::directory_entry& entry : fs::directory_iterator(folder_)) {
    if (entry.path().extension() == kLinkSuffix && entry.hard_link_count() == 1) {
      fs::remove(entry.path());
      fs::remove(folder_ / entry.path().stem());
    }
  }
}

void SyncJournal::Abandon() const {
  // The rename withdraws all records at once.
  std::error_code ignored;
  const Path abandoned = folder_.string() + ".abandoned";
  fs::rename(folder_, abandoned, ignored);
  fs::remove_all(ignored ? folder_ : abandoned, ignored);
}

SyncJournal::Path SyncJournal::LinkOf(const std::string& id) const {
  return folder_ / (id + kLinkSuffix);
}

bool SyncJournal::KnowsDirectory() const try {
  const std::string id = ObjectId(directory_);
  return !id.empty() && fs::exists(folder_ / id);
} catch (const fs::filesystem_error&) {
  return false;
}

Result<SyncJournal::Losses> SyncJournal::DiscardUnsynced(const Survivors& survivors,
                                                         const NameFilter& covers) try {
  Losses losses;
  Tree synced = ReadTree();
  std::erase_if(synced, [&](const auto& entry) { return covers && !covers(*entry.first.begin()); });
  RemoveNewNames(synced, covers, &losses);
  Restore(synced, directory_, survivors, &losses);
  RecordAll();
  return losses;
} catch (const fs::filesystem_error& error) {
  return Status::Other(error.what());
}

Status SyncJournal::CopySynced(const Path& image) const try {
  Losses ignored;
  fs::create_directory(image, directory_);
  Restore(ReadTree(), image, nullptr, &ignored);
  return Status::Ok();
} catch (const fs::filesystem_error& error) {
  return Status::Other(error.what());
}

SyncJournal::Tree SyncJournal::ReadTree() const {
  Tree tree = {{"", ObjectId(directory_)}};
  // Each entry sorts after its directory, so the loop reaches it.
  for (const auto& [path, parent] : tree) {
    const Path listing = folder_ / parent;
    if (!IsDirectoryId(parent) || !fs::exists(listing)) {
      continue;
    }
    std::istringstream entries(ReadChunk(listing, 0, fs::file_size(listing)));
    for (std::string id, name;
         std::getline(entries, id, '/') && std::getline(entries, name, '\0');) {
      if (!IsDirectoryId(id) && !fs::exists(LinkOf(id))) {
        id = ObjectId(directory_ / path / name);  // The file is gone; another may replace it.
      }
      if (IsDirectoryId(id) || fs::exists(LinkOf(id))) {
        tree[path / name] = id;
      }
    }
  }
  tree.erase("");
  return tree;
}

void SyncJournal::RemoveNewNames(const Tree& synced, const NameFilter& covers,
                                 Losses* losses) const {
  std::vector<Path> removed;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(directory_)) {
    const Path path = entry.path().lexically_relative(directory_);
    const std::string id = ObjectId(entry);
    if (id.empty() || (covers && !covers(*path.begin())) ||
        (synced.contains(path) && synced.at(path) == id)) {
      continue;
    }
    const bool keeps_data =
        IsDirectoryId(id) || std::ranges::count(synced, id, &Tree::value_type::second) > 0;
    (*losses)[path] = keeps_data ? 0 : FindDataEnd(entry, entry.file_size());
    removed.push_back(entry);
  }
  for (const Path& path : removed) {
    fs::remove_all(path);
  }
}

void SyncJournal::Restore(const Tree& synced, const Path& target, const Survivors& survivors,
                          Losses* losses) const {
  for (const auto& [name, id] : synced) {
    const Path path = target / name;
    if (IsDirectoryId(id)) {
      fs::create_directory(path, directory_);
      continue;
    }
    // A file has two durable names while only the target of its move is synced.
    if (target == directory_ && fs::hard_link_count(LinkOf(id)) == 1) {
      fs::create_hard_link(LinkOf(id), path);
    } else if (!fs::exists(path)) {
      fs::copy_file(LinkOf(id), path);
    }
    if (const std::uint64_t bytes = RestoreContent(folder_ / id, path, survivors); bytes > 0) {
      (*losses)[name] += bytes;
    }
  }
}

}  // namespace cairn::node
