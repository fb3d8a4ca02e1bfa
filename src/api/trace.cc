#include "api/trace.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "base/text/text.h"

namespace cairn::api {
namespace {

constexpr std::array<std::pair<std::string_view, std::uint32_t>, 5> kKinds = {
    {{"peers", kTracePeers},
     {"blocks", kTraceBlocks},
     {"disk", kTraceDisk},
     {"heartbeats", kTraceHeartbeats},
     {"all", kTraceAll}}};

using Verb = TraceVerb;

constexpr std::array<TraceRow, static_cast<std::size_t>(Verb::kLast) + 1> kRows = {{
    {Verb::kHeartbeat, "Heartbeat", kTraceHeartbeats, "promised", "tip", ""},
    {Verb::kPrepare, "Prepare", kTracePeers, "ballot", "", ""},
    {Verb::kPromise, "Promise", kTracePeers, "ballot", "tip", "blocks"},
    {Verb::kRefuse, "Refuse", kTracePeers, "promised", "", ""},
    {Verb::kAcceptSync, "AcceptSync", kTraceBlocks, "ballot", "tip", "blocks"},
    {Verb::kAccept, "Accept", kTraceBlocks, "ballot", "slot", "requests"},
    {Verb::kAccepted, "Accepted", kTraceBlocks, "ballot", "tip", ""},
    {Verb::kBehind, "Behind", kTraceBlocks, "ballot", "tip", ""},
    {Verb::kFetch, "Fetch", kTraceBlocks, "ballot", "slot", ""},
    {Verb::kBlocks, "Blocks", kTraceBlocks, "ballot", "slot", ""},
    {Verb::kProbe, "Probe", kTracePeers, "ballot", "", ""},
    {Verb::kProbeAck, "ProbeAck", kTracePeers, "ballot", "", ""},
    {Verb::kForwardWrite, "ForwardWrite", kTracePeers, "ballot", "", ""},
    {Verb::kForwardRead, "ForwardRead", kTracePeers, "ballot", "", ""},
    {Verb::kForwardAnswer, "ForwardAnswer", kTracePeers, "ballot", "slot", ""},
    {Verb::kAskMemory, "AskMemory", kTracePeers, "ballot", "", ""},
    {Verb::kTellMemory, "TellMemory", kTracePeers, "ballot", "", ""},
    {Verb::kAskHead, "AskHead", kTracePeers, "ballot", "size", ""},
    {Verb::kCosigned, "Cosigned", kTracePeers, "ballot", "size", ""},
    {Verb::kKeptHead, "KeptHead", kTracePeers, "ballot", "", ""},
    {Verb::kDecided, "decided", kTraceBlocks, "ballot", "slot", ""},
    {Verb::kSynced, "synced", kTraceDisk, "promised", "tip", "us"},
    {Verb::kMorePeers, "more", kTracePeers, "ballot", "", "events"},
    {Verb::kMoreBlocks, "more", kTraceBlocks, "ballot", "", "events"},
    {Verb::kMoreDisk, "more", kTraceDisk, "ballot", "", "events"},
    {Verb::kMoreHeartbeats, "more", kTraceHeartbeats, "ballot", "", "events"},
    {Verb::kTakeOver, "TakeOver", kTracePeers, "ballot", "tip", ""},
    {Verb::kAskAges, "AskAges", kTracePeers, "ballot", "", ""},
    {Verb::kTellAges, "TellAges", kTracePeers, "ballot", "", ""},
    {Verb::kBase, "Base", kTraceBlocks, "ballot", "slot", ""},
    {Verb::kFetchPart, "FetchPart", kTraceBlocks, "ballot", "slot", ""},
    {Verb::kPart, "Part", kTraceBlocks, "ballot", "slot", "bytes"},
    {Verb::kRequest, "request", kTraceReplay, "", "", ""},
    {Verb::kReply, "reply", kTraceReplay, "", "", ""},
    {Verb::kState, "state", kTraceReplay, "", "", ""},
    {Verb::kUnchanged, "unchanged", kTraceReplay, "", "", ""},
    {Verb::kGap, "gap", kTraceReplay, "", "", ""},
}};

bool IsRange(const TraceEvent& event) { return event.first != 0 && event.first != event.slot; }

std::string Slots(const TraceEvent& event) {
  return (IsRange(event) ? std::to_string(event.first) + " to " : "") + std::to_string(event.slot);
}

std::string DescribeDecided(const TraceEvent& event) {
  const std::string decided = IsRange(event) ? "slots " + Slots(event) + " are decided"
                                             : "slot " + Slots(event) + " is decided";
  if (event.from != 0) {
    return decided + " (from node " + std::to_string(event.from) + ")";
  }
  std::vector<NodeId> voters;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.by >> node & 1U) != 0) {
      voters.push_back(node);
    }
  }
  return decided + (voters.empty() ? "" : " (accepted by " + text::NodesText(voters) + ")");
}

std::string DescribeSynced(const TraceEvent& event) {
  const std::uint64_t tenths = event.count / 100;
  return "synced in " + std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
         " ms, promised " + event.ballot.ToString() + ", tip " + std::to_string(event.slot);
}

std::string DescribeMessage(const TraceEvent& event, const TraceRow& row) {
  std::string text(row.name);
  const bool of_it = row.ballot == "ballot" && !event.ballot.IsNone();
  text += of_it ? " " + event.ballot.ToString() : "";
  text += event.to != 0 ? " -> " + std::to_string(event.to) : " <- " + std::to_string(event.from);
  if (!of_it && !event.ballot.IsNone()) {
    text += ", " + std::string(row.ballot) + " " + event.ballot.ToString();
  }
  if (!event.accepted.IsNone()) {
    text += ", accepted " + event.accepted.ToString();
  }
  if (!row.slot.empty() && event.slot != 0) {
    text += ", " + std::string(row.slot) + (IsRange(event) ? "s " : " ") + Slots(event);
  }
  if (!row.count.empty() && event.count != 0) {
    const std::string_view what = row.count.substr(0, row.count.size() - (event.count == 1));
    text += " (" + std::to_string(event.count) + " " + std::string(what) + ")";
  }
  if (event.refusal != Refusal::kNone) {
    text += ", refused by " + std::string(Describe(event.refusal));
  }
  return text + (event.cut ? ", lost: the link is cut" : "");
}

}  // namespace

Result<std::uint32_t> ParseTraceKinds(const std::vector<std::string>& words) {
  std::uint32_t kinds = 0;
  for (const std::string& word : words) {
    for (std::size_t begin = 0; begin <= word.size();) {
      const std::size_t end = std::min(word.find(',', begin), word.size());
      const std::string_view one = std::string_view(word).substr(begin, end - begin);
      const auto* const kind = std::ranges::find(kKinds, one, &decltype(kKinds)::value_type::first);
      if (kind == kKinds.end()) {
        return Status::Usage("\"" + std::string(one) +
                             "\" can't be traced: write peers, blocks, disk, heartbeats or all, "
                             "which is the first three");
      }
      kinds |= kind->second;
      begin = end + 1;
    }
  }
  return kinds == 0 ? kTraceAll : kinds;
}

const TraceRow& RowOf(TraceVerb verb) {
  const TraceRow& row = kRows.at(static_cast<std::size_t>(verb));
  CAIRN_CHECK(row.verb == verb, "the rows of the trace are in the order of its verbs");
  return row;
}

std::string Describe(const TraceEvent& event) {
  const TraceRow& row = RowOf(event.verb);
  switch (event.verb) {
    case Verb::kDecided:
      return DescribeDecided(event);
    case Verb::kSynced:
      return DescribeSynced(event);
    case Verb::kMorePeers:
    case Verb::kMoreBlocks:
    case Verb::kMoreDisk:
    case Verb::kMoreHeartbeats:
      return "and " + std::to_string(event.count) + " more of " +
             std::string(NameOfTraceKind(row.kind));
    default:
      return row.kind == kTraceReplay ? std::string(row.name) : DescribeMessage(event, row);
  }
}

std::string_view Describe(Refusal refusal) {
  switch (refusal) {
    case Refusal::kNone:
      break;
    case Refusal::kPromisedMore:
      return "R1: a higher ballot is promised";
    case Refusal::kNotPromised:
      return "R4: a higher ballot is promised";
    case Refusal::kBehind:
      return "R4: the log does not reach up to there in this ballot";
    case Refusal::kDecided:
      return "R5: what is decided stays";
    case Refusal::kNoVote:
      return "R7: this node has no vote until a decided block readmits it";
    case Refusal::kReplaced:
      return "R7: this is not who the others know by that name";
    case Refusal::kOtherBallot:
      return "R9: another ballot is promised";
  }
  return "";
}

std::string_view NameOfTraceKind(std::uint32_t kind) {
  const auto* const row = std::ranges::find(kKinds, kind, &decltype(kKinds)::value_type::second);
  return row == kKinds.end() ? "all" : row->first;
}

}  // namespace cairn::api
