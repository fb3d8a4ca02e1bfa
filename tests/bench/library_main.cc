// Runs one load of `scripts/bench.sh --only loads` through the C++ library, and checks its answers.
// peers/etcd_load/scene_secured.go does the same work through etcd's client, and prints the same JSON.
//
//   cairn-library-load --config FILE --key FILE --scene NAME --keys N --pids PID,… --patience SECONDS

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "client/cairn/client.h"

namespace {

using cairn::Client;
using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;
using Work = std::function<void(std::size_t)>;

constexpr std::size_t kValueBytes = 2048;

void Check(bool holds, const std::string& failure) {
  if (!holds) {
    std::fprintf(stderr, "cairn-library-load: %s\n", failure.c_str());
    std::_Exit(1);
  }
}

Client::Reply Must(Client::Reply reply) {
  Check(reply.ok(), reply.message);
  return reply;
}

/// Calls work(0) to work(count - 1) from several threads, and waits for all calls.
void Parallel(std::size_t threads, std::size_t count, const Work& work) {
  std::atomic<std::size_t> next = 0;
  std::vector<std::jthread> all(threads);
  for (std::jthread& thread : all) {
    thread = std::jthread([&] {
      for (std::size_t i = next++; i < count; i = next++) {
        work(i);
      }
    });
  }
}

std::string Name(const std::string& prefix, std::size_t i) {
  return prefix + std::to_string(10'000'000 + i).substr(1);
}

/// Returns values that do not compress.
std::vector<std::string> Values(std::size_t count) {
  std::mt19937 random(std::random_device{}());
  std::vector<std::string> all(count, std::string(kValueBytes, '\0'));
  for (std::string& value : all) {
    for (char& byte : value) {
      byte = static_cast<char>(random());
    }
  }
  return all;
}

struct Scene {
  std::unique_ptr<Client> client;
  std::size_t keys = 0;
  std::vector<pid_t> pids;
  Clock::time_point deadline;

  /// Scales a count by --keys. A million keys give the full size.
  [[nodiscard]] std::size_t Size(std::size_t full) const {
    return 1 + (full * keys - 1) / 1'000'000;
  }

  /// Returns the processor time of all nodes.
  [[nodiscard]] Milliseconds NodesTime() const {
    Milliseconds sum{};
    for (const pid_t pid : pids) {
      clockid_t clock{};
      timespec now{};
      Check(clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &now) == 0,
            "the processor time of a node can't be read");
      sum += std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
    }
    return sum;
  }

  /// Waits up to 10 s for the nodes to finish the background work that a fill has caused.
  void AwaitIdle() const {
    constexpr std::chrono::milliseconds kInterval(100);
    for (int i = 0; i < 100; ++i) {
      const Milliseconds before = NodesTime();
      std::this_thread::sleep_for(kInterval);
      if (NodesTime() - before < kInterval / 4) {
        return;
      }
    }
  }

  /// Returns the mean time of `count` calls, which the threads share, as members of a JSON object.
  [[nodiscard]] std::string Measure(const std::string& what, std::size_t threads, std::size_t count,
                                    const Work& work) const {
    AwaitIdle();
    const Milliseconds before = NodesTime();
    const Clock::time_point began = Clock::now();
    Parallel(threads, count, work);
    const double wall = (Milliseconds(Clock::now() - began) / count).count();
    const double cpu = ((NodesTime() - before) / count).count();
    std::ostringstream figure;
    figure << R"("clock":"wall","what":")" << what << R"(","ms":)" << wall << R"(,"wall_ms":)"
           << wall << R"(,"cpu_ms":)" << cpu;
    return figure.str();
  }
};

/// Threads allocate unique numbers from one key, and retry after a conflict.
std::string Counter(const Scene& scene, const std::string& key, std::size_t factor) {
  Client& client = *scene.client;
  Must(client.Put(key, "0"));
  std::vector<std::atomic<bool>> taken(scene.Size(200));
  const std::string what = "an increment by a get and a conditional put, " +
                           std::to_string(factor * 4) + " threads on one key";
  return scene.Measure(what, factor * 4, taken.size(), [&](std::size_t) {
    while (true) {
      const std::string old = Must(client.Get(key)).value;
      const std::size_t number = std::stoul(old);
      const auto swapped =
          client.Transact({.compares = {{.keys = {key}, .value = old}},
                           .then = {{.keys = {key}, .value = std::to_string(number + 1)}}});
      if (swapped.reply.outcome != Client::Outcome::kConditionFailed) {
        Must(swapped.reply);
        Check(number < taken.size() && !taken[number].exchange(true), old + " is not unique");
        return;
      }
      Check(Clock::now() < scene.deadline, "the increment did not succeed in time");
    }
  });
}

/// An application lists a prefix into a cache, and keeps the cache current with a watch.
std::string Mirror(const Scene& scene, const std::string& prefix, std::size_t factor) {
  Client& client = *scene.client;
  const std::size_t count = factor * scene.Size(200);
  const auto write = [&](const std::vector<std::string>& all) {
    Parallel(16, count, [&](std::size_t i) { Must(client.Put(Name(prefix, i), all[i])); });
  };
  write(Values(count));
  const std::vector<std::string> latest = Values(count);
  std::map<std::string, std::string> cache;
  const auto store = [&](const Client::Entry& entry) { cache[entry.key] = entry.value; };
  const std::string what = "a cache lists " + std::to_string(factor * 200) +
                           " values of 2 KB, and follows while 16 threads overwrite them";
  std::string figure = scene.Measure(what, 1, 1, [&](std::size_t) {
    Client::Watch watch{.keys = {prefix, Client::EndOfPrefix(prefix)}};
    watch.revision = Must(client.Range(watch.keys, {}, store)).revision;
    Check(cache.size() == count, "the list has the wrong number of keys");
    const std::jthread writers([&] { write(latest); });
    std::size_t events = 0;
    while (events < count && Clock::now() < scene.deadline) {
      std::vector<Client::Entry> changes;
      Must(client.Next(&watch, &changes));
      std::ranges::for_each(changes, store);
      events += changes.size();
    }
    Check(events == count, "the watch has the wrong number of events");
  });
  for (std::size_t i = 0; i < count; ++i) {
    Check(cache[Name(prefix, i)] == latest[i], "the cache has an old value of " + Name(prefix, i));
  }
  return figure;
}

}  // namespace

int main(int argc, char** argv) {
  std::map<std::string, std::string> options;
  for (int i = 1; i + 1 < argc; i += 2) {
    options[argv[i]] = argv[i + 1];
  }
  const auto option = [&](const std::string& name) {
    Check(!options[name].empty(), name + " is missing");
    return options[name];
  };
  const std::string name = option("--scene");
  Check(name == "counter" || name == "mirror", "there is no load " + name);
  const auto load = name == "counter" ? Counter : Mirror;

  Scene scene;
  std::string error;
  scene.client =
      Client::Open({.cluster_file = option("--config"), .key_file = option("--key")}, &error);
  Check(scene.client != nullptr, error);
  scene.keys = std::stoul(option("--keys"));
  scene.deadline = Clock::now() + std::chrono::seconds(std::stoi(option("--patience")));
  std::istringstream pids(option("--pids"));
  for (std::string pid; std::getline(pids, pid, ',');) {
    scene.pids.push_back(std::stoi(pid));
  }

  Check(scene.client->Put("forbidden", "value").outcome == Client::Outcome::kDenied,
        "a put outside of app/ was not denied");
  const std::string small = load(scene, "app/" + name + "/small/", 1);
  const std::string large = load(scene, "app/" + name + "/large/", 10);
  std::printf("{\"figures\":[{%s},{\"suffix\":\"-10x\",%s}]}\n", small.c_str(), large.c_str());
}
