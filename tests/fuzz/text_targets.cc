#include "tests/fuzz/text_targets.h"

#include "api/json/lease_id.h"
#include "api/json/transaction_json.h"
#include "api/trace.h"
#include "base/common/printable.h"
#include "base/keys/authority.h"
#include "base/keys/key_file.h"
#include "base/text/duration.h"
#include "base/text/json_input.h"
#include "base/text/lines.h"
#include "base/text/number.h"
#include "base/text/text.h"
#include "base/text/time_input.h"
#include "cli/data/export_reader.h"
#include "cli/data/transaction_input.h"
#include "cli/terminal/command_line.h"
#include "client/retention.h"
#include "config/cluster.h"
#include "config/host.h"
#include "core/chain/recovery.h"
#include "net/grpc/framing.h"
#include "net/http/tls.h"
#include "node/ports/etcd/member_changes.h"
#include "tests/fuzz/memory_file.h"
#include "tests/unit/offline/export_sample.h"

namespace cairn::fuzz {
namespace {

void ReadCommandLine(const text::Line& line, cli::ExportReader* exports) {
  std::size_t wrong_at = 0;
  if (const auto command = terminal::ParseCommandLine(line.text, &wrong_at); command.ok()) {
    (void)terminal::ParseNodeIds(command->arguments);
    (void)api::ParseTraceKinds(command->arguments);
  }
  (void)terminal::ParseArguments(line.text, &wrong_at);
  (void)cli::ParseOperation(line);
  if (Result<text::Json> parsed = text::ParseJson(line.text, &wrong_at); parsed.ok()) {
    text::Json document = std::move(parsed).value();
    CAIRN_CHECK(document == text::Json::parse(line.text), "our builder agrees with the library's");
    if (cli::ExportReader::IsKeyMap(document) && !cli::ExportReader::KeyMapToList(&document).ok()) {
      return;
    }
    if (!exports->Unwrap(&document).ok()) {
      return;
    }
    for (text::Json element : document.is_array() ? document : text::Json::array({document})) {
      const auto kind = exports->Translate(&element);
      const auto read = json::ParseTransaction({{"then", text::Json::array({element})}});
      CAIRN_CHECK(!kind.ok() || kind.value() != cli::ExportReader::Kind::kKey || !read.ok() ||
                      std::holds_alternative<api::TxnPut>(read->then.at(0)),
                  "an entry becomes a put");
      (void)json::ParseTransaction(element);
    }
  }
}

}  // namespace

void ClusterFiles(std::string_view bytes) { (void)config::LoadCluster(FileWith(bytes)); }

std::vector<std::string> ClusterFileSamples(std::uint64_t seed) {
  const std::string key = keys::NewLinkKeys().public_key.ToBase64();
  return {"[cluster]\nname = \"x\"\nallow_faults = true\n[[node]]\nid = " +
          std::to_string(seed % 9 + 1) +
          "\nhost = \"127.0.0.1\"\nclient_port = 5001\npeer_port = 5101\nkey = \"" + key +
          "\"\n[[client]]\nname = \"c\"\nkey = \"" + keys::NewLinkKeys().public_key.ToBase64() +
          "\"\nrole = \"reader\"\nprefixes = [\"a/\"]\n"};
}

void KeyFiles(std::string_view bytes) {
  const std::string& path = FileWith(bytes);
  (void)keys::LoadKeyFile(path);
  if (bytes.find("-----") != std::string_view::npos) {  // A TLS context is slow to create.
    (void)net::http::LoadTlsIdentity({path, path, path});
  }
}

std::vector<std::string> KeyFileSamples(std::uint64_t seed) {
  const keys::KeyFile file = keys::NewKeyFile("node" + std::to_string(seed));
  const std::string key = "cairn-key 1\nname " + file.name + "\nlink-public " +
                          file.link.public_key.ToBase64() + "\nlink-secret " +
                          text::Base64(ViewOf(file.link.secret.bytes)) + "\nsigning-public " +
                          file.signing_public.ToBase64() + "\nsigning-secret " +
                          text::Base64(ViewOf(file.signing_seed.bytes)) + "\n";
  CAIRN_CHECK(keys::LoadKeyFile(FileWith(key)).ok(), "the sample is a valid key file");
  const keys::CertifiedKey pem = keys::Authority::Create("fuzz", {0, 1 << 30});
  return {key, pem.certificate + pem.key,
          "-----BEGIN CERTIFICATE-----\r\nMIIB\r\n-----END CERTIFICATE-----\n# comment\n"
          "  -----BEGIN PRIVATE KEY-----\nMC4C\n-----END PRIVATE KEY-----\n"};
}

void Commands(std::string_view bytes) {
  (void)cli::ParseTransaction(bytes);
  (void)text::TrimLines(bytes);
  const std::size_t chunk = 1 + bytes.size() % 97;
  text::LineReader reader;
  cli::ExportReader exports(static_cast<cli::ValueEncoding>(bytes.size() % 4));
  while (!reader.ended()) {
    reader.Add(bytes.substr(0, chunk));
    bytes.remove_prefix(std::min(chunk, bytes.size()));
    while (const std::optional<text::Line> line = reader.Next()) {
      ReadCommandLine(*line, &exports);
    }
  }
}

std::vector<std::string> CommandSamples(std::uint64_t seed) {
  using namespace std::string_literals;
  const std::string number = std::to_string(seed);
  return {
      "Operation(put, \"a\\x41\", {\"b\": [1]})\r\nfailLink(P1, " + number + ")\ntrace paxos\n",
      "value(\"a\") = \"1\"\nmod(\"b\") > \"" + number +
          "\"\n\nput a 2 --prev-kv\ndel a --to b\ndel '' --prefix --all\n\n# else\nget a --prefix "
          "--limit 3\n",
      R"({"compare":[{"key":"b","version":3,"is":">"}],"then":[{"put":"a","value":"2"},{"txn":{"else":[{"del":"b","to":"c"}]}}]})",
      R"([{"key":"a/"},{"key":"a/b","flags":0,"value":"Z3JlZW4="},{"key":"c","value":"Rome"}])",
      R"({"header":{"revision":5},"kvs":[{"key":"YQ==","mod_revision":2,"value":"Yg==","lease":7}],"more":false})",
      R"({"key":"YQ==","create_revision":2,"mod_revision":"2","version":1})"
      "\n"
      R"({"key":"a","namespace":"n","partition":"p","value":"Yg=="})",
      R"({"app/city":"New York","app/port":8080})",
      "\xef\xbb\xbfget a\r\n# b\rget\0c\n"s,
      offline::testing::kSampleExport};
}

void Arguments(std::string_view bytes) {
  const std::string word(bytes);
  (void)text::ParseDuration(word);
  (void)text::ParseTime(word);
  (void)MayBeSecret(word);
  (void)text::ParseNumber(word, 1000);
  (void)ParseHash(word);
  (void)json::ParseLeaseId(word);
  (void)keys::ParsePublicKey(word);
  (void)chain::ParseRecovery(word);
  (void)client::ParsePolicy(word, false);
  (void)config::IsValidHost(word);
  (void)config::SuggestBareHost(word);
  (void)ports::etcd::ParsePeerUrl(word);
  (void)net::grpc::ParseTimeout(word);
  if (const std::optional<std::string> decoded = text::FromBase64(word)) {
    CAIRN_CHECK(text::Base64(*decoded) == word, "base64 has one form");
  }
  const auto command = terminal::ParseCommandLine("get " + text::Quote(word, word.size()));
  CAIRN_CHECK(command.ok() && command->arguments == std::vector{word},
              "a console reads back what it has quoted");
}

std::vector<std::string> ArgumentSamples(std::uint64_t seed) {
  const std::string number = std::to_string(seed);
  return {number + "h30.5m",
          "2026-05-01T12:00:00.5+02:00",
          number + ":" + Hash{}.Hex(),
          Hash{}.Hex(),
          keys::PublicKey{}.ToBase64(),
          "https://[::1]:" + number,
          number + "S",
          "compacted",
          "node-1.example:80"};
}

}  // namespace cairn::fuzz
