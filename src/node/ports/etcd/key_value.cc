#include "node/ports/etcd/key_value.h"

#include <cstdint>
#include <utility>

namespace cairn::ports::etcd {

void FillKeyValue(api::Entry entry, etcdserverpb::KeyValue* message) {
  message->set_key(std::move(entry.key));
  message->set_create_revision(static_cast<std::int64_t>(entry.created));
  message->set_mod_revision(static_cast<std::int64_t>(entry.revision));
  message->set_version(static_cast<std::int64_t>(entry.version));
  message->set_value(std::move(entry.value));
  message->set_lease(static_cast<std::int64_t>(entry.lease));
}

void FillKeyValue(std::vector<api::Entry>* entries,
                  google::protobuf::RepeatedPtrField<etcdserverpb::KeyValue>* messages) {
  for (api::Entry& entry : *entries) {
    FillKeyValue(std::move(entry), messages->Add());
  }
}

void FillEvent(api::Entry change, api::Entry* previous, Revision compacted,
               etcdserverpb::Event* event) {
  if (previous != nullptr && !previous->key.empty() && change.revision > compacted) {
    FillKeyValue(std::move(*previous), event->mutable_prev_kv());
  }
  if (change.deleted()) {
    event->set_type(etcdserverpb::Event::DELETE);
    event->mutable_kv()->set_key(std::move(change.key));
    event->mutable_kv()->set_mod_revision(static_cast<std::int64_t>(change.revision));
  } else {
    FillKeyValue(std::move(change), event->mutable_kv());
  }
}

}  // namespace cairn::ports::etcd
