#include "node/door/etcd/snapshot_call.h"

#include <functional>
#include <new>
#include <optional>
#include <utility>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/scan.h"
#include "base/common/return_if_error.h"
#include "node/door/etcd/members.h"
#include "node/door/etcd/snapshot_file.h"

namespace cairn::door::etcd {
namespace {

/// A scan of all keys starts over if it loses its revision to pruning.
constexpr int kMostSnapshotReads = 3;
constexpr std::uint64_t kPiecesBetweenRights = 8;

class SnapshotCall final : public Receiver, public std::enable_shared_from_this<SnapshotCall> {
 public:
  SnapshotCall(Port* port, std::shared_ptr<Channel> channel)
      : port_(port),
        channel_(std::move(channel)),
        task_(port->runner, channel_->context().caller, channel_->context().connection) {}

  void Receive(Incoming incoming) override {
    if (std::exchange(has_request_, true)) {
      return;
    }
    etcdserverpb::SnapshotRequest request;
    const Refusal refusal = channel_->Parse(incoming, &request);
    if (!refusal.ok() || !port_->disk.Start()) {
      return End(refusal.ok() ? TooBusy() : refusal);
    }
    if (port_->IsLeaderless()) {
      return End(NoLeaderRefusal());
    }
    place_ = port_->snapshots.Take(channel_->context().caller, channel_->context().connection,
                                   [this] { Begin(); });
  }
  void ReceiveEnd() override {
    if (!has_request_) {
      End(Refuse(GrpcCode::kInvalidArgument, "there is no request"));
    }
  }
  void Cancel() override {
    DropWork();
    if (const auto place = std::exchange(place_, std::nullopt)) {
      port_->snapshots.Leave(*place);
    }
  }

 private:
  /// The disk thread uses this during a step, and the port's thread between steps.
  struct Work {
    explicit Work(const std::string& folder) : file(folder) {}
    SnapshotFile file;
    std::vector<api::LeaseId> unknown_leases;
    SnapshotFile::Piece piece;
  };
  using Next = void (SnapshotCall::*)();

  void Begin() {
    DropWork();
    work_ = std::make_shared<Work>(port_->facts.folder);
    AskLeases(0, &SnapshotCall::ReadKeys);
  }

  void End(const Refusal& refusal) {
    Cancel();
    // etcdctl would retry an unavailable snapshot for minutes, without a message.
    channel_->End(refusal.code != GrpcCode::kUnavailable
                      ? refusal
                      : Refuse(GrpcCode::kFailedPrecondition,
                               "no leader: a snapshot needs a majority of the nodes. Start them, "
                               "or see `cairn help recover` if they are lost"));
  }

  void DropWork() {
    ++dropped_;
    task_.Stop();
    if (work_ != nullptr) {
      port_->disk.Post([work = std::move(work_)] {});  // Closing a large file is slow.
    }
  }

  /// Runs `step` on the disk thread, then `next` on this thread unless the state was discarded.
  void OnDisk(std::function<Status(Work*)> step, Next next) {
    port_->disk.Post([step = std::move(step), next, work = work_, self = weak_from_this(),
                      dropped = dropped_, loop = &port_->bridge().loop()] {
      Status status;
      try {
        status = step(work.get());
      } catch (const std::bad_alloc&) {
        status = Status::Full("no memory");
      }
      loop->Post([self, dropped, status, next] {
        if (const auto call = self.lock(); call != nullptr && call->dropped_ == dropped) {
          status.ok() ? std::invoke(next, *call) : call->Fail(status);
        }
      });
    });
  }

  void Fail(const Status& status) {
    const std::string why = "no snapshot can be made: " + status.message() +
                            ". `cairn backup` and `cairn export` need no temporary file";
    port_->warn(why);
    End(Refuse(status.code() == Code::kFull ? GrpcCode::kResourceExhausted : GrpcCode::kUnknown,
               why));
  }

  /// Adds lease `id` to the file. With id 0, adds as many leases as fit in one reply.
  void AskLeases(api::LeaseId id, Next next) {
    task_.Stop();
    task_.Run(&ask_.emplace(api::LeaseCall{.id = id}), [this, next](Task::Event /*end*/) {
      if (!ask_->status().ok()) {
        return End(RefusalOf(ask_->status()));
      }
      OnDisk(
          [list = std::move(std::get<api::Answer>(ask_->reply()).value)](Work* work) {
            work->file.AddLeases(api::DecodeLeases(list));
            return Status::Ok();
          },
          next);
    });
  }

  void ReadKeys() {
    ++reads_;
    task_.Run(&scan_.emplace(ops::Query{}), [this](Task::Event event) {
      if (event == Task::Event::kEnd) {
        return EndKeys();
      }
      OnDisk([entries =
                  std::move(scan_->entries())](Work* work) { return work->file.AddKeys(entries); },
             &SnapshotCall::ReadOn);
    });
  }
  void ReadOn() { task_.Resume(); }

  void EndKeys() {
    if (const Status& status = scan_->status(); !status.ok()) {
      return status.code() == Code::kCompacted && reads_ < kMostSnapshotReads
                 ? Begin()
                 : End(RefusalOf(status));
    }
    OnDisk(
        [revision = scan_->summary().revision](Work* work) {
          work->unknown_leases = work->file.UnknownLeases();
          return work->file.EndKeys(revision);
        },
        &SnapshotCall::AskUnknownLease);
  }

  /// A lease is unknown if it was granted after the list was fetched, or if the list was truncated.
  void AskUnknownLease() {
    if (work_->unknown_leases.empty()) {
      return MakePiece();
    }
    AskLeases(work_->unknown_leases.back(), &SnapshotCall::AskUnknownLease);
    work_->unknown_leases.pop_back();
  }

  void MakePiece() {
    OnDisk(
        [](Work* work) {
          Result<SnapshotFile::Piece> piece = work->file.Next();
          CAIRN_RETURN_IF_ERROR(piece.status());
          work->piece = std::move(piece).value();
          return Status::Ok();
        },
        &SnapshotCall::AwaitRoom);
  }

  void AwaitRoom() {
    if (work_->piece.bytes.empty()) {
      return MakePiece();
    }
    // The server resets a stream whose client has stopped reading, which releases the permit.
    channel_->AwaitRoom(work_->piece.bytes.size(), [this] { SendPiece(); });
  }

  void SendPiece() {
    etcdserverpb::SnapshotResponse response;
    if (sent_++ == 0) {
      port_->Head(scan_->summary().revision, response.mutable_header());
      response.set_version(kClusterVersion);
    }
    response.set_remaining_bytes(work_->piece.remaining);
    response.set_blob(std::move(work_->piece.bytes));
    const bool is_last = work_->piece.is_last;
    const std::shared_ptr<SnapshotCall> self = shared_from_this();  // Sending may end the call.
    channel_->Send(response);
    if (work_ != nullptr) {
      is_last ? End({}) : sent_ % kPiecesBetweenRights == 0 ? AskRights() : MakePiece();
    }
  }

  /// A reload may have removed the client or limited it to prefixes. No prefix covers the empty
  /// key.
  void AskRights() {
    task_.Stop();
    const api::RangeCall nothing{.to = api::KeyAfter({}), .count_only = true, .stale = true};
    task_.Run(&ask_.emplace(nothing), [this](Task::Event /*end*/) {
      ask_->status().code() == Code::kDenied ? End(RefusalOf(ask_->status())) : MakePiece();
    });
  }

  Port* const port_;
  const std::shared_ptr<Channel> channel_;
  std::optional<ops::Call> ask_;
  std::optional<ops::Scan> scan_;
  Task task_;
  std::optional<Places::Ticket> place_;
  std::shared_ptr<Work> work_;
  std::uint64_t dropped_ = 0;  // Incremented by DiscardState.
  std::uint64_t sent_ = 0;
  int reads_ = 0;
  bool has_request_ = false;
};

}  // namespace

std::shared_ptr<Receiver> BeginSnapshot(Port* port, std::shared_ptr<Channel> channel) {
  return std::make_shared<SnapshotCall>(port, std::move(channel));
}

}  // namespace cairn::door::etcd
