#include "cli/invocation.h"

#include <ostream>
#include <utility>

#include "base/common/limits.h"

namespace cairn::cli {

Result<std::string> ReadInput(const Invocation& verb, const std::string& what) {
  // One extra byte is enough to detect an input that is too long.
  Result<std::string> value = verb.streams.read(kMaxValueBytes + 1);
  if (!value.ok()) {
    return Status::Other("can't read " + what + " from standard input: " +
                         value.status().message() + "; nothing was sent");
  }
  return value->size() <= kMaxValueBytes
             ? std::move(value)
             : Status::Usage(what + " on standard input has more than " +
                             std::to_string(kMaxValueBytes) +
                             " bytes (1,552 KiB), the limit; nothing was sent");
}

int Finish(const Invocation& verb, const Asked& asked, const client::OperationResult& result,
           const std::string& note) {
  if (verb.json) {
    *verb.streams.out << text::Dump(OperationJson(asked, result, false)) << "\n";
  } else if (!result.ok()) {
    *verb.streams.err << "cairn " << asked.op << ": " << result.message << "\n";
  } else if (!note.empty()) {
    *verb.streams.err << note << "\n";
  }
  return Written(verb.streams, result.code);
}

int AfterWrite(const Streams& streams, bool applied, int exit_code) {
  if (!applied || exit_code == 0) {
    return exit_code;
  }
  *streams.err << "cairn: the write was applied; do not repeat it\n";
  return kExitApplied;
}

int FinishOrder(const Invocation& verb, const std::string& name, const OrderOutcome& outcome) {
  if (verb.json) {
    text::Json json = OperationJson({name, {}, {}}, outcome.result, false);
    json.update(outcome.more);
    *verb.streams.out << text::Dump(json) << "\n";
  } else {
    *verb.streams.out << outcome.text;
  }
  if (!verb.json && !outcome.result.ok()) {
    *verb.streams.err << "cairn " << name << ": " << outcome.result.message << "\n";
  }
  const int code = Written(verb.streams, outcome.result.code);
  return outcome.is_partial ? kExitApplied : code;
}

}  // namespace cairn::cli
