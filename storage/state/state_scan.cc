// Scans of the state (state.h), and of its snapshots.

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "storage/state/frozen_state.h"
#include "storage/state/state.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {

/// The view that State::Snapshot returns. The writer's thread frees its overlays.
class State::Kept final : public kv::TableView {
 public:
  explicit Kept(Impl* impl)
      : impl_(impl),
        active_(impl->active),
        frozen_(impl->frozen),
        mark_(impl->active->SetMark()),
        snapshot_(impl->db->GetSnapshot()),
        tallies_(impl->writer->tallies()) {}
  ~Kept() override {
    impl_->db->ReleaseSnapshot(snapshot_);
    impl_->writer->Discard(std::move(active_));
    impl_->writer->Discard(std::move(frozen_));
  }
  Kept(const Kept&) = delete;
  Kept& operator=(const Kept&) = delete;

  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    (void)ScanSome(from, to, visit, {});
  }
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override {
    return impl_->Scan(Layers(), from, to, visit, how);
  }
  [[nodiscard]] std::string LoadRecord(std::string_view key,
                                       std::string_view record) const override {
    return impl_->LoadRecord(snapshot_, key, record);
  }

 private:
  [[nodiscard]] StateLayers Layers() const {
    impl_->active->ApplyPending();
    return {active_.get(), frozen_.get(), mark_, snapshot_, tallies_.get()};
  }

  Impl* impl_;
  std::shared_ptr<const Overlay> active_;
  std::shared_ptr<const Overlay> frozen_;
  Overlay::Mark mark_;
  const rocksdb::Snapshot* snapshot_;
  std::shared_ptr<const Tallies> tallies_;
};

StateLayers State::Impl::CurrentLayers() const {
  active->ApplyPending();
  return {.active = active.get(), .frozen = frozen.get()};
}

std::string State::Impl::Scan(const StateLayers& layers, std::string_view from, std::string_view to,
                              const Visit& visit, const Some& how) const {
  std::string resume_key;
  const rocksdb::Status status = ScanLayers(db.get(), layers, from, to, visit, how, &resume_key);
  if (!status.ok()) {
    Fail("read", status);
  }
  if (!resume_key.empty()) {
    if (skipped_tombstones.count == 0 || from < skipped_tombstones.from) {
      skipped_tombstones.from = from;
    }
    skipped_tombstones.to = std::max(skipped_tombstones.to, resume_key);
    skipped_tombstones.count += how.most_erased;
  }
  return resume_key;
}

std::string State::Impl::LoadRecord(const rocksdb::Snapshot* snapshot, std::string_view key,
                                    std::string_view row) const {
  std::string record;
  if (const auto status = ReadWholeRecord(db.get(), snapshot, key, row, &record); !status.ok()) {
    Fail("read", status);
  }
  return record;
}

std::string State::LoadRecord(std::string_view key, std::string_view record) const {
  return impl_->LoadRecord(nullptr, key, record);
}

void State::Scan(std::string_view from, std::string_view to, const Visit& visit) const {
  (void)ScanSome(from, to, visit, {});
}

std::string State::ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                            const Some& how) const {
  StateLayers layers = impl_->CurrentLayers();
  const auto tallies = how.take && impl_->writer != nullptr ? impl_->writer->tallies() : nullptr;
  layers.tallies = tallies.get();
  return impl_->Scan(layers, from, to, visit, how);
}

std::unique_ptr<const kv::TableView> State::Snapshot() {
  CAIRN_CHECK(!impl_->in_block, "a snapshot has whole blocks");
  impl_->active->ApplyPending();
  return std::make_unique<Kept>(impl_.get());
}

std::unique_ptr<FrozenState> State::Capture() {
  CAIRN_CHECK(!impl_->in_block, "a snapshot has whole blocks");
  FrozenState::Overlays overlays{.frozen = impl_->frozen,
                                 .generation = GenerationOfPresent(),
                                 .token = impl_->capture_token,
                                 .is_full = impl_->is_backlogged};
  impl_->KeepWritten(0);
  if (!impl_->active->empty()) {
    overlays.active = impl_->active;
    overlays.mark = impl_->active->SetMark();
  }
  return std::make_unique<FrozenState>(impl_->db.get(), std::move(overlays));
}

}  // namespace cairn::storage
