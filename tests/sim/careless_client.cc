#include "sim/careless_client.h"

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "net/codec/client_codec.h"

namespace cairn::sim {
namespace {

constexpr std::uint64_t kLargestNumber = std::numeric_limits<std::uint64_t>::max();

/// Returns one call of each kind, with default arguments.
template <typename... Kinds>
auto DefaultCalls(std::type_identity<std::variant<Kinds...>> /*variant*/) {
  return std::array{api::CallBody(Kinds{})...};
}

/// Returns the call as a node decodes it, or nothing if the node refuses it.
std::optional<api::CallBody> ThroughCodec(const api::CallBody& call) {
  net::CallBatch batch({});
  std::string frame;
  const auto allocate = [&frame](std::size_t bytes) {
    frame.resize(bytes);
    return reinterpret_cast<std::uint8_t*>(frame.data());
  };
  net::CallDecoder decoder;
  if (!batch.Add(1, call).ok() || !batch.Write(allocate).ok() || !decoder.Open(frame).ok()) {
    return std::nullopt;
  }
  Result<api::CallBody> decoded = decoder.Next().body;
  return decoded.ok() ? std::optional(std::move(decoded).value()) : std::nullopt;
}

}  // namespace

CarelessClient::CarelessClient(World* world, std::uint64_t seed, Micros duration)
    : world_(world), random_(seed), end_(world->now() + duration) {
  world->OnCall(std::bind_front(&CarelessClient::Accompany, this));
}

std::vector<api::CallBody> CarelessClient::Accompany(NodeId node, const api::CallBody& call) {
  // Calls for the chain come by the thousand (questions.h).
  if (world_->now() >= end_ || std::holds_alternative<api::ChainCall>(call)) {
    return {};
  }
  node_ = node;
  std::vector<api::CallBody> calls;
  while (std::holds_alternative<api::RangeCall>(call) && random_.Chance(0.75)) {
    calls.push_back(MakeOdd(call));
  }
  while (random_.Chance(0.25)) {
    static const auto kDefaults = DefaultCalls(std::type_identity<api::CallBody>());
    calls.push_back(MakeOdd(kDefaults.at(random_.Below(kDefaults.size()))));
  }
  for (const api::CallBody& own : calls) {
    world_->Note(Situation::kCarelessCall);
    if (const auto* const head = std::get_if<api::HeadCall>(&own);
        head != nullptr && head->entries) {
      AskForStatement(*head->entries);
    }
  }
  return calls;
}

api::CallBody CarelessClient::MakeOdd(const api::CallBody& call) {
  for (int tries = 0;; ++tries) {
    CAIRN_CHECK(tries < 1000, "the careless client can make a decodable call of each kind");
    api::CallBody odd = call;
    std::visit([this](auto& body) { this->Alter(&body); }, odd);
    if (std::optional<api::CallBody> decoded = ThroughCodec(odd)) {
      return *std::move(decoded);
    }
  }
}

/// Passes the query to the replica, as node/service/proof_service.cc does.
void CarelessClient::AskForStatement(const api::EntriesQuery& query) {
  chain::Question question{.kind = chain::Question::Kind::kEntries,
                           .from = query.from,
                           .to = query.to,
                           .revision = query.revision,
                           .hash_only = query.hash_only};
  if (query.of_changes) {
    question.kind = chain::Question::Kind::kChanges;
    question.begin = {std::max<Revision>(query.first, 1), query.offset};
  }
  world_->WantStatement(node_, question, [](const Result<chain::SignedStatement>& /*result*/) {});
}

// --- odd values

std::uint64_t CarelessClient::OddNumber() {
  const Revision present = world_->machine(node_).revision();
  return AnyOf<std::uint64_t>({0, 1, 2, random_.Below(present), present - 1, present, present + 1,
                               present + 1000, net::kMaxPlausible - 1, kLargestNumber / 2,
                               kLargestNumber - 1, kLargestNumber});
}

template <typename... Fields>
void CarelessClient::AlterSome(Fields*... fields) {
  const auto alter = [this]<typename Field>(Field* field) {
    if (!random_.Chance(0.15)) {
      return;
    }
    if constexpr (std::is_same_v<Field, bool>) {
      *field = !*field;
    } else {
      *field = static_cast<Field>(OddNumber());
    }
  };
  (alter(fields), ...);
}

std::string CarelessClient::WritableKey() {
  const std::string letter(1, static_cast<char>('u' + random_.Below(6)));
  return AnyOf<std::string>({letter, letter, api::KeyAfter(letter), "\xff"});
}

std::string CarelessClient::OddKey() {
  if (random_.Chance(0.5)) {
    return WritableKey();
  }
  return AnyOf<std::string>({"", std::string(1, '\0'), "a", "k1", std::string(kMaxKeyBytes, 'v'),
                             std::string(kMaxKeyBytes + 1, '\xff')});
}

void CarelessClient::AlterBounds(std::string* from, std::string* to) {
  const std::string one = OddKey();
  const std::string other = OddKey();
  using Bounds = std::pair<std::string, std::string>;
  std::tie(*from, *to) = AnyOf<Bounds>({{*from, *to},
                                        {*to, *from},
                                        {one, *to},
                                        {*from, one},
                                        {one, one},
                                        {one, api::KeyAfter(one)},
                                        {one, other},
                                        {std::max(one, other), std::min(one, other)}});
}

api::Transaction CarelessClient::OddTransaction(bool writes) {
  api::Compare compare{.keys = {OddKey(), OddKey()},
                       .field = static_cast<api::Compare::Field>(random_.Between(2, 5)),
                       .relation = static_cast<api::Compare::Relation>(random_.Between(1, 4)),
                       .number = OddNumber()};
  api::TxnGet get{.keys = {OddKey(), OddKey()}};
  AlterSome(&get.limit, &get.keys_only, &get.count_only);
  if (!writes) {
    AlterSome(&get.revision);  // The model of the store knows no reads of the past in writes.
    return {.compares = {compare}, .then = {get}, .otherwise = {get}};
  }
  api::TxnDelete del{.keys = {WritableKey(), OddKey()}};
  api::TxnPut put{.key = WritableKey()};
  AlterSome(&del.previous, &put.lease, &put.previous, &put.keep_value, &put.keep_lease);
  return {.compares = {compare}, .then = {del, get}, .otherwise = {get, put}};
}

// --- calls

void CarelessClient::Alter(api::Write* write) {
  Request& request = write->request;
  // A session base in the future would let the cluster apply this client's own write twice.
  request = {.client = random_.Next(),
             .sequence = 1,
             .first_open = 1,
             .session_base = AnyOf<Slot>({0, world_->replica(node_).acceptor().log().decided()}),
             .op = AnyOf({Op::kPut, Op::kDel, Op::kTxn, Op::kLease, Op::kRevoke, Op::kCompact})};
  AlterSome(&request.sequence, &request.first_open);
  if (request.op == Op::kTxn) {
    request.value = api::EncodeTransaction(OddTransaction(/*writes=*/true));
  } else if (request.op == Op::kLease) {
    request.value =
        api::EncodeGrant({kLargestNumber, AnyOf({api::kMinLeaseSeconds, api::kMaxLeaseSeconds})});
  } else if (request.op == Op::kRevoke) {
    request.value = api::EncodeRevoke({OddNumber(), OddNumber()});
  } else if (request.op == Op::kCompact) {
    request.value = api::EncodeCompaction(OddNumber());
  } else {
    request.key = WritableKey();
  }
}

void CarelessClient::Alter(api::Read* read) {
  auto& [key] = *read;
  key = OddKey();
}

void CarelessClient::Alter(api::StaleRead* read) {
  auto& [key] = *read;
  key = OddKey();
}

void CarelessClient::Alter(api::RangeCall* range) {
  auto& [from, to, limit, keys_only, count_only, stale, view, revision, change_offset, wait_ms,
         is_continuation, with_previous, filter, counts_rest, lease, transaction, keys,
         may_omit_values, allows_large_result, selector, reports_progress] = *range;
  auto& [min_revision, max_revision, min_created, max_created] = filter;
  const bool is_default = from.empty() && to.empty() && view == api::View::kPresent;
  if (random_.Chance(is_default ? 0.6 : 0.1)) {
    view = static_cast<api::View>(random_.Below(4));
  }
  AlterBounds(&from, &to);
  AlterSome(&limit, &keys_only, &count_only, &stale, &revision, &change_offset, &wait_ms,
            &is_continuation, &with_previous, &counts_rest, &lease);
  if (random_.Chance(0.2)) {
    AlterSome(&min_revision, &max_revision, &min_created, &max_created);
  }
  if (random_.Chance(0.1)) {
    transaction = random_.Chance(0.2)
                      ? OddKey()
                      : api::EncodeTransaction(OddTransaction(/*writes=*/random_.Chance(0.2)));
  }
  // No client can set the remaining fields.
  keys.clear();
  selector = nullptr;
  may_omit_values = allows_large_result = reports_progress = false;
}

void CarelessClient::Alter(api::LeaseCall* lease) {
  auto& [id, renew, owner] = *lease;
  id = OddNumber();
  renew = random_.Chance(0.5);
  owner = {};  // No client can set this field.
}

/// Draws only orders that change nothing. The plan's operator gives the valid ones, which the world
/// must know of. That includes kRetain, because every decodable policy is valid.
void CarelessClient::Alter(api::ManageCall* manage) {
  using Kind = api::ManageCall::Kind;
  auto& [kind, node, version, skipped_nodes, policy, slot, address, learner, if_ready, reserves] =
      *manage;
  do {
    kind = static_cast<Kind>(random_.Between(1, static_cast<std::uint64_t>(Kind::kLast)));
  } while (kind == Kind::kRetain);
  node = AnyOf<NodeId>({0, kMaxNodes + 1, std::numeric_limits<NodeId>::max()});
  version = AnyOf<ClusterVersion>({0, std::numeric_limits<ClusterVersion>::max()});
  slot = kind == Kind::kPrune ? net::kMaxPlausible - 1 : OddNumber();
  AlterSome(&skipped_nodes, &policy.drop_hashes, &address.client_port, &address.peer_port, &learner,
            &if_ready, &reserves);
}

void CarelessClient::Alter(api::HeadCall* head) {
  auto& [from, to, revision, hash_only, of_changes, first, offset] = head->entries.emplace();
  AlterBounds(&from, &to);
  of_changes = random_.Chance(0.5);
  first = OddNumber();
  AlterSome(&revision, &hash_only, &offset);
}

}  // namespace cairn::sim
