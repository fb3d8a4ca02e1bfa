#include "node/ports/caller_table.h"

#include <utility>

#include "base/common/limits.h"
#include "base/keys/key.h"
#include "base/keys/login_token.h"
#include "core/chain/sha256.h"

namespace cairn::ports {
namespace {

/// Returns a caller whose only permitted prefix is longer than any key.
const CallerPtr& CallerWithoutRights() {
  static const auto nobody = std::make_shared<const api::Caller>(
      api::Caller{.name = "nobody", .prefixes = {std::string(kMaxKeyBytes + 1, '-')}});
  return nobody;
}

}  // namespace

const CallerPtr& InternalCaller() {
  static const auto caller = std::make_shared<const api::Caller>(api::Caller{.name = "this node"});
  return caller;
}

CallerPtr CallerTable::ForToken(const std::string& token) const {
  const Hash hash = chain::Sha256(token);
  const std::lock_guard lock(mutex_);
  const auto found = callers_by_token_.find(hash);
  return found == callers_by_token_.end() ? nullptr : found->second;
}

CallerPtr CallerTable::ForLogin(const std::string& token) const {
  if (CallerPtr caller = ForToken(token)) {
    return caller;
  }
  const auto password = keys::DecryptLoginToken(token, [this](std::string_view name) {
    const std::lock_guard lock(mutex_);
    const auto found = token_hashes_.find(name);
    return found == token_hashes_.end() ? std::nullopt : std::optional(found->second);
  });
  return password ? ForToken(*password) : nullptr;
}

std::uint64_t CallerTable::version() const {
  const std::lock_guard lock(mutex_);
  return version_;
}

void CallerTable::Set(const Callers& callers) {
  const std::lock_guard lock(mutex_);
  ++version_;
  callers_by_token_.clear();
  callers_by_name_.clear();
  token_hashes_.clear();
  for (const auto& [key, caller] : callers) {
    if (!caller->token_hash.IsZero()) {
      callers_by_token_.emplace(caller->token_hash, caller);
      token_hashes_.emplace(caller->name, caller->token_hash);
    }
    if (!keys::IsNodeName(caller->name)) {
      api::Caller by_certificate = *caller;
      by_certificate.token_hash = {};
      callers_by_name_.emplace(caller->name,
                               std::make_shared<const api::Caller>(std::move(by_certificate)));
    }
  }
}

const CallerPtr& CallerTable::Current(const CallerPtr& caller) const {
  const CallerPtr& nobody = CallerWithoutRights();
  if (caller == nullptr || caller == nobody) {
    return nobody;
  }
  if (caller->token_hash.IsZero()) {
    const auto found = callers_by_name_.find(caller->name);
    return found == callers_by_name_.end() ? nobody : found->second;
  }
  const auto found = callers_by_token_.find(caller->token_hash);
  return found == callers_by_token_.end() ? nobody : found->second;
}

CallerPtr CallerTable::ForName(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = callers_by_name_.find(name);
  return found == callers_by_name_.end() ? nullptr : found->second;
}

bool CallerTable::IsAllowed(const CallerPtr& caller, const api::CallBody& call) const {
  const std::lock_guard lock(mutex_);
  return api::CheckPermission(*Current(caller), call).ok();
}

}  // namespace cairn::ports
