#pragma once
// A call of etcd's API over HTTP with JSON, in the forms of etcd's own gateway.

#include <memory>
#include <string>
#include <string_view>

#include "net/http/exchange.h"
#include "net/http/loop.h"
#include "node/door/etcd/call_counts.h"
#include "node/door/etcd/channel.h"
#include "node/door/etcd/message_json.h"

namespace cairn::door::etcd {

/// How clients of etcd are refused over HTTP.
[[nodiscard]] net::http::Reply ErrorReply(const Refusal& refusal);

class JsonChannel final : public Channel, public std::enable_shared_from_this<JsonChannel> {
 public:
  /// `is_stream`: each message is a line `{"result":…}`, and an error is the last line.
  JsonChannel(Context context, net::http::Loop* loop, net::http::ExchangePtr exchange,
              bool is_stream, std::shared_ptr<MethodCounts> counts = nullptr);

  /// Hands the requests to the receiver, and keeps it until the call is over. `requests` are JSON documents
  /// that follow each other, and must live as long as the exchange.
  void Serve(const std::shared_ptr<Receiver>& receiver, std::string_view requests);
  /// Sends what is written so far, and before that the head of a reply of unknown length.
  void Flush(int status = 200);

  Refusal Parse(const Incoming& request, Message* message) const override;
  void Send(const Message& message) override;
  void Open(std::size_t bytes, const google::protobuf::FieldDescriptor* field) override;
  void Add(const Message& piece) override { pieces_.Add(piece); }
  void Close() override;
  void AwaitRoom(std::size_t bytes, Room then) override;
  void End(const Refusal& status) override;

 private:
  /// Hands a batch of requests to the receiver. The next batch follows when it has released them all.
  void Deliver();

  net::http::Loop* const loop_;
  const net::http::ExchangePtr exchange_;
  const bool is_stream_;
  CountedCall counted_;
  std::shared_ptr<Receiver> receiver_;  // null: the call is over
  std::string_view requests_;           // that the receiver does not have yet
  net::http::Loop::Timer deadline_;
  std::string text_;  // that is not sent yet
  JsonPieces pieces_{&text_};
  bool has_begun_ = false;  // the reply
};

}  // namespace cairn::door::etcd
