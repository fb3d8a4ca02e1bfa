#include "core/chain/record.h"

#include <algorithm>
#include <string>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

Status TooLong(std::string_view what, std::size_t length, std::size_t limit) {
  return Status::Integrity("a " + std::string(what) + " of " + std::to_string(length) +
                           " bytes is over the limit of " + std::to_string(limit));
}

constexpr std::uint8_t kOwnLeases = 1;

/// A record has one encoding only, so one without an author has version 1.
Status DecodeAuthor(Reader& r, Request* request) {
  const std::uint8_t flags = r.U8();
  request->author = r.Who();
  if (!r.ok() || flags > kOwnLeases) {
    return Status::Integrity("a request has flags that this program does not know");
  }
  request->own_leases = flags == kOwnLeases;
  return request->author.IsNone() ? Status::Integrity("a request has an empty author")
                                  : Status::Ok();
}

std::string ValueDigest(std::string_view value) {
  const Hash digest = Sha256(value);
  return {digest.bytes.begin(), digest.bytes.end()};
}

}  // namespace

void AppendRecord(Writer& writer, const Request& request, std::string_view value) {
  if (request.author.IsNone()) {
    writer.U8(kRecordVersion);
  } else {
    writer.U8(kAuthoredVersion)
        .U8(request.own_leases ? kOwnLeases : 0)
        .Raw(ViewOf(request.author.bytes));
  }
  writer.U64(request.client)
      .U64(request.sequence)
      .U64(request.first_open)
      .U64(request.session_base)
      .U8(static_cast<std::uint8_t>(request.op))
      .String(request.key)
      .String(value);
}

Result<Request> DecodeRecord(std::string_view bytes) {
  Request request;
  if (Status status = DecodeRecordInto(bytes, &request); !status.ok()) {
    return status;
  }
  return request;
}

Status DecodeRecordInto(std::string_view bytes, Request* request) {
  Reader r(bytes);
  const std::uint8_t version = r.U8();
  if (r.ok() && version != kRecordVersion && version != kAuthoredVersion) {
    return Status::Integrity("a request has format version " + std::to_string(version) +
                             ", and this program reads versions up to " +
                             std::to_string(kAuthoredVersion));
  }
  request->author = {};
  request->own_leases = false;
  if (version == kAuthoredVersion) {
    if (Status status = DecodeAuthor(r, request); !status.ok()) {
      return status;
    }
  }
  request->client = r.U64();
  request->sequence = r.U64();
  request->first_open = r.U64();
  request->session_base = r.U64();
  request->op = static_cast<Op>(r.U8());
  const std::string_view key = r.String();
  const std::string_view value = r.String();
  if (!r.AtEnd()) {
    return Status::Integrity("a request's lengths do not add up");
  }
  // Checked before the copies: data over the limit must not take memory.
  if (key.size() > kMaxKeyBytes) {
    return TooLong("key", key.size(), kMaxKeyBytes);
  }
  if (value.size() > kMaxValueBytes) {
    return TooLong("value", value.size(), kMaxValueBytes);
  }
  request->key = key;
  request->value = value;
  return Status::Ok();
}

std::string HiddenRecord(const Hash& leaf) {
  return Writer().U8(kHiddenVersion).Digest(leaf).Take();
}

bool IsHidden(std::string_view record) {
  return record.size() == kHiddenRecordBytes && record.front() == kHiddenVersion;
}

Hash LeafOfHidden(std::string_view record) { return Reader(record.substr(1)).Digest(); }

Status CheckRequest(const Request& request, Slot slot, std::string* committed) {
  const api::OperationInfo* row = api::FindOperation(request.op);
  if (row == nullptr) {
    return Status::Integrity("operation " + std::to_string(static_cast<int>(request.op)) +
                             " is unknown to this program");
  }
  if (slot < row->first_slot || (row->last_slot && slot > *row->last_slot)) {
    return Status::Integrity("a " + std::string(row->name) + " request is at slot " +
                             std::to_string(slot) + ", where it is not allowed");
  }
  if (request.key.size() > kMaxKeyBytes) {
    return TooLong("key", request.key.size(), kMaxKeyBytes);
  }
  if (request.value.size() > kMaxValueBytes) {
    return TooLong("value", request.value.size(), kMaxValueBytes);
  }
  if (committed != nullptr && api::IsTransaction(request.op)) {
    const Result<api::Transaction> transaction = api::DecodeTransaction(request.value, ValueDigest);
    if (!transaction.ok()) {
      return Status::Integrity(transaction.status().message());
    }
    *committed = api::EncodeTransaction(transaction.value());
    return Status::Ok();
  }
  const Status body =
      row->is_client_op && !row->has_key ? api::CheckBody(request.op, request.value) : Status::Ok();
  return body.ok() ? Status::Ok() : Status::Integrity(body.message());
}

std::string CommittedForm(const Request& request) {
  if (!api::IsTransaction(request.op)) {
    return {};
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(request.value, ValueDigest);
  CAIRN_CHECK(transaction.ok(), "a block holds checked requests only");
  return api::EncodeTransaction(transaction.value());
}

Hash DigestOf(const Request& request) {
  return Sha256(api::IsTransaction(request.op) ? CommittedForm(request) : request.value);
}

}  // namespace cairn::chain
