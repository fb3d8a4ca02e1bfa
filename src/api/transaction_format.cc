#include "api/transaction_format.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/limits.h"

namespace cairn::api {
namespace {

constexpr std::uint8_t kMinTxnFormatVersion = 1;
constexpr std::uint8_t kMaxTxnFormatVersion = 2;
constexpr std::uint8_t kGetTag = 1;
constexpr std::uint8_t kPutTag = 2;
constexpr std::uint8_t kDeleteTag = 3;
constexpr std::uint8_t kNestedTag = 4;
constexpr std::uint8_t kFirstFlag = 1;
constexpr std::uint8_t kSecondFlag = 2;
constexpr std::uint8_t kThirdFlag = 4;
/// Limits the comparisons and operations in all three lists together, including nested ones.
constexpr std::size_t kMaxElements = 3 * kMaxTxnOperations;

struct TxnParser : Reader {
  std::size_t elements_left = 0;  // How many more elements all lists together may have.
  ValueMapper map_value = nullptr;
  bool malformed = false;

  std::string Value() { return map_value != nullptr ? map_value(String()) : std::string(String()); }
};

Status Malformed() { return Status::Usage("the bytes of a transaction are malformed"); }

std::uint8_t RequiredFormatVersion(const Transaction& transaction) {
  const auto puts_into = [&transaction](const KeySpan& range) {
    return AnyOperation(transaction, [&range](const TxnOperation& operation) {
      const auto* const put = std::get_if<TxnPut>(&operation);
      return put != nullptr && put->key >= range.from &&
             (range.to->empty() || put->key < *range.to);
    });
  };
  const auto may_grow = [&puts_into](const TxnOperation& operation) {
    const auto* const del = std::get_if<TxnDelete>(&operation);
    return del != nullptr && del->keys.to && puts_into(del->keys);
  };
  return AnyOperation(transaction, may_grow) ? kMaxTxnFormatVersion : kMinTxnFormatVersion;
}

void Put(const KeySpan& keys, Writer& w) {
  w.U8(keys.to ? 1 : 0).String(keys.from);
  if (keys.to) {
    w.String(*keys.to);
  }
}

KeySpan ParseSpan(TxnParser& r) {
  const std::uint8_t kind = r.U8();
  KeySpan keys{std::string(r.String()), {}};
  if (kind == 1) {
    keys.to = r.String();
  }
  r.malformed = r.malformed || kind > 1;
  return keys;
}

std::uint8_t ParseFlags(TxnParser& r, std::uint8_t known) {
  const std::uint8_t flags = r.U8();
  r.malformed = r.malformed || (flags & ~known) != 0;
  return flags;
}

void Put(const Compare& compare, Writer& w) {
  Put(compare.keys, w);
  w.U8(static_cast<std::uint8_t>(compare.field)).U8(static_cast<std::uint8_t>(compare.relation));
  if (compare.field == Compare::Field::kValue) {
    w.String(compare.value);
  } else {
    w.U64(compare.number);
  }
}

Compare ParseCompare(TxnParser& r) {
  Compare compare;
  compare.keys = ParseSpan(r);
  const std::uint8_t field = r.U8();
  const std::uint8_t relation = r.U8();
  r.malformed = r.malformed || field < 1 ||
                field > static_cast<std::uint8_t>(Compare::Field::kLease) || relation < 1 ||
                relation > static_cast<std::uint8_t>(Compare::Relation::kGreater);
  compare.field = static_cast<Compare::Field>(field);
  compare.relation = static_cast<Compare::Relation>(relation);
  if (compare.field == Compare::Field::kValue) {
    compare.value = r.Value();
  } else {
    compare.number = r.U64();
  }
  return compare;
}

std::uint8_t PackFlags(bool first, bool second = false, bool third = false) {
  return static_cast<std::uint8_t>((first ? kFirstFlag : 0) | (second ? kSecondFlag : 0) |
                                   (third ? kThirdFlag : 0));
}

void PutLists(const Transaction& transaction, Writer& w);

struct OperationEncoder {
  Writer& w;

  void operator()(const TxnGet& get) const {
    w.U8(kGetTag);
    Put(get.keys, w);
    w.U64(get.limit).U8(PackFlags(get.keys_only, get.count_only, get.revision != 0));
    if (get.revision != 0) {
      w.U64(get.revision);
    }
  }
  void operator()(const TxnPut& put) const {
    w.U8(kPutTag).String(put.key).U64(put.lease);
    w.U8(PackFlags(put.previous, put.keep_value, put.keep_lease));
    if (!put.keep_value) {
      w.String(put.value);
    }
  }
  void operator()(const TxnDelete& del) const {
    w.U8(kDeleteTag);
    Put(del.keys, w);
    w.U8(PackFlags(del.previous));
  }
  void operator()(const Transaction& nested) const {
    w.U8(kNestedTag);
    PutLists(nested, w);
  }
};

void PutLists(const Transaction& transaction, Writer& w) {
  w.U32(static_cast<std::uint32_t>(transaction.compares.size()));
  for (const Compare& compare : transaction.compares) {
    Put(compare, w);
  }
  for (const auto* branch : {&transaction.then, &transaction.otherwise}) {
    w.U32(static_cast<std::uint32_t>(branch->size()));
    for (const TxnOperation& operation : *branch) {
      std::visit(OperationEncoder{w}, operation);
    }
  }
}

Transaction ParseLists(TxnParser& r);

TxnOperation ParseOperation(TxnParser& r) {
  switch (r.U8()) {
    case kGetTag: {
      TxnGet get{.keys = ParseSpan(r), .limit = r.U64()};
      const std::uint8_t flags = ParseFlags(r, kFirstFlag | kSecondFlag | kThirdFlag);
      get.keys_only = (flags & kFirstFlag) != 0;
      get.count_only = (flags & kSecondFlag) != 0;
      if ((flags & kThirdFlag) != 0) {
        get.revision = r.U64();
        r.malformed = r.malformed || get.revision == 0;
      }
      return get;
    }
    case kPutTag: {
      TxnPut put{.key = std::string(r.String()), .lease = r.U64()};
      const std::uint8_t flags = ParseFlags(r, kFirstFlag | kSecondFlag | kThirdFlag);
      put.previous = (flags & kFirstFlag) != 0;
      put.keep_value = (flags & kSecondFlag) != 0;
      put.keep_lease = (flags & kThirdFlag) != 0;
      put.value = put.keep_value ? std::string() : r.Value();
      r.malformed = r.malformed || (put.keep_lease && put.lease != 0);
      return put;
    }
    case kDeleteTag: {
      TxnDelete del{.keys = ParseSpan(r)};
      del.previous = ParseFlags(r, kFirstFlag) != 0;
      return del;
    }
    case kNestedTag:
      return ParseLists(r);
    default:
      r.malformed = true;
      return TxnGet{};
  }
}

/// Parses a list. The count is untrusted, so it is bounded, and the reader is checked at each step.
template <typename Element>
std::vector<Element> ParseList(TxnParser& r, Element (*parse)(TxnParser&)) {
  std::vector<Element> list;
  const std::uint32_t count = r.U32();
  r.malformed = r.malformed || count > r.elements_left;
  r.elements_left -= std::min<std::size_t>(count, r.elements_left);
  for (std::uint32_t i = 0; i < count && r.ok() && !r.malformed; ++i) {
    list.push_back(parse(r));
  }
  return list;
}

Transaction ParseLists(TxnParser& r) {
  return {ParseList(r, ParseCompare), ParseList(r, ParseOperation), ParseList(r, ParseOperation)};
}

void Put(const Entry& entry, Writer& w) {
  w.String(entry.key).String(entry.value).U64(entry.slot).U64(entry.revision).U64(entry.created);
  w.U64(entry.version).U64(entry.lease);
}

Entry ParseEntry(TxnParser& r) {
  Entry entry;
  entry.key = r.String();
  entry.value = r.String();
  entry.slot = r.U64();
  entry.revision = r.U64();
  entry.created = r.U64();
  entry.version = r.U64();
  entry.lease = r.U64();
  return entry;
}

TxnPart ParsePart(TxnParser& r) {
  TxnPart part;
  part.count = r.U64();
  part.more = r.U8() != 0;
  r.elements_left = r.left();  // Only the bytes limit the number of entries.
  part.entries = ParseList(r, ParseEntry);
  return part;
}

}  // namespace

std::string EncodeTransaction(const Transaction& transaction) {
  Writer w;
  w.U8(transaction.truncates_deletes ? kMinTxnFormatVersion : RequiredFormatVersion(transaction));
  PutLists(transaction, w);
  return w.Take();
}

Result<Transaction> DecodeUncheckedTransaction(std::string_view bytes, ValueMapper map_value) {
  TxnParser r{Reader(bytes), kMaxElements, map_value};
  const std::uint8_t version = r.U8();
  if (r.ok() && (version < kMinTxnFormatVersion || version > kMaxTxnFormatVersion)) {
    return Status::Usage("a transaction has format version " + std::to_string(version) +
                         ", and this program reads up to version " +
                         std::to_string(kMaxTxnFormatVersion));
  }
  Transaction transaction = ParseLists(r);
  const std::uint8_t required = RequiredFormatVersion(transaction);
  if (r.malformed || !r.AtEnd() || version > required) {
    return Malformed();
  }
  transaction.truncates_deletes = version < required;
  return transaction;
}

Result<Transaction> DecodeTransaction(std::string_view bytes, ValueMapper map_value) {
  Result<Transaction> transaction = DecodeUncheckedTransaction(bytes, map_value);
  Status status = transaction.ok() ? CheckTransaction(transaction.value()) : transaction.status();
  return status.ok() ? std::move(transaction) : std::move(status);
}

std::string EncodeResult(const TxnResult& result) {
  Writer w;
  w.U8(result.succeeded ? 1 : 0).U32(static_cast<std::uint32_t>(result.parts.size()));
  for (const TxnPart& part : result.parts) {
    w.U64(part.count).U8(part.more ? 1 : 0).U32(static_cast<std::uint32_t>(part.entries.size()));
    for (const Entry& entry : part.entries) {
      Put(entry, w);
    }
  }
  return w.Take();
}

Result<TxnResult> DecodeResult(std::string_view bytes) {
  TxnParser r{Reader(bytes), kMaxTxnOperations};
  TxnResult result;
  result.succeeded = r.U8() != 0;
  result.parts = ParseList(r, ParsePart);
  if (r.malformed || !r.AtEnd()) {
    return Malformed();
  }
  return result;
}

}  // namespace cairn::api
