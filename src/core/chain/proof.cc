#include "core/chain/proof.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "core/chain/note.h"

namespace cairn::chain {
namespace {

constexpr std::string_view kFirstLine = "c2sp.org/tlog-proof@v1\n";
constexpr std::string_view kExtraPrefix = "extra ";
constexpr std::string_view kIndexPrefix = "index ";
constexpr std::string_view kMagic = "cairnprf";
constexpr std::uint8_t kProofVersion = 1;
constexpr std::uint8_t kAuditProofVersion = 2;
constexpr std::uint8_t kReceiptKind = 1;
constexpr std::uint8_t kHeadKind = 3;
constexpr std::uint8_t kOutcomeReceiptKind = 4;
constexpr std::uint8_t kEntriesKind = 5;

void EncodeField(const MerklePath& path, Writer& w) {
  CAIRN_CHECK(path.size() <= 64, "a path is as long as a size has bits");
  w.U8(static_cast<std::uint8_t>(path.size()));
  for (const Hash& hash : path) {
    w.Digest(hash);
  }
}

MerklePath DecodePath(Reader& r) {
  MerklePath path(r.U8());
  for (Hash& hash : path) {
    hash = r.Digest();
  }
  return path;
}

void EncodeField(const OlderRoot& older, Writer& w) {
  EncodeField(older.path, w.U64(older.size).Digest(older.root));
}

OlderRoot DecodeOlderRoot(Reader& r) { return {r.U64(), r.Digest(), DecodePath(r)}; }

void EncodeField(const RequestProof& request, Writer& w) {
  w.U32(request.index).U8(request.shown ? 1 : 0).String(request.record);
  EncodeField(request.path, w);
}

RequestProof DecodeRequestProof(Reader& r, bool* malformed) {
  RequestProof request;
  request.index = r.U32();
  const std::uint8_t shown = r.U8();
  *malformed = *malformed || shown > 1;
  request.shown = shown == 1;
  request.record = r.String();
  request.path = DecodePath(r);
  return request;
}

void EncodeField(const ProofLeg& leg, Writer& w) {
  w.String(leg.head);
  EncodeField(leg.path, w);
  w.U32(static_cast<std::uint32_t>(leg.steps.size()));
  for (const ProofStep& step : leg.steps) {
    w.Raw(step.header);
    EncodeField(step.request, w);
    EncodeField(step.path, w);
  }
}

/// `steps_left` is the number of steps that kMaxProofLegs still allows.
ProofLeg DecodeLeg(Reader& r, std::size_t* steps_left, bool* malformed) {
  ProofLeg leg{std::string(r.String()), DecodePath(r), {}};
  const std::uint32_t steps = r.U32();
  *malformed = *malformed || steps > *steps_left;
  for (std::uint32_t i = 0; i < steps && r.ok() && !*malformed; ++i) {
    ProofStep step{std::string(r.Raw(kHeaderBytes)), DecodeRequestProof(r, malformed), {}};
    step.path = DecodePath(r);
    leg.steps.push_back(std::move(step));
    --*steps_left;
  }
  return leg;
}

void EncodeField(const SignedStatement& statement, bool has_entries, Writer& w) {
  w.String(statement.body).U8(static_cast<std::uint8_t>(statement.signatures.size()));
  for (const auto& [node, signature] : statement.signatures) {
    w.U32(node).Raw(ViewOf(signature));
  }
  if (has_entries) {
    w.U8(statement.values ? 1 : 0);
  }
  if (has_entries && statement.values) {
    w.U32(static_cast<std::uint32_t>(statement.values->size()));
    for (const std::string& value : *statement.values) {
      w.String(value);
    }
  }
}

SignedStatement DecodeSignedStatement(Reader& r, bool has_entries, bool* malformed) {
  SignedStatement statement{std::string(r.String())};
  NodeId last = 0;
  for (std::uint8_t left = r.U8(); left > 0 && r.ok(); --left) {
    const NodeId node = r.U32();
    *malformed = *malformed || node <= std::exchange(last, node);
    std::ranges::copy(r.Raw(sizeof(Signature)), statement.signatures[node].begin());
  }
  const std::uint8_t shown = has_entries ? r.U8() : 0;
  const std::uint32_t count = shown == 1 ? r.U32() : 0;
  *malformed = *malformed || shown > 1 || count > kMaxStatementItems;
  if (shown == 1 && !*malformed) {
    for (std::string& value : statement.values.emplace(count)) {
      value = r.String();
    }
  }
  return statement;
}

std::uint8_t KindOf(const Proof& proof) {
  if (proof.statement) {
    return proof.request ? kOutcomeReceiptKind : kEntriesKind;
  }
  return proof.request ? kReceiptKind : kHeadKind;
}

std::string EncodeBody(const Proof& proof) {
  Writer w;
  w.Raw(kMagic).U8(proof.after.size == 0 ? kProofVersion : kAuditProofVersion).U8(KindOf(proof));
  if (proof.after.size != 0) {
    EncodeField(proof.after, w);
  }
  w.U32(static_cast<std::uint32_t>(proof.legs.size()));
  for (const ProofLeg& leg : proof.legs) {
    EncodeField(leg, w);
  }
  w.Raw(proof.header);
  if (proof.request) {
    EncodeField(*proof.request, w);
  } else if (!proof.statement) {
    EncodeField(proof.older, w);
  }
  if (proof.statement) {
    EncodeField(*proof.statement, !proof.request, w);
  }
  return w.Take();
}

Status DecodeBody(std::string_view bytes, Proof* proof) {
  Reader r(bytes);
  if (r.Raw(kMagic.size()) != kMagic) {
    return Status::Integrity("this proof was not made by cairn: its second line has other data");
  }
  const std::uint8_t version = r.U8();
  const std::uint8_t kind = r.U8();
  if ((version != kProofVersion && version != kAuditProofVersion) ||
      (kind != kReceiptKind && (kind < kHeadKind || kind > kEntriesKind))) {
    return Status::Integrity("the proof has version " + std::to_string(version) + " and kind " +
                             std::to_string(kind) +
                             ", which this program does not know: use a newer one");
  }
  proof->after = version == kAuditProofVersion ? DecodeOlderRoot(r) : OlderRoot{};
  std::size_t steps_left = kMaxProofLegs;
  const std::uint32_t legs = r.U32();
  bool malformed =
      legs > kMaxProofLegs || (version == kAuditProofVersion && proof->after.size == 0);
  for (std::uint32_t i = 0; i < legs && r.ok() && !malformed; ++i) {
    proof->legs.push_back(DecodeLeg(r, &steps_left, &malformed));
  }
  proof->header = r.Raw(kHeaderBytes);
  if (kind == kReceiptKind || kind == kOutcomeReceiptKind) {
    proof->request = DecodeRequestProof(r, &malformed);
  } else if (kind == kHeadKind) {
    proof->older = DecodeOlderRoot(r);
  }
  if (kind > kHeadKind) {
    proof->statement = DecodeSignedStatement(r, kind == kEntriesKind, &malformed);
  }
  return r.AtEnd() && !malformed ? Status::Ok()
                                 : Status::Integrity("the second line of the proof is malformed");
}

/// Removes the first line from `text` and returns it without its newline.
std::string_view ConsumeLine(std::string_view* text) {
  const std::size_t end = std::min(text->find('\n'), text->size());
  const std::string_view line = text->substr(0, end);
  text->remove_prefix(std::min(end + 1, text->size()));
  return line;
}

/// Requires: `line` is a view into `file`.
Status MalformedLineError(std::string_view file, std::string_view line, const std::string& which) {
  return Status::Integrity(
      text::FormatTextError(file, static_cast<std::size_t>(line.data() - file.data()),
                            "the " + which +
                                " line of the proof is malformed; if a mail program "
                                "has wrapped it, get the file as an attachment"));
}

/// Parses the lines before the head. Requires: `lines` is a view into `file`.
Status ParseLines(std::string_view file, std::string_view lines, Proof* proof) {
  const std::string_view extra = ConsumeLine(&lines);
  const std::optional<std::string> body = extra.starts_with(kExtraPrefix)
                                              ? text::FromBase64(extra.substr(kExtraPrefix.size()))
                                              : std::nullopt;
  if (!body) {
    return MalformedLineError(file, extra, "second");
  }
  const std::string_view index = ConsumeLine(&lines);
  std::from_chars(index.data() + std::min(kIndexPrefix.size(), index.size()),
                  index.data() + index.size(), proof->slot);
  if (index != std::string(kIndexPrefix) + std::to_string(proof->slot)) {
    return MalformedLineError(file, index, "third");
  }
  while (!lines.empty()) {
    const std::string_view line = ConsumeLine(&lines);
    const std::optional<std::string> hash = text::FromBase64(line);
    if (!hash || hash->size() != sizeof(Hash)) {
      return MalformedLineError(file, line, "hash");
    }
    std::ranges::copy(*hash, proof->path.emplace_back().bytes.begin());
  }
  return DecodeBody(*body, proof);
}

}  // namespace

std::string FormatProof(const Proof& proof) {
  std::string file(kFirstLine);
  file.append(kExtraPrefix).append(text::Base64(EncodeBody(proof))).append("\n");
  file.append(kIndexPrefix).append(std::to_string(proof.slot)).append("\n");
  for (const Hash& hash : proof.path) {
    file.append(text::Base64(ViewOf(hash.bytes))).append("\n");
  }
  return file.append("\n").append(proof.head);
}

Result<Proof> ParseProof(std::string_view file) {
  if (file.size() > kMaxProofBytes) {
    return Status::Integrity("the file has " + std::to_string(file.size()) +
                             " bytes, and a proof has at most " + std::to_string(kMaxProofBytes));
  }
  const std::size_t end = file.find("\n\n");
  if (!file.starts_with(kFirstLine) || end == std::string_view::npos) {
    return Status::Integrity("this is not a proof file: it has no proof header, or is cut off");
  }
  Proof proof;
  proof.head = file.substr(end + 2);
  Status status = ParseLines(
      file, file.substr(kFirstLine.size(), end - std::min(end, kFirstLine.size())), &proof);
  // Parse the head's signatures here, so that an error reports the line number within the file.
  if (const std::size_t gap = file.find("\n\n", end + 2);
      status.ok() && gap != std::string_view::npos) {
    status = ParseSignatures(file, gap + 2).status();
  }
  return status.ok() ? Result<Proof>(std::move(proof)) : status;
}

std::vector<std::string_view> SplitProofs(std::string_view file) {
  const std::string start = "\n" + std::string(kFirstLine);
  std::vector<std::string_view> parts;
  for (std::size_t end = 0; (end = file.find(start)) != std::string_view::npos;) {
    parts.push_back(file.substr(0, end + 1));
    file.remove_prefix(end + 1);
  }
  parts.push_back(file);
  return parts;
}

}  // namespace cairn::chain
