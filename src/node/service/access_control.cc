#include "node/service/access_control.h"

#include "api/operation.h"
#include "node/ports/session_id.h"

namespace cairn::node {

Status AccessControl::Authorize(engine::InboundCall* call) {
  auto* write = std::get_if<api::Write>(&call->body);
  auto* lease = std::get_if<api::LeaseCall>(&call->body);
  if (lease != nullptr) {
    lease->owner = {};
  }
  if (call->caller == nullptr) {
    if (write != nullptr) {
      write->request.author = {};
      write->request.own_leases = false;
    }
    return Status::Ok();
  }
  const api::Caller& caller = *call->caller;
  const auto describe_caller = [&] { return "\"" + caller.name + "\" at " + call->remote; };
  if (write != nullptr) {
    // Any put may retry a put that was made conditional before a reload, or on another node.
    const Op sent = write->request.op;
    if (api::AddAppendConditions(caller, &write->request) || !write->request.key.empty()) {
      call->address.unconditional_op = sent;
    }
  }
  Status allowed = api::CheckPermission(caller, call->body);
  if (!allowed.ok()) {
    ++denied_;
    denial_log_.Warn("refused " + describe_caller() + ": " + allowed.message());
  } else if (std::holds_alternative<api::FaultCall>(call->body)) {
    command_log_.Warn(describe_caller() + " injects a fault");
  } else if (std::holds_alternative<api::ReloadCall>(call->body)) {
    command_log_.Warn(describe_caller() + " reloads the keys and clients");
  } else if (std::holds_alternative<api::ManageCall>(call->body)) {
    command_log_.Warn(describe_caller() + " manages the cluster");
  } else if (auto* trace = std::get_if<api::TraceCall>(&call->body)) {
    // A replay shows all clients' writes.
    trace->kinds &= caller.is_limited() ? ~api::kTraceReplay : ~0U;
  } else if (auto* receipt = std::get_if<api::ReceiptCall>(&call->body)) {
    receipt->client = ports::SessionOf(caller.author, receipt->client);
  } else if (write != nullptr) {
    write->request.author = caller.author;
    write->request.client = ports::SessionOf(caller.author, write->request.client);
    write->request.own_leases = caller.is_limited() && api::RefersToLease(write->request);
  } else if (lease != nullptr && caller.is_limited()) {
    lease->owner = caller.author;
  }
  return allowed;
}

void AccessControl::TranslateAnswer(const engine::ReturnAddress& to, api::Answer* answer) {
  if (to.unconditional_op && answer->code == Code::kConditionFailed) {
    ++denied_;
    answer->code = Code::kDenied;
    answer->reason = Reason::kKeyExists;
    answer->message =
        "the key already exists, and this client may only create keys under its append_prefixes; "
        "nothing was written: use a new key";
    answer->value.clear();
  } else if (to.unconditional_op && !api::IsTransaction(*to.unconditional_op)) {
    answer->value.clear();
  }
}

}  // namespace cairn::node
