#pragma once
// ResponseBuilder holds a response as a sequence of chunks, so that it never has to fit in memory.
//
// Protobuf messages can be concatenated, but gRPC needs the length of a message before its first
// byte, and so does Protobuf for each nested message. The builder keeps these lengths when it
// discards chunks. After Rewind, the caller adds the same content again, and can send each chunk as
// soon as it exists.

#include <cstddef>
#include <memory>
#include <vector>

#include "node/ports/etcd/channel.h"

namespace cairn::ports::etcd {

class ResponseBuilder {
 public:
  /// `first` is the first chunk, and has the type of the response.
  explicit ResponseBuilder(std::unique_ptr<Message> first);

  /// Returns the chunk for the next fields of the open message. Requires: Type matches type().
  template <typename Type>
  [[nodiscard]] Type* CurrentChunk() {
    if (steps_.empty() || steps_.back().chunk == nullptr) {
      steps_.push_back({.chunk = std::make_unique<Type>()});
    }
    return static_cast<Type*>(steps_.back().chunk.get());
  }
  /// Begins a nested message in this field of the open message.
  void BeginMessage(int field_number);
  void EndMessage();
  /// Returns the number of open nested messages.
  [[nodiscard]] std::size_t depth() const { return open_.size(); }
  /// Returns the type of the innermost open message.
  [[nodiscard]] const google::protobuf::Descriptor* type() const {
    return open_.empty() ? type_ : open_.back().field->message_type();
  }

  /// Adds the sizes of the chunks to the lengths, and frees the chunks.
  void DiscardChunks();
  /// Starts over. Requires: nothing was sent. The lengths are valid if all nested messages ended.
  void Rewind();
  /// Sends and frees the chunks. `last` means that they complete the response. For gRPC, either
  /// `last` must be true or Rewind must have been called.
  void Send(Channel* channel, bool last);

 private:
  /// Adds `chunk`, or begins a message in `field`, or ends a message if both are null.
  struct Step {
    std::unique_ptr<Message> chunk = nullptr;
    const google::protobuf::FieldDescriptor* field = nullptr;
    std::size_t index = 0;  // Into lengths_, for the message that begins.
  };

  /// Adds `bytes` to the length of the innermost open message.
  void AddLength(std::size_t bytes);
  /// Counts the last chunk, which must be complete.
  void CountLastChunk();

  const google::protobuf::Descriptor* const type_;
  std::vector<Step> steps_;
  std::vector<Step> open_;
  std::size_t response_length_ = 0;
  std::vector<std::size_t> nested_lengths_;  // In the order in which the messages begin.
  std::size_t next_index_ = 0;
  bool is_rewound_ = false;
  bool has_begun_sending_ = false;
};

}  // namespace cairn::ports::etcd
