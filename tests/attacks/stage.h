#pragma once
// A cluster whose links have keys, and clients of every kind. The nodes are real ones, with real
// sockets, in the test's own thread.

#include <fstream>
#include <map>
#include <string>

#include "base/keys/key_file.h"
#include "config/members_file.h"
#include "tests/unit/node/fixture.h"

namespace cairn::attacks {

class Stage {
 public:
  explicit Stage(NodeId count = 1) : nodes_(count, true, node::testing::Keys::kAll) {
    nodes_.Start();
    EXPECT_NE(nodes_.AwaitLeader(), 0U);
  }

  [[nodiscard]] node::testing::Nodes& nodes() { return nodes_; }
  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return std::filesystem::path(nodes_.cluster().path).parent_path() / "keys" / (name + ".key");
  }
  /// The keys of a link from this identity to the node.
  [[nodiscard]] net::DialKeys KeysOf(const std::string& name, NodeId node = 1) const {
    return {keys::LoadKeyFile(PathOf(name)).value().link, *nodes_.cluster().Find(node)->key};
  }
  /// Makes a client, and puts it into the file of the running nodes. `rest`: further lines.
  void AddClient(const std::string& name, const std::string& role, const std::string& rest = "") {
    const keys::KeyFile keys = keys::NewKeyFile(name);
    EXPECT_TRUE(keys::SaveKeyFile(PathOf(name), keys).ok());
    std::ofstream(nodes_.cluster().path, std::ios::app)
        << "\n"
        << config::FormatNewClient(name, role,
                                   config::TomlLine("key", keys.link.public_key.ToBase64()))
        << rest << "\n";
    Reload();
  }
  void Reload() {
    for (const config::NodeAddress& node : nodes_.cluster().nodes) {
      const auto done = nodes_[node.id].Reload();
      EXPECT_TRUE(done.ok()) << done.status().message();
    }
  }
  api::ReplyBody CallAs(const std::string& name, api::CallBody body, NodeId node = 1) {
    return nodes_.Call(node, std::move(body), KeysOf(name, node));
  }
  /// The code of the answer; kOk for a reply that is no Answer.
  Code CodeFor(const std::string& name, api::CallBody body, NodeId node = 1) {
    const api::ReplyBody reply = CallAs(name, std::move(body), node);
    const auto* answer = std::get_if<api::Answer>(&reply);
    return answer == nullptr ? Code::kOk : answer->code;
  }

 private:
  node::testing::Nodes nodes_;
};

inline api::Write Put(ClientId client, Sequence sequence, const std::string& key,
                      const std::string& value) {
  Request request = node::testing::PutRequest(sequence, key, value);
  request.client = client;
  return {request};
}

}  // namespace cairn::attacks
