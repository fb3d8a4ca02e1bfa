#pragma once
// Formats the output of cairn: blocks, states of nodes and results of operations, as text for
// people and as JSON. The JSON is one object on one line, without the newline; its fields have the
// documented order. Bytes are text if they are valid UTF-8, else {"base64": "…"}.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/block.h"
#include "base/text/json.h"
#include "client/client.h"
#include "health/summary.h"

namespace cairn::cli {

/// What a request does and who sent it, without a newline. `author`: empty if there is none.
[[nodiscard]] std::string RequestText(const Request& request, const std::string& author);
/// Returns the request as `cairn chain` prints it, without sessions, incarnations and signing keys.
[[nodiscard]] std::string BriefRequest(const Request& request);
/// Several lines, with a newline at the end: slot, hash, previous hash, nonce, time, operations.
[[nodiscard]] std::string BlockText(const Block& block, const config::Cluster& cluster);
/// As json::BlockJson.
[[nodiscard]] text::Json BlockJson(const Block& block, const config::Cluster& cluster);

/// What a person should know of a node in addition to its line of the table, one sentence each:
/// that it catches up, that it has lost blocks, that its disk is full, and its own notes.
[[nodiscard]] std::vector<std::string> NotesOf(const api::StatusReport& report);
/// A table of the members, a sentence on the situation, the nodes' notes, and warnings. `others`: as in
/// client::ClusterReports.
[[nodiscard]] std::string StatusText(const std::vector<client::NodeReport>& reports,
                                     const health::Summary& summary,
                                     const std::vector<client::NodeReport>& others = {});
/// Fields: leader (id or null), quorum, nodes (api/json/status_json.h), those of MembershipJson, others.
[[nodiscard]] text::Json StatusJson(const std::vector<client::NodeReport>& reports,
                                    const health::Summary& summary,
                                    const std::vector<client::NodeReport>& others = {});

/// The operation that a person asked for.
struct Asked {
  std::string op;
  std::optional<std::string> key;
  std::optional<std::string> value;
};
/// Fields: op key value ok error slot revision leader node; also message if the operation failed. The value is
/// left out if `with_value` is false, and null if there is none.
[[nodiscard]] text::Json OperationJson(const Asked& asked, const client::OperationResult& result,
                                       bool with_value);

}  // namespace cairn::cli
