#include "recovery/crash/record.h"

#include <array>
#include <optional>
#include <utility>

#include "base/text/text.h"
#include "recovery/crash/lines.h"

namespace cairn::crash {
namespace {

constexpr char kEnd = '.';  // ends the name within a value
constexpr std::array kKinds = {"put", "del", "get"};
constexpr std::array kCodes = {Code::kOk,
                               Code::kOther,
                               Code::kUsage,
                               Code::kNotFound,
                               Code::kConditionFailed,
                               Code::kUnavailable,
                               Code::kUnknownOutcome,
                               Code::kIntegrity,
                               Code::kDenied};

std::optional<Code> CodeOf(const std::string& name) {
  for (const Code code : kCodes) {
    if (CodeName(code) == name) {
      return code;
    }
  }
  return std::nullopt;
}

Record RecordOf(const Json& json) {
  Record record;
  const std::string kind = json.at("op");
  record.kind = kind == "put"   ? Record::Kind::kPut
                : kind == "del" ? Record::Kind::kDel
                                : Record::Kind::kGet;
  record.key = json.at("key");
  record.value = json.at("value");
  record.code = CodeOf(json.at("code")).value_or(Code::kOther);
  record.called = json.at("called");
  record.returned = json.at("returned");
  record.client = FromHex(json.at("client"));
  record.sequence = json.at("sequence");
  record.slot = json.at("slot");
  return record;
}

/// The put or delete of a request. That of a transaction is its first operation.
ChainBlock::Entry WriteOf(const Json& request) {
  const bool is_txn = request.at("op") == "txn";
  const Json& write = is_txn ? request.at("value").at("then").at(0) : request;
  const bool is_put = is_txn ? write.contains("put") : request.at("op") == "put";
  ChainBlock::Entry entry;
  entry.op = is_put ? Op::kPut : Op::kDel;
  entry.key = !is_txn ? write.at("key") : write.at(is_put ? "put" : "del");
  entry.value = is_put ? NameOf(write.at("value")) : "";
  entry.lease = write.contains("lease") ? FromHex(write.at("lease")) : 0;
  if (is_txn && !request.at("value").value("compare", Json::array()).empty()) {
    entry.if_turn = request.at("value").at("compare").at(0).at("revision").get<Revision>();
  }
  entry.client = FromHex(request.at("client"));
  entry.sequence = request.at("sequence");
  return entry;
}

ChainBlock BlockOf(const Json& json) {
  ChainBlock block;
  block.slot = json.at("slot");
  block.time = json.value("time", Micros{0});
  for (const Json& request : json.at("requests")) {
    const std::string op = request.at("op");
    if (op == "put" || op == "del" || op == "txn") {
      block.entries.push_back(WriteOf(request));
      continue;
    }
    ChainBlock::Entry entry;
    if (op == "lease" || op == "revoke") {
      entry.op = op == "lease" ? Op::kLease : Op::kRevoke;
      entry.client = FromHex(request.at("client"));
      entry.sequence = request.at("sequence");
      entry.lease = FromHex(request.at("value").at("lease"));
    } else if (op == "skip") {
      entry.op = Op::kSkip;
      entry.skips_to = request.at("value").at("revision");
    } else if (op == "readmit") {
      entry.op = Op::kReadmit;
    } else {
      continue;
    }
    block.entries.push_back(std::move(entry));
  }
  return block;
}

}  // namespace

std::string ValueOf(const std::string& name, std::size_t size) {
  std::string value = name + kEnd;
  while (value.size() < size) {
    value.append(name, 0, size - value.size());
  }
  return value;
}

std::string NameOf(const std::string& value) {
  const std::size_t end = value.find(kEnd);
  std::string name = value.substr(0, end);
  if (end != std::string::npos && !name.empty() && value == ValueOf(name, value.size())) {
    return name;
  }
  return "damaged (" + std::to_string(value.size()) + " bytes)";
}

std::string LineOf(const Record& record) {
  Json json;
  json["op"] = kKinds.at(static_cast<std::size_t>(record.kind));
  json["key"] = record.key;
  json["value"] = record.value;
  json["code"] = CodeName(record.code);
  json["called"] = record.called;
  json["returned"] = record.returned;
  json["client"] = text::ClientText(record.client);
  json["sequence"] = record.sequence;
  json["slot"] = record.slot;
  return json.dump();
}

Result<std::vector<Record>> ReadHistory(std::istream& lines) {
  return ReadLines<Record>(lines, "record of a history", RecordOf);
}

Result<std::vector<ChainBlock>> ReadChain(std::istream& lines) {
  Result<std::vector<ChainBlock>> chain = ReadLines<ChainBlock>(lines, "block", BlockOf);
  if (!chain.ok()) {
    return chain;
  }
  for (std::size_t i = 0; i < chain->size(); ++i) {
    if (chain.value()[i].slot != i) {
      return Status::Usage("line " + std::to_string(i + 1) + " holds block " +
                           std::to_string(chain.value()[i].slot) + ", not block " +
                           std::to_string(i) + ": the checker needs the chain from its genesis");
    }
  }
  return chain;
}

}  // namespace cairn::crash
