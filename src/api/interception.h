#pragma once
// The protocol between `cairn crashtest` and its node (node/faults/client_faults.h). The test polls with an
// Interception, and the node replies with records of the other clients' calls. Both sides are the same
// binary, so the encoding has no version.

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include "api/range.h"
#include "base/common/coding.h"

namespace cairn::api {

enum class CallKind : std::uint8_t {
  kWrite,
  kRead,
  kWatch,  ///< The start of a watch.
  kNote,   ///< No call: events that a watch receives, or an action of the test.
};

/// How the node treats its clients until the next poll. Sending it twice has no further effect.
struct Interception {
  /// What happens to the call at the breakpoint.
  enum class Action : std::uint8_t { kHold, kHoldReply, kServe, kServeStale };

  // The breakpoint is the call with this number, among those of this kind and identity.
  CallKind kind = CallKind::kWrite;
  std::uint32_t number = 0;   ///< 0: there is no breakpoint, and calls are not counted.
  std::string identity = {};  ///< As IdentityOf returns it; empty: any.
  Action action = Action::kHold;
  bool breaks_watches = false;     ///< Open watches fail, and new watches are held.
  bool holds_keep_alives = false;  ///< Except those of leases that are granted meanwhile.
  bool refuses_calls = false;
  std::string prefix = {};     ///< For CallRecord::touches_prefix.
  std::uint64_t received = 0;  ///< How many records the test has received from this process.

  static auto Fields(auto& self) {
    return std::tie(self.kind, self.number, self.identity, self.action, self.breaks_watches,
                    self.holds_keep_alives, self.refuses_calls, self.prefix, self.received);
  }
};

/// The node reports a call when it arrives, and again with its outcome. All texts are safe to print.
struct CallRecord {
  std::uint64_t id = 0;  ///< Ascends within one process.
  CallKind kind = CallKind::kNote;
  std::string name = {};      ///< The operation and its first key, as in `txn with put "n"`.
  std::string detail = {};    ///< Continues the name, as in ` = "42"`.
  std::string outcome = {};   ///< Empty until the node has replied.
  std::uint64_t request = 0;  ///< Equal for the retransmissions of a write; 0 for other calls.
  bool has_failed = false;    ///< The outcome is an error, or a condition that does not hold.
  bool is_native = false;
  bool touches_prefix = true;
  bool may_be_stale = false;  ///< Action::kServeStale applies to it.
  bool is_breakpoint = false;
  // The node's state when the call arrived.
  Revision revision = 0;
  std::uint32_t shortest_lease = 0;  ///< In seconds; 0: there is no lease.
  bool has_watch = false;

  static auto Fields(auto& self) {
    return std::tie(self.id, self.kind, self.name, self.detail, self.outcome, self.request,
                    self.has_failed, self.is_native, self.touches_prefix, self.may_be_stale,
                    self.is_breakpoint, self.revision, self.shortest_lease, self.has_watch);
  }
};

struct InterceptedCalls {
  std::vector<CallRecord> records = {};
  bool has_more = false;
  bool has_watch = false;  ///< A watch is open now.

  static auto Fields(auto& self) { return std::tie(self.records, self.has_more, self.has_watch); }
};

/// Returns a call's name with `*` for each long number, such as a lease id or a timestamp, because those
/// differ between runs.
[[nodiscard]] std::string IdentityOf(std::string_view name);

/// Returns the call by which the etcd port announces a watch from revision `first` (0: from now on). The port
/// creates the watch only after the reply.
[[nodiscard]] inline RangeCall AnnounceWatch(const std::string& from, const std::string& to,
                                             Revision first) {
  return {.from = from, .to = to, .count_only = true, .view = View::kChanges, .revision = first};
}

/// Encodes a number, a string, a vector, or a struct with `Fields`.
template <typename T>
void WriteFields(const T& value, Writer* out) {
  if constexpr (std::is_scalar_v<T>) {
    out->U64(static_cast<std::uint64_t>(value));
  } else if constexpr (std::is_same_v<T, std::string>) {
    out->String(value);
  } else if constexpr (requires { value.size(); }) {
    out->U64(value.size());
    for (const auto& element : value) {
      WriteFields(element, out);
    }
  } else {
    std::apply([out](const auto&... field) { (WriteFields(field, out), ...); }, T::Fields(value));
  }
}

/// Decodes what WriteFields has encoded. The caller checks the reader afterwards.
template <typename T>
void ReadFields(Reader* in, T* value) {
  if constexpr (std::is_scalar_v<T>) {
    *value = static_cast<T>(in->U64());
  } else if constexpr (std::is_same_v<T, std::string>) {
    *value = in->String();
  } else if constexpr (requires { value->size(); }) {
    for (std::uint64_t left = in->U64(); left > 0 && in->ok(); --left) {
      ReadFields(in, &value->emplace_back());
    }
  } else {
    std::apply([in](auto&... field) { (ReadFields(in, &field), ...); }, T::Fields(*value));
  }
}

template <typename T>
[[nodiscard]] std::string EncodeFields(const T& value) {
  Writer out;
  WriteFields(value, &out);
  return out.Take();
}

/// Returns false if the bytes are malformed. Requires: the vectors in `value` are empty.
template <typename T>
[[nodiscard]] bool DecodeFields(std::string_view bytes, T* value) {
  Reader in(bytes);
  ReadFields(&in, value);
  return in.AtEnd();
}

}  // namespace cairn::api
