#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "base/keys/authority.h"
#include "base/text/text.h"
#include "net/http/tls_impl.h"

namespace cairn::net::http {
namespace {

/// Runs each check, and returns "FILE: reason" or "" for each. The first check is for expiry.
std::array<std::string, 6> FindProblems(const TlsContext& context) {
  const std::int64_t now = std::time(nullptr);
  const auto not_before = [](const auto& each) {
    return ToUnixTime(::X509_get0_notBefore(each.get()));
  };
  const auto admits_clients = [&](const auto& each) {
    return not_before(each) <= now && now < NotAfter(each) &&
           (::X509_check_ca(each.get()) != 0 ||
            ::X509_check_purpose(each.get(), X509_PURPOSE_SSL_CLIENT, 0) == 1);
  };
  const auto problem = [&](bool is_present, const std::string& reason) {
    return is_present ? context.files.certificate + ": " + reason : "";
  };
  const auto& own = context.chain.front();
  const std::int64_t begin = not_before(std::ranges::max(context.chain, {}, not_before));
  const std::int64_t end = context.expiries.node.time;
  return {problem(end <= now, (end == NotAfter(own) ? "it" : "an authority in it") +
                                  (" has expired, at " + FormatUnixTime(end))),
          problem(now < begin,
                  "it is not valid before " + FormatUnixTime(begin) + "; check the clocks"),
          problem(::X509_check_purpose(own.get(), X509_PURPOSE_SSL_SERVER, 0) != 1,
                  "it is not for servers (serverAuth)"),
          problem(context.chain.size() == 1 && context.certificates.size() > 1 &&
                      !IsSelfSigned(own) && FindIssuer(context.bundle, own) == nullptr,
                  "none of its other certificates has signed the first one"),
          context.bundle.empty() || std::ranges::any_of(context.bundle, admits_clients)
              ? ""
              : context.files.client_ca + ": it has no authority that is valid now",
          context.skip_warning};
}

/// Returns whether a client that trusts the bundle accepts the chain.
bool IsTrustedBy(const X509List& chain, const X509List& bundle) {
  return std::ranges::any_of(chain,
                             [&](const auto& each) { return FindIssuer(bundle, each) != nullptr; });
}

/// Returns why clients that accept `old` would reject the certificate of `next`, or "".
std::string DescribeIncompatibility(const TlsContext& old, const TlsContext& next,
                                    const ReplacementOptions& options) {
  X509* const before = old.chain.front().get();
  X509* const after = next.chain.front().get();
  const auto covers = [](X509* certificate, const std::string& host) {
    return ::X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
           ::X509_check_host(certificate, host.data(), host.size(),
                             X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  };
  const std::vector<std::string> hosts =
      covers(before, options.host) ? std::vector{options.host} : keys::CertificateHosts(before);
  if (!hosts.empty() &&
      std::ranges::none_of(hosts, [&](const std::string& host) { return covers(after, host); })) {
    return "it is not valid for " + text::Quote(hosts.front()) +
           ", as the old one is; if that is intended, restart the node";
  }
  const auto lost = FindIssuer(old.chain, next.chain.back());
  if (lost != nullptr && !IsSelfSigned(lost) &&
      FindIssuer(next.bundle, next.chain.back()) == nullptr) {
    return "it lacks the intermediate certificate " + SubjectOf(lost) + "; append that";
  }
  // Clients probably trust the authorities of the old certificate. A new file path is deliberate.
  if (::X509_cmp(before, after) == 0 || old.files.certificate != next.files.certificate ||
      !IsTrustedBy(old.chain, old.bundle)) {
    return "";
  }
  if (!next.bundle.empty() && !IsTrustedBy(next.chain, next.bundle)) {
    return "no authority in " + next.files.client_ca +
           " has signed it, unlike the old one; append its intermediate certificates, or, if "
           "clients trust its authority, give it another path in http_cert and reload";
  }
  return options.automatic && !IsTrustedBy(next.chain, old.bundle)
             ? "it is of a new authority; run `cairn keys reload` once the clients trust that"
             : "";
}

}  // namespace

std::string FindProblemExceptExpiry(const TlsIdentity& identity) {
  const auto problems = FindProblems(*identity);
  const auto* const found =
      std::find_if(problems.begin() + 1, problems.end(),
                   [](const std::string& problem) { return !problem.empty(); });
  return found == problems.end() ? "" : *found;
}

Status CheckReplacement(const TlsIdentity& old, const TlsIdentity& next,
                        const ReplacementOptions& options) {
  const auto before = FindProblems(*old);
  const auto after = FindProblems(*next);
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (before.at(i).empty() && !after.at(i).empty()) {
      return Status::Usage("can't use " + after.at(i));
    }
  }
  for (const auto& each : old->bundle) {
    const auto is_same = [&](const auto& other) { return IsSameAuthority(other, each); };
    if (options.automatic && std::time(nullptr) < NotAfter(each) &&
        std::ranges::none_of(next->bundle, is_same)) {
      return UnusableFile(next->files.client_ca,
                          "it lacks the authority " + SubjectOf(each) +
                              "; run `cairn keys reload` to cut off its clients");
    }
  }
  // An expired certificate has no clients to lose.
  const std::string problem =
      before.front().empty() ? DescribeIncompatibility(*old, *next, options) : "";
  return problem.empty() ? Status::Ok() : UnusableFile(next->files.certificate, problem);
}

}  // namespace cairn::net::http
