#include "client/client.h"

#include <utility>

#include "api/operation.h"
#include "common/check.h"
#include "common/limits.h"
#include "text/text.h"

namespace cairn::client {
Client::Client(config::Cluster cluster, Options options, Environment environment)
    : cluster_(std::move(cluster)), options_(options), environment_(std::move(environment)) {
  CAIRN_CHECK(!cluster_.nodes.empty(), "a cluster has nodes");
  for (const config::NodeAddress& node : cluster_.nodes) {
    links_.emplace(node.id, Link(node, &environment_, &view_));
  }
  view_.formed = environment_.formed;
  view_.kept_at = environment_.kept_at;
  CAIRN_CHECK(options_.preferred == 0 || links_.count(options_.preferred) > 0,
              "the preferred node is one of the cluster");
  view_.good = cluster_.nodes[environment_.random() % cluster_.nodes.size()].id;
  RenewSession();
}

void Client::RenewSession() { session_ = NewSession(environment_); }

void Client::FreshenSession() {
  if (session_.IsOld(environment_.now())) {
    // A new session needs a new base: the known decided slot may be as old as the idle time.
    RenewSession();
    for (auto& [node, link] : links_) {
      link.GreetAgain();
    }
  }
}

OperationResult Client::Do(const Operation& operation) {
  return operation.write ? Write(operation) : Get(operation.key);
}

OperationResult Client::Put(const std::string& key, const std::string& value) {
  return Write({Op::kPut, key, value});
}

OperationResult Client::Del(const std::string& key) { return Write({Op::kDel, key, {}}); }

OperationResult Client::Write(const Operation& operation) {
  if (std::optional<OperationResult> wrong = Unsent(Check(operation))) {
    return *std::move(wrong);
  }
  FreshenSession();
  Request request;
  request.client = session_.id;
  request.sequence = session_.next++;
  request.first_open = request.sequence;
  request.op = *operation.write;
  request.key = operation.key;
  request.value = operation.value;
  Exchange exchange(NameOf(operation), true, options_, &environment_, &links_, &view_);
  OperationResult result = exchange.Run([this, &request]() -> api::CallBody {
    request.session_base = session_.BaseFor(view_.decided);
    return api::Write{request};
  });
  session_.last_use = environment_.now();
  if (result.ok()) {
    last_write_ = {.slot = result.slot,
                   .key = request.key,
                   .client = request.client,
                   .sequence = request.sequence};
  }
  if (result.code == Code::kFull || (result.code == Code::kUnknownOutcome && result.slot > 0)) {
    RenewSession();  // The cluster has not accepted this session, or has forgotten it.
  }
  Explain(operation, &result);
  return result;
}

OperationResult Client::Get(const std::string& key) {
  const Operation get{std::nullopt, key, {}};
  if (std::optional<OperationResult> wrong = Unsent(Check(get))) {
    return *std::move(wrong);
  }
  Exchange exchange(NameOf(get), false, options_, &environment_, &links_, &view_);
  OperationResult result = exchange.Run([&key]() -> api::CallBody { return api::Read{key}; });
  Explain(get, &result);
  return result;
}

std::vector<OperationResult> Client::Run(const std::vector<Operation>& operations) {
  FreshenSession();
  Batch batch(options_, &environment_, &links_, &view_, &session_);
  std::vector<OperationResult> results = batch.Run(operations);
  session_.last_use = environment_.now();
  return results;
}

OperationResult Client::GetStale(NodeId node, const std::string& key) {
  if (std::optional<OperationResult> wrong = Unsent(api::CheckKey(key))) {
    return *std::move(wrong);
  }
  const Result<api::ReplyBody> reply = Ask(node, api::StaleRead{key}, true);
  if (!reply.ok()) {
    return ResultOf(reply.status());
  }
  const auto* answer = std::get_if<api::Answer>(&reply.value());
  if (answer == nullptr) {
    return Failed(Code::kOther, "node " + std::to_string(node) +
                                    " gave an answer of another kind; is it of another version?");
  }
  OperationResult result = ResultOf(*answer);
  result.node = node;
  if (result.code == Code::kNotFound) {
    result.message = "node " + std::to_string(node) + " has no key " + text::Quote(key);
  }
  return result;
}

NodeId Client::LeaderAt(NodeId node) {
  const Result<api::ReplyBody> reply = Ask(node, api::Hello{}, true);
  const auto* welcome = reply.ok() ? std::get_if<api::Welcome>(&reply.value()) : nullptr;
  return welcome == nullptr ? 0 : welcome->leader;
}

Status Client::CheckNode(NodeId node) const {
  if (links_.count(node) > 0) {
    return Status::Ok();
  }
  std::vector<NodeId> known;
  for (const auto& [id, link] : links_) {
    known.push_back(id);
  }
  return Status::Usage("there is no node " + std::to_string(node) + "; " + cluster_.path + " has " +
                       text::NodesText(known));
}

}  // namespace cairn::client
