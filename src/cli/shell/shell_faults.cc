// The fault commands of the client's console, which work only if the cluster file allows them.

#include <string>

#include "cli/shell/shell.h"

namespace cairn::cli {

Shell::Reply Shell::RunFault(const Arguments& arguments) {
  if (!arguments.empty()) {
    const Arguments rest(arguments.begin() + 1, arguments.end());
    if (terminal::SameWord(arguments[0], "failLink")) {
      return RunFailLink(rest);
    }
    if (terminal::SameWord(arguments[0], "fixLink")) {
      return RunFixLink(rest);
    }
    if (terminal::SameWord(arguments[0], "failProcess")) {
      return RunFailProcess(rest);
    }
    if (const StopVerb* verb = FindStop(arguments[0])) {
      return RunStop(*verb, rest);
    }
  }
  return WrongForm("fault");
}

Shell::Reply Shell::RunStop(const StopVerb& verb, const Arguments& arguments) {
  const Result<std::vector<NodeId>> node =
      terminal::ParseNodeIds(arguments.empty() ? arguments : Arguments{arguments.front()});
  if (!node.ok() || node->size() != 1) {
    return Wrong("fault", std::string("write fault ") + verb.name + " N " + verb.arguments +
                              ", N being the node");
  }
  const Result<api::FaultCall> call =
      ParseStop(verb, Arguments(arguments.begin() + 1, arguments.end()));
  return FaultReply(verb.name,
                    call.ok() ? client_->Fault(node->front(), call.value()) : call.status());
}

Shell::Reply Shell::FaultReply(const char* op, const Result<std::string>& done) {
  Reply reply;
  reply.asked.op = op;
  reply.result = client::ResultOf(done.status());
  if (done.ok()) {
    reply.text = done.value() + "\n";
    reply.more["message"] = done.value();
  }
  return reply;
}

Shell::Reply Shell::RunFailLink(const Arguments& arguments) {
  return ChangeLink("failLink", api::FaultCall::Kind::kFailLink, arguments);
}

Shell::Reply Shell::RunFixLink(const Arguments& arguments) {
  return ChangeLink("fixLink", api::FaultCall::Kind::kFixLink, arguments);
}

Shell::Reply Shell::ChangeLink(const char* op, api::FaultCall::Kind kind,
                               const Arguments& arguments) {
  const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds(arguments);
  if (!ids.ok() || ids->size() != 2) {
    return WrongForm(op);
  }
  return FaultReply(op, client_->FaultLink(kind, ids.value()[0], ids.value()[1]));
}

Shell::Reply Shell::RunFailProcess(const Arguments& arguments) {
  const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds(arguments);
  if (!ids.ok() || ids->size() != 1) {
    return WrongForm("failProcess");
  }
  return FaultReply("failProcess", client_->FailProcess(ids.value()[0]));
}

}  // namespace cairn::cli
