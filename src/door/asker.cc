#include "door/asker.h"

#include <utility>

namespace cairn::door {
namespace {

thread_local std::shared_ptr<const api::Caller> asking;
thread_local std::function<bool()> audience_has_gone;

}  // namespace

Asker::Asker(std::shared_ptr<const api::Caller> caller)
    : before_(std::exchange(asking, std::move(caller))) {}

Asker::~Asker() { asking = std::move(before_); }

const std::shared_ptr<const api::Caller>& Asker::Now() { return asking; }

Audience::Audience(std::function<bool()> has_gone)
    : before_(std::exchange(audience_has_gone, std::move(has_gone))) {}

Audience::~Audience() { audience_has_gone = std::move(before_); }

bool Audience::HasGone() { return audience_has_gone && audience_has_gone(); }

}  // namespace cairn::door
