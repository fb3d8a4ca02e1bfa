#pragma once
// A gRPC client for tests: one connection, one thread. It can also send what no library would.

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "net/grpc/framing.h"

struct nghttp2_session;

namespace cairn::net::grpc::testing {

class GrpcClient {
 public:
  struct Reply {
    std::vector<std::string> messages = {};
    std::string http_status = {};
    std::string code = {};  ///< Of gRPC; empty: the call has not ended.
    std::string text = {};
    bool is_reset = false;
  };
  using Headers = std::vector<std::pair<std::string, std::string>>;

  explicit GrpcClient(std::uint16_t port);
  ~GrpcClient();
  GrpcClient(const GrpcClient&) = delete;
  GrpcClient& operator=(const GrpcClient&) = delete;

  /// Begins a call, and returns its number. The headers come after those that each call has. `server`: as
  /// the client names it.
  std::int32_t Begin(const std::string& path, const Headers& headers = {},
                     const std::string& server = "any");
  /// Sends bytes of the call: a message is one with its frame.
  void Send(std::int32_t call, const std::string& bytes);
  /// Sends no more.
  void EndRequest(std::int32_t call);
  void Reset(std::int32_t call);
  /// Stops or resumes the reading of a call: its window stays as it is, while that of the connection opens.
  void Pause(std::int32_t call);
  void Resume(std::int32_t call);
  /// Reads until it is so, or the connection ends.
  const Reply& Await(std::int32_t call, const std::function<bool(const Reply&)>& is_so);
  /// Sends a ping, and waits for the answer.
  void Ping();
  /// Reads until the connection ends. True if the server has sent GOAWAY before that.
  [[nodiscard]] bool EndsWithGoAway();
  /// A call with one request.
  Reply Call(const std::string& path, const std::string& message, const Headers& headers = {},
             const std::string& server = "any");

 private:
  struct Callbacks;
  struct Outgoing {
    std::string bytes = {};
    bool is_last = false;
  };
  void Flush();
  /// False: the connection has ended.
  bool Read();

  int fd_;
  bool pinged_ = false;  // a ping has its answer
  bool went_away_ = false;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, Outgoing> outgoing_;
  std::map<std::int32_t, Reply> replies_;
  std::map<std::int32_t, Reader> readers_;
  std::map<std::int32_t, std::size_t> paused_;  // with the bytes that their windows lack
};

}  // namespace cairn::net::grpc::testing
