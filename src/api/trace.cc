#include "api/trace.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "base/text/text.h"

namespace cairn::api {
namespace {

constexpr std::array<std::pair<std::string_view, std::uint32_t>, 5> kTraceKindNames = {
    {{"peers", kTracePeers},
     {"blocks", kTraceBlocks},
     {"disk", kTraceDisk},
     {"heartbeats", kTraceHeartbeats},
     {"all", kTraceAll}}};

using Type = TraceEventType;

constexpr std::array<TraceTypeInfo, static_cast<std::size_t>(Type::kLast) + 1> kTraceTypes = {{
    {Type::kHeartbeat, "Heartbeat", kTraceHeartbeats, "promised", "tip", ""},
    {Type::kPrepare, "Prepare", kTracePeers, "ballot", "", ""},
    {Type::kPromise, "Promise", kTracePeers, "ballot", "tip", "blocks"},
    {Type::kRefuse, "Refuse", kTracePeers, "promised", "", ""},
    {Type::kAcceptSync, "AcceptSync", kTraceBlocks, "ballot", "tip", "blocks"},
    {Type::kAccept, "Accept", kTraceBlocks, "ballot", "slot", "requests"},
    {Type::kAccepted, "Accepted", kTraceBlocks, "ballot", "tip", ""},
    {Type::kBehind, "Behind", kTraceBlocks, "ballot", "tip", ""},
    {Type::kFetch, "Fetch", kTraceBlocks, "ballot", "slot", ""},
    {Type::kBlocks, "Blocks", kTraceBlocks, "ballot", "slot", ""},
    {Type::kProbe, "Probe", kTracePeers, "ballot", "", ""},
    {Type::kProbeAck, "ProbeAck", kTracePeers, "ballot", "", ""},
    {Type::kForwardWrite, "ForwardWrite", kTracePeers, "ballot", "", ""},
    {Type::kForwardRead, "ForwardRead", kTracePeers, "ballot", "", ""},
    {Type::kForwardAnswer, "ForwardAnswer", kTracePeers, "ballot", "slot", ""},
    {Type::kAskMemory, "AskMemory", kTracePeers, "ballot", "", ""},
    {Type::kTellMemory, "TellMemory", kTracePeers, "ballot", "", ""},
    {Type::kAskHead, "AskHead", kTracePeers, "ballot", "size", ""},
    {Type::kCosigned, "Cosigned", kTracePeers, "ballot", "size", ""},
    {Type::kKeptHead, "KeptHead", kTracePeers, "ballot", "", ""},
    {Type::kDecided, "decided", kTraceBlocks, "ballot", "slot", ""},
    {Type::kSynced, "synced", kTraceDisk, "promised", "tip", "us"},
    {Type::kMorePeers, "more", kTracePeers, "ballot", "", "events"},
    {Type::kMoreBlocks, "more", kTraceBlocks, "ballot", "", "events"},
    {Type::kMoreDisk, "more", kTraceDisk, "ballot", "", "events"},
    {Type::kMoreHeartbeats, "more", kTraceHeartbeats, "ballot", "", "events"},
    {Type::kTakeOver, "TakeOver", kTracePeers, "ballot", "tip", ""},
    {Type::kAskAges, "AskAges", kTracePeers, "ballot", "", ""},
    {Type::kTellAges, "TellAges", kTracePeers, "ballot", "", ""},
    {Type::kBase, "Base", kTraceBlocks, "ballot", "slot", ""},
    {Type::kFetchPart, "FetchPart", kTraceBlocks, "ballot", "slot", ""},
    {Type::kPart, "Part", kTraceBlocks, "ballot", "slot", "bytes"},
    {Type::kRequest, "request", kTraceReplay, "", "", ""},
    {Type::kReply, "reply", kTraceReplay, "", "", ""},
    {Type::kState, "state", kTraceReplay, "", "", ""},
    {Type::kUnchanged, "unchanged", kTraceReplay, "", "", ""},
    {Type::kGap, "gap", kTraceReplay, "", "", ""},
}};

bool IsRange(const TraceEvent& event) { return event.first != 0 && event.first != event.slot; }

std::string FormatSlots(const TraceEvent& event) {
  return (IsRange(event) ? std::to_string(event.first) + " to " : "") + std::to_string(event.slot);
}

std::string DescribeDecided(const TraceEvent& event) {
  const std::string decided = IsRange(event) ? "slots " + FormatSlots(event) + " are decided"
                                             : "slot " + FormatSlots(event) + " is decided";
  if (event.from != 0) {
    return decided + " (from node " + std::to_string(event.from) + ")";
  }
  std::vector<NodeId> voters;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if ((event.accepted_by >> node & 1U) != 0) {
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

std::string DescribeMessage(const TraceEvent& event, const TraceTypeInfo& info) {
  std::string text(info.name);
  const bool is_own_ballot = info.ballot_label == "ballot" && !event.ballot.IsNone();
  text += is_own_ballot ? " " + event.ballot.ToString() : "";
  text += event.to != 0 ? " -> " + std::to_string(event.to) : " <- " + std::to_string(event.from);
  if (!is_own_ballot && !event.ballot.IsNone()) {
    text += ", " + std::string(info.ballot_label) + " " + event.ballot.ToString();
  }
  if (!event.accepted.IsNone()) {
    text += ", accepted " + event.accepted.ToString();
  }
  if (!info.slot_label.empty() && event.slot != 0) {
    text +=
        ", " + std::string(info.slot_label) + (IsRange(event) ? "s " : " ") + FormatSlots(event);
  }
  if (!info.count_label.empty() && event.count != 0) {
    const std::string_view unit =
        info.count_label.substr(0, info.count_label.size() - (event.count == 1));
    text += " (" + std::to_string(event.count) + " " + std::string(unit) + ")";
  }
  if (event.refusal != Refusal::kNone) {
    text += ", refused by " + std::string(Describe(event.refusal));
  }
  return text + (event.link_cut ? ", lost: the link is cut" : "");
}

}  // namespace

Result<std::uint32_t> ParseTraceKinds(const std::vector<std::string>& args) {
  std::uint32_t kinds = 0;
  for (const std::string& arg : args) {
    for (std::size_t begin = 0; begin <= arg.size();) {
      const std::size_t end = std::min(arg.find(',', begin), arg.size());
      const std::string_view name = std::string_view(arg).substr(begin, end - begin);
      const auto* const kind =
          std::ranges::find(kTraceKindNames, name, &decltype(kTraceKindNames)::value_type::first);
      if (kind == kTraceKindNames.end()) {
        return Status::Usage("\"" + std::string(name) +
                             "\" can't be traced: write peers, blocks, disk, heartbeats or all, "
                             "which is the first three");
      }
      kinds |= kind->second;
      begin = end + 1;
    }
  }
  return kinds == 0 ? kTraceAll : kinds;
}

const TraceTypeInfo& GetTraceTypeInfo(TraceEventType type) {
  const TraceTypeInfo& info = kTraceTypes.at(static_cast<std::size_t>(type));
  CAIRN_CHECK(info.type == type, "the rows of the trace are in the order of its event types");
  return info;
}

std::string Describe(const TraceEvent& event) {
  const TraceTypeInfo& info = GetTraceTypeInfo(event.type);
  switch (event.type) {
    case Type::kDecided:
      return DescribeDecided(event);
    case Type::kSynced:
      return DescribeSynced(event);
    case Type::kMorePeers:
    case Type::kMoreBlocks:
    case Type::kMoreDisk:
    case Type::kMoreHeartbeats:
      return "and " + std::to_string(event.count) + " more of " +
             std::string(NameOfTraceKind(info.kind));
    default:
      return info.kind == kTraceReplay ? std::string(info.name) : DescribeMessage(event, info);
  }
}

std::string_view Describe(Refusal refusal) {
  switch (refusal) {
    case Refusal::kNone:
      break;
    case Refusal::kPromisedHigher:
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
  const auto* const info =
      std::ranges::find(kTraceKindNames, kind, &decltype(kTraceKindNames)::value_type::second);
  return info == kTraceKindNames.end() ? "all" : info->first;
}

}  // namespace cairn::api
