#include "net/codec/shared_codec.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <span>
#include <utility>

#include "api/operation.h"
#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"

namespace cairn::net {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr int kMaxNesting = 16;
// In frames the fields from this number on are messages; in messages they are bodies.
constexpr int kFirstBodyField = 16;
// The field of the messages, in all envelopes.
constexpr int kMessagesField = 32;
// Fields that an envelope may have in addition to its messages.
constexpr std::size_t kHeaderFields = kFirstBodyField;
// No valid message has more than this many fields in addition to its blocks, and no block is
// smaller than its header, which has at least this many bytes.
constexpr std::size_t kMaxFields = 64;
constexpr std::size_t kMinBlockBytes = 100;
// Enough for some hundred messages without blocks or large values.
constexpr std::size_t kArenaBytes = std::size_t{64} * 1024;
// A larger batch frees its memory, because there is one batch for each connection.
constexpr std::size_t kKeptBytes = std::size_t{16} * 1024;

std::span<const std::uint8_t> Octets(std::string_view bytes) {
  return {reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()};
}

enum class Level { kBody, kMessage, kFrame };

// Subtracts each field from `budget`; false if it is used up or the bytes are invalid. A message
// and its body share the budget that follows from the message's size.
bool WalkFields(std::string_view bytes, Level level, std::size_t* budget) {
  const auto octets = Octets(bytes);
  CodedInputStream in(octets.data(), static_cast<int>(octets.size()));
  while (const std::uint32_t tag = in.ReadTag()) {
    if (*budget == 0) {
      return false;
    }
    --*budget;
    const bool deeper =
        level != Level::kBody && WireFormatLite::GetTagFieldNumber(tag) >= kFirstBodyField &&
        WireFormatLite::GetTagWireType(tag) == WireFormatLite::WIRETYPE_LENGTH_DELIMITED;
    if (!deeper) {
      if (!WireFormatLite::SkipField(&in, tag)) {
        return false;
      }
      continue;
    }
    std::uint32_t length = 0;
    if (!in.ReadVarint32(&length)) {
      return false;
    }
    const auto at = static_cast<std::size_t>(in.CurrentPosition());
    if (length > bytes.size() - at) {
      return false;
    }
    const std::string_view inner = bytes.substr(at, length);
    std::size_t own = kMaxFields + length / kMinBlockBytes;
    const bool plausible = level == Level::kFrame ? WalkFields(inner, Level::kMessage, &own)
                                                  : WalkFields(inner, Level::kBody, budget);
    if (!plausible || !in.Skip(static_cast<int>(length))) {
      return false;
    }
  }
  return in.ConsumedEntireMessage();
}

void RequireSize(const char* what, const std::string& bytes, std::size_t limit, FieldCheck& check) {
  if (bytes.size() > limit) {
    check.Fail(std::string("its ") + what + " has " + std::to_string(bytes.size()) +
               " bytes, and the limit is " + std::to_string(limit));
  }
}

Status TooLarge(std::size_t size, std::size_t limit) {
  return Status::Usage("a message of " + std::to_string(size) +
                       " bytes is not sent, for the limit is " + std::to_string(limit));
}

Status NoMemory(std::size_t size) {
  return Status::Other("no memory for a message of " + std::to_string(size) + " bytes");
}

BlockPtr CheckedBlock(Result<BlockPtr> block, FieldCheck& check) {
  if (!block.ok()) {
    check.Fail(block.status().message());
    return nullptr;
  }
  check.Require(block->get()->slot() < kMaxPlausible, "it holds a block that no chain has reached");
  return std::move(block).value();
}

constexpr std::uint32_t kMessagesTag =
    static_cast<std::uint32_t>(kMessagesField) << 3 | WireFormatLite::WIRETYPE_LENGTH_DELIMITED;

/// The bytes that the message takes in a frame.
std::size_t FieldSizeOf(const google::protobuf::MessageLite& message) {
  const std::size_t size = message.ByteSizeLong();
  return CodedOutputStream::VarintSize32(kMessagesTag) + CodedOutputStream::VarintSize64(size) +
         size;
}

/// Requires: FieldSizeOf has given the size of `to`.
void PutField(const google::protobuf::MessageLite& message, std::span<std::uint8_t> to) {
  std::uint8_t* end = CodedOutputStream::WriteTagToArray(kMessagesTag, to.data());
  end = CodedOutputStream::WriteVarint32ToArray(static_cast<std::uint32_t>(message.GetCachedSize()),
                                                end);
  end = message.SerializeWithCachedSizesToArray(end);
  CAIRN_CHECK(end == to.data() + to.size(), "a message is as long as it said");
}

}  // namespace

bool PlausibleShape(std::string_view bytes) {
  if (bytes.size() > static_cast<std::size_t>(std::numeric_limits<int>::max())) {
    return false;
  }
  std::size_t budget = kHeaderFields + kMaxBatch;
  return WalkFields(bytes, Level::kFrame, &budget);
}

bool ParseBounded(std::string_view bytes, google::protobuf::MessageLite& message) {
  const auto octets = Octets(bytes);
  CodedInputStream in(octets.data(), static_cast<int>(octets.size()));
  in.SetRecursionLimit(kMaxNesting);
  return message.ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

Status WriteTo(const google::protobuf::MessageLite& message, std::size_t limit,
               const Allocate& allocate) {
  const std::size_t size = message.ByteSizeLong();
  if (size > limit) {
    return TooLarge(size, limit);
  }
  std::uint8_t* memory = allocate(size);
  if (memory == nullptr) {
    return NoMemory(size);
  }
  const std::uint8_t* end = message.SerializeWithCachedSizesToArray(memory);
  CAIRN_CHECK(end == memory + size, "a message is as long as it said");
  return Status::Ok();
}

FrameArena::FrameArena()
    : first_block_(std::make_unique_for_overwrite<char[]>(kArenaBytes)),
      arena_(first_block_.get(), kArenaBytes) {}

BlockLoan::~BlockLoan() {
  for (Field* field : fields_) {
    field->UnsafeArenaExtractSubrange(0, field->size(), nullptr);
  }
}

void BlockLoan::Lend(std::span<const BlockPtr> blocks, Field* field) {
  CAIRN_CHECK(field->empty(), "blocks are lent to an empty field");
  fields_.push_back(field);
  field->Reserve(static_cast<int>(blocks.size()));
  for (const BlockPtr& block : blocks) {
    field->UnsafeArenaAddAllocated(const_cast<std::string*>(&block->encoded));
  }
}

Batch::Batch(const google::protobuf::MessageLite& header, std::size_t limit)
    : header_(header.SerializeAsString()), limit_(limit), bytes_(header_) {}

bool Batch::Fits(std::size_t bytes) const {
  return messages_ == 0 || (messages_ < kMaxBatch && bytes_.size() + bytes <= kBatchBytes);
}

Status Batch::Add(const google::protobuf::MessageLite& message) {
  const std::size_t before = bytes_.size();
  const std::size_t size = FieldSizeOf(message);
  if (before + size > limit_) {
    return TooLarge(before + size, limit_);
  }
  bytes_.resize(before + size);
  PutField(message, {reinterpret_cast<std::uint8_t*>(bytes_.data()) + before, size});
  ++messages_;
  return Status::Ok();
}

Status Batch::Write(const Allocate& allocate, const google::protobuf::MessageLite* last) {
  const std::size_t size = bytes_.size() + (last == nullptr ? 0 : FieldSizeOf(*last));
  if (size > limit_) {
    return TooLarge(size, limit_);
  }
  std::uint8_t* memory = allocate(size);
  if (memory == nullptr) {
    return NoMemory(size);
  }
  // std::copy between these two types copies byte by byte: a quarter of the work for a large value.
  std::memcpy(memory, bytes_.data(), bytes_.size());
  if (last != nullptr) {
    PutField(*last, std::span(memory, size).subspan(bytes_.size()));
  }
  Reset();
  return Status::Ok();
}

void Batch::Reset() {
  bytes_.resize(header_.size());
  if (bytes_.capacity() > kKeptBytes) {
    bytes_.shrink_to_fit();
  }
  messages_ = 0;
}

void Fill(const Ballot& from, wire::Ballot* to) {
  to->set_round(from.round);
  to->set_node(from.node);
  to->set_incarnation(from.incarnation);
}

void Fill(const Request& from, wire::Request* to) {
  to->set_client(from.client);
  to->set_sequence(from.sequence);
  to->set_first_open(from.first_open);
  to->set_session_base(from.session_base);
  to->set_op(static_cast<wire::Op>(from.op));
  to->set_key(from.key);
  to->set_value(from.value);
  to->set_author(ToBytes(from.author));
  to->set_own_leases(from.own_leases);
}

void Fill(const api::Answer& from, wire::Answer* to) {
  to->set_code(static_cast<wire::Code>(from.code));
  to->set_message(from.message.substr(0, kMaxTextBytes));
  to->set_slot(from.slot);
  to->set_value(from.value);
  to->set_leader(from.leader);
  to->set_revision(from.revision);
  to->set_refusal(static_cast<std::uint32_t>(from.refusal));
  if (!from.message.empty() || from.reason != Reason::kNone) {
    to->set_reason(static_cast<std::uint32_t>(from.reason));
  }
}

std::string ToBytes(const Hash& hash) { return {hash.bytes.begin(), hash.bytes.end()}; }

std::string ToBytes(const Author& author) {
  return author.IsNone() ? std::string() : std::string(ViewOf(author.bytes));
}

Slot CheckedSlot(std::uint64_t slot, FieldCheck& check) {
  check.Require(slot < kMaxPlausible, "it names a slot that no chain has reached");
  return slot;
}

NodeId CheckedNode(std::uint32_t node, FieldCheck& check) {
  check.Require(node <= kMaxNodes, "it names a node that no cluster can have");
  return node;
}

NodeId CheckedNodeNotNone(std::uint32_t node, FieldCheck& check) {
  check.Require(node != 0, "it names no node");
  return CheckedNode(node, check);
}

Hash CheckedHash(const std::string& bytes, FieldCheck& check) {
  Hash hash;
  check.Require(bytes.size() == hash.bytes.size(), "a hash in it is not 32 bytes long");
  if (bytes.size() == hash.bytes.size()) {
    std::copy(bytes.begin(), bytes.end(), hash.bytes.begin());
  }
  return hash;
}

Author CheckedAuthor(const std::string& bytes, FieldCheck& check) {
  Author author;
  check.Require(bytes.empty() || bytes.size() == author.bytes.size(),
                "an author in it has another length than 16 bytes");
  return bytes.size() == author.bytes.size() ? Reader(bytes).Who() : author;
}

std::optional<Hash> CheckedHashOrNone(const std::string& bytes, FieldCheck& check) {
  return bytes.empty() ? std::nullopt : std::optional(CheckedHash(bytes, check));
}

std::string CheckedKey(std::string* key, FieldCheck& check) {
  RequireSize("key", *key, kMaxKeyBytes, check);
  return check.ok() ? std::move(*key) : std::string();
}

std::string CheckedBound(std::string* bound, FieldCheck& check) {
  check.Require(bound->size() <= kMaxKeyBytes + 1, "it names a range by more than a key can have");
  return check.ok() ? std::move(*bound) : std::string();
}

std::string CheckedText(std::string* text, FieldCheck& check) {
  RequireSize("text", *text, kMaxTextBytes, check);
  return check.ok() ? std::move(*text) : std::string();
}

Ballot CheckedBallot(const wire::Ballot& from, FieldCheck& check) {
  check.Require(from.round() < kMaxPlausible, "it names a ballot that no election has reached");
  return {from.round(), CheckedNode(from.node(), check), from.incarnation()};
}

Ballot CheckedBallotNotNone(const wire::Ballot& from, FieldCheck& check) {
  check.Require(from.round() != 0 && from.node() != 0, "it names no ballot");
  return CheckedBallot(from, check);
}

Request CheckedRequest(wire::Request* from, FieldCheck& check) {
  check.Require(from->sequence() < kMaxPlausible && from->first_open() < kMaxPlausible,
                "its request bears a sequence number that no session has reached");
  check.Require(from->op() > 0 && from->op() <= std::numeric_limits<std::uint8_t>::max(),
                "its request names no operation");
  Request request;
  if (!check.ok()) {
    return request;
  }
  request.client = from->client();
  request.sequence = from->sequence();
  request.first_open = from->first_open();
  request.session_base = CheckedSlot(from->session_base(), check);
  request.op = static_cast<Op>(from->op());
  request.key = std::move(*from->mutable_key());
  request.value = std::move(*from->mutable_value());
  request.author = CheckedAuthor(from->author(), check);
  request.own_leases = from->own_leases() && !request.author.IsNone();
  if (const Status status = api::CheckRequest(request); !status.ok()) {
    check.Fail("its request can't be done: " + status.message());
  }
  return request;
}

void Fill(const RetentionPolicy& from, wire::RetentionPolicy* to) {
  to->set_kind(static_cast<wire::RetentionPolicy::Kind>(from.kind));
  to->set_seconds(from.seconds);
  to->set_drop_hashes(from.drop_hashes);
}

RetentionPolicy CheckedPolicy(const wire::RetentionPolicy& from, FieldCheck& check) {
  if (!wire::RetentionPolicy::Kind_IsValid(from.kind())) {
    check.Fail("it has a policy that this version does not know");
    return {};
  }
  const RetentionPolicy policy{static_cast<RetentionPolicy::Kind>(from.kind()), from.seconds(),
                               from.drop_hashes()};
  if (const Status status = CheckPolicy(policy); !status.ok()) {
    check.Fail(status.message());
  }
  return policy;
}

void Fill(const MemberAddress& from, wire::MemberAddress* to) {
  to->set_host(from.host);
  to->set_client_port(from.client_port);
  to->set_peer_port(from.peer_port);
  to->set_http_port(from.http_port);
  to->set_etcd_port(from.etcd_port);
  to->set_name(from.name);
  if (from.key != LinkKey{}) {
    to->set_key(ToBytes(Hash{from.key}));
  }
}

MemberAddress CheckedAddress(const wire::MemberAddress& from, FieldCheck& check) {
  const auto port = [&check](std::uint32_t number) {
    check.Require(number >> 16 == 0, "it names a port above 65,535");
    return static_cast<std::uint16_t>(number);
  };
  check.Require(from.host().size() <= kMaxHostBytes, "it names a host of more than 255 bytes");
  check.Require(from.name().size() <= kMaxMemberNameBytes, "it has a name of more than 64 bytes");
  return {.host = from.host().substr(0, kMaxHostBytes),
          .client_port = port(from.client_port()),
          .peer_port = port(from.peer_port()),
          .http_port = port(from.http_port()),
          .etcd_port = port(from.etcd_port()),
          .key = CheckedHashOrNone(from.key(), check).value_or(Hash{}).bytes,
          .name = from.name().substr(0, kMaxMemberNameBytes)};
}

void Fill(const api::ManageCall& from, wire::ManageCall* to) {
  to->set_kind(static_cast<wire::ManageCall::Kind>(from.kind));
  to->set_node(from.node);
  to->set_version(from.version);
  to->set_without(from.skipped_nodes);
  if (from.policy != RetentionPolicy{}) {
    Fill(from.policy, to->mutable_policy());
  }
  to->set_slot(from.slot);
  if (from.address != MemberAddress{}) {
    Fill(from.address, to->mutable_address());
  }
  to->set_learner(from.learner);
  to->set_if_ready(from.if_ready);
  to->set_reserves(from.reserves);
}

api::ManageCall CheckedManage(const wire::ManageCall& from, FieldCheck& check) {
  using Kind = api::ManageCall::Kind;
  const bool is_known = from.kind() > 0 && from.kind() <= static_cast<int>(Kind::kLast);
  check.Require(is_known, "it asks for what this version does not know");
  check.Require(from.without() % 2 == 0 && from.without() >> (kMaxNodes + 1) == 0,
                "it leaves out a node that no cluster can have");
  return {
      .kind = is_known ? static_cast<Kind>(from.kind()) : Kind::kLead,
      // The leader tells an admin why it adds no tenth node.
      .node = from.kind() == wire::ManageCall::ADD ? from.node() : CheckedNode(from.node(), check),
      .version = from.version(),
      .skipped_nodes = from.without(),
      .policy = CheckedPolicy(from.policy(), check),
      .slot = CheckedSlot(from.slot(), check),
      .address = CheckedAddress(from.address(), check),
      .learner = from.learner(),
      .if_ready = from.if_ready(),
      .reserves = from.reserves()};
}

api::Answer CheckedAnswer(wire::Answer* from, FieldCheck& check) {
  const int code = from->code();
  check.Require(code >= 0 && code <= static_cast<int>(Code::kLast),
                "its answer has a code that this version does not know");
  RequireSize("value", from->value(), kMaxAnswerBytes, check);
  api::Answer answer;
  if (!from->message().empty()) {
    answer.message = CheckedText(from->mutable_message(), check);
  }
  answer.slot = CheckedSlot(from->slot(), check);
  answer.leader = CheckedNode(from->leader(), check);
  answer.revision = from->revision();
  if (from->refusal() <= static_cast<std::uint32_t>(api::ChangeRefusal::kLast)) {
    answer.refusal = static_cast<api::ChangeRefusal>(from->refusal());
  }
  if (check.ok()) {
    answer.code = static_cast<Code>(code);
    // An unknown reason is kept, so that a follower forwards it.
    if (from->reason() <= std::numeric_limits<std::uint8_t>::max()) {
      answer.reason = static_cast<Reason>(from->reason());
    }
    if (!from->value().empty()) {
      answer.value = std::move(*from->mutable_value());
    }
  }
  return answer;
}

BlockPtr CheckedOneBlock(BlockLoan::Field* field, FieldCheck& check) {
  check.Require(field->size() == 1, "it does not hold exactly one block");
  if (!check.ok()) {
    return nullptr;
  }
  const auto block = std::make_shared<Block>();
  block->encoded = std::move(*field->Mutable(0));
  return CheckedBlock(chain::DecodeBlock(block->encoded, block), check);
}

std::vector<BlockPtr> CheckedBlocks(const BlockLoan::Field& field, FieldCheck& check, bool masked) {
  std::vector<BlockPtr> blocks;
  blocks.reserve(static_cast<std::size_t>(field.size()));
  for (const std::string& bytes : field) {
    BlockPtr block =
        CheckedBlock(masked ? chain::DecodeMasked(bytes) : chain::DecodeBlock(bytes), check);
    if (check.ok() && !blocks.empty()) {
      if (Status link = chain::VerifyLink(*blocks.back(), *block); !link.ok()) {
        check.Fail(link.message());
      }
    }
    if (!check.ok()) {
      return {};
    }
    blocks.push_back(std::move(block));
  }
  return blocks;
}

}  // namespace cairn::net
