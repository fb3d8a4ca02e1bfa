#include "config/clients.h"

#include <algorithm>
#include <set>
#include <utility>

#include "api/range.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/keys/key_file.h"
#include "base/text/lines.h"
#include "base/text/text.h"
#include "core/chain/placeholder_key.h"

namespace cairn::config {
namespace {

constexpr std::size_t kMaxClients = 1000;
constexpr std::size_t kMaxPrefixes = 64;
constexpr const char* kTable = "a [[client]]";

Result<api::Role> ReadRole(const toml::table& table, const TableReader& reader) {
  const std::string expected = "\"reader\", \"writer\" or \"admin\"";
  const Result<std::string> name = reader.Require<std::string>(table, kTable, "role", expected);
  CAIRN_RETURN_IF_ERROR(name.status());
  for (const api::Role role : {api::Role::kReader, api::Role::kWriter, api::Role::kAdmin}) {
    if (text::Lower(text::Trim(name.value())) == api::NameOf(role)) {
      return role;
    }
  }
  return reader.ErrorAt(*table.get("role"),
                        "there is no role " + Quoted(name.value()) + "; write role = " + expected);
}

Result<std::vector<std::string>> ReadPrefixes(const toml::table& table, const std::string& name,
                                              const api::FileClient& caller,
                                              const TableReader& reader) {
  std::vector<std::string> prefixes;
  const toml::node* node = table.get(name);
  if (node == nullptr) {
    return prefixes;
  }
  if (caller.role == api::Role::kAdmin) {
    return reader.ErrorAt(*node,
                          "an admin may do everything; remove the prefixes, or write role = "
                          "\"writer\"");
  }
  if (caller.role == api::Role::kReader && name == "append_prefixes") {
    return reader.ErrorAt(*node, "a reader can't append; write role = \"writer\"");
  }
  const toml::array* list = node->as_array();
  for (std::size_t i = 0; list != nullptr && i < list->size() && i <= kMaxPrefixes; ++i) {
    const auto prefix = (*list)[i].value_exact<std::string>();
    if (prefix && !prefix->empty() && prefix->size() <= kMaxKeyBytes) {
      prefixes.push_back(*prefix);
    }
  }
  // Reject an empty list: it would allow all keys, which is never what its author intends.
  if (list == nullptr || list->empty() || prefixes.size() != list->size() ||
      prefixes.size() > kMaxPrefixes) {
    return reader.ErrorAt(
        *node,
        name + " must be a list of 1 to " + std::to_string(kMaxPrefixes) + " strings; write " +
            name +
            " = [\"billing/\"], or remove the line. A client without any list may use all keys");
  }
  // Rights add up, so such a prefix would only seem to protect its keys.
  for (const std::string& prefix : prefixes) {
    if (!caller.prefixes.empty() &&
        api::RightsOf(caller).writable.Covers(prefix, api::EndOfPrefix(prefix))) {
      return reader.ErrorAt(*node,
                            Quoted(prefix) +
                                " lies within `prefixes`, so the client could still overwrite "
                                "and delete its keys; narrow `prefixes`");
    }
  }
  return prefixes;
}

/// Returns a zero hash if the client has no token.
Result<Hash> ReadToken(const toml::table& table, const TableReader& reader) {
  const toml::node* node = table.get("token_sha256");
  if (node == nullptr) {
    return Hash{};
  }
  const std::optional<std::string> text = node->value_exact<std::string>();
  const std::optional<Hash> hash = text ? ParseHash(*text) : std::nullopt;
  return hash ? Result<Hash>(*hash)
              : reader.ErrorAt(
                    *node,
                    "token_sha256 must have 64 hexadecimal digits; `cairn keys token` creates a "
                    "token, and prints this line");
}

Status ReadPins(const toml::table& table, const TableReader& reader, api::FileClient* client) {
  const toml::node* node = table.get("certificate_sha256");
  if (node == nullptr) {
    return Status::Ok();
  }
  std::vector<Hash>& pins = client->certificates.emplace();
  const toml::array* list = node->as_array();
  for (std::size_t i = 0; list != nullptr && i < std::min(list->size(), api::kMaxGrants); ++i) {
    if (const std::optional<Hash> pin =
            ParseHash((*list)[i].value_exact<std::string>().value_or(""))) {
      pins.push_back(*pin);
    }
  }
  return list != nullptr && pins.size() == list->size()
             ? Status::Ok()
             : reader.ErrorAt(
                   *node,
                   "certificate_sha256 must be a list of up to 64 hashes of public keys, "
                   "each with 64 hexadecimal digits; write certificate_sha256 = [\"…\"]");
}

Result<Client> ReadClient(const toml::table& table, const TableReader& reader, bool has_authority) {
  CAIRN_RETURN_IF_ERROR(
      reader.CheckKeys(table, kTable,
                       {"name", "key", "role", "prefixes", "read_prefixes", "append_prefixes",
                        "token_sha256", "certificate_sha256"}));
  const Result<std::string> name =
      reader.Require<std::string>(table, kTable, "name", "\"a name for this client\"");
  CAIRN_RETURN_IF_ERROR(name.status());
  if (const Status status = api::CheckClientName(name.value());
      !status.ok() || name.value() == api::kAnyCertificate) {
    return reader.ErrorAt(
        *table.get("name"),
        status.ok() ? "only a user can have this name: run `cairn user add " + name.value() + "`"
                    : status.message());
  }
  const Result<std::optional<keys::PublicKey>> key = reader.ReadKey(table, kTable);
  CAIRN_RETURN_IF_ERROR(key.status());
  if (!key.value() && !has_authority && !table.contains("token_sha256")) {
    return reader.ErrorAt(table, "client " + Quoted(name.value()) +
                                     " has no key; write key = \"…\", as `cairn keys new " +
                                     name.value() + "` prints it, or run `cairn keys certs " +
                                     name.value() + "` to give it a certificate");
  }
  const Result<api::Role> role = ReadRole(table, reader);
  CAIRN_RETURN_IF_ERROR(role.status());
  const Result<Hash> token = ReadToken(table, reader);
  CAIRN_RETURN_IF_ERROR(token.status());
  const keys::PublicKey effective_key = key.value().value_or(PlaceholderKey(name.value()));
  api::FileClient caller{
      name.value(), role.value(), {}, keys::AuthorOf(effective_key), token.value()};
  for (const auto& [setting, list] : kPrefixLists) {
    Result<std::vector<std::string>> prefixes = ReadPrefixes(table, setting, caller, reader);
    CAIRN_RETURN_IF_ERROR(prefixes.status());
    caller.*list = std::move(prefixes).value();
  }
  CAIRN_RETURN_IF_ERROR(ReadPins(table, reader, &caller));
  return Client{effective_key, std::move(caller)};
}

}  // namespace

keys::PublicKey PlaceholderKey(const std::string& name) { return {chain::PlaceholderKey(name)}; }

Result<std::vector<Client>> ReadClients(const toml::table& root, const TableReader& reader,
                                        const std::vector<keys::PublicKey>& node_keys,
                                        bool has_authority) {
  std::vector<Client> clients;
  const toml::node* node = root.get("client");
  if (node == nullptr) {
    return clients;
  }
  const toml::array* list = node->as_array();
  if (list == nullptr || list->size() > kMaxClients) {
    return reader.ErrorAt(*node, "clients must be given as at most " + std::to_string(kMaxClients) +
                                     " tables [[client]] (in double brackets)");
  }
  std::set<keys::PublicKey> keys(node_keys.begin(), node_keys.end());
  std::set<std::string> names;
  std::set<Hash> tokens;
  for (const toml::node& each : *list) {
    if (!each.is_table()) {
      return reader.ErrorAt(each, "a client must be a table [[client]] with name, key and role");
    }
    Result<Client> client = ReadClient(*each.as_table(), reader, has_authority);
    CAIRN_RETURN_IF_ERROR(client.status());
    if (!keys.insert(client->key).second || !names.insert(client->caller.name).second ||
        (!client->caller.token_hash.IsZero() && !tokens.insert(client->caller.token_hash).second)) {
      return reader.ErrorAt(each,
                            "client " + Quoted(client->caller.name) +
                                " has the same name, key or token as another client; give each "
                                "its own (`cairn keys new NAME`)");
    }
    clients.push_back(std::move(client).value());
  }
  return clients;
}

}  // namespace cairn::config
