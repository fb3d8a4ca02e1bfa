#include "config/running_dev.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/system/home.h"
#include "base/system/ownership.h"

namespace cairn::config {
namespace {

namespace fs = std::filesystem;

// The lock file has one of these lines, and then the working directory.
constexpr std::string_view kLocalDevLine = "local\n";
constexpr std::string_view kSharedDevLine = "shared\n";
constexpr std::size_t kMaxDevLockBytes = 8192;

std::string DevLockPath(const std::string& folder) { return folder + "/dev.lock"; }

struct flock WholeFileLock(int type) {
  struct flock lock{};
  lock.l_type = static_cast<decltype(lock.l_type)>(type);
  lock.l_whence = SEEK_SET;
  return lock;
}

std::optional<RunningDev> FindDevIn(const std::string& folder) {
  const system::FileDescriptor file(
      ::open(DevLockPath(folder).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.valid()) {
    return std::nullopt;
  }
  struct flock lock = WholeFileLock(F_RDLCK);
  const bool is_held = ::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  const Result<std::string> text =
      is_held ? system::ReadAll(file.get(), kMaxDevLockBytes) : Status::NotFound("it has ended");
  if (!text.ok()) {
    return std::nullopt;
  }
  return RunningDev{.folder = folder,
                    .started_in = text->substr(text->find('\n') + 1),
                    .is_local = !text->starts_with(kSharedDevLine)};
}

/// Returns each link and its target folder.
std::vector<std::pair<fs::path, std::string>> ListDevLinks() {
  std::vector<std::pair<fs::path, std::string>> links;
  std::error_code error;
  for (fs::directory_iterator link(system::StateDirectory("dev"), error), end;
       !error && link != end; link.increment(error)) {
    std::error_code no_link;
    if (const fs::path folder = fs::read_symlink(link->path(), no_link); !no_link) {
      links.emplace_back(link->path(), folder.string());
    }
  }
  return links;
}

/// Returns the new link, or an empty string on failure. Names are never reused, so removing the
/// stale link of a killed process can't remove the link of its successor.
std::string CreateDevLink(const std::string& folder) {
  const std::string directory = system::StateDirectory("dev");
  if (directory.empty()) {
    return "";
  }
  std::error_code error;
  for (const auto& [link, other] : ListDevLinks()) {
    if (other == folder || !FindDevIn(other)) {
      fs::remove(link, error);
    }
  }
  const std::string link = directory + "/" + std::to_string(system::RandomBits());
  (void)system::CreateDirectoriesForOwner(directory);
  fs::create_directory_symlink(folder, link, error);
  return error ? "" : link;
}

/// Binds or connects a new socket to the abstract address that claims a port. Each claim has a
/// second address that includes the user id. Returns an invalid descriptor, with errno, on failure.
system::FileDescriptor AttachToClaim(int (*attach)(int, const sockaddr*, socklen_t),
                                     std::uint16_t port, bool with_user) {
  const std::string name =
      "cairn-dev/" + std::to_string(port) + (with_user ? "/" + std::to_string(::geteuid()) : "");
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  system::FileDescriptor claim(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool works =
      attach(claim.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  return works ? std::move(claim) : system::FileDescriptor();
}

}  // namespace

bool IsPortClaimedByOtherUser(std::uint16_t port, const std::string& folder) {
  return AttachToClaim(::connect, port, false).valid() &&
         !AttachToClaim(::connect, port, true).valid() && !FindDevIn(folder);
}

std::vector<RunningDev> FindRunningDevs(const std::string& directory) {
  std::vector<std::string> folders;
  for (const auto& [link, folder] : ListDevLinks()) {
    folders.push_back(folder);
  }
  std::ranges::sort(folders);
  if (const std::string here = (fs::path(directory) / kDevFolder).string();
      !system::IsUntrustedPath(here)) {
    folders.push_back(here);
  }
  std::vector<RunningDev> running;
  for (const std::string& folder : folders) {
    const bool is_known = std::ranges::any_of(running, [&folder](const RunningDev& dev) {
      std::error_code error;
      return fs::equivalent(dev.folder, folder, error);
    });
    if (std::optional<RunningDev> dev = is_known ? std::nullopt : FindDevIn(folder)) {
      running.push_back(*std::move(dev));
    }
  }
  return running;
}

Result<std::unique_ptr<DevRegistration>> DevRegistration::Claim(const RunningDev& dev) {
  const std::string path = DevLockPath(dev.folder);
  const auto failure = [&path](int error) {
    return Status::Other("can't write " + path + ": " + std::strerror(error) +
                         "; name a folder that you may write");
  };
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
  if (file < 0) {
    return failure(errno);
  }
  std::unique_ptr<DevRegistration> registration(new DevRegistration(file));
  struct flock lock = WholeFileLock(F_WRLCK);
  if (::fcntl(file, F_OFD_SETLK, &lock) != 0) {
    return errno == EAGAIN || errno == EACCES
               ? Status::Usage("`cairn dev` already runs in " + dev.folder +
                               "; stop it with `cairn dev stop --config " + dev.file() +
                               "`, or name another folder")
               : failure(errno);
  }
  // A power loss can leave the file empty, or fill it with zeros.
  if (const Result<std::string> old = system::ReadAll(file, kMaxDevLockBytes);
      old.ok() && old->find_first_not_of('\0') != std::string::npos &&
      !old->starts_with(kLocalDevLine) && !old->starts_with(kSharedDevLine)) {
    return Status::Usage(path + " is not a file of `cairn dev`; name another folder, or remove it");
  }
  const std::string text =
      std::string(dev.is_local ? kLocalDevLine : kSharedDevLine) + dev.started_in;
  if (::ftruncate(file, 0) != 0 || system::WriteAt(file, text, 0) != 0) {
    return failure(errno);
  }
  registration->link_ = CreateDevLink(dev.folder);
  return registration;
}

DevRegistration::~DevRegistration() {
  Withdraw();
  ::close(lock_fd_);
}

bool DevRegistration::ClaimPorts(const std::vector<std::uint16_t>& ports) {
  const std::size_t before = claims_.size();
  for (const std::uint16_t port : ports) {
    system::FileDescriptor claim = AttachToClaim(::bind, port, false);
    if (!claim.valid() && errno == EADDRINUSE) {
      claims_.resize(before);
      return false;
    }
    claims_.push_back(AttachToClaim(::bind, port, true));
    claims_.push_back(std::move(claim));
  }
  return true;
}

void DevRegistration::Withdraw() {
  const std::lock_guard once(withdraw_mutex_);
  ReleasePorts();
  if (!link_.empty()) {
    ::unlink(link_.c_str());
  }
  struct flock lock = WholeFileLock(F_UNLCK);
  (void)::fcntl(lock_fd_, F_OFD_SETLK, &lock);
}

bool DevRegistration::IsDeleted() const {
  struct stat info{};
  return ::fstat(lock_fd_, &info) == 0 && info.st_nlink == 0;
}

}  // namespace cairn::config
