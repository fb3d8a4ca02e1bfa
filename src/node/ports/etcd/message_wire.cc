#include "node/ports/etcd/message_wire.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <array>
#include <cstddef>
#include <cstdint>

namespace cairn::ports::etcd {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;

constexpr std::size_t kMaxRequestFields = 50'000;
// Protobuf's own recursion limit.
constexpr int kMaxNestingDepth = 100;

/// Counts the fields, including those of nested messages, and stops at `limit`.
std::size_t CountFields(std::string_view bytes, const Descriptor& type, std::size_t limit,
                        int depth) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  std::size_t count = 0;
  while (count < limit) {
    const std::uint32_t tag = in.ReadTag();
    if (tag == 0) {
      break;
    }
    ++count;
    if (WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&in, tag)) {
        break;
      }
      continue;
    }
    std::uint32_t size = 0;
    const bool has_size = in.ReadVarint32(&size);
    const auto offset = static_cast<std::size_t>(in.CurrentPosition());
    if (!has_size || size > bytes.size() - offset) {
      break;
    }
    const FieldDescriptor* const field =
        type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    if (field != nullptr && field->message_type() != nullptr && depth < kMaxNestingDepth) {
      count +=
          CountFields(bytes.substr(offset, size), *field->message_type(), limit - count, depth + 1);
    }
    (void)in.Skip(static_cast<int>(size));
  }
  return count;
}

}  // namespace

bool ParseMessage(std::string_view bytes, google::protobuf::Message* message) {
  const bool may_have_many = bytes.size() > 2 * kMaxRequestFields;
  if (may_have_many &&
      CountFields(bytes, *message->GetDescriptor(), kMaxRequestFields, 0) >= kMaxRequestFields) {
    return false;
  }
  return message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::string EncodeFieldPrefix(const FieldDescriptor& field, std::size_t bytes) {
  std::array<std::uint8_t, 16> prefix{};  // Fits a 32-bit and a 64-bit varint.
  std::uint8_t* end = WireFormatLite::WriteTagToArray(
      field.number(), WireFormatLite::WIRETYPE_LENGTH_DELIMITED, prefix.data());
  end = google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(bytes, end);
  return {prefix.data(), end};
}

}  // namespace cairn::ports::etcd
