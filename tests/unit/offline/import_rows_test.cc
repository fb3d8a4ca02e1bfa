// The lines of an export become rows of a table.

#include "offline/import_rows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/common/limits.h"
#include "core/kv/store.h"
#include "offline/import_lines.h"
#include "tests/unit/offline/export_sample.h"

namespace cairn::offline {
namespace {

using testing::ExportOf;
using testing::KeyLine;
using testing::kSampleExport;

class ImportRowsTest : public ::testing::Test {
 protected:
  Result<ImportCounts> Fill(const std::string& text) {
    table_ = {};
    faults_.clear();
    JsonLinesSource source(backup::MemorySource("keys.jsonl", text), text.size());
    return RowImporter(&table_).Load(
        &source, [this](const std::string& fault) { faults_.push_back(fault); },
        [this](const ImportCounts&) { return goes_on_; });
  }
  void ExpectRefused(const std::string& text, const std::string& words) {
    const Status status = Fill(text).status();
    EXPECT_EQ(status.code(), Code::kUsage) << text;
    EXPECT_NE(status.message().find(words), std::string::npos) << status.message();
  }

  kv::MemoryTable table_;
  std::vector<std::string> faults_;
  Status goes_on_;
};

TEST_F(ImportRowsTest, KeysKeepTheirRevisionsAndLeases) {
  const Result<ImportCounts> counts = Fill(kSampleExport);
  ASSERT_TRUE(counts.ok()) << counts.status().message();
  EXPECT_EQ(counts->revision, 90U);
  EXPECT_EQ(counts->keys, 3U);
  EXPECT_EQ(counts->leases, 2U);
  const kv::Store store(&table_);
  EXPECT_EQ(store.Get("a"), (api::Entry{"a", "\xff", kImportSlot, 90, 2, 7, 0}));
  EXPECT_EQ(store.Get("b"), (api::Entry{"b", "held", kImportSlot, 40, 40, 1, 0xab}));
  EXPECT_EQ(store.Get("\xfe"), (api::Entry{"\xfe", "", kImportSlot, 5, 3, 2, 0}));
  const kv::Leases leases(&table_);
  EXPECT_EQ(leases.all().at(0xab).seconds, 600U);
  EXPECT_EQ(leases.all().at(0xab).keys, 1U);
  EXPECT_EQ(leases.all().at(~api::LeaseId{0}).keys, 0U);
  EXPECT_TRUE(table_.Get(kv::Leases::MemberKey(0xab, "b")));
}

TEST_F(ImportRowsTest, TheOrderOfKeysChangesNoRow) {
  ASSERT_TRUE(Fill(ExportOf({KeyLine("a"), KeyLine("b"), KeyLine("c")})).ok());
  const kv::MemoryTable sorted = table_;
  ASSERT_TRUE(Fill(ExportOf({KeyLine("c"), KeyLine("a"), KeyLine("b")})).ok());
  EXPECT_TRUE(table_ == sorted);
}

TEST_F(ImportRowsTest, EveryCutIsRefused) {
  const std::string whole = kSampleExport;
  for (std::size_t size = 0; size + 1 < whole.size(); ++size) {
    EXPECT_EQ(Fill(whole.substr(0, size)).status().code(), Code::kUsage) << size;
  }
  ExpectRefused(whole.substr(0, whole.rfind('{')), "line 6: the export is incomplete");
  ExpectRefused(whole.substr(0, whole.find("held")), "it may have been cut off");
}

TEST_F(ImportRowsTest, TheLargestEntryFitsWithAnEscapeForEachByte) {
  const std::string key(kMaxKeyBytes, '\0');
  const std::string value(kMaxValueBytes, '\0');
  ASSERT_TRUE(Fill(ExportOf({KeyLine(key, {{"value", value}})})).ok());
  EXPECT_TRUE(kv::Store(&table_).Get(key).value().value == value);
}

TEST_F(ImportRowsTest, OneRunNamesAllFaults) {
  const std::vector<std::pair<std::string, std::string>> lines = {
      {R"({"lease":"1","ttl":31536001})", "lease 0000000000000001: its ttl is 31536001"},
      {R"({"lease":"2","ttl":0})", "its ttl is 0"},
      {R"({"lease":"01","ttl":5})", "lease 0000000000000001: it is given twice"},
      {KeyLine("m", {{"lease", "1"}}), ""},
      {KeyLine(""), "the key is empty"},
      {KeyLine(std::string(kMaxKeyBytes + 1, 'k')), "4097"},
      {KeyLine("big", {{"value", std::string(kMaxValueBytes + 1, 'v')}}), "key \"big\": the value"},
      {KeyLine("m"), "key \"m\": it is given twice"},
      {KeyLine("z"), ""},
      {KeyLine("m"), "it is given twice"},
      {KeyLine("c", {{"create_revision", 0}}), "create_revision is 0"},
      {KeyLine("d", {{"create_revision", 4}}), "create_revision is 4 and mod_revision is 3"},
      {KeyLine("e", {{"mod_revision", 91}}), "mod_revision is 91"},
      {KeyLine("f", {{"version", 0}}), "version is 0"},
      {KeyLine("g", {{"version", ~std::uint64_t{0}}}), "version is 18446744073709551615"},
      {KeyLine("h", {{"lease", "3"}}), "its lease 0000000000000003 is not given"},
  };
  std::vector<std::string> texts;
  for (const auto& line : lines) {
    texts.push_back(line.first);
  }
  ExpectRefused(ExportOf(texts), "14 keys or leases can't be imported");
  ASSERT_EQ(faults_.size(), 14U);
  auto fault = faults_.begin();
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!lines[i].second.empty()) {
      EXPECT_TRUE(fault->starts_with("line " + std::to_string(i + 2) + ": ")) << *fault;
      EXPECT_NE(fault->find(lines[i].second), std::string::npos) << *fault;
      ++fault;
    }
  }
}

TEST_F(ImportRowsTest, AMistakeOfFormNamesItsLine) {
  for (const auto& [line, words] : std::vector<std::pair<std::string, std::string>>{
           {"[1]", "one JSON object"},
           {"{}", "none of the fields"},
           {R"({"key":"a"})", "the field \"value\" is missing"},
           {R"({"key":"a","key":"b"})", "appears twice"},
           {R"({"cairn":1,"revision":3})", "another export begins"},
           {R"({"lease":7,"ttl":5})", "hexadecimal digits"},
           {R"({"lease":"7"})", "the field \"ttl\" is missing"},
           {KeyLine("a", {{"leese", "1"}}), "the field \"leese\" is unknown"},
           {KeyLine("a", {{"value", nullptr}}), "\"value\" must be text"},
           {KeyLine("a", {{"value", {{"base64", "?"}}}}), "\"value\" must be text"},
           {KeyLine("a", {{"version", "1"}}), "\"version\" must be a whole number"},
           {KeyLine("a", {{"version", -1}}), "\"version\" must be a whole number"},
           {KeyLine("a", {{"version", 1.5}}), "\"version\" must be a whole number"},
           {R"({"end":5})", "counts 5 keys, and the file has 0"},
       }) {
    ExpectRefused(ExportOf({line}), "line 2");
    ExpectRefused(ExportOf({line}), words);
  }
  ExpectRefused(ExportOf({}) + ExportOf({}), "line 3: the file has data after");
}

TEST_F(ImportRowsTest, ALineWithManyElementsIsRefused) {
  for (const char* element : {"0,", "[],", R"("",)", "\t"}) {
    std::string line = R"({"key":[)";
    for (int i = 0; i < 2000; ++i) {
      line += element;
    }
    ExpectRefused(ExportOf({line + "0]}"}), "it has more than 1024 ");
  }
  EXPECT_TRUE(Fill(ExportOf({KeyLine("a", {{"value", std::string(2000, ',')}})})).ok());
}

TEST_F(ImportRowsTest, OtherFilesAreRefusedWithANextStep) {
  ExpectRefused("\n", "keys.jsonl is empty");
  ExpectRefused(std::string("cairnbak\1\0", 10), "`cairn restore` reads a backup");
  ExpectRefused("key,value\na,1\n", "an export begins with");
  ExpectRefused(KeyLine("a"), "an export begins with");
  ExpectRefused(R"({"cairn":2,"since":3})", "use a newer program");
  ExpectRefused(R"({"cairn":1,"revision":0})", "is between 1 and");
  ExpectRefused(R"({"cairn":1,"revision":9007199254740992})", "is between 1 and");
  ExpectRefused(std::string(JsonLinesSource::kMaxLineBytes + 1, 'a'), "the limit is 16 MiB");
}

/// Has one lease more than a store can hold.
class TooManyLeases final : public ImportSource {
 public:
  Result<Revision> Begin() override { return Revision{1}; }
  Result<Item> Next() override {
    return given_ > kMaxLeases ? Item(End{}) : Item(ImportedLease{++given_, 5});
  }
  [[nodiscard]] std::string Location() const override { return "place " + std::to_string(given_); }
  [[nodiscard]] std::uint64_t bytes() const override { return 0; }
  [[nodiscard]] std::uint64_t read_bytes() const override { return 0; }

 private:
  std::uint64_t given_ = 0;
};

TEST_F(ImportRowsTest, AnotherSourceMeetsTheSameLimits) {
  TooManyLeases source;
  const Result<ImportCounts> counts = RowImporter(&table_).Load(
      &source, [this](const std::string& fault) { faults_.push_back(fault); },
      [](const ImportCounts&) { return Status::Ok(); });
  EXPECT_EQ(counts.status().code(), Code::kUsage);
  EXPECT_EQ(faults_, std::vector<std::string>{"place 100001: lease 00000000000186a1: a store has "
                                              "100,000 leases at most"});
}

TEST_F(ImportRowsTest, TheCallerCanEndALongImport) {
  goes_on_ = Status::Other("no room");
  const text::Json large = {{"value", std::string(kMaxValueBytes, 'v')}};
  EXPECT_EQ(Fill(ExportOf({KeyLine("a", large), KeyLine("b")})).status().message(), "no room");
  EXPECT_FALSE(table_.Get("kb"));
}

}  // namespace
}  // namespace cairn::offline
