#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/command.h"
#include "config/cluster.h"
#include "config/issue_certificates.h"

namespace cairn::cli {
namespace {

using config::IssuedCertificate;

struct CertificateArgs {
  std::string config;
  config::CertificateOptions options;
  bool json = false;
};

std::string CertificateStateName(const IssuedCertificate& issued) {
  switch (issued.state) {
    case IssuedCertificate::State::kNew:
      return "new";
    case IssuedCertificate::State::kRenewed:
      return "renewed";
    case IssuedCertificate::State::kKept:
      return "kept";
    case IssuedCertificate::State::kWithdrawn:
      return "withdrawn";
    case IssuedCertificate::State::kExternal:
      break;
  }
  return "foreign";
}

Micros ExpiryOf(const IssuedCertificate& issued) {
  return static_cast<Micros>(issued.expires_at) * kSecond;
}

/// Returns "https://db1:2379,https://db2:2379", or "" if no node serves etcd's API.
std::string EtcdServersOf(const config::Cluster& cluster) {
  std::string servers;
  for (const config::NodeAddress& node : cluster.nodes) {
    if (node.etcd_port != 0) {
      const bool is_v6 = node.host.find(':') != std::string::npos;
      servers += (servers.empty() ? "https://" : ",https://") +
                 (is_v6 ? "[" + node.host + "]" : node.host) + ":" + std::to_string(node.etcd_port);
    }
  }
  return servers;
}

/// Returns name=value, quoted for a shell if necessary.
std::string ShellOption(const std::string& name, const std::string& value) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("/._-@:,").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (std::ranges::all_of(value, is_plain)) {
    return name + "=" + value;
  }
  std::string quoted = name + "='";
  for (const char c : value) {
    quoted += c == '\'' ? "'\\''" : std::string(1, c);
  }
  return quoted + "'";
}

text::Json CertificatesJson(const config::Cluster& cluster, const config::IssueResult& issued) {
  const auto with_files = [](text::Json json, const IssuedCertificate& cert) {
    json["certificate"] = cert.certificate;
    json["key_file"] = cert.key;
    json["state"] = CertificateStateName(cert);
    json["expires"] = cert.expires_at == 0 ? text::Json(nullptr) : text::Json(ExpiryOf(cert));
    return json;
  };
  text::Json json{{"cluster_file", cluster.path},
                  {"edited", issued.edited_file},
                  {"etcd_servers", EtcdServersOf(cluster)}};
  json["authority"] = {{"certificate", issued.authority},
                       {"key_file", issued.authority_key},
                       {"state", issued.is_new_authority ? "new" : "kept"}};
  json["nodes"] = text::Json::array();
  for (const auto& [node, cert] : issued.nodes) {
    json["nodes"].push_back(with_files({{"node", node}}, cert));
  }
  json["clients"] = text::Json::array();
  for (const auto& [name, cert] : issued.clients) {
    json["clients"].push_back(with_files({{"name", name}}, cert));
  }
  return json;
}

std::string CertificateLines(const IssuedCertificate& issued, const std::string& owner) {
  constexpr std::size_t kDateLength = 10;
  if (issued.state == IssuedCertificate::State::kExternal) {
    return issued.certificate + "\n  stays the certificate of " + owner +
           ": clients need its authority, not ca.pem, to trust that node\n";
  }
  if (issued.state == IssuedCertificate::State::kWithdrawn) {
    return issued.certificate + "\n  not renewed: the certificate_sha256 of " + owner +
           " refuses it\n";
  }
  return issued.certificate + " and .key\n  " + CertificateStateName(issued) + ", valid until " +
         text::TimeText(ExpiryOf(issued)).substr(0, kDateLength) + ": only for " + owner + "\n";
}

std::string CertificatesText(const config::Cluster& cluster, const config::IssueResult& issued) {
  std::string text = issued.authority + "\n  " + (issued.is_new_authority ? "new" : "kept") +
                     ": the authority, for every node and every client\n" + issued.authority_key +
                     "\n  signs certificates: keep it secret; no node needs it\n";
  for (const auto& [node, cert] : issued.nodes) {
    text += CertificateLines(cert, "node " + std::to_string(node));
  }
  for (const auto& [name, cert] : issued.clients) {
    text += CertificateLines(cert, "the client " + name);
  }
  if (issued.edited_file) {
    text += cluster.path + "\n  has the new settings: every machine needs this same file\n";
  }
  return text;
}

std::string CertificateAdvice(const config::Cluster& cluster, const CertificateArgs& args,
                              const config::IssueResult& issued) {
  std::string text =
      "\nNext:\n  1. Copy what has changed to the machines that need it.\n"
      "  2. Start the nodes. If they run, restart those that had no TLS, and then run `cairn keys "
      "reload`.\n";
  const std::string servers = EtcdServersOf(cluster);
  if (args.options.clients.empty()) {
    return text + "  3. `cairn keys certs NAME` makes the certificate of a client.\n";
  }
  if (servers.empty()) {
    return text + "  3. For kube-apiserver and etcdctl, give the nodes an etcd_port first.\n";
  }
  const std::string& name = args.options.clients.front();
  const IssuedCertificate& client = issued.clients.at(name);
  constexpr char kNext[] = " \\\n         ";
  return text + "  3. Connect as " + name + ":\n       kube-apiserver " +
         ShellOption("--etcd-servers", servers) + kNext +
         ShellOption("--etcd-cafile", issued.authority) + kNext +
         ShellOption("--etcd-certfile", client.certificate) + kNext +
         ShellOption("--etcd-keyfile", client.key) + " ...\n       etcdctl " +
         ShellOption("--endpoints", servers) + kNext + ShellOption("--cacert", issued.authority) +
         kNext + ShellOption("--cert", client.certificate) + kNext +
         ShellOption("--key", client.key) + " endpoint status\n";
}

/// Names the certificates that --renew has left out, or returns "".
std::string DescribeUnrenewed(const config::IssueResult& issued) {
  std::vector<std::string> paths;
  for (const auto& [name, cert] : issued.clients) {
    if (cert.state == IssuedCertificate::State::kWithdrawn) {
      paths.push_back(cert.certificate);
    }
  }
  return paths.empty()
             ? ""
             : "did not renew " + text::JoinWords(paths) +
                   ", which the cluster file refuses; move each such file and its key away";
}

/// Returns the exit code.
Result<int> MakeCertificates(const CertificateArgs& args, const Streams& streams) {
  const Result<std::string> file = config::FindClusterFile(args.config);
  CAIRN_RETURN_IF_ERROR(file.status());
  const Result<config::IssueResult> issued = config::IssueCertificates(file.value(), args.options);
  CAIRN_RETURN_IF_ERROR(issued.status());
  const Result<config::Cluster> cluster = config::LoadClusterToGiveKeys(file.value());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  const std::string undone = args.options.renew ? DescribeUnrenewed(issued.value()) : "";
  if (args.json) {
    return FinishJob(streams, "keys certs", undone,
                     CertificatesJson(cluster.value(), issued.value()));
  }
  *streams.out << CertificatesText(cluster.value(), issued.value())
               << CertificateAdvice(cluster.value(), args, issued.value());
  return FinishJob(streams, "keys certs", undone);
}

}  // namespace

void AddPrefixOptions(CLI::App* app, api::FileClient* limits, CLI::Option* client,
                      const std::string& subject) {
  const auto add = [&](const char* name, std::vector<std::string>& list,
                       const std::string& permission) {
    app->add_option(name, list,
                    subject + " may " + permission + " keys under this prefix; repeatable")
        ->type_name("PREFIX")
        ->allow_extra_args(false)
        ->needs(client);
  };
  add("--prefix", limits->prefixes, "use");
  add("--read-prefix", limits->read_prefixes, "only read");
  add("--append-prefix", limits->append_prefixes, "only read and create");
}

void AddCertificates(CLI::App* keys, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<CertificateArgs>();
  CLI::App* app = keys->add_subcommand(
      "certs", "Create a certificate authority, and TLS certificates for nodes and clients");
  CLI::Option* clients =
      app->add_option("CLIENT", args->options.clients, "the clients that need a certificate");
  app->add_option("--config", args->config, "the cluster file")->type_name("FILE");
  app->add_option("--role", args->options.role, "the role of new clients (default: writer)")
      ->type_name("ROLE")
      ->check(CLI::IsMember({"reader", "writer", "admin"}));
  AddPrefixOptions(app, &args->options.access, clients);
  app->add_option("--host", args->options.hosts,
                  "another name or address of all nodes, such as that of a load balancer")
      ->type_name("HOST")
      ->allow_extra_args(false);
  app->add_option("--days", args->options.days,
                  "how long new and renewed certificates last (default: " +
                      std::to_string(config::kDefaultCertificateDays) + ")")
      ->type_name("N");
  app->add_flag("--renew", args->options.renew,
                "renew all certificates, not only those in the last third of their lifetime");
  app->add_flag("--json", args->json, "print JSON");
  app->callback([=] {
    const Result<int> code = MakeCertificates(*args, streams);
    *exit_code =
        code.ok() ? code.value() : ReportError(streams, args->json, "keys certs", code.status());
  });
}

}  // namespace cairn::cli
