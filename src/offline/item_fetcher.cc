#include "offline/item_fetcher.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "formats/backup/frame_contents.h"

namespace cairn::offline {
namespace {

/// The number of leading batches that are kept in flight or received.
constexpr std::size_t kPrefetchBatches = 8;
/// Bounds memory use, because splitting batches pushes received ones out of the prefetch window.
constexpr std::ptrdiff_t kMaxRequestedBatches = 16;
constexpr Slot kInitialBatchItems = 16;
constexpr Slot kMaxBatchItems = 1024;
constexpr Micros kFetchPollInterval = 100'000;
/// Applies to a node without a connection. A connected but silent node gets the client's timeout.
constexpr Micros kFetchConnectTimeout = 500'000;

Result<checkpoint::IndexPtr> FetchBaseIndex(client::Client* client,
                                            const std::function<Micros()>& now,
                                            const BackupNodes& nodes) {
  const backup::BaseDescriptor& base = nodes.base;
  const std::uint64_t chunks = backup::IndexChunkCount(base.index_bytes);
  std::string bytes;
  ItemFetcher fetcher(
      client, now, nodes.order, {api::BackupCall::Step::kIndex, 0, chunks - 1, base.slot, nodes.id},
      [&](std::uint64_t, std::string_view chunk) {
        return chunk.size() == std::min<std::uint64_t>(backup::kIndexChunkBytes,
                                                       base.index_bytes - bytes.size())
                   ? Status::Ok()
                   : Status::Integrity("its piece of the index has the wrong length");
      });
  while (bytes.size() < base.index_bytes) {
    const Result<std::string_view> chunk = fetcher.Next();
    CAIRN_RETURN_IF_ERROR(chunk.status());
    bytes += chunk.value();
  }
  const Result<checkpoint::IndexPtr> index = backup::ReadBaseIndex(bytes, base);
  return index.status().code() != Code::kIntegrity
             ? index
             : Status::Integrity("node " + std::to_string(fetcher.node()) +
                                 " sent an invalid checkpoint: " + index.status().message() +
                                 "; name another node with --node");
}

}  // namespace

ItemFetcher::ItemFetcher(client::Client* client, std::function<Micros()> now,
                         std::vector<NodeId> nodes, const api::BackupCall& call, Validator validate)
    : client_(client),
      now_(std::move(now)),
      nodes_(std::move(nodes)),
      remaining_(call),
      validate_(std::move(validate)),
      batch_size_(kInitialBatchItems),
      batches_(1, Batch{call.first, call.last}) {}

Result<std::string_view> ItemFetcher::Next() {
  std::optional<Micros> deadline;
  for (std::size_t failures = 1;; ++failures) {
    Status status = unread_.empty() ? AwaitBatch() : Status::Ok();
    status = status.ok() ? TakeItem() : status;
    if (status.ok()) {
      errors_.clear();
      return item_;
    }
    if (status.code() == Code::kUsage) {
      return status;
    }
    errors_[node()] = std::move(status);
    deadline = deadline.value_or(now_() + client_->timeout());
    if (failures % nodes_.size() == 0) {
      if (now_() >= *deadline) {
        return CombinedError();
      }
      client_->environment().sleep(kFetchPollInterval);
    }
    SwitchNode();
  }
}

Status ItemFetcher::TakeItem() {
  Reader items(unread_);
  item_ = items.String();
  unread_.remove_prefix(unread_.size() - items.left());
  Status status = validate_(remaining_.first, item_);
  remaining_.first += status.ok() ? 1 : 0;
  return status;
}

Status ItemFetcher::AwaitBatch() {
  client::Link& link = client_->link(node());
  CAIRN_RETURN_IF_ERROR(SendRequests());
  for (Micros last_reply_at = now_(); batches_.front().items.empty();) {
    std::optional<api::ClientReply> reply = link.Receive(now_() + kFetchPollInterval);
    const Micros now = now_();
    if (reply) {
      last_reply_at = now;
      CAIRN_RETURN_IF_ERROR(OnReply(*std::move(reply)));
      CAIRN_RETURN_IF_ERROR(SendRequests());
    } else if (const Micros connect_timeout = link.ProgressAt() ? kSecond : kFetchConnectTimeout;
               now >= link.RetryAt(last_reply_at,
                                   link.Connected() ? client_->timeout() : connect_timeout)) {
      return Status::Unavailable("it does not answer");
    }
  }
  items_ = std::move(batches_.front().items);
  unread_ = items_;
  batches_.pop_front();
  return SendRequests();
}

Status ItemFetcher::SendRequests() {
  auto requested =
      std::ranges::count_if(batches_, [](const Batch& batch) { return batch.call.has_value(); });
  for (std::size_t i = 0; i < std::min(kPrefetchBatches, batches_.size()); ++i) {
    if (batches_[i].call || (i > 0 && requested >= kMaxRequestedBatches)) {
      continue;
    }
    if (const Batch whole = batches_[i]; whole.last - whole.first >= batch_size_) {
      batches_[i].last = whole.first + batch_size_ - 1;
      batches_.insert(batches_.begin() + static_cast<std::ptrdiff_t>(i + 1),
                      {whole.first + batch_size_, whole.last});
    }
    const Result<std::uint64_t> call = client_->link(node()).Send(api::BackupCall{
        remaining_.step, batches_[i].first, batches_[i].last, remaining_.base, remaining_.backup});
    if (!call.ok()) {
      return Status::Unavailable(call.status().message());
    }
    batches_[i].call = call.value();
    ++requested;
  }
  return Status::Ok();
}

Status ItemFetcher::OnReply(api::ClientReply reply) {
  const auto batch = std::ranges::find(batches_, reply.id, &Batch::call);
  if (reply.id != 0 && (batch == batches_.end() || !batch->items.empty())) {
    return Status::Ok();  // a reply to an abandoned call
  }
  const Status sender = client_->link(node()).CheckSender(reply);
  Result<api::BackupPart> part =
      sender.ok() ? client::Expect<api::BackupPart>(std::move(reply.body)) : sender;
  if (!part.ok() || batch == batches_.end()) {
    return part.status().code() == Code::kDenied ? part.status()
                                                 : Status::Unavailable(part.status().message());
  }
  Slot count = 0;
  Reader items(part->items);
  for (; items.ok() && items.left() > 0; ++count) {
    (void)items.String();
  }
  if (!items.ok() || count == 0 || count - 1 > batch->last - batch->first) {
    return Status::Integrity("it sent items that were not requested");
  }
  // Aim at three quarters of the reply limit, in case the next items are larger.
  batch_size_ =
      std::clamp<Slot>(count * (kMaxCatchUpBytes / 4 * 3) / part->items.size(), 1, kMaxBatchItems);
  batch->items = std::move(part).value().items;
  if (const Slot end = batch->first + count - 1; end < batch->last) {
    const Batch rest{end + 1, std::exchange(batch->last, end)};
    batches_.insert(batch + 1, rest);
  }
  return Status::Ok();
}

void ItemFetcher::SwitchNode() {
  client_->link(node()).Close();
  ++node_index_;
  unread_ = {};
  batches_.assign(1, Batch{remaining_.first, remaining_.last});
}

Status ItemFetcher::CombinedError() const {
  Code code = Code::kUnavailable;
  std::string message =
      remaining_.step == api::BackupCall::Step::kBlocks
          ? "no node sends the block at slot " + text::CountText(remaining_.first)
          : "no node sends all of the checkpoint of slot " + text::CountText(remaining_.base);
  for (const auto& [node, error] : errors_) {
    message += "; node " + std::to_string(node) + ": " + error.message();
    code = std::max(code, error.code());
  }
  return {code, message + "; see `cairn status`, and try again"};
}

BlockFetcher::BlockFetcher(client::Client* client, std::function<Micros()> now,
                           std::vector<NodeId> nodes, const backup::StartFrame& start, Slot base,
                           std::uint64_t id)
    : parent_(base == 0 ? std::optional(start.parent) : std::nullopt),
      items_(client, std::move(now), std::move(nodes),
             {.first = base == 0 ? start.first : base + 1, .last = start.last, .backup = id},
             std::bind_front(&BlockFetcher::ValidateBlock, this)) {}

Result<const Block*> BlockFetcher::Next() {
  const Status status = items_.Next().status();
  return status.ok() ? Result<const Block*>(block_.get()) : status;
}

Status BlockFetcher::ValidateBlock(Slot slot, std::string_view encoded) {
  Result<BlockPtr> block =
      backup::ReadBlock(encoded, std::const_pointer_cast<Block>(std::exchange(block_, nullptr)));
  CAIRN_RETURN_IF_ERROR(block.status());
  block_ = std::move(block).value();
  if (block_->slot() != slot || (parent_ && block_->header.parent != *parent_)) {
    return Status::Integrity("its block does not link to the previous one");
  }
  parent_ = block_->hash;
  return Status::Ok();
}

Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t total, NodeId node)>& progress) {
  const Result<checkpoint::IndexPtr> fetched = FetchBaseIndex(client, now, nodes);
  CAIRN_RETURN_IF_ERROR(fetched.status());
  const checkpoint::Index& index = *fetched.value();
  ItemFetcher fetcher(
      client, now, nodes.order,
      {api::BackupCall::Step::kParts, 0, index.part_count() - 1, index.slot(), nodes.id},
      [&index](std::uint64_t number, std::string_view part) {
        return index.CheckPart(number, part);
      });
  Status status = writer->AddIndex(index);
  for (std::size_t number = 0; status.ok() && number < index.part_count(); ++number) {
    const Result<std::string_view> part = fetcher.Next();
    status = part.ok() ? writer->AddPart(part.value()) : part.status();
    progress(index.PartOffset(number), index.file_bytes(), fetcher.node());
  }
  return status;
}

}  // namespace cairn::offline
