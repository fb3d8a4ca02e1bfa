#include "node/door/etcd/job.h"

#include <algorithm>

#include "api/ops/write.h"

namespace cairn::door::etcd {
namespace {

// Buffered entries count with their size in memory (ops::BytesOf). A response that grows beyond
// this limit takes two passes. A buffered response is encoded in one turn, and JSON is slow.
constexpr std::size_t kMostKept = std::size_t{4} << 20;
constexpr std::size_t kMostKeptForJson = std::size_t{256} << 10;
// Once a port buffers this much, only responses that need no reservation are still buffered.
constexpr std::size_t kMostKeptInAll = std::size_t{32} << 20;
constexpr std::size_t kNeedsNoRoom = std::size_t{16} << 10;

}  // namespace

Job::Job(Port* port, Channel* channel, std::unique_ptr<Message> response)
    : port_(port),
      channel_(channel),
      outline_(std::move(response)),
      task_(port->runner, channel->context().caller, channel->context().connection,
            channel->context().has_deadline) {}

Job::~Job() {
  Keep(0);
  Leave();
}

void Job::Leave() {
  if (places_ != nullptr) {
    std::exchange(places_, nullptr)->Leave(place_);
  }
}

void Job::Proceed(const Refusal& refusal) {
  if (!refusal.ok()) {
    channel_->End(refusal);
  } else if (!runs_) {
    Finish();
  }
}

void Job::Head(Revision revision, etcdserverpb::ResponseHeader* header) {
  port_->Head(revision, header);
  term_ = term_ == 0 ? header->raft_term() : term_;
  header->set_raft_term(term_);
}

Refusal Job::HeadNow(etcdserverpb::ResponseHeader* header) {
  // The node's facts are available only after the node has answered some call.
  return Ask<api::Welcome>(api::Hello{}, [this, header](const api::Welcome& /*welcome*/) {
    Head(port_->bridge().facts().revision, header);
    return Refusal();
  });
}

Refusal Job::Run(std::function<void()> take, std::function<Refusal()> then) {
  take_ = std::move(take);
  then_ = std::move(then);
  runs_ = true;
  Drive();
  return {};
}

void Job::Drive() {
  task_.Run(op_.get(), [this](Task::Event event) {
    if (event == Task::Event::kOutput) {
      take_();
      return DriveWithRoom();
    }
    runs_ = false;
    Proceed(std::exchange(then_, nullptr)());
  });
}

void Job::DriveWithRoom() {
  if (!unsent_.empty()) {
    // While it waits, the output counts toward the bridge's memory limit.
    channel_->AwaitRoom(unsent_.front()->ByteSizeLong(), [this] {
      for (const auto& message : std::exchange(unsent_, {})) {
        channel_->Send(*message);
      }
      has_sent_ = true;
      DriveWithRoom();
    });
  } else if (next_bytes_) {
    task_.Stop();
    channel_->AwaitRoom(*std::exchange(next_bytes_, std::nullopt), [this] { Drive(); });
  } else if (held_ > kNeedsNoRoom) {
    channel_->AwaitRoom(std::exchange(held_, 0), [this] { task_.Resume(); });
  } else {
    task_.Resume();
  }
}

void Job::Hold(std::size_t bytes) {
  held_ = has_sent_ ? 0 : bytes;  // Send has already reserved capacity for this output.
}

void Job::Send(const Message& message, std::size_t next_bytes) {
  next_bytes_ = next_bytes;
  if (!unsent_.empty() || (!has_sent_ && message.ByteSizeLong() > kNeedsNoRoom)) {
    unsent_.emplace_back(message.New())->CopyFrom(message);
  } else {
    has_sent_ = true;
    channel_->Send(message);
  }
}

Refusal Job::Await(std::shared_ptr<void> handle) {
  handle_ = std::move(handle);
  runs_ = true;
  return {};
}

void Job::Resolve(const Refusal& refusal) {
  runs_ = false;
  Proceed(refusal);
}

Refusal Job::Write(Op op, std::string key, std::string value, etcdserverpb::ResponseHeader* header,
                   Refusal (*refusal_of)(const Status&)) {
  Request request;
  request.op = op;
  request.key = std::move(key);
  request.value = std::move(value);
  auto* const write = Make<ops::Write>(session(), std::move(request));
  return Run(nullptr, [this, write, header, refusal_of] {
    Head(write->answer().revision, header);
    return refusal_of(write->status());
  });
}

Refusal Job::BeginStream(ops::Compound* op, Places* places, Translate translate) {
  source_ = op;
  translate_ = std::move(translate);
  runs_ = true;
  if (places == nullptr) {
    Continue();
  } else {
    place_ = places->Take(caller(), context().connection, [this] { Continue(); });
    places_ = places;
  }
  return {};
}

void Job::Continue() {
  task_.Run(source_, [this](Task::Event event) {
    event == Task::Event::kOutput ? TakeOutput() : TakeEnd();
  });
}

void Job::Add(Stage stage) {
  if (!std::exchange(has_head_, true)) {
    translate_(Stage::kHead, &outline_);
  }
  translate_(stage, &outline_);
}

void Job::TakeOutput() {
  std::size_t bytes = 0;
  for (const api::Entry& entry : source_->entries()) {
    bytes += ops::BytesOf(entry);
  }
  largest_ = std::max(largest_, bytes);
  Add(Stage::kOutput);
  if (mode_ == Mode::kSending) {
    outline_.Send(channel_, false);
    return ContinueWithRoom();
  }
  const bool is_json = channel_->context().is_gateway;
  const bool is_large = bytes > 0 && kept_ >= (is_json ? kMostKeptForJson : kMostKept);
  const bool is_crowded =
      kept_ + bytes > kNeedsNoRoom && port_->kept_bytes + bytes > kMostKeptInAll;
  if (mode_ == Mode::kKeeping && !is_large && !is_crowded) {
    Keep(kept_ + bytes);
    return task_.Resume();
  }
  mode_ = Mode::kMeasuring;
  outline_.Drop();
  Keep(0);
  is_json ? Rerun() : task_.Resume();
}

void Job::TakeEnd() {
  // The handlers have validated all else, so kUsage from an op means that the request is too large.
  // The exception is a cluster version that is too low: keep that message, which names the remedy.
  const Status& status = source_->status();
  const bool is_too_large =
      status.code() == Code::kUsage && status.reason() != Reason::kNeedsVersion;
  if (Refusal refusal = is_too_large ? TooLarge() : RefusalOf(status); !refusal.ok()) {
    return channel_->End(refusal);
  }
  Add(Stage::kTail);
  while (outline_.depth() > 0) {
    outline_.Close();
  }
  if (mode_ == Mode::kMeasuring) {
    Rerun();
  } else if (kept_ > kNeedsNoRoom) {
    task_.Stop();
    op_.reset();
    Leave();  // The response is complete, and counts as buffered bytes.
    channel_->AwaitRoom(kept_, [this] { Finish(); });
  } else {
    Finish();
  }
}

void Job::Rerun() {
  mode_ = Mode::kSending;
  has_head_ = false;
  outline_.Rewind();
  restart_();
  ContinueWithRoom();
}

void Job::ContinueWithRoom() {
  task_.Stop();  // A client that does not read must not hold the bridge's memory.
  channel_->AwaitRoom(largest_, [this] { Continue(); });
}

void Job::Finish() {
  outline_.Send(channel_, true);
  Keep(0);
  channel_->End({});
}

void Job::Keep(std::size_t bytes) {
  port_->kept_bytes = port_->kept_bytes - kept_ + bytes;
  kept_ = bytes;
}

}  // namespace cairn::door::etcd
