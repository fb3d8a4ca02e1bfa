#include "dev/dev_control.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <optional>
#include <thread>
#include <utility>

#include "storage/files/files.h"

namespace cairn::dev {
namespace {

constexpr char kDevSocket[] = "/dev.sock";
constexpr std::size_t kMaxDevMessageBytes = 16 * 1024;
constexpr int kDevSocketBacklog = 16;
constexpr int kDevRequestTimeoutSeconds = 5;
// Longer than a membership change may take.
constexpr int kDevReplyTimeoutSeconds = 120;
constexpr std::chrono::milliseconds kDevAcceptRetryDelay{100};

/// Creates a socket, and calls `attach` (bind or connect). On failure, returns an invalid
/// descriptor and sets errno. The address goes through /proc/self/fd to fit into 108 bytes.
storage::FileDescriptor OpenDevSocket(const std::string& folder,
                                      int (*attach)(int, const sockaddr*, socklen_t)) {
  const storage::FileDescriptor directory(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!directory.valid()) {
    return {};
  }
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = "/proc/self/fd/" + std::to_string(directory.get()) + kDevSocket;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  storage::FileDescriptor fd(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const bool is_attached =
      fd.valid() &&
      attach(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  return is_attached ? std::move(fd)
                     : storage::FileDescriptor();  // Closing leaves errno unchanged.
}

/// Returns "" if the peer has closed the connection, and nullopt after a timeout.
std::optional<std::string> ReceiveDevMessage(int connection, int seconds) {
  const timeval limit{.tv_sec = seconds, .tv_usec = 0};
  (void)::setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  std::string message(kMaxDevMessageBytes, '\0');
  ssize_t count = -1;
  do {
    count = ::recv(connection, message.data(), message.size(), 0);
  } while (count < 0 && errno == EINTR);
  if (count < 0 && errno == EAGAIN) {
    return std::nullopt;
  }
  message.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  return message;
}

void SendDevMessage(int connection, const std::string& message) {
  // A loss shows as a missing reply.
  (void)::send(connection, message.data(), message.size(), MSG_NOSIGNAL);
}

}  // namespace

Status StartDevControlServer(
    const std::string& folder,
    std::function<Result<std::string>(const std::string& request)> handler) {
  const std::string path = folder + kDevSocket;
  RemoveDevSocket(folder);  // A killed process may have left its socket.
  storage::FileDescriptor listener = OpenDevSocket(folder, ::bind);
  if (!listener.valid() || ::chmod(path.c_str(), 0600) != 0 ||
      ::listen(listener.get(), kDevSocketBacklog) != 0) {
    return Status::Other("can't create the socket " + path + ": " + storage::ErrnoText(errno) +
                         "; `cairn dev kill`, `start` and `stop` need a folder on a local disk");
  }
  std::thread([listener = std::move(listener), handler = std::move(handler)] {
    for (;;) {
      storage::FileDescriptor connection(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (!connection.valid()) {
        std::this_thread::sleep_for(kDevAcceptRetryDelay);
        continue;
      }
      std::thread([connection = std::move(connection), &handler] {
        if (const auto request = ReceiveDevMessage(connection.get(), kDevRequestTimeoutSeconds)) {
          const Result<std::string> result = handler(*request);
          SendDevMessage(connection.get(),
                         static_cast<char>(result.status().code()) +
                             (result.ok() ? result.value() : result.status().message()));
          if (*request == kDevStopRequest) {
            ::kill(::getpid(), SIGTERM);
            for (;;) {
              ::pause();  // The client waits until the exit closes the connection.
            }
          }
        }
      }).detach();
    }
  }).detach();
  return Status::Ok();
}

void RemoveDevSocket(const std::string& folder) { ::unlink((folder + kDevSocket).c_str()); }

Result<std::string> SendDevRequest(const std::string& folder, const std::string& request) {
  const storage::FileDescriptor connection = OpenDevSocket(folder, ::connect);
  if (!connection.valid()) {
    return errno == EACCES ? Status::Denied("the `cairn dev` in " + folder +
                                            " belongs to another user; run this as that user")
                           : Status::Unavailable("no `cairn dev` is running in " + folder +
                                                 "; `cairn dev DIR --background` starts one, and "
                                                 "--config FILE names another cluster");
  }
  SendDevMessage(connection.get(), request);
  const std::optional<std::string> reply =
      ReceiveDevMessage(connection.get(), kDevReplyTimeoutSeconds);
  if (request == kDevStopRequest && reply) {
    (void)ReceiveDevMessage(connection.get(), kDevReplyTimeoutSeconds);  // Waits for the exit.
    if (reply->empty()) {
      return std::string();  // Another stop came first.
    }
  }
  if (!reply || reply->empty()) {
    return Status::Unknown("the `cairn dev` in " + folder +
                           " did not answer; `cairn status` shows the nodes");
  }
  const auto code = static_cast<Code>(reply->front());
  return code == Code::kOk ? Result<std::string>(reply->substr(1)) : Status(code, reply->substr(1));
}

Result<std::string> RunForEachNode(
    const std::string& command, const std::vector<NodeId>& nodes,
    const std::function<Result<std::string>(const std::string& request)>& run) {
  const bool continues = command == "kill" || command == "stop" || command == "start";
  std::string lines;
  Status errors;
  for (const NodeId node : nodes.empty() ? std::vector<NodeId>{0} : nodes) {
    const Result<std::string> result = run(command + (node == 0 ? "" : " " + std::to_string(node)));
    if (result.ok()) {
      lines += (lines.empty() || result->empty() ? "" : "\n") + result.value();
      continue;
    }
    errors = Status(result.status().code(),
                    errors.message() + (errors.ok() ? "" : "; ") + result.status().message());
    if (!continues || (errors.code() != Code::kUsage && errors.code() != Code::kIntegrity)) {
      break;
    }
  }
  return errors.ok() ? Result<std::string>(lines) : errors;
}

}  // namespace cairn::dev
