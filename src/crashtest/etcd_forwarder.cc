#include "crashtest/etcd_forwarder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <thread>

#include "base/common/return_if_error.h"
#include "base/system/file.h"
#include "base/text/number.h"
#include "crashtest/application.h"
#include "net/wire/tcp.h"
#include "offline/new_cluster_text.h"
#include "storage/files/files.h"

namespace cairn::crashtest {
namespace {

using SharedSocket = std::shared_ptr<storage::FileDescriptor>;

constexpr std::string_view kListenFlag = "--listen-client-urls=http://";

/// Copies bytes until either side closes, and then shuts down both sockets.
void CopyBytes(const SharedSocket& from, const SharedSocket& to) {
  std::array<char, 16384> buffer{};
  ssize_t size = 0;
  while ((size = ::recv(from->get(), buffer.data(), buffer.size(), 0)) > 0 &&
         ::send(to->get(), buffer.data(), static_cast<std::size_t>(size), MSG_NOSIGNAL) == size) {
  }
  ::shutdown(from->get(), SHUT_RDWR);
  ::shutdown(to->get(), SHUT_RDWR);
}

void ForwardConnection(int accepted, std::uint16_t etcd_port) {
  const auto client = std::make_shared<storage::FileDescriptor>(accepted);
  const auto node = std::make_shared<storage::FileDescriptor>(::socket(AF_INET, SOCK_STREAM, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(etcd_port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(node->get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) {
    net::TuneConnection(client->get());
    net::TuneConnection(node->get());
    std::thread(CopyBytes, client, node).detach();
    std::thread(CopyBytes, node, client).detach();
  }
}

}  // namespace

Status ExportEtcdForwarder(const std::string& folder, std::uint16_t etcd_port) {
  std::error_code ignored;
  const std::string binary = std::filesystem::read_symlink("/proc/self/exe", ignored);
  const std::string path = folder + "/etcd";
  // envtest discards the output of its etcd, so errors go to the command's output.
  const std::string script = fmt::format("#!/bin/sh\nexec {} crashtest {} {} -- \"$@\" 2>>{}\n",
                                         offline::ShellQuote(binary), kForwardOption, etcd_port,
                                         offline::ShellQuote(folder + kCommandOutputFile));
  const system::FileError error = system::CreateFile(path, script, 0700);
  ::setenv("TEST_ASSET_ETCD", path.c_str(), 1);
  return error.error_number == 0 ? Status::Ok()
                                 : storage::SystemError("create", path, error.error_number);
}

Status RunEtcdForwarder(std::uint16_t etcd_port, const std::vector<std::string>& flags,
                        std::ostream* out) {
  if (std::ranges::count(flags, "--help") > 0) {
    *out << "Forwards " << kListenFlag << "HOST:PORT to the cluster of `cairn crashtest`.\n";
    return Status::Ok();
  }
  if (etcd_port == 0) {
    return Status::Usage("envtest knows only one endpoint; leave out --endpoints");
  }
  const char* const script = std::getenv("TEST_ASSET_ETCD");
  const storage::FileDescriptor lock(::open(script != nullptr ? script : "", O_RDONLY));
  if (lock.valid() && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return Status::Usage("another envtest uses this cluster; test one Go package at a time");
  }
  const auto flag = std::ranges::find_if(
      flags, [](const std::string& each) { return each.starts_with(kListenFlag); });
  const std::string address = flag == flags.end() ? "" : flag->substr(kListenFlag.size());
  const std::size_t colon = address.rfind(':');
  const auto port = text::ParseNumber(address.substr(colon + 1), UINT16_MAX);
  if (colon == std::string::npos || !port) {
    return Status::Usage(fmt::format("$TEST_ASSET_ETCD needs {}HOST:PORT", kListenFlag));
  }
  const Result<int> listener = net::ListenAt(
      address.substr(0, colon), static_cast<std::uint16_t>(*port), "--listen-client-urls");
  CAIRN_RETURN_IF_ERROR(listener.status());
  for (pollfd waiting{listener.value(), POLLIN, 0};; ::poll(&waiting, 1, -1)) {
    if (const int accepted = ::accept(listener.value(), nullptr, nullptr); accepted >= 0) {
      ForwardConnection(accepted, etcd_port);
    }
  }
}

}  // namespace cairn::crashtest
