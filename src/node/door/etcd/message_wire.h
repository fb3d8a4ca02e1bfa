#pragma once
// Messages in the form in which Protobuf sends them.

#include <google/protobuf/message.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace cairn::door::etcd {

/// False: the bytes are no such message, or it has more fields than any request needs. An empty operation
/// takes two bytes here, and a hundred in memory.
[[nodiscard]] bool ReadMessage(std::string_view bytes, google::protobuf::Message* message);
/// What precedes a message of so many bytes in this field of another one.
[[nodiscard]] std::string FieldPrefix(const google::protobuf::FieldDescriptor& field,
                                      std::size_t bytes);

}  // namespace cairn::door::etcd
