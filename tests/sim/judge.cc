#include "sim/judge.h"

#include <algorithm>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "sim/statement_check.h"

namespace cairn::sim {
namespace {

/// One line for each operation, in the order of the calls.
std::string Text(std::vector<Operation> operations) {
  std::ranges::stable_sort(operations, {}, &Operation::called);
  std::string text;
  for (const Operation& operation : operations) {
    const char* const verb = operation.kind == Operation::Kind::kPut   ? "put "
                             : operation.kind == Operation::Kind::kDel ? "del "
                                                                       : "get ";
    text += "\n  " + std::to_string(operation.called) + " .. " +
            (operation.returned == kNever ? "?" : std::to_string(operation.returned)) + " " + verb +
            operation.value + (operation.found ? "" : " (not found)");
  }
  return text;
}

/// The operations on one key that the era must explain. They begin with the value that was restored. A
/// write of another era may also take effect in this one, because a copy of it may still be under way.
std::vector<Operation> OperationsIn(const Era& era, const std::string& key,
                                    const std::vector<Operation>& all) {
  std::vector<Operation> operations;
  std::set<std::string> written;  // by the era itself; a delete writes ""
  for (const BlockPtr& block : std::span(era.chain).subspan(era.closing)) {
    for (const Request& request : block->requests) {
      if (request.key == key) {
        written.insert(request.value);
      }
    }
  }
  for (Operation operation : all) {
    if (era.Contains(operation.called, operation.returned)) {
      operations.push_back(operation);
    } else if (operation.kind != Operation::Kind::kGet && operation.called <= era.end &&
               written.contains(operation.value)) {
      operation.called = std::max(operation.called, era.begin);
      operation.returned = kNever;
      operations.push_back(operation);
    }
  }
  return operations;
}

/// The value of the key after the slot.
std::optional<std::string> ValueAt(const Replay& replay, const std::string& key, Slot slot) {
  std::optional<std::string> value;
  for (const api::Entry& change : replay.model().changes()) {
    if (change.slot <= slot && change.key == key) {
      value = change.deleted() ? std::nullopt : std::optional(change.value);
    }
  }
  return value;
}

std::optional<std::string> IsLinearizableIn(const Era& era, const Replay& replay,
                                            const History& history) {
  const bool is_only = era.begin == 0 && era.end == kNever;
  for (const auto& [key, all] : history.keys()) {
    std::vector<Operation> operations = is_only ? all : OperationsIn(era, key, all);
    if (const auto restored = is_only ? std::nullopt : ValueAt(replay, key, era.closing)) {
      operations.push_back({Operation::Kind::kPut, *restored, true, 0, 0});
    }
    if (!IsLinearizable(operations)) {
      return "R9/R10: the history of key " + key + " is not linearizable:" + Text(operations);
    }
  }
  return std::nullopt;
}

/// R11: each table that a node had is the fold of the chain, wherever the node paused.
std::optional<std::string> Fold(const Era& era, Replay* replay) {
  std::multimap<Slot, const TableSeen*> tables;
  for (const TableSeen& table : era.tables) {
    tables.emplace(table.slot, &table);
  }
  for (const BlockPtr& block : era.chain) {
    if (const auto wrong = replay->Take(*block)) {
      return "R11/V1: " + *wrong;
    }
    const auto [first, end] = tables.equal_range(block->slot());
    const std::uint64_t digest = first == end ? 0 : DigestOf(replay->table());
    for (auto seen = first; seen != end; ++seen) {
      const Slot base = seen->second->base;
      if (seen->second->digest != (base == 0 ? digest : DigestOf(replay->table(), base))) {
        return "R11: the state of node " + std::to_string(seen->second->node) + " at slot " +
               std::to_string(block->slot()) + " is not the fold of the chain";
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> RefusedIsNotApplied(const Replay& replay,
                                               const std::set<Replay::Name>& refused) {
  for (const Replay::Name& name : refused) {
    // `recover` may keep a block that the lost cluster had replaced.
    const Replay::Applied* applied = replay.Find(name);
    if (applied != nullptr && !replay.DoubtsBlock(applied->place.slot)) {
      return "a write that was refused as surely not applied is applied by the block of slot " +
             std::to_string(applied->place.slot) + ": (" + std::to_string(name.first) + ", " +
             std::to_string(name.second) + ")";
    }
  }
  return std::nullopt;
}

std::optional<std::string> RevisionsNeverRepeat(const std::deque<Replay>& replays) {
  for (const Replay& one : replays) {
    for (const Replay& other : replays) {
      for (const Revision revision :
           &one == &other ? std::vector<Revision>() : one.Ambiguities(other)) {
        // `recover` can't know what the lost nodes decided at such slots. It ends the watches there.
        if (std::ranges::none_of(replays,
                                 [&](const Replay& any) { return any.Doubts(revision); })) {
          return "D1: revision " + std::to_string(revision) + " has two meanings";
        }
      }
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> Judge(const World& world, const History& history,
                                 const AnswerCheck& answers,
                                 const std::set<Replay::Name>& refused) {
  const std::vector<Era> eras = world.Eras();
  std::deque<Replay> replays;
  for (const Era& era : eras) {
    Replay& replay =
        replays.emplace_back([&world](kv::Table* table) { return world.NewMachine(table); });
    if (auto breach = Fold(era, &replay)) {
      return breach;
    }
    if (auto breach = FirstFalseStatement(era, replay)) {
      return breach;
    }
    if (auto breach = RefusedIsNotApplied(replay, refused)) {
      return breach;
    }
  }
  const auto is_the_fold = [&, &fold = replays.back().table()](NodeId id) {
    const Slot base = world.disk(id).base_slot();
    return base == 0 ? world.table(id) == fold
                     : DigestOf(world.table(id), base) == DigestOf(fold, base);
  };
  if (!std::ranges::all_of(world.ids(), is_the_fold)) {
    return "R11: a node's state is not the fold of the chain";
  }
  if (auto breach = RevisionsNeverRepeat(replays)) {
    return breach;
  }
  if (const auto wrong = answers.FirstViolation(eras, replays)) {
    return "R9/R10/R11: " + *wrong;
  }
  for (std::size_t i = 0; i < eras.size(); ++i) {
    if (auto breach = IsLinearizableIn(eras[i], replays[i], history)) {
      return breach;
    }
  }
  return std::nullopt;
}

}  // namespace cairn::sim
