#include "api/json/status_json.h"

#include <string>

#include "api/json/members_json.h"
#include "api/readiness.h"

namespace cairn::json {
namespace {

text::Json MemberTableJson(const api::MembersStatus& status) {
  const Members& table = status.table;
  const FormerMember* const leaving = table.LeavingVoter();
  text::Json json = {
      {"members", text::Json::array()},
      {"members_at", table.changed_slot},
      {"former", text::Json::array()},
      {"leaving", leaving == nullptr ? text::Json() : text::Json(leaving->member.id)},
      {"waits", status.waits.empty() ? text::Json() : text::Json(status.waits)}};
  for (NodeId id = 1; id <= kMaxNodes; ++id) {
    if (const Member* const member = table.Find(id)) {
      json["members"].push_back({{"id", id}, {"role", std::string(MemberRoleName(member->role))}});
    } else if (const FormerMember* const removal = table.FindRemoval(id)) {
      json["former"].push_back({{"id", id}, {"removed", removal->end_slot}});
    }
  }
  return json;
}

void AddRetention(const api::StatusReport& report, text::Json* node) {
  const api::ReplicaStatus& status = report.replica;
  const api::DiskUse& disk = report.disk;
  text::Json& json = *node;
  json.update(PolicyJson(&status.policy));
  json["base"] = status.base;
  json["base_bytes"] = status.base_bytes;
  json["lost_parts"] = status.lost_parts;
  if (status.pending != 0) {
    json["pending_checkpoint"] = {{"slot", status.pending}, {"bytes", status.pending_bytes}};
  }
  if (status.agreed != 0) {
    json["agreed_checkpoint"] = status.agreed;
  }
  json["disk"] = {{"total", disk.total},     {"ledger", disk.ledger},
                  {"state", disk.state},     {"versions", disk.versions},
                  {"history", disk.history}, {"checkpoints", disk.checkpoints}};
  json["live_bytes"] = disk.live;
  if (!status.pruning_waits.empty()) {
    json["prune_waits"] = status.pruning_waits;
  }
  json["wrong_digest"] = report.differed != 0;
}

void AddMembership(const api::StatusReport& report, text::Json* node) {
  if (report.replica.removed != 0) {
    (*node)["removed"] = report.replica.removed;
  }
  if (!report.listens.host.empty()) {
    (*node)["listens"] = MemberAddressJson(report.listens);
    (*node)["differences"] = report.differences;
  }
}

text::Json FaultsJson(const api::CodedNotes& notes) {
  using api::NoteCode;
  constexpr std::pair<NoteCode, const char*> kNames[] = {{NoteCode::kDelay, "delay"},
                                                         {NoteCode::kHoldAccepted, "hold_accepted"},
                                                         {NoteCode::kHoldPromise, "hold_promise"},
                                                         {NoteCode::kHoldDecided, "hold_decided"},
                                                         {NoteCode::kPause, "pause"},
                                                         {NoteCode::kCrashBefore, "crash_before"},
                                                         {NoteCode::kCrashAfter, "crash_after"},
                                                         {NoteCode::kSlowDisk, "slow_disk"},
                                                         {NoteCode::kFullDisk, "full_disk"},
                                                         {NoteCode::kFakeSync, "fake_sync"}};
  text::Json json = text::Json::object();
  for (const auto& [code, name] : kNames) {
    if (const auto note = notes.find(code); note != notes.end()) {
      json[name] = note->second;
    }
  }
  return json;
}

}  // namespace

text::Json BallotJson(const Ballot& ballot) {
  return ballot.IsNone() ? text::Json(nullptr) : text::Json(ballot.ToString());
}

text::Json PolicyJson(const RetentionPolicy* policy) {
  text::Json json = {{"retain", nullptr}, {"retain_seconds", nullptr}, {"drop_hashes", nullptr}};
  if (policy != nullptr) {
    const bool is_period = policy->kind == RetentionPolicy::Kind::kPeriod;
    json["retain"] = is_period ? "period" : FormatRetentionPolicy(*policy);
    json["retain_seconds"] = is_period ? text::Json(policy->seconds) : text::Json(nullptr);
    json["drop_hashes"] = policy->drop_hashes;
  }
  return json;
}

text::Json NodeJson(NodeId node, const api::StatusReport* report) {
  text::Json json;
  json["id"] = node;
  json["reachable"] = report != nullptr;
  for (const char* field :
       {"role",     "ballot",          "promised",        "accepted",   "decided",    "applied",
        "tip",      "tip_hash",        "links",           "goal",       "lost",       "full",
        "verified", "sessions",        "longest_turn_us", "notes",      "formed",     "cluster_key",
        "era",      "cluster_version", "speaks",          "backup_age", "backup_slot"}) {
    json[field] = nullptr;
  }
  json.update(PolicyJson(nullptr));
  for (const char* field :
       {"base", "base_bytes", "lost_parts", "pending_checkpoint", "agreed_checkpoint", "disk",
        "live_bytes", "prune_waits", "wrong_digest"}) {
    json[field] = nullptr;
  }
  if (report != nullptr) {
    const api::ReplicaStatus& status = report->replica;
    json["role"] = api::NameOf(status.role);
    json["ballot"] = BallotJson(status.ballot);
    json["promised"] = BallotJson(status.promised);
    json["accepted"] = BallotJson(status.accepted);
    json["decided"] = status.decided;
    json["applied"] = status.applied;
    json["tip"] = status.tip;
    json["tip_hash"] = status.tip_hash.Hex();
    json["links"] = text::Json::object();
    for (const api::LinkStatus& link : report->links) {
      json["links"][std::to_string(link.peer)] = api::NameOf(link.state);
    }
    json["cluster_version"] = status.version;
    json["speaks"] = status.speaks;
    json["goal"] = status.goal;
    json["lost"] = status.lost;
    json["full"] = status.full;
    json["verified"] = report->verified;
    json["sessions"] = report->sessions;
    json["longest_turn_us"] = report->longest_turn;
    if (report->backup_slot != 0 && report->backup_age) {
      json["backup_age"] = *report->backup_age;
      json["backup_slot"] = report->backup_slot;
    }
    AddRetention(*report, &json);
    if (status.installs != 0) {
      json["installs"] = {
          {"slot", status.installs}, {"parts", status.parts}, {"parts_here", status.parts_here}};
    }
    AddMembership(*report, &json);
    json["notes"] = report->notes;
    json["formed"] = report->formed ? text::Json(report->formed->Hex()) : text::Json(nullptr);
    if (!report->era.IsZero()) {
      json["era"] = report->era.Hex();
    }
    if (!report->cluster_key.empty()) {
      json["cluster_key"] = report->cluster_key;
    }
  }
  return json;
}

text::Json LiveNodeJson(NodeId node, const api::StatusReport* report) {
  text::Json json = NodeJson(node, report);
  if (report != nullptr) {
    json["words"] = report->replica.words;
    json["leader"] = report->replica.leader;
    json["quorum"] = report->replica.quorum;
    json["all_speak"] = report->replica.all_speak;
    json["ready"] = api::WhyNotReady(*report).empty();
    json["faults"] = FaultsJson(report->coded_notes);
    if (!report->members.table.entries.empty()) {
      json.update(MemberTableJson(report->members));
    }
  }
  return json;
}

}  // namespace cairn::json
