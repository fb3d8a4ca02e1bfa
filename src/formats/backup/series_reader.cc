#include "formats/backup/series_reader.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/common/signers.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "core/chain/history_tree.h"
#include "core/chain/key_history.h"
#include "core/checkpoint/contents.h"
#include "formats/backup/frame_contents.h"
#include "formats/backup/frame_reader.h"

namespace cairn::backup {
namespace {

Result<std::string_view> NextBaseFrame(FrameReader* frames) {
  const Result<std::optional<Frame>> next = frames->Next();
  CAIRN_RETURN_IF_ERROR(next.status());
  return next.value() && next.value()->kind == FrameKind::kBase
             ? Result<std::string_view>(next.value()->content)
             : frames->WithLocation(Status::Integrity("a piece of the checkpoint is missing"));
}

/// Reads a base's index and verifies it against the digest in `first`, the content of the base's
/// first frame. That digest is trusted only once a kPrune in the chain confirms it.
Result<checkpoint::IndexPtr> ReadIndexFrames(std::string_view first, FrameReader* frames) {
  Reader fields(first);
  const BaseDescriptor base{fields.U64(), fields.Digest(), fields.U64()};
  if (!fields.AtEnd() || base.slot == 0 || base.index_bytes > checkpoint::kMaxIndexBytes) {
    return frames->WithLocation(Status::Integrity("it does not describe a checkpoint"));
  }
  std::string bytes;
  while (bytes.size() < base.index_bytes) {
    const Result<std::string_view> chunk = NextBaseFrame(frames);
    CAIRN_RETURN_IF_ERROR(chunk.status());
    bytes += chunk.value();
  }
  const Result<checkpoint::IndexPtr> index = ReadBaseIndex(bytes, base);
  return index.ok() ? index : frames->WithLocation(index.status());
}

Result<std::string> ReadPartFrame(const checkpoint::Index& index, std::size_t number,
                                  FrameReader* frames) {
  const Result<std::string_view> part = NextBaseFrame(frames);
  CAIRN_RETURN_IF_ERROR(part.status());
  const Status valid = index.CheckPart(number, part.value());
  return valid.ok() ? Result<std::string>(std::string(part.value())) : frames->WithLocation(valid);
}

}  // namespace

Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                             const PartReader& part) {
  std::string file(checkpoint::kFileHeader);
  for (std::size_t number = 0; number < index->part_count(); ++number) {
    const Result<std::string> bytes = part(number);
    CAIRN_RETURN_IF_ERROR(bytes.status());
    file += bytes.value();
  }
  return checkpoint::FileReader::FromString(std::move(file) + index->bytes() +
                                            index->EncodeFooter());
}

class SeriesReader::Impl {
 public:
  Impl(std::vector<Source> sources, chain::TrustAnchors trusted, SeriesOptions options)
      : sources_(std::move(sources)), trusted_(std::move(trusted)), options_(std::move(options)) {
    CAIRN_CHECK(!sources_.empty(), "a series has a file");
  }

  Result<Item> Next() {
    while (status_.ok() && !item_) {
      status_ = Step();
    }
    return status_.ok() ? Result<Item>(*std::exchange(item_, std::nullopt)) : status_;
  }
  [[nodiscard]] const Summary& summary() const { return summary_; }

 private:
  /// Reads one frame, which may yield an item.
  Status Step() {
    if (!frames_ && next_source_ == sources_.size()) {
      return Finish();
    }
    if (!frames_) {
      frames_.emplace(std::move(sources_[next_source_++]));
    }
    const std::uint64_t before = frames_->bytes();
    const Result<std::optional<Frame>> next = frames_->Next();
    Status status = next.ok() && next.value() ? HandleFrame(*next.value()) : next.status();
    summary_.bytes += frames_->bytes() - before;
    if (next.ok() && !next.value()) {
      frames_.reset();
    }
    return status;
  }

  Status HandleFrame(const Frame& frame) {
    switch (frame.kind) {
      case FrameKind::kStart:
      case FrameKind::kArchive:
        return HandleStart(frame);
      case FrameKind::kBase:
        return HandleBase(frame.content);
      case FrameKind::kBlock:
        return HandleBlock(frame.content);
      case FrameKind::kHead:
        return HandleHead(frame.content);
      case FrameKind::kProof:
        return HandleProof(frame.content);
      case FrameKind::kEnd:
        break;
    }
    if (next_slot_ == tree_.size()) {
      previous_name_ = frames_->name();
    }
    return CheckComplete();
  }

  Status Finish() {
    if (summary_.signed_blocks < tree_.size() && !options_.may_end_unsigned) {
      return Status::Integrity("no signature vouches for the blocks from slot " +
                               text::CountText(summary_.signed_blocks) +
                               " on, because the series ends with the archive file " +
                               previous_name_ +
                               "; name a later backup behind it. If there is none, --unsigned "
                               "takes the blocks as they are");
    }
    summary_.trusted.cluster_key = cluster_key_;
    item_ = End{};
    return Status::Ok();
  }

  [[nodiscard]] Status DamagedError(const std::string& why) const {
    return frames_->WithLocation(Status::Integrity(why));
  }
  /// Returns the error for a well-formed file that does not belong in the series.
  [[nodiscard]] Status MismatchError(const std::string& why) const {
    return Status::Integrity(frames_->name() + " " + why);
  }

  [[nodiscard]] Status ForkedHistoryError() const {
    return MismatchError(
        "continues another history than " + previous_name_ +
        ": one of them is from before a restore or a recovery of the cluster; name the "
        "files of one series");
  }
  [[nodiscard]] std::string DescribePreviousEnd() const {
    return previous_name_ + " ends at slot " + text::CountText(tree_.size() - 1);
  }
  [[nodiscard]] Status GapError(Slot first) const {
    return MismatchError("leaves a gap: it begins at slot " + text::CountText(first) + ", and " +
                         DescribePreviousEnd() + "; name the files between them, in their order");
  }

  Status HandleStart(const Frame& frame) {
    const Result<StartFrame> start = DecodeStart(frame.content, frame.kind);
    if (!start.ok()) {
      return frames_->WithLocation(start.status());
    }
    start_ = start.value();
    next_slot_ = first_slot_ = start_.first;
    if (summary_.last != nullptr) {
      return CheckContinuation();
    }
    summary_.name = start_.name;
    summary_.form_block_hash = start_.form_block_hash;
    return start_.first == 0
               ? Status::Ok()
               : MismatchError(
                     (start_.is_archive ? "is an archive file" : "is an incremental backup") +
                     (" that begins at slot " + text::CountText(start_.first)) +
                     "; name the full backup first, and then the later files in their order");
  }

  [[nodiscard]] Status CheckContinuation() const {
    if (start_.form_block_hash != summary_.form_block_hash || start_.name != summary_.name) {
      return MismatchError(
          "is of another cluster than " + previous_name_ +
          (start_.name == summary_.name
               ? ", though of the same name"
               : ": " + text::Quote(start_.name) + ", not " + text::Quote(summary_.name)) +
          "; name the files of one cluster");
    }
    if (start_.first > tree_.size()) {
      return GapError(start_.first);
    }
    if (start_.first == tree_.size()) {
      return start_.parent == summary_.last->hash ? Status::Ok() : ForkedHistoryError();
    }
    // Only the newest block is kept, so a backup that ends earlier can't be checked against it.
    return start_.is_archive || start_.last + 1 >= tree_.size()
               ? Status::Ok()
               : MismatchError("is out of order: it ends at slot " + text::CountText(start_.last) +
                               ", and " + DescribePreviousEnd() + "; leave " + frames_->name() +
                               " out, or name the files in the order of their last slots");
  }

  Status HandleBase(std::string_view content) {
    if (next_slot_ != 0) {
      return DamagedError("the frames are out of order");
    }
    const Result<checkpoint::IndexPtr> read = ReadIndexFrames(content, &*frames_);
    CAIRN_RETURN_IF_ERROR(read.status());
    const checkpoint::IndexPtr& index = read.value();
    if (index->slot() >= start_.last) {
      return DamagedError("no block follows the checkpoint");
    }
    next_slot_ = first_slot_ = index->slot() + 1;
    const PartReader part = [&](std::size_t number) {
      return ReadPartFrame(*index, number, &*frames_);
    };
    if (summary_.last == nullptr) {
      const Result<checkpoint::FileReader> file = options_.store(index, part);
      return file.ok() ? StartFromBase(file.value()) : file.status();
    }
    // The earlier files hold the blocks that this base replaces, so only verify its parts.
    unconfirmed_base_ = index;
    Status status = next_slot_ > tree_.size() ? GapError(next_slot_) : Status::Ok();
    for (std::size_t number = 0; status.ok() && number < index->part_count(); ++number) {
      status = part(number).status();
    }
    return status;
  }

  Status StartFromBase(const checkpoint::FileReader& file) {
    Result<std::vector<BlockPtr>> blocks = checkpoint::ReadBlocks(file);
    Result<chain::HistoryTree> tree =
        blocks.ok() ? checkpoint::CheckHistory(file) : blocks.status();
    Status status = tree.ok() ? CheckLink(*blocks->front()) : tree.status();
    if (status.ok() && blocks->at(1)->hash != start_.form_block_hash) {
      status = Status::Integrity("block 1 is not the one that the first frame names");
    }
    if (!status.ok()) {
      return frames_->WithLocation(status);
    }
    tree_ = std::move(tree).value();
    for (const BlockPtr& block : blocks.value()) {
      RecordSigners(*block);
    }
    unconfirmed_base_ = file.index();
    summary_.base = file.index()->slot();
    summary_.last = blocks->back();
    item_ = Base{file, std::move(blocks).value()};
    return CheckKey();
  }

  Status HandleBlock(std::string_view content) {
    const Result<BlockPtr> read = ReadBlock(content);
    if (!read.ok()) {
      return frames_->WithLocation(read.status());
    }
    const Block& block = *read.value();
    if (next_slot_ > start_.last) {
      return DamagedError("the file has more blocks than its first frame says");
    }
    if (block.slot() != next_slot_) {
      return DamagedError("the block of slot " + text::CountText(next_slot_) + " is missing");
    }
    if (unconfirmed_base_ != nullptr &&
        HasPruneFor(block, unconfirmed_base_->slot(), unconfirmed_base_->digest())) {
      unconfirmed_base_ = nullptr;
    }
    if (++next_slot_ <= tree_.size()) {
      return SkipRepeated(block);
    }
    if (const Status valid = CheckLink(block); !valid.ok()) {
      const bool follows_a_file =
          start_.first == 0 && block.slot() == first_slot_ && !previous_name_.empty();
      return follows_a_file ? ForkedHistoryError() : frames_->WithLocation(valid);
    }
    tree_.Append(block.hash);
    RecordSigners(block);
    summary_.last = read.value();
    summary_.requests += block.requests.size();
    item_ = read.value();
    return CheckKey();
  }

  /// Verifies a block that an earlier file also has. Its hash links must lead to the newest block
  /// so far, whose hash is known.
  Status SkipRepeated(const Block& block) {
    if (block.header.parent != std::exchange(repeated_hash_, block.hash) &&
        block.slot() > first_slot_) {
      return DamagedError("the block of slot " + text::CountText(block.slot()) +
                          " does not link to the previous block");
    }
    return next_slot_ < tree_.size() || block.hash == summary_.last->hash ? Status::Ok()
                                                                          : ForkedHistoryError();
  }

  [[nodiscard]] Status CheckKey() const {
    const std::string& key = trusted_.cluster_key;
    const Hash& found = summary_.form_block_hash;
    if (cluster_key_.empty() ||
        (key.empty() ? options_.known_cluster.value_or(found) == found : cluster_key_ == key)) {
      return Status::Ok();
    }
    return MismatchError(
        key.empty()
            ? "is of another cluster than the one that this client has reached through its cluster "
              "file; check the file. If you mean that other cluster, pass --cluster-key " +
                  cluster_key_
            : "is of another cluster: its key is " + cluster_key_ + ", not " + key +
                  ", which you have given or this client remembers; check the file, or pass "
                  "the key of the cluster that you mean as --cluster-key");
  }

  [[nodiscard]] Status CheckComplete() const {
    return next_slot_ == start_.last + 1
               ? Status::Ok()
               : DamagedError("the blocks from slot " + text::CountText(next_slot_) +
                              " on are missing");
  }

  [[nodiscard]] Status CheckLink(const Block& block) const {
    if (summary_.last == nullptr) {
      const Result<chain::GenesisParameters> genesis = chain::ReadGenesis(block);
      return !genesis.ok() || genesis->name == start_.name
                 ? genesis.status()
                 : Status::Integrity("block 0 names another cluster than the first frame");
    }
    if (block.slot() == 1 && block.hash != start_.form_block_hash) {
      return Status::Integrity("block 1 is not the one that the first frame names");
    }
    return chain::VerifyLink(*summary_.last, block);
  }

  void RecordSigners(const Block& block) {
    for (const Request& request : block.requests) {
      if (!IsIdentifyRequest(request)) {
        continue;
      }
      const Result<SignerList> list = SignersAfter(
          signer_lists_.empty() ? SignerList() : signer_lists_.back(), block.slot(), request.value);
      if (list.ok()) {
        cluster_key_ = signer_lists_.empty() ? chain::MakeOrigin(block.hash) : cluster_key_;
        signer_lists_.push_back(list.value());
        keys_.Add(cluster_key_, list.value());
      }
    }
  }

  /// Every file repeats all kept heads. For a head that ends in an earlier file or below the base,
  /// only the signatures can be verified.
  Status HandleHead(std::string_view note) {
    const Result<chain::Head> head = ReadHead(note);
    if (!head.ok()) {
      return frames_->WithLocation(head.status());
    }
    const std::string what = "the kept head of " + text::CountText(head->size) + " blocks";
    if (head->size != next_slot_ && !(head->size < next_slot_ && next_slot_ == first_slot_)) {
      return DamagedError(what + " is out of place");
    }
    if (head->size == tree_.size() && head->root != tree_.Root()) {
      return DamagedError(what + " is of another history");
    }
    // Backups from older releases may hold damaged signatures. Enough valid ones must remain.
    const chain::CheckedHead checked = keys_.Check(note).value();
    if (!checked.IsSignedByAnyOf(signer_lists_)) {
      return DamagedError("no majority of the members has signed " + what);
    }
    if (kept_head_sizes_.insert(head->size).second) {
      item_ = KeptHead{head->size, checked.note};
    }
    return Status::Ok();
  }

  Status HandleProof(std::string_view content) {
    CAIRN_RETURN_IF_ERROR(CheckComplete());
    const Result<chain::Proof> proof = chain::ParseProof(content);
    if (!proof.ok()) {
      return frames_->WithLocation(proof.status());
    }
    const chain::TrustAnchors trusted =
        trusted_.cluster_key.empty() ? chain::ClaimedAnchors(proof.value()) : trusted_;
    const Result<chain::VerifiedProof> proven = chain::CheckProof(proof.value(), trusted);
    if (!proven.ok()) {
      return MismatchError("has no valid proof: " + proven.status().message());
    }
    if (proven->hash != summary_.last->hash ||
        proven->head.head != chain::Head{cluster_key_, tree_.size(), tree_.Root()}) {
      return MismatchError(
          "is changed: its blocks are not those that the members have signed; use another "
          "copy, or an older backup");
    }
    if (unconfirmed_base_ != nullptr) {
      return MismatchError(
          "is changed: no block names the digest of its checkpoint; use another copy, or an older "
          "backup");
    }
    summary_.signed_blocks = tree_.size();
    summary_.head = proven->head;
    summary_.trusted = trusted;
    return Status::Ok();
  }

  std::vector<Source> sources_;
  chain::TrustAnchors trusted_;
  SeriesOptions options_;
  std::size_t next_source_ = 0;
  std::optional<FrameReader> frames_;
  std::string previous_name_;  // The last complete file that ends with the newest block.
  StartFrame start_;
  Slot first_slot_ = 0;  // In the current file.
  Slot next_slot_ = 0;   // In the current file.
  Hash repeated_hash_;   // The last block that the current file shares with earlier files.
  checkpoint::IndexPtr unconfirmed_base_;  // The base, until a kPrune confirms it.
  chain::HistoryTree tree_;
  std::string cluster_key_;
  std::vector<SignerList> signer_lists_;  // Every list in the chain so far.
  chain::KeyHistory keys_;
  std::set<Slot> kept_head_sizes_;
  Summary summary_;
  std::optional<Item> item_;
  Status status_;
};

SeriesReader::SeriesReader(std::vector<Source> sources, chain::TrustAnchors trusted,
                           SeriesOptions options)
    : impl_(std::make_unique<Impl>(std::move(sources), std::move(trusted), std::move(options))) {}

SeriesReader::~SeriesReader() = default;

Result<Item> SeriesReader::Next() { return impl_->Next(); }

const Summary& SeriesReader::summary() const { return impl_->summary(); }

}  // namespace cairn::backup
