#include "door/http/http_door.h"

#include <utility>

#include "door/asker.h"
#include "door/http/page.h"

namespace cairn::door {
namespace {

/// What machines need that watch, and the files of the page: nothing in them is secret.
bool IsOpen(const HttpRequest& request) {
  return IsForMachines(request) || FindPageFile(request.path) != nullptr;
}

}  // namespace

HttpDoor::HttpDoor(const HttpFacts& facts, const std::function<void(const std::string&)>& warn)
    : ThreadDoor(facts.has_keys),
      routes_(
          facts, [this](api::CallBody call, Micros within) { return Ask(std::move(call), within); },
          [this] { return SinceLastTurn(); }, [this](const auto& viewer) { feed_.Add(viewer); }),
      feed_(
          facts,
          [this](api::CallBody call, Micros within) {
            const Asker asker(ThisProgram());  // only who may read everything may view (routes.cc)
            return Ask(std::move(call), within);
          }),
      server_({.host = facts.listen.empty() ? facts.sites.at(facts.self).host : facts.listen,
               .port = facts.sites.at(facts.self).port,
               .serve = GuardHttp({facts.sites, facts.sites.at(facts.self).port}, Served(facts)),
               .warn = warn,
               .tls = facts.tls,
               .waits_for_start = facts.has_keys}) {}

HttpDoor::~HttpDoor() { Close(); }

std::function<HttpReply(const HttpRequest&)> HttpDoor::Served(const HttpFacts& facts) {
  const auto serve = [this](const HttpRequest& request) { return Serve(request); };
  if (!facts.has_keys) {
    return serve;
  }
  return AskForToken(
      {.who_has = [this](const std::string& token) { return WhoHas(token); },
       .is_open = IsOpen,
       .refuse = [](const std::string& why) { return ErrorReply(401, "denied", why); }},
      serve);
}

void HttpDoor::SetCallers(Callers callers, bool plain_links) {
  ThreadDoor::SetCallers(std::move(callers), plain_links);
  feed_.SendAway();  // who may still view comes again
  server_.Start();
}

HttpReply HttpDoor::Serve(const HttpRequest& request) {
  HttpReply reply = routes_.Serve(request);
  return reply.stream && feed_.full()
             ? ErrorReply(503, "unavailable", "too many viewers: ask for /status instead")
             : reply;
}

}  // namespace cairn::door
