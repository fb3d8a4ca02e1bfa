#include "config/listen.h"

#include "config/host.h"
#include "text/text.h"

namespace cairn::config {

bool IsUnprotected(const NodeAddress& node, const std::string& host) {
  return !IsLoopback(host) && !(node.key && node.tls.any());
}

Status CheckHttpPorts(const Cluster& cluster, const NodeAddress& node, const std::string& host) {
  const bool has_http = node.http_port != 0;
  if (!IsUnprotected(node, host) || (!has_http && (node.etcd_port == 0 || cluster.insecure))) {
    return Status::Ok();
  }
  return Status::Usage(
      "HTTP is served beyond loopback addresses only with keys and a certificate; run `cairn keys "
      "init` and write http_cert and http_key (`cairn keys certs` does that), or take " +
      std::string(has_http ? "http_port" : "etcd_port") + " out of node " +
      std::to_string(node.id) +
      (has_http ? "" : ", or write insecure = true in [cluster] if the network is trusted"));
}

Status CheckListen(const Cluster& cluster, NodeId self, const std::string& listen) {
  if (listen.empty() || IsLoopback(listen)) {
    return Status::Ok();
  }
  const std::string flag = "--listen " + text::Quote(listen);
  if (listen != "0.0.0.0" && listen != "::" &&
      (!IsHostName(listen) || !PlainHost(listen).empty())) {
    return Status::Usage(
        flag +
        " is not an address; write an address of this machine, without brackets and port, or "
        "0.0.0.0 or :: for all of them");
  }
  if ((!cluster.has_keys() || cluster.plain_links) && !cluster.insecure) {
    return Status::Usage(flag +
                         " is not a loopback address, and links without keys are accepted; run "
                         "`cairn keys init --config " +
                         cluster.path +
                         "`, or write insecure = true in [cluster] if the network is trusted");
  }
  const Status http = CheckHttpPorts(cluster, *cluster.Find(self), listen);
  return http.ok() ? http
                   : Status::Usage(flag + " is not a loopback address, and " + http.message());
}

std::string ListenHost(const Cluster& cluster, NodeId self) {
  return cluster.listen.empty() ? cluster.Find(self)->host : cluster.listen;
}

}  // namespace cairn::config
