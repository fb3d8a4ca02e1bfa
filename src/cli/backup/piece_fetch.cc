#include "cli/backup/piece_fetch.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

/// The number of leading batches that are kept in flight or received.
constexpr std::size_t kPiecesAhead = 8;
/// Bounds memory use, because splitting batches pushes received ones out of the prefetch window.
constexpr std::ptrdiff_t kMostHeldPieces = 16;
constexpr Slot kFirstSpan = 16;
constexpr Slot kLongestSpan = 1024;
constexpr Micros kFetchSlice = 100'000;
/// Applies to a node without a connection. A connected but silent node gets the client's timeout.
constexpr Micros kUnconnectedTime = 500'000;

}  // namespace

PieceFetch::PieceFetch(client::Client* client, std::function<Micros()> now,
                       std::vector<NodeId> nodes, const api::BackupCall& call, Check check)
    : client_(client),
      now_(std::move(now)),
      nodes_(std::move(nodes)),
      rest_(call),
      check_(std::move(check)),
      span_(kFirstSpan),
      pieces_(1, Piece{call.first, call.last}) {}

Result<std::string_view> PieceFetch::Next() {
  std::optional<Micros> deadline;
  for (std::size_t failures = 1;; ++failures) {
    Status status = unread_.empty() ? AwaitPiece() : Status::Ok();
    status = status.ok() ? TakeItem() : status;
    if (status.ok()) {
      reasons_.clear();
      return item_;
    }
    if (status.code() == Code::kUsage) {
      return status;
    }
    reasons_[node()] = std::move(status);
    deadline = deadline.value_or(now_() + client_->timeout());
    if (failures % nodes_.size() == 0) {
      if (now_() >= *deadline) {
        return GiveUp();
      }
      client_->link(node()).Listen(now_() + kFetchSlice,
                                   [](const api::ClientReply&) { return false; });
    }
    Turn();
  }
}

Status PieceFetch::TakeItem() {
  Reader items(unread_);
  item_ = items.String();
  unread_.remove_prefix(unread_.size() - items.left());
  Status status = check_(rest_.first, item_);
  rest_.first += status.ok() ? 1 : 0;
  return status;
}

Status PieceFetch::AwaitPiece() {
  client::Link& link = client_->link(node());
  CAIRN_RETURN_IF_ERROR(Ask());
  for (Micros heard = now_(); pieces_.front().items.empty();) {
    std::optional<api::ClientReply> reply = link.Receive(now_() + kFetchSlice);
    const Micros now = now_();
    if (reply) {
      heard = now;
      CAIRN_RETURN_IF_ERROR(Take(*std::move(reply)));
      CAIRN_RETURN_IF_ERROR(Ask());
    } else if (const Micros to_connect = link.ProgressAt() ? kSecond : kUnconnectedTime;
               now >= link.RetryAt(heard, link.Connected() ? client_->timeout() : to_connect)) {
      return Status::Unavailable("it does not answer");
    }
  }
  items_ = std::move(pieces_.front().items);
  unread_ = items_;
  pieces_.pop_front();
  return Ask();
}

Status PieceFetch::Ask() {
  auto held =
      std::ranges::count_if(pieces_, [](const Piece& each) { return each.call.has_value(); });
  for (std::size_t i = 0; i < std::min(kPiecesAhead, pieces_.size()); ++i) {
    if (pieces_[i].call || (i > 0 && held >= kMostHeldPieces)) {
      continue;
    }
    if (const Piece whole = pieces_[i]; whole.last - whole.first >= span_) {
      pieces_[i].last = whole.first + span_ - 1;
      pieces_.insert(pieces_.begin() + static_cast<std::ptrdiff_t>(i + 1),
                     {whole.first + span_, whole.last});
    }
    const Result<std::uint64_t> call = client_->link(node()).Send(
        api::BackupCall{rest_.step, pieces_[i].first, pieces_[i].last, rest_.base, rest_.backup});
    if (!call.ok()) {
      return Status::Unavailable(call.status().message());
    }
    pieces_[i].call = call.value();
    ++held;
  }
  return Status::Ok();
}

Status PieceFetch::Take(api::ClientReply reply) {
  const auto piece = std::ranges::find(pieces_, reply.id, &Piece::call);
  if (reply.id != 0 && (piece == pieces_.end() || !piece->items.empty())) {
    return Status::Ok();  // a reply to an abandoned call
  }
  const Status sender = client_->link(node()).CheckSender(reply);
  Result<api::BackupPart> part =
      sender.ok() ? client::Expect<api::BackupPart>(std::move(reply.body)) : sender;
  if (!part.ok() || piece == pieces_.end()) {
    return part.status().code() == Code::kDenied ? part.status()
                                                 : Status::Unavailable(part.status().message());
  }
  Slot count = 0;
  Reader items(part->items);
  for (; items.ok() && items.left() > 0; ++count) {
    (void)items.String();
  }
  if (!items.ok() || count == 0 || count - 1 > piece->last - piece->first) {
    return Status::Integrity("it sent items that were not requested");
  }
  // Aim at three quarters of the reply limit, in case the next items are larger.
  span_ =
      std::clamp<Slot>(count * (kMaxCatchUpBytes / 4 * 3) / part->items.size(), 1, kLongestSpan);
  piece->items = std::move(part).value().items;
  if (const Slot end = piece->first + count - 1; end < piece->last) {
    const Piece rest{end + 1, std::exchange(piece->last, end)};
    pieces_.insert(piece + 1, rest);
  }
  return Status::Ok();
}

void PieceFetch::Turn() {
  client_->link(node()).Close();
  ++turn_;
  unread_ = {};
  pieces_.assign(1, Piece{rest_.first, rest_.last});
}

Status PieceFetch::GiveUp() const {
  Code code = Code::kUnavailable;
  std::string words =
      rest_.step == api::BackupCall::Step::kBlocks
          ? "no node sends the block at slot " + text::CountText(rest_.first)
          : "no node sends all of the checkpoint of slot " + text::CountText(rest_.base);
  for (const auto& [node, reason] : reasons_) {
    words += "; node " + std::to_string(node) + ": " + reason.message();
    code = std::max(code, reason.code());
  }
  return {code, words + "; see `cairn status`, and try again"};
}

}  // namespace cairn::cli
