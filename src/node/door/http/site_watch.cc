#include "node/door/http/site_watch.h"

#include <utility>
#include <variant>

namespace cairn::door {

SiteWatch::SiteWatch(Runner* runner, std::function<void(const Members&)> take)
    : loop_(&runner->bridge().loop()), take_(std::move(take)), task_(runner, ThisProgram()) {}

void SiteWatch::Ask() {
  timer_.Cancel();
  task_.Stop();
  call_.emplace(api::StatusCall{}, ops::Terms{.patience = 2 * kSecond});
  task_.Run(&*call_, [this](Task::Event /*event*/) { TakeReport(); });
}

void SiteWatch::TakeReport() {
  if (const auto* const report = std::get_if<api::StatusReport>(&call_->reply())) {
    take_(report->members.table);
  } else {
    timer_ = loop_->After(kSecond, [this] { Ask(); });
  }
}

}  // namespace cairn::door
