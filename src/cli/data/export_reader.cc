#include "cli/data/export_reader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/text/nearest.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

constexpr char kEtcdConversion[] =
    R"(pipe the output of etcdctl through jq -c '.kvs[] | {key: {base64: .key}, value: {base64: (.value // "")}}')";
constexpr char kFormAdvice[] = "; choose with --values text or --values base64";

/// Decodes a field that is base64 text. A missing field is empty.
std::optional<std::string> DecodedField(const text::Json& line, const char* name) {
  return text::BytesOf({{"base64", line.value(name, text::Json(""))}});
}

bool IsPair(const text::Json& line) {
  return line.contains("key") && line.size() == 1 + line.count("value") + line.count("flags");
}

/// Returns true if the value is base64 for at least `min_bytes` bytes of text.
bool DecodesToText(const text::Json& pair, std::size_t min_bytes) {
  const std::string value = DecodedField(pair, "value").value_or("");
  const auto is_text = [](unsigned char c) { return c >= ' ' || (c >= '\t' && c <= '\r'); };
  return value.size() >= min_bytes && text::IsUtf8(value) && std::ranges::all_of(value, is_text);
}

/// Returns true if the list has only pairs with valid base64, and at least a tenth of them decode to text.
bool MayBeEncoded(const text::Json& list) {
  std::size_t texts = 0;
  for (const text::Json& pair : list) {
    if (!IsPair(pair) || !(DecodedField(pair, "value") || pair.at("value").is_null())) {
      return false;
    }
    // Short words often decode to text by chance, but they have no padding.
    const bool is_padded = DecodedField(pair, "value").value_or("").size() % 3 != 0;
    texts += DecodesToText(pair, is_padded ? 1 : 4) ? 1 : 0;
  }
  return texts > 0 && 10 * texts >= list.size();
}

/// Drops the fields that `cairn get --json` prints and an export lacks.
void RewriteGetResult(text::Json* line) {
  if (line->value("op", text::Json()) == "get" && line->value("entry", text::Json()).is_object()) {
    *line = {{"key", line->at("key")},
             {"value", line->at("value")},
             {"lease", line->at("entry")["lease"]}};
  } else if (line->contains("slot") && line->contains("created")) {
    for (const char* name : {"slot", "revision", "created", "version", "more"}) {
      line->erase(name);
    }
  }
}

/// Unknown fields stay, so that the reader of transactions rejects them.
void RewriteAsPut(text::Json* line) {
  text::Json key = std::move(line->at("key"));
  line->erase("key");
  (*line)["put"] = std::move(key);
  // Without the revisions, "version" may be meant as a condition, which must not be dropped.
  if (line->erase("create_revision") + line->erase("mod_revision") > 0) {
    line->erase("version");
  }
  if (line->contains("lease") && line->at("lease").is_null()) {
    line->erase("lease");
  }
}

}  // namespace

Status ExportReader::CheckValues() const {
  // etcd omits an empty value, and with --keys-only it omits all values.
  if (has_etcd_keys_ && !has_etcd_values_) {
    return Status::Usage(
        std::string("etcd's keys have no values, as with --keys-only; to store empty values, ") +
        kEtcdConversion);
  }
  return Status::Ok();
}

void ExportReader::RewriteEtcdKey(text::Json* line) {
  warnings_.insert("keys and values in etcd's form were decoded from base64");
  has_etcd_keys_ = true;
  has_etcd_values_ = has_etcd_values_ || line->contains("value");
  for (const char* name : {"key", "value"}) {
    (*line)[name] = {{"base64", line->value(name, text::Json(""))}};
  }
  if (const auto lease = line->find("lease"); lease != line->end()) {
    const std::string decimal = lease->is_string() ? lease->get<std::string>() : text::Dump(*lease);
    const std::uint64_t id = std::strtoull(decimal.c_str(), nullptr, 10);
    *lease = id == 0 ? text::Json() : text::Json(text::ClientText(id));
  }
}

Status ExportReader::RewritePair(text::Json* line) {
  const bool has_own_flags = line->contains("flags");
  has_flags_ = has_flags_ || has_own_flags;
  if (line->value("flags", text::Json(0)) != 0) {
    warnings_.insert("cairn does not store the flags of Consul's keys");
  }
  line->erase("flags");
  // Other keys without a value may come from a read with --keys-only, and must not be emptied.
  const bool is_folder = (is_in_list_ || has_flags_ || form_ != ValueForm::kDetect) &&
                         text::BytesOf(line->at("key")).value_or("").ends_with('/');
  if ((has_own_flags || is_folder) && line->value("value", text::Json()).is_null()) {
    (*line)["value"] = "";
  }
  const text::Json value = line->value("value", text::Json());
  if (form_ == ValueForm::kText || !value.is_string()) {
    return Status::Ok();
  }
  // Words such as "true" and "Rome" are valid base64 too, but have no padding and seldom decode to text.
  const std::optional<std::string> bytes = DecodedField(*line, "value");
  const bool looks_encoded = bytes && (bytes->size() % 3 != 0 || DecodesToText(*line, 1));
  if (form_ == ValueForm::kBase64 || has_own_flags || (has_flags_ && looks_encoded)) {
    if (!bytes) {
      return Status::Usage("the value is not base64; if all values are text, pass --values text");
    }
    warnings_.insert("values in Consul's form were decoded from base64");
    line->at("value") = {{"base64", value}};
  } else if (looks_encoded || (has_flags_ && value != "")) {
    warnings_.insert(std::string("values that may be base64 were read as text") + kFormAdvice);
  }
  return Status::Ok();
}

Status ExportReader::RewriteForeignKey(text::Json* line) {
  const bool follows_etcd = has_etcd_keys_ && is_in_list_ && IsPair(*line);
  if (line->contains("flags") || (IsPair(*line) && !follows_etcd)) {
    if (Status status = RewritePair(line); !status.ok()) {
      return status;
    }
  }
  // etcdctl prints a lease as a number. etcd's JSON gateway puts all numbers in quotes.
  const bool has_etcd_types = line->value("lease", text::Json()).is_number() ||
                              line->value("mod_revision", text::Json()).is_string();
  const std::optional<std::string> key = DecodedField(*line, "key");
  const std::optional<std::string> value = DecodedField(*line, "value");
  if ((line->contains("lease") && !has_etcd_types) || !key || !value) {
    return Status::Ok();
  }
  // An export has the value before the revisions, and etcd has it after the version.
  const auto value_follows = [line](const char* name) {
    return std::distance(line->begin(), line->find(name)) <
           std::distance(line->begin(), line->find("value"));
  };
  const bool has_etcd_order = line->contains("mod_revision") && value_follows("version");
  // Text such as "app/city" is valid base64 too, but seldom decodes to text.
  constexpr std::size_t kMinSuspectBytes = 4;  // Shorter words often decode to text by chance.
  const bool is_suspect_key =
      key->size() >= kMinSuspectBytes &&
      std::ranges::all_of(*key, [](char c) { return c >= ' ' && c <= '~'; });
  const bool decodes_to_text = text::IsUtf8(*key) && !value->empty() && text::IsUtf8(*value);
  const bool is_likely_encoded =
      has_etcd_keys_ || is_suspect_key || decodes_to_text || !line->contains("value");
  if ((has_etcd_types && line->contains("mod_revision")) || (has_etcd_order && is_likely_encoded) ||
      (follows_etcd && is_suspect_key)) {
    RewriteEtcdKey(line);
    return Status::Ok();
  }
  const bool has_export_order = value_follows("key") && !value_follows("mod_revision");
  if (line->contains("mod_revision") && !has_export_order && decodes_to_text) {
    return Status::Usage(
        std::string(
            R"(this key may be text or etcd's base64; for text, add "lease":null; for base64, )") +
        kEtcdConversion);
  }
  if (is_suspect_key || has_etcd_order) {
    warnings_.insert(std::string("keys that look like base64 were read as text; to decode them, ") +
                     kEtcdConversion);
  }
  return Status::Ok();
}

bool ExportReader::IsKeyMap(const text::Json& json) {
  static constexpr const char* kFields[] = {
      "put", "get",   "del", "delete", "txn",    "compare", "then",  "else", "key",    "value",
      "op",  "cairn", "end", "lease",  "header", "more",    "error", "set",  "action", "message"};
  if (!json.is_object()) {
    return false;
  }
  for (const auto& item : json.items()) {
    const std::string key = text::Lower(item.key());
    for (const char* const name : kFields) {
      // A mistyped get or del has only one field.
      if (key == name || (json.size() == 1 && text::EditDistance(key, name) <= 1)) {
        return false;
      }
    }
  }
  return !json.empty();
}

Status ExportReader::ListKeyMap(text::Json* json) {
  text::Json list = text::Json::array();
  for (const auto& [key, value] : json->items()) {
    const bool is_literal = value.is_number_integer() || value.is_boolean();
    if (!is_literal && !text::BytesOf(value)) {
      return Status::Usage("the value of " + text::Quote(key) +
                           " is not text, a whole number, true or false; write it in quotes");
    }
    list.push_back({{"key", key}, {"value", is_literal ? text::Json(text::Dump(value)) : value}});
  }
  warnings_.insert("the fields of the JSON object were read as keys and values");
  *json = std::move(list);
  return Status::Ok();
}

Status ExportReader::Unwrap(text::Json* json) {
  has_flags_ = has_flags_ && !is_in_list_;
  is_in_list_ = json->is_array();
  if (is_in_list_) {
    has_flags_ = std::ranges::any_of(*json, [](const auto& one) { return one.contains("flags"); });
    const bool is_unclear = form_ == ValueForm::kDetect && !has_flags_ && MayBeEncoded(*json);
    return is_unclear ? Status::Usage(std::string("the values may be text or base64") + kFormAdvice)
                      : Status::Ok();
  }
  // A response without keys has only its header.
  if (!json->contains("header") ||
      (json->contains("kvs") ? !json->at("kvs").is_array() : json->size() > 1)) {
    return Status::Ok();
  }
  if (json->value("more", text::Json()) == true) {
    warnings_.insert(R"(etcd's output is truncated ("more":true); get it again without --limit)");
  }
  *json = json->value("kvs", text::Json::array());
  has_etcd_values_ = has_etcd_values_ && json->empty();
  for (text::Json& kv : *json) {
    if (!kv.contains("key")) {
      return Status::Usage(R"(each element of "kvs" needs a "key")");
    }
    RewriteEtcdKey(&kv);
  }
  return CheckValues();
}

Result<ExportReader::Kind> ExportReader::Translate(text::Json* line) {
  if (line->contains("Key") && line->contains("ModifyIndex")) {
    return Status::Usage(
        R"(this is a response of Consul's HTTP API; pipe it through jq -c '.[] | {key: .Key, value: {base64: (.Value // "")}}')");
  }
  if (!is_open_ && line->contains("key") && !line->contains("op") && !line->contains("slot")) {
    if (Status status = RewriteForeignKey(line); !status.ok()) {
      return status;
    }
  }
  if (line->contains("key") && line->contains("value") && !line->contains("put")) {
    RewriteGetResult(line);
    RewriteAsPut(line);
    return Kind::kKey;
  }
  if (line->contains("cairn")) {
    if (line->at("cairn") != 1) {
      return Status::Usage("this release reads only exports of format 1; use a newer release");
    }
    if (Status previous = CheckComplete(); !previous.ok()) {
      return previous;
    }
    is_open_ = true;
    return Kind::kSkipped;
  }
  if (line->size() == 1 && line->contains("end")) {
    is_open_ = false;
    return Kind::kSkipped;
  }
  const bool is_lease = line->size() == 2 && line->contains("lease") && line->contains("ttl");
  return is_lease ? Kind::kSkipped : Kind::kOther;
}

Status ExportReader::CheckComplete() const {
  return is_open_ ? Status::Usage(
                        R"(the export is incomplete: it lacks its last line, {"end":COUNT}, so )"
                        "export or copy it again")
                  : Status::Ok();
}

}  // namespace cairn::cli
