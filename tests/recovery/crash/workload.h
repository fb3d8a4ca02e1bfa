#pragma once
// The clients of the crash loop: threads that put, get and delete through the client library while
// nodes are killed, and record each request with its start, its end and its outcome.
//
// Keys are used in small sets: for a while all clients work on the same few keys, then on the next
// few. So each key has enough operations to conflict, and few enough for the checker.

#include <atomic>
#include <mutex>
#include <ostream>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/client.h"
#include "recovery/crash/record.h"

namespace cairn::crash {

struct WorkloadOptions {
  std::size_t clients = 16;
  std::uint64_t keys = 6;          ///< In one set.
  std::uint64_t operations = 120;  ///< On each key, approximately.
  Micros pause = 3'000;            ///< Of a client between two requests, on average.
  Micros timeout = 4'000'000;      ///< Of one request, including all retries.
  /// For every third client: one that gives up early leaves refused writes and unknown outcomes.
  Micros short_timeout = 400'000;
  std::uint64_t seed = 1;  ///< Also a part of every key.
};

/// Since the start, except the gap.
struct Counts {
  std::uint64_t acknowledged = 0;  ///< Includes reads and "there is no such key".
  std::uint64_t refused = 0;       ///< Surely not applied.
  std::uint64_t unknown = 0;
  std::uint64_t keys = 0;
  Micros longest_gap = 0;  ///< Without any acknowledgement, including the present gap.
};

class Workload {
 public:
  /// Writes records to `history`, which it does not own. Starts no threads yet.
  Workload(config::Cluster cluster, WorkloadOptions options, std::ostream* history);
  /// Requires: not running.
  ~Workload();
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  void Start();
  /// Waits until the current requests are settled.
  void Stop();
  /// Reads every key that was ever used. Returns false if one can't be read. Requires: stopped.
  bool ReadAll(const config::Cluster& cluster);

  [[nodiscard]] Counts Count();
  void ForgetGap();
  /// Writes values of about this many bytes from now on; 0: small ones.
  void SetValueSize(std::size_t bytes) { value_size_ = bytes; }

 private:
  void RunClient(std::size_t index);
  bool ReadKeys(const config::Cluster& cluster, std::size_t index,
                const std::vector<std::string>& keys);
  void Write(const Record& record);

  config::Cluster cluster_;
  WorkloadOptions options_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::uint64_t> begun_ = 0;
  std::atomic<std::size_t> value_size_ = 0;
  std::vector<std::thread> threads_;

  std::mutex mutex_;
  // The mutex guards all of these.
  std::ostream* history_;
  std::set<std::string> keys_;
  Counts counts_;
  Micros last_acknowledged_ = 0;
};

}  // namespace cairn::crash
