// The statements that the nodes of a world compute and sign (core/replica/proofs/statements.h).

#include <utility>

#include "core/chain/sha256.h"
#include "sim/process.h"
#include "sim/world.h"
#include "sim/wrong_states.h"

namespace cairn::sim {
namespace {

constexpr double kStatementsInATick = 0.005;

/// Mostly a recent slot or revision, up to `last`.
std::uint64_t DrawRecent(std::uint64_t last, Random& random) {
  return last - random.Below(random.Chance(0.5) ? last : std::min<std::uint64_t>(last, 8));
}

/// Returns the first revision that the block can have made. For a pruned block, returns the first kept one.
Revision FirstRevisionOf(Slot slot, const Disk& disk, const kv::StateMachine& machine) {
  if (disk.base() && slot <= disk.base()->base.slot) {
    return disk.base()->revision + 1;
  }
  return slot > machine.applied() ? 1 : Reader(machine.EffectsOf(slot)).Varint() + 1;
}

chain::Question DrawQuestion(const Disk& disk, Slot last, const kv::StateMachine& machine,
                             Random& random) {
  const Block& block = *disk.Read(DrawRecent(last, random));
  const auto index = static_cast<std::uint32_t>(random.Below(block.requests.size()));
  if (random.Chance(0.48)) {
    return {.slot = block.slot(), .index = index};
  }
  const std::string key = block.requests.empty() ? "" : block.requests[index].key;
  const std::string prefix = key.substr(0, random.Below(2));
  const bool is_one_key = random.Chance(0.3);
  chain::Question question{
      .kind = chain::Question::Kind::kEntries,
      .from = is_one_key ? key : prefix,
      .to = is_one_key ? api::KeyAfter(key) : api::EndOfPrefix(prefix),
      .revision = random.Chance(0.2) ? DrawRecent(machine.revision(), random) : 0,
      .hash_only = random.Chance(0.5)};
  if (random.Chance(0.4)) {
    question.kind = chain::Question::Kind::kChanges;
    question.begin.revision = random.Chance(0.2) ? 1 : FirstRevisionOf(block.slot(), disk, machine);
    question.begin.offset = random.Chance(0.5) ? 0 : random.Below(8);
  }
  return question;
}

}  // namespace

OpenStatements& World::StatementsOf(NodeId id) {
  Node& node = nodes_.at(id);
  if (node.statements.life != node.life) {
    node.statements = {node.life};
  }
  return node.statements;
}

void World::WantStatements(NodeId id) {
  const Slot size = replica(id).heads().newest().size;
  if (size > 1 && !IsCopy(id) && statement_random_.Chance(kStatementsInATick)) {
    WantStatement(id, DrawQuestion(disk(id), size - 1, machine(id), statement_random_),
                  [](const Result<chain::SignedStatement>&) {});
  }
}

bool World::WantStatement(NodeId id, const chain::Question& question, OnStatement on_result) {
  replica::Replica& replica = *nodes_.at(id).replica;
  const replica::CollectedHead& newest = replica.heads().newest();
  if (newest.size == 0) {
    return false;
  }
  const chain::Head head = chain::ParseHead(chain::ParseNote(newest.note)->text).value();
  const auto begun = replica.statements().Begin(head, question);
  if (begun) {
    StatementsOf(id).open.push_back({*begun, head,
                                     replica.heads().signer_history().ListAt(head.size).signers,
                                     std::move(on_result)});
  }
  return begun.has_value();
}

void World::ComputeStatements(NodeId id, const std::function<bool()>& time_is_up) {
  Node& node = nodes_.at(id);
  if (!node.replica->statements().is_busy()) {
    return;
  }
  replica::StatementSources sources =
      node.process->calls().reads().MakeStatementSources(time_is_up);
  sources.history_root = [&](Slot size) {
    return invariants_.RootOf(size, node.disk.Read(size - 1));
  };
  sources.sign = [&](const std::string& text) { return chain::Sign(node.disk.seed(), text); };
  sources.read_past = [this, read = sources.read_past](const api::RangeCall& call) {
    Note(Situation::kStatementFromIndex);
    return read(call);
  };
  sources.max_events = 8;
  sources.max_scanned_bytes = std::size_t{32} << 10;
  const bool has_stray_key = id == stray_ && !machine(id).paused();
  if (has_stray_key) {
    PutStrayKey(machine(id));
  }
  node.replica->statements().RunJobs(sources, time_is_up);
  if (has_stray_key) {
    node.table->Erase(kv::kEntryPrefix + std::string(kStrayKey));
  }
}

void World::WorkOnStatements(NodeId id) {
  if (IsCopy(id)) {
    return;
  }
  replica::Statements& statements = nodes_.at(id).replica->statements();
  for (const auto& [node, mismatch] : statements.mismatches()) {
    // Without a majority, the report names both nodes.
    if (!suspects_.test(node) && (mismatch.is_outvoted || !suspects_.test(id))) {
      Fail("S2: " + mismatch.message);
    }
  }
  std::erase_if(StatementsOf(id).open, [&](const OpenStatements::Open& open) {
    const auto result = statements.TakeResult(open.id);
    if (result && result->ok()) {
      CheckStatement(open, result->value());
    }
    if (result) {
      open.on_result(*result);
    }
    return result.has_value();
  });
}

void World::CheckStatement(const OpenStatements::Open& open, const chain::SignedStatement& stated) {
  Result<chain::Statement> statement = chain::VerifyStatement(stated, open.head, open.signers);
  if (!statement.ok()) {
    return Fail("S2: a collected statement does not verify: " + statement.status().message());
  }
  Note(statement->is_outcome()   ? Situation::kOutcomeSigned
       : statement->is_entries() ? Situation::kEntriesSigned
                                 : Situation::kChangesSigned);
  if (statement->next_position.offset != 0) {
    Note(Situation::kChangesCutInARevision);
  }
  eras_.back().statements.push_back({open.head.size - 1, std::move(statement).value()});
}

}  // namespace cairn::sim
