#include "cli/render/render.h"

#include <algorithm>
#include <tuple>

#include "api/compaction.h"
#include "api/json/block_json.h"
#include "api/json/status_json.h"
#include "api/lease.h"
#include "api/operation.h"
#include "api/readiness.h"
#include "api/transaction_format.h"
#include "api/user_format.h"
#include "base/common/coding.h"
#include "base/common/roster.h"
#include "base/common/signers.h"
#include "base/text/text.h"
#include "cli/render/members_text.h"
#include "cli/render/retention_text.h"
#include "cli/render/table.h"
#include "cli/render/transaction_text.h"
#include "core/chain/block_format.h"

namespace cairn::cli {
namespace {

/// Digits of a hash that suffice for a comparison by eye.
constexpr std::size_t kShortHash = 12;

std::string GenesisText(const Block& block) {
  const Result<chain::GenesisParameters> parameters = chain::ReadGenesis(block);
  if (!parameters.ok()) {
    return "genesis";
  }
  return "genesis of cluster " + text::Quote(parameters->name) + " with " +
         (parameters->nodes.size() == 1 ? "node " : "nodes ") + text::JoinWords(parameters->nodes);
}

/// Digits of a key that suffice for a comparison by eye.
constexpr std::size_t kShortKey = 16;

std::string IdentifyText(const Request& request) {
  const Result<SignerList> named = DecodeSigners(request.value);
  if (!named.ok()) {
    return "identify " + text::Quote(request.value);
  }
  std::string text = "keys that sign heads:";
  const char* separator = " ";
  for (const auto& [node, signer] : named->signers) {
    text += separator + ("node " + std::to_string(node)) + " has " +
            Hash{signer.key.bytes}.Hex().substr(0, kShortKey);
    separator = ", ";
  }
  return text;
}

std::string FormText(const Request& request) {
  std::string text = request.op == Op::kForm ? "form the cluster:"
                     : request.op == Op::kReadmit
                         ? "readmit:"
                         : "recover the cluster, by an operator's decision:";
  const std::optional<Incarnations> incarnations = DecodeIncarnations(request.value);
  if (!incarnations) {
    return text + " " + text::Quote(request.value);
  }
  const char* separator = " ";
  for (const auto& [node, incarnation] : *incarnations) {
    text += separator + ("node " + std::to_string(node)) + " is " + text::ClientText(incarnation);
    separator = ", ";
  }
  return text;
}

TableRow NodeRow(const client::NodeReport& report, const Members& table) {
  const std::string id = std::to_string(report.node);
  if (!report.report) {
    return {id, "-", "", "", "", "", "", "", "", report.reason};
  }
  const api::ReplicaStatus& status = report.report->replica;
  std::vector<std::string> links;
  for (const api::LinkStatus& link : report.report->links) {
    links.push_back(std::to_string(link.peer) + " " + api::NameOf(link.state));
  }
  std::string link_text;
  for (const std::string& link : links) {
    link_text += (link_text.empty() ? "" : ", ") + link;
  }
  const Member* const member = table.Find(report.node);
  const bool joins = member != nullptr && member->role == MemberRole::kJoining;
  return {id,
          joins && status.role == api::NodeRole::kLearner ? "joining" : api::NameOf(status.role),
          status.ballot.ToString(),
          std::to_string(status.decided),
          std::to_string(status.applied),
          std::to_string(status.tip),
          status.tip_hash.Hex().substr(0, kShortHash),
          std::to_string(report.report->sessions),
          text::MillisText(report.report->longest_turn),
          link_text};
}

/// True if result.slot is the slot at which the request was decided or read; else it has another
/// meaning.
bool HasSlot(const client::OperationResult& result) {
  return result.slot > 0 &&
         (result.code == Code::kOk || result.code == Code::kNotFound ||
          result.code == Code::kConditionFailed || result.code == Code::kUnknownOutcome);
}

/// The newest backup that any node knows. Empty if no node can tell.
std::string LastBackupLine(const std::vector<client::NodeReport>& reports) {
  const api::StatusReport* newest = nullptr;
  const auto rank = [](const api::StatusReport& report) {
    return std::tuple(report.backup_slot == 0, report.backup_age, ~report.backup_slot);
  };
  for (const client::NodeReport& node : reports) {
    if (node.report && node.report->backup_age &&
        (newest == nullptr || rank(*node.report) < rank(*newest))) {
      newest = &*node.report;
    }
  }
  if (newest == nullptr || newest->backup_slot == 0) {
    return newest == nullptr ? "" : "last backup: none; `cairn backup FILE` makes one\n";
  }
  const std::uint64_t age = *newest->backup_age;
  const std::string ago = age < 120         ? std::to_string(age) + " s"
                          : age < 2 * 3600  ? std::to_string(age / 60) + " min"
                          : age < 72 * 3600 ? std::to_string(age / 3600) + " h"
                                            : std::to_string(age / 86'400) + " days";
  return "last backup: " + ago + " ago, up to slot " + std::to_string(newest->backup_slot) + "\n";
}

/// `who` is appended to the request of a client.
std::string RequestTextWith(const Request& request, const std::string& author,
                            const std::string& who) {
  const api::OperationInfo* row = api::FindOperation(request.op);
  if (request.op == Op::kHidden) {
    return "hidden " + Reader(request.value).Digest().Hex();
  }
  if (request.op == Op::kGenesis) {
    return "genesis";
  }
  if (IsIdentifyRequest(request)) {
    return IdentifyText(request);
  }
  if (const std::optional<ClusterVersion> version = ParseVersionRequest(request)) {
    return "cluster version " + std::to_string(*version) +
           (author.empty() ? "" : "  (by " + author + ")");
  }
  if (const std::optional<Revision> to = ParseSkipRequest(request)) {
    return "skip to revision " + std::to_string(*to);
  }
  if (const std::optional<MembersRecord> record = ParseMembersRequest(request)) {
    return MembersRecordText(*record) + (author.empty() ? "" : "  (by " + author + ")");
  }
  if (IsRetentionOp(request.op)) {
    return RetentionRecordText(request) + (author.empty() ? "" : "  (by " + author + ")");
  }
  if (row != nullptr && !row->is_client_op) {
    return FormText(request);
  }
  if (api::IsTransaction(request.op)) {
    const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
    return "txn " + (transaction.ok() ? TransactionText(transaction.value()) : "") + who;
  }
  if (request.op == Op::kAuth) {
    return "auth: " + api::DescribeUserEdits(request.value) + who;
  }
  if (const auto grant = api::DecodeGrant(request.value); request.op == Op::kLease && grant) {
    return "lease " + text::ClientText(grant->id) + " of " + std::to_string(grant->seconds) + " s" +
           who;
  }
  if (const auto end = api::DecodeRevoke(request.value); request.op == Op::kRevoke && end) {
    return "revoke " + text::ClientText(end->id) + (request.client == 0 ? "  (expired)" : who);
  }
  if (const auto first = api::DecodeCompaction(request.value);
      request.op == Op::kCompact && first) {
    return "compact " + std::to_string(*first) + who;
  }
  return api::NameOf(request.op) + " " + text::Quote(request.key) +
         (row != nullptr && row->has_value ? " = " + text::Quote(request.value) : "") + who;
}

}  // namespace

std::string RequestText(const Request& request, const std::string& author) {
  const std::string who = "  (" + (author.empty() ? "" : "by " + author + ", ") + "client " +
                          text::ClientText(request.client) + ", sequence " +
                          std::to_string(request.sequence) + ")";
  return RequestTextWith(request, author, who);
}

std::string BriefRequest(const Request& request) {
  constexpr std::size_t kBriefBytes = 300;
  const std::string text = RequestTextWith(request, "", "");
  const bool is_long_record = request.op == Op::kForm || IsIdentifyRequest(request);
  const std::string brief = text.substr(0, is_long_record ? text.find(':') : std::string::npos);
  return brief.size() <= kBriefBytes ? brief
                                     : brief.substr(0, brief.rfind(' ', kBriefBytes)) + " …";
}

std::string BlockText(const Block& block, const config::Cluster& cluster) {
  std::string text = "block " + std::to_string(block.slot()) + "\n";
  text += "  hash      " + block.hash.Hex() + "\n";
  text += "  previous  " + block.header.parent.Hex() + "\n";
  text += "  nonce     " + std::to_string(block.header.nonce) + "\n";
  text += "  time      " + text::TimeText(block.header.time) + "\n";
  for (const Request& request : block.requests) {
    text += "    " +
            (request.op == Op::kGenesis
                 ? GenesisText(block)
                 : RequestText(request, config::AuthorText(cluster, request.author))) +
            "\n";
  }
  return text;
}

text::Json BlockJson(const Block& block, const config::Cluster& cluster) {
  return json::BlockJson(block,
                         [&](const Author& author) { return config::AuthorText(cluster, author); });
}

std::vector<std::string> NotesOf(const api::StatusReport& report) {
  const api::ReplicaStatus& status = report.replica;
  std::vector<std::string> notes;
  if (status.installs != 0) {
    notes.push_back("installing the checkpoint of slot " + text::CountText(status.installs) + ": " +
                    (status.parts == 0 ? "fetching the index"
                                       : text::CountText(status.parts_here) + " of " +
                                             text::CountText(status.parts) + " parts"));
  } else if (status.goal > status.decided + api::kMaxLagSlots) {
    notes.push_back("catching up: " + text::CountText(status.decided) + " of " +
                    text::CountText(status.goal) + " blocks");
  }
  if (status.lost > 0) {
    notes.push_back(
        status.lost == 1
            ? "1 decided block is lost on its disk and being fetched again"
            : text::CountText(status.lost) +
                  " decided blocks are lost on its disk or unverified, and being repaired");
  }
  if (status.lost_parts > 0) {
    notes.push_back(
        text::CountText(status.lost_parts) +
        (status.lost_parts == 1 ? " part of its checkpoint is" : " parts of its checkpoint are") +
        " damaged and being fetched again");
  }
  // What a pending checkpoint waits for is normal, and stands in RetentionLines.
  if (!status.pruning_waits.empty() && status.agreed > status.base) {
    notes.push_back("pruning waits for " + status.pruning_waits);
  }
  if (report.differed != 0) {
    notes.push_back("its state differed from the majority's at the checkpoint of slot " +
                    text::CountText(report.differed) + ", and is in quarantine/");
  }
  if (status.full) {
    notes.emplace_back("its disk is full: it takes no new blocks until space is freed");
  }
  notes.insert(notes.end(), report.notes.begin(), report.notes.end());
  return notes;
}

std::string StatusText(const std::vector<client::NodeReport>& reports,
                       const health::Summary& summary,
                       const std::vector<client::NodeReport>& others) {
  std::vector<TableRow> rows = {{"node", "role", "ballot", "decided", "applied", "tip", "tip hash",
                                 "sessions", "longest turn", "links"}};
  for (const client::NodeReport& report : reports) {
    rows.push_back(NodeRow(report, summary.roll.table));
    const auto first = std::ranges::find(reports, report.reason, &client::NodeReport::reason);
    if (report.refused == Code::kIntegrity && first->node != report.node) {
      rows.back().back() = "the same error as node " + std::to_string(first->node);
    }
  }
  std::string text = TableText(rows) + summary.words + "\n" + MemberChangeLine(summary.roll) +
                     NonMemberLines(others, summary.roll.table);
  if (!summary.version_words.empty()) {
    text += summary.version_words + "\n";
  }
  if (summary.formed) {
    text += "cluster identity: " + summary.formed->Hex() + " (the hash of block 1)\n";
  }
  if (!summary.cluster_key.empty()) {
    text += "cluster key: " + summary.cluster_key + " (verifies proofs)\n";
  }
  text += RetentionLines(reports) + LastBackupLine(reports);
  for (const client::NodeReport& report : reports) {
    for (const std::string& note :
         report.report ? NotesOf(*report.report) : std::vector<std::string>()) {
      text += "node " + std::to_string(report.node) + ": " + note + "\n";
    }
  }
  text += DifferenceLines(reports);
  for (const std::string& warning : summary.warnings) {
    text += "!!! " + warning + "\n";
  }
  return text;
}

text::Json StatusJson(const std::vector<client::NodeReport>& reports,
                      const health::Summary& summary,
                      const std::vector<client::NodeReport>& others) {
  text::Json json;
  json["leader"] = summary.leader == 0 ? text::Json(nullptr) : text::Json(summary.leader);
  json["quorum"] = summary.quorum;
  json["cluster_version"] =
      summary.version == 0 ? text::Json(nullptr) : text::Json(summary.version);
  const std::optional<RetentionPolicy> policy = client::NewestPolicy(reports);
  json.update(json::PolicyJson(policy ? &*policy : nullptr));
  const auto list = [](const std::vector<client::NodeReport>& nodes) {
    text::Json all = text::Json::array();
    for (const client::NodeReport& report : nodes) {
      all.push_back(json::NodeJson(report.node, report.report ? &*report.report : nullptr));
    }
    return all;
  };
  json["nodes"] = list(reports);
  json.update(MembershipJson(summary.roll));
  json["others"] = list(others);
  return json;
}

text::Json OperationJson(const Asked& asked, const client::OperationResult& result,
                         bool with_value) {
  text::Json json;
  json["op"] = asked.op.empty() ? text::Json(nullptr) : text::Json(asked.op);
  json["key"] = asked.key ? text::BytesToJson(*asked.key) : text::Json(nullptr);
  if (with_value) {
    json["value"] = asked.value ? text::BytesToJson(*asked.value) : text::Json(nullptr);
  }
  json["ok"] = result.ok();
  json["error"] =
      result.ok() ? text::Json(nullptr) : text::Json(std::string(CodeName(result.code)));
  json["slot"] = HasSlot(result) ? text::Json(result.slot) : text::Json(nullptr);
  json["revision"] = result.revision == 0 ? text::Json(nullptr) : text::Json(result.revision);
  json["leader"] = result.leader == 0 ? text::Json(nullptr) : text::Json(result.leader);
  json["node"] = result.node == 0 ? text::Json(nullptr) : text::Json(result.node);
  if (!result.ok()) {
    json["message"] = result.message;
  }
  if (result.reason == Reason::kKeyExists) {
    json["reason"] = "key_exists";
  }
  return json;
}

}  // namespace cairn::cli
