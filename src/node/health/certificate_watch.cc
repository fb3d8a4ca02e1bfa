#include "node/health/certificate_watch.h"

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
std::string StampOfTlsFiles(const keys::TlsFiles& files) {
  std::string stamp;
  for (const std::string* path : {&files.certificate, &files.key, &files.client_ca}) {
    struct stat file = {};
    (void)::stat(path->c_str(), &file);
    stamp += fmt::format("{} {} {}.{};", file.st_ino, file.st_size, file.st_ctim.tv_sec,
                         file.st_ctim.tv_nsec);
  }
  return stamp;
}

Result<TlsIdentity> LoadSuccessor(const keys::TlsFiles& files, const TlsIdentity& old,
                                  const net::http::Replacement& how) {
  Result<TlsIdentity> loaded = net::http::LoadTlsIdentity(files);
  const Status fits = loaded.ok() && old != nullptr
                          ? net::http::CheckReplacement(old, loaded.value(), how)
                          : Status::Ok();
  return fits.ok() ? loaded : Result<TlsIdentity>(fits);
}

/// The note changes once a day, so the log repeats it daily.
void NoteExpiry(const net::http::Expiry& expiry, const std::string& advice,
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
  notes->push_back(fmt::format("{} {} at {}: {}", expiry.what, when,
                               net::http::MomentText(expiry.time), advice));
}

}  // namespace

CertificateWatch::CertificateWatch(const config::NodeAddress& node)
    : host_(node.host),
      files_(node.http_port != 0 || node.etcd_port != 0 ? node.tls : keys::TlsFiles()) {
  if (has_tls()) {
    problem_ = Reload(files_).message();
  }
}

TlsIdentity CertificateWatch::identity() const {
  const std::lock_guard lock(mutex_);
  return identity_;
}

Status CertificateWatch::Reload(const keys::TlsFiles& files) {
  std::string stamp = StampOfTlsFiles(files);
  const Result<TlsIdentity> loaded = LoadSuccessor(files, identity(), {.host = host_});
  CAIRN_RETURN_IF_ERROR(loaded.status());
  files_ = files;
  poll_is_stale_ = true;
  Apply({std::move(stamp), loaded.value()});
  return Status::Ok();
}

void CertificateWatch::Apply(Finding finding) {
  seen_ = std::move(finding.stamp);
  if (finding.identity != nullptr) {
    used_ = seen_;
    const std::lock_guard lock(mutex_);
    identity_ = std::move(finding.identity);
  }
  if (seen_ == used_ || !finding.problem.empty()) {
    problem_ = std::move(finding.problem);
  }
}

void CertificateWatch::StartPoll() {
  // Rejected files are loaded again in each poll, because a certificate may become valid later.
  const auto poll = [files = files_, old = identity(), host = host_, used = used_, seen = seen_] {
    std::string stamp = StampOfTlsFiles(files);
    if (stamp == used || stamp != seen) {
      return Finding{std::move(stamp)};
    }
    const Result<TlsIdentity> loaded = LoadSuccessor(files, old, {.host = host, .automatic = true});
    if (stamp = StampOfTlsFiles(files); stamp != seen) {
      return Finding{std::move(stamp)};
    }
    return loaded.ok() ? Finding{seen, loaded.value()}
                       : Finding{seen, nullptr, loaded.status().message()};
  };
  poll_is_stale_ = false;
  try {
    poller_.Post([this, poll] { finding_ = poll(); });
  } catch (const std::system_error& error) {
    spdlog::debug("can't start a thread to poll the certificate: {}", error.what());
  }
}

void CertificateWatch::Poll(Metrics* metrics) {
  if (!has_tls()) {
    return;
  }
  if (!poller_.IsBusy()) {
    if (auto finding = std::exchange(finding_, std::nullopt); finding && !poll_is_stale_) {
      if (finding->identity != nullptr) {
        spdlog::info("loaded the changed TLS files; the certificate {} is valid until {}",
                     files_.certificate,
                     net::http::MomentText(net::http::FactsOf(finding->identity).node.time));
      }
      Apply(*std::move(finding));
    }
    StartPoll();
  }
  std::vector<std::string> notes = Notes();
  for (const std::string& note : notes) {
    if (std::ranges::count(logged_, note) == 0) {
      spdlog::warn(note);
    }
  }
  logged_ = std::move(notes);
  metrics->Set(Figure::kCertificateRejected, problem_.empty() ? 0 : 1);
  if (const TlsIdentity current = identity()) {
    const net::http::TlsFacts& facts = net::http::FactsOf(current);
    metrics->Set(Figure::kCertificateExpiry, static_cast<double>(facts.node.time));
    metrics->Set(Figure::kAuthorityExpiry, static_cast<double>(facts.authority.time));
  }
}

std::vector<std::string> CertificateWatch::Notes() const {
  std::vector<std::string> notes;
  const TlsIdentity current = identity();
  if (!problem_.empty()) {
    notes.push_back(current == nullptr
                        ? "its TLS ports are down: " + problem_ +
                              ". The node loads the files by itself once they are correct"
                        : "keeps its old TLS settings: " + problem_);
  }
  if (current != nullptr) {
    const net::http::TlsFacts& facts = net::http::FactsOf(current);
    NoteExpiry(facts.node, "renew it; the node loads the new file by itself", &notes);
    NoteExpiry(facts.authority, "replace it, or delete it from the file if no client needs it",
               &notes);
    if (const std::string flaw = net::http::FlawBesidesExpiry(current); !flaw.empty()) {
      notes.push_back("TLS clients may fail because of " + flaw);
    }
  }
  return notes;
}

}  // namespace cairn::node
