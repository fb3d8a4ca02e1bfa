#include "core/checkpoint/file_writer.h"

#include <utility>

#include "core/chain/sha256.h"
#include "core/checkpoint/index_parser.h"

namespace cairn::checkpoint {

FileWriter::FileWriter(ClusterVersion version, Slot slot, Sink sink)
    : version_(version), slot_(slot), sink_(std::move(sink)) {}

Status FileWriter::Add(const Row& row) {
  if (status_.ok() && (!IsWellFormed(row) || row.key <= last_key_)) {
    status_ = Status::Other("the checkpoint at slot " + std::to_string(slot_) +
                            " can't have a row that is too large, malformed or out of order");
  }
  if (!status_.ok()) {
    return status_;
  }
  if (filled_ == 0) {
    entries_.String(row.key);
  }
  last_key_ = row.key;
  AppendRow(row, &part_);
  AppendHashed(row, &hashed_);
  filled_ += row.bytes();
  if (filled_ >= kFullPartBytes) {
    status_ = EndPart();
  }
  return status_;
}

Status FileWriter::EndPart() {
  entries_.Digest(chain::Sha256(hashed_.bytes()));
  lengths_.U32(static_cast<std::uint32_t>(part_.bytes().size()));
  if (kIndexStartBytes + entries_.bytes().size() + lengths_.bytes().size() > kMaxIndexBytes) {
    return Status::Other("the state at slot " + std::to_string(slot_) +
                         " is too large for the index of a checkpoint");
  }
  Status status = parts_ == 0 ? sink_(kFileStart) : Status::Ok();
  if (status.ok()) {
    status = sink_(part_.bytes());
  }
  ++parts_;
  part_.Clear();
  hashed_.Clear();
  filled_ = 0;
  return status;
}

Result<IndexPtr> FileWriter::Finish() {
  if (status_.ok() && filled_ > 0) {
    status_ = EndPart();
  }
  if (!status_.ok()) {
    return status_;
  }
  Writer w;
  w.U32(version_).U64(slot_).U32(parts_).Raw(entries_.Take()).Raw(lengths_.Take());
  Result<IndexPtr> index = ParseIndex(w.Take());
  status_ = index.ok() ? sink_(index.value()->bytes()) : Status::Other(index.status().message());
  if (status_.ok()) {
    status_ = sink_(index.value()->FileEnd());
  }
  return status_.ok() ? std::move(index) : status_;
}

}  // namespace cairn::checkpoint
