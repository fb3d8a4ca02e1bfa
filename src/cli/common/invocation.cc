#include "cli/common/invocation.h"

#include <ostream>
#include <utility>

#include "base/common/limits.h"

namespace cairn::cli {

Result<std::string> ReadInput(const Invocation& command, const std::string& description) {
  // One extra byte is enough to detect an input that is too long.
  Result<std::string> value = command.streams.read(kMaxValueBytes + 1);
  if (!value.ok()) {
    return Status::Other("can't read " + description + " from standard input: " +
                         value.status().message() + "; nothing was sent");
  }
  return value->size() <= kMaxValueBytes
             ? std::move(value)
             : Status::Usage(description + " on standard input has more than " +
                             std::to_string(kMaxValueBytes) +
                             " bytes (1,552 KiB), the limit; nothing was sent");
}

int ReportResult(const Invocation& command, const Asked& request,
                 const client::OperationResult& result, const std::string& note) {
  if (command.json) {
    *command.streams.out << text::Dump(OperationJson(request, result, false)) << "\n";
  } else if (!result.ok()) {
    *command.streams.err << "cairn " << request.op << ": " << result.message << "\n";
  } else if (!note.empty()) {
    *command.streams.err << note << "\n";
  }
  return FinishOutput(command.streams, result.code);
}

int ReportAdminOutcome(const Invocation& command, const std::string& name,
                       const CommandOutcome& outcome) {
  std::optional<text::Json> json;
  if (command.json) {
    json = OperationJson({name, {}, {}}, outcome.result, false);
    json->update(outcome.json_fields);
  } else {
    *command.streams.out << outcome.text;
  }
  if (!command.json && !outcome.result.ok()) {
    *command.streams.err << "cairn " << name << ": " << outcome.result.message << "\n";
  }
  const int code = FinishJob(command.streams, name, outcome.undone, json);
  return code == 0 ? ExitCode(outcome.result.code) : code;
}

}  // namespace cairn::cli
