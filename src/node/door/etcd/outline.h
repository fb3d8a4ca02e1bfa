#pragma once
// A response as a sequence of pieces, so that it never has to be in memory as a whole.
//
// Protobuf messages concatenate, but gRPC states the length of a message before its first byte, and so does
// Protobuf for each message within. The outline keeps these lengths when it drops its pieces. After Rewind the
// same content is added again, and each piece can be sent as soon as it exists.

#include <cstddef>
#include <memory>
#include <vector>

#include "node/door/etcd/channel.h"

namespace cairn::door::etcd {

class Outline {
 public:
  /// `first` is the first piece, and has the type of the response.
  explicit Outline(std::unique_ptr<Message> first);

  /// The piece to which the next fields of the open message are added. Requires: Type is type().
  template <typename Type>
  [[nodiscard]] Type* Piece() {
    if (steps_.empty() || steps_.back().piece == nullptr) {
      steps_.push_back({.piece = std::make_unique<Type>()});
    }
    return static_cast<Type*>(steps_.back().piece.get());
  }
  /// Begins a message in this field of the open one.
  void Open(int field_number);
  void Close();
  /// The number of open messages within the response.
  [[nodiscard]] std::size_t depth() const { return open_.size(); }
  /// Of the innermost open message.
  [[nodiscard]] const google::protobuf::Descriptor* type() const {
    return open_.empty() ? type_ : open_.back().field->message_type();
  }

  /// Measures the pieces, and frees them.
  void Drop();
  /// Begins again. Requires: nothing was sent. The lengths are right if all open messages were closed.
  void Rewind();
  /// Sends the pieces, and frees them. `last`: they complete the response. Requires for gRPC: `last`, or
  /// the outline was rewound.
  void Send(Channel* channel, bool last);

 private:
  /// Adds a piece, or opens a message in a field, or with neither closes one.
  struct Step {
    std::unique_ptr<Message> piece = nullptr;
    const google::protobuf::FieldDescriptor* field = nullptr;
    std::size_t number = 0;  // of the opened message, in lengths_
  };

  /// Counts bytes for the innermost open message.
  void Count(std::size_t bytes);
  /// Counts the last piece, to which nothing more is added.
  void CountPiece();

  const google::protobuf::Descriptor* const type_;
  std::vector<Step> steps_;
  std::vector<Step> open_;
  std::size_t length_ = 0;            // of the response
  std::vector<std::size_t> lengths_;  // of the messages within, in the order of opening
  std::size_t opened_ = 0;
  bool is_rewound_ = false;
  bool has_begun_ = false;  // to send
};

}  // namespace cairn::door::etcd
