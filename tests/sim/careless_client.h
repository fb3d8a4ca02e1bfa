#pragma once
// A client that sends every kind of call with odd arguments: swapped, empty and equal bounds, zero,
// the largest number, and revisions in the future. It ignores the replies. The other clients' checks
// show whether it has spoiled work that calls share.
//
// Its calls reach the engine in the same turn as another client's call, and many are altered copies
// of that call, so they meet it in the same scans and caches. It sends only what the codec accepts.

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "api/call.h"
#include "api/transaction.h"
#include "sim/random.h"
#include "sim/world.h"

namespace cairn::sim {

class CarelessClient {
 public:
  /// Accompanies the other clients' calls for `duration`. Must exist for as long as the world runs.
  CarelessClient(World* world, std::uint64_t seed, Micros duration);
  CarelessClient(const CarelessClient&) = delete;
  CarelessClient& operator=(const CarelessClient&) = delete;

 private:
  std::vector<api::CallBody> Accompany(NodeId node, const api::CallBody& call);
  /// Alters copies of the call until one is decodable.
  api::CallBody MakeOdd(const api::CallBody& call);
  void AskForStatement(const api::EntriesQuery& query);

  // Each kind of call needs an overload. Those with structured bindings also need every field.
  void Alter(api::Write* write);
  void Alter(api::Read* read);
  void Alter(api::StaleRead* read);
  void Alter(api::RangeCall* range);
  void Alter(api::LeaseCall* lease);
  void Alter(api::ManageCall* manage);
  void Alter(api::HeadCall* head);
  void Alter(api::UsersCall* call) {
    call->user = random_.Chance(0.5) ? std::optional("") : std::nullopt;
  }
  // The simulator does not run src/node, which reads the arguments of these calls.
  void Alter(api::Hello* /*call*/) {}
  void Alter(api::StatusCall* /*call*/) {}
  void Alter(api::ChainCall* /*call*/) {}
  void Alter(api::FaultCall* call) { call->a = call->b = 1; }
  void Alter(api::TraceCall* /*call*/) {}
  void Alter(api::ReloadCall* /*call*/) {}
  void Alter(api::ReceiptCall* /*call*/) {}
  void Alter(api::BackupCall* /*call*/) {}

  /// Gives each of the numbers and flags an odd value, by chance.
  template <typename... Fields>
  void AlterSome(Fields*... fields);
  void AlterBounds(std::string* from, std::string* to);
  std::uint64_t OddNumber();
  std::string OddKey();
  /// Returns a key at or above "u". The other clients assume that nobody else writes below it.
  std::string WritableKey();
  api::Transaction OddTransaction(bool writes);

  template <typename T>
  T AnyOf(std::initializer_list<T> values) {
    return values.begin()[random_.Below(values.size())];
  }

  World* world_;
  Random random_;
  Micros end_;
  NodeId node_ = 0;  // The node that gets the calls that are being drawn.
};

}  // namespace cairn::sim
