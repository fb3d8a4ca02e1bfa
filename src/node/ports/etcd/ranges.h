#pragma once
// Serves KV/Range and KV/RangeStream, and converts keys and ranges between etcd's API and cairn.

#include <cstdint>
#include <string>

#include "api/ops/scan_query.h"
#include "api/transaction.h"
#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Maps a negative limit or revision to 0, because etcd treats both as unset.
[[nodiscard]] inline std::uint64_t ClampToZero(std::int64_t number) {
  return number < 0 ? 0 : static_cast<std::uint64_t>(number);
}

/// Converts `key` and `range_end`, as defined by RangeRequest in proto/etcd/etcd.proto.
RpcStatus ToKeySpan(const std::string& key, const std::string& end, api::KeySpan* span);
[[nodiscard]] ops::ScanShape ToScanShape(const etcdserverpb::RangeRequest& request);
/// Returns whether a scan of this shape needs a permit from PortState::sort_limiter.
[[nodiscard]] bool NeedsSortPermit(const ops::ScanShape& shape);

RpcStatus Serve(Job* job, const etcdserverpb::RangeRequest& request,
                etcdserverpb::RangeResponse* response);
/// Reads the range once, and sends each part as its own response. A sorted range is one response.
RpcStatus Serve(Job* job, const etcdserverpb::RangeRequest& request,
                etcdserverpb::RangeStreamResponse* response);

}  // namespace cairn::ports::etcd
