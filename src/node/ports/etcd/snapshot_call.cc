#include <functional>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/scan.h"
#include "api/user_format.h"
#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/password/password.h"
#include "core/chain/sha256.h"
#include "node/ports/etcd/handlers.h"
#include "node/ports/etcd/members.h"
#include "node/ports/etcd/snapshot_file.h"

namespace cairn::ports::etcd {
namespace {

/// A scan of all keys starts over if it loses its revision to pruning.
constexpr int kMaxSnapshotScans = 3;

/// etcd needs a bcrypt hash, which cairn can compute only for the token that the call has shown. So
/// whoever saves a snapshot can log in to the restored etcd in the same way.
void KeepTokenAsPassword(const std::string& token, api::Users* users) {
  const Hash token_hash = chain::Sha256(token);
  for (auto& [name, user] : users->users) {
    api::Credentials& credentials = user.credentials;
    if (credentials.token_hash == token_hash && credentials.password_hash.empty() &&
        password::CheckPassword(token).ok()) {
      credentials.password_hash = password::HashPassword(token).hash;
    }
  }
}

class SnapshotCall final : public Receiver, public std::enable_shared_from_this<SnapshotCall> {
 public:
  SnapshotCall(PortState* port, std::shared_ptr<Channel> channel)
      : port_(port),
        channel_(std::move(channel)),
        task_(port->runner, channel_->context().caller, channel_->context().connection) {}

  void Receive(RawRequest raw_request) override {
    if (std::exchange(has_request_, true)) {
      return;
    }
    etcdserverpb::SnapshotRequest request;
    const RpcStatus status = channel_->Parse(raw_request, &request);
    if (!status.ok() || !port_->disk_worker.Start()) {
      return End(status.ok() ? TooBusyError() : status);
    }
    if (!MayBackUp()) {
      return End(ToRpcStatus(Status::Denied({})));
    }
    if (port_->IsLeaderless()) {
      return End(NoLeaderError());
    }
    permit_ = port_->snapshot_limiter.Acquire(channel_->context().caller,
                                              channel_->context().connection, [this] { Begin(); });
  }
  void ReceiveEnd() override {
    if (!has_request_) {
      End(EtcdError(GrpcCode::kInvalidArgument, "there is no request"));
    }
  }
  void Cancel() override {
    DiscardState();
    if (const auto permit = std::exchange(permit_, std::nullopt)) {
      port_->snapshot_limiter.Release(*permit);
    }
  }

 private:
  /// The disk thread uses this during a step, and the port's thread between steps.
  struct DiskState {
    explicit DiskState(const std::string& folder) : file(folder) {}
    SnapshotFile file;
    std::vector<api::LeaseId> unknown_leases;
    SnapshotFile::Chunk chunk;
  };
  using Continuation = void (SnapshotCall::*)();

  void Begin() {
    DiscardState();
    state_ = std::make_shared<DiskState>(port_->config.scratch_directory);
    FetchLeases(0, &SnapshotCall::ReadKeys);
  }

  void End(const RpcStatus& status) {
    Cancel();
    // etcdctl would retry an unavailable snapshot for minutes, without a message.
    channel_->End(
        status.code != GrpcCode::kUnavailable
            ? status
            : EtcdError(GrpcCode::kFailedPrecondition,
                        "no leader: a snapshot needs a majority of the nodes. Start them, "
                        "or see `cairn help recover` if they are lost"));
  }

  void DiscardState() {
    ++generation_;
    task_.Stop();
    if (state_ != nullptr) {
      port_->disk_worker.Post([state = std::move(state_)] {});  // Closing a large file is slow.
    }
  }

  /// Runs `step` on the disk thread, then `next` on this thread unless the state was discarded.
  void RunOnDiskThread(std::function<Status(DiskState*)> step, Continuation next) {
    port_->disk_worker.Post([step = std::move(step), next, state = state_, self = weak_from_this(),
                             generation = generation_, loop = &port_->bridge().loop()] {
      Status status;
      try {
        status = step(state.get());
      } catch (const std::bad_alloc&) {
        status = Status::Full("no memory");
      }
      loop->Post([self, generation, status, next] {
        if (const auto call = self.lock(); call != nullptr && call->generation_ == generation) {
          status.ok() ? std::invoke(next, *call) : call->Fail(status);
        }
      });
    });
  }

  void Fail(const Status& status) {
    const std::string reason = "no snapshot can be made: " + status.message() +
                               ". `cairn backup` and `cairn export` need no temporary file";
    port_->warn(reason);
    End(EtcdError(status.code() == Code::kFull ? GrpcCode::kResourceExhausted : GrpcCode::kUnknown,
                  reason));
  }

  /// Adds lease `id` to the file. With id 0, adds as many leases as fit in one reply.
  void FetchLeases(api::LeaseId id, Continuation next) {
    task_.Stop();
    task_.Run(&node_call_.emplace(api::LeaseCall{.id = id}), [this, next](Task::Event /*end*/) {
      if (!node_call_->status().ok()) {
        return End(ToRpcStatus(node_call_->status()));
      }
      RunOnDiskThread(
          [list = std::move(std::get<api::Answer>(node_call_->reply()).value)](DiskState* state) {
            state->file.AddLeases(api::DecodeLeases(list));
            return Status::Ok();
          },
          next);
    });
  }

  void ReadKeys() {
    ++scans_;
    task_.Run(&scan_.emplace(ops::ScanQuery{}), [this](Task::Event event) {
      if (event == Task::Event::kEnd) {
        return EndKeys();
      }
      RunOnDiskThread([entries = std::move(scan_->entries())](
                          DiskState* state) { return state->file.AddKeys(entries); },
                      &SnapshotCall::ResumeScan);
    });
  }
  void ResumeScan() { task_.Resume(); }

  void EndKeys() {
    if (const Status& status = scan_->status(); !status.ok()) {
      return status.code() == Code::kCompacted && scans_ < kMaxSnapshotScans
                 ? Begin()
                 : End(ToRpcStatus(status));
    }
    RunOnDiskThread(
        [](DiskState* state) {
          state->unknown_leases = state->file.UnknownLeases();
          return Status::Ok();
        },
        &SnapshotCall::FetchUnknownLease);
  }

  /// A lease is unknown if it was granted after the list was fetched, or if the list was truncated.
  void FetchUnknownLease() {
    if (state_->unknown_leases.empty()) {
      return FetchUsers();
    }
    FetchLeases(state_->unknown_leases.back(), &SnapshotCall::FetchUnknownLease);
    state_->unknown_leases.pop_back();
  }

  void FetchUsers() {
    task_.Stop();
    task_.Run(&node_call_.emplace(api::UsersCall{.with_secrets = true}),
              [this](Task::Event /*end*/) { AddUsers(); });
  }

  void AddUsers() {
    if (!node_call_->status().ok()) {
      return End(ToRpcStatus(node_call_->status()));
    }
    const Bridge& bridge = port_->bridge();
    std::optional<api::Users> users;
    if (bridge.has_keys()) {
      users = api::DecodeUsers(std::get<api::Answer>(node_call_->reply()).value);
      CAIRN_CHECK(users.has_value(), "this node has encoded the users");
    }
    RunOnDiskThread(
        [users = std::move(users), revision = scan_->summary().revision,
         token = SecretOfToken(*bridge.callers(), channel_->context().token)](
            DiskState* state) mutable {
          if (users) {
            KeepTokenAsPassword(token, &*users);
            state->file.EnableAuth(*std::move(users));
          }
          return state->file.EndKeys(revision);
        },
        &SnapshotCall::BuildChunk);
  }

  void BuildChunk() {
    RunOnDiskThread(
        [](DiskState* state) {
          Result<SnapshotFile::Chunk> chunk = state->file.Next();
          CAIRN_RETURN_IF_ERROR(chunk.status());
          state->chunk = std::move(chunk).value();
          return Status::Ok();
        },
        &SnapshotCall::AwaitCapacity);
  }

  void AwaitCapacity() {
    if (state_->chunk.bytes.empty()) {
      return BuildChunk();
    }
    // The server resets a stream whose client has stopped reading, which releases the permit.
    channel_->AwaitCapacity(state_->chunk.bytes.size(), [this] { SendChunk(); });
  }

  void SendChunk() {
    etcdserverpb::SnapshotResponse response;
    if (chunks_sent_++ == 0) {
      port_->FillHeader(scan_->summary().revision, response.mutable_header());
      response.set_version(kEtcdClusterVersion);
    }
    response.set_remaining_bytes(state_->chunk.remaining);
    response.set_blob(std::move(state_->chunk.bytes));
    const bool is_last = state_->chunk.is_last;
    const std::shared_ptr<SnapshotCall> self = shared_from_this();  // Sending may end the call.
    channel_->Send(response);
    if (state_ != nullptr) {
      is_last ? End({}) : MayBackUp() ? BuildChunk() : End(ToRpcStatus(Status::Denied({})));
    }
  }

  [[nodiscard]] bool MayBackUp() const {
    return port_->bridge().IsAllowed(channel_->context().caller, api::BackupCall{});
  }

  PortState* const port_;
  const std::shared_ptr<Channel> channel_;
  std::optional<ops::Call> node_call_;
  std::optional<ops::Scan> scan_;
  Task task_;
  std::optional<ConcurrencyLimiter::Ticket> permit_;
  std::shared_ptr<DiskState> state_;
  std::uint64_t generation_ = 0;  // Incremented by DiscardState.
  std::uint64_t chunks_sent_ = 0;
  int scans_ = 0;
  bool has_request_ = false;
};

}  // namespace

std::shared_ptr<Receiver> BeginSnapshot(PortState* port, std::shared_ptr<Channel> channel) {
  return std::make_shared<SnapshotCall>(port, std::move(channel));
}

}  // namespace cairn::ports::etcd
