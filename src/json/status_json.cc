#include "json/status_json.h"

#include <string>

#include "api/readiness.h"

namespace cairn::json {
namespace {

text::Json BallotJson(const Ballot& ballot) {
  return ballot.IsNone() ? text::Json(nullptr) : text::Json(ballot.ToString());
}

}  // namespace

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
  if (report != nullptr) {
    const api::ReplicaStatus& status = report->replica;
    json["role"] = status.role;
    json["ballot"] = BallotJson(status.ballot);
    json["promised"] = BallotJson(status.promised);
    json["accepted"] = BallotJson(status.accepted);
    json["decided"] = status.decided;
    json["applied"] = status.applied;
    json["tip"] = status.tip;
    json["tip_hash"] = status.tip_hash.Hex();
    json["links"] = text::Json::object();
    for (const api::LinkStatus& link : report->links) {
      json["links"][std::to_string(link.peer)] = link.state;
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
    if (status.base != 0) {
      json["base"] = status.base;
      json["lost_parts"] = status.lost_parts;
    }
    if (status.installs != 0) {
      json["installs"] = {
          {"slot", status.installs}, {"parts", status.parts}, {"parts_here", status.parts_here}};
    }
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
  }
  return json;
}

}  // namespace cairn::json
