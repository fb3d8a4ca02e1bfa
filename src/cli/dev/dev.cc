#include "cli/dev/dev.h"

#include <unistd.h>

#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "chain/sha256.h"
#include "cli/dev/dev_nodes.h"
#include "cli/shell/shell.h"
#include "cli/verb.h"
#include "door/http/guard.h"
#include "door/http/page.h"
#include "net/http/server.h"
#include "node/http.h"
#include "render/colours.h"
#include "server/terminal_keeper.h"
#include "terminal/line_editor.h"

namespace cairn::cli {
namespace {

constexpr int kBaseClientPort = 5000;
constexpr int kBasePeerPort = 5100;
constexpr int kBaseHttpPort = 8000;

/// The cluster file of the folder, which is made if there is none. Its cluster is that of
/// data/cluster.toml if it has five nodes, so that `cairn put` finds it without a flag.
Result<config::Cluster> FindOrMakeCluster(const DevCommand& command) {
  const std::string path = command.directory + "/cluster.toml";
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    std::filesystem::create_directories(command.directory, error);
    std::ofstream file(path);
    file << "# Written by `cairn dev`.\n[cluster]\nname = \"cairn\"\nallow_faults = true\n";
    for (NodeId node = 1; node <= command.nodes; ++node) {
      file << "\n[[node]]\nid = " << node
           << "\nhost = \"127.0.0.1\"\nclient_port = " << kBaseClientPort + node
           << "\npeer_port = " << kBasePeerPort + node << "\nhttp_port = " << kBaseHttpPort + node
           << "\n";
    }
    if (!file.flush()) {
      return Status::Other("can't write " + path + ": name another folder");
    }
  }
  return config::LoadCluster(path);
}

/// The lines of the nodes and the prompt on one terminal.
class Screen {
 public:
  explicit Screen(const std::vector<std::string>& commands)
      : editor_("cairn> ", commands), coloured_(::isatty(STDOUT_FILENO) == 1) {}

  void Print(const std::string& text) {
    editor_.Beside([&] { std::cout << text << std::flush; });
  }
  void PrintLine(NodeId node, const std::string& line) {
    // The log names its node; what its console prints does not.
    const std::string name = "node " + std::to_string(node);
    const std::string words = line.find(name) == std::string::npos ? name + " " + line : line;
    Print(coloured_ ? std::string(ColourOf(node)) + words + std::string(kNoColour) + "\n"
                    : words + "\n");
  }
  terminal::LineEditor& editor() { return editor_; }

 private:
  terminal::LineEditor editor_;
  bool coloured_;
};

/// "start 3": the number; nothing if the line is another command.
std::optional<NodeId> NodeAfter(const std::string& word, const std::string& line) {
  NodeId node = 0;
  if (!line.starts_with(word)) {
    return std::nullopt;
  }
  const auto [at, error] =
      std::from_chars(line.data() + word.size(), line.data() + line.size(), node);
  return error == std::errc() && (at == line.data() + line.size() || *at == ' ')
             ? std::optional(node)
             : std::nullopt;
}

/// What the prompt understands beside the commands of the client's console. False: nothing of it.
bool ExecuteHere(const std::string& line, DevNodes* nodes, Screen* screen) {
  const auto say = [screen](const Status& status) {
    if (!status.ok()) {
      screen->Print(status.message() + "\n");
    }
  };
  if (const auto node = NodeAfter("start ", line)) {
    say(nodes->Start(*node));
  } else if (const auto damaged = NodeAfter("damage ", line)) {
    const Result<std::string> done = nodes->Damage(*damaged);
    screen->Print((done.ok() ? done.value() : done.status().message()) + "\n");
  } else if (const auto typed = NodeAfter("", line); typed && line.find(' ') != std::string::npos) {
    say(nodes->Type(*typed, line.substr(line.find(' ') + 1)));
  } else {
    return false;
  }
  return true;
}

constexpr char kHelp[] =
    "start N\n    starts node N again\n"
    "damage N\n    kills node N, flips a bit in its ledger, and starts it again\n"
    "N COMMAND\n    types a command at the console of node N, such as 3 printQueue; 3 help lists "
    "them\n";

net::http::Reply ServePage(const net::http::Request& request, const door::HttpFacts& facts,
                           DevNodes* nodes) {
  if (request.method == "POST") {
    const std::string words = request.path.substr(1) + " " + request.Parameter("node").value_or("");
    Result<std::string> done = Status::NotFound("there is no command " + words);
    if (const auto node = NodeAfter("start ", words)) {
      const Status started = nodes->Start(*node);
      done = started.ok() ? Result<std::string>("") : started;
    } else if (const auto damaged = NodeAfter("damage ", words)) {
      done = nodes->Damage(*damaged);
    }
    return done.ok()
               ? net::http::Reply{.body = text::Dump({{"message", done.value()}})}
               : door::JsonError(400, CodeName(done.status().code()), done.status().message());
  }
  if (request.path == "/cluster") {
    return {.body = text::Dump(door::ClusterJson(facts))};
  }
  const door::PageFile* file = door::FindPageFile(request.path);
  return file == nullptr ? door::JsonError(404, "not_found", "nothing is served here")
                         : door::PageReply(*file, door::OriginsOf(facts.sites));
}

/// If the cluster has keys, only an admin may start and damage nodes.
door::TokenRule AskAdmins(const config::Cluster& cluster) {
  if (!cluster.has_keys()) {
    return {};
  }
  return {.who_has = [&cluster](const std::string& token) -> std::shared_ptr<const api::Caller> {
            for (const config::Client& client : cluster.clients) {
              if (client.caller.role == api::Role::kAdmin &&
                  client.caller.token == chain::Sha256(token)) {
                return std::make_shared<const api::Caller>(client.caller);
              }
            }
            return nullptr;
          },
          .is_open = [](const net::http::Request& request) { return request.method != "POST"; }};
}

/// The signals that end this process. Blocks them in this thread, and in those that it starts.
sigset_t TakeEndSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    sigaddset(&set, signal);
  }
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  return set;
}

/// Stops everything at the first signal, whatever the prompt waits for.
void EndAtSignal(const sigset_t& set, DevNodes* nodes, const TerminalKeeper* keeper) {
  std::thread([set, nodes, keeper] {
    int signal = 0;
    sigwait(&set, &signal);
    nodes->Stop();
    keeper->Restore();
    ::_exit(0);
  }).detach();
}

int Complaint(const Status& status) {
  std::cerr << "cairn dev: " << status.message() << std::endl;
  return ExitCode(status.code());
}

}  // namespace

int RunDev(const DevCommand& command) {
  const Result<config::Cluster> cluster = FindOrMakeCluster(command);
  if (!cluster.ok()) {
    return Complaint(cluster.status());
  }
  const TerminalKeeper keeper;
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t signals = TakeEndSignals();  // before any thread starts
  GlobalOptions global;
  global.config = cluster->path;
  const Result<std::unique_ptr<client::Client>> client =
      OpenClient({&global, nullptr, RealStreams()}, 0);
  if (!client.ok()) {
    return Complaint(client.status());
  }
  Screen screen(Shell::CommandNames());
  DevNodes nodes(cluster.value(), command.port,
                 [&screen](NodeId node, const std::string& line) { screen.PrintLine(node, line); });
  EndAtSignal(signals, &nodes, &keeper);
  const door::HttpFacts facts = node::FactsOf(cluster.value(), 0, command.port);
  const auto serve = [&,
                      tokens = AskAdmins(cluster.value())](const net::http::ExchangePtr& exchange) {
    const net::http::Request& request = exchange->request();
    std::shared_ptr<const api::Caller> admin;
    auto reply = door::Intercept(request, {facts.sites, command.port}, tokens, &admin);
    exchange->Send(reply ? *std::move(reply)
                         : door::WithCors(request, ServePage(request, facts, &nodes)));
  };
  net::http::Loop loop;
  const net::http::Server server(
      &loop, {.host = "127.0.0.1",
              .port = command.port,
              .serve = serve,
              .refusal = door::UsageError,
              .warn = [&screen](const std::string& line) { screen.Print(line + "\n"); }});
  screen.Print("The page is at http://127.0.0.1:" + std::to_string(command.port) +
               "/. Here, help lists the commands, and Ctrl-C ends all nodes.\n");
  for (const config::NodeAddress& node : cluster->nodes) {
    (void)nodes.Start(node.id);
  }
  const auto print = [&screen](const std::string& text) { screen.Print(text); };
  Shell shell(client.value().get(), false, print, print, ::isatty(STDOUT_FILENO) == 1);
  while (const std::optional<std::string> line = screen.editor().Next()) {
    const std::string words(text::Trim(*line));
    if (words == "help") {
      screen.Print(kHelp);
    }
    if (!ExecuteHere(words, &nodes, &screen) &&
        !shell.Execute(*line, screen.editor().line_number())) {
      ::kill(::getpid(), SIGTERM);
      break;
    }
  }
  if (const Status& error = screen.editor().error(); !error.ok()) {
    screen.Print("no more commands are read: " + error.message() + "\n");
  }
  // The end of the input ends the prompt only.
  for (;;) {
    ::pause();
  }
}

}  // namespace cairn::cli
