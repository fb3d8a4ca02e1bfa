#include "core/engine/authorize.h"

#include "api/user_format.h"
#include "base/common/return_if_error.h"
#include "core/access/session_id.h"

namespace cairn::engine {

Status Authorize(const access::CallerTable& callers, InboundCall* call) {
  auto* const write = std::get_if<api::Write>(&call->body);
  const bool changes_users = write != nullptr && write->request.op == Op::kAuth;
  if (call->caller == nullptr) {
    if (write != nullptr) {
      write->request.author = {};
      write->request.own_leases = false;
    }
    return changes_users ? api::UsersNeedKeysError() : Status::Ok();
  }
  CAIRN_RETURN_IF_ERROR(callers.Refresh(&call->caller));
  const api::Caller& caller = *call->caller;
  if (write != nullptr) {
    // Any put may retry a put that was made conditional before a reload, or on another node.
    const Op sent = write->request.op;
    if (api::AddAppendConditions(caller, &write->request) || !write->request.key.empty()) {
      call->address.unconditional_op = sent;
    }
  }
  CAIRN_RETURN_IF_ERROR(api::CheckPermission(caller, call->body));
  if (changes_users) {
    const Result<std::vector<api::UserEdit>> edits = api::DecodeUserEdits(write->request.value);
    CAIRN_RETURN_IF_ERROR(edits.ok() ? callers.CheckEdits(edits.value()) : edits.status());
  }
  if (auto* const receipt = std::get_if<api::ReceiptCall>(&call->body)) {
    receipt->client = access::SessionOf(caller.author, receipt->client);
  } else if (write != nullptr) {
    write->request.author = caller.author;
    write->request.client = access::SessionOf(caller.author, write->request.client);
    write->request.own_leases = caller.has_own_leases() && api::RefersToLease(write->request);
  }
  return Status::Ok();
}

void NarrowTrace(InboundCall* call) {
  if (auto* const trace = std::get_if<api::TraceCall>(&call->body);
      trace != nullptr && call->caller != nullptr && !call->caller->reads_all()) {
    trace->kinds &= ~api::kTraceReplay;  // A replay shows all clients' writes.
  }
}

}  // namespace cairn::engine
