#include "tests/fuzz/targets.h"

#include <algorithm>
#include <array>
#include <deque>
#include <future>

#include "api/transaction_format.h"
#include "api/user_format.h"
#include "base/common/check.h"
#include "base/keys/key.h"
#include "core/chain/audit.h"
#include "core/chain/demands.h"
#include "core/chain/fork.h"
#include "core/chain/known_head.h"
#include "core/chain/record.h"
#include "core/chain/sha256.h"
#include "core/checkpoint/index_parser.h"
#include "core/kv/store.h"
#include "formats/backup/frame_reader.h"
#include "formats/backup/series_reader.h"
#include "net/grpc/call.h"
#include "net/http/protocol.h"
#include "net/zmtp/zmtp.h"
#include "node/ports/authenticate.h"
#include "node/ports/etcd/message_json.h"
#include "node/ports/etcd/message_wire.h"
#include "node/ports/http/access_control.h"
#include "node/ports/http/parameters.h"
#include "offline/import_lines.h"
#include "offline/import_rows.h"
#include "offline/import_snapshot.h"
#include "proto/etcd/etcd.pb.h"
#include "tests/fuzz/curve_client.h"
#include "tests/fuzz/stored_targets.h"
#include "tests/fuzz/text_targets.h"
#include "tests/unit/core/chain/proof_stage.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"
#include "tests/unit/formats/backup/backup_stage.h"
#include "tests/unit/formats/bolt/snapshot_sample.h"
#include "tests/unit/net/random_messages.h"
#include "tests/unit/offline/export_sample.h"

namespace cairn::fuzz {
namespace {

using net::testing::RandomMessages;

net::ClientHeader HeaderFor(RandomMessages& random) {
  return {.cluster = {.genesis = random.AnyHash(), .name = "alpha", .formed = random.AnyHash()},
          .node = 1};
}

void Calls(std::string_view bytes) {
  net::CallDecoder decoder;
  if (decoder.Open(bytes).ok()) {
    while (decoder.left() > 0) {
      (void)decoder.Next();
    }
  }
}
std::vector<std::string> CallSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  return {net::testing::CallFrame(HeaderFor(random), 1, random.EveryCall()).value()};
}

void Replies(std::string_view bytes) {
  net::ReplyDecoder decoder;
  if (decoder.Open(bytes).ok()) {
    while (decoder.left() > 0) {
      (void)decoder.Next();
    }
  }
}
std::vector<std::string> ReplySamples(std::uint64_t seed) {
  RandomMessages random(seed);
  return {net::testing::ReplyFrame(HeaderFor(random), 1, random.EveryReply()).value()};
}

void PeerMessages(std::string_view bytes) {
  net::PeerDecoder decoder;
  if (decoder.Open(bytes).ok()) {
    while (decoder.left() > 0) {
      (void)decoder.Next();
    }
  }
}
std::vector<std::string> PeerSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  return {net::testing::PeerFrame(random.Header(), random.EveryPeerMessage()).value()};
}

using Read = net::ZmtpReader::ParseResult;

/// Passes the bytes on in pieces of this size; returns the last thing that the reader found.
Read Feed(net::ZmtpReader& reader, std::string_view bytes, std::size_t piece = 4096) {
  Read last = Read::kIncomplete;
  while (!bytes.empty() && last != Read::kBroken) {
    const std::span<char> room = reader.PrepareBuffer();
    const std::size_t some = std::min({room.size(), bytes.size(), piece});
    std::copy_n(bytes.begin(), some, room.begin());
    reader.OnReceived(some);
    bytes.remove_prefix(some);
    while (last != Read::kBroken) {
      const Read next = reader.Parse();
      if (next == Read::kIncomplete) {
        break;
      }
      last = next;
    }
  }
  return last;
}

/// The first byte says how the rest is cut into pieces, and whether the port has keys.
void Zmtp(std::string_view bytes) {
  if (bytes.empty()) {
    return;
  }
  const auto how = static_cast<std::uint8_t>(bytes.front());
  auto admission = std::make_shared<net::Admission>();
  admission->plain = (how & 1) != 0;
  net::ZmtpReader reader(4096, (how & 2) != 0 ? std::move(admission) : nullptr);
  Feed(reader, bytes.substr(1), std::size_t{1} + how);
}
std::vector<std::string> ZmtpSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  net::ZmtpFrame frame;
  const std::string body = random.Bytes(300);
  std::ranges::copy(body, frame.Allocate(body.size()));
  const std::string start = std::string(1, static_cast<char>(random.Number(0, 255)));
  return {start + net::ZmtpGreeting() + net::ZmtpPing() + std::string(frame.Finish(true))};
}

/// After a real HELLO and WELCOME. The bytes are pieces, each after its length in one byte, and each is
/// sealed: the first as INITIATE, the others as MESSAGE. The first byte says whether a true vouch comes
/// before the first piece, and whether the last one is sent as it is.
void Curve(std::string_view bytes) {
  static const keys::LinkKeys server = keys::NewLinkKeys();
  static const keys::LinkKeys own = keys::NewLinkKeys();
  if (bytes.empty()) {
    return;
  }
  const auto how = static_cast<std::uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  const auto piece = [&bytes] {
    const std::size_t size = bytes.empty() ? 0 : static_cast<std::uint8_t>(bytes.front());
    const std::string_view taken = bytes.substr(std::min<std::size_t>(1, bytes.size()), size);
    bytes = std::string_view(taken.end(), bytes.end());
    return std::string(taken);
  };
  net::ZmtpReader reader(4096, std::make_shared<net::Admission>(
                                   net::Admission{.own = server, .known = {own.public_key}}));
  CurveClient client(own, server.public_key);
  const std::string greeting = net::ZmtpGreeting().substr(0, 64).replace(12, 5, "CURVE");
  CAIRN_CHECK(Feed(reader, greeting + client.Hello()) == Read::kHandshakeReply,
              "a true HELLO is answered");
  client.TakeWelcome(reader.handshake_reply());
  const bool vouches = (how & 1) != 0;
  Feed(reader, client.Initiate((vouches ? client.Vouch() : "") + piece()));
  CAIRN_CHECK(reader.open() == vouches, "a true vouch admits, and nothing else");
  for (bool first = true; !bytes.empty(); first = false) {
    const std::string content = piece();
    if (bytes.empty() && (how & 2) != 0) {
      Feed(reader, content);
      return;
    }
    const Read read = Feed(reader, client.Message(content), std::size_t{1} + how);
    if (first && vouches && content.starts_with('\0')) {
      CAIRN_CHECK(read == Read::kMessage, "a sealed message arrives");
    }
  }
}
std::vector<std::string> CurveSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  const auto piece = [](const std::string& bytes) {
    return static_cast<char>(bytes.size()) + bytes;
  };
  return {static_cast<char>(seed) + piece(random.Bytes(200)) + piece('\0' + random.Bytes(200)) +
          piece("\2\4PING12") + piece("\1") + piece('\0' + random.Bytes(200))};
}

/// What was decoded has exactly one encoding.
void Blocks(std::string_view bytes) {
  if (const Result<BlockPtr> block = chain::DecodeBlock(bytes); block.ok()) {
    CAIRN_CHECK(block.value()->encoded == bytes, "a block has one encoding");
  }
  (void)chain::DecodeMasked(bytes);
  if (const Result<Request> request = chain::DecodeRecord(bytes); request.ok()) {
    Writer again;
    chain::AppendRecord(again, request.value(), request->value);
    CAIRN_CHECK(again.bytes() == bytes, "a record has one encoding");
  }
}
std::vector<std::string> BlockSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  const Request request = random.AnyRequest();
  Writer record;
  chain::AppendRecord(record, request, request.value);
  const BlockPtr block = random.Chain(1).front();
  const BlockPtr masked = chain::Mask(block, [](const Request& one) { return one.own_leases; });
  return {block->encoded, masked->encoded, record.Take()};
}

void Transactions(std::string_view bytes) {
  if (const Result<api::Transaction> transaction = api::DecodeTransaction(bytes);
      transaction.ok()) {
    CAIRN_CHECK(api::EncodeTransaction(transaction.value()) == bytes,
                "a transaction has one encoding");
  }
  (void)api::DecodeResult(bytes);
}
std::vector<std::string> TransactionSamples(std::uint64_t seed) {
  RandomMessages random(seed);
  const api::Transaction transaction{
      .compares = {api::ValueIs(random.Bytes(9), random.Bytes(9)),
                   api::RevisionIs(random.Bytes(9), random.Wide())},
      .then = {api::TxnPut{.key = random.Bytes(9), .value = random.Bytes(99)},
               api::TxnGet{.keys = {.from = "a", .to = "b"}}},
      .otherwise = {api::TxnDelete{.keys = {.from = random.Bytes(9)}}}};
  return {api::EncodeTransaction(transaction),
          api::EncodeResult({true, {{1, false, {{random.Bytes(9), random.Bytes(9)}}}}})};
}

/// A change of users, and a list of users.
void UserChanges(std::string_view bytes) {
  (void)api::DescribeUserEdits(bytes);
  api::Users users = api::DecodeUsers(bytes).value_or(api::Users{});
  if (const auto edits = api::DecodeUserEdits(bytes); edits.ok()) {
    const bool is_applied = api::ApplyUserEdits(edits.value(), &users).ok();
    CAIRN_CHECK(is_applied || users == api::Users{}, "a failed change leaves nothing behind");
  }
  CAIRN_CHECK(api::DecodeUsers(api::EncodeUsers(users)) == users, "users survive their encoding");
  (void)access::CallerTable({}, users, access::Startup::kDone, 1).List({});
}
std::vector<std::string> UserChangeSamples(std::uint64_t seed) {
  using enum api::UserEdit::Kind;
  const std::string name = "u" + std::to_string(seed);
  const std::vector<api::UserEdit> edits = {
      {.user = name, .credentials = {.key = {1}, .password_hash = "h", .certificates = {{}}}},
      {kAddRole, {}, "r"},
      {kGrant, {}, "r", api::GrantOnPrefix(api::Grant::Access::kAppend, "a")},
      {kGrantRole, name, "r"}};
  api::Users users;
  (void)api::ApplyUserEdits(edits, &users);
  return {api::EncodeUserEdits(edits), api::EncodeUsers(users)};
}

const chain::ProofStage& SharedProofStage() {
  static const chain::ProofStage stage;
  return stage;
}

void Audits(std::string_view bytes) {
  static const auto kept = std::make_shared<const chain::VerifiedProof>(
      chain::CheckProof(SharedProofStage().ProofOfEntries("k", "l"), SharedProofStage().trusted())
          .value());
  chain::Audit audit(
      {.cluster_key = kept->head.head.origin, .kept_proof = kept, .unlinked_sizes = {30}});
  std::deque<chain::VerifiedProof> valid;
  std::vector<const chain::VerifiedProof*> all;
  std::string joined;
  for (const std::string_view part : chain::SplitProofs(bytes)) {
    joined += part;
    const Result<chain::Proof> proof = chain::ParseProof(part);
    if (const auto proven = proof.ok() ? audit.Check(proof.value()) : proof.status(); proven.ok()) {
      all.push_back(&valid.emplace_back(proven.value()));
      (void)chain::CheckAgainstKnownHead(*kept, proof.value(), &valid.back());
    }
  }
  CAIRN_CHECK(joined == bytes, "the parts are the whole file");
  for (const chain::ProofGroup& group : chain::GroupParts(all)) {
    (void)chain::CheckDemands({.newest = true, .append_only = true}, group);
  }
}

/// What was decoded has exactly one encoding, and can be checked, whatever it says.
void Proofs(std::string_view bytes) {
  if (const Result<chain::Proof> proof = chain::ParseProof(bytes); proof.ok()) {
    CAIRN_CHECK(chain::FormatProof(proof.value()) == bytes, "a proof has one encoding");
    (void)chain::CheckProof(proof.value(), chain::ClaimedAnchors(proof.value()));
  }
  Audits(bytes);
  if (const Result<chain::ForkEvidence> fork = chain::ParseFork(bytes); fork.ok()) {
    CAIRN_CHECK(chain::FormatFork(fork.value()) == bytes, "evidence has one encoding");
  }
  if (const Result<chain::Note> note = chain::ParseNote(bytes); note.ok()) {
    CAIRN_CHECK(chain::FormatNote(note.value()) == bytes, "a note has one encoding");
    for (const chain::NoteSignature& signature : note->signatures) {
      (void)chain::CheckSignatureForm(signature);
    }
  }
  if (const Result<chain::Statement> statement = chain::DecodeStatement(bytes); statement.ok()) {
    CAIRN_CHECK(chain::EncodeStatement(statement.value()) == bytes, "a statement has one encoding");
    (void)chain::FindKey(statement.value(), "key 0");
  }
  (void)chain::ParseVerifier(bytes);
  (void)DecodeSigners(bytes);
}
std::vector<std::string> ProofSamples(std::uint64_t seed) {
  const chain::ProofStage& stage = SharedProofStage();
  const Slot slot = seed % 80;
  const std::string head = stage.HeadOf(80, {1, 2, 3});
  const chain::Proof receipt =
      chain::ProveRequest(stage.archive(), stage.At(slot), 0, seed % 2 == 0, head).value();
  const chain::Proof newest = chain::ProveHead(stage.archive(), stage.At(79), slot, head).value();
  const Signers signers = chain::SignersOf(3);
  chain::ProofSource after = stage.archive();
  after.after = 30;
  return {FormatProof(receipt),
          FormatProof(chain::RefreshProof(after, receipt, head).value()),
          FormatProof(stage.ProofOfChanges(false)) + FormatProof(stage.ProofOfChanges(true)),
          FormatProof(newest),
          FormatProof(stage.ReceiptWithOutcome()),
          FormatProof(stage.ProofOfEntries("k", "l")),
          stage.ReceiptWithOutcome().statement->body,
          stage.ProofOfEntries("k", "l").statement->body,
          FormatProof(stage.ProofOfChanges(seed % 2 == 0)),
          stage.ProofOfChanges(seed % 2 == 0).statement->body,
          FormatFork(chain::ForkEvidence{receipt, newest}),
          head,
          chain::MakeVerifier("cairn", 1, signers.at(1).key).Format(),
          EncodeSigners(seed, signers)};
}

/// As it is, and with the checksums made right, so that changes reach what the frames hold.
void Backups(std::string_view bytes) {
  for (const std::string& file : {std::string(bytes), backup::FileOf(backup::FramesOf(bytes))}) {
    backup::SeriesReader reader({backup::MemorySource("fuzz", file)}, {});
    Result<backup::Item> item = reader.Next();
    while (item.ok() && !std::holds_alternative<backup::End>(item.value())) {
      item = reader.Next();
    }
    (void)backup::ReadFileStart(backup::MemorySource("fuzz", file));
    const auto end = backup::ReadFileEnd(backup::MemorySource("fuzz", file), [](std::uint64_t) {});
    CAIRN_CHECK(!item.ok() || (end.ok() &&
                               (end->start.is_archive || end->hash == reader.summary().last->hash)),
                "a backup that verifies can be continued");
  }
}
std::vector<std::string> BackupSamples(std::uint64_t seed) {
  static const backup::BackupStage stage;
  static const backup::BackupStage pruned("formed", "value", {}, 10);
  const Slot last = 2 + seed % 12;
  if (seed % 3 == 2) {
    return {pruned.FileWithBase(12) + pruned.ArchiveFile(10, 14) + pruned.File(15)};
  }
  return {stage.File(0, last) + (seed % 2 == 0 ? stage.File(last + 1) : "")};
}

void ImportFrom(offline::ImportSource* source) {
  kv::MemoryTable table;
  const auto counts = offline::RowImporter(&table).Load(
      source, [](const std::string&) {}, [](const offline::ImportCounts&) { return Status::Ok(); });
  if (!counts.ok()) {
    return;
  }
  const kv::Leases leases(&table);
  std::uint64_t keys = 0;
  kv::Store(&table).Scan("", "", [&](const api::Entry& entry) {
    CAIRN_CHECK(entry.created <= entry.revision && entry.revision <= counts->revision &&
                    !entry.deleted() && (entry.lease == 0 || leases.Has(entry.lease)),
                "an imported key is one that a store can have");
    ++keys;
    return true;
  });
  CAIRN_CHECK(keys == counts->keys, "an import has all keys that it counts");
}

void Exports(std::string_view bytes) {
  offline::JsonLinesSource source(backup::MemorySource("fuzz", std::string(bytes)), bytes.size());
  ImportFrom(&source);
}
std::vector<std::string> ExportSamples(std::uint64_t seed) {
  using offline::testing::KeyLine;
  return {offline::testing::kSampleExport,
          offline::testing::ExportOf({KeyLine("5"), KeyLine(std::to_string(seed))})};
}

/// Makes the checksums of a snapshot right, so that changed bytes reach the parser.
std::string Resealed(std::string file) {
  for (const std::size_t page : {0U, bolt::testing::kSamplePageBytes}) {
    if (file.size() >= page + bolt::kMetaBytes) {
      const std::uint64_t sum = bolt::MetaChecksum(std::string_view(file).substr(page));
      file.replace(page + bolt::kMetaChecksumOffset, sizeof sum, Writer().U64(sum).bytes());
    }
  }
  if (file.size() % 512 == sizeof(Hash)) {
    file.resize(file.size() - sizeof(Hash));
    const Hash sum = chain::Sha256(file);
    file += ViewOf(sum.bytes);
  }
  return file;
}
void Snapshots(std::string_view bytes) {
  for (const std::string& file : {std::string(bytes), Resealed(std::string(bytes))}) {
    kv::MemoryTable index;
    offline::EtcdSnapshotSource source(
        bolt::MemoryInput("fuzz", file), &index, [](auto, auto, auto) { return Status::Ok(); },
        /*may_lack_checksum=*/true);
    ImportFrom(&source);
  }
}
std::vector<std::string> SnapshotSamples(std::uint64_t seed) {
  bolt::testing::SampleStore etcd;
  etcd.Grant(seed, 60);
  etcd.buckets["authUsers"]["root"] = "x";
  etcd.buckets["meta"]["finishedCompactRev"] = bolt::EncodeRecordKey({seed});
  for (Revision revision = 2; revision < 2 + seed % 8; ++revision) {
    etcd.Create(std::to_string(revision % 5), std::string(seed % 3 * 1100, 'v'), revision,
                revision % 2 * seed);
  }
  etcd.Delete(seed % 10 == 0 ? std::string(kMaxKeyBytes + 1, 'k') : "3", 10);
  const std::string file = bolt::testing::FileOf(etcd.buckets);
  return {seed % 2 == 0 ? file : Resealed(file + std::string(sizeof(Hash), '\0'))};
}

void ReadCheckpoint(const checkpoint::FileReader& file) {
  kv::MemoryTable table;
  (void)checkpoint::LoadTable(file, &table);
  (void)checkpoint::ReadRevision(file);
  (void)checkpoint::ReadBlocks(file);
  (void)checkpoint::ReadBlock(file, 12);
  (void)checkpoint::ScanTiles(file, [](const checkpoint::Tile&) { return true; });
  (void)checkpoint::MakeLevelReader(file)(0, 3, 128);
  (void)file.Find("kleased");
}
/// The bytes as a file, as an index, and as a part. The part gets a file with right hashes.
void Checkpoints(std::string_view bytes) {
  if (const auto file = checkpoint::FileReader::FromString(std::string(bytes)); file.ok()) {
    ReadCheckpoint(file.value());
  }
  if (const auto index = checkpoint::ParseIndex(bytes); index.ok()) {
    (void)index.value()->CheckPart(index.value()->FindPart(bytes), bytes);
  }
  if (const auto rows = checkpoint::ParsePart(bytes); rows.ok()) {
    std::string written;
    checkpoint::FileWriter writer(kSecondVersion, 12, checkpoint::AppendTo(&written));
    for (const checkpoint::Row& row : rows.value()) {
      (void)writer.Add(row);
    }
    CAIRN_CHECK(writer.Finish().ok() &&
                    written.substr(checkpoint::kFileHeader.size(), bytes.size()) == bytes,
                "a part has one form");
    ReadCheckpoint(checkpoint::FileReader::FromString(written).value());
  }
}
std::vector<std::string> CheckpointSamples(std::uint64_t seed) {
  const std::string file = checkpoint::CheckpointStage(12, seed % 100).File();
  const checkpoint::FileReader reader = checkpoint::FileReader::FromString(file).value();
  return {file, reader.index()->bytes(), reader.ReadPart(0).value()};
}

/// Sends each message back.
class Mirror final : public net::grpc::Receiver {
 public:
  explicit Mirror(std::shared_ptr<net::grpc::Call> call) : call_(std::move(call)) {}
  void Receive(net::grpc::Message message) override { call_->Send(message.bytes); }
  void ReceiveEnd() override { call_->End({5, "it ended"}); }
  void Cancel() override {}

 private:
  std::shared_ptr<net::grpc::Call> call_;
};

/// Gives the bytes to a protocol in packets, and ends the connection.
void Converse(net::http::Loop* loop, const net::http::ServerOptions& options,
              decltype(net::http::NewHttp1)* begin, std::string_view bytes, std::size_t packet) {
  net::http::ServerContext site(loop, options);
  net::http::ClientContext client(&site, [] {});
  std::unique_ptr<net::http::Protocol> session = begin(&client);
  std::promise<void> done;
  const std::future<void> ended = done.get_future();
  loop->Post([&] {
    for (std::size_t at = 0; at < bytes.size() && !session->finished(); at += packet) {
      std::string out;
      session->Receive(bytes.substr(at, packet));
      session->Produce(100'000, &out);
    }
    session.reset();
    loop->Defer([&done] { done.set_value(); });  // after the calls have heard of their end
  });
  ended.wait();
  loop->Stop();
  CAIRN_CHECK(site.streams == 0 && site.small_requests.used() == 0 &&
                  site.large_requests.used() == 0 && site.replies.used() == 0,
              "a session that ends releases what it held");
}

/// An HTTP/2 connection with calls, which are answered.
void Grpc(std::string_view bytes) {
  net::http::Loop loop;
  const auto serve = [&loop](const net::http::ExchangePtr& exchange) {
    if (!net::grpc::IsCall(exchange->request())) {
      return exchange->Send({.body = exchange->request().body});
    }
    net::grpc::Call::Serve(&loop, exchange, 1000,
                           [](const auto& call) { return std::make_shared<Mirror>(call); });
  };
  Converse(&loop, {.handler = serve, .is_streamed = net::grpc::IsCall, .max_streams = 40},
           net::http::NewHttp2, "PRI * HTTP/2.0\r\n\r\n" + std::string(bytes), 1000);
}
std::vector<std::string> GrpcSamples(std::uint64_t seed) {
  const auto frame = [](char type, char flags, char stream, const std::string& body) {
    return std::string{'\0', '\0',  static_cast<char>(body.size()), type, flags, '\0', '\0',
                       '\0', stream} +
           body;
  };
  // HPACK (RFC 7541): POST, http, and four fields as plain text.
  const std::string head =
      "\x83\x86\x41\x01x\x44\x02/a\x5f\x10"
      "application/grpc\x40\x0cgrpc-timeout\x02"
      "5S";
  const std::string message = net::grpc::Frame(std::string(seed % 100, 'a'));
  return {"SM\r\n\r\n" + frame(4, 0, 0, "") + frame(1, 4, 1, head) + frame(0, 0, 1, message) +
          frame(0, 1, 1, message) + frame(6, 0, 0, "12345678") + frame(1, 5, 3, head)};
}

/// The body of an etcd call, as Protobuf and as JSON documents.
void EtcdMessages(std::string_view bytes) {
  etcdserverpb::TxnRequest message;
  (void)ports::etcd::ParseMessage(bytes, &message);
  while (!bytes.empty()) {
    etcdserverpb::WatchRequest watch;
    (void)ports::etcd::FromJson(ports::etcd::ConsumeDocument(&bytes), &watch);
  }
}
std::vector<std::string> EtcdMessageSamples(std::uint64_t seed) {
  etcdserverpb::TxnRequest message;
  message.add_compare()->set_key("a");
  message.add_success()->mutable_request_txn()->add_failure()->mutable_request_put()->set_value(
      std::to_string(seed));
  return {message.SerializeAsString(),
          R"({"create_request":{"key":"YQ==","filters":["NOPUT"]}} {"progress_request":{}})"};
}

/// Runs the HTTP port's checks of a request's target and headers.
void ReadHttpHead(net::http::Request request) {
  const ports::OriginPolicy realm{.sites = {{.host = "a", .port = 80, .urls = {"https://b/c"}}},
                                  .port = 80};
  static const access::CallerTable kCallers(
      {.clients = {{{1}, {.name = "c", .token_hash = chain::Sha256("abc")}}}}, {},
      access::Startup::kDone, 1);
  const ports::Authenticator tokens{.find_caller =
                                        [](const net::http::Request& asked) {
                                          return ports::CallerForToken(kCallers, asked.token);
                                        },
                                    .is_public = ports::IsMonitoringRequest};
  std::shared_ptr<const api::Caller> caller;
  (void)ports::ScreenRequest(request, realm, tokens, &caller);
  (void)ports::CheckParameters(request, {"a", "revision"});
  (void)ports::ParseConditions(request, "key");
  request.peer = std::make_shared<net::http::Peer>(net::http::Peer{{request.path, {}}});
  (void)ports::CallerForCertificate(kCallers, request);
}

/// An HTTP/1.1 connection whose requests hold the JSON of an etcd client.
void Http(std::string_view bytes) {
  net::http::Loop loop;
  const auto serve = [](const net::http::ExchangePtr& exchange) {
    ReadHttpHead(exchange->request());
    etcdserverpb::TxnRequest message;
    (void)ports::etcd::FromJson(exchange->request().body, &message);
    exchange->Send({.body = ports::etcd::ToJson(message)});
  };
  Converse(&loop, {.handler = serve}, net::http::NewHttp1, bytes, 1 + bytes.size() % 97);
}
std::vector<std::string> HttpSamples(std::uint64_t seed) {
  const std::string body =
      R"({"compare":[{"key":"YQ==","target":"VALUE","value":"MQ=="}],"success":[{"request_put":{"key":"YQ==","lease":")" +
      std::to_string(seed) + R"("}}]})";
  return {
      "POST /v3/kv/txn?a=%20b HTTP/1.1\r\nHost: a\r\nOrigin: http://a\r\nAuthorization: Bearer "
      "abc\r\n"
      "Connection: close\r\nExpect: 100-continue\r\nContent-Length: " +
          std::to_string(body.size()) + "\r\n\r\n" + body,
      "PUT http://a/b?revision=3 HTTP/1.1\r\nHost: a\r\nIf-Match: *\r\n"
      "Sec-Fetch-Site: none\r\nTransfer-Encoding: chunked\r\n\r\n"
      "2;c=d\r\n{}\r\n0\r\nE: f\r\n\r\nHEAD / HTTP/1.0\r\n\r\n"};
}

constexpr std::array<Target, 24> kTargets = {{
    {"calls", Calls, CallSamples},
    {"replies", Replies, ReplySamples},
    {"peer-messages", PeerMessages, PeerSamples},
    {"zmtp", Zmtp, ZmtpSamples},
    {"curve", Curve, CurveSamples},
    {"blocks", Blocks, BlockSamples},
    {"transactions", Transactions, TransactionSamples},
    {"users", UserChanges, UserChangeSamples},
    {"proofs", Proofs, ProofSamples},
    {"backups", Backups, BackupSamples},
    {"exports", Exports, ExportSamples},
    {"snapshots", Snapshots, SnapshotSamples},
    {"checkpoints", Checkpoints, CheckpointSamples},
    {"grpc", Grpc, GrpcSamples},
    {"http", Http, HttpSamples},
    {"etcd-messages", EtcdMessages, EtcdMessageSamples},
    {"records", Records, RecordSamples},
    {"guard", GuardSlots, GuardSamples},
    {"ledger-log", LedgerLogs, LedgerLogSamples},
    {"requests", AppliedRequests, RequestSamples},
    {"cluster-file", ClusterFiles, ClusterFileSamples},
    {"key-file", KeyFiles, KeyFileSamples},
    {"commands", Commands, CommandSamples},
    {"arguments", Arguments, ArgumentSamples},
}};

}  // namespace

std::span<const Target> Targets() { return kTargets; }

}  // namespace cairn::fuzz
