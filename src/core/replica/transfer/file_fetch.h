#pragma once
// Fetches a checkpoint file, or some of its parts, from all peers at once. It trusts no peer: the
// digest authenticates the index, and the index authenticates each part. It needs no Replica, so a
// node that can't start without the file uses it too.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/checkpoint/index.h"
#include "core/checkpoint/index_parser.h"
#include "core/replica/effects.h"
#include "core/replica/transfer/arrival_tracker.h"

namespace cairn::replica {

/// Returns the answer to a FetchPart for the index. Pass an empty `index` if the file is missing.
[[nodiscard]] Part MakeIndexChunk(const FetchPart& ask, std::string_view index);

class FileFetch {
 public:
  /// Limits on the requests in flight to one peer, because a node verifies all parts that arrive
  /// within one turn. A single part may exceed the byte limit.
  static constexpr std::size_t kMaxPartsPerPeer = 8;
  static constexpr std::size_t kMaxBytesPerPeer = 512 * 1024;

  /// Fetches the whole file. Emits kBegin, kPart for each part, and kFinish. Another kBegin
  /// restarts the file.
  FileFetch(const Base& base, Micros now);
  /// Fetches the damaged parts of a file whose index is known. Emits kMend for each part.
  FileFetch(const Base& base, checkpoint::IndexPtr index, std::span<const std::size_t> parts,
            Micros now);

  /// Returns the requests to send now. Call once per tick and after OnPart.
  [[nodiscard]] std::vector<Outbound> MakeRequests(std::span<const NodeId> peers, Micros timeout,
                                                   Micros now, const ArrivalTracker& arrivals = {});
  /// Verifies a peer's answer, and appends the steps that store it.
  void OnPart(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps);
  /// Adds parts to a fetch that repairs a file.
  void AddDamagedParts(std::span<const std::size_t> parts);

  [[nodiscard]] const Base& base() const { return base_; }
  /// Requires: complete().
  [[nodiscard]] HeldFile file() const { return {base_.slot, base_.digest, index_->file_bytes()}; }
  /// Returns whether all steps have been emitted.
  [[nodiscard]] bool complete() const { return index_ != nullptr && missing_parts() == 0; }
  /// Returns when the fetch began, or last received a part or a chunk of the index.
  [[nodiscard]] Micros progress_at() const { return progress_at_; }
  /// Returns the number of parts in the file, or 0 until the index has arrived.
  [[nodiscard]] std::size_t parts() const { return index_ ? index_->part_count() : 0; }
  [[nodiscard]] std::size_t missing_parts() const {
    return wanted_.size() + parts() - next_unplanned_;
  }

 private:
  struct WantedPart {
    NodeId peer = 0;                 // The peer with the request in flight, or 0.
    std::uint32_t failed_peers = 0;  // Bit i is set if node i failed to send the part.
    unsigned wrong_lengths = 0;      // Answers whose length differed from the index.
  };
  struct PeerState {
    std::set<std::size_t> in_flight = {};
    Micros last_activity = 0;  // The last answer or failure, or the first request after being idle.
    bool failed = false;       // A failed peer is skipped for a while, then asked for one part.
  };

  [[nodiscard]] bool IsBackingOff(NodeId node, Micros timeout, Micros now);
  void RequestIndex(std::span<const NodeId> peers, Micros timeout, Micros now,
                    std::vector<Outbound>* requests);
  /// Returns the next part to request from the peer, if its limits allow one.
  [[nodiscard]] std::optional<std::size_t> NextPartFor(NodeId node);
  [[nodiscard]] std::uint64_t NextIndexOffset() const {
    return index_parser_ ? index_parser_->bytes_added() : 0;
  }
  void HandleIndexChunk(NodeId from, const Part& chunk, Micros now, std::vector<FileStep>* steps);
  void HandleFilePart(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps);
  /// Marks the peer as failed, and releases its parts in flight to other peers.
  void MarkFailed(NodeId node, Micros now);

  Base base_;
  bool is_repair_ = false;
  Micros progress_at_;
  checkpoint::IndexPtr index_;
  std::optional<checkpoint::IndexParser> index_parser_;
  NodeId index_first_peer_ = 0;
  NodeId index_peer_ = 0;
  std::optional<Micros> index_asked_at_;  // Empty if the next chunk must be requested.
  std::size_t next_unplanned_ = 0;        // Each lower part has arrived or is in `wanted_`.
  std::map<std::size_t, WantedPart> wanted_;
  std::map<NodeId, PeerState> peers_;
};

}  // namespace cairn::replica
