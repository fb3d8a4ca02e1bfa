#include "cli/dev/dev_page.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/system/file.h"
#include "config/listen.h"
#include "core/chain/sha256.h"
#include "node/door/http/page.h"
#include "node/door/http/parameters.h"
#include "node/http.h"

namespace cairn::cli {
namespace {

constexpr unsigned kDevInspectSeconds = 30;
constexpr std::size_t kDevInspectBytes = std::size_t{256} << 20;

/// Runs the action on a new thread, so that it does not block the loop.
void ServeDevOrder(net::http::ExchangePtr exchange, const DevPage::FindOrder& find,
                   net::http::Loop* loop) {
  const net::http::Request& request = exchange->request();
  const std::optional<std::string> node = request.Parameter("node");
  const std::string words = request.path.substr(1) + (node ? " " + *node : "");
  std::thread([order = find(words), words, loop, exchange = std::move(exchange)]() mutable {
    const Result<std::string> done =
        order ? order() : Status::NotFound("there is no command " + words);
    net::http::Reply reply =
        done.ok() ? net::http::Reply{.body = text::Dump({{"message", done.value()}})}
                  : door::JsonError(400, CodeName(done.status().code()), done.status().message());
    loop->Post([asked = std::move(exchange), reply = std::move(reply)] { asked->Send(reply); });
  }).detach();
}

net::http::Reply ServePage(const net::http::Request& request, const config::Cluster& cluster,
                           std::uint16_t port) {
  if (request.path == "/cluster") {
    return {.body = text::Dump(door::ClusterJson(node::FactsOf(cluster, 0, port)))};
  }
  const door::PageFile* file = door::FindPageFile(request.path);
  if (file == nullptr) {
    return door::JsonError(404, "not_found", "nothing is served here");
  }
  // The page calls a node with TLS directly, because the relay would bypass the encryption.
  return door::PageReply(*file, door::OriginsOf(node::FactsOf(cluster, 0, port).sites));
}

/// If the cluster has keys, only an admin may run commands and read disks. The node itself checks
/// the token of a relayed request.
door::TokenRule AskAdmins(const config::Cluster& cluster) {
  if (!cluster.has_keys()) {
    return {};
  }
  return {.who_has = [&cluster](const std::string& token) -> std::shared_ptr<const api::Caller> {
            for (const config::Client& client : cluster.clients) {
              if (client.caller.role == api::Role::kAdmin &&
                  client.caller.token == chain::Sha256(token)) {
                return std::make_shared<const api::Caller>(client.caller);
              }
            }
            return nullptr;
          },
          .is_open =
              [](const net::http::Request& request) {
                return request.path == "/relay" ||
                       (request.method != "POST" && request.path != "/disk");
              }};
}

/// Runs `cairn inspect` as a child, because RocksDB can abort on files that change under it.
Result<std::string> InspectInChild(const std::string& directory) {
  std::array<int, 2> output{};
  if (::pipe2(output.data(), O_CLOEXEC) != 0) {
    return Status::Other("too many files are open");
  }
  const int pid = ::fork();
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::alarm(kDevInspectSeconds);
    ::dup2(output[1], STDOUT_FILENO);
    ::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    ::execl("/proc/self/exe", "cairn", "inspect", directory.c_str(), "--json", nullptr);
    ::_exit(127);
  }
  ::close(output[1]);
  Result<std::string> printed = system::ReadAll(output[0], kDevInspectBytes);
  ::close(output[0]);
  if (pid > 0) {
    ::waitpid(pid, nullptr, 0);
  }
  return printed;
}

std::filesystem::file_time_type LastChangeIn(const std::string& directory) {
  std::error_code error;
  auto last = std::filesystem::last_write_time(directory, error);
  for (std::filesystem::recursive_directory_iterator at(directory, error), end; at != end;
       at.increment(error)) {
    last = std::max(last, at->last_write_time(error));
  }
  return last;
}

net::http::Reply DevDiskReply(const std::string& directory) {
  const Result<std::string> printed = InspectInChild(directory);
  text::Json disk = text::Json::parse(printed.ok() ? printed.value() : "", nullptr, false);
  if (!disk.is_object()) {
    return door::JsonError(500, "other", "can't read " + directory + "; try `cairn verify`");
  }
  if (!disk.contains("blocks")) {
    return {.status = 400, .body = text::Dump(disk)};
  }
  for (text::Json& block : disk["blocks"]) {
    // The page needs only the first request to label a block, and only if it is short.
    constexpr std::size_t kMaxRequestBytes = 1024;
    const text::Json requests = block["requests"];
    if (!requests.empty() && text::Dump(requests.front()).size() <= kMaxRequestBytes) {
      block["first_request"] = requests.front();
    }
    block.erase("requests");
  }
  return {.body = text::Dump(disk)};
}

}  // namespace

DevPage::DevPage(const DevSite* site, FindOrder find,
                 const std::function<void(const std::string&)>& warn)
    : site_(site),
      find_(std::move(find)),
      tokens_(AskAdmins(site->cluster)),
      file_(site->cluster),
      server_(&loop_, {.host = site->listen.empty() ? "127.0.0.1" : site->listen,
                       .port = site->port,
                       .serve = [this](const net::http::ExchangePtr& exchange) { Serve(exchange); },
                       .refusal = door::UsageError,
                       .warn = warn,
                       .checks_users = config::HttpChecksUsers(site->cluster, site->listen)}) {}

void DevPage::Serve(const net::http::ExchangePtr& exchange) {
  const net::http::Request& request = exchange->request();
  std::shared_ptr<const api::Caller> admin;
  if (Result<config::Cluster> read = config::LoadCluster(site_->cluster.path); read.ok()) {
    file_ = std::move(read).value();
  }
  if (auto reply = door::Intercept(request, {.sites = {}, .is_dev = true}, tokens_, &admin)) {
    exchange->Send(*std::move(reply));
  } else if (config::HttpChecksUsers(file_, site_->listen) &&
             !config::HttpChecksUsers(site_->cluster, site_->listen)) {
    // This port still admits every local user, and the nodes trust whatever it relays.
    exchange->Send(door::JsonError(
        403, "denied", "the cluster file no longer admits other users: restart `cairn dev`"));
  } else if (request.method == "POST" && request.path == "/relay") {
    if (const Status relayed = relay_.Serve(exchange, file_); !relayed.ok()) {
      exchange->Send(door::JsonError(400, "usage", relayed.message()));
    }
  } else if (request.method == "POST") {
    ServeDevOrder(exchange, find_, &loop_);
  } else if (request.path == "/disk") {
    ServeDisk(exchange);
  } else {
    exchange->Send(ServePage(request, file_, site_->port));
  }
}

void DevPage::ServeDisk(const net::http::ExchangePtr& exchange) {
  const Result<std::uint64_t> number = door::NumberIn(exchange->request(), "node", 0);
  const auto node =
      static_cast<NodeId>(number.ok() && number.value() <= kMaxNodes ? number.value() : 0);
  if (file_.Find(node) == nullptr) {
    return exchange->Send(
        door::JsonError(400, "usage", "write node=N, with a node of the cluster file"));
  }
  const bool is_being_read = readers_.contains(node);
  std::erase_if(readers_[node], [](const net::http::ExchangePtr& one) { return !one->open(); });
  readers_[node].push_back(exchange);
  if (is_being_read) {
    return;
  }
  std::thread([this, node, directory = config::DefaultDataDirectory(file_, node),
               known = replies_[node]] {
    const auto changed = LastChangeIn(directory);
    const bool is_known = changed == known.first && known.second.status == 200;
    loop_.Post([this, node, changed, reply = is_known ? known.second : DevDiskReply(directory)] {
      replies_[node] = {changed, reply};
      const auto waiting = readers_.extract(node);
      for (const net::http::ExchangePtr& reader : waiting.mapped()) {
        reader->Send(reply);
      }
    });
  }).detach();
}

}  // namespace cairn::cli
