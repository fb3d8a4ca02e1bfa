#include "node/service/access_control.h"

#include "api/operation.h"
#include "base/text/text.h"
#include "core/engine/authorize.h"

namespace cairn::node {

Status AccessControl::Authorize(const access::CallerTable& callers, engine::InboundCall* call) {
  Status allowed = engine::Authorize(callers, call);
  if (call->caller == nullptr) {
    return allowed;
  }
  const auto describe_caller = [call] {
    return text::Quote(call->caller->name) + " at " + call->remote;
  };
  const auto* const write = std::get_if<api::Write>(&call->body);
  if (allowed.code() == Code::kDenied) {
    ++denied_;
    denial_log_.Warn("refused " + describe_caller() + ": " + allowed.message());
  } else if (std::holds_alternative<api::FaultCall>(call->body)) {
    command_log_.Warn(describe_caller() + " injects a fault");
  } else if (std::holds_alternative<api::ReloadCall>(call->body)) {
    command_log_.Warn(describe_caller() + " reloads the keys and clients");
  } else if (std::holds_alternative<api::ManageCall>(call->body)) {
    command_log_.Warn(describe_caller() + " manages the cluster");
  } else if (write != nullptr && write->request.op == Op::kAuth) {
    command_log_.Warn(describe_caller() + " changes users or roles");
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
