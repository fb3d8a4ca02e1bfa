#include "client/link/transport.h"

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <mutex>
#include <thread>
#include <utility>

#include "base/system/clock.h"
#include "client/link/client_link.h"
#include "core/chain/block_format.h"

namespace cairn::client {
namespace {

class LinkTransport final : public Transport {
 public:
  explicit LinkTransport(std::unique_ptr<ClientLink> link) : link_(std::move(link)) {}

  Status Send(std::uint64_t id, const api::CallBody& body) override {
    return link_->Send(id, body);
  }
  std::optional<api::ClientReply> Receive(int timeout_ms) override {
    return link_->Receive(timeout_ms);
  }
  [[nodiscard]] bool WasDropped() const override { return link_->WasDropped(); }
  bool Connected() override { return link_->Connected(); }
  std::optional<Micros> ProgressAt() override { return link_->ProgressAt(); }
  bool IsResolving() const override { return link_->IsResolving(); }
  std::string DescribeName() const override { return link_->DescribeName(); }
  bool IsListening() const override { return link_->IsListening(); }
  void MeantFor(const Hash& formed) override { link_->MeantFor(formed); }
  [[nodiscard]] ClientLink* link() const { return link_.get(); }

 private:
  std::unique_ptr<ClientLink> link_;
};

struct SharedMembers {
  std::mutex mutex;
  std::optional<KnownMembers> known;
};

void ShareMembers(Environment* environment) {
  const auto shared = std::make_shared<SharedMembers>();
  environment->keep_members = [shared](const KnownMembers& members) {
    const std::lock_guard lock(shared->mutex);
    const std::optional<KnownMembers>& known = shared->known;
    if (!known || known->era != members.era ||
        known->table.changed_slot < members.table.changed_slot) {
      shared->known = members;
    }
  };
  environment->recall_members = [shared] {
    const std::lock_guard lock(shared->mutex);
    return shared->known;
  };
}

void WaitForAny(const std::vector<Transport*>& transports, Micros until, int wakeup) {
  std::vector<ClientLink*> links;
  links.reserve(transports.size());
  for (Transport* transport : transports) {
    links.push_back(static_cast<LinkTransport*>(transport)->link());  // As `wait` requires.
  }
  const Micros now = system::MonotonicNow();
  ClientLink::WaitForAny(
      links, std::chrono::microseconds(until > now ? std::min(until - now, kSecond) : 0), wakeup);
}

/// Returns the paths whose owners this process accepts as the node's user. Nodes serve root, so root
/// accepts the user who controls the cluster file, or to whom it has given the node's directories.
std::vector<std::string> PathsOfNodeUser(const std::string& cluster_file, NodeId node) {
  namespace fs = std::filesystem;
  if (::geteuid() != 0) {
    return {};
  }
  std::error_code error;
  const std::string name = "node" + std::to_string(node);
  const fs::path folder = fs::canonical(fs::path(cluster_file).parent_path(), error);
  // systemd gives the first of these to the user of cairn@.service.
  std::vector<std::string> paths = {"/run/cairn-" + name, "/var/lib/cairn", folder,
                                    fs::canonical(cluster_file, error)};
  if ((fs::status(folder, error).permissions() & fs::perms::others_write) == fs::perms::none) {
    paths.push_back(folder / name);
  }
  return paths;
}

}  // namespace

Environment RealEnvironment(const config::Cluster& cluster) {
  Environment environment;
  environment.connect =
      [name = cluster.name, hash = chain::MakeGenesis(config::ParametersOf(cluster))->hash,
       own = cluster.own, insecure = cluster.insecure, path = cluster.path,
       context = std::shared_ptr<ClientContext>()](
          const config::NodeAddress& node) mutable -> Result<std::unique_ptr<Transport>> {
    if (context == nullptr) {
      Result<std::shared_ptr<ClientContext>> opened = ClientContext::Open();
      if (!opened.ok()) {
        return opened.status();
      }
      context = std::move(opened).value();
    }
    const auto keys = own != nullptr && node.key
                          ? std::optional(net::DialKeys{own->link, *node.key})
                          : std::nullopt;
    // Any user can listen at the port of a stopped node.
    const auto owners =
        keys || insecure ? std::nullopt : std::optional(PathsOfNodeUser(path, node.id));
    Result<std::unique_ptr<ClientLink>> link =
        ClientLink::Open(node.host, node.client_port, hash, name, context, keys, owners);
    if (!link.ok()) {
      return link.status();
    }
    return std::unique_ptr<Transport>(std::make_unique<LinkTransport>(std::move(link).value()));
  };
  environment.now = system::MonotonicNow;
  environment.sleep = [](Micros pause) {
    std::this_thread::sleep_for(std::chrono::microseconds(pause));
  };
  environment.random = system::RandomBits;
  environment.wait = WaitForAny;
  ShareMembers(&environment);
  return environment;
}

}  // namespace cairn::client
