#include "core/kv/record.h"

#include "base/common/check.h"

namespace cairn::kv {

EncodedRecordHead::EncodedRecordHead(const RecordHead& head) : bytes_() {
  char* end = bytes_.data();
  *end++ = static_cast<char>((head.is_delta ? kDeltaFlag : 0) | (head.placed ? kPlacedFlag : 0) |
                             (head.separate ? kSeparateFlag : 0));
  for (const std::uint64_t number :
       {head.slot, head.revision, head.revision - head.created, head.version, head.lease}) {
    end = PutVarint(number, end);
  }
  size_ = static_cast<std::size_t>(end - bytes_.data());
}

void EncodeRecord(const RecordHead& head, std::string_view value, std::string* record) {
  record->assign(EncodedRecordHead(head).view()).append(value);
}

RecordHead DecodeRecord(std::string_view record, std::string_view* value) {
  Reader r(record);
  RecordHead head;
  const std::uint8_t flags = r.U8();
  head.is_delta = (flags & kDeltaFlag) != 0;
  head.placed = (flags & kPlacedFlag) != 0;
  head.separate = (flags & kSeparateFlag) != 0;
  head.slot = r.Varint();
  head.revision = r.Varint();
  head.created = head.revision - r.Varint();
  head.version = r.Varint();
  head.lease = r.Varint();
  CAIRN_CHECK(r.ok(), "an entry of the state is whole");
  *value = r.Raw(r.left());
  return head;
}

std::size_t RecordSize(std::string_view record) {
  constexpr std::size_t kSizeAndChecksum = 4 + 8;
  return IsSeparate(record) ? record.size() - kSizeAndChecksum + ValueSize(record) : record.size();
}

std::size_t ValueSize(std::string_view record) {
  std::string_view value;
  return DecodeRecord(record, &value).separate ? Reader(value).U32() : value.size();
}

MergedRecord::MergedRecord(std::optional<std::string_view> older, std::string_view newer)
    : head_(Merge(older, newer)) {}

std::string MergedRecord::ToString() const {
  std::string text;
  text.reserve(head().size() + value_.size());
  text.append(head()).append(value_);
  return text;
}

RecordHead MergedRecord::Merge(std::optional<std::string_view> older, std::string_view newer) {
  RecordHead head = DecodeRecord(newer, &value_);
  if (head.is_delta) {
    head.is_delta = false;
    if (older) {
      std::string_view replaced;
      RecordHead before = DecodeRecord(*older, &replaced);
      if (before.revision == head.revision) {
        is_delta_ = before.is_delta;
        before.placed = head.placed;
        before.separate = head.separate;
        return before;  // the older record already contains the newer one
      }
      head.is_delta = before.is_delta;
      head.created = before.created;
      head.version += before.version;
    }
  }
  is_delta_ = head.is_delta;
  return head;
}

}  // namespace cairn::kv
