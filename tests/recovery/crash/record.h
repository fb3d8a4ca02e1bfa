#pragma once
// One request of the crash loop as its client saw it, and the text format of histories: one JSON
// object per line, for the checker and for people who investigate.
//
// Values are unique and may be large; a history keeps only their names. ValueOf makes a value from
// a name. NameOf returns the name only if every byte of the value is correct.

#include <istream>
#include <optional>
#include <string>
#include <vector>

#include "api/lease.h"
#include "base/common/block.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::crash {

struct Record {
  enum class Kind : std::uint8_t { kPut, kDel, kGet };
  Kind kind = Kind::kGet;
  std::string key;
  std::string value;      ///< The name of the value that was put or read.
  Code code = Code::kOk;  ///< Ok and NotFound are answers; Unavailable: surely not applied.
  Micros called = 0;      ///< This and `returned`: on the program's monotonic clock.
  Micros returned = 0;
  ClientId client = 0;    ///< Of a write that was sent at least once; else 0.
  Sequence sequence = 0;  ///< Of such a write.
  Slot slot = 0;          ///< Where it was decided or read, if it was answered.

  [[nodiscard]] bool Answered() const { return code == Code::kOk || code == Code::kNotFound; }
  [[nodiscard]] bool IsWrite() const { return kind != Kind::kGet; }
};

/// Returns at least the name and its end mark, filled up to `size` bytes.
[[nodiscard]] std::string ValueOf(const std::string& name, std::size_t size);
/// Returns "damaged (N bytes)" if ValueOf makes this value from no name.
[[nodiscard]] std::string NameOf(const std::string& value);

/// One line, without the newline.
[[nodiscard]] std::string LineOf(const Record& record);
/// Fails with Usage and the line number if a line is not a record.
[[nodiscard]] Result<std::vector<Record>> ReadHistory(std::istream& lines);

/// The key for which the holders of leases compete, by compare-and-set.
inline constexpr char kTurnKey[] = "turn";

/// The fields that the checker needs of a block of a chain, as `cairn chain --json` prints it.
struct ChainBlock {
  Slot slot = 0;
  struct Entry {
    Op op = Op::kPut;  ///< kPut, kDel, kLease, kRevoke, kReadmit or kSkip.
    std::string key = {};
    std::string value = {};  ///< The name of the value.
    ClientId client = 0;
    Sequence sequence = 0;
    api::LeaseId lease = 0;  ///< That is granted, ended, or the one of the key that is put.
    /// The put happens only if kTurnKey has this revision, and writes its value under that key, too.
    std::optional<Revision> if_turn = {};
    Revision skips_to = 0;  ///< Of kSkip.
  };
  std::vector<Entry> entries;
  Micros time = 0;  ///< The leader's clock: the time of day.
};
/// Fails with Usage and the line number if a line is not a block, or not the next one.
[[nodiscard]] Result<std::vector<ChainBlock>> ReadChain(std::istream& lines);

}  // namespace cairn::crash
