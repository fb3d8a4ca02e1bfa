#include "api/json/members_json.h"

#include <string>

#include "base/text/text.h"

namespace cairn::json {

text::Json MemberAddressJson(const MemberAddress& address) {
  const auto port = [](std::uint16_t number) {
    return number == 0 ? text::Json(nullptr) : text::Json(number);
  };
  text::Json json;
  json["host"] = address.host.empty() ? text::Json(nullptr) : text::Json(address.host);
  json["client_port"] = port(address.client_port);
  json["peer_port"] = port(address.peer_port);
  json["http_port"] = port(address.http_port);
  json["etcd_port"] = port(address.etcd_port);
  json["key"] = address.key == LinkKey{}
                    ? text::Json(nullptr)
                    : text::Json(text::Base64(std::string(address.key.begin(), address.key.end())));
  return json;
}

text::Json MemberJson(const Member& member) {
  text::Json json;
  json["id"] = member.id;
  json["name"] = member.name();
  json["role"] = std::string(MemberRoleName(member.role));
  json["admitted"] = member.added_slot;
  json["incarnation"] = member.incarnation == 0 ? text::Json(nullptr)
                                                : text::Json(text::ClientText(member.incarnation));
  json.update(MemberAddressJson(member.address));
  return json;
}

}  // namespace cairn::json
