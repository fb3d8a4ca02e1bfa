#include "config/http_settings.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/home.h"
#include "base/text/text.h"
#include "config/host.h"

namespace cairn::config {
namespace {

/// Returns nullopt unless the URL has the form http[s]://host[:port][/path].
std::optional<std::string> NormalizeUrl(const std::string& url) {
  const std::size_t begin = std::min(url.find("://"), url.size()) + 3;
  const std::size_t end = std::min(url.find('/', begin), url.size());
  std::string origin = text::Lower(url.substr(0, end));
  const bool tls = origin.starts_with("https://");
  if (!tls && !origin.starts_with("http://")) {
    return std::nullopt;
  }
  std::uint16_t port = tls ? 443 : 80;
  const std::uint16_t standard = port;
  if (const std::size_t colon = origin.rfind(':'); colon >= begin && origin.back() != ']') {
    const char* const last = origin.data() + origin.size();
    const auto [at, error] = std::from_chars(origin.data() + colon + 1, last, port);
    if (at != last || error != std::errc() || port == 0) {
      return std::nullopt;
    }
    origin.resize(colon);
  }
  const std::string host = origin.substr(begin);
  const bool ipv6 = host.starts_with('[') && host.ends_with(']');
  const std::string path = url.substr(end, url.find_last_not_of('/') + 1 - end);
  const bool plain = std::ranges::all_of(
      path, [](unsigned char c) { return std::isgraph(c) != 0 && c != '?' && c != '#'; });
  if (!plain || !IsValidHost(ipv6 ? SuggestBareHost(host) : host) ||
      ipv6 != (host.find(':') != std::string::npos)) {
    return std::nullopt;
  }
  return origin + (port == standard ? "" : ":" + std::to_string(port)) + path;
}

std::string ResolvePath(const std::string& folder, const std::string& path) {
  // Ignore errors: the path may be for another machine, and the node that needs it will report it.
  const Result<std::string> expanded = system::ExpandHome(path, folder);
  return std::filesystem::path(folder) / (expanded.ok() ? expanded.value() : path);
}

}  // namespace

Result<keys::TlsFiles> ReadTlsFiles(const toml::table& table, const std::string& table_name,
                                    const TableReader& reader, const std::string& folder) {
  keys::TlsFiles files;
  if (!table.contains("http_cert") && !table.contains("http_key")) {
    return files;
  }
  for (const auto& [key, file] :
       {std::pair("http_cert", &files.certificate), std::pair("http_key", &files.key)}) {
    const Result<std::string> path =
        reader.Require<std::string>(table, table_name, key, "\"http.pem\"");
    CAIRN_RETURN_IF_ERROR(path.status());
    *file = ResolvePath(folder, path.value());
  }
  return files;
}

Result<std::string> ReadClientCaPath(const toml::table& table, const TableReader& reader,
                                     const std::string& folder) {
  if (!table.contains("http_client_ca")) {
    return std::string();
  }
  Result<std::string> path =
      reader.Require<std::string>(table, "[cluster]", "http_client_ca", "\"certs/ca.pem\"");
  return path.ok() ? Result<std::string>(ResolvePath(folder, path.value())) : path;
}

Result<std::vector<std::string>> ReadHttpUrls(const toml::table& table, const TableReader& reader) {
  std::vector<std::string> urls;
  const toml::node* const list = table.get("http_urls");
  if (list == nullptr) {
    return urls;
  }
  const std::string advice = "; write http_urls = [\"https://db1.example.org\"]";
  if (!list->is_array()) {
    return reader.ErrorAt(*list, "the value of \"http_urls\" is " + DescribeType(*list) + advice);
  }
  if (!table.contains("http_port")) {
    return reader.ErrorAt(*list,
                          "the node has http_urls but serves no HTTP; write http_port = 8001");
  }
  for (const toml::node& each : *list->as_array()) {
    const std::optional<std::string> text = each.value_exact<std::string>();
    std::optional<std::string> url = NormalizeUrl(text.value_or(""));
    if (!url) {
      return reader.ErrorAt(
          each, (text ? Quoted(*text) : DescribeType(each)) + " is not a valid page URL" + advice);
    }
    urls.push_back(*std::move(url));
  }
  return urls;
}

std::string DescribeUnprotectedPort(NodeId node, bool is_http_port) {
  return "HTTP is served beyond loopback addresses only with keys and a certificate; run "
         "`cairn keys init` and write http_cert and http_key (`cairn keys certs` does that), "
         "or take " +
         std::string(is_http_port ? "http_port" : "etcd_port") + " out of node " +
         std::to_string(node) +
         (is_http_port ? "" : ", or write insecure = true in [cluster] if the network is trusted");
}

}  // namespace cairn::config
