#include "client/library/library.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/operation.h"
#include "api/ops/delete_range.h"
#include "api/range.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/keys/key.h"
#include "client/admin.h"
#include "client/library/proofs.h"
#include "client/library/types.h"
#include "client/link/cluster_pin.h"
#include "client/member_change.h"
#include "client/proof_client.h"
#include "client/retention.h"
#include "config/find_cluster_file.h"
#include "config/own_key.h"
#include "core/chain/disclosure.h"

namespace cairn {
namespace {

api::RangeCall ToRangeCall(const Client::Keys& keys) {
  return {.from = keys.key, .to = keys.end.value_or(api::KeyAfter(keys.key))};
}

Client::Reply RangeReply(const cairn::Status& status, const client::RangeRead& read) {
  Client::Reply reply = ToPublicReply(status);
  reply.slot = read.slot;
  reply.revision = read.revision;
  return reply;
}

cairn::Status ValidateLeaseTtl(std::chrono::seconds ttl) {
  return ttl.count() < api::kMinLeaseSeconds || ttl.count() > api::kMaxLeaseSeconds
             ? cairn::Status::Usage("the time to live of a lease must be between 1 s and 365 days")
             : cairn::Status::Ok();
}

/// Creates a lease, and sets `lease` if `acquire` succeeds.
Client::Reply CreateLease(Client::Impl& impl, const Client::LeaseOptions& options,
                          std::unique_ptr<Lease>* lease,
                          const std::function<Status(Lease::Impl&)>& acquire) {
  if (const Status valid = ValidateLeaseTtl(options.life); !valid.ok()) {
    return ToPublicReply(valid);
  }
  const Result<client::Client> client = impl.LeaseClient();
  if (!client.ok()) {
    return ToPublicReply(client.status());
  }
  auto held = std::make_unique<Lease::Impl>(client.value(), options.life, options.lost);
  const Status status = acquire(*held);
  if (status.ok()) {
    *lease = std::make_unique<Lease>(std::move(held));
  }
  return ToPublicReply(status);
}

/// Without `timeout`, waits for the client's timeout.
Client::Reply ChangeMembersAndWait(Client::Impl& impl, client::MemberChangeRequest request,
                                   const Client::NodeAddress& address,
                                   std::optional<std::chrono::microseconds> timeout) {
  Result<MemberAddress> member_address = ToInternalAddress(address);
  if (!member_address.ok()) {
    return ToPublicReply(member_address.status());
  }
  request.address = std::move(member_address).value();
  client::Client client = impl.client();
  const Micros began = client.environment().now();
  const Micros max_wait =
      timeout ? static_cast<Micros>(std::max<std::int64_t>(timeout->count(), 0)) : client.timeout();
  const auto should_continue = [&] { return client.environment().now() - began < max_wait; };
  Client::Reply reply = ToPublicReply(
      client::ChangeMembers(client, request, {.should_continue = should_continue}).result);
  reply.value.clear();
  return reply;
}

}  // namespace
std::unique_ptr<Client> Client::Open(const Options& options, std::string* error) {
  keys::InitSodium();
  const auto fail = [error](const cairn::Status& status) {
    if (error != nullptr) {
      *error = status.message();
    }
    return nullptr;
  };
  const Result<std::string> path = config::FindClusterFileForClient(options.cluster_file);
  if (!path.ok()) {
    return fail(path.status());
  }
  Result<config::Cluster> cluster = config::LoadCluster(path.value());
  if (!cluster.ok()) {
    return fail(cluster.status());
  }
  cluster = config::WithClientKey(std::move(cluster).value(), options.key_file);
  if (!cluster.ok()) {
    return fail(cluster.status());
  }
  if (options.timeout.count() <= 0) {
    return fail(cairn::Status::Usage("the timeout must be greater than 0"));
  }
  if (options.preferred_node != 0 && cluster->Find(options.preferred_node) == nullptr) {
    return fail(cairn::Status::Usage("there is no node " + std::to_string(options.preferred_node) +
                                     " in " + cluster->path));
  }
  client::Options inner;
  inner.timeout = static_cast<Micros>(options.timeout.count());
  inner.preferred = options.preferred_node;
  client::Environment environment = client::PersistentEnvironment(cluster.value());
  Result<std::unique_ptr<Client>> client = Impl::Open(
      {std::move(cluster).value(), inner, std::move(environment)}, options.spread_ranges);
  return client.ok() ? std::move(client).value() : fail(client.status());
}

Result<std::unique_ptr<Client>> Client::Impl::Open(client::Client client, bool spread_ranges) {
  CAIRN_RETURN_IF_ERROR(client.loop().StartThread());
  return std::make_unique<Client>(std::make_unique<Impl>(std::move(client), spread_ranges));
}

client::Client Client::Impl::RangeClient() {
  client::Client client = client_;
  if (spread_ranges_) {
    const std::vector<config::NodeAddress> nodes = client.nodes();
    client.Prefer(nodes[range_count_++ % nodes.size()].id);
  }
  return client;
}

Result<client::Client> Client::Impl::LeaseClient() {
  const std::lock_guard lock(lease_mutex_);
  if (!lease_client_) {
    client::Client client(client_.cluster(), client_.options(), lease_environment_);
    CAIRN_RETURN_IF_ERROR(client.loop().StartThread());
    lease_client_ = std::move(client);
  }
  return *lease_client_;
}

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::~Client() = default;

Client::Reply Client::Put(const std::string& key, const std::string& value) {
  return RunAsync({Operation::Kind::kPut, key, value}).get();
}

Client::Reply Client::Del(const std::string& key) {
  return RunAsync({Operation::Kind::kDel, key, {}}).get();
}

Client::Reply Client::DelRange(const Keys& keys, std::uint64_t* deleted) {
  std::uint64_t count = 0;
  client::Client client = impl_->client();
  ops::DeleteRange op(client.FreshSession(), {.keys = {keys.key, keys.end}}, client.PatientTerms());
  Reply reply = ToPublicReply(client.Drive(op, [] { return true; }));
  reply.slot = op.answer().slot;
  reply.revision = op.answer().revision;
  count = op.deleted();
  if (deleted != nullptr) {
    *deleted = count;
  }
  return reply;
}

Client::Reply Client::Get(const std::string& key) {
  return RunAsync({Operation::Kind::kGet, key, {}}).get();
}

Client::TransactionReply Client::Transact(const Transaction& transaction) {
  return TransactAsync(transaction).get();
}

std::future<Client::TransactionReply> Client::TransactAsync(const Transaction& transaction) {
  auto promise = std::make_shared<std::promise<TransactionReply>>();
  std::future<TransactionReply> future = promise->get_future();
  impl_->client().Submit({Op::kTxn, {}, api::EncodeTransaction(ToInternalTransaction(transaction))},
                         [promise](client::OperationResult result) {
                           Reply reply = ToPublicReply(std::move(result));
                           const auto returned = api::DecodeResult(std::exchange(reply.value, {}));
                           TransactionReply done{std::move(reply), {}};
                           if (returned.ok()) {
                             for (const api::TxnPart& part : returned->parts) {
                               done.results.push_back({part.count, part.more, {}});
                               std::ranges::transform(
                                   part.entries, std::back_inserter(done.results.back().entries),
                                   ToPublicEntry);
                             }
                           }
                           promise->set_value(std::move(done));
                         });
  return future;
}

std::string Client::EndOfPrefix(const std::string& prefix) { return api::EndOfPrefix(prefix); }

std::vector<Client::Reply> Client::Run(const std::vector<Operation>& operations) {
  std::vector<Reply> replies;
  replies.reserve(operations.size());
  client::Client client = impl_->client();
  std::vector<client::Operation> inner;
  inner.reserve(operations.size());
  for (const Operation& operation : operations) {
    inner.push_back(ToInternalOperation(operation));
  }
  for (client::OperationResult& result : client.Run(inner)) {
    replies.push_back(ToPublicReply(std::move(result)));
  }
  return replies;
}

std::future<Client::Reply> Client::RunAsync(Operation operation) {
  auto promise = std::make_shared<std::promise<Reply>>();
  std::future<Reply> future = promise->get_future();
  RunAsync(std::move(operation), [promise](Reply reply) { promise->set_value(std::move(reply)); });
  return future;
}

void Client::RunAsync(Operation operation, std::function<void(Reply)> done) {
  impl_->client().Submit(ToInternalOperation(std::move(operation)),
                         [done = std::move(done)](client::OperationResult result) {
                           done(ToPublicReply(std::move(result)));
                         });
}

Client::Reply Client::Retain(const Policy& policy) {
  // A negative period wraps around to a huge one, which is rejected.
  const RetentionPolicy inner{static_cast<RetentionPolicy::Kind>(policy.kind),
                              static_cast<std::uint64_t>(policy.period.count()),
                              policy.drop_hashes};
  client::Client client = impl_->client();
  Reply reply = ToPublicReply(client::SetPolicy(client, inner));
  reply.value.clear();
  return reply;
}

Client::Reply Client::ReadPolicy(Policy* policy) {
  client::Client client = impl_->client();
  const Result<RetentionPolicy> read = client::GetPolicy(client);
  if (read.ok()) {
    *policy = {static_cast<Policy::Kind>(read->kind), std::chrono::seconds(read->seconds),
               read->drop_hashes};
  }
  return ToPublicReply(read.status());
}

Client::Reply Client::Prune(std::chrono::microseconds patience) {
  client::Client client = impl_->client();
  Reply reply = ToPublicReply(
      client::Prune(client, static_cast<Micros>(std::max<std::int64_t>(patience.count(), 0)),
                    [](const std::string&) {}));
  reply.value.clear();
  return reply;
}

Client::Reply Client::ListMembers(Membership* membership) {
  client::Client client = impl_->client();
  client::MembershipView view;
  Reply reply = ToPublicReply(client::AwaitMembership(client, &view));
  if (reply.ok()) {
    *membership = ToPublicMembership(view);
    reply.leader = view.leader;
  }
  return reply;
}

Client::Reply Client::AddMember(unsigned node, const NodeAddress& address, bool learner) {
  return ChangeMembersAndWait(*impl_,
                              {.kind = client::MemberChangeRequest::Kind::kAdd,
                               .node = node,
                               .learner = learner,
                               .wait = false},
                              address, std::nullopt);
}

Client::Reply Client::PromoteMember(unsigned node, std::chrono::microseconds patience) {
  return ChangeMembersAndWait(
      *impl_, {.kind = client::MemberChangeRequest::Kind::kPromote, .node = node}, {}, patience);
}

Client::Reply Client::UpdateMember(unsigned node, const NodeAddress& address) {
  return ChangeMembersAndWait(*impl_,
                              {.kind = client::MemberChangeRequest::Kind::kUpdate, .node = node},
                              address, std::nullopt);
}

Client::Reply Client::RemoveMember(unsigned node, std::chrono::microseconds patience) {
  return ChangeMembersAndWait(
      *impl_, {.kind = client::MemberChangeRequest::Kind::kRemove, .node = node}, {}, patience);
}

std::vector<Client::NodeStatus> Client::Status() {
  std::vector<NodeStatus> statuses;
  client::Client client = impl_->client();
  for (const client::NodeReport& report : client.StatusOfAll()) {
    statuses.push_back(ToPublicStatus(report));
  }
  return statuses;
}

Client::Reply Client::Chain(unsigned node, std::uint64_t first, std::uint64_t last,
                            const std::function<void(const Block&)>& visit) {
  client::Client client = impl_->client();
  Reply reply = ToPublicReply(client::ReadChain(
      client, node, first, last,
      [&](const cairn::Block& block, Slot decided) { visit(ToPublicBlock(block, decided)); }));
  return reply;
}

Client::Reply Client::Range(const std::string& first, const std::string& end,
                            const std::function<void(const Entry&)>& visit) {
  return Range(Keys{first, end}, {}, visit);
}

Client::Reply Client::Range(const Keys& keys, const RangeOptions& options,
                            const std::function<void(const Entry&)>& visit) {
  api::RangeCall range = ToRangeCall(keys);
  range.limit = options.limit;
  range.keys_only = options.keys_only;
  if (options.revision != 0) {
    range.view = api::View::kAt;
    range.revision = options.revision;
  }
  const auto visit_entry = [&visit](const api::Entry& entry) { visit(ToPublicEntry(entry)); };
  client::Client client = impl_->RangeClient();
  client::RangeRead read;
  const cairn::Status status = options.descending
                                   ? client.RangeDescending(range, 0, visit_entry, &read)
                                   : client.Range(range, 0, visit_entry, &read);
  return RangeReply(status, read);
}

Client::Reply Client::Count(const Keys& keys, std::uint64_t* count) {
  api::RangeCall range = ToRangeCall(keys);
  range.count_only = true;
  client::Client client = impl_->RangeClient();
  client::RangeRead read;
  const cairn::Status status = client.Range(range, 0, [](const api::Entry&) {}, &read);
  *count = read.count;
  return RangeReply(status, read);
}

Client::Reply Client::History(const std::string& key, std::uint64_t limit,
                              const std::function<void(const Entry&)>& visit) {
  client::Client client = impl_->RangeClient();
  Reply reply = ToPublicReply(client.History(
      key, limit, [&visit](const api::Entry& version) { visit(ToPublicEntry(version)); }));
  return reply;
}

Client::Reply Client::Next(Watch* watch, std::vector<Entry>* changes,
                           std::vector<std::optional<Entry>>* previous) {
  changes->clear();
  std::vector<std::optional<Entry>> replaced;
  client::Client client = impl_->client();
  api::RangeCall range = ToRangeCall(watch->keys);
  range.revision = watch->revision;
  range.change_offset = watch->skip;
  range.is_continuation = watch->begun;
  range.with_previous = previous != nullptr;
  const client::OperationResult result = client.NextChanges(&range);
  replaced.reserve(result.range.previous.size());
  for (const api::Entry& entry : result.range.previous) {
    replaced.push_back(entry.key.empty() ? std::nullopt : std::optional(ToPublicEntry(entry)));
  }
  watch->revision = range.revision;
  watch->skip = range.change_offset;
  watch->begun = range.is_continuation;
  std::ranges::transform(result.range.entries, std::back_inserter(*changes), ToPublicEntry);
  Reply reply = ToPublicReply(result);
  if (previous != nullptr) {
    *previous = std::move(replaced);
  }
  return reply;
}

Lease::Lease(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Lease::~Lease() = default;
std::uint64_t Lease::id() const { return impl_->id(); }
bool Lease::held() const { return impl_->held(); }
std::uint64_t Lease::token() const { return impl_->token(); }

Client::Reply Client::HoldLease(const LeaseOptions& options, std::unique_ptr<Lease>* lease) {
  return CreateLease(*impl_, options, lease, [](Lease::Impl& held) { return held.Grant(); });
}

Client::Reply Client::Lock(const std::string& name, std::chrono::microseconds patience,
                           const LeaseOptions& options, std::unique_ptr<Lease>* lock) {
  return CreateLease(*impl_, options, lock, [&](Lease::Impl& held) {
    return held.Lock(name, static_cast<Micros>(std::max<std::int64_t>(patience.count(), 1)));
  });
}

Client::Reply Client::GrantLease(std::chrono::seconds life, std::uint64_t* lease) {
  if (const cairn::Status valid = ValidateLeaseTtl(life); !valid.ok()) {
    return ToPublicReply(valid);
  }
  client::Client client = impl_->client();
  *lease = client.NewLeaseId();
  return ToPublicReply(client.Do(
      {Op::kLease, {}, api::EncodeGrant({*lease, static_cast<std::uint32_t>(life.count())})}));
}

Client::Reply Client::KeepAlive(std::uint64_t lease) {
  client::Client client = impl_->client();
  Reply reply = ToPublicReply(client.AskLease({lease, true}));
  const std::string answer = std::exchange(reply.value, {});
  if (reply.ok() && api::DecodeLeases(answer).empty()) {
    reply.outcome = Outcome::kNoLease;
    reply.message = api::DescribeOutcome(Code::kNoLease);
  }
  return reply;
}

Client::Reply Client::Leases(std::vector<LeaseState>* leases) {
  leases->clear();
  client::Client client = impl_->client();
  Reply reply = ToPublicReply(client.AskLease({}));
  for (const api::LeaseState& lease : api::DecodeLeases(std::exchange(reply.value, {}))) {
    leases->push_back({lease.id, std::chrono::seconds(lease.seconds),
                       std::chrono::microseconds(lease.remaining)});
  }
  return reply;
}

Client::Reply Client::EndLease(std::uint64_t lease) {
  client::Client client = impl_->client();
  return ToPublicReply(client.Do({Op::kRevoke, {}, api::EncodeRevoke({lease, 0})}));
}

Client::Reply Client::Put(const std::string& key, const std::string& value, std::string* receipt) {
  receipt->clear();
  client::Client client = impl_->client();
  client::ProofClient proofs(&client, {}, impl_->no_outcome);
  Reply reply = ToPublicReply(client.Put(key, value));
  if (reply.ok()) {
    const auto checked = proofs.GetReceipt(client.last_write());
    *receipt = checked.ok() ? chain::FormatProof(checked->proof) : "";
    reply.message = checked.status().message();
  }
  return reply;
}

void Client::OmitOutcomes(bool omit) { impl_->no_outcome = omit; }

void Client::ShowWholeRequests(bool visit_entry) { impl_->whole_requests = visit_entry; }

Client::Reply Client::Receipt(const std::string& key, std::string* receipt) {
  return ReceiptAt(key, 0, receipt);
}

Client::Reply Client::ReceiptAt(const std::string& key, std::uint64_t revision,
                                std::string* receipt) {
  receipt->clear();
  client::Client client = impl_->client();
  const bool shows_whole_request = impl_->whole_requests;
  const auto checked =
      client::ProofClient(&client, {}, impl_->no_outcome).GetReceiptAt(key, revision, false);
  chain::Proof proof = checked.ok() ? checked->proof : chain::Proof();
  if (!shows_whole_request) {
    chain::HideOtherValues(key, &proof);
  }
  *receipt = checked.ok() ? chain::FormatProof(proof) : "";
  return ToPublicReply(checked.status());
}

Client::Reply Client::ProveKey(const std::string& key, std::uint64_t revision, std::string* proof) {
  proof->clear();
  if (const cairn::Status valid = api::CheckKey(key); !valid.ok()) {
    return ToPublicReply(valid);
  }
  std::vector<std::string> parts;
  client::Client client = impl_->client();
  Reply reply = ProveEntries(&client, {key, api::KeyAfter(key), revision}, &parts);
  *proof = parts.empty() ? "" : parts.front();
  return reply;
}

Client::Reply Client::ProvePrefix(const std::string& prefix, std::uint64_t revision,
                                  std::vector<std::string>* parts) {
  parts->clear();
  if (prefix.size() > kMaxKeyBytes) {
    return ToPublicReply(api::CheckKey(prefix));
  }
  client::Client client = impl_->client();
  return ProveEntries(&client, {prefix, api::EndOfPrefix(prefix), revision}, parts);
}

Client::Reply Client::ProveChanges(const std::string& prefix, std::uint64_t first,
                                   std::uint64_t last, std::vector<std::string>* parts) {
  parts->clear();
  if (prefix.size() > kMaxKeyBytes) {
    return ToPublicReply(api::CheckKey(prefix));
  }
  const api::EntriesQuery query{
      prefix, api::EndOfPrefix(prefix), last, /*hash_only=*/false, /*is_history=*/true, first};
  client::Client client = impl_->client();
  return ProveEntries(&client, query, parts);
}

Client::Reply Client::CheckChanges(const std::vector<std::string>& parts,
                                   const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   ProvenChanges* changes) {
  return VerifyChanges(parts, cluster_key, recoveries, changes);
}

Client::Reply Client::CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                                   Proven* proven) {
  return CheckReceipt(receipt, cluster_key, {}, proven);
}

Client::Reply Client::CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries, Proven* proven) {
  return VerifyReceipt(receipt, cluster_key, recoveries, proven);
}

Client::Reply Client::CheckOutcome(const std::string& receipt, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   ProvenOutcome* outcome) {
  return VerifyOutcome(receipt, cluster_key, recoveries, outcome);
}

Client::Reply Client::CheckEntries(const std::string& proof, const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   ProvenEntries* entries) {
  return VerifyEntries(proof, cluster_key, recoveries, entries);
}

Client::Reply Client::CheckDemands(const std::vector<std::string>& parts,
                                   const std::string& cluster_key,
                                   const std::vector<std::string>& recoveries,
                                   const Demands& demands) {
  return VerifyDemands(parts, cluster_key, recoveries, demands);
}

}  // namespace cairn
