#include "config/listen.h"

#include "base/text/text.h"
#include "config/host.h"
#include "config/http_settings.h"

namespace cairn::config {

bool IsUnprotected(const NodeAddress& node, const std::string& host) {
  return !IsLoopback(host) && !(node.key && node.tls.enabled());
}

bool AcceptsPlainLinks(const Cluster& cluster) {
  return !cluster.has_keys() || cluster.plain_links;
}

bool HttpChecksUsers(const Cluster& cluster, const std::string& listen) {
  return !cluster.has_keys() && !cluster.insecure && (listen.empty() || IsLoopback(listen));
}

Status CheckListen(const Cluster& cluster, NodeId self, const std::string& listen) {
  if (listen.empty() || IsLoopback(listen)) {
    return Status::Ok();
  }
  const std::string flag = "--listen " + text::Quote(listen);
  if (listen != "0.0.0.0" && listen != "::" &&
      (!IsValidHost(listen) || !SuggestBareHost(listen).empty())) {
    return Status::Usage(
        flag +
        " is not an address; write an address of this machine, without brackets and port, or "
        "0.0.0.0 or :: for all of them");
  }
  if (AcceptsPlainLinks(cluster) && !cluster.insecure) {
    return Status::Usage(flag +
                         " is not a loopback address, and links without keys are accepted; run "
                         "`cairn keys init --config " +
                         cluster.path +
                         "`, or write insecure = true in [cluster] if the network is trusted");
  }
  const NodeAddress& node = *cluster.Find(self);
  if ((node.http_port != 0 || (node.etcd_port != 0 && !cluster.insecure)) &&
      IsUnprotected(node, listen)) {
    return Status::Usage(flag + " is not a loopback address, and " +
                         DescribeUnprotectedPort(self, node.http_port != 0));
  }
  return Status::Ok();
}

std::string ListenHost(const Cluster& cluster, NodeId self) {
  return cluster.listen.empty() ? cluster.Find(self)->host : cluster.listen;
}

}  // namespace cairn::config
