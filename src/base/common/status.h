#pragma once
// Status and Result<T>: how a function at a border reports a failure. People see the codes: each
// has one name (in --json) and one exit code.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/check.h"

namespace cairn {

enum class Code : std::uint8_t {
  kOk = 0,
  kOther = 1,            ///< Anything without a code of its own, such as an I/O error.
  kUsage = 2,            ///< The caller's input is wrong: bad argument, over a limit, bad file.
  kNotFound = 3,         ///< No such key.
  kConditionFailed = 4,  ///< The key exists, but not as the request demands.
  kUnavailable = 5,      ///< Unreachable or no quorum; surely not applied.
  kUnknownOutcome = 6,   ///< Sent, not answered: it may be applied now or later.
  kIntegrity = 7,        ///< Data that does not verify.
  kDenied = 8,           ///< Not allowed.
  kFull = 9,             ///< No room on the disks of a majority; surely not applied.
  kTooLarge = 10,        ///< The request touches more than one request may; not applied.
  kNoLease = 11,         ///< There is no such lease; not applied.
  kCompacted = 12,       ///< The revision can no longer be read; not applied.
  kFutureRevision = 13,  ///< The store has not reached the revision; not applied.
  kLast = kFutureRevision,
};

/// Refines a Code where a caller must distinguish failures, so that no caller has to read the message.
/// The numbers are part of the protocol. A newer node may send a value that is not listed here.
enum class Reason : std::uint8_t {
  kNone = 0,
  kUpgradeRefused = 1,  ///< kUnavailable: the leader has refused an upgrade, and proposed nothing.
  kNeedsVersion = 2,    ///< kUsage: the request needs a higher cluster version.
  kNeedsArchive = 3,    ///< kCompacted: only an archive can supply the receipt's block.
  kWriteTimedOut = 4,   ///< The client has given up on a write. Nodes do not send this value.
  kKeyExists = 5,       ///< kDenied: the client may create the key, but the key exists.
  /// kUnavailable: a fault has refused the call, so a port does not retry it.
  kInjectedFault = 6,
  // A call about users and roles (api/users.h) has failed.
  kNoUser = 7,
  kNoRole = 8,
  kUserExists = 9,
  kRoleExists = 10,
  kRoleNotGranted = 11,
  kNoGrant = 12,
  kInvalidUserChange = 13,  ///< kUsage: it would remove `root`, or its range is invalid.
};

/// "ok", "other", "usage", "not_found", "condition_failed", "unavailable", "unknown_outcome",
/// "integrity", "denied", "full", "too_large", "no_lease", "compacted", "future_revision".
[[nodiscard]] std::string_view CodeName(Code code);

/// 0 ok · 1 other · 2 usage, too large, future revision · 3 not found, no lease, compacted or condition failed · 4 unavailable, full · 5 unknown
/// outcome · 6 integrity · 7 denied.
[[nodiscard]] int ExitCode(Code code);

class [[nodiscard]] Status {
 public:
  Status() = default;
  Status(Code code, std::string message, Reason reason = Reason::kNone)
      : code_(code), reason_(reason), message_(std::move(message)) {}

  static Status Ok() { return {}; }
  static Status Other(std::string message) { return {Code::kOther, std::move(message)}; }
  static Status Usage(std::string message) { return {Code::kUsage, std::move(message)}; }
  static Status NotFound(std::string message) { return {Code::kNotFound, std::move(message)}; }
  static Status Unavailable(std::string message) {
    return {Code::kUnavailable, std::move(message)};
  }
  static Status Unknown(std::string message) { return {Code::kUnknownOutcome, std::move(message)}; }
  static Status Full(std::string message) { return {Code::kFull, std::move(message)}; }
  static Status Integrity(std::string message) { return {Code::kIntegrity, std::move(message)}; }
  static Status Denied(std::string message) { return {Code::kDenied, std::move(message)}; }

  [[nodiscard]] bool ok() const { return code_ == Code::kOk; }
  [[nodiscard]] Code code() const { return code_; }
  [[nodiscard]] Reason reason() const { return reason_; }
  /// A sentence for a person; empty when ok.
  [[nodiscard]] const std::string& message() const { return message_; }

 private:
  Code code_ = Code::kOk;
  Reason reason_ = Reason::kNone;
  std::string message_;
};

/// A T, or the Status that says why there is none.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}         // NOLINT(google-explicit-constructor)
  Result(Status status) : status_(std::move(status)) {  // NOLINT(google-explicit-constructor)
    CAIRN_CHECK(!status_.ok(), "a Result without a value carries an error");
  }

  [[nodiscard]] bool ok() const { return value_.has_value(); }
  [[nodiscard]] const Status& status() const { return status_; }
  /// Requires: ok().
  [[nodiscard]] const T& value() const& {
    CAIRN_CHECK(ok(), "the value of a failed Result was asked for");
    return *value_;
  }
  [[nodiscard]] T&& value() && {
    CAIRN_CHECK(ok(), "the value of a failed Result was asked for");
    return *std::move(value_);
  }
  [[nodiscard]] const T* operator->() const { return &value(); }

 private:
  std::optional<T> value_;
  Status status_;
};

}  // namespace cairn
