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
#include "formats/backup/contents.h"
#include "formats/backup/frame_reader.h"

namespace cairn::backup {
namespace {

Result<std::string_view> NextFrameOfBase(FrameReader* frames) {
  const Result<std::optional<Frame>> next = frames->Next();
  CAIRN_RETURN_IF_ERROR(next.status());
  return next.value() && next.value()->kind == FrameKind::kBase
             ? Result<std::string_view>(next.value()->content)
             : frames->Located(Status::Integrity("a piece of the checkpoint is missing"));
}

/// Reads a base's index and verifies it against the digest in `first`, the content of the base's
/// first frame. That digest is trusted only once a kPrune in the chain confirms it.
Result<checkpoint::IndexPtr> ReadIndexFrames(std::string_view first, FrameReader* frames) {
  Reader fields(first);
  const BaseName name{fields.U64(), fields.Digest(), fields.U64()};
  if (!fields.AtEnd() || name.slot == 0 || name.index_bytes > checkpoint::kMaxIndexBytes) {
    return frames->Located(Status::Integrity("it does not describe a checkpoint"));
  }
  std::string bytes;
  while (bytes.size() < name.index_bytes) {
    const Result<std::string_view> piece = NextFrameOfBase(frames);
    CAIRN_RETURN_IF_ERROR(piece.status());
    bytes += piece.value();
  }
  const Result<checkpoint::IndexPtr> index = ReadIndexOfBase(bytes, name);
  return index.ok() ? index : frames->Located(index.status());
}

Result<std::string> ReadPartFrame(const checkpoint::Index& index, std::size_t number,
                                  FrameReader* frames) {
  const Result<std::string_view> part = NextFrameOfBase(frames);
  CAIRN_RETURN_IF_ERROR(part.status());
  const Status fits = index.Check(number, part.value());
  return fits.ok() ? Result<std::string>(std::string(part.value())) : frames->Located(fits);
}

}  // namespace

Result<checkpoint::FileReader> StoreInMemory(const checkpoint::IndexPtr& index,
                                             const NextPart& part) {
  std::string file(checkpoint::kFileStart);
  for (std::size_t number = 0; number < index->parts(); ++number) {
    const Result<std::string> bytes = part(number);
    CAIRN_RETURN_IF_ERROR(bytes.status());
    file += bytes.value();
  }
  return checkpoint::FileReader::Of(std::move(file) + index->bytes() + index->FileEnd());
}

class SeriesReader::Impl {
 public:
  Impl(std::vector<Source> sources, chain::Trusted trusted, SeriesOptions options)
      : sources_(std::move(sources)), trusted_(std::move(trusted)), options_(std::move(options)) {
    CAIRN_CHECK(!sources_.empty(), "a series has a file");
  }

  Result<Item> Next() {
    while (fault_.ok() && !item_) {
      fault_ = Step();
    }
    return fault_.ok() ? Result<Item>(*std::exchange(item_, std::nullopt)) : fault_;
  }
  [[nodiscard]] const Summary& summary() const { return summary_; }

 private:
  /// Reads one frame, which may yield an item.
  Status Step() {
    if (!frames_ && opened_ == sources_.size()) {
      return Finish();
    }
    if (!frames_) {
      frames_.emplace(std::move(sources_[opened_++]));
    }
    const std::uint64_t before = frames_->bytes();
    const Result<std::optional<Frame>> next = frames_->Next();
    Status status = next.ok() && next.value() ? Take(*next.value()) : next.status();
    summary_.bytes += frames_->bytes() - before;
    if (next.ok() && !next.value()) {
      frames_.reset();
    }
    return status;
  }

  Status Take(const Frame& frame) {
    switch (frame.kind) {
      case FrameKind::kStart:
      case FrameKind::kArchive:
        return TakeStart(frame);
      case FrameKind::kBase:
        return TakeBase(frame.content);
      case FrameKind::kBlock:
        return TakeBlock(frame.content);
      case FrameKind::kHead:
        return TakeHead(frame.content);
      case FrameKind::kProof:
        return TakeProof(frame.content);
      case FrameKind::kEnd:
        break;
    }
    if (next_ == tree_.size()) {
      previous_ = frames_->name();
    }
    return CheckComplete();
  }

  Status Finish() {
    if (summary_.signed_blocks < tree_.size() && !options_.may_end_unsigned) {
      return Status::Integrity("no signature vouches for the blocks from slot " +
                               text::CountText(summary_.signed_blocks) +
                               " on, because the series ends with the archive file " + previous_ +
                               "; name a later backup behind it. If there is none, --unsigned "
                               "takes the blocks as they are");
    }
    summary_.trusted.cluster_key = origin_;
    item_ = End{};
    return Status::Ok();
  }

  [[nodiscard]] Status Damaged(const std::string& why) const {
    return frames_->Located(Status::Integrity(why));
  }
  /// Returns the error for a well-formed file that does not belong in the series.
  [[nodiscard]] Status Misfit(const std::string& why) const {
    return Status::Integrity(frames_->name() + " " + why);
  }

  [[nodiscard]] Status OfAnotherHistory() const {
    return Misfit("continues another history than " + previous_ +
                  ": one of them is from before a restore or a recovery of the cluster; name the "
                  "files of one series");
  }
  [[nodiscard]] std::string EndOfPrevious() const {
    return previous_ + " ends at slot " + text::CountText(tree_.size() - 1);
  }
  [[nodiscard]] Status Gap(Slot first) const {
    return Misfit("leaves a gap: it begins at slot " + text::CountText(first) + ", and " +
                  EndOfPrevious() + "; name the files between them, in their order");
  }

  Status TakeStart(const Frame& frame) {
    const Result<Start> start = DecodeStart(frame.content, frame.kind);
    if (!start.ok()) {
      return frames_->Located(start.status());
    }
    start_ = start.value();
    next_ = first_block_ = start_.first;
    if (summary_.last != nullptr) {
      return CheckSequel();
    }
    summary_.name = start_.name;
    summary_.formed = start_.formed;
    return start_.first == 0
               ? Status::Ok()
               : Misfit((start_.is_archive ? "is an archive file" : "is an incremental backup") +
                        (" that begins at slot " + text::CountText(start_.first)) +
                        "; name the full backup first, and then the later files in their order");
  }

  [[nodiscard]] Status CheckSequel() const {
    if (start_.formed != summary_.formed || start_.name != summary_.name) {
      return Misfit("is of another cluster than " + previous_ +
                    (start_.name == summary_.name ? ", though of the same name"
                                                  : ": " + text::Quote(start_.name) + ", not " +
                                                        text::Quote(summary_.name)) +
                    "; name the files of one cluster");
    }
    if (start_.first > tree_.size()) {
      return Gap(start_.first);
    }
    if (start_.first == tree_.size()) {
      return start_.parent == summary_.last->hash ? Status::Ok() : OfAnotherHistory();
    }
    // Only the newest block is kept, so a backup that ends earlier can't be checked against it.
    return start_.is_archive || start_.last + 1 >= tree_.size()
               ? Status::Ok()
               : Misfit("is out of order: it ends at slot " + text::CountText(start_.last) +
                        ", and " + EndOfPrevious() + "; leave " + frames_->name() +
                        " out, or name the files in the order of their last slots");
  }

  Status TakeBase(std::string_view content) {
    if (next_ != 0) {
      return Damaged("the frames are out of order");
    }
    const Result<checkpoint::IndexPtr> read = ReadIndexFrames(content, &*frames_);
    CAIRN_RETURN_IF_ERROR(read.status());
    const checkpoint::IndexPtr& index = read.value();
    if (index->slot() >= start_.last) {
      return Damaged("no block follows the checkpoint");
    }
    next_ = first_block_ = index->slot() + 1;
    const NextPart part = [&](std::size_t number) {
      return ReadPartFrame(*index, number, &*frames_);
    };
    if (summary_.last == nullptr) {
      const Result<checkpoint::FileReader> file = options_.store(index, part);
      return file.ok() ? BeginAt(file.value()) : file.status();
    }
    // The earlier files hold the blocks that this base replaces, so only verify its parts.
    unvouched_ = index;
    Status status = next_ > tree_.size() ? Gap(next_) : Status::Ok();
    for (std::size_t number = 0; status.ok() && number < index->parts(); ++number) {
      status = part(number).status();
    }
    return status;
  }

  Status BeginAt(const checkpoint::FileReader& file) {
    Result<std::vector<BlockPtr>> blocks = checkpoint::ReadBlocks(file);
    Result<chain::HistoryTree> tree =
        blocks.ok() ? checkpoint::CheckHistory(file) : blocks.status();
    Status status = tree.ok() ? CheckLink(*blocks->front()) : tree.status();
    if (status.ok() && blocks->at(1)->hash != start_.formed) {
      status = Status::Integrity("block 1 is not the one that the first frame names");
    }
    if (!status.ok()) {
      return frames_->Located(status);
    }
    tree_ = std::move(tree).value();
    for (const BlockPtr& block : blocks.value()) {
      NoteSigners(*block);
    }
    unvouched_ = file.index();
    summary_.base = file.index()->slot();
    summary_.last = blocks->back();
    item_ = Base{file, std::move(blocks).value()};
    return CheckKey();
  }

  Status TakeBlock(std::string_view content) {
    const Result<BlockPtr> read = ReadBlock(content);
    if (!read.ok()) {
      return frames_->Located(read.status());
    }
    const Block& block = *read.value();
    if (next_ > start_.last) {
      return Damaged("the file has more blocks than its first frame says");
    }
    if (block.slot() != next_) {
      return Damaged("the block of slot " + text::CountText(next_) + " is missing");
    }
    if (unvouched_ != nullptr && VouchesFor(block, unvouched_->slot(), unvouched_->digest())) {
      unvouched_ = nullptr;
    }
    if (++next_ <= tree_.size()) {
      return SkipRepeated(block);
    }
    if (const Status fits = CheckLink(block); !fits.ok()) {
      const bool follows_a_file =
          start_.first == 0 && block.slot() == first_block_ && !previous_.empty();
      return follows_a_file ? OfAnotherHistory() : frames_->Located(fits);
    }
    tree_.Append(block.hash);
    NoteSigners(block);
    summary_.last = read.value();
    summary_.requests += block.requests.size();
    item_ = read.value();
    return CheckKey();
  }

  /// Verifies a block that an earlier file also has. Its hash links must lead to the newest block
  /// so far, whose hash is known.
  Status SkipRepeated(const Block& block) {
    if (block.header.parent != std::exchange(repeated_, block.hash) &&
        block.slot() > first_block_) {
      return Damaged("the block of slot " + text::CountText(block.slot()) +
                     " does not link to the previous block");
    }
    return next_ < tree_.size() || block.hash == summary_.last->hash ? Status::Ok()
                                                                     : OfAnotherHistory();
  }

  [[nodiscard]] Status CheckKey() const {
    return trusted_.cluster_key.empty() || origin_.empty() || origin_ == trusted_.cluster_key
               ? Status::Ok()
               : Misfit("is of another cluster: its key is " + origin_ + ", not " +
                        trusted_.cluster_key +
                        ", which you have given or this client remembers; check the file, or pass "
                        "the key of the cluster that you mean as --cluster-key");
  }

  [[nodiscard]] Status CheckComplete() const {
    return next_ == start_.last + 1
               ? Status::Ok()
               : Damaged("the blocks from slot " + text::CountText(next_) + " on are missing");
  }

  [[nodiscard]] Status CheckLink(const Block& block) const {
    if (summary_.last == nullptr) {
      const Result<chain::GenesisParameters> genesis = chain::ReadGenesis(block);
      return !genesis.ok() || genesis->name == start_.name
                 ? genesis.status()
                 : Status::Integrity("block 0 names another cluster than the first frame");
    }
    if (block.slot() == 1 && block.hash != start_.formed) {
      return Status::Integrity("block 1 is not the one that the first frame names");
    }
    return chain::VerifyLink(*summary_.last, block);
  }

  void NoteSigners(const Block& block) {
    for (const Request& request : block.requests) {
      if (!NamesSigners(request)) {
        continue;
      }
      const Result<SignerList> list =
          SignersAfter(lists_.empty() ? SignerList() : lists_.back(), block.slot(), request.value);
      if (list.ok()) {
        origin_ = lists_.empty() ? chain::OriginOf(block.hash) : origin_;
        lists_.push_back(list.value());
        keys_.Add(origin_, list.value());
      }
    }
  }

  /// Every file repeats all kept heads. For a head that ends in an earlier file or below the base,
  /// only the signatures can be verified.
  Status TakeHead(std::string_view note) {
    const Result<chain::Head> head = ReadHead(note);
    if (!head.ok()) {
      return frames_->Located(head.status());
    }
    const std::string what = "the kept head of " + text::CountText(head->size) + " blocks";
    if (head->size != next_ && !(head->size < next_ && next_ == first_block_)) {
      return Damaged(what + " is out of place");
    }
    if (head->size == tree_.size() && head->root != tree_.Root()) {
      return Damaged(what + " is of another history");
    }
    // Backups from older releases may hold damaged signatures. Enough valid ones must remain.
    const chain::CheckedHead checked = keys_.Check(note).value();
    if (!checked.IsSignedByAnyOf(lists_)) {
      return Damaged("no majority of the members has signed " + what);
    }
    if (kept_.insert(head->size).second) {
      item_ = KeptHead{head->size, checked.note};
    }
    return Status::Ok();
  }

  Status TakeProof(std::string_view content) {
    CAIRN_RETURN_IF_ERROR(CheckComplete());
    const Result<chain::Proof> proof = chain::ParseProof(content);
    if (!proof.ok()) {
      return frames_->Located(proof.status());
    }
    const chain::Trusted trusted =
        trusted_.cluster_key.empty() ? chain::ClaimedBy(proof.value()) : trusted_;
    const Result<chain::Proven> proven = chain::CheckProof(proof.value(), trusted);
    if (!proven.ok()) {
      return Misfit("has no valid proof: " + proven.status().message());
    }
    if (proven->hash != summary_.last->hash ||
        proven->head.head != chain::Head{origin_, tree_.size(), tree_.Root()}) {
      return Misfit(
          "is changed: its blocks are not those that the members have signed; use another "
          "copy, or an older backup");
    }
    if (unvouched_ != nullptr) {
      return Misfit(
          "is changed: no block names the digest of its checkpoint; use another copy, or an older "
          "backup");
    }
    summary_.signed_blocks = tree_.size();
    summary_.head = proven->head;
    summary_.trusted = trusted;
    return Status::Ok();
  }

  std::vector<Source> sources_;
  chain::Trusted trusted_;
  SeriesOptions options_;
  std::size_t opened_ = 0;
  std::optional<FrameReader> frames_;
  std::string previous_;  // The last complete file that ends with the newest block.
  Start start_;
  Slot first_block_ = 0;  // In the current file.
  Slot next_ = 0;         // In the current file.
  Hash repeated_;         // The last block that the current file shares with earlier files.
  checkpoint::IndexPtr unvouched_;  // The base, until a kPrune confirms it.
  chain::HistoryTree tree_;
  std::string origin_;
  std::vector<SignerList> lists_;  // Every list in the chain so far.
  chain::KeyHistory keys_;
  std::set<Slot> kept_;
  Summary summary_;
  std::optional<Item> item_;
  Status fault_;
};

SeriesReader::SeriesReader(std::vector<Source> sources, chain::Trusted trusted,
                           SeriesOptions options)
    : impl_(std::make_unique<Impl>(std::move(sources), std::move(trusted), std::move(options))) {}

SeriesReader::~SeriesReader() = default;

Result<Item> SeriesReader::Next() { return impl_->Next(); }

const Summary& SeriesReader::summary() const { return impl_->summary(); }

}  // namespace cairn::backup
