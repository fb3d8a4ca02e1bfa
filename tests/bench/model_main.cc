// cairn-model-bench: loads of what the data model offers beyond puts and gets. tests/bench/peers/model.py
// runs it beside nodes. The figures are one JSON object on standard output.
//
//   cas      clients change keys by compare-and-set, each its own key, or all of them one
//   count    counts all keys of the load
//   scan     reads all keys of the load in parts, at one revision, again and again
//   replay   reads all changes from the first revision on
//   watch    1,000 watches of single keys and 100 of a hundredth of the key space, beside puts at a steady rate
//   leases   makes leases of 10 s, and keeps them alive at a third of it
//
// Calls share ten connections, as those of `cairn bench` do. Nothing is repeated: nodes must not fail.

#include <CLI/CLI.hpp>
#include <array>
#include <iostream>
#include <map>
#include <utility>

#include "api/transaction_format.h"
#include "base/system/clock.h"
#include "base/text/json.h"
#include "cli/load/histogram.h"
#include "cli/load/load_work.h"
#include "cli/load/random_bytes.h"
#include "client/client.h"
#include "tests/bench/wire.h"

namespace {

using namespace cairn;  // NOLINT: a program, not a library
using bench::Wire;

constexpr Micros kLeaseLife = 10 * kSecond;

struct Options {
  std::string config;
  NodeId node = 0;
  std::size_t clients = 64;
  bool one_key = false;
  std::uint64_t keys = 100'000;
  double rate = 10'000;
  bool alone = false;
  double seconds = 5;
};

std::string KeyOf(std::uint64_t number) {
  std::string key;
  load::LoadWork::SetKey(number, &key);
  return key;
}

text::Json Figures(const load::Histogram& times, double seconds) {
  return {{"operations", times.count()},
          {"throughput", static_cast<double>(times.count()) / seconds},
          {"p50_us", times.Percentile(50)},
          {"p99_us", times.Percentile(99)},
          {"max_us", times.max()}};
}

/// An operation ends when its comparison held; until then its client tries again with what it has read.
text::Json Cas(const config::Cluster& cluster, const Options& options) {
  struct Changer {
    Request request;
    std::string key;
    Revision known = 0;
    Micros began = 0;
  };
  Wire wire(cluster, options.node);
  client::Client ordinary(cluster, {}, client::RealEnvironment(cluster));
  const Slot base = ordinary.ReadRevision("").slot;
  std::vector<Changer> changers(options.clients);
  std::string value;
  const auto send = [&](std::size_t i) {
    Changer& one = changers[i];
    one.request.first_open = ++one.request.sequence;
    load::SetRandomBytes(one.request.client + one.request.sequence, 100, &value);
    one.request.value =
        api::EncodeTransaction({.compares = {api::RevisionIs(one.key, one.known)},
                                .then = {api::TxnPut{.key = one.key, .value = value}},
                                .otherwise = {api::TxnGet{.keys = {one.key, {}}}}});
    wire.Send(i, api::Write{one.request});
  };
  for (std::size_t i = 0; i < changers.size(); ++i) {
    changers[i].request.client = system::RandomBits() | 1;
    changers[i].request.session_base = base;
    changers[i].request.op = Op::kTxn;
    changers[i].key = KeyOf(options.one_key ? 0 : i);
    changers[i].began = system::MonotonicNow();
    send(i);
  }
  load::Histogram times;
  std::uint64_t attempts = 0;
  std::uint64_t errors = 0;
  const auto take = [&](std::size_t i, const api::ReplyBody& body) {
    Changer& one = changers.at(i);
    const auto& answer = std::get<api::Answer>(body);
    ++attempts;
    if (answer.code == Code::kOk) {
      const Micros now = system::MonotonicNow();
      times.Record(now - one.began);
      one.known = answer.revision;
      one.began = now;
    } else if (answer.code == Code::kConditionFailed) {
      const api::TxnResult result = api::DecodeResult(answer.value).value();
      const std::vector<api::Entry>& found = result.parts.at(0).entries;
      one.known = found.empty() ? 0 : found.front().revision;
    } else {
      ++errors;
    }
    send(i);
  };
  wire.Receive(system::MonotonicNow() + kSecond, take);  // it warms up
  times = {};
  attempts = errors = 0;
  wire.Receive(system::MonotonicNow() + static_cast<Micros>(options.seconds * 1e6), take);
  text::Json figures = Figures(times, options.seconds);
  figures["attempts"] = attempts;
  figures["errors"] = errors;
  return figures;
}

/// Visits all keys of the load, each time at one revision. Returns how many there are.
template <typename Visit>
std::uint64_t ReadAll(client::Client* client, bool count_only, const Visit& visit) {
  client::RangeRead keys;
  const Status status =
      client->Range({.from = "bench-", .to = api::EndOfPrefix("bench-"), .count_only = count_only},
                    0, visit, &keys);
  if (!status.ok()) {
    throw std::runtime_error(status.message());
  }
  return keys.count;
}

text::Json Count(const config::Cluster& cluster, const Options& /*options*/) {
  client::Client client(cluster, {}, client::RealEnvironment(cluster));
  (void)client.ReadRevision("bench-");  // It connects.
  const Micros began = system::MonotonicNow();
  const std::uint64_t keys = ReadAll(&client, true, [](const api::Entry&) {});
  return {{"operations", keys}, {"us", system::MonotonicNow() - began}};
}

text::Json Scan(const config::Cluster& cluster, const Options& options) {
  client::Client client(cluster, {}, client::RealEnvironment(cluster));
  std::uint64_t keys = 0;
  const Micros end = system::MonotonicNow() + static_cast<Micros>(options.seconds * 1e6);
  while (system::MonotonicNow() < end) {
    ReadAll(&client, false,
            [&](const api::Entry&) { keys += system::MonotonicNow() < end ? 1 : 0; });
  }
  return {{"operations", keys}, {"throughput", static_cast<double>(keys) / options.seconds}};
}

text::Json Replay(const config::Cluster& cluster, const Options& /*options*/) {
  client::Client client(cluster, {}, client::RealEnvironment(cluster));
  const Revision last = client.ReadRevision("").revision;
  std::uint64_t events = 0;
  const Micros began = system::MonotonicNow();
  for (api::RangeCall all; all.revision < last;) {
    const client::OperationResult next = client.NextChanges(&all);
    if (!next.ok()) {
      throw std::runtime_error(next.message);
    }
    events += next.range.entries.size();
  }
  const double seconds = static_cast<double>(system::MonotonicNow() - began) / 1e6;
  return {{"operations", events}, {"throughput", static_cast<double>(events) / seconds}};
}

/// Puts at a steady rate, by clients of which each waits for its answer.
class Writers {
 public:
  Writers(const config::Cluster& cluster, const Options& options, std::size_t first_number)
      : first_number_(first_number), keys_(options.keys), every_(1e6 / options.rate) {
    client::Client ordinary(cluster, {}, client::RealEnvironment(cluster));
    const Slot base = ordinary.ReadRevision("").slot;
    for (std::size_t i = 0; i < kWriters; ++i) {
      requests_[i].client = system::RandomBits() | 1;
      requests_[i].session_base = base;
      requests_[i].op = Op::kPut;
      idle_.push_back(i);
    }
    began_ = system::MonotonicNow();
  }
  /// Sends the puts that are due, over a connection of the leader.
  void Send(Wire* wire, Micros now) {
    while (!idle_.empty() &&
           static_cast<double>(now - began_) >= every_ * static_cast<double>(sent_)) {
      const std::size_t i = idle_.back();
      idle_.pop_back();
      requests_[i].first_open = ++requests_[i].sequence;
      requests_[i].key = KeyOf(sent_++ * kStride % keys_);
      load::SetRandomBytes(requests_[i].client + sent_, 100, &requests_[i].value);
      wire->SendToLeader(first_number_ + i, api::Write{requests_[i]});
    }
  }
  /// Returns the revision of the put.
  Revision Take(std::size_t number, const api::ReplyBody& body) {
    idle_.push_back(number - first_number_);
    const auto& answer = std::get<api::Answer>(body);
    if (answer.code != Code::kOk) {
      throw std::runtime_error(answer.message);
    }
    ++done_;
    return answer.revision;
  }
  [[nodiscard]] std::uint64_t done() const { return done_; }

 private:
  static constexpr std::size_t kWriters = 64;
  static constexpr std::uint64_t kStride = 7'919;  // a prime: all keys in an order without pattern

  const std::size_t first_number_;
  const std::uint64_t keys_;
  const double every_;  // microseconds
  std::array<Request, kWriters> requests_;
  std::vector<std::size_t> idle_;
  Micros began_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t done_ = 0;
};

/// The times are those from a put's answer to the event at a watcher; 0 if the event came first.
text::Json Watch(const config::Cluster& cluster, const Options& options) {
  constexpr std::size_t kSingle = 1'000;
  constexpr std::size_t kOfPrefix = 100;
  client::Client client(cluster, {}, client::RealEnvironment(cluster));
  const Revision first = client.ReadRevision("").revision;
  Wire wire(cluster, 0, options.node);
  std::vector<api::RangeCall> watches(options.alone ? 0 : kSingle + kOfPrefix);
  for (std::size_t i = 0; i < watches.size(); ++i) {
    const std::string key = KeyOf(i < kSingle ? i * (options.keys / kSingle) : 0);
    watches[i] = {.from = key,
                  .to = i < kSingle ? api::KeyAfter(key) : KeyOf(options.keys / 100),
                  .view = api::View::kChanges,
                  .revision = first,
                  .wait_ms = 600};
    wire.Send(i, watches[i]);
  }
  Writers writers(cluster, options, watches.size());
  std::vector<Micros> answered;  // when, by revision
  load::Histogram times;
  std::uint64_t errors = 0;
  std::vector<std::size_t> told;  // watches that must ask again
  const auto take = [&](std::size_t i, const api::ReplyBody& body) {
    const Micros now = system::MonotonicNow();
    if (i >= watches.size()) {
      const Revision revision = writers.Take(i, body);
      answered.resize(std::max<std::size_t>(answered.size(), revision - first + 1));
      answered[revision - first] = now;
      return;
    }
    if (const auto* part = std::get_if<api::RangePart>(&body)) {
      for (const api::Entry& change : part->entries) {
        const std::size_t place = change.revision - first;
        const Micros since = place < answered.size() ? answered[place] : 0;
        times.Record(since == 0 ? 0 : now - since);
      }
      watches[i].revision = part->revision;
      watches[i].place = part->place;
    } else {
      ++errors;
    }
    told.push_back(i);
  };
  const auto run = [&](double seconds) {
    const Micros end = system::MonotonicNow() + static_cast<Micros>(seconds * 1e6);
    for (Micros now = system::MonotonicNow(); now < end; now = system::MonotonicNow()) {
      writers.Send(&wire, now);
      wire.Receive(now + 300, take);
      // Not before, because a hundred events come together, and the last one must not wait for this.
      for (const std::size_t i : std::exchange(told, {})) {
        wire.Send(i, watches[i]);
      }
    }
  };
  run(1);  // it warms up
  times = {};
  const std::uint64_t before = writers.done();
  run(options.seconds);
  text::Json figures = Figures(times, options.seconds);
  figures["errors"] = errors;
  figures["puts"] = static_cast<double>(writers.done() - before) / options.seconds;
  return figures;
}

text::Json Leases(const config::Cluster& cluster, const Options& options) {
  client::Client client(cluster, {.timeout = 60 * kSecond}, client::RealEnvironment(cluster));
  std::vector<api::LeaseId> leases;
  std::vector<client::Operation> grants;
  for (std::size_t i = 0; i < options.clients; ++i) {
    leases.push_back(client.NewLeaseId());
    grants.push_back({Op::kLease, {}, api::EncodeGrant({leases.back(), kLeaseLife / kSecond})});
  }
  for (const client::OperationResult& result : client.Run(grants)) {
    if (!result.ok()) {
      throw std::runtime_error(result.message);
    }
  }
  std::cerr << "granted\n" << std::flush;  // from here on the nodes are measured
  Wire wire(cluster, 0);
  load::Histogram times;
  std::uint64_t lost = 0;
  std::vector<Micros> sent(leases.size());
  const Micros began = system::MonotonicNow();
  const Micros every = kLeaseLife / 3 / leases.size();
  const Micros end = began + static_cast<Micros>(options.seconds * 1e6);
  std::size_t next = 0;
  for (Micros now = began; now < end; now = system::MonotonicNow()) {
    for (; began + next * every <= now; ++next) {
      const std::size_t i = next % leases.size();
      sent[i] = now;
      wire.Send(i, api::LeaseCall{leases[i], true});
    }
    wire.Receive(now + 5'000, [&](std::size_t i, const api::ReplyBody& body) {
      const auto& answer = std::get<api::Answer>(body);
      lost += answer.code != Code::kOk || api::DecodeLeases(answer.value).empty() ? 1 : 0;
      times.Record(system::MonotonicNow() - sent.at(i));
    });
  }
  text::Json figures = Figures(times, options.seconds);
  figures["errors"] = lost;
  return figures;
}

}  // namespace

int main(int count, char** words) {
  CLI::App app("Loads of what cairn offers beyond puts and gets.", "cairn-model-bench");
  app.require_subcommand(1);
  Options options;
  const std::map<std::string, text::Json (*)(const config::Cluster&, const Options&)> verbs = {
      {"cas", Cas},       {"count", Count}, {"scan", Scan},
      {"replay", Replay}, {"watch", Watch}, {"leases", Leases}};
  for (const auto& [name, run] : verbs) {
    CLI::App* const verb = app.add_subcommand(name);
    verb->add_option("--config", options.config, "The cluster file")->required();
    verb->add_option("--node", options.node, "cas, watch: the leader");
    verb->add_option("--clients", options.clients, "cas: clients at once; leases: how many");
    verb->add_flag("--one-key", options.one_key, "cas: all change the same key");
    verb->add_option("--keys", options.keys, "watch: the key space of the puts");
    verb->add_option("--rate", options.rate, "watch: puts a second");
    verb->add_flag("--alone", options.alone, "watch: puts without watches");
    verb->add_option("--seconds", options.seconds, "How long it is measured");
  }
  CLI11_PARSE(app, count, words);
  const Result<config::Cluster> cluster = config::LoadCluster(options.config);
  if (!cluster.ok()) {
    std::cerr << cluster.status().message() << '\n';
    return 2;
  }
  try {
    const std::string name = app.get_subcommands().front()->get_name();
    std::cout << text::Dump(verbs.at(name)(cluster.value(), options)) << '\n';
  } catch (const std::exception& error) {
    std::cerr << "cairn-model-bench: " << error.what() << '\n';
    return 1;
  }
  return 0;
}
