#include "config/members_file.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/common/printable.h"
#include "config/clients.h"
#include "config/host.h"
#include "config/listen.h"
#include "core/chain/sha256.h"

namespace cairn::config {
namespace {

std::string PortLine(const std::string& name, std::uint16_t port) {
  return name + " = " + std::to_string(port) + "\n";
}

std::string ListLine(const std::string& name, const std::vector<std::string>& texts) {
  return texts.empty() ? "" : name + " = " + TomlList(texts) + "\n";
}

/// Writes paths below the cluster file's folder as relative, so that they work on other machines.
std::string PathLine(const std::string& name, const std::string& path, const Cluster& file) {
  const std::string folder = std::filesystem::path(file.path).parent_path().string() + "/";
  return TomlLine(name, path.starts_with(folder) ? path.substr(folder.size()) : path);
}

std::string TlsLines(const keys::TlsFiles& tls, const Cluster& file) {
  return tls.enabled()
             ? PathLine("http_cert", tls.certificate, file) + PathLine("http_key", tls.key, file)
             : "";
}

std::string NodeSection(const NodeAddress& node, const Cluster& file) {
  std::string text = "\n[[node]]\nid = " + std::to_string(node.id) + "\n" +
                     (node.name.empty() ? "" : TomlLine("name", node.name)) +
                     TomlLine("host", node.host) + PortLine("client_port", node.client_port) +
                     PortLine("peer_port", node.peer_port);
  const bool may_serve = MayServeHttp(node, file);
  for (const auto& [name, port, is_served] :
       {std::tuple("http_port", node.http_port, may_serve),
        std::tuple("etcd_port", node.etcd_port, MayServeEtcd(node, file))}) {
    if (port != 0) {
      text += is_served ? PortLine(name, port)
                        : "# " + std::string(name) + " = " + std::to_string(port) +
                              "  # needs a certificate: run `cairn keys certs`\n";
    }
  }
  if (may_serve && node.http_port != 0) {
    text += ListLine("http_urls", node.http_urls);
  }
  if (node.key) {
    text += TomlLine("key", node.key->ToBase64());
  }
  const bool has_default_tls =
      node.tls.certificate == file.default_tls.certificate && node.tls.key == file.default_tls.key;
  return has_default_tls ? text : text + TlsLines(node.tls, file);
}

std::string PinsLine(const std::vector<Hash>& pins) {
  return "certificate_sha256 = " + TomlList(PinsToHex(pins)) + "\n";
}

std::string ClientSection(const Client& client) {
  const api::FileClient& caller = client.caller;
  return "\n[[client]]\n" + TomlLine("name", caller.name) +
         (client.key == PlaceholderKey(caller.name) ? "" : TomlLine("key", client.key.ToBase64())) +
         TomlLine("role", api::NameOf(caller.role)) + PrefixLines(caller) +
         (caller.token_hash.IsZero() ? "" : TomlLine("token_sha256", caller.token_hash.Hex())) +
         (caller.certificates ? PinsLine(*caller.certificates) : "");
}

}  // namespace

std::string TomlString(std::string_view text) {
  std::string quoted = "\"";
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (byte < ' ' || byte == 0x7f) {
      quoted += "\\u00" + HexEncode({&letter, 1});
      continue;
    }
    if (letter == '"' || letter == '\\') {
      quoted += '\\';
    }
    quoted += letter;
  }
  return quoted + "\"";
}

std::string TomlList(const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) {
    list += (list.empty() ? "" : ", ") + TomlString(text);
  }
  return "[" + list + "]";
}

std::string TomlLine(const std::string& name, std::string_view text) {
  return name + " = " + TomlString(text) + "\n";
}

std::vector<std::string> PinsToHex(const std::vector<Hash>& pins) {
  std::vector<std::string> texts(pins.size());
  std::ranges::transform(pins, texts.begin(), [](const Hash& pin) { return pin.Hex(); });
  return texts;
}

std::string FormatNewClient(const std::string& name, const std::string& role,
                            const std::string& lines, const std::vector<Hash>& pins) {
  return "[[client]]\n" + TomlLine("name", name) +
         TomlLine("role", role.empty() ? "writer" : role) + lines + PinsLine(pins);
}

std::string PrefixLines(api::FileClient caller) {
  std::string lines;
  for (const auto& [name, list] : kPrefixLists) {
    std::ranges::sort(caller.*list);
    lines += ListLine(name, caller.*list);
  }
  return lines;
}

Status CheckSameRights(const Cluster& file, const api::FileClient& caller, const std::string& role,
                       const std::string& prefix_lines) {
  const std::string has = "client " + TomlString(caller.name) + " has ";
  const std::string advice = " in " + file.path + "; change it there, or leave ";
  if (!role.empty() && role != api::NameOf(caller.role)) {
    return Status::Usage(has + "the role " + std::string(api::NameOf(caller.role)) + advice +
                         "--role out");
  }
  return prefix_lines.empty() || prefix_lines == PrefixLines(caller)
             ? Status::Ok()
             : Status::Usage(has + "access to other keys" + advice + "the prefixes out");
}

bool MayServeHttp(const NodeAddress& node, const Cluster& file) {
  const bool needs_tls = !IsLoopback(node.host) || !file.nodes.front().tls.client_ca.empty();
  return !needs_tls || (node.key && (file.default_tls.enabled() || node.tls.enabled()));
}

bool MayServeEtcd(const NodeAddress& node, const Cluster& file) {
  return MayServeHttp(node, file) ||
         (file.insecure && file.nodes.front().tls.client_ca.empty() &&
          std::ranges::any_of(file.nodes, [](const NodeAddress& other) {
            return other.etcd_port != 0 && IsUnprotected(other, other.host);
          }));
}

std::string FormatNode(const NodeAddress& node, const Cluster& file) {
  return NodeSection(node, file);
}

Hash ClientsDigest(const Cluster& file) {
  std::set<std::string> tables;
  for (const Client& client : file.clients) {
    tables.insert(ClientSection(client));
  }
  std::string text = file.require_client_certificate ? "require_client_certificate" : "";
  for (const std::string& table : tables) {
    text += table;
  }
  return chain::Sha256(text);
}

api::AccessRules BuildAccessRules(const Cluster& file) {
  api::AccessRules rules;
  for (const Client& client : file.clients) {
    rules["client \"" + client.caller.name + "\""] = chain::Sha256(ClientSection(client));
  }
  if (file.plain_links) {
    rules["plain_links"] = {};
  }
  if (file.require_client_certificate) {
    rules["require_client_certificate"] = {};
  }
  return rules;
}

Member ToMember(const NodeAddress& node) {
  return {.id = node.id,
          .address = {.host = node.host,
                      .client_port = node.client_port,
                      .peer_port = node.peer_port,
                      .http_port = node.http_port,
                      .etcd_port = node.etcd_port,
                      .key = node.key ? node.key->bytes : LinkKey{},
                      .name = node.name}};
}

std::vector<Member> ToMemberEntries(const Cluster& file) {
  std::vector<Member> entries(file.nodes.size());
  std::ranges::transform(file.nodes, entries.begin(), ToMember);
  return entries;
}

NodeAddress ToNodeAddress(const Member& member) {
  const MemberAddress& address = member.address;
  NodeAddress node{.id = member.id,
                   .host = address.host,
                   .client_port = address.client_port,
                   .peer_port = address.peer_port,
                   .http_port = address.http_port,
                   .etcd_port = address.etcd_port,
                   .name = address.name};
  if (address.key != LinkKey{}) {
    node.key = keys::PublicKey{address.key};
  }
  return node;
}

std::vector<NodeId> InitialMemberIds(const Members& members) {
  std::set<NodeId> ids;
  for (const Member& member : members.entries) {
    if (member.added_slot == 0) {
      ids.insert(member.id);
    }
  }
  for (const FormerMember& former : members.former) {
    if (former.member.added_slot == 0) {
      ids.insert(former.member.id);
    }
  }
  return {ids.begin(), ids.end()};
}

bool HasMembershipChanged(const Members& members) {
  return std::ranges::any_of(members.former, &FormerMember::removed) ||
         std::ranges::any_of(members.entries,
                             [](const Member& each) { return each.added_slot != 0; });
}

const NodeAddress* OverridingEntry(const Members& members, NodeId node, const Cluster& file) {
  return members.HasOriginalEntry(node) ? file.Find(node) : nullptr;
}

std::vector<NodeAddress> ResolveNodes(const Members& members, const Cluster& file) {
  std::vector<NodeAddress> nodes;
  for (const Member& member : members.entries) {
    NodeAddress node = ToNodeAddress(member);
    const NodeAddress* const listed = file.Find(member.id);
    if (listed != nullptr && node.host.empty()) {
      node = *listed;
    } else if (listed != nullptr) {
      node.key = node.key ? node.key : listed->key;
      node.tls = listed->tls;
      node.http_urls = listed->http_urls;
    }
    if (!node.host.empty() && (node.key || !file.has_keys() || !members.IsReserved(node.id))) {
      nodes.push_back(std::move(node));
    }
  }
  return nodes;
}

std::string WildcardWarning(const std::vector<Client>& clients) {
  for (const Client& client : clients) {
    for (const api::Grant& grant : client.caller.grants()) {
      const std::string& prefix = grant.key;
      if (const std::size_t star = prefix.find('*'); star != std::string::npos) {
        return "the prefix " + TomlString(prefix) + " of client " + client.caller.name +
               " matches only keys with a literal *, because prefixes have no wildcards: " +
               (star == 0
                    ? "remove `prefixes` to allow all keys"
                    : TomlString(prefix.substr(0, star)) + " allows all keys that begin with it");
      }
    }
  }
  return "";
}

std::string FormatCluster(const Cluster& file, const Members& members,
                          const std::string& cluster_key) {
  std::string text = "[cluster]\n" + TomlLine("name", file.name);
  if (!cluster_key.empty()) {
    text += TomlLine("key", cluster_key);
  }
  text += file.allow_faults ? "allow_faults = true\n" : "";
  text += file.insecure ? "insecure = true\n" : "";
  text += file.plain_links ? "plain_links = true\n" : "";
  text += file.require_client_certificate ? "require_client_certificate = true\n" : "";
  if (file.etcd_progress_seconds) {
    text += "etcd_progress_seconds = " + std::to_string(*file.etcd_progress_seconds) + "\n";
  }
  text += TlsLines(file.default_tls, file);
  if (const std::string& authority = file.nodes.front().tls.client_ca; !authority.empty()) {
    text += PathLine("http_client_ca", authority, file);
  }
  for (const NodeAddress& node : ResolveNodes(members, file)) {
    text += NodeSection(node, file);
  }
  for (const Client& client : file.clients) {
    text += ClientSection(client);
  }
  return text;
}

}  // namespace cairn::config
