#include "door/etcd/backend.h"

#include <algorithm>
#include <optional>

#include "api/operation.h"
#include "door/asker.h"
#include "door/etcd/script.h"
#include "system/clock.h"

namespace cairn::door::etcd {
namespace {

// Bytes of keys and values in one response.
constexpr std::size_t kMostBytes = std::size_t{32} << 20;
// How old the term in a header may be, and what is known of the leader.
constexpr Micros kTermAge = kSecond;
// A read is long if it goes on after so many bytes. A part may also end early and empty, at deleted keys.
constexpr std::size_t kLongReadBytes = std::size_t{128} << 10;
// Reads that wait until a longer one ends.
constexpr int kMostLongReads = 16;

/// A read among those that are long.
class Waiting {
 public:
  explicit Waiting(std::atomic<int>* all) : all_(all) {}
  ~Waiting() { *all_ -= joined_ ? 1 : 0; }
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;

  /// False: there are too many.
  [[nodiscard]] bool Join() {
    joined_ = true;
    return ++*all_ <= kMostLongReads;
  }

 private:
  std::atomic<int>* const all_;
  bool joined_ = false;
};

std::uint64_t NumberAt(const Hash& hash, std::size_t place) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < sizeof number; ++i) {
    number = number << 8U | hash.bytes.at(place + i);
  }
  return number;
}

}  // namespace

Backend::Backend(Facts facts, Ask ask, AskLater later)
    : facts_(std::move(facts)), ask_(std::move(ask)), later_(std::move(later)), writes_(ask_) {}

api::ReplyBody Backend::AskNode(const api::CallBody& call) {
  std::optional<api::ReplyBody> known = Script::Find(call);
  return known ? *std::move(known) : AskPatiently(ask_, call, kAnswerTime);
}

std::uint64_t Backend::MemberIdOf(NodeId node) const {
  // The lowest four bits have room for every node.
  return node == 0 ? 0 : (NumberAt(facts_.cluster, 8) & ~std::uint64_t{0xF}) | node;
}

bool Backend::HasLeader() {
  Refresh();
  return !leader_.IsGone(system::MonotonicNow());
}

void Backend::Refresh() {
  const Micros now = system::MonotonicNow();
  Micros due = next_look_;
  if (now < due || !next_look_.compare_exchange_strong(due, now + kTermAge)) {
    return;
  }
  const Asker asker(ThisProgram());
  if (later_) {
    later_(api::StatusCall{}, [this](const auto& status) {
      if (status) {
        Note(*status);
      }
    });
  } else if (const auto status = ask_(api::StatusCall{}, kAnswerTime)) {
    Note(*status);
  }
}

void Backend::Note(const api::ReplyBody& status) {
  if (const auto* report = std::get_if<api::StatusReport>(&status)) {
    term_ = std::max<std::uint64_t>(term_, report->replica.ballot.round);
    leader_.Note(system::MonotonicNow(), FollowsALeader(report->replica));
  }
}

void Backend::Head(Revision revision, etcdserverpb::ResponseHeader* header) {
  Refresh();
  header->set_cluster_id(NumberAt(facts_.cluster, 0) | 1U);
  header->set_member_id(MemberIdOf(facts_.self));
  header->set_revision(static_cast<std::int64_t>(revision));
  header->set_raft_term(term_);
}

Refusal Backend::Now(api::RangePart* now, bool stale) {
  const Asker asker(ThisProgram());  // the client may have no right to read all keys
  // An empty range costs nothing, however many keys were deleted.
  return Get(api::RangeCall{.from = "a", .to = "a", .count_only = true, .stale = stale}, now);
}

Refusal Backend::HeadNow(etcdserverpb::ResponseHeader* header) {
  api::RangePart part;
  Refusal refusal = Now(&part);
  if (refusal.ok()) {
    Head(part.revision, header);
  }
  return refusal;
}

Refusal Backend::Visit(api::RangeCall call, const std::function<bool(api::RangePart&)>& take) {
  Waiting waiting(&long_reads_);
  std::unique_lock turn(long_read_, std::defer_lock);
  std::size_t bytes = 0;
  for (;;) {
    api::RangePart part;
    if (Refusal refusal = Get(call, &part); !refusal.ok()) {
      return refusal;
    }
    for (const api::Entry& entry : part.entries) {
      bytes += sizeof entry + entry.key.size() + entry.value.size();
    }
    if (!take(part) || part.next.empty() || (call.limit != 0 && part.count >= call.limit)) {
      return {};
    }
    if (!Script::MayWait()) {
      return TooBusy();
    }
    if (!turn.owns_lock() && bytes >= kLongReadBytes) {
      if (!waiting.Join()) {
        return TooBusy();
      }
      turn.lock();
    }
    if (Audience::HasGone()) {
      return Doubtful();
    }
    // The node has reached the revision, so its own state will do.
    call.from = part.next;
    call.limit -= call.limit == 0 ? 0 : part.count;
    call.view = api::View::kAt;
    call.revision = part.revision;
    call.stale = true;
    call.goes_on = true;
  }
}

Refusal Backend::Read(api::RangeCall call, Picture* picture) {
  std::size_t bytes = 0;
  Refusal refusal = Visit(std::move(call), [&](api::RangePart& part) {
    picture->revision = part.revision;
    picture->count += part.count;
    for (api::Entry& entry : part.entries) {
      bytes += entry.key.size() + entry.value.size();
      picture->entries.push_back(std::move(entry));
    }
    return bytes <= kMostBytes;
  });
  return bytes > kMostBytes ? TooLarge() : refusal;
}

Refusal Backend::Write(Op op, std::string value, api::Answer* answer, std::string key) {
  if (!api::CheckOperation(op, key, value).ok()) {
    return TooLarge();
  }
  Request request;
  request.op = op;
  request.key = std::move(key);
  request.value = std::move(value);
  const std::optional<api::ReplyBody> known = Script::Find(request);
  const auto* const found = known ? std::get_if<api::Answer>(&*known) : nullptr;
  *answer = found != nullptr ? *found : writes_.Send(std::move(request), kAnswerTime);
  return RefusalOf(*answer);
}

}  // namespace cairn::door::etcd
