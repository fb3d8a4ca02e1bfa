#include "node/health/certificate_monitor.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"

namespace cairn::node {
namespace {

using net::http::TlsIdentity;

constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::int64_t kExpiryWarningDays = 30;

/// Returns a string that changes when a file is written or replaced, or its permissions change.
std::string TlsFilesStamp(const keys::TlsFiles& files) {
  std::string stamp;
  for (const std::string* path : {&files.certificate, &files.key, &files.client_ca}) {
    struct stat file = {};
    (void)::stat(path->c_str(), &file);
    stamp += fmt::format("{} {} {}.{};", file.st_ino, file.st_size, file.st_ctim.tv_sec,
                         file.st_ctim.tv_nsec);
  }
  return stamp;
}

Result<TlsIdentity> LoadReplacementIdentity(const keys::TlsFiles& files, const TlsIdentity& old,
                                            const net::http::ReplacementOptions& how) {
  Result<TlsIdentity> loaded = net::http::LoadTlsIdentity(files);
  const Status compatible = loaded.ok() && old != nullptr
                                ? net::http::CheckReplacement(old, loaded.value(), how)
                                : Status::Ok();
  return compatible.ok() ? loaded : Result<TlsIdentity>(compatible);
}

/// The note changes once a day, so the log repeats it daily.
void AddExpiryNote(const net::http::Expiry& expiry, const std::string& advice,
                   std::vector<std::string>* notes) {
  const std::int64_t left = expiry.time - static_cast<std::int64_t>(system::WallNow() / kSecond);
  const std::int64_t days = left / kSecondsPerDay;
  if (expiry.time == 0 || days >= kExpiryWarningDays) {
    return;
  }
  const std::string when = left <= 0   ? "expired"
                           : days == 0 ? "expires within a day,"
                           : days == 1 ? "expires in 1 day,"
                                       : fmt::format("expires in {} days,", days);
  notes->push_back(fmt::format("{} {} at {}: {}", expiry.description, when,
                               net::http::FormatUnixTime(expiry.time), advice));
}

}  // namespace

CertificateMonitor::CertificateMonitor(const config::NodeAddress& node)
    : host_(node.host),
      files_(node.http_port != 0 || node.etcd_port != 0 ? node.tls : keys::TlsFiles()) {
  if (has_tls()) {
    problem_ = Reload(files_).message();
  }
}

TlsIdentity CertificateMonitor::identity() const {
  const std::lock_guard lock(mutex_);
  return identity_;
}

Status CertificateMonitor::Reload(const keys::TlsFiles& files) {
  std::string stamp = TlsFilesStamp(files);
  const Result<TlsIdentity> loaded = LoadReplacementIdentity(files, identity(), {.host = host_});
  CAIRN_RETURN_IF_ERROR(loaded.status());
  files_ = files;
  poll_is_stale_ = true;
  Apply({std::move(stamp), loaded.value()});
  return Status::Ok();
}

void CertificateMonitor::Apply(PollResult result) {
  seen_stamp_ = std::move(result.stamp);
  if (result.identity != nullptr) {
    used_stamp_ = seen_stamp_;
    const std::lock_guard lock(mutex_);
    identity_ = std::move(result.identity);
  }
  if (seen_stamp_ == used_stamp_ || !result.problem.empty()) {
    problem_ = std::move(result.problem);
  }
}

void CertificateMonitor::StartPoll() {
  // Rejected files are loaded again in each poll, because a certificate may become valid later.
  const auto poll = [files = files_, old = identity(), host = host_, used = used_stamp_,
                     seen = seen_stamp_] {
    std::string stamp = TlsFilesStamp(files);
    if (stamp == used || stamp != seen) {
      return PollResult{std::move(stamp)};
    }
    const Result<TlsIdentity> loaded =
        LoadReplacementIdentity(files, old, {.host = host, .automatic = true});
    if (stamp = TlsFilesStamp(files); stamp != seen) {
      return PollResult{std::move(stamp)};
    }
    return loaded.ok() ? PollResult{seen, loaded.value()}
                       : PollResult{seen, nullptr, loaded.status().message()};
  };
  poll_is_stale_ = false;
  try {
    poller_.Post([this, poll] { poll_result_ = poll(); });
  } catch (const std::system_error& error) {
    spdlog::debug("can't start a thread to poll the certificate: {}", error.what());
  }
}

void CertificateMonitor::Poll(Metrics* metrics) {
  if (!has_tls()) {
    return;
  }
  if (!poller_.IsBusy()) {
    if (auto result = std::exchange(poll_result_, std::nullopt); result && !poll_is_stale_) {
      if (result->identity != nullptr) {
        spdlog::info("loaded the changed TLS files; the certificate {} is valid until {}",
                     files_.certificate,
                     net::http::FormatUnixTime(net::http::GetExpiries(result->identity).node.time));
      }
      Apply(*std::move(result));
    }
    StartPoll();
  }
  std::vector<std::string> notes = Notes();
  for (const std::string& note : notes) {
    if (std::ranges::count(logged_notes_, note) == 0) {
      spdlog::warn(note);
    }
  }
  logged_notes_ = std::move(notes);
  metrics->Set(Metric::kCertificateRejected, problem_.empty() ? 0 : 1);
  if (const TlsIdentity current = identity()) {
    const net::http::CertificateExpiries& expiries = net::http::GetExpiries(current);
    metrics->Set(Metric::kCertificateExpiry, static_cast<double>(expiries.node.time));
    metrics->Set(Metric::kAuthorityExpiry, static_cast<double>(expiries.authority.time));
  }
}

std::vector<std::string> CertificateMonitor::Notes() const {
  std::vector<std::string> notes;
  const TlsIdentity current = identity();
  if (!problem_.empty()) {
    notes.push_back(current == nullptr
                        ? "its TLS ports are down: " + problem_ +
                              ". The node loads the files by itself once they are correct"
                        : "keeps its old TLS settings: " + problem_);
  }
  if (current != nullptr) {
    const net::http::CertificateExpiries& expiries = net::http::GetExpiries(current);
    AddExpiryNote(expiries.node, "renew it; the node loads the new file by itself", &notes);
    AddExpiryNote(expiries.authority,
                  "replace it, or delete it from the file if no client needs it", &notes);
    if (const std::string flaw = net::http::FindProblemExceptExpiry(current); !flaw.empty()) {
      notes.push_back("TLS clients may fail because of " + flaw);
    }
  }
  return notes;
}

}  // namespace cairn::node
