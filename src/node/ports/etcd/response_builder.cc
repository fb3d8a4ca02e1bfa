#include "node/ports/etcd/response_builder.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <utility>

#include "node/ports/etcd/message_wire.h"

namespace cairn::ports::etcd {

ResponseBuilder::ResponseBuilder(std::unique_ptr<Message> first) : type_(first->GetDescriptor()) {
  steps_.push_back({.chunk = std::move(first)});
}

void ResponseBuilder::AddLength(std::size_t bytes) {
  if (!is_rewound_) {
    (open_.empty() ? response_length_ : nested_lengths_[open_.back().index]) += bytes;
  }
}

void ResponseBuilder::CountLastChunk() {
  if (!is_rewound_ && !steps_.empty() && steps_.back().chunk != nullptr) {
    AddLength(steps_.back().chunk->ByteSizeLong());
  }
}

void ResponseBuilder::BeginMessage(int field_number) {
  CountLastChunk();
  const google::protobuf::FieldDescriptor* const field = type()->FindFieldByNumber(field_number);
  steps_.push_back({.field = field, .index = next_index_});
  open_.push_back({.field = field, .index = next_index_});
  nested_lengths_.resize(std::max(nested_lengths_.size(), ++next_index_));
}

void ResponseBuilder::EndMessage() {
  CountLastChunk();
  const std::size_t length = nested_lengths_[open_.back().index];
  const std::size_t prefix = EncodeFieldPrefix(*open_.back().field, length).size();
  open_.pop_back();
  AddLength(prefix + length);
  steps_.emplace_back();
}

void ResponseBuilder::DiscardChunks() {
  CountLastChunk();
  steps_.clear();
}

void ResponseBuilder::Rewind() {
  DiscardChunks();
  open_.clear();
  next_index_ = 0;
  is_rewound_ = true;
}

void ResponseBuilder::Send(Channel* channel, bool last) {
  if (last && !has_begun_sending_ && steps_.size() == 1) {
    channel->Send(*steps_.front().chunk);
    return steps_.clear();
  }
  CountLastChunk();
  if (!std::exchange(has_begun_sending_, true)) {
    channel->BeginMessage(response_length_, nullptr);
  }
  for (const Step& step : std::exchange(steps_, {})) {
    if (step.chunk != nullptr) {
      channel->AddChunk(*step.chunk);
    } else if (step.field != nullptr) {
      channel->BeginMessage(nested_lengths_[step.index], step.field);
    } else {
      channel->EndMessage();
    }
  }
  if (last) {
    channel->EndMessage();
  }
}

}  // namespace cairn::ports::etcd
