#include "sim/client.h"

#include <algorithm>

namespace cairn::sim {
namespace {

constexpr Micros kTryFor = 400'000;
constexpr int kMaxTries = 12;
constexpr std::uint64_t kBulkKeys = 12;
constexpr api::LeaseId kBulkLease = 4;

}  // namespace

Client::Client(World* world, History* history, AnswerCheck* answers, std::uint64_t number,
               std::size_t keys)
    : world_(world),
      history_(history),
      answers_(answers),
      requests_(world->random().Next()),
      number_(number),
      keys_(keys) {
  node_ = world_->ids()[number % world_->ids().size()];
  NewSession();
}

void Client::NewSession() {
  request_ = {};
  request_.client = world_->random().Next() | 1;
  // Some clients have no key, some have one with prefixes, and some share theirs.
  request_.author.bytes[0] = static_cast<std::uint8_t>(number_ % 4);
  request_.own_leases = number_ % 4 == 3;
  for (const NodeId id : world_->ids()) {
    if (world_->Up(id)) {
      request_.session_base =
          std::max(request_.session_base, world_->replica(id).acceptor().log().decided());
    }
  }
}

void Client::Run() {
  world_->At(world_->now() + world_->random().Below(bulk_ ? 120'000 : 30'000), [this] {
    if (!stopped_ && !busy_) {
      Begin();
    }
  });
}

void Client::Begin() {
  busy_ = true;
  ++operations_;
  tries_ = 0;
  in_doubt_ = 0;
  request_.sequence += 1;
  request_.first_open = request_.sequence;
  bulk_ ? ChooseBulkOperation() : ChooseOperation();
  operation_.called = world_->now();
  Send();
  if (world_->random().Chance(0.1)) {
    KeepAlive();
  }
}

void Client::KeepAlive() {
  const NodeId node = world_->ids()[world_->random().Below(world_->ids().size())];
  const api::LeaseCall call{1 + world_->random().Below(3), true};
  world_->AskLease(node, call, [this, called = world_->now()](const api::Answer& answer) {
    for (const api::LeaseState& lease : api::DecodeLeases(answer.value)) {
      world_->Note(Situation::kLeaseKeptAlive);
      if (const Micros until = called + lease.seconds * kSecond - 1; until > world_->now()) {
        world_->At(until, [this, id = lease.id, slot = answer.slot, era = world_->era()] {
          if (era == world_->era()) {
            answers_->AddKeepAlive(id, slot, world_->decided(), era);
          }
        });
      }
    }
  });
}

void Client::ChooseOperation() {
  Random& random = world_->random();
  operation_ = {};
  shared_ = random.Chance(0.3);
  if (shared_) {
    const Request next = requests_.Next();
    operation_.kind =
        random.Chance(0.2) && !next.key.empty() ? Operation::Kind::kGet : Operation::Kind::kPut;
    request_.op = next.op;
    request_.key = next.key;
    request_.value = next.value;
    return;
  }
  request_.key = "k" + std::to_string(random.Below(keys_));
  const std::uint64_t dice = random.Below(10);
  operation_.kind = dice < 5   ? Operation::Kind::kPut
                    : dice < 6 ? Operation::Kind::kDel
                               : Operation::Kind::kGet;
  request_.op = operation_.kind == Operation::Kind::kDel ? Op::kDel : Op::kPut;
  request_.value.clear();
  if (operation_.kind == Operation::Kind::kPut) {
    request_.value = std::to_string(number_) + "." + std::to_string(++values_);
    operation_.value = request_.value;
  }
}

void Client::ChooseBulkOperation() {
  Random& random = world_->random();
  const auto key = [](std::uint64_t number) {
    return std::string{'x', static_cast<char>('a' + number)};
  };
  const std::uint64_t dice = random.Below(10);
  shared_ = true;
  operation_ = {dice == 0 ? Operation::Kind::kGet : Operation::Kind::kPut, {}};
  request_.key = dice == 0 ? key(random.Below(kBulkKeys)) : "";
  if (dice < 4) {
    request_.op = dice < 3 ? Op::kLease : Op::kRevoke;
    request_.value = dice < 3 ? api::EncodeGrant({kBulkLease, 1}) : api::EncodeRevoke({kBulkLease});
    return;
  }
  api::Transaction transaction;
  const std::uint64_t first = random.Below(kBulkKeys / 2);
  if (dice < 6) {
    // The second delete and the get see what the first one has left.
    transaction.then = {api::TxnDelete{{key(first), key(kBulkKeys - 2)}, random.Chance(0.5)},
                        api::TxnGet{{key(0), "y"}}, api::TxnDelete{{key(2), "y"}}};
  } else {
    const api::LeaseId lease = random.Chance(0.6) ? kBulkLease : 0;
    for (std::uint64_t i = first; i < kBulkKeys; ++i) {
      transaction.then.emplace_back(api::TxnPut{key(i), std::to_string(operations_), lease});
    }
  }
  request_.op = Op::kTxn;
  request_.value = api::EncodeTransaction(transaction);
}

void Client::Send() {
  const std::uint64_t attempt = ++attempt_;
  const auto on_answer = [this, operation = operations_, attempt](const api::Answer& answer) {
    OnAnswer(operation, attempt, answer);
  };
  ++in_doubt_;  // before the call, because the answer may come at once
  const bool sent = operation_.kind == Operation::Kind::kGet
                        ? world_->Read(node_, request_.key, on_answer)
                        : world_->Write(node_, request_, on_answer);
  if (!sent) {
    --in_doubt_;
    RetryLater();
    return;
  }
  world_->At(world_->now() + kTryFor, [this, attempt] {
    if (attempt == attempt_ && busy_) {
      RetryLater();
    }
  });
}

void Client::OnAnswer(std::uint64_t operation, std::uint64_t attempt, const api::Answer& answer) {
  if (!busy_ || operation != operations_) {
    return;
  }
  const bool answered = answer.code == Code::kOk || answer.code == Code::kNotFound ||
                        answer.code == Code::kConditionFailed || answer.code == Code::kNoLease ||
                        answer.code == Code::kCompacted || answer.code == Code::kFutureRevision;
  if (attempt != attempt_ && !(answered && operation_.kind != Operation::Kind::kGet)) {
    return;  // late; but a write's answer is the same for every try
  }
  if (!answered) {
    in_doubt_ -= answer.code == Code::kUnavailable || answer.code == Code::kFull ? 1 : 0;
    if (answer.leader != 0) {
      node_ = answer.leader;
    }
    RetryLater();
    return;
  }
  ++attempt_;
  operation_.found = answer.code == Code::kOk;
  if (operation_.kind == Operation::Kind::kGet) {
    operation_.value = answer.value;
    answers_->AddRead(request_.key, answer, operation_.called, world_->now());
  } else {
    answers_->AddWrite(request_.client, request_.sequence, answer, operation_.called,
                       world_->now());
  }
  ++acknowledged_;
  Finish(world_->now());
}

void Client::RetryLater() {
  ++attempt_;
  if (++tries_ >= kMaxTries || stopped_) {
    ++given_up_;
    if (in_doubt_ == 0 && operation_.kind != Operation::Kind::kGet) {
      refused_.emplace_back(request_.client, request_.sequence);
    }
    Finish(kNever);
    NewSession();
    return;
  }
  node_ = world_->ids()[world_->random().Below(world_->ids().size())];
  world_->At(world_->now() + world_->random().Between(1'000, 50'000), [this, attempt = attempt_] {
    if (busy_ && attempt == attempt_) {
      Send();
    }
  });
}

void Client::Finish(Micros returned) {
  operation_.returned = returned;
  if (!shared_) {
    history_->Add(request_.key, operation_);
  }
  busy_ = false;
  Run();
}

}  // namespace cairn::sim
