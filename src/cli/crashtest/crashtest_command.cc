#include "cli/crashtest/crashtest_command.h"

#include "cli/crashtest/crashtest.h"
#include "cli/locks/lock_commands.h"
#include "crashtest/etcd_forwarder.h"

namespace cairn::cli {
namespace {

void AddTestOptions(CLI::App* command, CrashtestOptions* options) {
  const auto add = [command](const char* name, auto& value, const char* type,
                             const char* description) {
    return command->add_option(name, value, description)->type_name(type);
  };
  CLI::Option* faults =
      add("--faults", options->faults, "LIST", "the faults to inject (default: all)");
  add("--setup", options->run.setup, "SHELL", "run this before each run, without faults");
  add("--service", options->run.services, "SHELL",
      "keep this running beside COMMAND and the check; may be repeated")
      ->allow_extra_args(false);
  add("--check", options->run.check, "SHELL",
      "run this after each run, without faults; it must exit 0");
  AllowEmpty(
      add("--prefix", options->run.prefix, "PREFIX", "test only the calls that touch this prefix"));
  add("--etcd-port", options->run.etcd_port, "PORT",
      "serve etcd's API at this port, and leave $ETCDCTL_ENDPOINTS unset")
      ->check(CLI::Range(1024, 65535));
  add("--endpoints", options->run.endpoints, "N",
      "1, or 3 if the application must survive the loss of a node (default: 1)")
      ->check(CLI::IsMember({1, 3}).description(""));
  command->add_flag("--all-calls", options->all_calls,
                    "test all calls even if the points are many, not only the first two and the "
                    "last of each name");
  command
      ->add_flag("--supervised", options->run.is_supervised,
                 "a service may exit after any fault, because a supervisor restarts it")
      ->needs("--service");
  command->add_flag("--fail-fast", options->fail_fast,
                    "stop at the first point that does not pass");
  CLI::Option* point = add("--point", options->point, "POINT",
                           "test only this crash point, such as 2:after or 1:outage");
  point->excludes(faults);
  add("--call", options->call, "NAME",
      "with --point: count only calls with this name, such as 'put \"n\"'")
      ->needs(point);
  add("--process", options->process, "NAME",
      "with --point and several services: count only the calls of 'command', 'service 2', ...")
      ->needs(point);
  add("--mark", options->mark, "N", "with --point: count only calls after this --begin")
      ->check(CLI::Range(1, 1'000'000))
      ->needs(point);
  add("--timeout", options->timeout, "TIME", "how long one run of COMMAND may take (default: 60s)");
  add("--settle", options->settle, "TIME",
      "how long clients get to react to an expired lease; watches wait half as long (default: 3s)")
      ->check(CLI::Range(0.0, 3600.0));
  add("--outage", options->outage, "TIME",
      "how long an outage or a stall lasts (default: 6s; with three endpoints, until COMMAND ends, "
      "and 18s for a stall)")
      ->check(CLI::Range(0.1, 3600.0));
  add("--jobs", options->jobs, "N", "test this many points at once (default: 1)")
      ->check(CLI::Range(1, 64));
  add("--junit", options->junit, "FILE", "also write the results as JUnit XML");
  command->add_flag("--json", options->json, "print JSON");
  command->add_option(crashtest::kForwardOption, options->forward_to)->group("");
}

}  // namespace

void AddCrashtest(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto options = std::make_shared<CrashtestOptions>();
  CLI::App* command =
      app->add_subcommand("crashtest", "Test an application against a fault at each of its calls");
  CLI::Option* command_arg = AddCommandArgument(command, &options->run.command);
  AddTestOptions(command, options.get());
  const auto add_mark = [&](const char* name, bool* is_given, const char* description) {
    const auto callback = [is_given, command_arg] {
      *is_given = true;
      command_arg->required(false);
    };
    return command->add_flag_callback(name, callback, description)
        ->trigger_on_parse()
        ->excludes(command_arg);
  };
  CLI::Option* begin =
      add_mark("--begin", &options->begin, "called by COMMAND: the crash points begin here");
  add_mark("--end", &options->end, "called by COMMAND: the crash points end here")->excludes(begin);
  command->footer(
      "COMMAND runs twice without a fault, and then once for each crash point. Each run gets a new "
      "cluster of one node, in $CAIRN_CONFIG, $ETCDCTL_ENDPOINTS and $CAIRN_HTTP_URL, an empty "
      "folder in $CAIRN_RUN_DIR, and free ports in $CAIRN_PORT_1 to $CAIRN_PORT_8. COMMAND or "
      "--check must exit 0 only if the data are correct.\n\n"
      "The faults: before and after lose a write or its reply; timeout applies a write that times "
      "out; kill kills the application after a write, and runs it again; lease lets the leases "
      "expire; watch breaks the watches during a write, and compact also compacts the history; "
      "late-watch delays a new watch; stall answers no call for a while; outage cuts the node off; "
      "stale serves old data to a serializable read; rollback lowers the store's revision; freeze "
      "silences the connections. With --endpoints 3: late applies a write after it has timed out, "
      "and "
      "overtake after all later writes. all includes kill only with --check, freeze only with "
      "--service, "
      "and never overtake or rollback.\n\n"
      "It exits 3 if a crash point did not pass or a fault was never injected, and 2 if COMMAND "
      "fails without a fault or has no crash point.");
  command->callback([options, context] {
    const Streams& streams = context->streams;
    if (options->begin || options->end || options->forward_to) {
      const Status sent =
          options->forward_to
              ? crashtest::RunEtcdForwarder(*options->forward_to, options->run.command, streams.out)
              : crashtest::SendMark(options->begin);
      *context->exit_code = sent.ok() ? 0 : ReportError(streams, options->json, "crashtest", sent);
    } else {
      *context->exit_code = RunCrashtest(*options, streams);
    }
  });
}

}  // namespace cairn::cli
