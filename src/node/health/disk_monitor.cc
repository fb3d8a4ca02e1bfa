#include "node/health/disk_monitor.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/common/limits.h"
#include "base/system/clock.h"
#include "storage/files/pacing.h"

namespace cairn::node {
namespace {

constexpr Micros kLatencyCheckInterval = 5 * kSecond;
constexpr Micros kDiskWarningInterval = 60 * kSecond;
constexpr Micros kSlowSyncMedian = 100'000;
constexpr Micros kSlowSyncMax = kSecond;
/// With less free space, background work runs unpaced, to free space as fast as it can.
constexpr std::uint64_t kFreeBytesForPacing = 4 * kDiskReserveBytes;

/// Returns a name such as "vda1", or "8:1" if the kernel has no name for the device.
std::string DeviceName(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    return "unknown";
  }
  const std::string numbers = fmt::format("{}:{}", major(status.st_dev), minor(status.st_dev));
  std::error_code error;
  const auto link = std::filesystem::read_symlink("/sys/dev/block/" + numbers, error);
  return error ? numbers : link.filename().string();
}

replica::DiskSpace ClassifyFreeSpace(std::uint64_t free, std::uint64_t extra_reserve,
                                     replica::DiskSpace before) {
  using DiskSpace = replica::DiskSpace;
  if (free >=
      extra_reserve + (before == DiskSpace::kAvailable ? kDiskReserveBytes : kDiskRoomBytes)) {
    return DiskSpace::kAvailable;
  }
  // The same ratio as between kDiskRoomBytes and kDiskReserveBytes.
  const std::uint64_t floor =
      before == DiskSpace::kExhausted ? kDiskFloorBytes / 4 * 5 : kDiskFloorBytes;
  return free >= floor ? DiskSpace::kReserveOnly : DiskSpace::kExhausted;
}

double ToMilliseconds(Micros duration) { return static_cast<double>(duration) / 1000; }

}  // namespace

DiskMonitor::DiskMonitor(std::string directory)
    : directory_(std::move(directory)), device_(DeviceName(directory_)) {}

void DiskMonitor::RecordInflow(std::size_t bytes) const {
  if (may_pace_) {
    storage::RecordCommittedBytes(bytes, system::MonotonicNow());
  }
}

std::optional<std::string> DiskMonitor::CheckLatency(Micros now) {
  if (syncs_.empty() || now - latency_checked_at_ < kLatencyCheckInterval) {
    return std::nullopt;
  }
  latency_checked_at_ = now;
  std::vector<Micros> syncs = std::exchange(syncs_, {});
  const auto middle = syncs.begin() + static_cast<std::ptrdiff_t>(syncs.size() / 2);
  std::nth_element(syncs.begin(), middle, syncs.end());
  const Micros median = *middle;
  const Micros worst = *std::max_element(syncs.begin(), syncs.end());
  const bool slow = median >= kSlowSyncMedian || worst >= kSlowSyncMax;
  if (!slow || (warned_at_ != 0 && now - warned_at_ < kDiskWarningInterval)) {
    return std::nullopt;
  }
  warned_at_ = now;
  return fmt::format(
      "the disk of {} (device {}) is slow: of the last {} syncs the median took {:.1f} ms and the "
      "worst {:.1f} ms; every write waits for it",
      directory_, device_, syncs.size(), ToMilliseconds(median), ToMilliseconds(worst));
}

replica::DiskSpace DiskMonitor::CheckFreeSpace(Micros now, std::uint64_t extra_reserve) {
  if (space_checked_at_ != 0 && now - space_checked_at_ < kSecond) {
    return space_;
  }
  space_checked_at_ = now;
  struct statvfs disk{};
  if (::statvfs(directory_.c_str(), &disk) != 0) {
    return space_;
  }
  free_bytes_ = static_cast<std::uint64_t>(disk.f_bavail) * disk.f_frsize;
  space_ = ClassifyFreeSpace(free_bytes_, extra_reserve, space_);
  may_pace_ = free_bytes_ >= extra_reserve + kFreeBytesForPacing;
  return space_;
}

}  // namespace cairn::node
