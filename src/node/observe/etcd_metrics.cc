#include "node/observe/etcd_metrics.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "base/common/limits.h"
#include "base/system/clock.h"

namespace cairn::node {
namespace {

using text::kCounter;
using text::kGauge;

std::uint64_t SaturatingSubtract(std::uint64_t from, std::uint64_t less) {
  return from - std::min(from, less);
}

/// Estimates the bytes that pruning the compacted revisions would free, assuming that all revisions
/// have the same size. Returns 0 if pruning is automatic, as the operator need not act then.
std::uint64_t ReclaimableBytes(const api::StatusReport& report, const EtcdMetrics::Extras& extras) {
  if (report.replica.policy.kind != RetentionPolicy::Kind::kAll ||
      extras.compacted <= extras.pruned || extras.revision < extras.compacted) {
    return 0;
  }
  const double share = static_cast<double>(extras.compacted - extras.pruned) /
                       static_cast<double>(extras.revision - extras.pruned);
  const api::DiskUse& disk = report.disk;
  const auto blocks = static_cast<std::uint64_t>(share * static_cast<double>(disk.ledger));
  return SaturatingSubtract(blocks,
                            // A checkpoint replaces the pruned blocks.
                            SaturatingSubtract(disk.live, disk.checkpoints));
}

std::size_t CountOpenDescriptors() {
  constexpr char kFolder[] = "/proc/self/fd";
  // Since Linux 6.2, the size of this directory is the number of descriptors.
  if (struct stat folder{}; ::stat(kFolder, &folder) == 0 && folder.st_size > 0) {
    return static_cast<std::size_t>(folder.st_size);
  }
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry(kFolder, error), end; !error && entry != end;
       entry.increment(error)) {
    ++count;
  }
  return count;
}

std::string MemberLabel(std::uint64_t id) { return fmt::format("{:x}", id); }

}  // namespace

void EtcdMetrics::Set(const api::StatusReport& report, const Extras& extras) {
  const Members& table = report.members.table;
  const auto id_of = [&](NodeId node) {
    const Member* const member = table.Find(node);
    return member_id_(node, member == nullptr ? 0 : member->added_slot);
  };
  const Member* const self = table.Find(report.replica.node);
  id_ = id_of(report.replica.node);
  is_learner_ = self != nullptr && self->role == MemberRole::kLearner;
  open_writes_ = extras.open_writes;
  keys_ = extras.keys;
  const std::uint64_t size = report.disk.total;
  size_ = size;
  size_in_use_ = SaturatingSubtract(size, ReclaimableBytes(report, extras));
  quota_ = size +
           (report.replica.full
                ? 0
                : SaturatingSubtract(extras.free_bytes, kDiskReserveBytes + extras.extra_reserve));
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    const auto link = std::ranges::find(report.links, node, &api::LinkStatus::peer);
    peers_.at(node).up = link != report.links.end() && link->state == api::LinkState::kUp;
    peers_.at(node).id = link == report.links.end() ? 0 : id_of(node);
  }
}

double EtcdMetrics::ProcessStartTime() {
  // Field 22 is the start in clock ticks since boot. Field 2, in parentheses, may contain spaces.
  std::string field;
  std::getline(std::ifstream("/proc/self/stat"), field);
  std::istringstream fields(field.substr(field.rfind(')') + 1));
  for (int number = 3; number < 22; ++number) {
    fields >> field;
  }
  const double now = static_cast<double>(system::WallNow()) / kSecond;
  double ticks = 0;
  timespec since_boot{};
  if (!(fields >> ticks) || ::clock_gettime(CLOCK_BOOTTIME, &since_boot) != 0) {
    return now;
  }
  const double boot =
      now - static_cast<double>(since_boot.tv_sec) - static_cast<double>(since_boot.tv_nsec) / 1e9;
  return boot + ticks / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

void EtcdMetrics::Set(const kv::StateMachine& machine) {
  puts_ = machine.counts().puts;
  deletes_ = machine.counts().deletes;
  transactions_ = machine.counts().transactions;
}

void EtcdMetrics::Set(NodeId peer, const net::PeerTraffic& traffic) {
  Peer& row = peers_.at(peer);
  row.sent = traffic.sent;
  row.received = traffic.received;
  row.unsent = traffic.unsent;
}

void EtcdMetrics::OnHeartbeat(NodeId peer, const paxos::Heartbeat& beat, Micros began, Micros now) {
  Peer& row = peers_.at(peer);
  // A node that waits for its disk repeats its last heartbeat.
  const bool is_new = std::exchange(row.last_beat, beat.sent) != beat.sent;
  if (is_new && beat.echo >= began && beat.echo <= now && beat.held <= now - beat.echo) {
    row.round_trips.Record(now - beat.echo - beat.held);
  }
}

void EtcdMetrics::AddServerMetrics(text::PrometheusWriter* out) const {
  const auto gauge = [out](const char* name, const char* help, auto value) {
    out->Add(name, help, kGauge, static_cast<double>(value));
  };
  if (id_ != 0) {
    out->Add("etcd_server_id", "The id of this member.", kGauge, 1,
             {{"server_id", MemberLabel(id_)}});
  }
  gauge("etcd_server_has_leader", "Whether this node leads or hears a leader with a majority.",
        native_metrics_->Get(Metric::kHasQuorum));
  gauge("etcd_server_is_leader", "Whether this node leads.",
        native_metrics_->Get(Metric::kIsLeader));
  gauge("etcd_server_is_learner", "Whether this node is a learner.", is_learner_.load());
  out->Add("etcd_server_leader_changes_seen_total", "Changes of the leader that it follows.",
           kCounter, native_metrics_->Get(Metric::kLeaderChanges));
  gauge("etcd_server_proposals_committed_total", "Blocks that it knows as decided.",
        native_metrics_->Get(Metric::kDecidedSlot));
  gauge("etcd_server_proposals_applied_total", "Blocks that it has applied.",
        native_metrics_->Get(Metric::kAppliedSlot));
  gauge("etcd_server_proposals_pending", "Writes of its clients that wait for a decision.",
        open_writes_.load());
  out->Add("etcd_server_proposals_failed_total",
           "Attempts at a write that found no leader or got no decision in time.", kCounter,
           static_cast<double>(
               native_metrics_->request_count(RequestKind::kWrite, Code::kUnavailable) +
               native_metrics_->request_count(RequestKind::kWrite, Code::kUnknownOutcome)));
  gauge("etcd_server_quota_backend_bytes",
        "Size of its data at which the disk takes no new blocks.", quota_.load());
  gauge("etcd_mvcc_db_total_size_in_bytes", "Space that its data take on the disk.", size_.load());
  gauge("etcd_mvcc_db_total_size_in_use_in_bytes",
        "That space without what `cairn retain compacted` would give back.", size_in_use_.load());
  out->Add("etcd_disk_wal_fsync_duration_seconds", "Time until a commit to the ledger was durable.",
           native_metrics_->sync_times());
  out->Add("etcd_disk_backend_commit_duration_seconds",
           "Time to apply decided blocks to the state, with any wait for its files.", apply_times_);
  const auto counter = [out](const char* name, const char* help, const AtomicValue& value) {
    out->Add(name, help, kCounter, static_cast<double>(value.load()));
  };
  counter("etcd_mvcc_put_total", "Puts that this node has applied.", puts_);
  counter("etcd_mvcc_delete_total", "Deletes that this node has applied.", deletes_);
  counter("etcd_mvcc_txn_total", "Transactions that this node has applied.", transactions_);
  gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", keys_.load());
  gauge("process_start_time_seconds", "Start of the process, in seconds since 1970.", start_time_);
  gauge("process_open_fds", "Open file descriptors.", CountOpenDescriptors());
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    gauge("process_max_fds", "The limit of open file descriptors.", limit.rlim_cur);
  }
}

void EtcdMetrics::AddPeerMetrics(text::PrometheusWriter* out) const {
  const auto each = [this](const auto& add) {
    for (const Peer& peer : peers_) {
      if (const std::uint64_t id = peer.id; id != 0) {
        add(peer, MemberLabel(id));
      }
    }
  };
  const auto count = [&](const char* name, const char* help, const char* label,
                         AtomicValue Peer::* field) {
    each([&](const Peer& peer, const std::string& id) {
      out->Add(name, help, kCounter, static_cast<double>((peer.*field).load()), {{label, id}});
    });
  };
  each([&](const Peer& peer, const std::string& id) {
    out->Add("etcd_network_active_peers", "Whether this node hears the other one.", kGauge,
             peer.up && !native_metrics_->IsStalled() ? 1 : 0,
             {{"Local", MemberLabel(id_)}, {"Remote", id}});
  });
  count("etcd_network_peer_sent_bytes_total", "Bytes that were sent to the other node.", "To",
        &Peer::sent);
  count("etcd_network_peer_received_bytes_total", "Bytes that were received from the other node.",
        "From", &Peer::received);
  count("etcd_network_peer_sent_failures_total",
        "Messages that were dropped because the other node is gone or too slow.", "To",
        &Peer::unsent);
  each([&](const Peer& peer, const std::string& id) {
    out->Add("etcd_network_peer_round_trip_time_seconds", "Round trips of heartbeats.",
             peer.round_trips, {{"To", id}});
  });
}

std::string EtcdMetrics::Text() const {
  text::PrometheusWriter out;
  AddServerMetrics(&out);
  AddPeerMetrics(&out);
  return out.Take();
}

}  // namespace cairn::node
