#include "sim/readiness.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "sim/describe.h"

namespace cairn::sim {
namespace {

constexpr Micros kObservation = 30 * kSecond;
constexpr Micros kProbeInterval = 50'000;
/// A node gives up on a call after 10 s, but a stalled or restarted node never answers.
constexpr Micros kProbeTimeout = 12 * kSecond;
constexpr std::array<std::size_t, 2> kProbeSizes = {100, 100'000};

enum class Probe : std::uint8_t { kWrite, kGet, kRange };
/// Reads come first, so that they meet a node that has just started.
constexpr std::array kProbeKinds = {Probe::kRange, Probe::kGet, Probe::kWrite};
constexpr std::size_t kProbeCount = kProbeKinds.size() * kProbeSizes.size();

std::string ProbeValue(std::string key, std::size_t bytes) {
  key.resize(bytes, '.');
  return key;
}

/// Returns the value that a successful read has found, or an empty string if the key is absent.
std::optional<std::string> ValueIn(const api::ReplyBody& reply) {
  if (const auto* const part = std::get_if<api::RangePart>(&reply)) {
    return part->entries.empty() ? "" : part->entries.front().value;
  }
  const auto& answer = std::get<api::Answer>(reply);
  return answer.code == Code::kOk || answer.code == Code::kNotFound ? std::optional(answer.value)
                                                                    : std::nullopt;
}

}  // namespace

struct ReadinessOracle::Probes : std::enable_shared_from_this<Probes> {
  /// One node's progress through the probes. A failed probe is repeated.
  struct Progress {
    std::size_t passed = 0;
    Micros next_at = 0;
    bool has_stayed_ready = true;
  };

  explicit Probes(World* observed) : world(observed) {}

  /// `on_reply` gets whether the node has served the call.
  void Send(NodeId node, Probe kind, std::size_t bytes, const std::function<void(bool)>& on_reply) {
    const std::string key = kind == Probe::kWrite    ? "ready/" + std::to_string(++writes)
                            : newest.contains(bytes) ? newest.at(bytes)
                                                     : "ready/absent";
    const std::string value =
        kind == Probe::kWrite || newest.contains(bytes) ? ProbeValue(key, bytes) : "";
    api::CallBody body = api::Read{key};
    if (kind == Probe::kRange) {
      body = api::RangeCall{.from = key, .to = api::KeyAfter(key)};
    } else if (kind == Probe::kWrite) {
      body = api::Write{{.client = 900'000 + writes,
                         .sequence = 1,
                         .first_open = 1,
                         .session_base = world->machine(node).applied(),
                         .key = key,
                         .value = value}};
    }
    world->Call(node, {.address = {}, .body = std::move(body)},
                [=, self = shared_from_this()](const api::ReplyBody& reply) {
                  const std::optional<std::string> found = ValueIn(reply);
                  if (found && kind == Probe::kWrite) {
                    self->newest[bytes] = key;
                  } else if (found && *found != value) {
                    self->breach = "R9: " + NodeInWords(node) + " has read a wrong value of " + key;
                  }
                  on_reply(found.has_value());
                });
  }

  void Poll(NodeId node, const std::shared_ptr<Progress>& progress) {
    progress->has_stayed_ready = progress->has_stayed_ready && world->WhyNotReady(node).empty();
    if (!world->Up(node) || world->now() < progress->next_at) {
      return;
    }
    const std::size_t step = progress->passed;
    progress->next_at = world->now() + kProbeTimeout;
    Send(node, kProbeKinds.at(step % kProbeKinds.size()),
         kProbeSizes.at(step % kProbeCount / kProbeKinds.size()),
         [progress, step, observed = world](bool is_served) {
           progress->passed = std::max(progress->passed, step + (is_served ? 1 : 0));
           const bool has_passed_all = is_served && progress->passed % kProbeCount == 0;
           progress->next_at = observed->now() + (has_passed_all ? kObservation / 4 : 0);
         });
  }

  World* world;
  std::uint64_t writes = 0;
  std::map<std::size_t, std::string> newest;  // The last acknowledged key of each size.
  std::optional<std::string> breach;
};

ReadinessOracle::ReadinessOracle(World* world) : probes_(std::make_shared<Probes>(world)) {}

void ReadinessOracle::ForgetWrites() { probes_->newest.clear(); }

bool ReadinessOracle::Write(NodeId node) {
  const auto is_done = std::make_shared<bool>(false);
  for (int attempt = 0; attempt < 10 && !*is_done; ++attempt) {
    probes_->Send(node, Probe::kWrite, kProbeSizes.front(),
                  [is_done](bool is_served) { *is_done = *is_done || is_served; });
    probes_->world->RunUntil([&] { return *is_done; }, kSecond);
  }
  return *is_done;
}

std::optional<std::string> ReadinessOracle::Observe() {
  World& world = *probes_->world;
  std::map<NodeId, std::shared_ptr<Probes::Progress>> nodes;
  for (const NodeId node : world.ids()) {
    nodes[node] = std::make_shared<Probes::Progress>();
  }
  for (Micros passed = 0; passed < kObservation; passed += kProbeInterval) {
    for (const auto& [node, progress] : nodes) {
      probes_->Poll(node, progress);
    }
    world.RunFor(kProbeInterval);
  }
  if (world.failure() || probes_->breach) {
    return world.failure() ? world.failure() : probes_->breach;
  }
  for (const auto& [node, progress] : nodes) {
    if (progress->has_stayed_ready && progress->passed < kProbeCount) {
      return NodeInWords(node) + " was ready for 30 s, and has served only " +
             std::to_string(progress->passed) + " of " + std::to_string(kProbeCount) + " probes";
    }
  }
  return std::nullopt;
}

std::optional<std::string> AllBecomeReady(World* world) {
  std::string problem;
  const auto is_ready = [&](NodeId node) {
    const std::string why = world->IsMember(node) ? world->WhyNotReady(node) : "";
    problem = why.empty() ? "" : NodeInWords(node) + " is sound and not ready: " + why;
    return why.empty();
  };
  for (Micros passed = 0; passed < kObservation && !world->failure(); passed += kProbeInterval) {
    if (std::ranges::all_of(world->ids(), is_ready)) {
      return std::nullopt;
    }
    world->RunFor(kProbeInterval);
  }
  return world->failure().value_or(problem);
}

}  // namespace cairn::sim
