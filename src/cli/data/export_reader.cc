#include "cli/data/export_reader.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "api/json/lease_id.h"
#include "base/common/return_if_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

constexpr char kAmbiguousPairs[] =
    "the entries may be text or base64; pass --values text, --values base64 for encoded values as "
    "in Consul, or --values etcd for encoded keys and values";
constexpr char kAmbiguousRevisions[] =
    "the values may be text or base64; pass --values text, or --values etcd for encoded keys and "
    "values. If only the values are encoded, first encode the keys with jq -c '.key |= @base64'";
constexpr char kKeyNotBase64[] =
    "the key is not base64, as etcd's keys are; encode the keys with jq -c '.key |= @base64', or "
    "pass --values text if keys and values are text";
constexpr char kValueNotBase64[] =
    "the value is not base64 with padding; encode it, or pass --values text if all are text";
constexpr char kUnknownTtl[] =
    R"(the export lacks the TTL of a lease; replace "ttl":null by a number of seconds)";
// etcd omits an empty value, and with --keys-only it omits all values.
constexpr char kNoEtcdValues[] =
    R"(etcd's keys have no values, as with --keys-only; to store empty values, add "value":"")";
constexpr char kConsulFlags[] =
    "cairn can't store the flags of Consul's keys; to drop them, set them to 0, as with "
    "jq '.[].flags = 0'";
constexpr char kTruncatedList[] =
    R"(the list is truncated; get it again without --limit, or remove its field "more")";

/// Returns null if the field is missing, or if `object` is not an object.
const text::Json& JsonField(const text::Json& object, const char* name) {
  static const text::Json kMissing;
  const auto field = object.find(name);
  return field == object.end() ? kMissing : *field;
}

bool IsBase64(const text::Json& field) {
  return field.is_string() && text::FromBase64(field.get_ref<const std::string&>());
}

/// Other encoders wrap lines or omit the padding, so neither proves that the input is text.
bool MayBeBase64(const text::Json& field) {
  std::string joined = field.is_string() ? field.get<std::string>() : "";
  std::erase_if(joined, [](char c) { return c == '\r' || c == '\n'; });
  joined.resize((joined.size() + 3) / 4 * 4, '=');
  return field.is_string() && text::FromBase64(joined);
}

bool IsConsulEntry(const text::Json& entry) {
  return entry.contains("flags") || entry.contains("namespace") || entry.contains("partition");
}

/// A response without keys has only its header.
bool IsEtcdResponse(const text::Json& json) {
  return JsonField(json, "kvs").is_array() ||
         (json.size() == 1 && JsonField(json, "header").contains("revision"));
}

/// etcdctl prints a lease as a number, and etcd's JSON gateway as a decimal string.
text::Json LeaseFromEtcd(const text::Json& lease) {
  const std::string decimal = lease.is_string() ? lease.get<std::string>() : text::Dump(lease);
  return lease.is_null() || decimal == "0"
             ? text::Json()
             : text::Json(text::ClientText(std::strtoull(decimal.c_str(), nullptr, 10)));
}

/// Drops an entry's revision metadata. Unknown fields stay, so that the put is rejected.
void DropRevisions(text::Json* entry) {
  if (JsonField(*entry, "op") == "get" && JsonField(*entry, "entry").is_object()) {
    *entry = {{"key", entry->at("key")},
              {"value", JsonField(*entry, "value")},
              {"lease", JsonField(entry->at("entry"), "lease")}};
  } else if (entry->contains("slot") && entry->contains("created")) {
    for (const char* name : {"slot", "revision", "created", "version"}) {
      entry->erase(name);
    }
  } else if (entry->erase("create_revision") + entry->erase("mod_revision") > 0) {
    entry->erase("version");  // Without the revisions, it may be meant as a condition.
  }
}

}  // namespace

bool ExportReader::IsKeyMap(const text::Json& json) {
  static constexpr auto kReserved = std::to_array<std::string_view>(
      {"put", "get", "del", "delete", "txn", "compare", "then", "else", "key", "value", "op",
       "cairn", "end", "lease", "error", "set", "action", "message"});
  if (!json.is_object() || json.empty() || IsEtcdResponse(json)) {
    return false;
  }
  return std::ranges::none_of(json.get_ref<const text::Json::object_t&>(), [](const auto& field) {
    return std::ranges::count(kReserved, text::Lower(field.first)) > 0;
  });
}

Status ExportReader::KeyMapToList(text::Json* json) {
  text::Json list = text::Json::array();
  for (auto& [key, value] : json->get_ref<text::Json::object_t&>()) {
    if (value.is_number_integer() || value.is_boolean()) {
      value = {{"base64", text::Base64(text::Dump(value))}};  // 8080 is never decoded.
    } else if (!text::BytesFromJson(value)) {
      return Status::Usage("the value of " + text::Quote(key) +
                           " is not text, a whole number, true or false; write it in quotes");
    }
    list.push_back({{"key", key}, {"value", std::move(value)}});
  }
  *json = std::move(list);
  return Status::Ok();
}

Status ExportReader::Unwrap(text::Json* json) {
  const bool is_etcd = IsEtcdResponse(*json);
  if (is_etcd) {
    if (JsonField(*json, "more") == true) {
      return Status::Usage(kTruncatedList);
    }
    *json = json->contains("kvs") ? std::move(json->at("kvs")) : text::Json::array();
    const auto has_value = [](const text::Json& kv) { return !JsonField(kv, "value").is_null(); };
    if (!json->empty() && std::none_of(json->begin(), json->end(), has_value)) {
      return Status::Usage(kNoEtcdValues);
    }
  }
  is_in_list_ = json->is_array();
  const bool is_consul = is_in_list_ && std::any_of(json->begin(), json->end(), IsConsulEntry);
  list_encoding_ = is_etcd     ? ValueEncoding::kEtcd
                   : is_consul ? ValueEncoding::kBase64
                               : ValueEncoding::kUnknown;
  return Status::Ok();
}

ValueEncoding ExportReader::DetectEncoding(const text::Json& entry) {
  const bool has_revisions = entry.contains("mod_revision") || entry.contains("create_revision");
  const bool has_etcd_types = has_revisions && (JsonField(entry, "lease").is_number() ||
                                                JsonField(entry, "mod_revision").is_string());
  InferredEncoding& inferred = has_revisions ? revisions_ : pairs_;
  if (list_encoding_ == ValueEncoding::kEtcd) {
    return list_encoding_;
  }
  if (is_in_export_ || entry.contains("slot") ||
      (has_revisions && entry.contains("lease") && !has_etcd_types)) {
    return ValueEncoding::kText;
  }
  if (has_etcd_types) {
    return inferred.encoding = ValueEncoding::kEtcd;
  }
  if (list_encoding_ == ValueEncoding::kBase64 || IsConsulEntry(entry)) {
    pairs_.encoding = is_in_list_ ? pairs_.encoding : ValueEncoding::kBase64;
    return option_ == ValueEncoding::kText ? option_ : ValueEncoding::kBase64;
  }
  if (option_ != ValueEncoding::kUnknown) {
    return has_revisions && option_ == ValueEncoding::kBase64 ? ValueEncoding::kEtcd : option_;
  }
  if (inferred.encoding == ValueEncoding::kUnknown) {
    const text::Json& value = JsonField(entry, "value");
    if (has_revisions && value.is_null()) {
      inferred.encoding = ValueEncoding::kEtcd;  // An export never omits a value.
    } else {
      inferred.is_ambiguous = value.is_null() || MayBeBase64(value);
      inferred.encoding = inferred.is_ambiguous ? ValueEncoding::kUnknown : ValueEncoding::kText;
    }
  }
  return inferred.encoding;
}

const char* ExportReader::rejection() const {
  return pairs_.is_ambiguous                   ? kAmbiguousPairs
         : revisions_.is_ambiguous             ? kAmbiguousRevisions
         : has_etcd_keys_ && !has_etcd_values_ ? kNoEtcdValues
                                               : final_rejection_;
}

void ExportReader::RejectIf(bool is_wrong, const char* reason) {
  final_rejection_ = is_wrong && final_rejection_ == nullptr ? reason : final_rejection_;
}

Status ExportReader::DropConsulFields(text::Json* entry) {
  for (const char* name : {"namespace", "partition"}) {
    const text::Json& scope = JsonField(*entry, name);
    if (!scope.is_null() && consul_scope_.try_emplace(name, scope).first->second != scope) {
      return Status::Usage(std::string("the entries are from more than one ") + name +
                           " of Consul, so their keys may collide; load each one separately");
    }
    entry->erase(name);
  }
  const text::Json& flags = JsonField(*entry, "flags");
  RejectIf(!flags.is_null() && flags != 0, kConsulFlags);
  entry->erase("flags");
  return Status::Ok();
}

Status ExportReader::RewriteAsPut(text::Json* entry) {
  if (entry->contains("more")) {
    return Status::Usage(kTruncatedList);
  }
  const ValueEncoding encoding = DetectEncoding(*entry);
  const bool is_consul = IsConsulEntry(*entry) && !is_in_export_;
  CAIRN_RETURN_IF_ERROR(is_consul ? DropConsulFields(entry) : Status::Ok());
  const bool has_value = !JsonField(*entry, "value").is_null();
  // Other entries without a value may come from a read with --keys-only, and must not be emptied.
  const bool is_folder =
      !has_value && entry->size() == 1 + entry->count("value") &&
      (is_in_list_ || encoding == ValueEncoding::kBase64 || option_ != ValueEncoding::kUnknown) &&
      text::BytesFromJson(entry->at("key")).value_or("").ends_with('/');
  if (!has_value && (is_consul || is_folder || encoding == ValueEncoding::kEtcd)) {
    (*entry)["value"] = "";
  }
  if (encoding == ValueEncoding::kEtcd) {
    has_etcd_keys_ = true;
    has_etcd_values_ = has_etcd_values_ || has_value;
    text::Json lease = LeaseFromEtcd(JsonField(*entry, "lease"));
    (*entry)["lease"] = std::move(lease);
  }
  // An entry that can't be decoded shows that the entries before it may have been misread too.
  const auto decode = [this, entry](const char* name, bool is_encoded, const char* error) {
    if (is_encoded && IsBase64(JsonField(*entry, name))) {
      entry->at(name) = {{"base64", std::move(entry->at(name))}};
    }
    RejectIf(is_encoded && JsonField(*entry, name).is_string(), error);
  };
  decode("key", encoding == ValueEncoding::kEtcd, kKeyNotBase64);
  decode("value", encoding == ValueEncoding::kEtcd || encoding == ValueEncoding::kBase64,
         kValueNotBase64);
  DropRevisions(entry);
  if (JsonField(*entry, "lease").is_null()) {
    entry->erase("lease");
  }
  text::Json key = std::move(entry->at("key"));
  entry->erase("key");
  (*entry)["put"] = std::move(key);
  return Status::Ok();
}

Status ExportReader::HandleExportMetadata(const text::Json& line) {
  if (line.contains("cairn")) {
    Status status =
        line.at("cairn") == 1
            ? CheckComplete()
            : Status::Usage("this release reads only exports of format 1; use a newer release");
    is_in_export_ = true;
    export_keys_ = 0;
    return status;
  }
  if (line.contains("end")) {
    return std::exchange(is_in_export_, false) && line.at("end") == export_keys_
               ? Status::Ok()
               : Status::Usage(
                     "the export has lost its first line, or its count differs from its " +
                     text::Plural(export_keys_, "key") +
                     "; export it again, or leave out the first and the last line to load a "
                     "part");
  }
  const auto id = json::ParseLeaseId(text::BytesFromJson(line.at("lease")).value_or(""));
  const text::Json& ttl = line.at("ttl");
  if (ttl.is_null()) {
    RejectIf(true, kUnknownTtl);
    return Status::Ok();
  }
  if (!id || !ttl.is_number_unsigned() || ttl < api::kMinLeaseSeconds ||
      ttl > api::kMaxLeaseSeconds) {
    return Status::Usage(R"(a lease needs its 16 digits, and a "ttl" from 1 second to 1 year)");
  }
  leases_.try_emplace(*id, api::LeaseGrant{*id, ttl.get<std::uint32_t>()});
  return Status::Ok();
}

Result<ExportReader::Kind> ExportReader::Translate(text::Json* line) {
  if (line->contains("key") && !line->contains("put")) {
    ++export_keys_;
    const Status status = RewriteAsPut(line);
    return status.ok() ? Result<Kind>(Kind::kKey) : status;
  }
  if (line->contains("cairn") || (line->size() == 1 && line->contains("end")) ||
      (line->size() == 2 && line->contains("lease") && line->contains("ttl"))) {
    const Status status = HandleExportMetadata(*line);
    return status.ok() ? Result<Kind>(Kind::kSkipped) : status;
  }
  return Kind::kOther;
}

api::LeaseGrant* ExportReader::FindLease(api::LeaseId exported) {
  const auto found = leases_.find(exported);
  return found == leases_.end() ? nullptr : &found->second;
}

Status ExportReader::CheckComplete() const {
  return is_in_export_
             ? Status::Usage(
                   R"(the export is incomplete: it lacks its last line, {"end":COUNT}, so )"
                   "export or copy it again")
             : Status::Ok();
}

}  // namespace cairn::cli
