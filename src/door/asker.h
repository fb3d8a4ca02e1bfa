#pragma once
// For whom a thread works. A request over HTTP is served by one thread from its beginning to its end, so
// that all calls which the thread makes for it are calls of the same client.

#include <functional>
#include <memory>

#include "api/permission.h"

namespace cairn::door {

/// While this object lives, its thread works for that client. Null: for nobody.
class Asker {
 public:
  explicit Asker(std::shared_ptr<const api::Caller> caller);
  ~Asker();
  Asker(const Asker&) = delete;
  Asker& operator=(const Asker&) = delete;

  /// For whom this thread works now; null: for nobody.
  [[nodiscard]] static const std::shared_ptr<const api::Caller>& Now();

 private:
  std::shared_ptr<const api::Caller> before_;
};

/// While this object lives, long work on its thread can find out that nobody waits for it any more.
class Audience {
 public:
  explicit Audience(std::function<bool()> has_gone);
  ~Audience();
  Audience(const Audience&) = delete;
  Audience& operator=(const Audience&) = delete;

  /// False if the thread has no audience.
  [[nodiscard]] static bool HasGone();

 private:
  std::function<bool()> before_;
};

/// For calls that this program makes for itself. It may read everything.
[[nodiscard]] const std::shared_ptr<const api::Caller>& ThisProgram();

}  // namespace cairn::door
