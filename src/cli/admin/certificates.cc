#include "cli/admin/certificates.h"

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>

#include "base/common/return_if_error.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/verb.h"
#include "config/cluster.h"
#include "config/give_certificates.h"

namespace cairn::cli {
namespace {

using config::GivenCertificate;

struct CertificateWords {
  std::string config;
  config::CertificateOrder order;
  bool json = false;
};

std::string StateWordOf(const GivenCertificate& given) {
  switch (given.state) {
    case GivenCertificate::State::kNew:
      return "new";
    case GivenCertificate::State::kRenewed:
      return "renewed";
    case GivenCertificate::State::kKept:
      return "kept";
    case GivenCertificate::State::kForeign:
      break;
  }
  return "foreign";
}

Micros ExpiryOf(const GivenCertificate& given) {
  return static_cast<Micros>(given.until) * kSecond;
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
std::string OptionWord(const std::string& name, const std::string& value) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("/._-@:,").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (std::ranges::all_of(value, is_plain)) {
    return name + "=" + value;
  }
  std::string word = name + "='";
  for (const char c : value) {
    word += c == '\'' ? "'\\''" : std::string(1, c);
  }
  return word + "'";
}

text::Json CertificatesJson(const config::Cluster& cluster,
                            const config::GivenCertificates& given) {
  const auto with_files = [](text::Json json, const GivenCertificate& one) {
    json["certificate"] = one.certificate;
    json["key_file"] = one.key;
    json["state"] = StateWordOf(one);
    json["expires"] = one.until == 0 ? text::Json(nullptr) : text::Json(ExpiryOf(one));
    return json;
  };
  text::Json json{{"cluster_file", cluster.path},
                  {"edited", given.edited_file},
                  {"etcd_servers", EtcdServersOf(cluster)}};
  json["authority"] = {{"certificate", given.authority},
                       {"key_file", given.authority_key},
                       {"state", given.is_new_authority ? "new" : "kept"}};
  json["nodes"] = text::Json::array();
  for (const auto& [node, one] : given.nodes) {
    json["nodes"].push_back(with_files({{"node", node}}, one));
  }
  json["clients"] = text::Json::array();
  for (const auto& [name, one] : given.clients) {
    json["clients"].push_back(with_files({{"name", name}}, one));
  }
  return json;
}

std::string CertificateLines(const GivenCertificate& given, const std::string& owner) {
  constexpr std::size_t kDateCharacters = 10;
  if (given.state == GivenCertificate::State::kForeign) {
    return given.certificate + "\n  stays the certificate of " + owner +
           ": clients need its authority, not ca.pem, to trust that node\n";
  }
  return given.certificate + " and .key\n  " + StateWordOf(given) + ", valid until " +
         text::TimeText(ExpiryOf(given)).substr(0, kDateCharacters) + ": only for " + owner + "\n";
}

std::string CertificatesText(const config::Cluster& cluster,
                             const config::GivenCertificates& given) {
  std::string text = given.authority + "\n  " + (given.is_new_authority ? "new" : "kept") +
                     ": the authority, for every node and every client\n" + given.authority_key +
                     "\n  signs certificates: keep it secret; no node needs it\n";
  for (const auto& [node, one] : given.nodes) {
    text += CertificateLines(one, "node " + std::to_string(node));
  }
  for (const auto& [name, one] : given.clients) {
    text += CertificateLines(one, "the client " + name);
  }
  if (given.edited_file) {
    text += cluster.path + "\n  has the new settings: every machine needs this same file\n";
  }
  return text;
}

std::string CertificateAdvice(const config::Cluster& cluster, const CertificateWords& words,
                              const config::GivenCertificates& given) {
  std::string text =
      "\nNext:\n  1. Copy what has changed to the machines that need it.\n"
      "  2. Start the nodes. If they run, use `cairn keys reload`; restart those that had no "
      "TLS.\n";
  const std::string servers = EtcdServersOf(cluster);
  if (words.order.clients.empty()) {
    return text + "  3. `cairn keys certs NAME` makes the certificate of a client.\n";
  }
  if (servers.empty()) {
    return text + "  3. For kube-apiserver and etcdctl, give the nodes an etcd_port first.\n";
  }
  const std::string& name = words.order.clients.front();
  const GivenCertificate& client = given.clients.at(name);
  constexpr char kNext[] = " \\\n         ";
  return text + "  3. Connect as " + name + ":\n       kube-apiserver " +
         OptionWord("--etcd-servers", servers) + kNext +
         OptionWord("--etcd-cafile", given.authority) + kNext +
         OptionWord("--etcd-certfile", client.certificate) + kNext +
         OptionWord("--etcd-keyfile", client.key) + " ...\n       etcdctl " +
         OptionWord("--endpoints", servers) + kNext + OptionWord("--cacert", given.authority) +
         kNext + OptionWord("--cert", client.certificate) + kNext +
         OptionWord("--key", client.key) + " endpoint status\n";
}

Status MakeCertificates(const CertificateWords& words, const Streams& streams) {
  const Result<std::string> file = config::FindClusterFile(words.config);
  CAIRN_RETURN_IF_ERROR(file.status());
  const Result<config::GivenCertificates> given =
      config::GiveCertificates(file.value(), words.order);
  CAIRN_RETURN_IF_ERROR(given.status());
  const Result<config::Cluster> cluster = config::LoadClusterToGiveKeys(file.value());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  *streams.out << (words.json ? text::Dump(CertificatesJson(cluster.value(), given.value())) + "\n"
                              : CertificatesText(cluster.value(), given.value()) +
                                    CertificateAdvice(cluster.value(), words, given.value()));
  return Status::Ok();
}

}  // namespace

void AddPrefixOptions(CLI::App* command, api::Caller* limits, CLI::Option* client) {
  const auto add = [&](const char* name, std::vector<std::string>& list, const std::string& right) {
    command
        ->add_option(name, list,
                     "a new client may " + right + " keys under this prefix; repeatable")
        ->type_name("PREFIX")
        ->check(NotEmpty("name a prefix"))
        ->allow_extra_args(false)
        ->needs(client);
  };
  add("--prefix", limits->prefixes, "use");
  add("--read-prefix", limits->read_prefixes, "only read");
  add("--append-prefix", limits->append_prefixes, "only read and create");
}

void AddCertificates(CLI::App* keys, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<CertificateWords>();
  CLI::App* verb = keys->add_subcommand(
      "certs", "Create a certificate authority, and TLS certificates for nodes and clients");
  CLI::Option* clients =
      verb->add_option("CLIENT", words->order.clients, "the clients that need a certificate");
  verb->add_option("--config", words->config, "the cluster file")->type_name("FILE");
  verb->add_option("--role", words->order.role, "the role of new clients (default: writer)")
      ->type_name("ROLE")
      ->check(CLI::IsMember({"reader", "writer", "admin"}));
  AddPrefixOptions(verb, &words->order.limits, clients);
  verb->add_option("--host", words->order.hosts,
                   "another name or address of all nodes, such as that of a load balancer")
      ->type_name("HOST")
      ->allow_extra_args(false);
  verb->add_option("--days", words->order.days,
                   "how long new and renewed certificates last (default: " +
                       std::to_string(config::kUsualCertificateDays) + ")")
      ->type_name("N");
  verb->add_flag("--renew", words->order.renew,
                 "renew all certificates, not only those in the last third of their lifetime");
  verb->add_flag("--json", words->json, "print JSON");
  verb->callback([=] {
    const Status status = MakeCertificates(*words, streams);
    *exit_code = status.ok() ? Written(streams, Code::kOk)
                             : Refuse(streams, words->json, "keys certs", status);
  });
}

}  // namespace cairn::cli
