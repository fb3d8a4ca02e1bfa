#include "core/replica/transfer/file_fetch.h"

#include <algorithm>
#include <utility>

namespace cairn::replica {
namespace {

/// The next request is chosen among this many parts, which bounds the time of a call.
constexpr std::size_t kPartsInView = 256;
/// After this many answers of the wrong length for one part, the index is assumed to be wrong.
constexpr unsigned kMostMisfits = 3;

std::uint32_t BitOfPeer(NodeId node) { return 1U << node; }

}  // namespace

Part PieceOfIndex(const FetchPart& ask, std::string_view index) {
  return {ask.slot, true, ask.at, index.size(),
          ask.at < index.size() ? std::string(index.substr(ask.at, kIndexPieceBytes)) : ""};
}

FileFetch::FileFetch(const Base& base, Micros now) : base_(base), progress_at_(now) {}

FileFetch::FileFetch(const Base& base, checkpoint::IndexPtr index,
                     std::span<const std::size_t> parts, Micros now)
    : base_(base),
      mends_(true),
      progress_at_(now),
      index_(std::move(index)),
      planned_(index_->parts()) {
  Add(parts);
}

void FileFetch::Add(std::span<const std::size_t> parts) {
  for (const std::size_t part : parts) {
    if (part < planned_) {
      wanted_.try_emplace(part);
    }
  }
}

std::vector<Outbound> FileFetch::Ask(std::span<const NodeId> peers, Micros patience, Micros now,
                                     const Arrivals& arrivals) {
  std::vector<Outbound> questions;
  if (index_ == nullptr) {
    if (!index_asked_at_ || now >= arrivals.Since(index_from_, *index_asked_at_) + patience) {
      AskForIndex(peers, patience, now, &questions);
    }
    return questions;
  }
  for (const auto& [node, peer] : peers_) {
    if (!peer.asked.empty() && now >= arrivals.Since(node, peer.since) + patience) {
      Fail(node, now);
    }
  }
  while (planned_ < parts() && wanted_.size() < kPartsInView) {
    wanted_.try_emplace(planned_++);
  }
  // Assign parts round-robin, so that all peers share even a small file.
  for (bool more = true; more;) {
    more = false;
    for (const NodeId node : peers) {
      const auto part = Rests(node, patience, now) ? std::nullopt : NextFor(node);
      if (part) {
        Peer& peer = peers_[node];
        peer.since = peer.asked.empty() ? now : peer.since;
        peer.asked.insert(*part);
        wanted_.at(*part).asked = node;
        questions.push_back({node, FetchPart{base_.slot, base_.digest, false, *part}});
        more = true;
      }
    }
  }
  return questions;
}

bool FileFetch::Rests(NodeId node, Micros patience, Micros now) {
  const Peer& peer = peers_[node];
  return peer.failed && now - peer.since < patience;
}

void FileFetch::AskForIndex(std::span<const NodeId> peers, Micros patience, Micros now,
                            std::vector<Outbound>* questions) {
  if (index_asked_at_) {
    Fail(index_from_, now);
    index_asked_at_.reset();
  }
  // Stay with a peer that answers. Otherwise prefer the peer that failed longest ago, or never.
  NodeId chosen = 0;
  for (const NodeId node : peers) {
    if (node == index_from_ && !peers_[node].failed) {
      chosen = node;
      break;
    }
    if (!Rests(node, patience, now) && (chosen == 0 || peers_[node].since < peers_[chosen].since)) {
      chosen = node;
    }
  }
  if (chosen != 0) {
    index_from_ = chosen;
    index_asked_at_ = now;
    questions->push_back({chosen, FetchPart{base_.slot, base_.digest, true, NextPiece()}});
  }
}

std::optional<std::size_t> FileFetch::NextFor(NodeId node) {
  const Peer& peer = peers_[node];
  if (peer.asked.size() >= (peer.failed ? 1 : kPartsAPeer)) {
    return std::nullopt;
  }
  std::size_t bytes = 0;
  for (const std::size_t part : peer.asked) {
    bytes += index_->LengthOf(part);
  }
  const auto end = std::ranges::next(wanted_.begin(), kPartsInView, wanted_.end());
  const auto next = std::find_if(wanted_.begin(), end, [&](const auto& part) {
    return part.second.asked == 0 && (part.second.not_from & BitOfPeer(node)) == 0;
  });
  if (next != end) {
    const bool fits = bytes == 0 || bytes + index_->LengthOf(next->first) <= kBytesAPeer;
    return fits ? std::optional(next->first) : std::nullopt;
  }
  if (peer.asked.empty()) {  // An idle peer may retry the parts that it failed to send.
    std::for_each(wanted_.begin(), end,
                  [&](auto& part) { part.second.not_from &= ~BitOfPeer(node); });
  }
  return std::nullopt;
}

void FileFetch::Take(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps) {
  if (part.slot != base_.slot || part.of_index != (index_ == nullptr)) {
    return;
  }
  if (part.of_index) {
    TakeIndex(from, part, now, steps);
  } else {
    TakePart(from, part, now, steps);
  }
}

void FileFetch::TakeIndex(NodeId from, const Part& piece, Micros now,
                          std::vector<FileStep>* steps) {
  // Only the last chunk may be short, which also bounds the number of chunks.
  const bool fits =
      piece.at < piece.index_bytes && piece.index_bytes <= checkpoint::kMaxIndexBytes &&
      piece.bytes.size() == std::min<std::uint64_t>(kIndexPieceBytes, piece.index_bytes - piece.at);
  if (piece.at != NextPiece() || (!fits && from != index_from_)) {
    return;
  }
  index_asked_at_.reset();
  index_from_ = from;
  if (!fits) {
    Fail(from, now);
    return;
  }
  peers_[from].failed = false;
  if (!index_so_far_) {
    index_so_far_.emplace(piece.index_bytes);
    index_begun_by_ = from;
  }
  const bool goes_on =
      index_so_far_->bytes() == piece.index_bytes && index_so_far_->Add(piece.bytes).ok();
  if (goes_on && NextPiece() < piece.index_bytes) {
    progress_at_ = now;
    return;
  }
  Result<checkpoint::IndexPtr> index =
      goes_on ? index_so_far_->Finish() : Status::Integrity("a piece does not continue the index");
  index_so_far_.reset();
  if (!index.ok() || !index.value()->Expect(base_.slot, base_.digest).ok()) {
    // Blame the first sender. If another peer sent the end, that peer is asked for the whole index.
    Fail(index_begun_by_, now);
    return;
  }
  progress_at_ = now;
  index_ = std::move(index).value();
  steps->push_back({FileStep::Kind::kBegin, index_});
}

void FileFetch::TakePart(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps) {
  const auto found = wanted_.find(part.at);
  if (found == wanted_.end()) {
    return;
  }
  Wanted& wanted = found->second;
  if (!part.bytes.empty() && index_->Check(part.at, part.bytes).ok()) {
    // Accept a valid answer even if its request has timed out.
    if (wanted.asked != 0) {
      peers_[wanted.asked].asked.erase(part.at);
    }
    wanted_.erase(found);
    peers_[from].failed = false;
    peers_[from].since = progress_at_ = now;
    steps->push_back(
        {mends_ ? FileStep::Kind::kMend : FileStep::Kind::kPart, index_, part.at, part.bytes});
    if (!mends_ && complete()) {
      steps->push_back({FileStep::Kind::kFinish, index_});
    }
    return;
  }
  if (wanted.asked != from) {
    return;
  }
  Fail(from, now);
  const bool misfit = !part.bytes.empty() && part.bytes.size() != index_->LengthOf(part.at);
  if (misfit && !mends_ && ++wanted.misfits == kMostMisfits) {
    // The digest does not cover the lengths, so restart with the index of another peer.
    for (const auto& [node, peer] : peers_) {
      Fail(node, node == index_from_ ? now : 0);
    }
    index_ = nullptr;
    wanted_.clear();
    planned_ = 0;
  }
}

void FileFetch::Fail(NodeId node, Micros now) {
  Peer& peer = peers_[node];
  for (const std::size_t part : std::exchange(peer.asked, {})) {
    Wanted& wanted = wanted_.at(part);
    wanted.asked = 0;
    wanted.not_from |= BitOfPeer(node);
  }
  peer.failed = true;
  peer.since = now;
}

}  // namespace cairn::replica
