#include "cli/admin/bench.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iostream>
#include <memory>
#include <utility>

#include "api/ops/delete_range.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/invocation.h"
#include "cli/load/report.h"
#include "cli/locks/end_signal.h"
#include "cli/render/summary.h"
#include "client/roll.h"
#include "net/wire/tcp.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kDefaultConnections = 10;
constexpr std::size_t kMostConnections = 1024;
constexpr double kLongestSeconds = 86'400;
constexpr int kMostRuns = 1000;
/// Enough to fill blocks of the largest size.
constexpr std::uint32_t kFillClients = 512;
constexpr char kBenchInterrupted[] =
    "\ncairn bench: interrupted; `cairn del bench-0 --prefix` deletes the keys that it wrote\n";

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

load::LoadOp OpOf(const std::string& op) {
  return op == "get" ? load::LoadOp::kGet : op == "mix" ? load::LoadOp::kMix : load::LoadOp::kPut;
}

Result<NodeId> ParseNode(const std::string& word, const config::Cluster& cluster) {
  NodeId id = 0;
  const char* end = word.data() + word.size();
  const auto [stop, error] = std::from_chars(word.data(), end, id);
  if (error == std::errc{} && stop == end && cluster.Find(id) != nullptr) {
    return id;
  }
  std::vector<NodeId> known;
  known.reserve(cluster.nodes.size());
  for (const config::NodeAddress& node : cluster.nodes) {
    known.push_back(node.id);
  }
  return Status::Usage("--node " + word + ": there is no such node; the cluster has " +
                       (known.size() == 1 ? "node " : "nodes ") + text::JoinWords(known) +
                       ". You can also write --node leader or --node all");
}

Result<NodeId> FindLeader(const Summary& summary) {
  if (summary.leader == 0) {
    return Status(summary.problem.code(), "--node leader: " + summary.problem.message());
  }
  return summary.leader;
}

class Bench {
 public:
  Bench(const BenchCommand& command, const GlobalOptions& global, const Streams& streams)
      : command_(command), json_(global.json), streams_(streams), global_(global) {}

  Status Prepare();
  /// Executes all runs. Returns an error if --fill fails or a run can't start.
  Status Run();
  /// Deletes the key space if a run has written to it, unless --keep is set.
  Status DeleteKeys();
  [[nodiscard]] Code worst() const { return worst_; }

 private:
  Status RunSeries(const load::LoadOptions& options);
  Result<load::BenchRun> RunOnce(const std::string& op, const load::LoadOptions& options,
                                 int number);
  Result<load::LoadOptions> MakeOptions(Micros timeout, const Summary& summary) const;
  Status Fill(load::LoadOptions options);
  void Print(const load::BenchRun& run);

  BenchCommand command_;
  bool json_;
  Streams streams_;
  GlobalOptions global_;
  config::Cluster file_;
  config::Cluster cluster_;  // cluster_file_, with the current members as its nodes
  load::LoadOptions options_;
  bool progress_ = false;
  bool has_written_ = false;
  Code worst_ = Code::kOk;
};

Status Bench::Prepare() {
  Result<config::Cluster> loaded = ClusterOf(global_);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  const Result<Micros> timeout = TimeoutOf(global_);
  CAIRN_RETURN_IF_ERROR(timeout.status());
  file_ = std::move(loaded).value();
  client::Client asker(file_, {.timeout = timeout.value()}, streams_.environment(file_));
  const Summary summary = Summarize(asker.StatusOfAll());
  cluster_ = client::WithMembers(asker);
  Result<load::LoadOptions> options = MakeOptions(timeout.value(), summary);
  CAIRN_RETURN_IF_ERROR(options.status());
  options_ = std::move(options).value();
  progress_ = streams_.err == &std::cerr && isatty(STDERR_FILENO) == 1;
  return Status::Ok();
}

Result<load::LoadOptions> Bench::MakeOptions(Micros timeout, const Summary& summary) const {
  load::LoadOptions options;
  options.op = OpOf(command_.op);
  options.rate = command_.rate;
  options.keys = command_.keys;
  options.value_size = command_.value_size;
  options.warmup = ToMicros(command_.warmup);
  options.duration = ToMicros(command_.seconds);
  options.timeout = timeout;
  net::RaiseFileLimit();  // Each connection takes four descriptors.
  for (const std::string& word : command_.nodes) {
    if (word == "all") {
      for (const config::NodeAddress& node : cluster_.nodes) {
        options.nodes.push_back(node.id);
      }
      continue;
    }
    const Result<NodeId> node = word == "leader" ? FindLeader(summary) : ParseNode(word, cluster_);
    CAIRN_RETURN_IF_ERROR(node.status());
    options.nodes.push_back(node.value());
  }
  return options;
}

Status Bench::Run() {
  if (command_.fill) {
    CAIRN_RETURN_IF_ERROR(Fill(options_));
  }
  if (!json_) {
    *streams_.out << load::BenchHeading() << std::flush;
  }
  for (const std::uint32_t clients : command_.clients) {
    load::LoadOptions options = options_;
    options.clients = clients;
    options.connections = command_.connections != 0
                              ? command_.connections
                              : std::min<std::size_t>(kDefaultConnections, clients);
    CAIRN_RETURN_IF_ERROR(RunSeries(options));
  }
  return Status::Ok();
}

Status Bench::DeleteKeys() {
  if (!has_written_ || command_.keep) {
    return Status::Ok();
  }
  std::string first;
  std::string last;
  load::LoadWork::SetKey(0, &first);
  load::LoadWork::SetKey(command_.keys - 1, &last);
  client::Client client(file_, {.timeout = options_.timeout}, streams_.environment(file_));
  ops::DeleteRange op(client.FreshSession(), {.keys = {first, api::KeyAfter(last)}},
                      client.PatientTerms());
  const client::OperationResult result = client.Drive(op, [] { return true; });
  return result.ok() ? Status::Ok()
                     : Status::Other(
                           "the benchmark's keys may remain, and `cairn del bench-0 --prefix` "
                           "deletes them: " +
                           result.message);
}

Status Bench::RunSeries(const load::LoadOptions& options) {
  std::vector<load::BenchRun> runs;
  for (int number = 1; number <= command_.runs; ++number) {
    Result<load::BenchRun> run = RunOnce(command_.op, options, number);
    CAIRN_RETURN_IF_ERROR(run.status());
    Print(run.value());
    runs.push_back(std::move(run).value());
  }
  if (runs.size() > 1 && !json_) {
    *streams_.out << load::BenchMedian(runs) << std::flush;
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
                << load::BenchRemarks(run.value());
  const Code worst = run->result.WorstError();
  return worst == Code::kOk ? Status::Ok() : Status(worst, "--fill could not write every key");
}

Result<load::BenchRun> Bench::RunOnce(const std::string& op, const load::LoadOptions& options,
                                      int number) {
  load::BenchRun run{op, options, number, {}, 0};
  load::Load load(cluster_, options, streams_.environment(file_));
  const auto say = [&](const load::LoadProgress& progress) {
    *streams_.err << "\r\x1b[K" << load::BenchProgress(run, progress) << std::flush;
  };
  const Micros cpu = CpuTime();
  const auto began = std::chrono::steady_clock::now();
  Result<load::LoadResult> result = load.Run(progress_ ? load::Load::OnProgress(say) : nullptr);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  run.cpu = static_cast<double>(CpuTime() - cpu) / 1e6 / std::max(took.count(), 1e-6);
  if (progress_) {
    *streams_.err << "\r\x1b[K" << std::flush;
  }
  CAIRN_RETURN_IF_ERROR(result.status());
  has_written_ = has_written_ || options.op != load::LoadOp::kGet;
  run.result = std::move(result).value();
  return run;
}

void Bench::Print(const load::BenchRun& run) {
  if (json_) {
    *streams_.out << text::Dump(load::BenchJson(run)) << "\n";
  } else {
    *streams_.out << load::BenchRow(run);
  }
  streams_.out->flush();
  *streams_.err << load::BenchRemarks(run);
  if (const Code code = run.result.WorstError(); code != Code::kOk) {
    worst_ = code;
  }
}

}  // namespace

int RunBench(const BenchCommand& command, const GlobalOptions& global, const Streams& streams) {
  Bench bench(command, global, streams);
  Status status = bench.Prepare();
  if (status.ok()) {
    SayAtEnd(kBenchInterrupted);
    status = bench.Run();
  }
  const Status deleted = bench.DeleteKeys();
  if (!deleted.ok()) {
    *streams.err << "cairn bench: " << deleted.message() << "\n";
  }
  if (!status.ok()) {
    return Refuse(streams, global.json, "bench", status);
  }
  const int code = Written(streams, bench.worst());
  return code == 0 && !deleted.ok() ? kExitApplied : code;
}

void AddBench(CLI::App* app, GlobalOptions* global, int* exit_code, const Streams& streams) {
  auto command = std::make_shared<BenchCommand>();
  CLI::App* verb = app->add_subcommand(
      "bench", "Measure a running cluster; it writes and then deletes keys that begin with bench-");
  AddGlobalOptions(verb, global);
  verb->add_option("--op", command->op,
                   "the operation; gets are linearizable, and mix is half of each (default: put)")
      ->check(CLI::IsMember({"put", "get", "mix"}))
      ->type_name("OP");
  verb->add_option("--clients", command->clients,
                   "concurrent clients; several numbers are measured in turn (default: 16)")
      ->delimiter(',')
      ->check(CLI::Range(1U, load::kMaxLoadClients))
      ->type_name("N[,N...]");
  verb->add_option("--connections", command->connections,
                   "connections that the clients share (default: 10, at most one each)")
      ->check(CLI::Range(std::size_t{1}, kMostConnections))
      ->type_name("N");
  verb->add_option("--node", command->nodes,
                   "send to these nodes, to `all`, or to the `leader` (default: leader)")
      ->delimiter(',')
      ->type_name("N[,N...]");
  verb->add_option("--rate", command->rate,
                   "operations per second, timed from when each is due (default: each client "
                   "sends the next when it has its answer)")
      ->check(CLI::Range(0.001, 1e7))
      ->type_name("R");
  verb->add_option("--keys", command->keys, "size of the key space (default: 100000)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{9'999'999'999}))
      ->type_name("K");
  verb->add_option("--value-size", command->value_size, "bytes of a value (default: 100)")
      ->check(CLI::Range(std::size_t{0}, kMaxValueBytes))
      ->type_name("B");
  verb->add_option("--warmup", command->warmup, "how long to run before measuring (default: 2s)")
      ->check(CLI::Range(0.0, kLongestSeconds))
      ->type_name("TIME");
  verb->add_option("--seconds", command->seconds, "how long a run is measured (default: 10s)")
      ->check(CLI::Range(0.001, kLongestSeconds))
      ->type_name("TIME");
  verb->add_option("--runs", command->runs, "runs for each number of clients (default: 1)")
      ->check(CLI::Range(1, kMostRuns))
      ->type_name("N");
  verb->add_flag("--fill", command->fill, "put every key of the key space first");
  verb->add_flag("--keep", command->keep, "do not delete the keys at the end");
  verb->callback([=] { *exit_code = RunBench(*command, *global, streams); });
}

}  // namespace cairn::cli
