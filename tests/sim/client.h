#pragma once
// A simulated client: one session, one operation at a time on a few keys. It retries with the same
// sequence at other nodes, follows hints, gives up, and continues with a new session.

#include <cstdint>
#include <string>

#include "sim/answer_check.h"
#include "sim/history.h"
#include "sim/worker.h"
#include "sim/world.h"
#include "unit/core/kv/random_requests.h"

namespace cairn::sim {

class Client final : public Worker {
 public:
  /// `history` gets every operation on a single key that has returned or was given up, and `answers`
  /// every answer.
  Client(World* world, History* history, AnswerCheck* answers, std::uint64_t number,
         std::size_t keys);

  /// From now on it puts and deletes many keys at a time, also under a lease, and reads them.
  void WorkInBulk() { bulk_ = true; }

  void Run() override;
  void Stop() override { stopped_ = true; }
  void Resume() override {
    stopped_ = false;
    Run();
  }
  [[nodiscard]] bool idle() const override { return !busy_; }

 private:
  void Begin();
  void ChooseOperation();
  void ChooseBulkOperation();
  /// Renews one of the leases at any node, beside the operations.
  void KeepAlive();
  void Send();
  void OnAnswer(std::uint64_t operation, std::uint64_t attempt, const api::Answer& answer);
  void RetryLater();
  void Finish(Micros returned);
  void NewSession();

  World* world_;
  History* history_;
  AnswerCheck* answers_;
  kv::RandomRequests requests_;
  std::uint64_t number_;
  std::size_t keys_;
  Request request_;
  Operation operation_;
  NodeId node_ = 1;
  std::uint64_t operations_ = 0;  // answers to older operations are ignored
  std::uint64_t attempt_ = 0;     // counts sends
  std::uint64_t values_ = 0;
  int tries_ = 0;
  int in_doubt_ = 0;     // tries of this operation that were sent and not refused
  bool shared_ = false;  // the operation is on the keys of transactions, which history.h ignores
  bool bulk_ = false;
  bool busy_ = false;
  bool stopped_ = false;
};

}  // namespace cairn::sim
