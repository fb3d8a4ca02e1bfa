#include "formats/bolt/etcd_records.h"

#include <algorithm>
#include <array>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::bolt {
namespace {

// Protobuf's wire types. etcd uses no others.
constexpr std::uint64_t kVarintType = 0;
constexpr std::uint64_t kLengthDelimitedType = 2;
/// Known messages have at most six fields. Fields that a later etcd adds are skipped.
constexpr std::size_t kKnownFields = 6;
constexpr std::size_t kMaxFields = 32;
constexpr std::size_t kMaxRepeatedFields = std::size_t{1} << 20;

/// Indexed by field number.
struct MessageFields {
  std::array<std::uint64_t, 1 + kKnownFields> numbers = {};
  std::array<Extent, 1 + kKnownFields> bytes = {};
  std::vector<Extent> repeated = {};  ///< The elements of the one repeated field.
};

Result<MessageFields> ReadFields(FileReader* file, Extent message,
                                 std::uint64_t repeated_field = 0) {
  MessageFields fields;
  Extent rest = message;
  for (std::size_t count = 0; rest.bytes > 0; ++count) {
    const Result<std::string_view> header =
        file->View({rest.offset, std::min<std::uint64_t>(rest.bytes, 2 * kMaxVarintBytes)});
    CAIRN_RETURN_IF_ERROR(header.status());
    Reader r(header.value());
    const std::uint64_t tag = r.Varint();
    const std::uint64_t number = r.Varint();
    const std::uint64_t field = tag / 8;
    const std::uint64_t used = header->size() - r.left();
    const std::uint64_t length = tag % 8 == kLengthDelimitedType ? number : 0;
    if (!r.ok() || field == 0 || (tag % 8 != kVarintType && tag % 8 != kLengthDelimitedType) ||
        length > rest.bytes - used ||
        count == (repeated_field == 0 ? kMaxFields : kMaxRepeatedFields)) {
      return file->DamagedError("the record at byte " + std::to_string(message.offset) +
                                " can't be read");
    }
    if (field == repeated_field && tag % 8 == kLengthDelimitedType) {
      fields.repeated.push_back({rest.offset + used, length});
    } else if (field <= kKnownFields && tag % 8 == kLengthDelimitedType) {
      fields.bytes.at(field) = {rest.offset + used, length};
    } else if (field <= kKnownFields) {
      fields.numbers.at(field) = number;
    }
    rest = {rest.offset + used + length, rest.bytes - used - length};
  }
  return fields;
}

/// Cuts the field at a length that no valid name, hash or key of a grant has.
Status ReadShortField(FileReader* file, Extent field, std::string* bytes) {
  const Result<std::string_view> view =
      file->View({field.offset, std::min<std::uint64_t>(field.bytes, kMaxKeyBytes + 2)});
  *bytes = view.ok() ? view.value() : "";
  return view.status();
}

void AppendTagAndVarint(std::uint64_t tag, std::uint64_t number, std::string* to) {
  std::array<char, 2 * kMaxVarintBytes> bytes{};
  to->append(bytes.data(), PutVarint(number, PutVarint(tag, bytes.data())));
}

void AppendNumber(std::uint64_t field, std::uint64_t number, std::string* to) {
  if (number != 0) {
    AppendTagAndVarint(field * 8 + kVarintType, number, to);
  }
}

void AppendBytes(std::uint64_t field, std::string_view bytes, std::string* to) {
  if (!bytes.empty()) {
    AppendTagAndVarint(field * 8 + kLengthDelimitedType, bytes.size(), to);
    to->append(bytes);
  }
}

}  // namespace

std::string EncodeRecordKey(const RecordKey& key) {
  return OrderedU64(key.revision) + "_" + OrderedU64(key.sub_revision) +
         (key.is_deletion ? "t" : "");
}

std::optional<RecordKey> DecodeRecordKey(std::string_view bytes) {
  const bool is_deletion = bytes.size() == kMaxRecordKeyBytes && bytes.back() == 't';
  if ((bytes.size() != kMaxRecordKeyBytes - 1 && !is_deletion) || bytes[8] != '_') {
    return std::nullopt;
  }
  return RecordKey{ParseOrderedU64(bytes.substr(0, 8)), ParseOrderedU64(bytes.substr(9, 8)),
                   is_deletion};
}

std::string EncodeKeyRecord(const api::Entry& entry) {
  std::string message;
  AppendBytes(1, entry.key, &message);
  AppendNumber(2, entry.created, &message);
  AppendNumber(3, entry.revision, &message);
  AppendNumber(4, entry.version, &message);
  AppendBytes(5, entry.value, &message);
  AppendNumber(6, entry.lease, &message);
  return message;
}

Result<KeyRecord> ReadKeyRecord(FileReader* file, Extent message) {
  const Result<MessageFields> fields = ReadFields(file, message);
  CAIRN_RETURN_IF_ERROR(fields.status());
  return KeyRecord{.key = fields->bytes[1],
                   .value = fields->bytes[5],
                   .created = fields->numbers[2],
                   .revision = fields->numbers[3],
                   .version = fields->numbers[4],
                   .lease = fields->numbers[6]};
}

std::string EncodeLeaseRecord(const LeaseRecord& lease) {
  std::string message;
  AppendNumber(1, lease.id, &message);
  AppendNumber(2, static_cast<std::uint64_t>(lease.seconds), &message);
  return message;
}

Result<LeaseRecord> ReadLeaseRecord(FileReader* file, Extent message) {
  const Result<MessageFields> fields = ReadFields(file, message);
  CAIRN_RETURN_IF_ERROR(fields.status());
  return LeaseRecord{fields->numbers[1], static_cast<std::int64_t>(fields->numbers[2])};
}

std::string EncodeUserRecord(std::string_view name, const api::User& user) {
  std::string message;
  AppendBytes(1, name, &message);
  AppendBytes(2, user.credentials.password_hash, &message);
  for (const std::string& role : user.roles) {
    AppendBytes(3, role, &message);
  }
  return message;
}

std::string EncodeRoleRecord(std::string_view name, const std::vector<api::Grant>& grants) {
  std::string message;
  AppendBytes(1, name, &message);
  for (const api::Grant& grant : grants) {
    std::string permission;
    AppendNumber(1, !grant.writes() ? 0 : grant.reads() ? 2 : 1, &permission);
    AppendBytes(2, grant.key, &permission);
    AppendBytes(3, grant.range_end, &permission);
    AppendBytes(2, permission, &message);
  }
  return message;
}

Result<api::User> ReadUserRecord(FileReader* file, Extent message) {
  const Result<MessageFields> fields = ReadFields(file, message, /*repeated_field=*/3);
  CAIRN_RETURN_IF_ERROR(fields.status());
  api::User user;
  CAIRN_RETURN_IF_ERROR(ReadShortField(file, fields->bytes[2], &user.credentials.password_hash));
  const Result<MessageFields> options = ReadFields(file, fields->bytes[4]);
  CAIRN_RETURN_IF_ERROR(options.status());
  if (options->numbers[1] != 0) {
    user.credentials.password_hash.clear();  // etcd may store a hash, but never accepts it.
  }
  for (const Extent field : fields->repeated) {
    std::string role;
    CAIRN_RETURN_IF_ERROR(ReadShortField(file, field, &role));
    user.roles.insert(std::move(role));
  }
  return user;
}

Result<api::UserRole> ReadRoleRecord(FileReader* file, Extent message) {
  using enum api::Grant::Access;
  const Result<MessageFields> fields = ReadFields(file, message, /*repeated_field=*/2);
  CAIRN_RETURN_IF_ERROR(fields.status());
  api::UserRole role;
  for (const Extent field : fields->repeated) {
    const Result<MessageFields> permission = ReadFields(file, field);
    CAIRN_RETURN_IF_ERROR(permission.status());
    if (const std::uint64_t type = permission->numbers[1]; type <= 2) {  // etcd ignores others.
      api::Grant& grant = role.grants.emplace_back();
      grant.access = type == 0 ? kRead : type == 1 ? kWrite : kReadWrite;
      CAIRN_RETURN_IF_ERROR(ReadShortField(file, permission->bytes[2], &grant.key));
      CAIRN_RETURN_IF_ERROR(ReadShortField(file, permission->bytes[3], &grant.range_end));
    }
  }
  return role;
}

}  // namespace cairn::bolt
