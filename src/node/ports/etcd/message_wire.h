#pragma once
// Helpers for Protobuf's binary wire format: bounded parsing, and encoding a message in chunks.

#include <google/protobuf/message.h>

#include <cstddef>
#include <string>
#include <string_view>

namespace cairn::ports::etcd {

/// Returns false if the bytes are malformed or have more fields than any request needs. The limit
/// bounds memory: an empty operation takes two bytes on the wire, but a hundred once parsed.
[[nodiscard]] bool ParseMessage(std::string_view bytes, google::protobuf::Message* message);
/// Returns the tag and length that precede a nested message of size `bytes` in `field`.
[[nodiscard]] std::string EncodeFieldPrefix(const google::protobuf::FieldDescriptor& field,
                                            std::size_t bytes);

}  // namespace cairn::ports::etcd
