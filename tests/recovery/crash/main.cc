// cairn-crash: the clients and the checker of the crash loop (scripts/crash_loop.sh drives both).
//
//   cairn-crash load --config FILE --history FILE --watched FILE [--clients N] [--seed S]
//     Runs clients, watchers and holders of leases that record what they see. Reads commands from standard input, one per line, and
//     answers each with one JSON object on one line of standard output:
//       count       counts since the start, the longest gap since the last `round`, and the revision
//                   that all watchers have reached
//       round       the same, and starts a new gap
//       values N    values of about N bytes from now on (0: small ones)
//       finish      the clients finish their requests, each key is read once more, the leases end, and
//                   the watchers see the last change
//     The end of the input ends the program.
//   cairn-crash check --history FILE --watched FILE --chain FILE
//     Checks what was recorded against a chain as `cairn chain --json` prints it. If a rule is broken,
//     prints sentences on standard error and exits with code 1.
//   cairn-crash falsify --data DIR --key KEY
//     Flips the last bit of the key's small value in the state of a stopped node. All checksums hold.

#include <CLI/CLI.hpp>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string>

#include "core/kv/store.h"
#include "recovery/crash/check.h"
#include "recovery/crash/watchers.h"
#include "recovery/crash/workload.h"
#include "storage/state/state.h"

namespace {

using cairn::Result;
using cairn::crash::ChainBlock;
using cairn::crash::Record;
using Json = nlohmann::ordered_json;

struct Arguments {
  std::string config;
  std::string history;
  std::string watched;
  std::string chain;
  std::string data;
  std::string key;
  cairn::crash::WorkloadOptions workload;
};

int Complain(const std::string& words) {
  std::cerr << "cairn-crash: " << words << '\n';
  return 1;
}

void Print(const cairn::crash::Counts& counts, cairn::Revision watched, bool ok) {
  Json json;
  json["ok"] = ok;
  json["acknowledged"] = counts.acknowledged;
  json["refused"] = counts.refused;
  json["unknown"] = counts.unknown;
  json["keys"] = counts.keys;
  json["longest_gap_us"] = counts.longest_gap;
  json["watched"] = watched;
  std::cout << json.dump() << std::endl;
}

int RunLoad(const Arguments& arguments) {
  const Result<cairn::config::Cluster> cluster = cairn::config::LoadCluster(arguments.config);
  if (!cluster.ok()) {
    return Complain(cluster.status().message());
  }
  std::ofstream history(arguments.history, std::ios::app);
  cairn::crash::Workload workload(cluster.value(), arguments.workload, &history);
  workload.Start();
  std::ofstream watched(arguments.watched, std::ios::app);
  cairn::crash::Watchers watchers(cluster.value(), arguments.workload.seed, &watched);
  bool ok = true;
  std::string line;
  while (std::getline(std::cin, line)) {
    if (line == "finish") {
      workload.Stop();
      // By now the first file may name no member any more.
      const Result<cairn::config::Cluster> now = cairn::config::LoadCluster(arguments.config);
      ok = now.ok() && workload.ReadAll(now.value()) && watchers.Finish(now.value());
      history.flush();
      watched.flush();
    } else if (line.rfind("values ", 0) == 0) {
      workload.SetValueSize(std::stoul(line.substr(7)));
    } else if (line != "count" && line != "round") {
      Complain("there is no command \"" + line +
               "\"; the commands are count, round, values N and " + "finish");
      ok = false;
    }
    Print(workload.Count(), watchers.Watched(), ok && history.good() && watched.good());
    if (line == "round") {
      workload.ForgetGap();
    }
  }
  workload.Stop();
  history.flush();
  return history.good() ? 0 : Complain("could not write " + arguments.history);
}

int RunCheck(const Arguments& arguments) {
  std::ifstream history_file(arguments.history);
  std::ifstream watched_file(arguments.watched);
  std::ifstream chain_file(arguments.chain);
  if (!history_file || !watched_file || !chain_file) {
    return Complain("could not open " + (!history_file   ? arguments.history
                                         : !watched_file ? arguments.watched
                                                         : arguments.chain));
  }
  const Result<std::vector<Record>> history = cairn::crash::ReadHistory(history_file);
  if (!history.ok()) {
    return Complain(arguments.history + ": " + history.status().message());
  }
  const Result<std::vector<ChainBlock>> chain = cairn::crash::ReadChain(chain_file);
  if (!chain.ok()) {
    return Complain(arguments.chain + ": " + chain.status().message());
  }
  const Result<std::vector<cairn::crash::Seen>> seen = cairn::crash::ReadSeen(watched_file);
  if (!seen.ok()) {
    return Complain(arguments.watched + ": " + seen.status().message());
  }
  cairn::crash::Verdict verdict = cairn::crash::Judge(history.value(), chain.value());
  cairn::crash::JudgeSeen(seen.value(), cairn::crash::Watchers::kWatchers, chain.value(), &verdict);
  Json json;
  json["ok"] = verdict.breach_count == 0;
  json["keys"] = verdict.keys;
  json["operations"] = verdict.operations;
  json["acknowledged_writes"] = verdict.acknowledged_writes;
  json["reads"] = verdict.reads;
  json["refused"] = verdict.refused;
  json["unknown_applied"] = verdict.unknown_applied;
  json["unknown_absent"] = verdict.unknown_absent;
  json["asked_again"] = verdict.asked_again;
  json["readmissions"] = verdict.readmissions;
  json["watched"] = verdict.watched;
  json["leases"] = verdict.leases;
  json["breaches"] = verdict.breach_count;
  std::cout << json.dump() << '\n';
  for (const std::string& breach : verdict.breaches) {
    std::cerr << breach << '\n';
  }
  return verdict.breach_count == 0 ? 0 : 1;
}

int RunFalsify(const Arguments& arguments) {
  const auto opened = cairn::storage::State::Open(arguments.data, {});
  if (!opened.ok()) {
    return Complain(opened.status().message());
  }
  cairn::storage::State& state = *opened.value();
  const std::string row = cairn::kv::kEntryPrefix + arguments.key;
  std::optional<std::string> record = state.Get(row);
  if (!record) {
    return Complain("the state has no key " + arguments.key);
  }
  record->back() ^= 1;
  state.Put(row, *record);
  state.EndBlock();
  const cairn::Status flushed = state.Flush();
  return flushed.ok() ? 0 : Complain(flushed.message());
}

}  // namespace

int main(int count, char** words) {
  CLI::App app("The clients and the judge of the crash loop.", "cairn-crash");
  app.require_subcommand(1);
  Arguments arguments;
  CLI::App* const load = app.add_subcommand("load", "Clients that write down what they see");
  load->add_option("--config", arguments.config, "The cluster file")->required();
  load->add_option("--history", arguments.history, "Records are added to this file")->required();
  load->add_option("--watched", arguments.watched, "What watchers and holders see is added here")
      ->required();
  load->add_option("--clients", arguments.workload.clients, "How many")->check(CLI::Range(1, 256));
  load->add_option("--seed", arguments.workload.seed, "Of what they ask for");
  CLI::App* const check = app.add_subcommand("check", "Judges a history against a chain");
  check->add_option("--history", arguments.history, "What the clients saw")->required();
  check->add_option("--watched", arguments.watched, "What watchers and holders saw")->required();
  check->add_option("--chain", arguments.chain, "From cairn chain --json")->required();
  CLI::App* const falsify = app.add_subcommand("falsify", "Changes a value in a node's state");
  falsify->add_option("--data", arguments.data, "The directory of a stopped node")->required();
  falsify->add_option("--key", arguments.key, "A key with a small value")->required();
  CLI11_PARSE(app, count, words);
  if (falsify->parsed()) {
    return RunFalsify(arguments);
  }
  return load->parsed() ? RunLoad(arguments) : RunCheck(arguments);
}
