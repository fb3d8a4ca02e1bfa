#include "cli/render/transaction_text.h"

#include <utility>
#include <vector>

#include "api/json/transaction_names.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "cli/render/entry_text.h"

namespace cairn::cli {
namespace {

using api::Compare;
using api::KeySpan;
using api::TxnDelete;
using api::TxnGet;
using api::TxnPut;

std::string SpanText(const KeySpan& keys) {
  const std::string from = text::Quote(keys.from);
  return !keys.to           ? from
         : keys.to->empty() ? "from " + from + " on"
                            : "from " + from + " to " + text::Quote(*keys.to);
}

struct OperationText {
  std::string operator()(const TxnGet& get) const { return "get " + SpanText(get.keys); }
  std::string operator()(const TxnPut& put) const {
    return "put " + text::Quote(put.key) +
           (put.keep_value ? " as it is" : " = " + text::Quote(put.value));
  }
  std::string operator()(const TxnDelete& del) const { return "del " + SpanText(del.keys); }
  std::string operator()(const api::Transaction& nested) const {
    return "(" + TransactionText(nested) + ")";
  }
};

std::string BranchText(const std::vector<api::TxnOperation>& operations) {
  std::string text;
  for (const api::TxnOperation& operation : operations) {
    text += (text.empty() ? "" : ", ") + std::visit(OperationText{}, operation);
  }
  return text.empty() ? "nothing" : text;
}

using TxnPartVisitor = std::function<void(const api::TxnOperation&, const api::TxnPart&)>;

void VisitBranch(const api::Transaction& transaction, bool succeeded,
                 const std::vector<api::TxnPart>& parts, std::size_t* next,
                 const TxnPartVisitor& visit) {
  for (const api::TxnOperation& operation : succeeded ? transaction.then : transaction.otherwise) {
    if (*next == parts.size()) {
      return;
    }
    const api::TxnPart& part = parts[(*next)++];
    visit(operation, part);
    if (const auto* const nested = std::get_if<api::Transaction>(&operation)) {
      VisitBranch(*nested, part.count != 0, parts, next, visit);
    }
  }
}

}  // namespace

void VisitParts(const api::Transaction& transaction, const api::TxnResult& result,
                const TxnPartVisitor& visit) {
  std::size_t next = 0;
  VisitBranch(transaction, result.succeeded, result.parts, &next, visit);
}

bool IsTruncated(const api::TxnOperation& operation, const api::TxnPart& part) {
  const auto* const get = std::get_if<TxnGet>(&operation);
  const bool reached_limit = get != nullptr && get->limit != 0 &&
                             get->limit == (get->count_only ? part.count : part.entries.size());
  return part.more && !reached_limit;
}

std::string TruncationText(const api::TxnOperation& operation) {
  return "the result of " + std::visit(OperationText{}, operation) +
         " is not complete, because a transaction reads at most 4,096 keys and 8 MiB of values, "
         "and returns at most 256 KiB; `cairn get --at REVISION` reads everything";
}

std::string PartText(const api::TxnOperation& operation, const api::TxnPart& part) {
  const auto* const get = std::get_if<TxnGet>(&operation);
  if (get != nullptr && get->count_only) {
    return (IsTruncated(operation, part) ? "more than " : "") + std::to_string(part.count) + "\n";
  }
  std::string text;
  for (const api::Entry& entry : part.entries) {
    text += EntryText(entry, get == nullptr || !get->keys_only);
  }
  return text;
}

std::string PartJsonLines(const api::TxnOperation& operation, const api::TxnPart& part) {
  const auto* const get = std::get_if<TxnGet>(&operation);
  if (get != nullptr && get->count_only) {
    return text::Dump({{"count", part.count}, {"more", part.more}}) + "\n";
  }
  std::string lines;
  for (const api::Entry& entry : part.entries) {
    text::Json json{{"key", text::BytesToJson(entry.key)}};
    if (get == nullptr || !get->keys_only) {
      json["value"] = text::BytesToJson(entry.value);
    }
    lines += text::Dump(json) + "\n";
  }
  return lines;
}

std::string CurrentValueText(const std::string& key, const api::TxnPart& found) {
  if (found.entries.empty()) {
    return "there is no key " + text::Quote(key);
  }
  const api::Entry& entry = found.entries.front();
  return text::Quote(key) + " has revision " + std::to_string(entry.revision) + " and the value " +
         text::Quote(entry.value, kMaxValueBytes);
}

std::string TransactionText(const api::Transaction& transaction) {
  std::string text;
  for (const Compare& compare : transaction.compares) {
    text += (text.empty() ? "if " : " and ") + std::string(json::NameOf(compare.field)) + "(" +
            SpanText(compare.keys) + ") " + json::NameOf(compare.relation) + " " +
            (compare.field == Compare::Field::kValue ? text::Quote(compare.value)
             : compare.field == Compare::Field::kLease && compare.number != 0
                 ? text::ClientText(compare.number)
                 : std::to_string(compare.number));
  }
  text += (text.empty() ? "" : " then ") + BranchText(transaction.then);
  return transaction.otherwise.empty() ? text : text + " else " + BranchText(transaction.otherwise);
}

}  // namespace cairn::cli
