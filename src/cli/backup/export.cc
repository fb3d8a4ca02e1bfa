#include "cli/backup/export.h"

#include <ostream>
#include <unordered_set>
#include <utility>

#include "api/ops/scan.h"
#include "base/common/return_if_error.h"
#include "base/system/progress.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/backup/shared_output.h"

namespace cairn::cli {
namespace {

class ExportWriter {
 public:
  /// Without `all_leases`, only the leases of exported keys are printed.
  ExportWriter(const Invocation& command, bool all_leases)
      : command_(command), all_leases_(all_leases) {}

  /// Prints the header line and the leases. Later calls do nothing.
  Status Begin(Revision revision) {
    if (std::exchange(begun_, true)) {
      return Status::Ok();
    }
    Print({{"cairn", 1}, {"revision", revision}});
    Status listed = all_leases_ ? PrintLeases(0) : Status::Ok();
    if (leases_.size() == api::kMaxListedLeases && !StderrSharesStdout(command_.streams)) {
      *command_.streams.err << "note: beyond the first " << text::CountText(leases_.size())
                            << " leases, the export includes only those that have keys\n";
    }
    return listed;
  }

  Status Add(const api::Entry& entry) {
    if (entry.lease != 0 && !leases_.contains(entry.lease)) {
      CAIRN_RETURN_IF_ERROR(PrintLeases(entry.lease));
      PrintLease(entry.lease, api::kMinLeaseSeconds);  // in case the lease has expired since
    }
    Print({{"key", text::BytesToJson(entry.key)},
           {"value", text::BytesToJson(entry.value)},
           {"create_revision", entry.created},
           {"mod_revision", entry.revision},
           {"version", entry.version},
           {"lease",
            entry.lease == 0 ? text::Json(nullptr) : text::Json(text::ClientText(entry.lease))}});
    ++keys_;
    return Status::Ok();
  }

  void End() const { Print({{"end", keys_}}); }
  [[nodiscard]] std::uint64_t keys() const { return keys_; }

 private:
  void Print(const text::Json& line) const { *command_.streams.out << text::Dump(line) << '\n'; }
  void PrintLease(api::LeaseId id, std::uint32_t seconds) {
    if (leases_.insert(id).second) {
      Print({{"lease", text::ClientText(id)}, {"ttl", seconds}});
    }
  }
  /// Prints the lease `id`, or all leases if `id` is 0.
  Status PrintLeases(api::LeaseId id) {
    const client::OperationResult result = command_.client->AskLease({.id = id});
    for (const api::LeaseState& lease : api::DecodeLeases(result.ok() ? result.value : "")) {
      PrintLease(lease.id, lease.seconds);
    }
    return result.code == Code::kNoLease ? Status::Ok() : Status(result.code, result.message);
  }

  const Invocation& command_;
  bool all_leases_;
  bool begun_ = false;
  std::unordered_set<api::LeaseId> leases_;
  std::uint64_t keys_ = 0;
};

}  // namespace

int RunExport(const Invocation& command, const CommandArgs& args) {
  const std::optional<Revision>& at = args.at;
  const bool all_keys = args.key.empty();
  ops::Scan scan(
      {.from = args.key, .to = all_keys ? "" : args.span_end(), .revision = at.value_or(0)},
      command.client->PatientTerms());
  ExportWriter writer(command, all_keys);
  system::ProgressLine progress(command.streams.to_terminal ? nullptr
                                                            : system::ProgressLine::Terminal());
  Status status;
  const client::OperationResult result = command.client->Drive(scan, [&] {
    status = writer.Begin(at.value_or(scan.summary().revision));
    for (const api::Entry& entry : scan.entries()) {
      status = status.ok() ? writer.Add(entry) : status;
    }
    progress.Show(0, 0, [&writer] { return text::Plural(writer.keys(), "key"); });
    return status.ok() && command.streams.out->good();
  });
  progress.Erase();
  status = status.ok() ? Status(result.code, result.message) : status;
  status = status.ok() ? writer.Begin(at.value_or(scan.summary().revision)) : status;
  if (status.code() == Code::kCompacted && !at) {
    status = {status.code(), "the export is incomplete, because " + status.message() +
                                 "; export again, or use `cairn backup`, which delays pruning"};
  }
  if (!status.ok()) {
    return Reject(command, "export", status);
  }
  writer.End();
  return FinishOutput(command.streams, Code::kOk);
}

}  // namespace cairn::cli
