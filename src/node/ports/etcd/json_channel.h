#pragma once
// JsonChannel carries one call of etcd's API over HTTP with JSON, in the format of etcd's gateway.

#include <memory>
#include <string>
#include <string_view>

#include "net/http/exchange.h"
#include "net/http/loop.h"
#include "node/ports/etcd/call_metrics.h"
#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/message_json.h"

namespace cairn::ports::etcd {

/// Returns the HTTP reply with which etcd's gateway reports this error.
[[nodiscard]] net::http::Reply ErrorReply(const RpcStatus& status);

class JsonChannel final : public Channel, public std::enable_shared_from_this<JsonChannel> {
 public:
  /// If `is_stream`, each message is a line `{"result":…}`, and an error is the last line.
  JsonChannel(Context context, net::http::Loop* loop, net::http::ExchangePtr exchange,
              bool is_stream, std::shared_ptr<MethodMetrics> metrics = nullptr);

  /// Passes the requests to `receiver`, and keeps it alive until the call ends. `requests` holds
  /// concatenated JSON documents, and must live as long as the exchange.
  void Serve(const std::shared_ptr<Receiver>& receiver, std::string_view requests);
  /// Sends the buffered output. The first call also sends the HTTP headers, with `status`.
  void Flush(int status = 200);

  RpcStatus Parse(const RawRequest& request, Message* message) const override;
  void Send(const Message& message) override;
  void BeginMessage(std::size_t bytes, const google::protobuf::FieldDescriptor* field) override;
  void AddChunk(const Message& chunk) override { writer_.AddChunk(chunk); }
  void AddSharedChunk(SharedChunk* chunk) override {
    writer_.AddChunk(*chunk->message, &chunk->json);
  }
  void EndMessage() override;
  [[nodiscard]] bool HasSpareCapacity(std::size_t bytes) const override;
  void AwaitCapacity(std::size_t bytes, CapacityCallback callback) override;
  void End(const RpcStatus& status) override;

 private:
  /// Passes a batch of requests to the receiver. The next follows once it has released them all.
  void Deliver();

  net::http::Loop* const loop_;
  const net::http::ExchangePtr exchange_;
  const bool is_stream_;
  CallTracker tracker_;
  std::shared_ptr<Receiver> receiver_;  // Null after the call has ended.
  std::string_view requests_;           // Not yet passed to the receiver.
  net::http::Loop::Timer deadline_;
  std::string buffer_;
  JsonChunkWriter writer_{&buffer_};
  bool has_sent_headers_ = false;
};

}  // namespace cairn::ports::etcd
