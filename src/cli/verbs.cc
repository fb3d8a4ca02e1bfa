#include "cli/verbs.h"

#include <unistd.h>

#include <iostream>
#include <ostream>
#include <utility>

#include "cli/admin/verify_cluster.h"
#include "cli/data/batch.h"
#include "common/limits.h"
#include "json/entry_json.h"
#include "render/entry_text.h"
#include "text/text.h"

namespace cairn::cli {

Verbs::Verbs(client::Client* client, const Streams& streams, bool json)
    : client_(client), streams_(streams), json_(json) {}

Result<std::string> Verbs::ReadInput(const std::string& what) const {
  // Of an input that is too long, only enough to detect that.
  Result<std::string> value = streams_.read(kMaxValueBytes + 1);
  if (!value.ok()) {
    return cairn::Status::Other("can't read " + what + " from standard input: " +
                                value.status().message() + "; nothing was sent");
  }
  return value->size() <= kMaxValueBytes
             ? std::move(value)
             : cairn::Status::Usage(what + " on standard input has more than " +
                                    std::to_string(kMaxValueBytes) +
                                    " bytes (1 MiB), the limit; nothing was sent");
}

int Verbs::Finish(const Asked& asked, const client::OperationResult& result,
                  const std::string& note) {
  if (json_) {
    *streams_.out << text::Dump(OperationJson(asked, result, false)) << "\n";
  } else if (!result.ok()) {
    *streams_.err << "cairn " << asked.op << ": " << result.message << "\n";
  } else if (!note.empty()) {
    *streams_.err << note << "\n";
  }
  return Written(streams_, result.code);
}

int Verbs::Batch() {
  return RunBatch(client_, streams_, json_,
                  streams_.err == &std::cerr && ::isatty(STDERR_FILENO) == 1);
}

int Verbs::Put(const std::string& key, const std::string& value) {
  const Result<std::string> bytes = value == "-" ? ReadInput("the value") : value;
  const client::OperationResult result =
      bytes.ok() ? client_->Put(key, bytes.value()) : client::ResultOf(bytes.status());
  return Finish({"put", key, {}}, result, "decided at slot " + std::to_string(result.slot));
}

int Verbs::Get(const std::string& key, bool raw, NodeId stale_node) {
  client::OperationResult result = json_             ? client_->GetEntry(key, stale_node)
                                   : stale_node == 0 ? client_->Get(key)
                                                     : client_->GetStale(stale_node, key);
  Asked asked{"get", key, {}};
  if (json_) {
    if (result.ok()) {
      asked.value = result.value;
    }
    if (result.node != 0 && (stale_node != 0 || result.leader == 0)) {
      result.leader = client_->LeaderAt(result.node);  // the reply with an entry names none
    }
    text::Json json = OperationJson(asked, result, true);
    json["entry"] = result.range.entries.empty()
                        ? text::Json(nullptr)
                        : json::EntryJson(result.range.entries.front(), false);
    *streams_.out << text::Dump(json) << "\n";
    return Written(streams_, result.code);
  }
  if (result.ok()) {
    *streams_.out << (raw ? result.value : ShownValue(streams_, result.value) + "\n");
  }
  return Finish(asked, result, "");
}

int Verbs::Reject(const std::string& op, const cairn::Status& why) {
  return Refuse(streams_, json_, op, why);
}

int Verbs::Range(const api::RangeCall& range, NodeId stale_node, bool descending) {
  client::RangeRead read;
  text::Json last;  // an entry that is not yet printed
  const auto print_last = [&] {
    if (!last.is_null()) {
      *streams_.out << text::Dump(last) << "\n";
    }
  };
  const auto print = [&](const api::Entry& entry) {
    if (json_) {
      print_last();
      last = json::EntryJson(entry, !range.keys_only);
    } else {
      *streams_.out << EntryText(entry, !range.keys_only);
    }
  };
  const cairn::Status status = descending
                                   ? client_->RangeDescending(range, stale_node, print, &read)
                                   : client_->Range(range, stale_node, print, &read);
  const text::Json at{{"slot", read.slot}, {"revision", read.revision}};
  if (read.next && json_) {
    last["more"] = at;
    last["more"]["next"] = text::BytesJson(*read.next);
  }
  print_last();
  if (!status.ok()) {
    Refuse(streams_, json_, "get", status);
  } else if (range.count_only && json_) {
    text::Json json{{"count", read.count}};
    json.update(at);
    *streams_.out << text::Dump(json) << "\n";
  } else if (range.count_only) {
    *streams_.out << read.count << "\n";
  } else if (read.next && !json_) {
    *streams_.err << "there are more keys, the next one is " << text::Quote(*read.next) << "; --at "
                  << read.revision << " shows them as they were now\n";
  }
  return Written(streams_, status.code());
}

int Verbs::Del(const std::string& key) {
  const client::OperationResult result = client_->Del(key);
  return Finish({"del", key, {}}, result, "decided at slot " + std::to_string(result.slot));
}

int Verbs::Status() {
  const std::vector<client::NodeReport> reports = client_->StatusOfAll();
  const Summary summary = Summarize(reports);
  if (json_) {
    *streams_.out << text::Dump(StatusJson(reports, summary)) << "\n";
    for (const std::string& warning : summary.warnings) {
      *streams_.err << "!!! " << warning << "\n";
    }
  } else {
    *streams_.out << StatusText(reports, summary);
  }
  return Written(streams_, summary.problem.code());
}

int Verbs::Chain(NodeId node, Slot from, std::optional<Slot> to) {
  const cairn::Status status =
      client_->Chain(node, from, to, [this](const Block& block, Slot decided) {
        if (json_) {
          *streams_.out << text::Dump(BlockJson(block, client_->cluster())) << "\n";
        } else {
          *streams_.out << BlockText(block, client_->cluster())
                        << (block.slot() > decided ? "  (not yet known as decided there)\n" : "");
        }
      });
  if (!status.ok()) {
    Refuse(streams_, json_, "chain", status);
  }
  return Written(streams_, status.code());
}

int Verbs::VerifyCluster(bool full) {
  const ClusterVerdict verdict = cli::VerifyCluster(client_, full);
  *streams_.out << (json_ ? text::Dump(VerdictJson(verdict)) + "\n" : VerdictText(verdict));
  if (!verdict.status.ok()) {
    *streams_.err << "cairn verify: " << verdict.status.message() << "\n";
  }
  return Written(streams_, verdict.status.code());
}

int Verbs::FaultLink(const std::string& name, api::FaultCall::Kind kind, NodeId a, NodeId b) {
  return FinishFault(name, client_->FaultLink(kind, a, b));
}

int Verbs::FailProcess(NodeId node) {
  return FinishFault("failProcess", client_->FailProcess(node));
}

int Verbs::Stop(NodeId node, const StopVerb& verb, const std::vector<std::string>& arguments) {
  const Result<api::FaultCall> call = ParseStop(verb, arguments);
  return FinishFault(verb.name, call.ok() ? client_->Fault(node, call.value()) : call.status());
}

int Verbs::ReloadKeys() {
  Code worst = Code::kOk;
  for (const config::NodeAddress& node : client_->cluster().nodes) {
    const Result<std::string> done = client_->Reload(node.id);
    worst = done.ok() ? worst : done.status().code();
    const std::string words = done.ok() ? done.value() : done.status().message();
    if (json_) {
      *streams_.out << text::Dump({{"node", node.id}, {"ok", done.ok()}, {"message", words}})
                    << "\n";
    } else {
      *streams_.err << "node " << node.id << ": " << words << "\n";
    }
  }
  return Written(streams_, worst);
}

int Verbs::FinishFault(const std::string& name, const Result<std::string>& done) {
  if (json_) {
    text::Json json = OperationJson({name, {}, {}}, client::ResultOf(done.status()), false);
    if (done.ok()) {
      json["message"] = done.value();
    }
    *streams_.out << text::Dump(json) << "\n";
  } else if (done.ok()) {
    *streams_.err << done.value() << "\n";
  } else {
    *streams_.err << "cairn fault: " << done.status().message() << "\n";
  }
  return Written(streams_, done.status().code());
}

}  // namespace cairn::cli
