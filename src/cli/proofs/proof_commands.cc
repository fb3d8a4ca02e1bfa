#include "cli/proofs/proof_commands.h"

#include "cli/proofs/kept_heads.h"

namespace cairn::cli {
namespace {

int Receipt(Verbs& verbs, const Words& words) {
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  if (!trusted.ok()) {
    return verbs.Reject("receipt", trusted.status());
  }
  if (words.what == "refresh") {
    return words.key.empty() && !words.file.empty()
               ? verbs.RefreshReceipt(words.file, trusted.value())
               : verbs.Reject("receipt", Status::Usage("write `cairn receipt refresh FILE`"));
  }
  if (words.what.empty() == words.key.empty()) {
    return verbs.Reject("receipt", Status::Usage("write SLOT, SLOT:INDEX or --of KEY"));
  }
  return verbs.Receipt(words.what, words.key, words.file, words.hash_only, trusted.value());
}

int Head(Verbs& verbs, const Words& words) {
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  return trusted.ok() ? verbs.Head(words.from, words.older, words.file, trusted.value())
                      : verbs.Reject("head", trusted.status());
}

void AddReceipt(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* receipt = AddVerb(
      app, context, "receipt",
      "Print a proof of a request, which anybody can check without the cluster", words, Receipt);
  receipt->add_option("WHAT", words->what, "SLOT, SLOT:INDEX, or `refresh` for a newer head")
      ->type_name("");
  receipt->add_option("FILE,-o,--out", words->file, "write it into this file")->type_name("FILE");
  receipt->add_option("--of", words->key, "the last write of KEY")->type_name("KEY");
  receipt->add_flag("--hash-only", words->hash_only, "leave the value out; its hash stays");
  AddNode(receipt, "--node", &words->node, "ask this node first");
  AddTrust(receipt, &words->trust);
}

void AddHead(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* head =
      AddVerb(app, context, "head", "Print a signed head of the cluster's history", words, Head);
  head->add_option("-o,--out", words->file, "write it into this file")->type_name("FILE");
  head->add_option("--at-least", words->from, "it must cover this slot")->type_name("SLOT");
  head->add_option("--since", words->older,
                   "it shows what the history was at this size, for `cairn head check`")
      ->type_name("SIZE");
  AddNode(head, "--node", &words->node, "ask this node first");
  AddTrust(head, &words->trust);
  AddKeptHeads(head, context->exit_code, context->streams);
}

void AddKey(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto form = std::make_shared<Verbs::KeyForm>(Verbs::KeyForm::kKey);
  CLI::App* key =
      AddVerb(app, context, "key", "Print the cluster key, with which proofs are checked",
              std::make_shared<Words>(),
              [form](Verbs& verbs, const Words&) { return verbs.ClusterKey(*form); });
  CLI::Option* signers = key->add_flag_callback(
      "--vkeys", [form] { *form = Verbs::KeyForm::kSigners; }, "the keys of the members");
  key->add_flag_callback(
         "--policy", [form] { *form = Verbs::KeyForm::kPolicy; },
         "a policy that makes other programs demand a majority (C2SP, tlog-policy)")
      ->excludes(signers);
  AddVerb(key, context, "recover",
          "Give proofs again after a majority of the signing keys is lost, marked as a recovery",
          std::make_shared<Words>(),
          [](Verbs& verbs, const Words&) { return verbs.RecoverKeys(); });
}

}  // namespace

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddReceipt(app, context);
  AddHead(app, context);
  AddKey(app, context);
}

}  // namespace cairn::cli
