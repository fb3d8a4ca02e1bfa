#include "node/service/service.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <utility>

#include "api/readiness.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "base/system/clock.h"
#include "core/chain/block_format.h"
#include "node/observe/trace_details.h"

namespace cairn::node {
namespace {

bool ReadsOrWritesKeys(const api::CallBody& call) {
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::RangeCall>(call);
}

/// Masks the requests in a chain reply that the caller may not see.
void MaskFor(const api::Caller& caller, api::ReplyBody* reply) {
  if (auto* part = std::get_if<api::ChainPart>(reply)) {
    for (BlockPtr& block : part->blocks) {
      block = chain::Mask(
          block, [&caller](const Request& request) { return api::MaySee(caller, request); });
    }
  }
}

}  // namespace

Service::Service(door::Door* door, replica::Replica* replica, const DurableState* durable,
                 Trace* trace, std::string cluster_name, Hooks hooks)
    : door_(door),
      replica_(replica),
      durable_(durable),
      trace_(trace),
      cluster_name_(std::move(cluster_name)),
      hooks_(std::move(hooks)),
      facts_(replica, durable),
      access_([](const std::string& line) { spdlog::warn(line); }),
      storage_(durable,
               [replica](Slot slot) {
                 const paxos::Log& log = replica->acceptor().log();
                 return slot <= log.decided() ? log.At(slot) : nullptr;
               }),
      env_{identity().node, durable->machine.get(), &clock_, &storage_, door},
      calls_(&env_, replica, system::RandomBits(),
             {.serve = [this](engine::InboundCall& call) { return ServeOwed(call); },
              .prove = [this](const auto& time_is_up) { proofs_.Serve(clock_.Now(), time_is_up); },
              .answered =
                  [this](const engine::Calls::OpenRequest& request, api::Answer* answer) {
                    access_.TranslateAnswer(request.from, answer);
                    hooks_.answered(request.kind, answer->code, clock_.Now() - request.since);
                  }}),
      proofs_(door, replica, durable, &calls_.reads()),
      backups_(replica, durable) {
  door_->SetReplyObserver(std::bind_front(&Trace::NoteReply, trace_));
}

void Service::TakeCallsWhilePaused(int most) {
  for (int i = 0; i < most; ++i) {
    std::optional<engine::InboundCall> call = door_->Next();
    if (!call) {
      return;
    }
    trace_->Received(&*call);
    const bool of_the_node = std::holds_alternative<api::Hello>(call->body) ||
                             std::holds_alternative<api::StatusCall>(call->body) ||
                             std::holds_alternative<api::TraceCall>(call->body) ||
                             std::holds_alternative<api::FaultCall>(call->body);
    if (of_the_node) {
      Handle(*std::move(call));
    } else {
      kept_.push_back(*std::move(call));
    }
  }
}

void Service::DeliverLastTrace(const char* when) {
  constexpr Micros kTimeToSend = 100'000;
  if (!trace_->IsPolled()) {
    return;
  }
  trace_->NoteCrash(when);
  Micros until = system::MonotonicNow() + kSecond;
  const auto is_over = [&] { return system::MonotonicNow() >= until; };
  const auto serve = [&](engine::InboundCall& call) {
    const auto* const trace = std::get_if<api::TraceCall>(&call.body);
    if (trace != nullptr && access_.Admit(&call).ok()) {
      door_->Reply(call.address, trace_->Tell(*trace, call.address));
      if (!trace_->IsPolled()) {
        until = std::min(until, system::MonotonicNow() + kTimeToSend);
      }
    }
    return engine::kSmallReply;
  };
  while (!is_over()) {
    for (auto call = door_->Next(); call && !is_over(); call = door_->Next()) {
      door_->Defer(*std::move(call));
    }
    door_->ServeDeferred(serve, is_over);
    net::WaitFor(std::array<net::Port*, 1>{door_}, /*timeout_ms=*/10, {});
  }
}

void Service::TakeCalls(int most, const std::function<bool()>& time_is_up) {
  for (engine::InboundCall& call : std::exchange(kept_, {})) {
    Handle(std::move(call));
  }
  for (int i = 0; i < most && !time_is_up(); ++i) {
    std::optional<engine::InboundCall> call = door_->Next();
    if (!call) {
      return;
    }
    trace_->Received(&*call);
    Handle(*std::move(call));
  }
}

void Service::Handle(engine::InboundCall&& call) {
  if (const Status allowed = access_.Admit(&call); !allowed.ok()) {
    door_->Reply(call.address, api::AnswerOf(allowed));
    return;
  }
  if (replica_->comparison().IsDisputed() && ReadsOrWritesKeys(call.body)) {
    door_->Reply(call.address,
                 api::AnswerOf(Status::Unavailable(std::string(api::kDisputedState))));
    return;
  }
  calls_.Take(std::move(call));
}

void Service::TellFacts(Micros now) {
  if (facts_.Update(leaves_, now)) {
    door_->SetFacts(facts_.get());
  }
}

bool Service::HasOpenCalls() const {
  return calls_.HasOpenRequests() || AwaitsTicks() || door_->CanServeDeferred() ||
         door_->IsDraining() || !replica_->Queue().empty();
}

void Service::AnswerQuestions() {
  const Micros now = system::MonotonicNow();
  TellFacts(now);
  for (engine::InboundCall& call : backup_pace_.TakeDue(now)) {
    door_->Defer(std::move(call));
  }
  storage_.Poll();
  calls_.EndTurn();
}

std::size_t Service::ServeBackup(engine::InboundCall& call) {
  const Micros now = system::MonotonicNow();
  if (backup_pace_.Postpone(call, now)) {
    return 0;
  }
  const Micros began = system::ThreadTime();
  Result<api::BackupPart> part = backups_.Serve(std::get<api::BackupCall>(call.body), now);
  const api::ReplyBody reply =
      part.ok() ? api::ReplyBody(std::move(part).value()) : api::AnswerOf(part.status());
  door_->Reply(call.address, reply);
  backup_pace_.Took(system::ThreadTime() - began, machine().applied(), now);
  return kMaxCatchUpBytes;
}

std::size_t Service::ServeOwed(engine::InboundCall& call) {
  return std::visit(
      [&](auto& body) -> std::size_t {
        using Body = std::decay_t<decltype(body)>;
        if constexpr (std::is_same_v<Body, api::HeadCall>) {
          const replica::Token token = calls_.NewToken();
          const std::size_t reserved = proofs_.BeginHead(token, call, system::MonotonicNow());
          replica_->FindReadPoint(token, call.author());
          return reserved;
        } else if constexpr (std::is_same_v<Body, api::ReceiptCall>) {
          return proofs_.BeginReceipt(call, system::MonotonicNow());
        } else if constexpr (std::is_same_v<Body, api::BackupCall>) {
          return ServeBackup(call);
        } else if constexpr (std::is_same_v<Body, api::TraceCall>) {
          door_->Reply(call.address, trace_->Tell(body, call.address));
          return kMaxCatchUpBytes;
        } else if constexpr (!requires { this->Serve(body); }) {
          CAIRN_CHECK(false, "the engine serves all other calls");
          return 0;
        } else {
          api::ReplyBody reply = Serve(body);
          if (call.caller != nullptr) {
            MaskFor(*call.caller, &reply);
          }
          door_->Reply(call.address, reply);
          return std::holds_alternative<api::Answer>(reply) ? engine::kSmallReply
                                                            : kMaxCatchUpBytes;
        }
      },
      call.body);
}

void Service::Answer(replica::LocalAnswer answer) {
  const Micros now = system::MonotonicNow();
  TellFacts(now);
  if (!proofs_.Take(answer, now)) {
    calls_.Answer(std::move(answer));
  }
}

api::ReplyBody Service::Serve(const api::Hello& /*call*/) const {
  const api::ReplicaStatus status = replica_->Report();
  return api::Welcome{identity().node, cluster_name_, identity().cluster, status.decided,
                      status.leader,   status.speaks, status.version};
}

api::ReplyBody Service::Serve(const api::StatusCall& call) const {
  if (call.compare) {
    replica_->comparison().Request();
  }
  return hooks_.report();
}

api::ReplyBody Service::Serve(const api::ChainCall& call) const {
  // An undecided block is shown only once it is on the disk. Decided blocks that a slow disk still
  // lacks come from memory, because the status report already counts them.
  const paxos::Log& log = replica_->acceptor().log();
  const Slot on_disk = replica_->DecidedOnDisk();
  const bool disk_lags = on_disk < log.decided() && on_disk + 1 >= log.first();
  const Slot tip = disk_lags ? log.decided() : ledger().head().tip;
  const Slot last = std::min(call.last, tip);
  api::ChainPart part{{}, tip, disk_lags ? tip : on_disk, ledger().base()};
  if (call.first < part.base && call.first <= call.last) {
    // The few blocks kept below the base are not contiguous, so each must be requested alone.
    const Result<BlockPtr> kept =
        call.first == call.last ? ledger().Read(call.first) : Status(Code::kCompacted, {});
    if (kept.status().code() == Code::kCompacted) {
      return api::Answer{Code::kCompacted, WordsOfPrunedBlocks(*durable_), part.base, {}, 0};
    }
    if (!kept.ok()) {
      return api::AnswerOf(kept.status());
    }
    part.blocks = {kept.value()};
  } else if (call.first <= last && disk_lags && call.first > on_disk) {
    part.blocks = log.Part(call.first, last, kMaxCatchUpBlocks, kMaxCatchUpBytes);
  } else if (call.first <= last) {
    auto blocks = ledger().ReadRange(call.first, disk_lags ? std::min(last, on_disk) : last,
                                     kMaxCatchUpBlocks, kMaxCatchUpBytes);
    if (!blocks.ok()) {
      return api::AnswerOf(blocks.status());  // Corruption also triggers a repair (Ledger::damage).
    }
    part.blocks = std::move(blocks).value();
  }
  for (const BlockPtr& block : part.blocks) {
    if (call.with_unchanged && ChangedNoKey(*block, machine())) {
      part.unchanged.push_back(block->slot());
    }
  }
  return part;
}

api::ReplyBody Service::Serve(const api::FaultCall& call) const {
  const Result<std::string> done = hooks_.fault(call);
  return done.ok() ? api::ReplyBody(api::FaultDone{done.value()}) : api::AnswerOf(done.status());
}

api::ReplyBody Service::Serve(const api::ReloadCall& /*call*/) const {
  const Result<api::FaultDone> done = hooks_.reload();
  return done.ok() ? api::ReplyBody(done.value()) : api::AnswerOf(done.status());
}

}  // namespace cairn::node
