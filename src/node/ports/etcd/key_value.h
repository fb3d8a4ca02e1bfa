#pragma once
// Converts entries and changes to the messages of etcd's API.

#include <vector>

#include "api/range.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

void FillKeyValue(api::Entry entry, etcdserverpb::KeyValue* message);
/// Moves the entries to the end of `messages`.
void FillKeyValue(std::vector<api::Entry>* entries,
                  google::protobuf::RepeatedPtrField<etcdserverpb::KeyValue>* messages);

/// `previous` may be null. As in etcd, an event has no previous value from before `compacted`.
void FillEvent(api::Entry change, api::Entry* previous, Revision compacted,
               etcdserverpb::Event* event);

}  // namespace cairn::ports::etcd
