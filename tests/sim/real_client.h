#pragma once
// The real client library (src/client) in virtual time: it blocks on its own stack while the world
// continues. Its results are checked like those of any client: an answer enters the history, a
// write of unknown outcome may be applied at any time, and a write that it reports as surely not
// applied must be in no block.

#include <cstdint>
#include <string>
#include <vector>

#include "client/client.h"
#include "sim/answer_check.h"
#include "sim/doors.h"
#include "sim/fiber.h"
#include "sim/history.h"
#include "sim/range_reader.h"
#include "sim/worker.h"
#include "sim/world.h"
#include "unit/core/kv/random_requests.h"

namespace cairn::sim {

class RealClient final : public Worker {
 public:
  /// Does not own the objects behind the pointers. With 0 `keys` it writes nothing, and reads ranges and
  /// the past (range_reader.h).
  RealClient(World* world, Doors* doors, History* history, AnswerCheck* answers,
             std::uint64_t number, std::size_t keys);
  /// The current operation ends as if it had timed out.
  ~RealClient() override;
  RealClient(const RealClient&) = delete;
  RealClient& operator=(const RealClient&) = delete;

  void Run() override;
  void Stop() override { stopped_ = true; }
  void Resume() override { stopped_ = false; }
  [[nodiscard]] bool idle() const override { return !busy_; }

 private:
  [[nodiscard]] client::Environment MakeEnvironment();
  [[nodiscard]] client::Options MakeOptions();
  void Live();
  void Work(client::Client& client);
  void WorkOnSharedKeys(client::Client& client);
  /// Tells answers_, if the operation has a place in the chain.
  void Tell(const client::Operation& operation, const client::OperationResult& result,
            Micros called);
  [[nodiscard]] client::Operation Next();
  void Took(const client::Operation& operation, const client::OperationResult& result,
            Micros called);
  [[nodiscard]] Micros Now();
  void Wait(Micros until);
  void Wake();

  World* world_;
  Doors* doors_;
  History* history_;
  AnswerCheck* answers_;
  kv::RandomRequests requests_;
  std::uint64_t number_;
  std::size_t keys_;
  Random random_;
  RangeReader reader_{world_, answers_, &random_};
  Fiber fiber_;
  std::uint64_t wait_ = 0;  // counts waits: a wake-up for an earlier one is ignored
  bool busy_ = false;
  bool stopped_ = false;
  bool closing_ = false;
  Micros hurry_ = 0;  // added to the time when closing
  std::uint64_t values_ = 0;
  std::vector<Request> sent_;              // the writes of the current operations
  std::vector<api::Answer> read_answers_;  // received during the current operations
};

}  // namespace cairn::sim
