#include "dev/dev_page_server.h"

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
#include "node/http_ports.h"
#include "node/ports/http/page.h"
#include "node/ports/http/parameters.h"

namespace cairn::dev {
namespace {

constexpr unsigned kDevInspectTimeoutSeconds = 30;
constexpr std::size_t kMaxDevInspectBytes = std::size_t{256} << 20;

/// Runs the action on a new thread, so that it does not block the loop.
void ServeDevAction(net::http::ExchangePtr exchange,
                    const DevPageServer::ActionParser& parse_action, net::http::Loop* loop) {
  const net::http::Request& request = exchange->request();
  const std::optional<std::string> node = request.Parameter("node");
  const std::string line = request.path.substr(1) + (node ? " " + *node : "");
  std::thread([action = parse_action(line), line, loop, exchange = std::move(exchange)]() mutable {
    const Result<std::string> result =
        action ? action() : Status::NotFound("there is no command " + line);
    net::http::Reply reply =
        result.ok()
            ? net::http::Reply{.body = text::Dump({{"message", result.value()}})}
            : ports::JsonError(400, CodeName(result.status().code()), result.status().message());
    loop->Post([pending = std::move(exchange), reply = std::move(reply)] { pending->Send(reply); });
  }).detach();
}

net::http::Reply ServePage(const net::http::Request& request, const config::Cluster& cluster,
                           std::uint16_t port) {
  if (request.path == "/cluster") {
    return {.body = text::Dump(ports::ClusterJson(node::MakeHttpConfig(cluster, 0, port)))};
  }
  const ports::PageFile* file = ports::FindPageFile(request.path);
  if (file == nullptr) {
    return ports::JsonError(404, "not_found", "nothing is served here");
  }
  // The page calls a node with TLS directly, because the relay would bypass the encryption.
  return ports::PageReply(*file, ports::OriginsOf(node::MakeHttpConfig(cluster, 0, port).sites));
}

/// If the cluster has keys, only an admin may run commands and read disks. The node itself checks
/// the token of a relayed request.
ports::Authenticator MakeAdminTokenRule(const config::Cluster& cluster) {
  if (!cluster.has_keys()) {
    return {};
  }
  return {
      .find_caller = [&cluster](const net::http::Request& request) -> Result<api::CallerPtr> {
        for (const config::Client& client : cluster.clients) {
          if (client.caller.role == api::Role::kAdmin && !request.token.empty() &&
              client.caller.token_hash == chain::Sha256(request.token)) {
            return api::MakeCaller(client.caller);
          }
        }
        return Status::Denied(
            "this needs the token of an admin in the cluster file; `cairn keys token` makes one");
      },
      .is_public =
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
    ::alarm(kDevInspectTimeoutSeconds);
    ::dup2(output[1], STDOUT_FILENO);
    ::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    ::execl("/proc/self/exe", "cairn", "inspect", directory.c_str(), "--json", nullptr);
    ::_exit(127);
  }
  ::close(output[1]);
  Result<std::string> json_text = system::ReadAll(output[0], kMaxDevInspectBytes);
  ::close(output[0]);
  if (pid > 0) {
    ::waitpid(pid, nullptr, 0);
  }
  return json_text;
}

net::http::Reply DevDiskReply(const std::string& directory, const std::string& power_loss) {
  const Result<std::string> json_text = InspectInChild(directory);
  text::Json disk = text::Json::parse(json_text.ok() ? json_text.value() : "", nullptr, false);
  if (!disk.is_object()) {
    return ports::JsonError(500, "other", "can't read " + directory + "; try `cairn verify`");
  }
  disk["power_loss"] = power_loss;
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

DevPageServer::DevPageServer(const DevSetup* setup, DevPower* power, ActionParser parse_action,
                             const std::function<void(const std::string&)>& warn)
    : setup_(setup),
      power_(power),
      parse_action_(std::move(parse_action)),
      tokens_(MakeAdminTokenRule(setup->cluster)),
      file_(setup->cluster),
      server_(&loop_,
              {.host = setup->listen.empty() ? "127.0.0.1" : setup->listen,
               .port = setup->port,
               .handler = [this](const net::http::ExchangePtr& exchange) { Serve(exchange); },
               .refusal_reply = ports::UsageError,
               .warn = warn,
               .checks_users = config::HttpChecksUsers(setup->cluster, setup->listen)}) {}

void DevPageServer::Serve(const net::http::ExchangePtr& exchange) {
  const net::http::Request& request = exchange->request();
  std::shared_ptr<const api::Caller> admin;
  if (Result<config::Cluster> read = config::LoadCluster(setup_->cluster.path); read.ok()) {
    file_ = std::move(read).value();
  }
  if (auto reply = ports::ScreenRequest(request, {.sites = {}, .is_dev = true}, tokens_, &admin)) {
    exchange->Send(*std::move(reply));
  } else if (config::HttpChecksUsers(file_, setup_->listen) &&
             !config::HttpChecksUsers(setup_->cluster, setup_->listen)) {
    // This port still admits every local user, and the nodes trust whatever it relays.
    exchange->Send(ports::JsonError(
        403, "denied", "the cluster file no longer admits other users: restart `cairn dev`"));
  } else if (request.method == "POST" && request.path == "/relay") {
    if (const Status relayed = relay_.Serve(exchange, file_); !relayed.ok()) {
      exchange->Send(ports::JsonError(400, "usage", relayed.message()));
    }
  } else if (request.method == "POST") {
    ServeDevAction(exchange, parse_action_, &loop_);
  } else if (request.path == "/disk") {
    ServeDisk(exchange);
  } else {
    exchange->Send(ServePage(request, file_, setup_->port));
  }
}

void DevPageServer::ServeDisk(const net::http::ExchangePtr& exchange) {
  const Result<std::uint64_t> number = ports::ParseNumberParameter(exchange->request(), "node", 0);
  const auto node =
      static_cast<NodeId>(number.ok() && number.value() <= kMaxNodes ? number.value() : 0);
  if (file_.Find(node) == nullptr) {
    return exchange->Send(
        ports::JsonError(400, "usage", "write node=N, with a node of the cluster file"));
  }
  const bool is_being_read = disk_waiters_.contains(node);
  std::erase_if(disk_waiters_[node],
                [](const net::http::ExchangePtr& waiter) { return !waiter->open(); });
  disk_waiters_[node].push_back(exchange);
  if (is_being_read) {
    return;
  }
  std::thread([this, node, directory = config::DefaultDataDirectory(file_, node),
               cached = disk_cache_[node]] {
    const DiskVersion changed{LastChangeIn(directory), power_->LastLoss(node)};
    const bool is_cached = changed == cached.first && cached.second.status == 200;
    loop_.Post([this, node, changed,
                reply = is_cached ? cached.second : DevDiskReply(directory, changed.second)] {
      disk_cache_[node] = {changed, reply};
      const auto waiting = disk_waiters_.extract(node);
      for (const net::http::ExchangePtr& reader : waiting.mapped()) {
        reader->Send(reply);
      }
    });
  }).detach();
}

}  // namespace cairn::dev
