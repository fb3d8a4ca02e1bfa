#include "sim/real_client.h"

#include <algorithm>
#include <utility>

namespace cairn::sim {
namespace {

bool IsOf(const Request& request, const client::Operation& operation) {
  return request.key == operation.key && request.value == operation.value &&
         request.op == operation.write;
}

Operation::Kind KindOf(const client::Operation& operation) {
  return operation.write == Op::kPut   ? Operation::Kind::kPut
         : operation.write == Op::kDel ? Operation::Kind::kDel
                                       : Operation::Kind::kGet;
}

}  // namespace

RealClient::RealClient(World* world, Doors* doors, History* history, AnswerCheck* answers,
                       std::uint64_t number, std::size_t keys)
    : world_(world),
      doors_(doors),
      history_(history),
      answers_(answers),
      requests_(world->random().Next()),
      number_(number),
      keys_(keys),
      random_(world->random().Next()),
      fiber_([this] { Live(); }) {}

RealClient::~RealClient() {
  closing_ = true;
  while (!fiber_.finished()) {
    fiber_.Resume();
  }
}

void RealClient::Run() {
  world_->At(world_->now(), [this] { fiber_.Resume(); });
}

void RealClient::Live() {
  client::Client client(doors_->cluster(), MakeOptions(), MakeEnvironment());
  while (!closing_) {
    Wait(world_->now() + random_.Below(keys_ == 0 ? 150'000 : 30'000));
    if (!stopped_ && !closing_) {
      busy_ = true;
      keys_ == 0 ? reader_.Read(client) : Work(client);
      busy_ = false;
    }
  }
}

/// Runs one operation, or several in one batch.
void RealClient::Work(client::Client& client) {
  sent_.clear();
  read_answers_.clear();
  if (random_.Chance(0.3)) {
    WorkOnSharedKeys(client);
    return;
  }
  const Micros called = world_->now();
  if (random_.Chance(0.7)) {
    const client::Operation operation = Next();
    const client::OperationResult result = client.Do(operation);
    Tell(operation, result, called);
    Took(operation, result, called);
    return;
  }
  std::vector<client::Operation> operations;
  bool deletes = false;  // two deletes of one key could not be told apart
  for (std::uint64_t left = random_.Between(2, 8); left > 0; --left) {
    client::Operation operation = Next();
    if (operation.write != Op::kDel || !std::exchange(deletes, true)) {
      operations.push_back(std::move(operation));
    }
  }
  const std::vector<client::OperationResult> results = client.Run(operations);
  for (std::size_t i = 0; i < results.size(); ++i) {
    Took(operations[i], results[i], called);
  }
}

/// Runs an operation on the keys of transactions, which history.h ignores.
void RealClient::WorkOnSharedKeys(client::Client& client) {
  const Request next = requests_.Next();
  const bool read = random_.Chance(0.2) && !next.key.empty();
  const client::Operation operation{read ? std::nullopt : std::optional(next.op), next.key,
                                    read ? std::string() : next.value};
  const Micros called = world_->now();
  const client::OperationResult result = client.Do(operation);
  Tell(operation, result, called);
  (client::IsDecided(result.code) ? acknowledged_ : given_up_) += 1;
}

void RealClient::Tell(const client::Operation& operation, const client::OperationResult& result,
                      Micros called) {
  if (!client::IsDecided(result.code)) {
    return;
  }
  const api::Answer answer{.code = result.code,
                           .message = {},
                           .slot = result.slot,
                           .value = result.value,
                           .revision = result.revision};
  // An old node gets a read-only transaction as a write, but a late answer to the read can still win.
  const bool is_from_read = std::ranges::any_of(read_answers_, [&](const api::Answer& read) {
    return read.code == answer.code && read.slot == answer.slot &&
           read.revision == answer.revision && read.value == answer.value;
  });
  if (!operation.write) {
    answers_->AddRead(operation.key, answer, called, world_->now());
  } else if (client::AsReadOnlyCall(operation) &&
             (is_from_read || sent_.empty() || sent_.back().value != operation.value)) {
    answers_->AddReadOnly(operation.value, answer, called, world_->now());
  } else {
    answers_->AddWrite(sent_.back().client, sent_.back().sequence, answer, called, world_->now());
  }
}

client::Operation RealClient::Next() {
  client::Operation operation;
  operation.key = "k" + std::to_string(random_.Below(keys_));
  const std::uint64_t dice = random_.Below(10);
  operation.write = dice < 5   ? std::optional(Op::kPut)
                    : dice < 6 ? std::optional(Op::kDel)
                               : std::nullopt;
  if (operation.write == Op::kPut) {
    operation.value = std::to_string(number_) + "." + std::to_string(++values_);
  }
  return operation;
}

void RealClient::Took(const client::Operation& operation, const client::OperationResult& result,
                      Micros called) {
  const bool answered = result.code == Code::kOk || result.code == Code::kNotFound;
  (answered ? acknowledged_ : given_up_) += 1;
  if (answered || (operation.write && result.code == Code::kUnknownOutcome)) {
    Operation seen;
    seen.kind = KindOf(operation);
    seen.value = operation.write ? operation.value : result.value;
    seen.found = result.code != Code::kNotFound;
    seen.called = called;
    seen.returned = answered ? world_->now() : kNever;
    history_->Add(operation.key, seen);
  } else if (operation.write) {
    for (const Request& request : sent_) {
      if (IsOf(request, operation)) {
        refused_.emplace_back(request.client, request.sequence);
      }
    }
  }
}

client::Options RealClient::MakeOptions() {
  client::Options options;
  options.timeout = random_.Between(300'000, 5 * kSecond);
  options.preferred = random_.Chance(0.5) ? 0 : world_->ids()[random_.Below(world_->ids().size())];
  options.try_timeout =
      random_.Chance(0.5) ? options.try_timeout : random_.Between(50'000, kSecond);
  return options;
}

client::Environment RealClient::MakeEnvironment() {
  client::Environment environment;
  environment.connect =
      [this](const config::NodeAddress& address) -> Result<std::unique_ptr<client::Transport>> {
    return doors_->Connect(
        address.id, {[this] { Wake(); }, [this](Micros until) { Wait(until); },
                     [this](const Request& request) { sent_.push_back(request); },
                     [this](const api::Answer& answer) { read_answers_.push_back(answer); }});
  };
  environment.now = [this] { return Now(); };
  environment.sleep = [this](Micros pause) { Wait(world_->now() + pause); };
  environment.random = [this] { return random_.Next() | 1; };
  environment.wait = [this](const std::vector<client::Transport*>& /*transports*/, Micros until,
                            int /*wakeup*/) { Wait(until); };
  return environment;
}

Micros RealClient::Now() {
  hurry_ += closing_ ? kSecond : 0;
  return world_->now() + hurry_;
}

void RealClient::Wait(Micros until) {
  if (closing_) {
    return;
  }
  world_->At(until, [this, wait = ++wait_] {
    if (wait == wait_) {
      fiber_.Resume();
    }
  });
  fiber_.Yield();
  ++wait_;
}

void RealClient::Wake() {
  world_->At(world_->now(), [this, wait = wait_] {
    if (wait == wait_) {
      fiber_.Resume();
    }
  });
}

}  // namespace cairn::sim
