#include "cli/load/load_client.h"

#include <utility>

#include "base/common/check.h"

namespace cairn::load {
namespace {

// A call id has the client's index in its low bits, and the call's number (from 1) above them.
constexpr unsigned kIndexBits = 16;

}  // namespace

LoadClient::LoadClient(std::uint32_t index, std::function<std::uint64_t()> random)
    : index_(index), session_(std::move(random), ops::Session::BaseSource::kByDriver) {
  CAIRN_CHECK(index < kMaxLoadClients, "a call's id has room for the client's index");
}

void LoadClient::Begin(const LoadOperation& operation, Workload* workload, Micros due, Micros now) {
  CAIRN_CHECK(!busy_, "a client has one operation open at a time");
  busy_ = true;
  is_write_ = operation.is_write;
  due_ = due;
  started_at_ = now;
  first_call_ = calls_ + 1;
  transmissions_ = 0;
  leader_hint_ = 0;
  backoff = 0;
  followed_hint = false;
  if (!is_write_) {
    workload->SetKey(operation, &std::get<api::Read>(read_).key);
    return;
  }
  // Reuse the buffers of the previous put.
  Request last = write_ ? std::move(write_->request()) : Request{};
  Request request;
  request.op = Op::kPut;
  request.key = std::move(last.key);
  request.value = std::move(last.value);
  workload->SetKey(operation, &request.key);
  workload->SetValue(request.key, &request.value);
  write_.emplace(&session_, std::move(request));
  const bool numbered = write_->AssignSequence(now);
  CAIRN_CHECK(numbered, "the only open write of a session waits for no other");
}

bool LoadClient::Transmit(client::Transport* transport, Slot decided, Micros now) {
  ++transmissions_;
  const std::uint64_t id = (++calls_ << kIndexBits) | index_;
  if (!is_write_) {
    return transport->Send(id, read_).ok();
  }
  write_->StampBase(decided);
  const bool sent = transport->Send(id, write_->call()).ok();
  if (sent) {
    write_->OnSent(now);
  }
  return sent;
}

void LoadClient::End() {
  busy_ = false;
  if (is_write_) {
    write_->Cancel();
  }
}

std::optional<std::uint32_t> LoadClient::ClientIndex(std::uint64_t call_id) {
  if (call_id >> kIndexBits == 0) {
    return std::nullopt;
  }
  return static_cast<std::uint32_t>(call_id & (kMaxLoadClients - 1));
}

LoadClient::ReplyAction LoadClient::HandleReply(const api::ClientReply& reply) {
  const std::uint64_t call = reply.id >> kIndexBits;
  if (!busy_ || call < first_call_ || call > calls_) {
    return ReplyAction::kIgnore;
  }
  const auto* answer = std::get_if<api::Answer>(&reply.body);
  if (answer == nullptr) {
    outcome_ = Code::kOther;
    return ReplyAction::kFinish;
  }
  leader_hint_ = answer->leader;
  if (is_write_) {
    write_->OnReply(*answer);
  }
  if (is_write_ ? !write_->ended() : !api::Transmissions(false).RecordAnswer(*answer)) {
    return call == calls_ ? ReplyAction::kRetry : ReplyAction::kIgnore;
  }
  outcome_ = CheckAnswer(*answer);
  return ReplyAction::kFinish;
}

Code LoadClient::CheckAnswer(const api::Answer& answer) const {
  if (answer.code == Code::kOk && !is_write_ &&
      !Workload::ValueMatchesKey(std::get<api::Read>(read_).key, answer.value)) {
    return Code::kIntegrity;
  }
  return answer.code;
}

}  // namespace cairn::load
