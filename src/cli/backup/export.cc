#include "cli/backup/export.h"

#include <ostream>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "api/ops/scan.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/progress.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/backup/shared_output.h"
#include "client/admin.h"

namespace cairn::cli {
namespace {

/// Bounds the memory of the search for the grants of ended leases.
constexpr std::size_t kMaxRememberedGrants = 1'000'000;

class ExportWriter {
 public:
  /// Without `all_leases`, only the leases of exported keys are printed.
  ExportWriter(const Invocation& command, bool all_leases)
      : command_(command), all_leases_(all_leases) {}

  /// Prints the header line and the leases. Later calls do nothing.
  Status Begin(Revision revision, Slot read_at) {
    if (std::exchange(begun_, true)) {
      return Status::Ok();
    }
    unsearched_end_ = read_at + 1;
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
  [[nodiscard]] std::uint64_t unknown_ttls() const { return unknown_ttls_; }

 private:
  void Print(const text::Json& line) const { *command_.streams.out << text::Dump(line) << '\n'; }
  void PrintLease(api::LeaseId id, const text::Json& seconds) {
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
    if (!result.ok() && result.code != Code::kNoLease) {
      return {result.code, result.message};
    }
    return id == 0 || leases_.contains(id) ? Status::Ok() : PrintEndedLease(id, result.node);
  }
  /// The state has no TTL for an ended lease, so this searches the chain for the grant, from the
  /// newest block back. All leases share one pass.
  Status PrintEndedLease(api::LeaseId id, NodeId node) {
    while (!grants_.contains(id) && unsearched_end_ > 0 && grants_.size() < kMaxRememberedGrants) {
      const Slot last = unsearched_end_ - 1;
      unsearched_end_ -= std::min<Slot>(unsearched_end_, kMaxCatchUpBlocks);
      decltype(grants_) older;
      const auto collect = [&older](const Block& block, Slot /*decided*/) {
        for (const Request& request : block.requests) {
          if (const auto grant = api::DecodeGrant(request.value);
              grant && request.op == Op::kLease) {
            older[grant->id] = grant->seconds;
          }
        }
      };
      Status read = client::ReadChain(*command_.client, node, unsearched_end_, last, collect);
      if (read.code() == Code::kCompacted) {
        unsearched_end_ = 0;
        read = client::ReadChain(*command_.client, node, std::nullopt, last, collect);
      }
      CAIRN_RETURN_IF_ERROR(read.code() == Code::kCompacted ? Status::Ok() : read);
      grants_.merge(older);
    }
    unknown_ttls_ += grants_.contains(id) ? 0 : 1;
    PrintLease(id, grants_.contains(id) ? text::Json(grants_.at(id)) : text::Json());
    return Status::Ok();
  }

  const Invocation& command_;
  bool all_leases_;
  bool begun_ = false;
  std::unordered_set<api::LeaseId> leases_;
  std::unordered_map<api::LeaseId, std::uint32_t> grants_;  // The TTLs that the search has seen.
  Slot unsearched_end_ = 0;
  std::uint64_t unknown_ttls_ = 0;
  std::uint64_t keys_ = 0;
};

}  // namespace

int RunExport(const Invocation& command, const ExportArgs& args) {
  const std::optional<Revision>& at = args.at;
  const bool all_keys = args.key.empty();
  ops::Scan scan(
      {.from = args.key, .to = all_keys ? "" : args.span_end(), .revision = at.value_or(0)},
      command.client->PatientTerms());
  ExportWriter writer(command, all_keys);
  system::ProgressLine progress(command.streams.to_terminal ? nullptr
                                                            : system::ProgressLine::Terminal());
  const auto begin = [&] {
    return writer.Begin(at.value_or(scan.summary().revision), scan.summary().slot);
  };
  Status status;
  const client::OperationResult result = command.client->Drive(scan, [&] {
    status = begin();
    for (const api::Entry& entry : scan.entries()) {
      status = status.ok() ? writer.Add(entry) : status;
    }
    progress.Show(0, 0, [&writer] { return text::Plural(writer.keys(), "key"); });
    return status.ok() && command.streams.out->good();
  });
  progress.Erase();
  status = status.ok() ? Status(result.code, result.message) : status;
  status = status.ok() ? begin() : status;
  if (status.code() == Code::kCompacted && !at) {
    status = {status.code(), "the export is incomplete, because " + status.message() +
                                 "; export again, or use `cairn backup`, which delays pruning"};
  }
  if (!status.ok()) {
    return Reject(command, "export", status);
  }
  writer.End();
  return FinishJob(
      command.streams, "export",
      writer.unknown_ttls() == 0
          ? ""
          : "the export has all keys, but lacks the TTL of " +
                text::Plural(writer.unknown_ttls(), "lease") +
                R"( whose grant is pruned or hidden from this client; replace each "ttl":null by )"
                "a number of seconds before you load the export");
}

}  // namespace cairn::cli
