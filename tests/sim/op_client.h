#pragma once
// A client that runs the objects of src/api/ops: two at a time in one session, with deadlines and cancellations.
// The chain is the witness of all that they return (answer_check.h), and single keys also enter the history.
// Its clock leaps by chance, so that the session is renewed.

#include <array>
#include <deque>
#include <memory>
#include <vector>

#include "api/ops/session.h"
#include "api/ops/watch.h"
#include "sim/answer_check.h"
#include "sim/history.h"
#include "sim/op_driver.h"
#include "sim/worker.h"
#include "unit/core/kv/random_requests.h"

namespace cairn::sim {

class OpClient final : public Worker {
 public:
  /// Owns nothing.
  OpClient(World* world, Doors* doors, History* history, AnswerCheck* answers);

  void Run() override;
  void Stop() override;
  void Resume() override;
  [[nodiscard]] bool idle() const override;

 private:
  /// What is noted when a write begins.
  struct Begun {
    Micros called = 0;
    std::vector<AnswerCheck::Name> abandoned;
    std::size_t era = 0;
  };

  [[nodiscard]] Begun Now();
  void Schedule(OpDriver* driver);
  void Begin(OpDriver* driver);
  void Get(OpDriver* driver);
  void Write(OpDriver* driver);
  void Transact(OpDriver* driver);
  void DeleteRange(OpDriver* driver);
  void Scan(OpDriver* driver, const ops::ScanQuery& query);
  void Watch(OpDriver* driver);
  /// Resumes several watches in the past at one node, where they share their reads.
  void Reconnect(OpDriver* driver);
  /// Tells the checks how a write has ended. `answer` has its code.
  void Wrote(const OpDriver& driver, const Begun& begun, const api::Answer& answer);
  [[nodiscard]] ops::Timeouts AnyTerms();
  [[nodiscard]] ops::ScanQuery AnyQuery();

  World* world_;
  History* history_;
  AnswerCheck* answers_;
  Random random_;
  kv::RandomRequests requests_;
  Micros ahead_ = 0;
  ops::Session session_;
  std::array<OpDriver, 2> drivers_;
  std::deque<OpDriver> resumed_;              // These drive the watches of Reconnect.
  std::vector<AnswerCheck::Name> abandoned_;  // that no acknowledged write has followed yet
  std::size_t era_ = 0;                       // of those
  ops::WatchPosition position_{1};            // of one watch that goes on over all faults
  AnswerCheck::Watched watched_;
  std::uint64_t values_ = 0;
  std::uint64_t stops_ = 0;
  bool stopped_ = false;
};

}  // namespace cairn::sim
