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
#include "core/engine/authorize.h"
#include "node/observe/trace_details.h"

namespace cairn::node {
namespace {

bool ReadsOrWritesKeys(const api::CallBody& call) {
  return std::holds_alternative<api::Write>(call) || std::holds_alternative<api::Read>(call) ||
         std::holds_alternative<api::StaleRead>(call) ||
         std::holds_alternative<api::UsersCall>(call) ||
         std::holds_alternative<api::RangeCall>(call);
}

/// A node that has lost files falls behind, so it offers a head only if no leader can.
bool IsServedWithoutFiles(const api::CallBody& call, NodeId leader) {
  return std::holds_alternative<api::HeadCall>(call)
             ? leader == 0
             : !ReadsOrWritesKeys(call) && !std::holds_alternative<api::LeaseCall>(call) &&
                   !std::holds_alternative<api::ManageCall>(call);
}

/// Returns the greatest slot that the replica or a peer that it hears knows as decided.
Slot NewestDecidedSlot(const replica::Replica& replica) {
  Slot slot = replica.acceptor().log().decided();
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    slot = replica.Hears(node) ? std::max(slot, replica.LastOf(node)->decided) : slot;
  }
  return slot;
}

/// Masks the requests in a chain reply that the caller may not see.
void MaskForCaller(const api::Caller& caller, api::ReplyBody* reply) {
  if (auto* part = std::get_if<api::ChainPart>(reply)) {
    for (BlockPtr& block : part->blocks) {
      block = chain::Mask(
          block, [&caller](const Request& request) { return api::MaySee(caller, request); });
    }
  }
}

}  // namespace

Service::Service(ports::ClientPort* port, replica::Replica* replica, const DurableState* durable,
                 Trace* trace, std::string cluster_name, Hooks hooks)
    : port_(port),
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
      env_{identity().node, durable->machine.get(), &clock_, &storage_, port},
      calls_(&env_, replica, system::RandomBits(),
             {.serve = [this](engine::InboundCall& call) { return ServeDeferred(call); },
              .advance_proofs =
                  [this](const auto& time_is_up) { proofs_.Serve(clock_.Now(), time_is_up); },
              .on_answer =
                  [this](const engine::Calls::OpenRequest& request, api::Answer* answer) {
                    access_.TranslateAnswer(request.address, answer);
                    hooks_.on_answer(request.kind, answer->code, clock_.Now() - request.start_time);
                  }}),
      proofs_(port, replica, durable, &calls_.reads()),
      backups_(replica, durable) {
  port_->SetReplyObserver(std::bind_front(&Trace::OnReply, trace_));
}

void Service::HandleCallsWhilePaused(int max_calls) {
  for (int i = 0; i < max_calls; ++i) {
    std::optional<engine::InboundCall> call = port_->Next();
    if (!call) {
      return;
    }
    trace_->OnCall(&*call);
    const bool is_about_node = std::holds_alternative<api::Hello>(call->body) ||
                               std::holds_alternative<api::StatusCall>(call->body) ||
                               std::holds_alternative<api::TraceCall>(call->body) ||
                               std::holds_alternative<api::FaultCall>(call->body);
    if (is_about_node) {
      Handle(*std::move(call));
    } else {
      paused_calls_.push_back(*std::move(call));
    }
  }
}

void Service::DeliverLastReplies(const char* when) {
  DeliverLastTrace(when);
  while (system::MonotonicNow() < fatal_fault_deadline_ &&
         port_->MayLoseReply(fatal_fault_client_)) {
    net::WaitFor(std::array<net::Port*, 1>{port_}, /*timeout_ms=*/10, {});
    (void)port_->Next();
  }
}

void Service::DeliverLastTrace(const char* when) {
  constexpr Micros kSendTimeout = 100'000;
  if (!trace_->IsPolled()) {
    return;
  }
  trace_->RecordCrash(when);
  Micros until = system::MonotonicNow() + kSecond;
  const auto is_over = [&] { return system::MonotonicNow() >= until; };
  const auto serve = [&](engine::InboundCall& call) {
    const auto* const trace = std::get_if<api::TraceCall>(&call.body);
    if (trace != nullptr && access_.Authorize(*replica_->callers(), &call).ok()) {
      engine::NarrowTrace(&call);
      port_->Reply(call.address, trace_->ServePoll(*trace, call.address));
      if (!trace_->IsPolled()) {
        until = std::min(until, system::MonotonicNow() + kSendTimeout);
      }
    }
    return engine::kSmallReplyBytes;
  };
  while (!is_over()) {
    for (auto call = port_->Next(); call && !is_over(); call = port_->Next()) {
      port_->Defer(*std::move(call));
    }
    port_->ServeDeferred(serve, is_over);
    net::WaitFor(std::array<net::Port*, 1>{port_}, /*timeout_ms=*/10, {});
  }
}

void Service::HandleCalls(int max_calls, const std::function<bool()>& time_is_up) {
  for (engine::InboundCall& call : std::exchange(paused_calls_, {})) {
    Handle(std::move(call));
  }
  for (int i = 0; i < max_calls && !time_is_up(); ++i) {
    std::optional<engine::InboundCall> call = port_->Next();
    if (!call) {
      return;
    }
    trace_->OnCall(&*call);
    Handle(*std::move(call));
  }
}

void Service::Handle(engine::InboundCall&& call) {
  if (const Status allowed = access_.Authorize(*replica_->callers(), &call); !allowed.ok()) {
    port_->Reply(call.address, api::AnswerFromStatus(allowed));
    return;
  }
  if (replica_->comparison().IsDisputed() && ReadsOrWritesKeys(call.body)) {
    port_->Reply(call.address, api::AnswerFromStatus(
                                   Status::Unavailable(std::string(api::kDisputedStateMessage))));
    return;
  }
  if (replica_->has_stopped_voting() && !IsServedWithoutFiles(call.body, replica_->LeaderHint())) {
    port_->Reply(call.address,
                 api::AnswerFromStatus(Status::Unavailable(hooks_.report().replica.words)));
    return;
  }
  calls_.HandleCall(std::move(call));
}

void Service::PublishFacts(Micros now) {
  if (facts_.Update(is_shutting_down_, now)) {
    port_->SetFacts(facts_.get());
  }
}

bool Service::HasOpenCalls() const {
  return calls_.HasOpenRequests() || NeedsTicks() || port_->CanServeDeferred() ||
         port_->IsDraining() || !replica_->Queue().empty();
}

void Service::EndTurn() {
  const Micros now = system::MonotonicNow();
  PublishFacts(now);
  for (engine::InboundCall& call : backup_throttle_.TakeDue(now)) {
    port_->Defer(std::move(call));
  }
  storage_.Poll();
  calls_.EndTurn();
}

std::size_t Service::ServeBackup(engine::InboundCall& call) {
  const Micros now = system::MonotonicNow();
  if (backup_throttle_.Postpone(call, now)) {
    return 0;
  }
  const Micros began = system::ThreadCpuTime();
  Result<api::BackupPart> part = backups_.Serve(std::get<api::BackupCall>(call.body), now);
  const api::ReplyBody reply =
      part.ok() ? api::ReplyBody(std::move(part).value()) : api::AnswerFromStatus(part.status());
  port_->Reply(call.address, reply);
  backup_throttle_.RecordCall(system::ThreadCpuTime() - began, machine().applied(), now);
  return kMaxCatchUpBytes;
}

std::size_t Service::ServeFault(const engine::InboundCall& call) {
  using enum api::FaultCall::Kind;
  const auto& fault = std::get<api::FaultCall>(call.body);
  const Result<std::string> done = hooks_.fault(fault);
  if (done.ok() && (fault.kind == kWipe || fault.kind == kCrashBeforeCommit ||
                    fault.kind == kCrashAfterCommit)) {
    fatal_fault_client_ = call.address;
    fatal_fault_deadline_ = system::MonotonicNow() + kSecond;
  }
  port_->Reply(call.address, done.ok() ? api::ReplyBody(api::FaultDone{done.value()})
                                       : api::AnswerFromStatus(done.status()));
  return engine::kSmallReplyBytes;
}

std::size_t Service::ServeDeferred(engine::InboundCall& call) {
  return std::visit(
      [&](auto& body) -> std::size_t {
        using Body = std::decay_t<decltype(body)>;
        if constexpr (std::is_same_v<Body, api::HeadCall>) {
          const replica::Token token = calls_.NewToken();
          const std::size_t reserved = proofs_.BeginHead(token, call, system::MonotonicNow());
          if (replica_->has_stopped_voting()) {
            proofs_.OnReadPoint({token, {Code::kOk, {}, NewestDecidedSlot(*replica_), {}, 0}},
                                system::MonotonicNow());
          } else {
            replica_->FindReadPoint(token, call.author());
          }
          return reserved;
        } else if constexpr (std::is_same_v<Body, api::ReceiptCall>) {
          return proofs_.BeginReceipt(call, system::MonotonicNow());
        } else if constexpr (std::is_same_v<Body, api::BackupCall>) {
          return ServeBackup(call);
        } else if constexpr (std::is_same_v<Body, api::FaultCall>) {
          return ServeFault(call);
        } else if constexpr (std::is_same_v<Body, api::TraceCall>) {
          port_->Reply(call.address, trace_->ServePoll(body, call.address));
          return kMaxCatchUpBytes;
        } else if constexpr (!requires { this->Serve(body); }) {
          CAIRN_CHECK(false, "the engine serves all other calls");
          return 0;
        } else {
          api::ReplyBody reply = Serve(body);
          if (call.caller != nullptr) {
            MaskForCaller(*call.caller, &reply);
          }
          port_->Reply(call.address, reply);
          return std::holds_alternative<api::Answer>(reply) ? engine::kSmallReplyBytes
                                                            : kMaxCatchUpBytes;
        }
      },
      call.body);
}

void Service::Answer(replica::LocalAnswer answer) {
  const Micros now = system::MonotonicNow();
  PublishFacts(now);
  if (!proofs_.OnReadPoint(answer, now)) {
    calls_.HandleAnswer(std::move(answer));
  }
}

api::ReplyBody Service::Serve(const api::Hello& /*call*/) const {
  const api::ReplicaStatus status = replica_->Report();
  return api::Welcome{identity().node, cluster_name_, identity().cluster, status.decided,
                      status.leader,   status.speaks, status.version};
}

api::ReplyBody Service::Serve(const api::StatusCall& call) const {
  if (call.compare) {
    replica_->comparison().RequestRound();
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
    const Result<BlockPtr> stored =
        call.first == call.last ? ledger().Read(call.first) : Status(Code::kCompacted, {});
    if (stored.status().code() == Code::kCompacted) {
      return api::Answer{Code::kCompacted, DescribePrunedBlocks(*durable_), part.base, {}, 0};
    }
    if (!stored.ok()) {
      return api::AnswerFromStatus(stored.status());
    }
    part.blocks = {stored.value()};
  } else if (call.first <= last && disk_lags && call.first > on_disk) {
    part.blocks = log.Part(call.first, last, kMaxCatchUpBlocks, kMaxCatchUpBytes);
  } else if (call.first <= last) {
    auto blocks = ledger().ReadRange(call.first, disk_lags ? std::min(last, on_disk) : last,
                                     kMaxCatchUpBlocks, kMaxCatchUpBytes);
    if (!blocks.ok()) {
      return api::AnswerFromStatus(
          blocks.status());  // Corruption also triggers a repair (Ledger::damage).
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

api::ReplyBody Service::Serve(const api::ReloadCall& /*call*/) const {
  const Result<api::FaultDone> done = hooks_.reload();
  return done.ok() ? api::ReplyBody(done.value()) : api::AnswerFromStatus(done.status());
}

}  // namespace cairn::node
