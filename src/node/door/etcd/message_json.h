#pragma once
// Converts Protobuf messages to and from the JSON of etcd's gateway: 64-bit numbers are strings,
// bytes are base64, and fields with default values are omitted.

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <vector>

#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// Returns a single line, without a newline.
[[nodiscard]] std::string ToJson(const google::protobuf::Message& message);
/// Ignores unknown fields, and returns kInvalidArgument for any other mismatch.
Refusal FromJson(std::string_view json, google::protobuf::Message* message);
/// Removes the first JSON document and the white space around it from `body`, and returns the
/// document. Returns `{}` for an empty body, and the whole rest if no document ends in it.
[[nodiscard]] std::string_view TakeDocument(std::string_view* body);

/// Writes one message that arrives in chunks, as described in channel.h.
class JsonPieces {
 public:
  /// Appends all output to `*out`, which the owner may clear at any time.
  explicit JsonPieces(std::string* out) : out_(out) {}

  /// Begins a nested message in `field`, or the outermost message if `field` is null.
  void Open(const google::protobuf::FieldDescriptor* field);
  void Add(const google::protobuf::Message& piece);
  void Close();
  [[nodiscard]] bool is_open() const { return !open_.empty(); }

 private:
  struct Object {
    bool is_empty = true;
    const google::protobuf::FieldDescriptor* array = nullptr;  // The array that is still open.
  };

  /// Writes what precedes the next value of this field.
  void Begin(const google::protobuf::FieldDescriptor* field);

  std::string* const out_;
  std::vector<Object> open_;
};

}  // namespace cairn::door::etcd
