#include "cli/dev/dev_orders.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr char kDevSocket[] = "/dev.sock";
constexpr std::size_t kMostOrderBytes = 16 * 1024;
constexpr int kOrderBacklog = 16;
constexpr int kSecondsForAnOrder = 5;
// Longer than a membership change may take.
constexpr int kSecondsForAnAnswer = 120;
constexpr std::chrono::milliseconds kPauseAfterFailedAccept{100};

/// Creates a socket, and calls `attach` (bind or connect). On failure, returns an invalid
/// descriptor and sets errno. The address goes through /proc/self/fd to fit into 108 bytes.
storage::FileDescriptor AttachDevSocket(const std::string& folder,
                                        int (*attach)(int, const sockaddr*, socklen_t)) {
  const storage::FileDescriptor directory(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!directory.valid()) {
    return {};
  }
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = "/proc/self/fd/" + std::to_string(directory.get()) + kDevSocket;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  storage::FileDescriptor line(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  const bool works = line.valid() && attach(line.get(), reinterpret_cast<const sockaddr*>(&address),
                                            sizeof address) == 0;
  return works ? std::move(line) : storage::FileDescriptor();  // Closing leaves errno unchanged.
}

/// Returns "" if the peer has closed the connection, and nullopt after a timeout.
std::optional<std::string> ReceiveDevMessage(int line, int seconds) {
  const timeval limit{.tv_sec = seconds, .tv_usec = 0};
  (void)::setsockopt(line, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  std::string message(kMostOrderBytes, '\0');
  ssize_t count = -1;
  do {
    count = ::recv(line, message.data(), message.size(), 0);
  } while (count < 0 && errno == EINTR);
  if (count < 0 && errno == EAGAIN) {
    return std::nullopt;
  }
  message.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  return message;
}

void SendDevMessage(int line, const std::string& message) {
  // A loss shows as a missing reply.
  (void)::send(line, message.data(), message.size(), MSG_NOSIGNAL);
}

}  // namespace

Status TakeDevOrders(const std::string& folder,
                     std::function<Result<std::string>(const std::string& order)> obey) {
  const std::string path = folder + kDevSocket;
  EndDevOrders(folder);  // A killed process may have left its socket.
  storage::FileDescriptor listener = AttachDevSocket(folder, ::bind);
  if (!listener.valid() || ::chmod(path.c_str(), 0600) != 0 ||
      ::listen(listener.get(), kOrderBacklog) != 0) {
    return Status::Other("can't create the socket " + path + ": " + storage::ErrnoText(errno) +
                         "; `cairn dev kill`, `start` and `stop` need a folder on a local disk");
  }
  std::thread([listener = std::move(listener), obey = std::move(obey)] {
    for (;;) {
      storage::FileDescriptor line(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (!line.valid()) {
        std::this_thread::sleep_for(kPauseAfterFailedAccept);
        continue;
      }
      std::thread([line = std::move(line), &obey] {
        if (const auto order = ReceiveDevMessage(line.get(), kSecondsForAnOrder)) {
          const Result<std::string> done = obey(*order);
          SendDevMessage(line.get(), static_cast<char>(done.status().code()) +
                                         (done.ok() ? done.value() : done.status().message()));
        }
      }).detach();
    }
  }).detach();
  return Status::Ok();
}

void EndDevOrders(const std::string& folder) { ::unlink((folder + kDevSocket).c_str()); }

Result<std::string> SendDevOrder(const std::string& folder, const std::string& order) {
  const storage::FileDescriptor line = AttachDevSocket(folder, ::connect);
  if (!line.valid()) {
    return errno == EACCES ? Status::Denied("the `cairn dev` in " + folder +
                                            " belongs to another user; run this as that user")
                           : Status::Unavailable("no `cairn dev` is running in " + folder +
                                                 "; `cairn dev DIR --background` starts one, and "
                                                 "--config FILE names another cluster");
  }
  SendDevMessage(line.get(), order);
  const std::optional<std::string> answer = ReceiveDevMessage(line.get(), kSecondsForAnAnswer);
  if (answer && answer->empty() && order == kStopAll) {
    return std::string();
  }
  if (!answer || answer->empty()) {
    return Status::Unknown("the `cairn dev` in " + folder +
                           " did not answer; `cairn status` shows the nodes");
  }
  const auto code = static_cast<Code>(answer->front());
  return code == Code::kOk ? Result<std::string>(answer->substr(1))
                           : Status(code, answer->substr(1));
}

Result<std::string> OrderEachNode(
    const std::string& command, const std::vector<NodeId>& nodes,
    const std::function<Result<std::string>(const std::string& order)>& run) {
  const bool continues = command == "kill" || command == "stop" || command == "start";
  std::string lines;
  Status errors;
  for (const NodeId node : nodes.empty() ? std::vector<NodeId>{0} : nodes) {
    const Result<std::string> done = run(command + (node == 0 ? "" : " " + std::to_string(node)));
    if (done.ok()) {
      lines += (lines.empty() || done->empty() ? "" : "\n") + done.value();
      continue;
    }
    errors = Status(done.status().code(),
                    errors.message() + (errors.ok() ? "" : "; ") + done.status().message());
    if (!continues || errors.code() != Code::kUsage) {
      break;
    }
  }
  return errors.ok() ? Result<std::string>(lines) : errors;
}

}  // namespace cairn::cli
