// Routes each peer message to its handler.

#include <variant>

#include "core/replica/replica.h"

namespace cairn::replica {
namespace {

/// Combines one handler per message type, so that a missing handler is a compile error.
template <typename... Functions>
struct Overloaded : Functions... {
  using Functions::operator()...;
};
template <typename... Functions>
Overloaded(Functions...) -> Overloaded<Functions...>;

}  // namespace

void Replica::Dispatch(const Inbound& inbound) {
  const NodeId from = inbound.from;
  const Incarnation incarnation = inbound.incarnation;
  std::visit(
      Overloaded{
          [&](const AskMemory& message) { fencing_.OnAskMemory(from, message); },
          [&](const TellMemory& message) { fencing_.OnTellMemory(from, message); },
          [&](const paxos::Heartbeat& message) {
            OnHeartbeat(from, incarnation, message);
            comparison_.OnHeartbeat(message);
          },
          [&](const paxos::Prepare& message) { OnPrepare(from, incarnation, message); },
          [&](const paxos::Promise& message) { OnPromise(from, incarnation, message); },
          [&](const paxos::Refuse& message) { OnRefuse(from, incarnation, message); },
          [&](const paxos::AcceptSync& message) { OnAcceptSync(from, incarnation, message); },
          [&](const paxos::Accept& message) { OnAccept(from, incarnation, message); },
          [&](const paxos::Accepted& message) { OnAccepted(from, incarnation, message); },
          [&](const paxos::Behind& message) { OnBehind(from, incarnation, message); },
          [&](const paxos::Fetch& message) { transfer_.OnFetch(from, message); },
          [&](const paxos::Blocks& message) { OnBlocks(from, message); },
          [&](const Base& message) { OnBase(from, message); },
          [&](const FetchPart& message) { transfer_.OnFetchPart(from, message); },
          [&](const Part& message) { transfer_.OnPart(from, message); },
          [&](const paxos::Probe& message) { OnProbe(from, incarnation, message); },
          [&](const paxos::ProbeAck& message) { OnProbeAck(from, incarnation, message); },
          [&](const paxos::TakeOver& message) { OnTakeOver(from, incarnation, message); },
          [&](const AskAges& message) {
            if (!Doubted()) {
              requests_.lease_times().OnAskAges(from, message);
            }
          },
          [&](const TellAges& message) {
            requests_.lease_times().OnTellAges(from, incarnation, message);
          },
          [&](const ForwardWrite& message) {
            forwarded_at_[from] = core_.now;
            awaiting_vote_.insert(from);
            requests_.OnForwardWrite(from, message);
          },
          [&](const ForwardRead& message) { requests_.OnForwardRead(from, incarnation, message); },
          [&](const ForwardAnswer& message) { requests_.OnForwardAnswer(message); },
          [&](const AskStatement& message) { statements_.OnAsk(from, message); },
          [&](const StatementReply& message) { statements_.OnReply(from, message); },
          [&](const AskHead& message) { heads_.OnAskHead(from, message); },
          [&](const Cosigned& message) { heads_.OnCosigned(from, message); },
          [&](const KeptHead& message) { heads_.OnKeptHead(from, incarnation, message); }},
      inbound.message);
}

}  // namespace cairn::replica
