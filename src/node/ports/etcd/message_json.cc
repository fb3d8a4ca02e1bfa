#include "node/ports/etcd/message_json.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cstddef>
#include <memory>

#include "base/text/json.h"

namespace cairn::ports::etcd {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

constexpr std::ptrdiff_t kMaxJsonObjects = 20'000;

bool HasUnknownEnumValue(const text::Json& json, const Descriptor& type);

bool HasUnknownEnumValue(const text::Json& value, const FieldDescriptor& field) {
  if (value.is_array()) {
    for (const text::Json& element : value) {
      if (HasUnknownEnumValue(element, field)) {
        return true;
      }
    }
    return false;
  }
  if (field.message_type() != nullptr) {
    return HasUnknownEnumValue(value, *field.message_type());
  }
  return field.enum_type() != nullptr && value.is_string() &&
         field.enum_type()->FindValueByName(value.get<std::string>()) == nullptr;
}

/// Returns whether any enum field has an unknown value. Protobuf ignores such values along with
/// unknown fields, which would silently change the meaning of the request.
bool HasUnknownEnumValue(const text::Json& json, const Descriptor& type) {
  if (!json.is_object()) {
    return false;
  }
  for (const auto& [name, value] : json.items()) {
    const FieldDescriptor* field = type.FindFieldByName(name);
    field = field == nullptr ? type.FindFieldByCamelcaseName(name) : field;
    if (field != nullptr && HasUnknownEnumValue(value, *field)) {
      return true;
    }
  }
  return false;
}

/// Returns the offset just past the first document, or npos.
std::size_t FindDocumentEnd(std::string_view text) {
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string) {
      i += c == '\\' ? 1 : 0;
      in_string = c != '"';
    } else if (c == '"') {
      in_string = true;
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      if (depth <= 1) {
        return i + 1;
      }
      --depth;
    }
  }
  return std::string_view::npos;
}

}  // namespace

std::string ToJson(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  // This fails only for strings that are not UTF-8, and all strings here come from cairn.
  (void)google::protobuf::util::MessageToJsonString(message, &json, options);
  return json;
}

RpcStatus FromJson(std::string_view json, google::protobuf::Message* message) {
  // An object takes a few bytes as JSON, but a hundred or more once parsed.
  if (std::ranges::count(json, '{') > kMaxJsonObjects) {
    return {GrpcCode::kInvalidArgument, "the request has too many parts"};
  }
  google::protobuf::util::JsonParseOptions options;
  if (google::protobuf::util::JsonStringToMessage({json.data(), json.size()}, message, options)
          .ok()) {
    return {};
  }
  message->Clear();
  options.ignore_unknown_fields = true;
  const auto status =
      google::protobuf::util::JsonStringToMessage({json.data(), json.size()}, message, options);
  if (!status.ok()) {
    return {GrpcCode::kInvalidArgument, std::string(status.message())};
  }
  return HasUnknownEnumValue(text::Json::parse(json, nullptr, false), *message->GetDescriptor())
             ? RpcStatus{GrpcCode::kInvalidArgument, "an enumeration has an unknown value"}
             : RpcStatus();
}

std::string_view ConsumeDocument(std::string_view* body) {
  const auto skip_space = [body] {
    body->remove_prefix(std::min(body->find_first_not_of(" \t\r\n"), body->size()));
  };
  skip_space();
  if (body->empty()) {
    return "{}";
  }
  const std::string_view document = body->substr(0, FindDocumentEnd(*body));
  body->remove_prefix(document.size());
  skip_space();
  return document;
}

void JsonChunkWriter::BeginField(const FieldDescriptor* field) {
  Object& object = open_.back();
  if (object.array == field) {
    *out_ += ',';
    return;
  }
  *out_ += object.array != nullptr ? "]," : object.is_empty ? "" : ",";
  *out_ += '"' + std::string(field->name()) + (field->is_repeated() ? "\":[" : "\":");
  object = {.is_empty = false, .array = field->is_repeated() ? field : nullptr};
}

void JsonChunkWriter::BeginMessage(const FieldDescriptor* field) {
  if (field != nullptr) {
    BeginField(field);
  }
  *out_ += '{';
  open_.emplace_back();
}

void JsonChunkWriter::AddChunk(const google::protobuf::Message& chunk, std::string* cache) {
  std::vector<const FieldDescriptor*> fields;
  chunk.GetReflection()->ListFields(chunk, &fields);
  const FieldDescriptor* const array = open_.back().array;
  if (fields.size() > 1 && fields.front() != array && std::ranges::count(fields, array) > 0) {
    // Continue the open array first, regardless of field numbers.
    const std::unique_ptr<google::protobuf::Message> rest(chunk.New());
    const std::unique_ptr<google::protobuf::Message> elements(chunk.New());
    rest->CopyFrom(chunk);
    chunk.GetReflection()->SwapFields(rest.get(), elements.get(), {array});
    AddChunk(*elements);
    AddChunk(*rest);
  } else if (!fields.empty()) {
    // Protobuf writes {"first":…,"last":…}. A trailing array stays open for the next chunk.
    std::string uncached;
    std::string& json = cache != nullptr ? *cache : uncached;
    if (json.empty()) {
      json = ToJson(chunk);
    }
    const std::size_t from = json.find(':') + (fields.front()->is_repeated() ? 2 : 1);
    const std::size_t to = json.size() - (fields.back()->is_repeated() ? 2 : 1);
    BeginField(fields.front());
    out_->append(json, from, to - from);
    open_.back().array = fields.back()->is_repeated() ? fields.back() : nullptr;
  }
}

void JsonChunkWriter::EndMessage() {
  *out_ += open_.back().array != nullptr ? "]}" : "}";
  open_.pop_back();
}

}  // namespace cairn::ports::etcd
