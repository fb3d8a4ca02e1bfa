#pragma once
// Messages as JSON, in the form of etcd's gateway: 64-bit numbers are strings, bytes are base64, and what
// has its standard value is left out.

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <vector>

#include "node/door/etcd/refusal.h"

namespace cairn::door::etcd {

/// One line, without its end.
[[nodiscard]] std::string ToJson(const google::protobuf::Message& message);
/// Fields that the message does not have are ignored; all else that does not fit is refused.
Refusal FromJson(std::string_view json, google::protobuf::Message* message);
/// Removes the first of the JSON documents that follow each other in a body, with the white space around it,
/// and returns it. An empty body has one, `{}`. What is no document is the last one.
[[nodiscard]] std::string_view TakeDocument(std::string_view* body);

/// Writes one message that comes in pieces, as Channel (channel.h) describes them.
class JsonPieces {
 public:
  /// Each function appends to `*out`, which its owner may empty at any time.
  explicit JsonPieces(std::string* out) : out_(out) {}

  /// Null: begins the outermost message.
  void Open(const google::protobuf::FieldDescriptor* field);
  void Add(const google::protobuf::Message& piece);
  void Close();
  [[nodiscard]] bool is_open() const { return !open_.empty(); }

 private:
  struct Object {
    bool is_empty = true;
    const google::protobuf::FieldDescriptor* array = nullptr;  // that is still open
  };

  /// Writes what precedes the next value of this field.
  void Begin(const google::protobuf::FieldDescriptor* field);

  std::string* const out_;
  std::vector<Object> open_;
};

}  // namespace cairn::door::etcd
