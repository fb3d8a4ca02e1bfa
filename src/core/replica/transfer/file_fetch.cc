#include "core/replica/transfer/file_fetch.h"

#include <algorithm>
#include <utility>

namespace cairn::replica {
namespace {

/// The next request is chosen among this many parts, which bounds the time of a call.
constexpr std::size_t kPartWindow = 256;
/// After this many answers of the wrong length for one part, the index is assumed to be wrong.
constexpr unsigned kMaxWrongLengths = 3;

std::uint32_t PeerBit(NodeId node) { return 1U << node; }

}  // namespace

Part MakeIndexChunk(const FetchPart& ask, std::string_view index) {
  return {ask.slot, true, ask.at, index.size(),
          ask.at < index.size() ? std::string(index.substr(ask.at, kIndexChunkBytes)) : ""};
}

FileFetch::FileFetch(const Base& base, Micros now) : base_(base), progress_at_(now) {}

FileFetch::FileFetch(const Base& base, checkpoint::IndexPtr index,
                     std::span<const std::size_t> parts, Micros now)
    : base_(base),
      is_repair_(true),
      progress_at_(now),
      index_(std::move(index)),
      next_unplanned_(index_->part_count()) {
  AddDamagedParts(parts);
}

void FileFetch::AddDamagedParts(std::span<const std::size_t> parts) {
  for (const std::size_t part : parts) {
    if (part < next_unplanned_) {
      wanted_.try_emplace(part);
    }
  }
}

std::vector<Outbound> FileFetch::MakeRequests(std::span<const NodeId> peers, Micros timeout,
                                              Micros now, const ArrivalTracker& arrivals) {
  std::vector<Outbound> requests;
  if (index_ == nullptr) {
    if (!index_asked_at_ || now >= arrivals.TimeoutStart(index_peer_, *index_asked_at_) + timeout) {
      RequestIndex(peers, timeout, now, &requests);
    }
    return requests;
  }
  for (const auto& [node, peer] : peers_) {
    if (!peer.in_flight.empty() &&
        now >= arrivals.TimeoutStart(node, peer.last_activity) + timeout) {
      MarkFailed(node, now);
    }
  }
  while (next_unplanned_ < parts() && wanted_.size() < kPartWindow) {
    wanted_.try_emplace(next_unplanned_++);
  }
  // Assign parts round-robin, so that all peers share even a small file.
  for (bool more = true; more;) {
    more = false;
    for (const NodeId node : peers) {
      const auto part = IsBackingOff(node, timeout, now) ? std::nullopt : NextPartFor(node);
      if (part) {
        PeerState& peer = peers_[node];
        peer.last_activity = peer.in_flight.empty() ? now : peer.last_activity;
        peer.in_flight.insert(*part);
        wanted_.at(*part).peer = node;
        requests.push_back({node, FetchPart{base_.slot, base_.digest, false, *part}});
        more = true;
      }
    }
  }
  return requests;
}

bool FileFetch::IsBackingOff(NodeId node, Micros timeout, Micros now) {
  const PeerState& peer = peers_[node];
  return peer.failed && now - peer.last_activity < timeout;
}

void FileFetch::RequestIndex(std::span<const NodeId> peers, Micros timeout, Micros now,
                             std::vector<Outbound>* requests) {
  if (index_asked_at_) {
    MarkFailed(index_peer_, now);
    index_asked_at_.reset();
  }
  // Stay with a peer that answers. Otherwise prefer the peer that failed longest ago, or never.
  NodeId chosen = 0;
  for (const NodeId node : peers) {
    if (node == index_peer_ && !peers_[node].failed) {
      chosen = node;
      break;
    }
    if (!IsBackingOff(node, timeout, now) &&
        (chosen == 0 || peers_[node].last_activity < peers_[chosen].last_activity)) {
      chosen = node;
    }
  }
  if (chosen != 0) {
    index_peer_ = chosen;
    index_asked_at_ = now;
    requests->push_back({chosen, FetchPart{base_.slot, base_.digest, true, NextIndexOffset()}});
  }
}

std::optional<std::size_t> FileFetch::NextPartFor(NodeId node) {
  const PeerState& peer = peers_[node];
  if (peer.in_flight.size() >= (peer.failed ? 1 : kMaxPartsPerPeer)) {
    return std::nullopt;
  }
  std::size_t bytes = 0;
  for (const std::size_t part : peer.in_flight) {
    bytes += index_->PartLength(part);
  }
  const auto end = std::ranges::next(wanted_.begin(), kPartWindow, wanted_.end());
  const auto next = std::find_if(wanted_.begin(), end, [&](const auto& part) {
    return part.second.peer == 0 && (part.second.failed_peers & PeerBit(node)) == 0;
  });
  if (next != end) {
    const bool fits = bytes == 0 || bytes + index_->PartLength(next->first) <= kMaxBytesPerPeer;
    return fits ? std::optional(next->first) : std::nullopt;
  }
  if (peer.in_flight.empty()) {  // An idle peer may retry the parts that it failed to send.
    std::for_each(wanted_.begin(), end,
                  [&](auto& part) { part.second.failed_peers &= ~PeerBit(node); });
  }
  return std::nullopt;
}

void FileFetch::OnPart(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps) {
  if (part.slot != base_.slot || part.of_index != (index_ == nullptr)) {
    return;
  }
  if (part.of_index) {
    HandleIndexChunk(from, part, now, steps);
  } else {
    HandleFilePart(from, part, now, steps);
  }
}

void FileFetch::HandleIndexChunk(NodeId from, const Part& chunk, Micros now,
                                 std::vector<FileStep>* steps) {
  // Only the last chunk may be short, which also bounds the number of chunks.
  const bool fits =
      chunk.at < chunk.index_bytes && chunk.index_bytes <= checkpoint::kMaxIndexBytes &&
      chunk.bytes.size() == std::min<std::uint64_t>(kIndexChunkBytes, chunk.index_bytes - chunk.at);
  if (chunk.at != NextIndexOffset() || (!fits && from != index_peer_)) {
    return;
  }
  index_asked_at_.reset();
  index_peer_ = from;
  if (!fits) {
    MarkFailed(from, now);
    return;
  }
  peers_[from].failed = false;
  if (!index_parser_) {
    index_parser_.emplace(chunk.index_bytes);
    index_first_peer_ = from;
  }
  const bool continues =
      index_parser_->total_bytes() == chunk.index_bytes && index_parser_->Add(chunk.bytes).ok();
  if (continues && NextIndexOffset() < chunk.index_bytes) {
    progress_at_ = now;
    return;
  }
  Result<checkpoint::IndexPtr> index =
      continues ? index_parser_->Finish()
                : Status::Integrity("a piece does not continue the index");
  index_parser_.reset();
  if (!index.ok() || !index.value()->CheckSlotAndDigest(base_.slot, base_.digest).ok()) {
    // Blame the first sender. If another peer sent the end, that peer is asked for the whole index.
    MarkFailed(index_first_peer_, now);
    return;
  }
  progress_at_ = now;
  index_ = std::move(index).value();
  steps->push_back({FileStep::Kind::kBegin, index_});
}

void FileFetch::HandleFilePart(NodeId from, const Part& part, Micros now,
                               std::vector<FileStep>* steps) {
  const auto found = wanted_.find(part.at);
  if (found == wanted_.end()) {
    return;
  }
  WantedPart& wanted = found->second;
  if (!part.bytes.empty() && index_->CheckPart(part.at, part.bytes).ok()) {
    // Accept a valid answer even if its request has timed out.
    if (wanted.peer != 0) {
      peers_[wanted.peer].in_flight.erase(part.at);
    }
    wanted_.erase(found);
    peers_[from].failed = false;
    peers_[from].last_activity = progress_at_ = now;
    steps->push_back(
        {is_repair_ ? FileStep::Kind::kMend : FileStep::Kind::kPart, index_, part.at, part.bytes});
    if (!is_repair_ && complete()) {
      steps->push_back({FileStep::Kind::kFinish, index_});
    }
    return;
  }
  if (wanted.peer != from) {
    return;
  }
  MarkFailed(from, now);
  const bool has_wrong_length =
      !part.bytes.empty() && part.bytes.size() != index_->PartLength(part.at);
  if (has_wrong_length && !is_repair_ && ++wanted.wrong_lengths == kMaxWrongLengths) {
    // The digest does not cover the lengths, so restart with the index of another peer.
    for (const auto& [node, peer] : peers_) {
      MarkFailed(node, node == index_peer_ ? now : 0);
    }
    index_ = nullptr;
    wanted_.clear();
    next_unplanned_ = 0;
  }
}

void FileFetch::MarkFailed(NodeId node, Micros now) {
  PeerState& peer = peers_[node];
  for (const std::size_t part : std::exchange(peer.in_flight, {})) {
    WantedPart& wanted = wanted_.at(part);
    wanted.peer = 0;
    wanted.failed_peers |= PeerBit(node);
  }
  peer.failed = true;
  peer.last_activity = now;
}

}  // namespace cairn::replica
