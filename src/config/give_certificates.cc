#include "config/give_certificates.h"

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
#include "base/keys/node_name.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "config/cluster.h"
#include "config/cluster_editor.h"
#include "config/file_edit.h"
#include "config/give_keys.h"
#include "config/host.h"
#include "config/members_file.h"
#include "config/table_reader.h"

namespace cairn::config {
namespace {

constexpr std::int64_t kSecondsADay = 86'400;
// Certificates are backdated so that machines with slow clocks accept them.
constexpr std::int64_t kBackdatedSeconds = 3600;

bool IsThere(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

Status CheckOrder(const CertificateOrder& order) {
  for (const std::string& name : order.clients) {
    if (const Status status = keys::CheckNewName(name); !status.ok()) {
      return Status::Usage(Quoted(name) + " can't be a client: " + status.message());
    }
    if (name == "ca" || keys::IsNameOfANode(name)) {
      return Status::Usage(Quoted(name) +
                           " can't be a client: the authority and the nodes get their "
                           "certificates without being named; leave it out, or use another name");
    }
  }
  for (const std::string& host : order.hosts) {
    if (!IsHostName(host) || !PlainHost(host).empty()) {
      return Status::Usage(Quoted(host) +
                           " is no host; give a name or an IP address, without a port");
    }
  }
  return order.days >= 1 && order.days <= kAuthorityDays
             ? Status::Ok()
             : Status::Usage("a certificate lasts 1 to " + std::to_string(kAuthorityDays) +
                             " days");
}

/// Plans all files in memory, and writes them only if there is no conflict.
class Certifier {
 public:
  Certifier(Cluster cluster, ClusterEditor editor, const CertificateOrder& order)
      : cluster_(std::move(cluster)),
        editor_(std::move(editor)),
        order_(order),
        folder_(std::filesystem::path(cluster_.path).parent_path() / "certs"),
        now_(static_cast<std::int64_t>(system::WallNow() / kSecond)) {}

  Result<GivenCertificates> Give() {
    for (const auto step : {&Certifier::PlanAuthority, &Certifier::PlanNodes,
                            &Certifier::PlanClients, &Certifier::Write}) {
      CAIRN_RETURN_IF_ERROR((this->*step)());
    }
    return given_;
  }

 private:
  [[nodiscard]] std::string PathOf(const std::string& file) const { return folder_ + "/" + file; }
  [[nodiscard]] bool Means(const std::string& path, const std::string& file) const {
    return std::filesystem::path(path).lexically_normal() == PathOf(file);
  }

  Status PlanAuthority() {
    const std::string& certificate = given_.authority = PathOf("ca.pem");
    const std::string& key = given_.authority_key = PathOf("ca.key");
    const std::string& named = cluster_.nodes.front().tls.client_ca;
    if (!named.empty() && !Means(named, "ca.pem")) {
      return Status::Usage("the cluster has another authority, " + named +
                           "; get certificates from that one, or take http_client_ca out of " +
                           cluster_.path + " to make a new one");
    }
    keys::CertifiedKey texts;
    if (named.empty() && !IsThere(certificate) && !IsThere(key)) {
      texts =
          keys::Authority::Found("cairn authority " + text::ClientText(system::RandomBits()),
                                 {now_ - kBackdatedSeconds, now_ + kAuthorityDays * kSecondsADay});
      created_ = {{key, texts.key}, {certificate, texts.certificate}};
      given_.is_new_authority = true;
    }
    for (const auto& [path, text] :
         {std::pair(certificate, &texts.certificate), std::pair(key, &texts.key)}) {
      const Result<std::string> read = text->empty() ? ReadText(path) : *text;
      if (!read.ok()) {
        return Status::Usage(read.status().message() +
                             "; run this where both files of the authority are. " + StartAnew());
      }
      *text = read.value();
    }
    const Result<keys::Authority> authority = keys::Authority::Open(texts);
    if (!authority.ok() || authority->validity().until <= now_) {
      return Status::Usage("can't sign with " + certificate + " and " + key + ": " +
                           (authority.ok() ? "it has expired" : authority.status().message()) +
                           ". " + StartAnew());
    }
    authority_ = authority.value();
    return named.empty() ? editor_.SetInCluster("http_client_ca", "certs/ca.pem") : Status::Ok();
  }

  [[nodiscard]] std::string StartAnew() const {
    return "For a new authority, move " + folder_ +
           " away and take http_client_ca out of the cluster file";
  }

  /// Returns the subject of NAME.pem if this authority issued it for that name.
  [[nodiscard]] std::optional<keys::Subject> Issued(const std::string& name) const {
    const Result<std::string> text = ReadText(PathOf(name + ".pem"));
    const std::optional<keys::Subject> subject =
        text.ok() ? authority_->Read(text.value()) : std::nullopt;
    return subject && subject->name == name ? subject : std::nullopt;
  }

  Result<GivenCertificate> PlanCertificate(const std::string& name, std::set<std::string> hosts) {
    GivenCertificate given{.certificate = PathOf(name + ".pem"), .key = PathOf(name + ".key")};
    const std::optional<keys::Subject> old = Issued(name);
    for (const std::string& path : {given.certificate, given.key}) {
      if (!old && IsThere(path)) {
        return Status::Usage(path + " is in the way: it is not part of a certificate that " +
                             given_.authority + " has signed for " + name + "; move it away");
      }
    }
    if (old) {
      hosts.insert(old->hosts.begin(), old->hosts.end());
      const keys::Validity was = old->validity;
      const bool has_time = was.from <= now_ && 3 * (was.until - now_) > was.until - was.from;
      if (!order_.renew && has_time && hosts.size() == old->hosts.size()) {
        given.until = was.until;
        return given;
      }
    }
    given.until = std::min(now_ + order_.days * kSecondsADay - kBackdatedSeconds,
                           authority_->validity().until);
    const keys::Subject subject{
        name, {hosts.begin(), hosts.end()}, {now_ - kBackdatedSeconds, given.until}};
    if (old) {
      const Result<std::string> text = ReadText(given.certificate);
      CAIRN_RETURN_IF_ERROR(text.status());
      renewed_.emplace_back(given.certificate, authority_->Renew(text.value(), subject));
    } else {
      const keys::CertifiedKey made = authority_->Issue(subject);
      created_.emplace_back(given.key, made.key);
      created_.emplace_back(given.certificate, made.certificate);
    }
    given.state = old ? GivenCertificate::State::kRenewed : GivenCertificate::State::kNew;
    return given;
  }

  Status PlanNodes() {
    for (const NodeAddress& node : cluster_.nodes) {
      const std::string name = "node" + std::to_string(node.id);
      if (!node.tls.any()) {
        CAIRN_RETURN_IF_ERROR(editor_.SetInNode(node.id, "http_cert", "certs/" + name + ".pem"));
        CAIRN_RETURN_IF_ERROR(editor_.SetInNode(node.id, "http_key", "certs/" + name + ".key"));
      } else if (!Means(node.tls.certificate, name + ".pem")) {
        given_.nodes[node.id] = {node.tls.certificate, node.tls.key,
                                 GivenCertificate::State::kForeign};
        continue;
      }
      std::set<std::string> hosts = {keys::HostInCertificates(node.host), "localhost", "127.0.0.1",
                                     "::1"};
      for (const std::string& host : order_.hosts) {
        hosts.insert(keys::HostInCertificates(host));
      }
      const Result<GivenCertificate> given = PlanCertificate(name, std::move(hosts));
      CAIRN_RETURN_IF_ERROR(given.status());
      given_.nodes[node.id] = given.value();
    }
    return Status::Ok();
  }

  Status PlanClients() {
    std::set<std::string> names(order_.clients.begin(), order_.clients.end());
    std::set<std::string> without_table = names;
    for (const Client& client : cluster_.clients) {
      const std::string& name = client.caller.name;
      if (without_table.erase(name) == 0) {
        if (!keys::IsNameOfANode(name) && Issued(name)) {
          names.insert(name);
        }
      } else if (Status same = CheckSameRights(cluster_, client.caller, order_.role,
                                               PrefixLines(order_.limits));
                 !same.ok()) {
        return same;
      }
    }
    for (const std::string& name : without_table) {
      editor_.Append("\n[[client]]\n" + TextLine("name", name) +
                     TextLine("role", order_.role.empty() ? "writer" : order_.role) +
                     PrefixLines(order_.limits));
    }
    for (const std::string& name : names) {
      const Result<GivenCertificate> given = PlanCertificate(name, {});
      CAIRN_RETURN_IF_ERROR(given.status());
      given_.clients[name] = given.value();
    }
    return Status::Ok();
  }

  Status Write() {
    // The folder is world-readable because a node's service user must read the certificates.
    const bool is_new_folder = ::mkdir(folder_.c_str(), 0755) == 0;
    if (is_new_folder) {
      (void)::chmod(folder_.c_str(), 0755);
      system::SyncName(folder_);
    }
    Status status;
    std::vector<std::string> written;
    for (const auto& [path, text] : created_) {
      status = CreateText(path, text, path.ends_with(".key") ? 0600 : 0644);
      if (!status.ok()) {
        break;
      }
      written.push_back(path);
    }
    for (const auto& [path, text] : renewed_) {
      status = status.ok() ? ReplaceText(path, text) : status;
    }
    given_.edited_file = editor_.has_changes();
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
  const CertificateOrder& order_;
  const std::string folder_;
  const std::int64_t now_;
  std::optional<keys::Authority> authority_;
  GivenCertificates given_;
  std::vector<std::pair<std::string, std::string>> created_;  // Path and content.
  std::vector<std::pair<std::string, std::string>> renewed_;
};

}  // namespace

Result<GivenCertificates> GiveCertificates(const std::string& cluster_file,
                                           const CertificateOrder& order) {
  CAIRN_RETURN_IF_ERROR(CheckOrder(order));
  const system::FileDescriptor lock = LockClusterFile(cluster_file);
  Result<Cluster> cluster = LoadClusterWithKeys(cluster_file);
  ClusterEditor editor;
  const Status opened = cluster.ok() ? editor.Open(cluster->path) : cluster.status();
  return opened.ok() ? Certifier(std::move(cluster).value(), std::move(editor), order).Give()
                     : opened;
}

}  // namespace cairn::config
