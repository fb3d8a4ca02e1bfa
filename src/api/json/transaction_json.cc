#include "api/json/transaction_json.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "api/json/entry_json.h"
#include "api/json/lease_id.h"
#include "api/json/transaction_names.h"
#include "base/common/limits.h"
#include "base/text/text.h"

namespace cairn::json {
namespace {

using api::Compare;
using api::KeySpan;
using api::TxnDelete;
using api::TxnGet;
using api::TxnPut;
using text::Json;

/// Parses a transaction from JSON and keeps the first error.
class JsonReader {
 public:
  Result<api::Transaction> Read(const Json& json) {
    api::Transaction transaction = ReadLists(json, kMaxTxnOperations);
    return error_.empty() ? Result<api::Transaction>(std::move(transaction))
                          : Status::Usage(error_);
  }

 private:
  /// `depth` is the number of nesting levels that are still allowed.
  api::Transaction ReadLists(const Json& json, std::size_t depth) {
    api::Transaction transaction;
    ExpectFields(json, {"compare", "then", "else"}, "a transaction");
    for (const Json& compare : List(json, "compare")) {
      transaction.compares.push_back(ReadCompare(compare));
    }
    for (const Json& operation : List(json, "then")) {
      transaction.then.push_back(ReadOperation(operation, depth));
    }
    for (const Json& operation : List(json, "else")) {
      transaction.otherwise.push_back(ReadOperation(operation, depth));
    }
    return transaction;
  }

  void Fail(std::string error) { error_ = error_.empty() ? std::move(error) : error_; }

  /// Fails unless `json` is an object that has only the given fields.
  void ExpectFields(const Json& json, const std::vector<std::string>& fields,
                    const std::string& what) {
    if (!json.is_object()) {
      Fail(what + " is a JSON object, not " + text::Dump(json).substr(0, 80));
      return;
    }
    for (const auto& [name, value] : json.items()) {
      if (std::ranges::find(fields, name) == fields.end()) {
        Fail(what + " has no field " + text::Quote(name) + "; it may have " +
             text::JoinWords(fields));
      }
    }
  }

  const Json& List(const Json& json, const char* name) {
    static const Json kNone = Json::array();
    const auto found = json.is_object() ? json.find(name) : json.end();
    if (found == json.end()) {
      return kNone;
    }
    if (!found->is_array()) {
      Fail(text::Quote(name) + " is a list");
      return kNone;
    }
    return *found;
  }

  std::string Bytes(const Json& json, const char* name) {
    const auto found = json.is_object() ? json.find(name) : json.end();
    const std::optional<std::string> bytes =
        found == json.end() ? std::nullopt : text::BytesFromJson(*found);
    if (!bytes) {
      Fail(text::Quote(name) + " is missing, or is neither a text nor {\"base64\": \"…\"}");
    }
    return bytes.value_or("");
  }

  std::uint64_t Number(const Json& json, const char* name) {
    const auto found = json.find(name);
    if (found == json.end()) {
      return 0;
    }
    if (!found->is_number_unsigned()) {
      Fail(text::Quote(name) + " is a number of 0 or more");
      return 0;
    }
    return found->get<std::uint64_t>();
  }

  api::LeaseId Lease(const Json& json) {
    if (!json.contains("lease")) {
      return 0;
    }
    const std::optional<api::LeaseId> id = ParseLeaseId(Bytes(json, "lease"));
    if (!id) {
      Fail("\"lease\" has the 16 digits of a lease");
    }
    return id.value_or(0);
  }

  bool Flag(const Json& json, const char* name) {
    const auto found = json.find(name);
    if (found != json.end() && !found->is_boolean()) {
      Fail(text::Quote(name) + " is true or false");
    }
    return found != json.end() && found->is_boolean() && found->get<bool>();
  }

  TxnPut ReadPut(const Json& json) {
    TxnPut put{.key = Bytes(json, "put"),
               .previous = Flag(json, "previous"),
               .keep_value = Flag(json, "keep_value"),
               .keep_lease = Flag(json, "keep_lease")};
    std::vector<std::string> fields{"put", "previous", "keep_value", "keep_lease"};
    if (!put.keep_value) {
      fields.emplace_back("value");
      put.value = Bytes(json, "value");
    }
    if (!put.keep_lease) {
      fields.emplace_back("lease");
      put.lease = Lease(json);
    }
    ExpectFields(json, fields, "such a put");
    return put;
  }

  KeySpan Span(const Json& json, const char* name) {
    KeySpan keys{Bytes(json, name), {}};
    const std::array kinds = {json.contains("to"), Flag(json, "prefix"), Flag(json, "from_key")};
    const auto [has_end, prefix, from_key] = kinds;
    if (std::ranges::count(kinds, true) > 1) {
      Fail("a range has only one of the fields to, prefix and from_key");
    } else if (has_end) {
      keys.to = Bytes(json, "to");
      if (keys.to->empty()) {
        Fail("\"to\" is empty; \"from_key\": true makes a range without an end");
      }
    } else if (prefix || from_key) {
      keys.to = prefix ? api::EndOfPrefix(keys.from) : "";
    }
    return keys;
  }

  Compare ReadCompare(const Json& json) {
    ExpectFields(json,
                 {"key", "to", "prefix", "from_key", "is", "value", "version", "created",
                  "revision", "lease"},
                 "a comparison");
    Compare compare;
    if (!error_.empty()) {
      return compare;
    }
    compare.keys = Span(json, "key");
    int operands = 0;
    for (const FieldName& field : kCompareFields) {
      if (json.contains(field.name)) {
        ++operands;
        compare.field = field.field;
        if (field.field == Compare::Field::kValue) {
          compare.value = Bytes(json, field.name);
        } else if (field.field == Compare::Field::kLease && json.at(field.name).is_string()) {
          compare.number = Lease(json);
        } else {
          compare.number = Number(json, field.name);
        }
      }
    }
    if (operands != 1) {
      Fail("a comparison has one of value, version, created, revision and lease");
    }
    if (json.contains("is") && !SetRelation(Bytes(json, "is"), &compare)) {
      Fail("\"is\" is one of = != < >");
    }
    return compare;
  }

  api::TxnOperation ReadOperation(const Json& json, std::size_t depth) {
    if (json.is_object() && json.contains("put")) {
      return ReadPut(json);
    }
    if (json.is_object() && json.contains("get")) {
      ExpectFields(json, {"get", "to", "prefix", "from_key", "limit", "keys_only", "count_only"},
                   "a get");
      return TxnGet{.keys = Span(json, "get"),
                    .limit = Number(json, "limit"),
                    .keys_only = Flag(json, "keys_only"),
                    .count_only = Flag(json, "count_only")};
    }
    if (json.is_object() && json.contains("del")) {
      ExpectFields(json, {"del", "to", "prefix", "from_key", "all", "previous"}, "a del");
      TxnDelete del{.keys = Span(json, "del"), .previous = Flag(json, "previous")};
      if (const Status status = CheckDeleteAll(del.keys, Flag(json, "all"), R"("all": true)");
          !status.ok()) {
        Fail(status.message());
      }
      return del;
    }
    if (json.is_object() && json.contains("txn") && depth > 0) {
      ExpectFields(json, {"txn"}, "a transaction within");
      return ReadLists(json["txn"], depth - 1);
    }
    Fail("an operation has one of the fields put, get, del and txn: " +
         text::Dump(json).substr(0, 80));
    return TxnGet{};
  }

  std::string error_;
};

void PutSpan(const KeySpan& keys, const char* name, Json* json) {
  (*json)[name] = text::BytesToJson(keys.from);
  if (keys.to && keys.to->empty()) {
    (*json)["from_key"] = true;
  } else if (keys.to) {
    (*json)["to"] = text::BytesToJson(*keys.to);
  }
}

void PutFlags(std::initializer_list<std::pair<const char*, bool>> flags, Json* json) {
  for (const auto& [name, set] : flags) {
    if (set) {
      (*json)[name] = true;
    }
  }
}

struct OperationFormatter {
  Json operator()(const TxnGet& get) const {
    Json json;
    PutSpan(get.keys, "get", &json);
    if (get.limit != 0) {
      json["limit"] = get.limit;
    }
    if (get.revision != 0) {
      json["at"] = get.revision;
    }
    PutFlags({{"keys_only", get.keys_only}, {"count_only", get.count_only}}, &json);
    return json;
  }
  Json operator()(const TxnPut& put) const {
    Json json{{"put", text::BytesToJson(put.key)}};
    if (!put.keep_value) {
      json["value"] = text::BytesToJson(put.value);
    }
    PutFlags({{"previous", put.previous},
              {"keep_value", put.keep_value},
              {"keep_lease", put.keep_lease}},
             &json);
    if (put.lease != 0) {
      json["lease"] = text::ClientText(put.lease);
    }
    return json;
  }
  Json operator()(const TxnDelete& del) const {
    Json json;
    PutSpan(del.keys, "del", &json);
    PutFlags({{"all", del.keys.from.empty() && del.keys.to}, {"previous", del.previous}}, &json);
    return json;
  }
  Json operator()(const api::Transaction& nested) const {
    return {{"txn", TransactionJson(nested)}};
  }
};

Json BranchJson(const std::vector<api::TxnOperation>& operations) {
  Json json = Json::array();
  for (const api::TxnOperation& operation : operations) {
    json.push_back(std::visit(OperationFormatter{}, operation));
  }
  return json;
}

}  // namespace

Status CheckDeleteAll(const api::KeySpan& keys, bool all, const std::string& option) {
  if (all == (keys.from.empty() && keys.to.has_value())) {
    return Status::Ok();
  }
  return Status::Usage(all ? option + " is only for a range whose key is empty"
                           : "the key is empty, so this range may delete every key; add " + option +
                                 " if you mean that");
}

Result<api::Transaction> ParseTransaction(const Json& json) { return JsonReader().Read(json); }

Json TransactionJson(const api::Transaction& transaction) {
  Json json;
  json["compare"] = Json::array();
  for (const Compare& compare : transaction.compares) {
    Json item;
    PutSpan(compare.keys, "key", &item);
    item["is"] = NameOf(compare.relation);
    item[NameOf(compare.field)] = compare.field == Compare::Field::kValue
                                      ? text::BytesToJson(compare.value)
                                  : compare.field == Compare::Field::kLease && compare.number != 0
                                      ? Json(text::ClientText(compare.number))
                                      : Json(compare.number);
    json["compare"].push_back(std::move(item));
  }
  json["then"] = BranchJson(transaction.then);
  json["else"] = BranchJson(transaction.otherwise);
  return json;
}

Json ResultJson(const api::TxnResult& result) {
  Json json;
  json["succeeded"] = result.succeeded;
  json["results"] = Json::array();
  for (const api::TxnPart& part : result.parts) {
    Json item{{"count", part.count}, {"more", part.more}, {"entries", Json::array()}};
    for (const api::Entry& entry : part.entries) {
      item["entries"].push_back(EntryJson(entry, true));
    }
    json["results"].push_back(std::move(item));
  }
  return json;
}

}  // namespace cairn::json
