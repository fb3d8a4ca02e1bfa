#pragma once
// Files as etcd makes them, in small pages, and the means to damage them.

#include <functional>
#include <map>
#include <string>

#include "base/common/coding.h"
#include "formats/bolt/etcd_records.h"
#include "formats/bolt/file_writer.h"

namespace cairn::bolt::testing {

inline constexpr std::uint32_t kSamplePageBytes = 512;

inline bool Says(const std::string& message, const std::string& part) {
  return message.find(part) != std::string::npos;
}

using Buckets = std::map<std::string, std::map<std::string, std::string>>;

inline std::string FileOf(const Buckets& buckets) {
  Meta meta{.page_bytes = kSamplePageBytes};
  std::string bytes;
  for (int run = 0; run < 2; ++run) {
    FileWriter writer(meta);
    for (const auto& [name, elements] : buckets) {
      for (const auto& [key, value] : elements) {
        writer.Add(key, value);
      }
      writer.EndBucket(name);
    }
    meta = writer.Finish();
    bytes = writer.output();
  }
  return bytes;
}

/// The buckets of a store, which grow by its writes.
struct SampleStore {
  Buckets buckets = {{"key", {}}, {"lease", {}}, {"meta", {}}};

  void Put(const api::Entry& entry, std::uint64_t place = 0) {
    buckets["key"][EncodeRecordKey({entry.revision, place})] = EncodeKeyRecord(entry);
  }
  void Create(const std::string& key, const std::string& value, Revision revision,
              api::LeaseId lease = 0) {
    Put({.key = key,
         .value = value,
         .revision = revision,
         .created = revision,
         .version = 1,
         .lease = lease});
  }
  void Delete(const std::string& key, Revision revision) {
    buckets["key"][EncodeRecordKey({revision, 0, true})] = EncodeKeyRecord({.key = key});
  }
  void Grant(api::LeaseId id, std::int64_t seconds) {
    buckets["lease"][OrderedU64(id)] = EncodeLeaseRecord({id, seconds});
  }
};

/// Changes both meta pages of a sample, and keeps them valid.
inline void ChangeMeta(std::string* file, const std::function<void(Meta*)>& change) {
  for (std::size_t id = 0; id < 2; ++id) {
    Meta meta = DecodeMeta(file->substr(id * kSamplePageBytes)).value();
    change(&meta);
    file->replace(id * kSamplePageBytes, kMetaBytes, EncodeMeta(id, meta));
  }
}

}  // namespace cairn::bolt::testing
