#include "sim/revocations.h"

#include <algorithm>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "api/user_format.h"
#include "core/access/caller_table.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

constexpr Micros kRevocationFaultTime = 2 * kSecond;
constexpr LinkKey kAdminKey = {0xff};
constexpr char kLaterData[] = "later data";

/// A user that may read and write one prefix, until the right is revoked. No right returns.
struct Right {
  std::string name;  ///< Of the user and its role, and the key that it uses.
  LinkKey key = {};
  api::CallerPtr caller = nullptr;  ///< As some node has authenticated it, like an open connection.
  Slot revoked_slot = 0;            ///< Set when the revocation is acknowledged.
  std::map<NodeId, std::uint64_t> runs = {};  ///< The nodes' process runs at that time.
};

class RevocationRun {
 public:
  explicit RevocationRun(const WorldOptions& options) : world_(options), random_(options.seed) {}

  std::optional<std::string> Run() {
    world_.RunUntil([this] { return world_.Converged(); }, 20 * kSecond);
    end_ = world_.now() + kRevocationFaultTime;
    Grant();
    Use();
    Strike();
    world_.RunFor(kRevocationFaultTime);
    world_.EndAllFaults();
    const auto has_settled = [this] {
      return is_admin_done_ && world_.Converged() &&
             std::ranges::all_of(world_.ids(), [this](NodeId id) {
               return world_.replica(id).callers()->ForKey(rights_.back().key) != nullptr;
             });
    };
    if (!world_.RunUntil(has_settled, 60 * kSecond)) {
      world_.Fail("users: not all nodes admit the last user within 60 s after the faults");
    }
    CheckChain();
    return world_.failure();
  }
  [[nodiscard]] const World& world() const { return world_; }

 private:
  using EditKind = api::UserEdit::Kind;

  NodeId AnyNode() { return world_.ids()[random_.Below(world_.ids().size())]; }
  void Later(Micros most, std::function<void()> action) {
    world_.At(world_.now() + random_.Below(most), std::move(action));
  }
  Request NewRequest(Op op, std::string key, std::string value) {
    return {random_.Next() | 1, 1, 1, world_.decided(), op, std::move(key), std::move(value)};
  }

  /// Sends the admin's request to any nodes, until one acknowledges it.
  void Insist(const Request& request, const std::function<void(Slot)>& next,
              const std::shared_ptr<bool>& is_done = std::make_shared<bool>()) {
    if (*is_done) {
      return;
    }
    if (const NodeId node = AnyNode(); world_.Up(node)) {
      world_.Call(node,
                  {.address = {},
                   .body = api::Write{request},
                   .caller = world_.replica(node).callers()->ForKey(kAdminKey)},
                  [this, next, is_done](api::ReplyBody reply) {
                    const api::Answer& answer = std::get<api::Answer>(reply);
                    if (answer.code == Code::kOk && !std::exchange(*is_done, true)) {
                      next(answer.slot);
                    } else if (answer.code != Code::kOk && answer.code != Code::kUnavailable &&
                               answer.code != Code::kUnknownOutcome) {
                      world_.Fail("users: an admin's request has failed: " + answer.message);
                    }
                  });
    }
    Later(100'000, [this, request, next, is_done] { Insist(request, next, is_done); });
  }
  void Change(const std::vector<api::UserEdit>& edits, const std::function<void(Slot)>& next) {
    Insist(NewRequest(Op::kAuth, {}, api::EncodeUserEdits(edits)), next);
  }

  void Grant() {
    const std::size_t number = rights_.size() + 1;
    Right& right = rights_.emplace_back(
        Right{"u" + std::to_string(number) + "/",
              {1, static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8)}});
    Change({{.user = right.name, .credentials = {.key = right.key}},
            {EditKind::kAddRole, {}, right.name},
            {EditKind::kGrant, {}, right.name, GrantOf(right)},
            {EditKind::kGrantRole, right.name, right.name}},
           [this, &right](Slot) {
             is_admin_done_ = world_.now() >= end_;
             if (!is_admin_done_) {
               Later(60'000, [this, &right] { Revoke(right); });
             }
           });
  }
  static api::Grant GrantOf(const Right& right) {
    return api::GrantOnPrefix(api::Grant::Access::kReadWrite, right.name);
  }

  void Revoke(Right& right) {
    LinkKey other_key = right.key;
    other_key.back() = 1;
    const std::vector<api::UserEdit> ways = {
        {EditKind::kRemoveUser, right.name},
        {.kind = EditKind::kSetKey, .user = right.name, .credentials = {.key = other_key}},
        {EditKind::kRevokeRole, right.name, right.name},
        {EditKind::kRemoveRole, {}, right.name},
        {EditKind::kRevoke, {}, right.name, GrantOf(right)}};
    Change({ways[random_.Below(ways.size())]}, [this, &right](Slot slot) {
      right.revoked_slot = slot;
      for (const NodeId id : world_.ids()) {
        right.runs[id] = world_.life(id);
      }
      Insist(NewRequest(Op::kPut, right.name, kLaterData), [this](Slot) { Grant(); });
    });
  }

  api::CallBody AnyCall(const Right& right, NodeId node) {
    api::RangeCall range{.from = right.name, .to = api::EndOfPrefix(right.name)};
    api::RangeCall other = range;
    switch (random_.Below(7)) {
      case 0:
        return api::Read{right.name};
      case 1:
        return api::StaleRead{right.name};
      case 2:
        return range;
      case 3:
        other.view = api::View::kChanges;
        other.revision = world_.machine(node).revision();
        other.wait_ms = 500;
        return other;
      case 4:
        other.stale = true;
        return other;
      default:
        return api::Write{NewRequest(Op::kPut, right.name, "by the user")};
    }
  }

  void Use() {
    const std::size_t back = random_.Below(random_.Chance(0.8) ? 2 : rights_.size());
    Right& right = rights_[rights_.size() - 1 - std::min(back, rights_.size() - 1)];
    const NodeId node = AnyNode();
    if (world_.Up(node)) {
      const api::CallerPtr fresh = world_.replica(node).callers()->ForKey(right.key);
      if (fresh != nullptr) {
        // A connection does not outlast its process, so no table of another node may match.
        api::Caller kept = *fresh;
        kept.table_number = ~std::uint64_t{0};
        right.caller = std::make_shared<const api::Caller>(kept);
      }
      if (right.caller != nullptr) {
        Send(right, node, fresh != nullptr ? fresh : right.caller, AnyCall(right, node));
      }
    }
    if (world_.now() < end_ + kSecond / 2) {
      Later(12'000, [this] { Use(); });
    }
  }

  void Send(const Right& right, NodeId node, const api::CallerPtr& caller, api::CallBody body) {
    const auto* const range = std::get_if<api::RangeCall>(&body);
    const bool may_be_stale = std::holds_alternative<api::StaleRead>(body) ||
                              (range != nullptr && (range->stale || range->wait_ms > 0));
    const bool must_fail =
        right.revoked_slot != 0 && (!may_be_stale || world_.life(node) > right.runs.at(node));
    if (right.revoked_slot != 0 && world_.machine(node).applied() < right.revoked_slot) {
      world_.Note(Situation::kCallUnderARevokedRight);
    }
    const std::string where = "users: node " + std::to_string(node);
    world_.Call(node, {.address = {}, .body = std::move(body), .caller = caller},
                [this, must_fail, where, name = right.name](api::ReplyBody reply) {
                  const auto* const answer = std::get_if<api::Answer>(&reply);
                  const auto* const part = std::get_if<api::RangePart>(&reply);
                  if (part != nullptr
                          ? std::ranges::count(part->entries, kLaterData, &api::Entry::value) > 0
                          : answer->value == kLaterData) {
                    world_.Fail(where + " reveals data from after the revocation to " + name);
                  } else if (must_fail && (part != nullptr || answer->code == Code::kOk ||
                                           answer->code == Code::kNotFound)) {
                    world_.Fail(where + " accepts a call of " + name + " after the revocation");
                  }
                });
  }

  void Strike() {
    const NodeId node = random_.Chance(0.4) && world_.Leader() != 0 ? world_.Leader() : AnyNode();
    const NodeId other = AnyNode();
    switch (random_.Below(9)) {
      case 0:
        world_.Cut(other, node);
        break;
      case 1:
        world_.Delay(node, other, random_.Below(300'000));
        break;
      case 2:
        world_.KillFor(node, random_.Below(200'000));
        break;
      case 3:
        world_.LoseDisk(node);
        break;
      case 4:
        world_.Pause(node, random_.Below(600'000));
        break;
      case 5:
        world_.MakeStand(node);
        break;
      case 6:
        world_.DelayStateWriter(node, random_.Below(300'000));
        break;
      case 7:
        world_.Prune(node, world_.decided(), [](const api::Answer&) {});
        break;
      default:
        world_.Heal();
    }
    world_.FaultAt(world_.now() + random_.Below(300'000), [this] { Strike(); });
  }

  /// Also finds the writes that got no answer.
  void CheckChain() {
    const std::vector<BlockPtr> chain = world_.Eras().back().chain;
    for (const Right& right : rights_) {
      const Author author = access::AuthorOf(right.name, right.key);
      for (const BlockPtr& block : chain) {
        if (right.revoked_slot != 0 && block->slot() > right.revoked_slot &&
            std::ranges::count(block->requests, author, &Request::author) > 0) {
          world_.Fail("users: block " + std::to_string(block->slot()) + " has a write of " +
                      right.name + " after the revocation");
        }
      }
    }
  }

  World world_;
  Random random_;
  std::deque<Right> rights_;
  Micros end_ = 0;
  bool is_admin_done_ = false;
};

}  // namespace

std::optional<std::string> CheckRevocations(std::uint64_t seed, Situations* situations,
                                            std::ostream* trace) {
  Random random(seed * 179'424'673 + 59);
  WorldOptions options;
  options.seed = random.Next() >> 16;
  options.nodes = random.Chance(0.7) ? 3 : 5;
  options.loss = random.Chance(0.5) ? 0 : 0.02;
  options.straggling = random.Chance(0.5) ? 0 : 0.02;
  options.delay_max = random.Chance(0.5) ? 1'000 : 10'000;
  options.sync_max = random.Chance(0.5) ? 500 : 5'000;
  options.state_survives = 0.5;
  options.file_access.clients[kAdminKey] = {
      "admin", api::Role::kAdmin, {}, access::AuthorOf({}, kAdminKey)};
  options.trace = trace;
  RevocationRun run(options);
  std::optional<std::string> breach = run.Run();
  situations->Add(run.world().situations(), Situation::kCallUnderARevokedRight);
  return breach;
}

}  // namespace cairn::sim
