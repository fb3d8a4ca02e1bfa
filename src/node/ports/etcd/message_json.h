#pragma once
// Converts Protobuf messages to and from the JSON of etcd's gateway: 64-bit numbers are strings,
// bytes are base64, and fields with default values are omitted.

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <vector>

#include "node/ports/etcd/rpc_status.h"

namespace cairn::ports::etcd {

/// Returns a single line, without a newline.
[[nodiscard]] std::string ToJson(const google::protobuf::Message& message);
/// Ignores unknown fields, and returns kInvalidArgument for any other mismatch.
RpcStatus FromJson(std::string_view json, google::protobuf::Message* message);
/// Removes the first JSON document and the white space around it from `body`, and returns the
/// document. Returns `{}` for an empty body, and the whole rest if no document ends in it.
[[nodiscard]] std::string_view ConsumeDocument(std::string_view* body);

/// Writes one message that arrives in chunks, as described in channel.h.
class JsonChunkWriter {
 public:
  /// Appends all output to `*out`, which the owner may clear at any time.
  explicit JsonChunkWriter(std::string* out) : out_(out) {}

  /// Begins a nested message in `field`, or the outermost message if `field` is null.
  void BeginMessage(const google::protobuf::FieldDescriptor* field);
  /// `cache`, if not null, keeps the chunk's JSON for later calls with the same chunk.
  void AddChunk(const google::protobuf::Message& chunk, std::string* cache = nullptr);
  void EndMessage();
  [[nodiscard]] bool is_open() const { return !open_.empty(); }

 private:
  struct Object {
    bool is_empty = true;
    const google::protobuf::FieldDescriptor* array = nullptr;  // The array that is still open.
  };

  /// Writes what precedes the next value of this field.
  void BeginField(const google::protobuf::FieldDescriptor* field);

  std::string* const out_;
  std::vector<Object> open_;
};

}  // namespace cairn::ports::etcd
