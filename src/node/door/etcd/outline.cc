#include "node/door/etcd/outline.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <utility>

#include "node/door/etcd/message_wire.h"

namespace cairn::door::etcd {

Outline::Outline(std::unique_ptr<Message> first) : type_(first->GetDescriptor()) {
  steps_.push_back({.piece = std::move(first)});
}

void Outline::Count(std::size_t bytes) {
  if (!is_rewound_) {
    (open_.empty() ? length_ : lengths_[open_.back().number]) += bytes;
  }
}

void Outline::CountPiece() {
  if (!is_rewound_ && !steps_.empty() && steps_.back().piece != nullptr) {
    Count(steps_.back().piece->ByteSizeLong());
  }
}

void Outline::Open(int field_number) {
  CountPiece();
  const google::protobuf::FieldDescriptor* const field = type()->FindFieldByNumber(field_number);
  steps_.push_back({.field = field, .number = opened_});
  open_.push_back({.field = field, .number = opened_});
  lengths_.resize(std::max(lengths_.size(), ++opened_));
}

void Outline::Close() {
  CountPiece();
  const std::size_t length = lengths_[open_.back().number];
  const std::size_t prefix = FieldPrefix(*open_.back().field, length).size();
  open_.pop_back();
  Count(prefix + length);
  steps_.emplace_back();
}

void Outline::Drop() {
  CountPiece();
  steps_.clear();
}

void Outline::Rewind() {
  Drop();
  open_.clear();
  opened_ = 0;
  is_rewound_ = true;
}

void Outline::Send(Channel* channel, bool last) {
  if (last && !has_begun_ && steps_.size() == 1) {
    channel->Send(*steps_.front().piece);
    return steps_.clear();
  }
  CountPiece();
  if (!std::exchange(has_begun_, true)) {
    channel->Open(length_, nullptr);
  }
  for (const Step& step : std::exchange(steps_, {})) {
    if (step.piece != nullptr) {
      channel->Add(*step.piece);
    } else if (step.field != nullptr) {
      channel->Open(lengths_[step.number], step.field);
    } else {
      channel->Close();
    }
  }
  if (last) {
    channel->Close();
  }
}

}  // namespace cairn::door::etcd
