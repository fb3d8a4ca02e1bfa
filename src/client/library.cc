#include "client/library.h"

#include <algorithm>
#include <utility>

#include "api/operation.h"
#include "api/range.h"
#include "api/transaction_format.h"
#include "client/library_types.h"
#include "client/link/acquaintance.h"
#include "common/limits.h"
#include "config/own_key.h"
#include "keys/key.h"

namespace cairn {
namespace {

constexpr std::size_t kMostInRun = 4096;

using Outcome = Client::Outcome;

}  // namespace

// --- the thread

Client::Impl::Impl(config::Cluster cluster, client::Options options,
                   client::Environment environment, bool spread_ranges)
    : options_(options),
      spread_ranges_(spread_ranges),
      environment_(std::move(environment)),
      client_(std::move(cluster), options_, environment_),
      thread_([this] { Work(); }) {}

Client::Impl::~Impl() {
  std::deque<Job> left;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    left = std::exchange(jobs_, {});
  }
  news_.notify_all();
  thread_.join();
  for (Job& job : left) {
    job.task ? job.skip() : job.done(Closed());
  }
}

void Client::Impl::Add(client::Operation operation, std::function<void(Reply)> done) {
  const std::size_t bytes = operation.key.size() + operation.value.size();
  std::unique_lock lock(mutex_);
  if (closed_ || jobs_.size() >= kMaxQueuedRequests || bytes_ + bytes > kMaxQueuedBytes) {
    const bool closed = closed_;
    lock.unlock();
    done(closed ? Closed()
                : Reply{Outcome::kUnavailable,
                        "too many operations of this client wait: nothing was sent",
                        {},
                        0,
                        0});
    return;
  }
  bytes_ += bytes;
  jobs_.push_back({std::move(operation), std::move(done), nullptr, nullptr});
  lock.unlock();
  news_.notify_one();
}

bool Client::Impl::Do(const std::function<void(client::Client&)>& task) {
  std::promise<bool> done;
  {
    const std::lock_guard lock(mutex_);
    if (closed_) {
      return false;
    }
    jobs_.push_back({{},
                     nullptr,
                     [&] {
                       task(client_);
                       done.set_value(true);
                     },
                     [&] { done.set_value(false); }});
  }
  news_.notify_one();
  return done.get_future().get();
}

bool Client::Impl::Read(const std::function<void(client::Client&)>& task) {
  return Do([&](client::Client& client) {
    if (!spread_ranges_) {
      return task(client);
    }
    const std::vector<config::NodeAddress>& nodes = client.cluster().nodes;
    client.Prefer(nodes[reads_++ % nodes.size()].id);
    task(client);
    client.Prefer(options_.preferred);
  });
}

void Client::Impl::Work() {
  for (;;) {
    std::deque<Job> jobs = Take();
    if (jobs.empty()) {
      return;
    }
    if (jobs.front().task) {
      jobs.front().task();
    } else {
      RunAll(std::move(jobs));
    }
  }
}

std::deque<Client::Impl::Job> Client::Impl::Take() {
  std::unique_lock lock(mutex_);
  news_.wait(lock, [this] { return closed_ || !jobs_.empty(); });
  std::deque<Job> taken;
  while (!jobs_.empty() && taken.size() < kMostInRun && (taken.empty() || !taken.back().task) &&
         (taken.empty() || !jobs_.front().task)) {
    const client::Operation& operation = jobs_.front().operation;
    bytes_ -= operation.key.size() + operation.value.size();
    taken.push_back(std::move(jobs_.front()));
    jobs_.pop_front();
  }
  return taken;
}

void Client::Impl::RunAll(std::deque<Job> jobs) {
  std::vector<client::Operation> operations;
  operations.reserve(jobs.size());
  for (Job& job : jobs) {
    operations.push_back(std::move(job.operation));
  }
  std::vector<client::OperationResult> results = client_.Run(operations);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    jobs[i].done(ReplyOf(std::move(results[i])));
  }
}

// --- the library

std::unique_ptr<Client> Client::Open(const Options& options, std::string* error) {
  keys::InitSodium();
  const auto fail = [error](const cairn::Status& status) {
    if (error != nullptr) {
      *error = status.message();
    }
    return nullptr;
  };
  const Result<std::string> path = config::FindClusterFile(options.cluster_file);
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
    return fail(cairn::Status::Usage("the time-out must be more than 0"));
  }
  if (options.preferred_node != 0 && cluster->Find(options.preferred_node) == nullptr) {
    return fail(cairn::Status::Usage("there is no node " + std::to_string(options.preferred_node) +
                                     " in " + cluster->path));
  }
  client::Options inner;
  inner.timeout = static_cast<Micros>(options.timeout.count());
  inner.preferred = options.preferred_node;
  client::Environment environment = client::RememberingEnvironment(cluster.value());
  return std::make_unique<Client>(std::make_unique<Impl>(
      std::move(cluster).value(), inner, std::move(environment), options.spread_ranges));
}

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::~Client() = default;

Client::Reply Client::Put(const std::string& key, const std::string& value) {
  return RunAsync({Operation::Kind::kPut, key, value}).get();
}

Client::Reply Client::Del(const std::string& key) {
  return RunAsync({Operation::Kind::kDel, key, {}}).get();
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
  impl_->Add({Op::kTxn, {}, api::EncodeTransaction(TransactionOf(transaction))},
             [promise](Reply reply) {
               const auto returned = api::DecodeResult(std::exchange(reply.value, {}));
               TransactionReply done{std::move(reply), {}};
               if (returned.ok()) {
                 for (const api::TxnPart& part : returned->parts) {
                   done.results.push_back({part.count, part.more, {}});
                   std::ranges::transform(part.entries,
                                          std::back_inserter(done.results.back().entries), EntryOf);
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
  impl_->Do([&](client::Client& client) {
    std::vector<client::Operation> inner;
    inner.reserve(operations.size());
    for (const Operation& operation : operations) {
      inner.push_back(OperationOf(operation));
    }
    for (client::OperationResult& result : client.Run(inner)) {
      replies.push_back(ReplyOf(std::move(result)));
    }
  });
  replies.resize(operations.size(), Closed());
  return replies;
}

std::future<Client::Reply> Client::RunAsync(Operation operation) {
  auto promise = std::make_shared<std::promise<Reply>>();
  std::future<Reply> future = promise->get_future();
  RunAsync(std::move(operation), [promise](Reply reply) { promise->set_value(std::move(reply)); });
  return future;
}

void Client::RunAsync(Operation operation, std::function<void(Reply)> done) {
  impl_->Add(OperationOf(std::move(operation)), std::move(done));
}

std::vector<Client::NodeStatus> Client::Status() {
  std::vector<NodeStatus> all;
  impl_->Do([&all](client::Client& client) {
    for (const client::NodeReport& report : client.StatusOfAll()) {
      all.push_back(StatusOf(report));
    }
  });
  return all;
}

Client::Reply Client::Chain(unsigned node, std::uint64_t first, std::uint64_t last,
                            const std::function<void(const Block&)>& visit) {
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    cairn::Status status = node == 0 ? cairn::Status::Ok() : client.CheckNode(node);
    if (status.ok()) {
      status = client.Chain(node, first, last, [&](const cairn::Block& block, Slot decided) {
        visit(BlockOf(block, decided));
      });
    }
    reply = ReplyOf(status);
  });
  return reply;
}

}  // namespace cairn
