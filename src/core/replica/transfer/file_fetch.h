#pragma once
// Fetches one checkpoint file, or some parts of it, from all peers at once. It trusts no peer: the digest
// vouches for the index, and the index for each part. It needs no Replica, so a node that can't start
// without the file uses it, too.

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
#include "core/replica/transfer/arrivals.h"

namespace cairn::replica {

/// The answer to a FetchPart of the index. `index` is the whole one; empty if the node lacks the file.
[[nodiscard]] Part PieceOfIndex(const FetchPart& ask, std::string_view index);

class FileFetch {
 public:
  /// Parts, and their bytes, that are asked of one peer at a time; one part may exceed the bytes. A node
  /// checks all that arrive within a turn.
  static constexpr std::size_t kPartsAPeer = 8;
  static constexpr std::size_t kBytesAPeer = 512 * 1024;

  /// Fetches the whole file. Its steps are kBegin, kPart for each part, and kFinish. A further kBegin
  /// starts the file anew.
  FileFetch(const Base& base, Micros now);
  /// Fetches these parts of a file whose index is here. Its steps are kMend.
  FileFetch(const Base& base, checkpoint::IndexPtr index, std::span<const std::size_t> parts,
            Micros now);

  /// Returns the requests to send now. Call it once a tick and after Take. A peer has `patience` to answer.
  [[nodiscard]] std::vector<Outbound> Ask(std::span<const NodeId> peers, Micros patience,
                                          Micros now, const Arrivals& arrivals = {});
  /// Takes an answer, and appends what is to be stored.
  void Take(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps);
  /// More parts of a file that is being mended are damaged.
  void Add(std::span<const std::size_t> parts);

  [[nodiscard]] const Base& base() const { return base_; }
  /// Requires: complete().
  [[nodiscard]] HeldFile file() const { return {base_.slot, base_.digest, index_->file_bytes()}; }
  /// Whether all steps were given out.
  [[nodiscard]] bool complete() const { return index_ != nullptr && missing() == 0; }
  /// When it began, or last got a part or a piece of the index.
  [[nodiscard]] Micros progress_at() const { return progress_at_; }
  /// Parts of the file; 0 until the index is here.
  [[nodiscard]] std::size_t parts() const { return index_ ? index_->parts() : 0; }
  /// Those that it still lacks.
  [[nodiscard]] std::size_t missing() const { return wanted_.size() + parts() - planned_; }

 private:
  struct Wanted {
    NodeId asked = 0;            // 0: no peer at the moment
    std::uint32_t not_from = 0;  // bit i: node i did not send it
    unsigned misfits = 0;        // answers whose length was not that in the index
  };
  struct Peer {
    std::set<std::size_t> asked = {};
    Micros since = 0;     // when it last answered or failed, or was asked while nothing was open
    bool failed = false;  // it is left alone for a while, and then asked for one part
  };

  [[nodiscard]] bool Rests(NodeId node, Micros patience, Micros now);
  void AskForIndex(std::span<const NodeId> peers, Micros patience, Micros now,
                   std::vector<Outbound>* questions);
  /// The next part to ask of the peer, if it has room for one.
  [[nodiscard]] std::optional<std::size_t> NextFor(NodeId node);
  /// The offset of the next piece of the index.
  [[nodiscard]] std::uint64_t NextPiece() const {
    return index_so_far_ ? index_so_far_->added() : 0;
  }
  void TakeIndex(NodeId from, const Part& piece, Micros now, std::vector<FileStep>* steps);
  void TakePart(NodeId from, const Part& part, Micros now, std::vector<FileStep>* steps);
  /// Frees the peer's open parts for other peers.
  void Fail(NodeId node, Micros now);

  Base base_;
  bool mends_ = false;
  Micros progress_at_;
  checkpoint::IndexPtr index_;
  std::optional<checkpoint::IndexParser> index_so_far_;
  NodeId index_begun_by_ = 0;
  NodeId index_from_ = 0;
  std::optional<Micros> index_asked_at_;  // empty: the next piece is due
  std::size_t planned_ = 0;               // each part below it is here or in wanted_
  std::map<std::size_t, Wanted> wanted_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace cairn::replica
