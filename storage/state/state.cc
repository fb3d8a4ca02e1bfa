#include "storage/state/state.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/common/fatal.h"
#include "base/system/clock.h"
#include "core/checkpoint/contents.h"
#include "core/kv/record.h"
#include "rocksdb/env.h"
#include "storage/files/background_work.h"
#include "storage/files/compaction_space.h"
#include "storage/files/db_out_ptr.h"
#include "storage/files/files.h"
#include "storage/files/left_open.h"
#include "storage/files/rocks.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kRebuildOverlays = 2;
constexpr std::size_t kRebuildReplay = 16;
constexpr std::size_t kWrittenOverlays = 3;
/// Bytes of the base after which loading looks whether the overlay is full.
constexpr std::size_t kLoadedAtATime = std::size_t{1} << 20;

/// The limit plus up to a half of it, depending on the directory's path.
std::size_t LimitOf(std::size_t limit, const std::string& path) {
  return limit + limit / 2 / 256 * (std::hash<std::string>()(path) % 256);
}

}  // namespace

State::Impl::~Impl() {
  writer.reset();
  // RocksDB aborts when a database is closed after an I/O error. All data that matters is on disk
  // already.
  if (db != nullptr && (refusals->any() || HasBackgroundError(db->GetDBOptions()))) {
    LeaveOpen(std::move(db), std::move(env));
    if (left_open != nullptr) {
      *left_open = true;
    }
  }
  refusals->ExitOnWriteError("could not close " + path + ": ");
}

rocksdb::Status State::Impl::OpenDatabase() {
  env = NewMonitoredEnv(options.env, refusals);
  rocksdb::Options chosen = StateOptions(env.get(), error_listener);
  chosen.create_if_missing = !options.read_only;
  if (options.writes_tallies) {
    chosen.table_properties_collector_factories.push_back(NewTallyCollectorFactory());
    chosen.max_open_files *= 2;  // A count uses the tallies only if all tables can stay open.
  }
  if (options.read_only) {
    return rocksdb::DB::OpenForReadOnly(chosen, path, DbOutPtr(&db));
  }
  env = LimitCompactions(std::move(env), path, options.env == nullptr, &chosen);
  // Remove what a crash left of the writer's work.
  rocksdb::Status status = RemoveIncomingFile(chosen.env, path);
  status = status.ok() ? RemoveEmptyLogs(chosen.env, path) : status;
  if (status.ok()) {
    refusals->ExitOnWriteError("could not open " + path + ": ");
    status = rocksdb::DB::Open(chosen, path, DbOutPtr(&db));
    refusals->ExitOnWriteError({});
  }
  return status;
}

void State::Impl::Fail(const char* what, const rocksdb::Status& status) const {
  const Status why = StateFailure(what, path, status, *refusals);
  if (why.code() == Code::kIntegrity && options.on_damage) {
    options.on_damage(why);
  }
  StopNow(why);
}

bool State::Impl::Full() const {
  return active->memory_bytes() > options.overlay_bytes * (rebuilding ? kRebuildOverlays : 1) ||
         active->changed_bytes() > options.replay_bytes * (rebuilding ? kRebuildReplay : 1);
}

void State::Impl::Freeze() {
  CAIRN_CHECK(writer != nullptr, "a state that was opened read-only is not written");
  frozen = std::move(active);
  is_backlogged = false;
  ++generation;
  active = std::make_shared<Overlay>(options.is_scanned || frozen->was_scanned());
  writer->Start(frozen);
}

rocksdb::Status State::Impl::PickUp(bool wait) {
  if (frozen == nullptr || (!wait && !writer->IsIdle())) {
    return rocksdb::Status::OK();
  }
  rocksdb::Status status = writer->Wait();
  if (status.ok()) {
    written_overlays.push_front(std::exchange(frozen, nullptr));
    // An older overlay is of use only below all newer ones.
    KeepWritten(IsWorthCaching(*written_overlays.front()) ? kWrittenOverlays : 0);
    Forget();
  }
  return status;
}

bool State::Impl::IsWorthCaching(const Overlay& overlay) const {
  // Large values and the copies of a checkpoint already take a node close to its bound of memory.
  return !options.is_scanned && overlay.BytesPerEntry() < kMinBlobBytes &&
         overlay.memory_bytes() <= options.overlay_bytes / 4 * 5 && capture_token.use_count() == 1;
}

void State::Impl::KeepWritten(std::size_t count) {
  for (; written_overlays.size() > count; written_overlays.pop_back()) {
    writer->Discard(std::move(written_overlays.back()));
  }
}

const Overlay::Entry* State::Impl::InWritten(std::string_view key) const {
  for (const std::shared_ptr<const Overlay>& overlay : written_overlays) {
    if (const Overlay::Entry* const found = overlay->Find(key)) {
      return found;
    }
  }
  return nullptr;
}

bool State::Impl::TakeLastRead(std::string_view key) {
  const bool was_read = !last_read_key.empty() && last_read_key == key;
  if (was_read) {
    last_read_key.clear();
  }
  return was_read;
}

std::optional<std::string_view> State::Impl::Latest(std::string_view key, bool with_value) {
  active->ApplyPending();
  const Overlay::Entry* found = active->Find(key);
  found = found == nullptr && frozen != nullptr ? frozen->Find(key) : found;
  return (found != nullptr ? found : InDatabase(key, with_value))->value();
}

std::optional<std::string> State::Impl::Get(std::string_view key, bool with_value) {
  std::optional<std::string> row = Find(key, with_value);
  last_read_key = key;
  last_read_head =
      row ? std::optional(row->substr(0, sizeof(kv::EncodedRecordHead))) : std::nullopt;
  return row;
}

std::optional<std::string> State::Impl::Find(std::string_view key, bool with_value) {
  active->ApplyPending();
  const Overlay::Entry* const newest = active->Find(key);
  if (newest != nullptr && !newest->is_merge()) {
    return CopyOptionalValue(newest->value());
  }
  const Overlay::Entry* const older = frozen == nullptr ? nullptr : frozen->Find(key);
  const bool known = older != nullptr && !older->is_merge();
  with_value = with_value && newest == nullptr && older == nullptr;  // A merge needs only the head.
  return MergeLayers(known ? std::nullopt : InDatabase(key, with_value)->value(), older, newest);
}

/// Drops the cached reads from RocksDB.
void State::Impl::Forget() {
  if (writer != nullptr) {
    writer->Discard(std::move(read_cache));
  }
  read_cache = std::make_shared<Overlay>();
}

/// Looks up a key in RocksDB. `with_value` requires that no overlay has the key, so that the writer can't change
/// it between the reads of record and value.
const Overlay::Entry* State::Impl::InDatabase(std::string_view key, bool with_value) {
  const Overlay::Entry* const found = read_cache->Find(key);
  if (found != nullptr && !(with_value && IsSeparateRow(key, found->value().value_or("")))) {
    return found;
  }
  if (const Overlay::Entry* const kept = InWritten(key); kept != nullptr && !kept->is_merge()) {
    return kept;
  }
  std::string value(found != nullptr ? *found->value() : "");
  const std::uint64_t before = BytesLoadedByThisThread();
  const rocksdb::Status status =
      found != nullptr ? rocksdb::Status::OK() : db->Get({}, ToSlice(key), &value);
  if (!status.ok() && !status.IsNotFound()) {
    Fail("read", status);
  }
  if (with_value && IsSeparateRow(key, value)) {
    value = LoadRecord(nullptr, key, value);
  }
  loaded_bytes += std::max<std::uint64_t>(BytesLoadedByThisThread() - before, value.size());
  if (read_cache->memory_bytes() + value.size() > options.read_bytes) {
    Forget();
  }
  status.ok() ? read_cache->Put(key, value) : read_cache->Erase(key);
  read_cache->ApplyPending();
  return read_cache->Find(key);
}

Result<std::unique_ptr<State>> State::Open(const std::string& directory, const Options& options) {
  auto impl = std::make_unique<Impl>();
  impl->path = AbsolutePath(directory) + "/" + options.name;
  impl->options = options;
  impl->active = std::make_shared<Overlay>(options.is_scanned);
  impl->options.overlay_bytes = LimitOf(options.overlay_bytes, impl->path);
  impl->options.replay_bytes = LimitOf(options.replay_bytes, impl->path);
  if (options.read_only) {
    const Result<bool> exists = Exists(impl->path + "/CURRENT");
    if (!exists.ok() || !exists.value()) {
      return exists.ok() ? Status::NotFound("there is no state in " + impl->path + ".")
                         : exists.status();
    }
  }
  if (!options.read_only) {
    if (Status made = MakeDirectories(impl->path); !made.ok()) {
      return made;
    }
  }
  if (const rocksdb::Status status = impl->OpenDatabase();
      !status.ok() || impl->refusals->first()) {
    return OpenFailure(
        impl->path, status, *impl->refusals,
        "It is derived: move that directory away, and the node rebuilds it from the chain.");
  }
  if (!options.read_only) {
    impl->writer = std::make_unique<StateWriter>(impl->db.get(), impl->path);
  }
  return std::unique_ptr<State>(new State(std::move(impl)));
}

State::State(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

State::~State() = default;

bool State::Close(std::unique_ptr<State> state) {
  bool left_open = false;
  if (state != nullptr) {
    state->impl_->left_open = &left_open;
    state.reset();
  }
  return !left_open;
}

std::optional<std::string> State::Get(std::string_view key) const {
  return impl_->Get(key, /*with_value=*/true);
}

std::optional<std::string> State::GetHead(std::string_view key) const {
  return impl_->Get(key, /*with_value=*/false);
}

std::optional<std::string> State::GetLatest(std::string_view key) const {
  return CopyOptionalValue(impl_->Latest(key, /*with_value=*/true));
}

std::size_t State::SizeOf(std::string_view key) const {
  return WholeRowSize(key, impl_->Latest(key, /*with_value=*/false).value_or(""));
}

std::uint64_t State::loaded_bytes() const { return impl_->loaded_bytes; }

int State::LevelZeroTables() const { return LevelZeroTablesOf(impl_->db.get()); }

std::uint64_t State::generation() const { return impl_->generation; }

std::uint64_t State::GenerationOfPresent() const {
  impl_->active->ApplyPending();
  return impl_->generation + (impl_->active->empty() ? 0 : 1);
}

bool State::WriteUpTo(std::uint64_t generation) {
  if (const rocksdb::Status status = impl_->PickUp(false); !status.ok()) {
    impl_->Fail("write", status);
  }
  if (impl_->generation < generation && impl_->frozen == nullptr && !impl_->in_block) {
    impl_->active->ApplyPending();
    impl_->Freeze();
  }
  return impl_->generation - (impl_->frozen == nullptr ? 0 : 1) >= generation;
}

Status State::LoadBase(const checkpoint::FileReader& base,
                       const std::function<void(std::size_t bytes)>& progress) {
  std::size_t bytes = 0;
  const auto put = [&](std::string_view key, std::string_view row) {
    Put(key, row);
    if (bytes += key.size() + row.size(); bytes >= kLoadedAtATime) {
      EndBlock();
      progress(std::exchange(bytes, 0));
    }
    return true;
  };
  const Status status = checkpoint::ScanTable(base, "", "", put);
  return status.ok() ? Flush() : status;
}

void State::Merge(std::string_view key, const kv::RecordHead& head, std::string_view value) {
  if (!impl_->TakeLastRead(key)) {
    kv::EncodeRecord(head, value, &impl_->record_buffer);
    return impl_->active->Merge(key, impl_->record_buffer);
  }
  // The older head is at hand, so the record is complete, and no later read has to look below it.
  const kv::EncodedRecordHead newer(head);
  const kv::MergedRecord merged(impl_->last_read_head, newer.view());
  impl_->active->Put(key, impl_->record_buffer.assign(merged.head()).append(value));
}

void State::Put(std::string_view key, std::string_view value) {
  impl_->TakeLastRead(key);
  impl_->active->Put(key, value);
}

void State::Erase(std::string_view key) {
  impl_->TakeLastRead(key);
  impl_->active->Erase(key);
}

void State::BeginBlock() { impl_->in_block = true; }

void State::EndBlock() {
  impl_->in_block = false;
  if (impl_->error_listener->has_error()) {
    impl_->Fail("write", impl_->error_listener->first_error());
  }
  impl_->active->ApplyPending();
  const bool full = !impl_->active->empty() && impl_->Full();
  if (const rocksdb::Status status = impl_->PickUp(impl_->is_backlogged); !status.ok()) {
    impl_->Fail("write", status);
  }
  if (full) {
    impl_->filled_at = impl_->rebuilding ? 0 : system::MonotonicNow();
    impl_->is_backlogged = true;
    if (impl_->frozen == nullptr) {
      impl_->Freeze();
    }
  }
}

void State::SetRebuilding(bool rebuilding) {
  CAIRN_CHECK(impl_->writer != nullptr, "a state that was opened read-only is not written");
  impl_->rebuilding = rebuilding;
  DeferMerges(rebuilding);
  impl_->is_backlogged = impl_->Full() && !impl_->active->empty();
  EndBlock();
}

void State::DeferMerges(bool defer) { impl_->writer->DeferCompactions(defer); }

bool State::MayWait() const { return impl_->is_backlogged && !impl_->writer->IsIdle(); }

Status State::Flush() {
  impl_->active->ApplyPending();
  rocksdb::Status status = impl_->PickUp(true);
  if (status.ok() && !impl_->active->empty() && !impl_->in_block) {
    impl_->Freeze();
    status = impl_->PickUp(true);
  }
  return status.ok() ? Status::Ok() : StateFailure("write", impl_->path, status, *impl_->refusals);
}

Status State::VerifyRow(std::string_view key) const {
  std::string value;
  const rocksdb::Status status = impl_->db->Get({}, ToSlice(key), &value);
  return status.ok() || status.IsNotFound()
             ? Status::Ok()
             : StateFailure("read", impl_->path, status, *impl_->refusals);
}

Status State::VerifyFiles(const std::function<bool(std::size_t bytes)>& goes_on) const {
  if (const std::optional<TableFailure> failure = CheckLiveTables(
          impl_->db.get(), impl_->options.env, TableCheck::kAllBlocks, [] { return true; })) {
    return StateFailure("verify", impl_->path, failure->status, *failure->refusals);
  }
  const rocksdb::Status status = VerifyBlobFiles(impl_->db.get(), goes_on);
  return status.ok() ? Status::Ok() : StateFailure("verify", impl_->path, status, *impl_->refusals);
}

}  // namespace cairn::storage
