#pragma once
// The paths that a node serves over HTTP (README.md has the list): each is translated into calls
// (api/call.h), and their replies into JSON.

#include <functional>
#include <string>
#include <vector>

#include "door/http/http_message.h"
#include "door/http/node_facts.h"
#include "door/http/writes.h"

namespace cairn::door {

class Routes {
 public:
  /// `since_last_turn`: how long ago the node's loop has last come by. `events` receives the viewers of
  /// /events.
  Routes(HttpFacts facts, Ask ask, std::function<Micros()> since_last_turn, HttpStream events);

  /// Any thread may call it.
  [[nodiscard]] HttpReply Serve(const HttpRequest& request);

 private:
  struct Route {
    const char* method;
    const char* path;
    HttpReply (Routes::*serve)(const HttpRequest& request);
    std::vector<std::string> parameters = {};  ///< None: the path does not look at its query.
  };
  static const std::vector<Route>& All();
  static cairn::Status MaySeeAll();

  HttpReply Alive(const HttpRequest& request);
  HttpReply Ready(const HttpRequest& request);
  HttpReply Metrics(const HttpRequest& request);
  HttpReply Status(const HttpRequest& request);
  HttpReply Cluster(const HttpRequest& request);
  HttpReply Log(const HttpRequest& request);
  HttpReply Events(const HttpRequest& request);
  HttpReply Chain(const HttpRequest& request);
  HttpReply Block(const HttpRequest& request);
  HttpReply Keys(const HttpRequest& request);
  HttpReply History(const HttpRequest& request);
  HttpReply Put(const HttpRequest& request);
  HttpReply Del(const HttpRequest& request);
  HttpReply Fault(const HttpRequest& request);
  HttpReply Write(const HttpRequest& request, Op op);
  HttpReply Range(api::RangeCall call);

  HttpFacts facts_;
  Ask ask_;
  std::function<Micros()> since_last_turn_;
  HttpStream events_;
  Writes writes_;
};

}  // namespace cairn::door
