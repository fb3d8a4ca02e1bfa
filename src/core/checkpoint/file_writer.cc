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
  if (payload_bytes_ == 0) {
    index_entries_.String(row.key);
  }
  last_key_ = row.key;
  AppendRow(row, &part_);
  AppendHashInput(row, &hash_input_);
  payload_bytes_ += row.bytes();
  if (payload_bytes_ >= kFullPartBytes) {
    status_ = FlushPart();
  }
  return status_;
}

Status FileWriter::FlushPart() {
  index_entries_.Digest(chain::Sha256(hash_input_.bytes()));
  lengths_.U32(static_cast<std::uint32_t>(part_.bytes().size()));
  if (kIndexHeaderBytes + index_entries_.bytes().size() + lengths_.bytes().size() >
      kMaxIndexBytes) {
    return Status::Other("the state at slot " + std::to_string(slot_) +
                         " is too large for the index of a checkpoint");
  }
  Status status = part_count_ == 0 ? sink_(kFileHeader) : Status::Ok();
  if (status.ok()) {
    status = sink_(part_.bytes());
  }
  ++part_count_;
  part_.Clear();
  hash_input_.Clear();
  payload_bytes_ = 0;
  return status;
}

Result<IndexPtr> FileWriter::Finish() {
  if (status_.ok() && payload_bytes_ > 0) {
    status_ = FlushPart();
  }
  if (!status_.ok()) {
    return status_;
  }
  Writer w;
  w.U32(version_).U64(slot_).U32(part_count_).Raw(index_entries_.Take()).Raw(lengths_.Take());
  Result<IndexPtr> index = ParseIndex(w.Take());
  status_ = index.ok() ? sink_(index.value()->bytes()) : Status::Other(index.status().message());
  if (status_.ok()) {
    status_ = sink_(index.value()->EncodeFooter());
  }
  return status_.ok() ? std::move(index) : status_;
}

}  // namespace cairn::checkpoint
