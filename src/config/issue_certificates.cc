#include "config/issue_certificates.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/authority.h"
#include "base/keys/key.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "config/cluster_editor.h"
#include "config/file_edit.h"
#include "config/host.h"
#include "config/init_keys.h"
#include "config/members_file.h"
#include "config/table_reader.h"

namespace cairn::config {
namespace {

constexpr std::int64_t kSecondsPerDay = 86'400;
// Certificates are backdated so that machines with slow clocks accept them.
constexpr std::int64_t kBackdatedSeconds = 3600;

bool PathExists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

Result<Hash> PinOf(const Result<std::string>& pem) {
  const auto identities = pem.ok() ? keys::ReadIdentities(pem.value()) : pem.status();
  return identities.ok() ? Result<Hash>(identities->front().key_hash) : identities.status();
}

Status CheckCertificateOptions(const CertificateOptions& options) {
  for (const std::string& name : options.clients) {
    if (const Status status = keys::CheckNewName(name); !status.ok()) {
      return Status::Usage(Quoted(name) + " can't be a client: " + status.message());
    }
    if (name == "ca" || IsNodeName(name)) {
      return Status::Usage(Quoted(name) +
                           " can't be a client: the authority and the nodes get their "
                           "certificates without being named; leave it out, or use another name");
    }
  }
  for (const std::string& host : options.hosts) {
    if (!IsValidHost(host) || !SuggestBareHost(host).empty()) {
      return Status::Usage(Quoted(host) +
                           " is no host; give a name or an IP address, without a port");
    }
  }
  return options.days >= 1 && options.days <= kAuthorityDays
             ? Status::Ok()
             : Status::Usage("a certificate lasts 1 to " + std::to_string(kAuthorityDays) +
                             " days");
}

/// Plans all files in memory, and writes them only if there is no conflict.
class CertificateIssuer {
 public:
  CertificateIssuer(Cluster cluster, ClusterEditor editor, const CertificateOptions& options)
      : cluster_(std::move(cluster)),
        editor_(std::move(editor)),
        options_(options),
        folder_(std::filesystem::path(cluster_.path).parent_path() / "certs"),
        now_(static_cast<std::int64_t>(system::WallNow() / kSecond)) {}

  Result<IssueResult> Run() {
    for (const auto step : {&CertificateIssuer::PlanAuthority, &CertificateIssuer::PlanNodes,
                            &CertificateIssuer::PlanClients, &CertificateIssuer::Write}) {
      CAIRN_RETURN_IF_ERROR((this->*step)());
    }
    return result_;
  }

  Result<keys::CertifiedKey> IssueForUser(const std::string& name) {
    if (cluster_.nodes.front().tls.client_ca.empty()) {
      return Status::Usage("the cluster has no authority; run `cairn keys certs` first");
    }
    CAIRN_RETURN_IF_ERROR(PlanAuthority());
    return authority_->Issue({name, {}, NewValidity()});
  }

 private:
  [[nodiscard]] keys::Validity NewValidity() const {
    return {now_ - kBackdatedSeconds,
            std::min(now_ + options_.days * kSecondsPerDay - kBackdatedSeconds,
                     authority_->validity().not_after)};
  }
  [[nodiscard]] std::string PathOf(const std::string& file) const { return folder_ + "/" + file; }
  [[nodiscard]] bool RefersTo(const std::string& path, const std::string& file) const {
    return std::filesystem::path(path).lexically_normal() == PathOf(file);
  }

  Status PlanAuthority() {
    const std::string& certificate = result_.authority = PathOf("ca.pem");
    const std::string& key = result_.authority_key = PathOf("ca.key");
    const std::string& configured_ca = cluster_.nodes.front().tls.client_ca;
    if (!configured_ca.empty() && !RefersTo(configured_ca, "ca.pem")) {
      return Status::Usage("the cluster has another authority, " + configured_ca +
                           "; get certificates from that one, or take http_client_ca out of " +
                           cluster_.path + " to make a new one");
    }
    keys::CertifiedKey pem;
    if (configured_ca.empty() && !PathExists(certificate) && !PathExists(key)) {
      pem = keys::Authority::Create(
          "cairn authority " + text::ClientText(system::RandomBits()),
          {now_ - kBackdatedSeconds, now_ + kAuthorityDays * kSecondsPerDay});
      created_ = {{key, pem.key}, {certificate, pem.certificate}};
      result_.is_new_authority = true;
    }
    for (const auto& [path, text] :
         {std::pair(certificate, &pem.certificate), std::pair(key, &pem.key)}) {
      const Result<std::string> read = text->empty() ? ReadTextFile(path) : *text;
      if (!read.ok()) {
        return Status::Usage(read.status().message() +
                             "; run this where both files of the authority are. " +
                             NewAuthorityAdvice());
      }
      *text = read.value();
    }
    const Result<keys::Authority> authority = keys::Authority::Open(pem);
    if (!authority.ok() || authority->validity().not_after <= now_) {
      return Status::Usage("can't sign with " + certificate + " and " + key + ": " +
                           (authority.ok() ? "it has expired" : authority.status().message()) +
                           ". " + NewAuthorityAdvice());
    }
    authority_ = authority.value();
    return configured_ca.empty() ? editor_.SetInCluster("http_client_ca", "certs/ca.pem")
                                 : Status::Ok();
  }

  [[nodiscard]] std::string NewAuthorityAdvice() const {
    return "For a new authority, move " + folder_ +
           " away and take http_client_ca out of the cluster file";
  }

  /// Returns the subject of NAME.pem if this authority issued it for that name.
  [[nodiscard]] std::optional<keys::Subject> ReadIssued(const std::string& name) const {
    const Result<std::string> text = ReadTextFile(PathOf(name + ".pem"));
    const std::optional<keys::Subject> subject =
        text.ok() ? authority_->Verify(text.value()) : std::nullopt;
    return subject && subject->name == name ? subject : std::nullopt;
  }

  Result<IssuedCertificate> PlanCertificate(const std::string& name, std::set<std::string> hosts) {
    IssuedCertificate planned{.certificate = PathOf(name + ".pem"), .key = PathOf(name + ".key")};
    const std::optional<keys::Subject> old = ReadIssued(name);
    for (const std::string& path : {planned.certificate, planned.key}) {
      if (!old && PathExists(path)) {
        return Status::Usage(path + " is in the way: it is not part of a certificate that " +
                             result_.authority + " has signed for " + name + "; move it away");
      }
    }
    if (old) {
      hosts.insert(old->hosts.begin(), old->hosts.end());
      const keys::Validity validity = old->validity;
      const bool has_time =
          validity.not_before <= now_ &&
          3 * (validity.not_after - now_) > validity.not_after - validity.not_before;
      if (!options_.renew && has_time && hosts.size() == old->hosts.size()) {
        planned.expires_at = validity.not_after;
        return planned;
      }
    }
    const keys::Subject subject{name, {hosts.begin(), hosts.end()}, NewValidity()};
    planned.expires_at = subject.validity.not_after;
    if (old) {
      const Result<std::string> text = ReadTextFile(planned.certificate);
      CAIRN_RETURN_IF_ERROR(text.status());
      renewed_.emplace_back(planned.certificate, authority_->Renew(text.value(), subject));
    } else {
      const keys::CertifiedKey issued = authority_->Issue(subject);
      created_.emplace_back(planned.key, issued.key);
      created_.emplace_back(planned.certificate, issued.certificate);
    }
    planned.state = old ? IssuedCertificate::State::kRenewed : IssuedCertificate::State::kNew;
    return planned;
  }

  Status PlanNodes() {
    for (const NodeAddress& node : cluster_.nodes) {
      const std::string name = "node" + std::to_string(node.id);
      if (!node.tls.enabled()) {
        CAIRN_RETURN_IF_ERROR(editor_.SetInNode(node.id, "http_cert", "certs/" + name + ".pem"));
        CAIRN_RETURN_IF_ERROR(editor_.SetInNode(node.id, "http_key", "certs/" + name + ".key"));
      } else if (!RefersTo(node.tls.certificate, name + ".pem")) {
        result_.nodes[node.id] = {node.tls.certificate, node.tls.key,
                                  IssuedCertificate::State::kExternal};
        continue;
      }
      std::set<std::string> hosts = {keys::NormalizeCertificateHost(node.host), "localhost",
                                     "127.0.0.1", "::1"};
      for (const std::string& host : options_.hosts) {
        hosts.insert(keys::NormalizeCertificateHost(host));
      }
      const Result<IssuedCertificate> planned = PlanCertificate(name, std::move(hosts));
      CAIRN_RETURN_IF_ERROR(planned.status());
      result_.nodes[node.id] = planned.value();
    }
    return Status::Ok();
  }

  [[nodiscard]] const Client* FindClient(const std::string& name) const {
    const auto client = std::ranges::find(cluster_.clients, name,
                                          [](const Client& each) { return each.caller.name; });
    return client == cluster_.clients.end() ? nullptr : &*client;
  }

  /// Returns true if the file trusts this authority, but refuses the certificate that it has issued
  /// for the name. That may be on purpose, so the certificate is neither renewed nor pinned again.
  [[nodiscard]] bool IsWithdrawn(const std::string& name) const {
    if (cluster_.nodes.front().tls.client_ca.empty() || !ReadIssued(name)) {
      return false;
    }
    const Client* const client = FindClient(name);
    if (client == nullptr || !client->caller.certificates) {
      return client == nullptr;
    }
    const Result<Hash> pin = PinOf(ReadTextFile(PathOf(name + ".pem")));
    return !pin.ok() || std::ranges::count(*client->caller.certificates, pin.value()) == 0;
  }

  Status PlanClients() {
    std::set<std::string> names(options_.clients.begin(), options_.clients.end());
    for (const std::string& name : names) {
      if (const Client* const client = FindClient(name)) {
        CAIRN_RETURN_IF_ERROR(
            CheckSameRights(cluster_, client->caller, options_.role, PrefixLines(options_.access)));
      }
      if (IsWithdrawn(name)) {
        return Status::Usage("the cluster file refuses " + PathOf(name + ".pem") +
                             "; move that file and its key away, and run this again");
      }
    }
    for (const Client& client : cluster_.clients) {
      const std::string& name = client.caller.name;
      if (IsNodeName(name) || !keys::CheckName(name).ok() || !ReadIssued(name)) {
        continue;
      }
      if (IsWithdrawn(name)) {
        result_.clients[name] = {PathOf(name + ".pem"), PathOf(name + ".key"),
                                 IssuedCertificate::State::kWithdrawn};
      } else {
        names.insert(name);
      }
    }
    for (const std::string& name : names) {
      const Result<IssuedCertificate> planned = PlanCertificate(name, {});
      CAIRN_RETURN_IF_ERROR(planned.status());
      result_.clients[name] = planned.value();
      CAIRN_RETURN_IF_ERROR(PlanClientTable(name, planned.value()));
    }
    return Status::Ok();
  }

  /// Adds the client's table if it has none, and pins a new key.
  Status PlanClientTable(const std::string& name, const IssuedCertificate& planned) {
    const bool is_new = planned.state == IssuedCertificate::State::kNew;
    const Result<Hash> pin =
        PinOf(is_new ? created_.back().second : ReadTextFile(planned.certificate));
    CAIRN_RETURN_IF_ERROR(pin.status());
    std::vector<Hash> pins = {pin.value()};
    const Client* const client = FindClient(name);
    if (client == nullptr) {
      editor_.Append("\n" +
                     FormatNewClient(name, options_.role, PrefixLines(options_.access), pins));
      return Status::Ok();
    }
    const std::optional<std::vector<Hash>>& old = client->caller.certificates;
    // While the authority is being replaced, clients still use the certificates of the old one.
    if (!is_new || (result_.is_new_authority && cluster_.nodes.front().tls.enabled() && !old)) {
      return Status::Ok();
    }
    if (result_.is_new_authority && old) {
      pins.insert(pins.end(), old->begin(), old->end());
    }
    return editor_.SetListInClient(name, "certificate_sha256", PinsToHex(pins));
  }

  Status Write() {
    // The folder is world-readable because a node's service user must read the certificates.
    const bool is_new_folder = ::mkdir(folder_.c_str(), 0755) == 0;
    if (is_new_folder) {
      (void)::chmod(folder_.c_str(), 0755);
      system::SyncParentDirectory(folder_);
    }
    Status status;
    std::vector<std::string> written;
    for (const auto& [path, text] : created_) {
      status = CreateTextFile(path, text, path.ends_with(".key") ? 0600 : 0644);
      if (!status.ok()) {
        break;
      }
      written.push_back(path);
    }
    for (const auto& [path, text] : renewed_) {
      status = status.ok() ? ReplaceTextFile(path, text) : status;
    }
    result_.edited_file = editor_.has_changes();
    status = status.ok() ? editor_.Save() : status;
    if (!status.ok()) {
      for (const std::string& path : written) {
        ::unlink(path.c_str());
      }
      if (is_new_folder) {
        ::rmdir(folder_.c_str());
      }
    }
    return status;
  }

  const Cluster cluster_;
  ClusterEditor editor_;
  const CertificateOptions& options_;
  const std::string folder_;
  const std::int64_t now_;
  std::optional<keys::Authority> authority_;
  IssueResult result_;
  std::vector<std::pair<std::string, std::string>> created_;  // Path and content.
  std::vector<std::pair<std::string, std::string>> renewed_;
};

}  // namespace

Result<keys::CertifiedKey> IssueUserCertificate(const Cluster& cluster, const std::string& name) {
  const CertificateOptions options{.clients = {name}};
  CAIRN_RETURN_IF_ERROR(CheckCertificateOptions(options));
  return CertificateIssuer(cluster, {}, options).IssueForUser(name);
}

Result<IssueResult> IssueCertificates(const std::string& cluster_file,
                                      const CertificateOptions& options) {
  CAIRN_RETURN_IF_ERROR(CheckCertificateOptions(options));
  const system::FileDescriptor lock = LockClusterFile(cluster_file);
  Result<Cluster> cluster = LoadClusterWithKeys(cluster_file);
  ClusterEditor editor;
  const Status opened = cluster.ok() ? editor.Open(cluster->path) : cluster.status();
  return opened.ok()
             ? CertificateIssuer(std::move(cluster).value(), std::move(editor), options).Run()
             : opened;
}

}  // namespace cairn::config
