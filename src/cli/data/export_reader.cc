#include "cli/data/export_reader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/text/text.h"

namespace cairn::cli {
namespace {

constexpr char kEtcdConversion[] =
    R"(pipe the output of etcdctl through jq -c '.kvs[] | {key: {base64: .key}, value: {base64: (.value // "")}}')";

/// Decodes a field that is base64 text. A missing field is empty.
std::optional<std::string> DecodedField(const text::Json& line, const char* name) {
  return text::BytesOf({{"base64", line.value(name, text::Json(""))}});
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

Status ExportReader::RewriteForeignKey(text::Json* line) {
  if (line->contains("flags") && line->contains("value")) {
    if (line->at("flags") != 0) {
      warnings_.insert("cairn does not store the flags of Consul's keys");
    }
    warnings_.insert("values in Consul's form were decoded from base64");
    line->erase("flags");
    line->at("value") = {{"base64", line->at("value")}};
    return Status::Ok();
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
  if ((has_etcd_types && line->contains("mod_revision")) || (has_etcd_order && is_likely_encoded)) {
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

Status ExportReader::Unwrap(text::Json* json) {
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
