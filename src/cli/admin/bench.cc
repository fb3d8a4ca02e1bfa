#include "cli/admin/bench.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "api/ops/delete_range.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/admin/write_record.h"
#include "cli/common/invocation.h"
#include "cli/load/report.h"
#include "client/library/library.h"
#include "client/membership_view.h"
#include "health/summary.h"
#include "net/wire/tcp.h"
#include "process/interrupt.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kDefaultConnections = 10;
constexpr std::size_t kMaxBenchConnections = 1024;
constexpr double kMaxBenchSeconds = 86'400;
constexpr std::uint64_t kMaxBenchKeys = 9'999'999'999;
constexpr int kMaxBenchRuns = 1000;
/// Enough to fill blocks of the largest size.
constexpr std::uint32_t kFillClients = 512;

Micros ToMicros(double seconds) { return static_cast<Micros>(seconds * 1e6); }

/// Returns the CPU time of all threads of this process.
Micros CpuTime() {
  rusage usage{};
  if (getrusage(RUSAGE_SELF, &usage) != 0) {
    return 0;
  }
  const auto micros = [](const timeval& time) {
    return static_cast<Micros>(time.tv_sec) * 1'000'000 + static_cast<Micros>(time.tv_usec);
  };
  return micros(usage.ru_utime) + micros(usage.ru_stime);
}

load::LoadOp ParseLoadOp(const std::string& op) {
  return op == "get" ? load::LoadOp::kGet : op == "mix" ? load::LoadOp::kMix : load::LoadOp::kPut;
}

Result<NodeId> ParseNode(const std::string& node_arg, const config::Cluster& cluster) {
  NodeId id = 0;
  const char* end = node_arg.data() + node_arg.size();
  const auto [stop, error] = std::from_chars(node_arg.data(), end, id);
  if (error == std::errc{} && stop == end && cluster.Find(id) != nullptr) {
    return id;
  }
  std::vector<NodeId> known;
  known.reserve(cluster.nodes.size());
  for (const config::NodeAddress& node : cluster.nodes) {
    known.push_back(node.id);
  }
  return Status::Usage("--node " + node_arg + ": there is no such node; the cluster has " +
                       (known.size() == 1 ? "node " : "nodes ") + text::JoinWords(known) +
                       ". You can also write --node leader or --node all");
}

Result<NodeId> FindLeader(const health::Summary& summary) {
  if (summary.leader == 0) {
    return Status(summary.problem.code(), "--node leader: " + summary.problem.message());
  }
  return summary.leader;
}

std::string RandomKeyPrefix(const client::Client& client) {
  return fmt::format("x{:012x}-", client.environment().random() >> 16);
}

class Bench {
 public:
  Bench(const BenchArgs& args, const GlobalOptions& global, const Streams& streams)
      : args_(args), json_(global.json), streams_(streams), global_(global) {}

  Status Prepare();
  /// Executes all runs. Returns an error if --fill fails or a run can't start.
  Status Run();
  /// Writes new keys through any faults, until the time ends or a signal arrives, and records them.
  Status Record();
  /// Deletes the key space if a run has written to it, unless --keep is set.
  Status DeleteKeys();
  [[nodiscard]] Code last_error() const { return last_error_; }

 private:
  Status ChooseKeys(client::Client* client);
  Status RunSeries(const load::LoadOptions& options);
  Result<load::BenchRun> RunOnce(const std::string& op, const load::LoadOptions& options,
                                 int number);
  Result<load::LoadOptions> MakeOptions(const health::Summary& summary) const;
  [[nodiscard]] load::LoadOptions WithClients(std::uint32_t clients) const;
  /// Opens a client of the library for each connection whose node has answered.
  Result<load::LoadTarget> Connect(load::LoadOptions* options) const;
  Status Fill(load::LoadOptions options);
  void Print(const load::BenchRun& run);

  BenchArgs args_;
  bool json_;
  Streams streams_;
  GlobalOptions global_;
  config::Cluster cluster_file_;
  config::Cluster cluster_;  // cluster_file_, with the current members as its nodes
  Micros timeout_ = 0;
  std::vector<client::NodeReport> reports_;  // From before the first run.
  load::LoadOptions options_;
  std::optional<RecordWriter> record_;
  bool has_written_ = false;
  Code last_error_ = Code::kOk;
};

Status Bench::Prepare() {
  if (!args_.record.empty()) {
    if (args_.clients.size() > 1) {
      return Status::Usage("--record makes one run, so give --clients one number");
    }
    if (args_.record == "-") {
      return Status::Usage("--record needs the name of a file");
    }
    process::CatchInterrupts();
  }
  Result<config::Cluster> loaded = LoadClientCluster(global_);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  const Result<Micros> timeout = ResolveTimeout(global_);
  CAIRN_RETURN_IF_ERROR(timeout.status());
  cluster_file_ = std::move(loaded).value();
  timeout_ = timeout.value();
  client::Client client(cluster_file_, {.timeout = timeout.value()},
                        streams_.environment(cluster_file_));
  if (!args_.record.empty()) {
    options_.prefixes.write += RandomKeyPrefix(client);
    Result<RecordWriter> record = RecordWriter::Create(args_.record, options_.prefixes.write);
    CAIRN_RETURN_IF_ERROR(record.status());
    record_ = std::move(record).value();
  }
  reports_ = client.StatusOfAll();
  const health::Summary summary = health::Summarize(reports_);
  cluster_ = client::ClusterWithCurrentMembers(client);
  Result<load::LoadOptions> options = MakeOptions(summary);
  CAIRN_RETURN_IF_ERROR(options.status());
  options_ = std::move(options).value();
  return !record_ && (args_.fill || options_.op != load::LoadOp::kGet) ? ChooseKeys(&client)
                                                                       : Status::Ok();
}

/// Makes sure that the benchmark overwrites and deletes no key that a benchmark has not written.
Status Bench::ChooseKeys(client::Client* client) {
  load::KeyPrefixes& prefixes = options_.prefixes;
  std::string first;
  std::string last;
  const load::Workload kept(options_.op, args_.keys, 0, 0);
  kept.SetKey({true, 0}, &first);
  kept.SetKey({true, args_.keys - 1}, &last);
  if (!args_.keep) {
    // No other client has keys under a random prefix, so one request can delete them all.
    prefixes.write += RandomKeyPrefix(*client);
    prefixes.read = prefixes.write;
    static std::string message;  // The handler may read it until the process ends.
    message = "\ncairn bench: interrupted; `cairn del " + prefixes.write +
              " --prefix` deletes the keys that it wrote\n";
    process::PrintOnInterrupt(message.c_str());
    if (args_.fill || options_.op == load::LoadOp::kPut) {
      return Status::Ok();
    }
  }
  std::string foreign;
  const auto visit = [&](const api::Entry& entry) {
    const std::string& key = entry.key;
    if (key.size() != first.size() ||
        key.find_first_not_of("0123456789", sizeof load::kKeptKeyPrefix - 1) != std::string::npos) {
      return;
    }
    if (load::Workload::ValueMatchesKey(key, entry.value)) {
      prefixes.read = load::kKeptKeyPrefix;  // The gets read what an earlier benchmark has kept.
    } else if (args_.keep) {
      foreign = key;
    }
  };
  CAIRN_RETURN_IF_ERROR(client->Range(
      {.from = first, .to = api::KeyAfter(last), .limit = args_.keep ? 0U : 1U}, 0, visit));
  return foreign.empty()
             ? Status::Ok()
             : Status::Usage(
                   "--keep would overwrite the key " + foreign +
                   ", which no benchmark has written; delete that key, or leave out --keep");
}

Result<load::LoadOptions> Bench::MakeOptions(const health::Summary& summary) const {
  load::LoadOptions options = options_;
  options.op = ParseLoadOp(args_.op);
  options.rate = args_.rate;
  options.keys = args_.keys;
  options.value_size = args_.value_size;
  options.warmup = ToMicros(args_.warmup);
  options.duration = ToMicros(args_.seconds);
  net::RaiseFileLimit();  // Each connection takes about ten descriptors.
  for (const std::string& node_arg : args_.nodes) {
    if (node_arg == "all" || (record_ && node_arg == "leader" && summary.leader == 0)) {
      for (const config::NodeAddress& node : cluster_.nodes) {
        options.nodes.push_back(node.id);
      }
      continue;
    }
    const Result<NodeId> node =
        node_arg == "leader" ? FindLeader(summary) : ParseNode(node_arg, cluster_);
    CAIRN_RETURN_IF_ERROR(node.status());
    options.nodes.push_back(node.value());
  }
  return options;
}

Status Bench::Run() {
  if (args_.fill) {
    CAIRN_RETURN_IF_ERROR(Fill(options_));
  }
  if (!json_) {
    *streams_.out << load::FormatBenchHeading() << std::flush;
  }
  for (const std::uint32_t clients : args_.clients) {
    CAIRN_RETURN_IF_ERROR(RunSeries(WithClients(clients)));
  }
  return Status::Ok();
}

load::LoadOptions Bench::WithClients(std::uint32_t clients) const {
  load::LoadOptions options = options_;
  options.clients = clients;
  options.connections = args_.connections != 0
                            ? args_.connections
                            : std::min<std::size_t>(kDefaultConnections, clients);
  return options;
}

Status Bench::Record() {
  load::LoadOptions options = WithClients(args_.clients.front());
  options.op = load::LoadOp::kRecord;
  options.keys = kMaxBenchKeys;
  options.warmup = 0;
  options.on_write = std::bind_front(&RecordWriter::Add, &*record_);
  bool is_stopped = false;
  options.should_stop = [&] {
    return is_stopped = is_stopped || process::TakeInterrupt() != 0 || record_->has_failed();
  };
  const Result<load::BenchRun> run = RunOnce("put", options, 1);
  CAIRN_RETURN_IF_ERROR(record_->Finish());
  CAIRN_RETURN_IF_ERROR(run.status());
  *streams_.out << (json_ ? "" : load::FormatBenchHeading());
  Print(run.value());
  const Code error = std::exchange(last_error_, Code::kOk);
  if (record_->acknowledged() == 0) {
    return {error == Code::kOk ? Code::kUnavailable : error,
            "no write was acknowledged; let the load run longer, or check `cairn status`"};
  }
  *streams_.err << fmt::format(
      "recorded {}, and {} with an unknown outcome; `cairn verify {}` checks them, and `cairn del "
      "{} --prefix` deletes them\n",
      text::Plural(record_->acknowledged(), "acknowledged write"),
      text::CountText(record_->unknown()), args_.record, options.prefixes.write);
  return Status::Ok();
}

Status Bench::DeleteKeys() {
  if (!has_written_ || args_.keep || record_) {
    return Status::Ok();
  }
  const std::string& prefix = options_.prefixes.write;
  client::Client client(cluster_file_, {.timeout = timeout_}, streams_.environment(cluster_file_));
  ops::DeleteRange op(client.FreshSession(), {.keys = {prefix, api::EndOfPrefix(prefix)}},
                      client.PatientTerms());
  const client::OperationResult result = client.Drive(op, [] { return true; });
  return result.ok() ? Status::Ok()
                     : Status::Other("the benchmark's keys may remain, and `cairn del " + prefix +
                                     " --prefix` deletes them: " + result.message);
}

Status Bench::RunSeries(const load::LoadOptions& options) {
  std::vector<load::BenchRun> runs;
  for (int number = 1; number <= args_.runs; ++number) {
    Result<load::BenchRun> run = RunOnce(args_.op, options, number);
    CAIRN_RETURN_IF_ERROR(run.status());
    Print(run.value());
    runs.push_back(std::move(run).value());
  }
  if (runs.size() > 1 && !json_) {
    *streams_.out << load::FormatBenchMedian(runs) << std::flush;
  }
  return Status::Ok();
}

Status Bench::Fill(load::LoadOptions options) {
  options.op = load::LoadOp::kFill;
  options.clients = kFillClients;
  options.connections = kDefaultConnections;
  options.rate = 0;
  options.warmup = 0;
  const Result<load::BenchRun> run = RunOnce("fill", options, 1);
  CAIRN_RETURN_IF_ERROR(run.status());
  *streams_.err << "put " << text::Plural(run->result.operations, "key") << ", "
                << static_cast<std::uint64_t>(run->result.Throughput()) << " per second\n"
                << load::FormatBenchRemarks(run.value());
  const Code error = run->result.MostFrequentError();
  return error == Code::kOk ? Status::Ok() : Status(error, "--fill could not write every key");
}

Result<load::LoadTarget> Bench::Connect(load::LoadOptions* options) const {
  const auto clients = std::make_shared<std::vector<std::unique_ptr<Client>>>();
  std::vector<client::Loop*> loops;
  Status refusal = Status::Unavailable(text::NodesText(options->nodes) +
                                       " did not answer; `cairn status` shows the nodes");
  for (std::size_t i = 0; i < options->connections; ++i) {
    const NodeId node = options->nodes[i % options->nodes.size()];
    const auto report = std::ranges::find(reports_, node, &client::NodeReport::node);
    if (report != reports_.end() && report->refused != Code::kOk) {
      refusal = {report->refused, report->reason};
    } else if (record_ || client::FindReport(reports_, node) != nullptr) {
      client::Client inner(cluster_, {.timeout = timeout_, .preferred = node},
                           streams_.environment(cluster_file_));
      loops.push_back(&inner.loop());
      Result<std::unique_ptr<Client>> opened = Client::Impl::Open(std::move(inner));
      CAIRN_RETURN_IF_ERROR(opened.status());
      clients->push_back(std::move(opened).value());
    }
  }
  options->connections = clients->size();
  if (clients->empty()) {
    return refusal;
  }
  return load::LoadTarget{
      .run =
          [clients](std::size_t connection, Client::Operation operation,
                    std::function<void(Client::Reply)> done) {
            (*clients)[connection]->RunAsync(std::move(operation), std::move(done));
          },
      .close =
          [clients] {
            // Each client may take a second to end its operations, so they do that side by side.
            std::vector<std::jthread> closers;
            for (std::unique_ptr<Client>& client : *clients) {
              closers.emplace_back([&client] { client.reset(); });
            }
          },
      .retries =
          [loops] {
            std::uint64_t sum = 0;
            for (client::Loop* loop : loops) {
              sum += loop->Invoke([loop] { return loop->retransmissions; });
            }
            return sum;
          },
      .now = system::MonotonicNow,
      .sleep = [](Micros pause) { std::this_thread::sleep_for(std::chrono::microseconds(pause)); }};
}

Result<load::BenchRun> Bench::RunOnce(const std::string& op, const load::LoadOptions& options,
                                      int number) {
  load::BenchRun run{op, options, number, {}, 0};
  load::LoadOptions connected = options;
  const Result<load::LoadTarget> target = Connect(&connected);
  CAIRN_RETURN_IF_ERROR(target.status());
  system::ProgressLine line(streams_.err == &std::cerr ? system::ProgressLine::Terminal() : nullptr,
                            0);
  const auto show_progress = [&](const load::LoadProgress& progress) {
    line.Show(0, 0, [&] { return load::FormatBenchProgress(run, progress); });
  };
  const Micros cpu = CpuTime();
  const auto start_time = std::chrono::steady_clock::now();
  run.result =
      load::LoadGenerator(connected, target.value(), system::RandomBits()).Run(show_progress);
  run.result.connections = connected.connections;
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - start_time;
  run.cpu = static_cast<double>(CpuTime() - cpu) / 1e6 / std::max(elapsed.count(), 1e-6);
  has_written_ = has_written_ || options.op != load::LoadOp::kGet;
  return run;
}

void Bench::Print(const load::BenchRun& run) {
  if (json_) {
    *streams_.out << text::Dump(load::BenchJson(run)) << "\n";
  } else {
    *streams_.out << load::FormatBenchRow(run);
  }
  streams_.out->flush();
  *streams_.err << load::FormatBenchRemarks(run);
  if (const Code code = run.result.MostFrequentError(); code != Code::kOk) {
    last_error_ = code;
  }
}

}  // namespace

int RunBench(const BenchArgs& args, const GlobalOptions& global, const Streams& streams) {
  Bench bench(args, global, streams);
  Status status = bench.Prepare();
  if (status.ok()) {
    status = args.record.empty() ? bench.Run() : bench.Record();
  }
  const Status deleted = bench.DeleteKeys();
  const int code = FinishJob(streams, "bench", deleted.message());
  if (!status.ok()) {
    return ReportError(streams, global.json, "bench", status);
  }
  return bench.last_error() == Code::kOk ? code : ExitCode(bench.last_error());
}

void AddBench(CLI::App* parent, GlobalOptions* global, int* exit_code, const Streams& streams) {
  auto args = std::make_shared<BenchArgs>();
  CLI::App* app = parent->add_subcommand(
      "bench", "Measure a running cluster; it writes and then deletes keys that begin with bench-");
  AddGlobalOptions(app, global);
  app->add_option("--op", args->op,
                  "the operation; gets are linearizable, and mix is half of each (default: put)")
      ->check(CLI::IsMember({"put", "get", "mix"}))
      ->type_name("OP");
  app->add_option("--clients", args->clients,
                  "concurrent clients; several numbers are measured in turn (default: 16)")
      ->delimiter(',')
      ->check(CLI::Range(1U, load::kMaxLoadClients))
      ->type_name("N[,N...]");
  app->add_option("--connections", args->connections,
                  "connections that the clients share (default: 10, at most one each)")
      ->check(CLI::Range(std::size_t{1}, kMaxBenchConnections))
      ->type_name("N");
  app->add_option("--node", args->nodes,
                  "send to these nodes, to `all`, or to the `leader` (default: leader)")
      ->delimiter(',')
      ->type_name("NODES");
  app->add_option("--rate", args->rate,
                  "operations per second, timed from when each is due (default: each client "
                  "sends the next when it has its answer)")
      ->check(CLI::Range(0.001, 1e7))
      ->type_name("N");
  app->add_option("--keys", args->keys, "size of the key space (default: 100000)")
      ->check(CLI::Range(std::uint64_t{1}, kMaxBenchKeys))
      ->type_name("N");
  app->add_option("--value-size", args->value_size, "bytes of a value (default: 100)")
      ->check(CLI::Range(std::size_t{0}, kMaxValueBytes))
      ->type_name("N");
  app->add_option("--warmup", args->warmup, "how long to run before measuring (default: 2s)")
      ->check(CLI::Range(0.0, kMaxBenchSeconds))
      ->type_name("TIME");
  app->add_option("--seconds", args->seconds, "how long a run is measured (default: 10s)")
      ->check(CLI::Range(0.001, kMaxBenchSeconds))
      ->type_name("TIME");
  app->add_option("--runs", args->runs, "runs for each number of clients (default: 1)")
      ->check(CLI::Range(1, kMaxBenchRuns))
      ->type_name("N");
  app->add_flag("--fill", args->fill, "put every key of the key space first");
  app->add_flag("--keep", args->keep,
                "keep the keys for later runs to read, as bench-0000000000 and so on");
  app->add_option("--record", args->record,
                  "put new keys through any faults, until --seconds or a signal ends the run, and "
                  "note the outcomes for `cairn verify FILE`; the keys stay")
      ->type_name("FILE")
      ->excludes("--op", "--keys", "--warmup", "--runs", "--fill", "--keep");
  app->callback([=] { *exit_code = RunBench(*args, *global, streams); });
}

}  // namespace cairn::cli
