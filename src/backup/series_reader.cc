#include "backup/series_reader.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "backup/contents.h"
#include "backup/frame_reader.h"
#include "chain/block_format.h"
#include "chain/history_tree.h"
#include "common/signers.h"
#include "text/text.h"

namespace cairn::backup {

class SeriesReader::Impl {
 public:
  Impl(std::vector<Source> sources, chain::Trusted trusted)
      : sources_(std::move(sources)), trusted_(std::move(trusted)) {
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
      item_ = End{};
      return Status::Ok();
    }
    if (!frames_) {
      frames_.emplace(std::move(sources_[opened_++]));
    }
    const std::uint64_t before = frames_->bytes();
    const Result<std::optional<Frame>> next = frames_->Next();
    if (!next.ok()) {
      return next.status();
    }
    summary_.bytes += frames_->bytes() - before;
    if (!next.value()) {
      frames_.reset();
      return Status::Ok();
    }
    const Frame& frame = *next.value();
    switch (frame.kind) {
      case FrameKind::kStart:
        return TakeStart(frame.content);
      case FrameKind::kBlock:
        return TakeBlock(frame.content);
      case FrameKind::kHead:
        return TakeHead(frame.content);
      case FrameKind::kProof:
        return TakeProof(frame.content);
      case FrameKind::kBase:
      case FrameKind::kArchive:
        return frames_->Located(NeedsNewerProgram("it has a base or is an archive file"));
      case FrameKind::kEnd:
        break;
    }
    previous_ = frames_->name();
    return Status::Ok();
  }

  [[nodiscard]] Status Damaged(const std::string& why) const {
    return frames_->Located(Status::Integrity(why));
  }
  /// For a sound file that does not belong here.
  [[nodiscard]] Status Misfit(const std::string& why) const {
    return Status::Integrity(frames_->name() + " " + why);
  }

  Status TakeStart(std::string_view content) {
    const Result<Start> start = DecodeStart(content);
    if (!start.ok()) {
      return frames_->Located(start.status());
    }
    start_ = start.value();
    if (summary_.last != nullptr) {
      return CheckSequel();
    }
    summary_.name = start_.name;
    summary_.formed = start_.formed;
    return start_.first == 0
               ? Status::Ok()
               : Misfit("is an incremental backup that begins at slot " +
                        text::CountText(start_.first) +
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
    const std::string slots = "it begins at slot " + text::CountText(start_.first) + ", and " +
                              previous_ + " ends at slot " + text::CountText(tree_.size() - 1);
    if (start_.first < tree_.size()) {
      return Misfit("is out of order: " + slots +
                    "; name each file behind the one that its "
                    "--after named");
    }
    if (start_.first > tree_.size()) {
      return Misfit("leaves a gap: " + slots + "; name the files between them, in their order");
    }
    return start_.parent == summary_.last->hash
               ? Status::Ok()
               : Misfit("continues another history than " + previous_ +
                        ": one of them is from before a restore or a recovery of the cluster; name "
                        "the files of one series");
  }

  Status TakeBlock(std::string_view content) {
    const Result<BlockPtr> read = ReadBlock(content);
    if (!read.ok()) {
      return frames_->Located(read.status());
    }
    const Block& block = *read.value();
    if (const Status fits = CheckLink(block); !fits.ok()) {
      return frames_->Located(fits);
    }
    tree_.Append(block.hash);
    NoteSigners(block);
    if (!trusted_.cluster_key.empty() && !origin_.empty() && origin_ != trusted_.cluster_key) {
      return Misfit("is of another cluster: its key is " + origin_ + ", not " +
                    trusted_.cluster_key + "; check the file and the key");
    }
    summary_.last = read.value();
    summary_.requests += block.requests.size();
    item_ = read.value();
    return Status::Ok();
  }

  [[nodiscard]] Status CheckLink(const Block& block) const {
    if (summary_.last == nullptr) {
      const Result<chain::GenesisParameters> genesis = chain::ReadGenesis(block);
      return !genesis.ok() || genesis->name == start_.name
                 ? genesis.status()
                 : Status::Integrity("block 0 names another cluster than the first frame");
    }
    if (block.slot() > start_.last) {
      return Status::Integrity("the file has more blocks than its first frame says");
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
      }
    }
  }

  /// Each file has all kept heads. Of one from an earlier file, only the signatures can be checked.
  Status TakeHead(std::string_view note) {
    const Result<chain::Head> head = ReadHead(note);
    if (!head.ok()) {
      return frames_->Located(head.status());
    }
    const std::string what = "the kept head of " + text::CountText(head->size) + " blocks";
    if (head->size != tree_.size() &&
        !(head->size < tree_.size() && tree_.size() == start_.first)) {
      return Damaged(what + " is out of place");
    }
    if (head->size == tree_.size() && head->root != tree_.Root()) {
      return Damaged(what + " is of another history");
    }
    const auto has_signed = [&](const SignerList& list) {
      const Result<chain::SignedHead> opened = chain::OpenHead(note, origin_, list.signers);
      return opened.ok() && chain::CheckQuorum(opened.value(), list.signers).ok();
    };
    if (std::ranges::none_of(lists_, has_signed)) {
      return Damaged("no majority of the members has signed " + what);
    }
    if (kept_.insert(head->size).second) {
      item_ = KeptHead{head->size, std::string(note)};
    }
    return Status::Ok();
  }

  Status TakeProof(std::string_view content) {
    if (tree_.size() != start_.last + 1) {
      return Damaged("the blocks from slot " + text::CountText(tree_.size()) + " on are missing");
    }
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
    summary_.head = proven->head;
    summary_.trusted = trusted;
    return Status::Ok();
  }

  std::vector<Source> sources_;
  chain::Trusted trusted_;
  std::size_t opened_ = 0;
  std::optional<FrameReader> frames_;
  std::string previous_;  // the name of the last whole file
  Start start_;
  chain::HistoryTree tree_;
  std::string origin_;
  std::vector<SignerList> lists_;  // all that the chain has had
  std::set<Slot> kept_;            // sizes
  Summary summary_;
  std::optional<Item> item_;
  Status fault_;
};

SeriesReader::SeriesReader(std::vector<Source> sources, chain::Trusted trusted)
    : impl_(std::make_unique<Impl>(std::move(sources), std::move(trusted))) {}

SeriesReader::~SeriesReader() = default;

Result<Item> SeriesReader::Next() { return impl_->Next(); }

const Summary& SeriesReader::summary() const { return impl_->summary(); }

}  // namespace cairn::backup
