#include "core/replica/proofs/statements.h"

#include <algorithm>
#include <utility>

#include "base/common/printable.h"
#include "core/chain/sha256.h"

namespace cairn::replica {
namespace {

constexpr Micros kStatementTimeout = 2 * kSecond;
constexpr Micros kStatementRetryInterval = kSecond / 4;
constexpr Micros kMismatchRetention = 3600 * kSecond;
constexpr std::size_t kMaxRefusalBytes = 256;
/// Complete collections wait for late answers only while there are fewer collections than this.
constexpr std::size_t kMaxCollections = 1024;
/// A dispute ends after this many wrong answers or refusals: a node can't answer for a pruned head.
constexpr unsigned kMaxDisputeReplies = 30;

}  // namespace

Micros Statements::NewDeadline() const {
  return core_.now + 2 * core_.QuorumRttAtLeast(kStatementTimeout / 2);
}

std::optional<Statements::Id> Statements::Begin(const chain::Head& head,
                                                const chain::Question& question) {
  if (open_count_ == kMaxOpenStatements || heads_.signer_lists().empty()) {
    return std::nullopt;
  }
  const Id id = core_.Random(0);  // A late reply to an earlier process run must not match.
  const auto [added, is_new] = collections_.try_emplace(
      id,
      Collection{head, question, heads_.signer_history().ListAt(head.size).signers, NewDeadline()});
  if (!is_new) {
    return std::nullopt;
  }
  ++open_count_;
  jobs_.push_back({core_.options.self, id, NewDeadline(), {head, question, /*keeps_values=*/true}});
  can_progress_ = true;
  SendRequests(id, &added->second);
  return id;
}

std::optional<Result<chain::SignedStatement>> Statements::TakeResult(Id id) {
  Collection& collection = collections_.at(id);
  if (!collection.verdict) {
    return std::nullopt;
  }
  --open_count_;
  collection.is_taken = true;
  chain::SignedStatement statement = std::exchange(collection.statement, {});
  const Status verdict = *collection.verdict;
  if (collections_.size() >= kMaxCollections) {
    collections_.erase(id);
  }
  return verdict.ok() ? Result<chain::SignedStatement>(std::move(statement)) : verdict;
}

std::vector<NodeId> Statements::PendingSigners(const Collection& collection) const {
  std::vector<NodeId> nodes;
  for (const auto& [node, signer] : collection.signers) {
    if (core_.IsPeer(node) && core_.election.Heard(node, core_.now) &&
        !collection.answers.contains(node) && !collection.refusals.contains(node)) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

void Statements::SendRequests(Id id, Collection* collection) {
  collection->asked_at = core_.now;
  for (const NodeId node : PendingSigners(*collection)) {
    core_.SendEarly(
        node, AskStatement{id, collection->head.size, collection->head.root, collection->question});
  }
}

void Statements::OnAsk(NodeId from, const AskStatement& ask) {
  std::size_t open = 0;
  for (const Job& job : jobs_) {
    if (job.requester == from && (job.id == ask.id || ++open == kMaxOpenStatements)) {
      return;  // The peer asks again if it still needs the answer.
    }
  }
  if (heads_.origin().empty()) {
    core_.SendEarly(from, StatementReply{.id = ask.id, .refusal = "it lacks the cluster key"});
    return;
  }
  const chain::Head head{heads_.origin(), ask.size, ask.root};
  if (ask.is_disputed) {
    return Recheck(head, ask.question);
  }
  jobs_.push_back({from, ask.id, NewDeadline(), {head, ask.question, /*keeps_values=*/false}});
  can_progress_ = true;
}

void Statements::Recheck(const chain::Head& head, const chain::Question& question) {
  if (!recheck_ && !heads_.signer_lists().empty() &&
      head.size > heads_.signer_lists().front().last_slot &&
      head.size <= core_.machine->applied() + 1) {
    recheck_ = Begin(head, question);
  }
}

void Statements::Notify(NodeId node, Dispute* dispute) {
  const AskStatement& ask = dispute->ask;
  core_.SendEarly(node, AskStatement{0, ask.size, ask.root, ask.question, /*is_disputed=*/true});
  dispute->retry_at =
      core_.now + (dispute->replies + 1) * core_.QuorumRttAtLeast(kStatementRetryInterval);
}

void Statements::RunJobs(const StatementSources& sources, const std::function<bool()>& time_is_up) {
  using Progress = StatementMaker::Progress;
  // Run the jobs round-robin, so that a long job does not delay the others.
  for (std::size_t waiting = 0; waiting < jobs_.size();) {
    Job& job = jobs_.front();
    const Result<Progress> progress = job.maker.Step(*core_.machine, sources);
    if (progress.ok() && progress.value() != Progress::kDone) {
      waiting = progress.value() == Progress::kWaiting ? waiting + 1 : 0;
      jobs_.splice(jobs_.end(), jobs_, jobs_.begin());
    } else {
      FinishJob(&job, progress.status(), sources);
      jobs_.pop_front();
      waiting = 0;
    }
    if (time_is_up()) {
      can_progress_ = true;
      return;
    }
  }
  can_progress_ = false;
}

void Statements::FinishJob(Job* job, const Status& status, const StatementSources& sources) {
  StatementReply reply{.id = job->id, .refusal = status.message()};
  chain::SignedStatement statement;
  if (status.ok()) {
    statement = job->maker.TakeStatement();
    reply.digest = chain::Sha256(statement.body);
    reply.signature = sources.sign(chain::TextToSign(job->maker.head(), reply.digest));
  }
  if (job->requester != core_.options.self) {
    return core_.SendEarly(job->requester, std::move(reply));
  }
  const auto found = collections_.find(job->id);
  if (found == collections_.end() || found->second.verdict) {
    return;
  }
  Collection& collection = found->second;
  if (!status.ok()) {
    // Another node may be able to read what this node's disk can't.
    const bool is_local = status.code() == Code::kIntegrity || status.code() == Code::kOther ||
                          status.code() == Code::kUnavailable;
    collection.verdict =
        is_local ? Status::Unavailable("this node can't compute the answer: " + status.message())
                 : status;
    return;
  }
  const auto signer = collection.signers.find(job->requester);
  if (signer == collection.signers.end() || signer->second.key != core_.options.signer_key) {
    collection.refusals[job->requester] = "the head does not name its key";
  }
  collection.statement = std::move(statement);
  collection.answers[job->requester] = std::move(reply);
  Evaluate(&collection);
}

void Statements::OnReply(NodeId from, const StatementReply& reply) {
  if (const auto open = disputes_.find(from);
      open != disputes_.end() && open->second.ask.id == reply.id) {
    Dispute& dispute = open->second;
    if (const auto mismatch = mismatches_.find(from); mismatch != mismatches_.end()) {
      mismatch->second.is_repaired = reply.digest == dispute.digest;
    }
    if (reply.digest == dispute.digest || ++dispute.replies == kMaxDisputeReplies) {
      disputes_.erase(open);
    } else {
      Notify(from, &dispute);
    }
    return;
  }
  const auto found = collections_.find(reply.id);
  if (found == collections_.end() || !found->second.signers.contains(from) ||
      found->second.answers.contains(from)) {
    return;
  }
  Collection& collection = found->second;
  const auto own = collection.answers.find(core_.options.self);
  if (collection.verdict && own != collection.answers.end() && own->second.digest == reply.digest) {
    collection.refusals.try_emplace(from, "it was late");  // The signature is no longer needed.
    return;
  }
  if (!reply.refusal.empty()) {
    collection.refusals[from] = Printable(reply.refusal, kMaxRefusalBytes);
  } else if (chain::IsSignedBy(collection.signers.at(from).key,
                               chain::TextToSign(collection.head, reply.digest),
                               ViewOf(reply.signature))) {
    collection.refusals.erase(from);
    collection.answers[from] = reply;
  } else {
    collection.refusals[from] = "the head does not name its key";
  }
  Evaluate(&collection);
}

void Statements::Evaluate(Collection* collection) {
  const NodeId self = core_.options.self;
  const std::size_t quorum = QuorumOf(collection->signers.size());
  std::map<Hash, std::map<NodeId, chain::Signature>> by_digest;
  for (const auto& [node, answer] : collection->answers) {
    if (!collection->refusals.contains(node)) {
      by_digest[answer.digest][node] = answer.signature;
    }
  }
  const auto majority = std::ranges::find_if(
      by_digest, [quorum](const auto& group) { return group.second.size() >= quorum; });
  for (const auto& [node, answer] : collection->answers) {
    if (majority == by_digest.end() || answer.digest == majority->first) {
      continue;
    }
    // C4: a state that was just rebuilt waits for the verdict of the comparison.
    if (node == self && majority->second.size() > 1 && !comparison_.awaits_confirmation()) {
      is_state_wrong_ = true;
      return;
    }
    if (core_.IsPeer(node) && !collection->reported.contains(node)) {
      const chain::Head& head = collection->head;
      disputes_[node] = {{core_.Random(0), head.size, head.root, collection->question},
                         majority->first};
      Notify(node, &disputes_[node]);
    }
    RecordMismatch(node, /*is_outvoted=*/true, collection);
  }
  const auto own = collection->answers.find(self);
  if (collection->verdict || own == collection->answers.end()) {
    return;
  }
  if (majority != by_digest.end() && majority->first == own->second.digest) {
    collection->statement.signatures = std::move(majority->second);
    collection->verdict = Status::Ok();
  } else if (majority != by_digest.end()) {
    collection->verdict = Status::Integrity(mismatches_.at(self).message);
  } else if (PendingSigners(*collection).empty() || core_.now >= collection->deadline) {
    for (const auto& [node, answer] : collection->answers) {
      if (answer.digest != own->second.digest) {
        RecordMismatch(node, /*is_outvoted=*/false, collection);
      }
    }
    collection->verdict = ExplainFailure(*collection);
  }
}

Status Statements::ExplainFailure(const Collection& collection) {
  std::string reasons;
  for (const auto& [node, signer] : collection.signers) {
    const std::string name = "; node " + std::to_string(node);
    if (collection.refusals.contains(node)) {
      reasons += name + ": " + collection.refusals.at(node);
    } else if (collection.reported.contains(node)) {
      reasons += name + " has computed another answer";
    } else if (!collection.answers.contains(node)) {
      reasons += name + " did not answer in time";
    }
  }
  return Status::Unavailable("no majority of the nodes has signed the answer" + reasons);
}

void Statements::RecordMismatch(NodeId node, bool is_outvoted, Collection* collection) {
  if (!collection->reported.insert(node).second) {
    return;
  }
  ++mismatch_count_;
  // A majority's verdict on either of two nodes explains why they differ.
  const NodeId self = core_.options.self;
  const auto has_verdict = [this](NodeId id) {
    return mismatches_.contains(id) && mismatches_.at(id).is_outvoted;
  };
  if (!is_outvoted && (has_verdict(node) || has_verdict(self))) {
    return;
  }
  if (node == self) {
    std::erase_if(mismatches_, [](const auto& entry) { return !entry.second.is_outvoted; });
  }
  const std::string reference = is_outvoted ? "the majority" : "node " + std::to_string(self);
  const std::string advice =
      is_outvoted ? ": check its memory and disk. Unless its log shows that it has rebuilt its "
                    "state, stop it, and run `cairn verify` on its directory"
                  : ", and either may be wrong: start the other nodes, and ask for the proof again";
  mismatches_[node] = {"node " + std::to_string(node) + " has computed another answer than " +
                           reference + " for a proof at slot " +
                           std::to_string(collection->head.size - 1) + advice,
                       core_.now, is_outvoted};
}

void Statements::Tick() {
  if (is_state_wrong_ && !core_.exit_reason) {
    return core_.Exit({ExitReason::Kind::kWrongState});
  }
  if (recheck_ && TakeResult(*recheck_)) {
    recheck_.reset();
  }
  std::erase_if(jobs_, [this](const Job& job) {
    if (core_.now < job.deadline) {
      return false;
    }
    const std::string reason =
        job.maker.wait_reason().empty() ? "it is too busy" : job.maker.wait_reason();
    const auto own = collections_.find(job.id);
    if (job.requester != core_.options.self) {
      core_.SendEarly(job.requester, StatementReply{.id = job.id, .refusal = reason});
    } else if (own != collections_.end() && !own->second.verdict) {
      own->second.verdict = Status::Unavailable("this node can't compute the answer: " + reason);
    }
    return true;
  });
  for (auto& [id, collection] : collections_) {
    if (!collection.verdict) {
      Evaluate(&collection);
    }
    if (!collection.verdict &&
        core_.now >= collection.asked_at + core_.QuorumRttAtLeast(kStatementRetryInterval)) {
      SendRequests(id, &collection);
    }
  }
  for (auto& [node, dispute] : disputes_) {
    if (core_.now >= dispute.retry_at && core_.IsPeer(node) &&
        core_.election.Heard(node, core_.now)) {
      dispute.retry_at = core_.now + core_.QuorumRttAtLeast(kStatementRetryInterval);
      core_.SendEarly(node, dispute.ask);
    }
  }
  std::erase_if(collections_, [this](const auto& entry) {
    const Collection& collection = entry.second;
    return collection.is_taken &&
           (core_.now >= collection.deadline || PendingSigners(collection).empty());
  });
  for (auto& [node, mismatch] : mismatches_) {
    mismatch.is_repaired |=
        !disputes_.contains(node) && comparison_.IsEqualSince(node, mismatch.detected_at);
  }
  std::erase_if(mismatches_, [this](const auto& entry) {
    return core_.now >= entry.second.detected_at + kMismatchRetention;
  });
}

}  // namespace cairn::replica
