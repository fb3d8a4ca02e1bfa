#pragma once
// The records that etcd 3.4 to 3.6 stores in bbolt. A snapshot is the bbolt file plus its SHA-256.
//
//   bucket key     u64 revision (BE) | '_' | u64 sub-revision (BE) | 't' for a deletion
//                  -> a KeyValue message, with only the key for a deletion. The last record wins
//   bucket lease   u64 id (BE) -> a message with the id (1) and the granted seconds (2)
//   bucket meta    scheduledCompactRev, finishedCompactRev -> a revision, as in the bucket `key`
//   bucket auth    authEnabled -> u8; authRevision -> u64 (BE)
//   bucket authUsers   name -> a message with the name (1), the bcrypt hash (2), the roles (3)
//                      and options (4), of which the first forbids a password
//   bucket authRoles   name -> a message with the name (1) and the permissions (2). Each has the
//                      type (1: 0 read, 1 write, 2 both), the key (2) and the range end (3)
//
// The Protobuf messages are parsed field by field, so that values need not be loaded into memory.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/lease.h"
#include "api/range.h"
#include "api/users.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "formats/bolt/file_reader.h"

namespace cairn::bolt {

inline constexpr std::string_view kKeyBucket = "key";
inline constexpr std::string_view kLeaseBucket = "lease";
inline constexpr std::string_view kMetaBucket = "meta";
inline constexpr std::string_view kAuthBucket = "auth";
inline constexpr std::string_view kAuthEnabled = "authEnabled";
inline constexpr std::string_view kAuthRevision = "authRevision";
inline constexpr std::string_view kUsersBucket = "authUsers";
inline constexpr std::string_view kRolesBucket = "authRoles";
inline constexpr std::string_view kFinishedCompaction = "finishedCompactRev";
inline constexpr std::string_view kScheduledCompaction = "scheduledCompactRev";

struct RecordKey {
  Revision revision = 0;
  std::uint64_t sub_revision = 0;
  bool is_deletion = false;
};
inline constexpr std::size_t kMaxRecordKeyBytes = 18;
[[nodiscard]] std::string EncodeRecordKey(const RecordKey& key);
[[nodiscard]] std::optional<RecordKey> DecodeRecordKey(std::string_view bytes);

/// A KeyValue message whose key and value are extents of the file.
struct KeyRecord {
  Extent key = {};
  Extent value = {};
  Revision created = 0;
  Revision revision = 0;
  std::uint64_t version = 0;
  api::LeaseId lease = 0;
};
[[nodiscard]] std::string EncodeKeyRecord(const api::Entry& entry);
/// Returns kIntegrity if the message is malformed.
[[nodiscard]] Result<KeyRecord> ReadKeyRecord(FileReader* file, Extent message);

struct LeaseRecord {
  api::LeaseId id = 0;
  std::int64_t seconds = 0;
};
[[nodiscard]] std::string EncodeLeaseRecord(const LeaseRecord& lease);
/// Returns kIntegrity if the message is malformed.
[[nodiscard]] Result<LeaseRecord> ReadLeaseRecord(FileReader* file, Extent message);

/// Writes only the roles and the password's hash.
[[nodiscard]] std::string EncodeUserRecord(std::string_view name, const api::User& user);
/// An append grant becomes a read grant.
[[nodiscard]] std::string EncodeRoleRecord(std::string_view name,
                                           const std::vector<api::Grant>& grants);
/// Both return kIntegrity if the message is malformed.
[[nodiscard]] Result<api::User> ReadUserRecord(FileReader* file, Extent message);
[[nodiscard]] Result<api::UserRole> ReadRoleRecord(FileReader* file, Extent message);

}  // namespace cairn::bolt
