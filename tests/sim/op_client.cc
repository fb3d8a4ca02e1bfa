#include "sim/op_client.h"

#include <algorithm>
#include <string>
#include <utility>

#include "api/ops/call.h"
#include "api/ops/delete_range.h"
#include "api/ops/scan.h"
#include "api/ops/transact.h"
#include "api/ops/write.h"
#include "sim/range_reader.h"

namespace cairn::sim {
namespace {

/// The results of transactions know neither times nor authors.
void AppendPlain(const std::vector<api::Entry>& entries, std::vector<api::Entry>* all) {
  for (const api::Entry& entry : entries) {
    api::Entry& added = all->emplace_back(entry);
    added.time = 0;
    added.author = {};
  }
}

}  // namespace

OpClient::OpClient(World* world, Doors* doors, History* history, AnswerCheck* answers)
    : world_(world),
      history_(history),
      answers_(answers),
      random_(world->random().Next()),
      requests_(random_.Next()),
      session_([this] { return random_.Next(); }),
      drivers_{OpDriver(world, doors, &random_, &ahead_),
               OpDriver(world, doors, &random_, &ahead_)},
      resumed_(4, OpDriver(world, doors, &random_, &ahead_)) {}

bool OpClient::idle() const {
  return std::ranges::none_of(drivers_, &OpDriver::busy) &&
         std::ranges::none_of(resumed_, &OpDriver::busy);
}

void OpClient::Run() {
  for (OpDriver& driver : drivers_) {
    Schedule(&driver);
  }
}

void OpClient::Stop() {
  stopped_ = true;
  ++stops_;
  for (OpDriver& driver : drivers_) {
    driver.DropHeld();
  }
  std::ranges::for_each(resumed_, &OpDriver::DropHeld);
}

void OpClient::Resume() {
  stopped_ = false;
  Run();
}

OpClient::Begun OpClient::Now() {
  if (std::exchange(era_, world_->era()) != world_->era()) {
    abandoned_.clear();  // the restore may have lost what fenced them off
  }
  return {world_->now(), abandoned_, era_};
}

void OpClient::Schedule(OpDriver* driver) {
  world_->At(world_->now() + random_.Below(60'000), [this, driver, stops = stops_] {
    if (!stopped_ && stops == stops_ && !driver->busy()) {
      Begin(driver);
    }
  });
}

void OpClient::Begin(OpDriver* driver) {
  if (idle() && random_.Chance(abandoned_.empty() ? 0.01 : 0.3)) {
    ahead_ += ops::kSessionIdleTimeout;
  }
  if (random_.Chance(0.08)) {
    Reconnect(driver);
  }
  const std::uint64_t dice = random_.Below(16);
  if (dice < 5) {
    Write(driver);
  } else if (dice < 7) {
    Get(driver);
  } else if (dice < 10) {
    Transact(driver);
  } else if (dice < 11) {
    DeleteRange(driver);
  } else if (dice < 14 || driver != drivers_.data()) {
    Scan(driver, AnyQuery());
  } else {
    Watch(driver);
  }
}

ops::Timeouts OpClient::AnyTerms() {
  return {.deadline =
              drivers_[0].now() + random_.Between(1, random_.Chance(0.3) ? 200'000 : 3 * kSecond),
          .timeout = random_.Between(100'000, kSecond),
          .past_read_timeout = kSecond};
}

void OpClient::Wrote(const OpDriver& driver, const Begun& begun, const api::Answer& answer) {
  if (!driver.sent()) {
    return;
  }
  const AnswerCheck::Name name(driver.sent()->client, driver.sent()->sequence);
  const bool in_one_era = begun.era == world_->era();
  if (answer.code == Code::kUnknownOutcome) {
    if (in_one_era) {
      abandoned_.push_back(name);
    }
  } else if (!ops::WasRecorded(answer)) {
    refused_.push_back(name);
  } else {
    ++acknowledged_;
    answers_->AddWrite(name.first, name.second, answer, begun.called, world_->now());
    for (const AnswerCheck::Name& earlier : begun.abandoned) {
      world_->Note(Situation::kWriteAfterAbandoned);
      if (in_one_era) {
        answers_->AddOrder(earlier, name, begun.era);
      }
      std::erase(abandoned_, earlier);
    }
  }
}

void OpClient::Get(OpDriver* driver) {
  const std::string key = "c" + std::to_string(random_.Below(4));
  const auto op = std::make_shared<ops::Call>(api::Read{key}, AnyTerms());
  driver->Run(op, nullptr, [=, this, called = world_->now()] {
    const auto& answer = std::get<api::Answer>(op->reply());
    if (answer.code == Code::kOk || answer.code == Code::kNotFound) {
      answers_->AddRead(key, answer, called, world_->now());
      history_->Add(key, {Operation::Kind::kGet, answer.value, answer.code == Code::kOk, called,
                          world_->now()});
    }
    Schedule(driver);
  });
}

void OpClient::Write(OpDriver* driver) {
  const Request request{.key = "c" + std::to_string(random_.Below(4)),
                        .value = std::to_string(++values_)};
  const auto op = std::make_shared<ops::Write>(&session_, request, AnyTerms());
  driver->Run(op, nullptr, [=, this, begun = Now()] {
    Wrote(*driver, begun, op->answer());
    if (op->applied() || op->status().code() == Code::kUnknownOutcome) {
      history_->Add(request.key, {Operation::Kind::kPut, request.value, true, begun.called,
                                  op->applied() ? world_->now() : kNever});
    }
    Schedule(driver);
  });
}

void OpClient::Transact(OpDriver* driver) {
  api::Transaction transaction = requests_.Transaction();
  // A get in the middle of each branch may stand between two changes of its keys.
  for (auto* const branch : {&transaction.then, &transaction.otherwise}) {
    branch->emplace(branch->begin() + std::ssize(*branch) / 2, api::TxnGet{{"u", ""}});
  }
  const auto op = std::make_shared<ops::Transact>(&session_, transaction,
                                                  std::vector<ops::ScanShape>(), AnyTerms());
  const auto parts = std::make_shared<std::vector<api::TxnPart>>();
  const auto on_output = [op, parts] {
    parts->resize(op->output_info().index + 1);
    AppendPlain(op->entries(), &parts->back().entries);
    parts->back().count = op->output_info().count;
    parts->back().more = op->output_info().more;
  };
  driver->Run(op, on_output, [=, this, begun = Now()] {
    api::Answer answer = op->answer();
    if (op->status().ok()) {
      answer.value = api::EncodeResult({op->succeeded(), *parts});
    } else if (op->applied() && op->status().code() != Code::kUnavailable) {
      answer.value.clear();  // a refusal of a later read says nothing of the write
    } else {
      answer.code = op->status().code();
    }
    Wrote(*driver, begun, answer);
    Schedule(driver);
  });
}

void OpClient::DeleteRange(OpDriver* driver) {
  const auto op =
      std::make_shared<ops::DeleteRange>(&session_, api::TxnDelete{{"w", "z"}, true}, AnyTerms());
  const auto entries = std::make_shared<std::vector<api::Entry>>();
  driver->Run(
      op, [op, entries] { AppendPlain(op->entries(), entries.get()); },
      [=, this, begun = Now()] {
        api::Answer answer = op->answer();
        if (op->status().ok()) {
          answer.value = api::EncodeResult({true, {{op->deleted(), false, *entries}}});
        } else {
          answer.value.clear();
        }
        if (!op->applied() || op->status().code() == Code::kUnavailable ||
            op->status().code() == Code::kUnknownOutcome) {
          answer.code = op->status().code();
        }
        Wrote(*driver, begun, answer);
        Schedule(driver);
      });
}

ops::ScanQuery OpClient::AnyQuery() {
  const auto maybe = [this](std::uint64_t most) {
    return random_.Chance(0.25) ? 1 + random_.Below(most) : 0;
  };
  const auto known = [this] { return random_.Chance(0.25) ? AnyRevision(watched_, random_) : 0; };
  return {.from = random_.Chance(0.5) ? "" : "k1",
          .to = random_.Chance(0.5) ? "" : "y",
          .shape = {.limit = maybe(3) + maybe(6),
                    .keys_only = random_.Chance(0.3),
                    .count_only = random_.Chance(0.1),
                    .wants_count = random_.Chance(0.5),
                    .wants_next = random_.Chance(0.5),
                    .filter = {.min_revision = known(), .max_created = known() + maybe(50)},
                    .sort = static_cast<ops::SortBy>(maybe(4)),
                    .descending = random_.Chance(0.3)},
          .lease = random_.Chance(0.1) ? 1 + random_.Below(3) : 0,
          .revision = known(),
          .max_buffer_bytes = random_.Between(1, 2000)};
}

void OpClient::Scan(OpDriver* driver, const ops::ScanQuery& query) {
  const auto op = std::make_shared<ops::Scan>(query, AnyTerms());
  const auto entries = std::make_shared<std::vector<api::Entry>>();
  const auto on_output = [this, op, entries] {
    AppendPlain(op->entries(), entries.get());
    if (random_.Chance(0.05)) {
      op->Restart();
      entries->clear();
    }
  };
  driver->Run(op, on_output, [=, this, called = world_->now()] {
    const ops::ScanSummary& found = op->summary();
    if (op->status().ok()) {
      world_->Note(Situation::kScanEnded);
      answers_->AddScan(query, found, *entries);
    }
    if (op->status().ok() && query.revision == 0) {
      // No key is empty: this checks where the scan stands in the chain, and in time.
      answers_->AddRead("", {Code::kNotFound, {}, found.slot, {}, 0, found.revision}, called,
                        world_->now());
    }
    if (stopped_ || !op->status().ok() || !found.more || entries->empty() || random_.Chance(0.3)) {
      return Schedule(driver);
    }
    // Like etcd's clients, it reads the next page of the list at the same revision from any node.
    ops::ScanQuery next = query;
    next.from = api::KeyAfter(entries->back().key);
    next.revision = found.revision;
    world_->Note(Situation::kNextPageRead);
    driver->ChangeNode();
    Scan(driver, next);
  });
}

void OpClient::Reconnect(OpDriver* driver) {
  const Revision usual = AnyRevision(watched_, random_);
  const bool previous = random_.Chance(0.3);
  for (OpDriver& own : resumed_) {
    if (own.busy()) {
      continue;
    }
    const Revision since = random_.Chance(0.5) ? usual : AnyRevision(watched_, random_);
    const std::string from(1, static_cast<char>('u' + random_.Below(4)));
    const std::string to = random_.Chance(0.5)   ? api::KeyAfter(from)
                           : random_.Chance(0.5) ? "y"
                                                 : "";
    const auto watched =
        std::make_shared<AnswerCheck::Watched>(AnswerCheck::Watched{since, since, 0, from, to});
    const auto op =
        std::make_shared<ops::Watch>(ops::WatchQuery{.from = from,
                                                     .to = to,
                                                     .after = ops::WatchPosition{since},
                                                     .previous = previous,
                                                     .is_continuation = random_.Chance(0.5),
                                                     .wait_ms = 0},
                                     AnyTerms());
    const auto on_output = [this, op, watched] {
      answers_->AddPrevious(op->entries(), op->previous());
      // The start is a guess. If a restore has skipped it, a node that is behind only echoes it.
      if (op->position() != ops::WatchPosition{watched->since}) {
        answers_->AddEvents(watched.get(), op->position().revision, op->entries());
      }
      if (op->position().revision >= watched_.revision || stopped_ || random_.Chance(0.3)) {
        op->Cancel();
      }
    };
    own.GoToNodeOf(*driver);
    own.Run(op, on_output, [] {});
  }
}

void OpClient::Watch(OpDriver* driver) {
  const auto wait_ms = static_cast<std::uint32_t>(random_.Chance(0.3) ? 0 : random_.Below(150));
  const auto op = std::make_shared<ops::Watch>(ops::WatchQuery{.from = "u",
                                                               .after = position_,
                                                               .previous = random_.Chance(0.5),
                                                               .is_continuation = true,
                                                               .wait_ms = wait_ms},
                                               AnyTerms());
  const auto on_output = [this, op] {
    position_ = op->position();
    answers_->AddPrevious(op->entries(), op->previous());
    answers_->AddEvents(&watched_, position_.revision, op->entries());
    if (op->entries().empty() || stopped_ || random_.Chance(0.1)) {
      op->Cancel();
    }
  };
  driver->Run(op, on_output, [this, driver, op, era = world_->era()] {
    if (op->status().code() == Code::kCompacted) {
      const Revision pruned = world_->PrunedUpTo(op->compacted() - 1);
      world_->Note(watched_.revision < pruned ? Situation::kWatchEndedByABase
                                              : Situation::kWatchCutOff);
      // During a restore it may have held later changes, whose previous values it could not read.
      const Revision seen = era != world_->era()
                                ? op->compacted()
                                : position_.revision + (position_.is_mid_revision() ? 1 : 0);
      answers_->AddCutOff(&watched_, seen, op->compacted(), pruned);
      position_ = {watched_.revision};
    }
    Schedule(driver);
  });
}

}  // namespace cairn::sim
