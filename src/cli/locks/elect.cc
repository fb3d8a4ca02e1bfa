#include "cli/locks/elect.h"

#include <unistd.h>

#include <ostream>

#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/locks/end_signal.h"
#include "client/recipes/place.h"

namespace cairn::cli {
namespace {

/// `value`: nothing if nobody leads.
void Say(const Streams& streams, bool json, const std::optional<std::string>& value,
         Revision revision) {
  if (json) {
    *streams.out << text::Dump({{"leader", value ? text::BytesJson(*value) : text::Json(nullptr)},
                                {"revision", revision}});
  } else {
    *streams.out << (value
                         ? text::Quote(*value) + " leads since revision " + std::to_string(revision)
                         : "nobody leads");
  }
  *streams.out << "\n" << std::flush;
}

}  // namespace

int RunCandidate(const Election& election, client::Client* client, const Streams& streams,
                 bool json) {
  CatchEnd();
  client::KeptLease lease(election.seconds, client);
  bool ended = false;
  const auto goes_on = [&ended] { return !(ended = ended || TakeEnd() != 0); };
  const Result<Revision> token =
      client::AwaitTurn(election.name, election.value, &lease, client, goes_on);
  Status status = token.status();
  if (token.ok() && token.value() != 0) {
    Say(streams, json, election.value, token.value());
    while (status.ok() && goes_on()) {
      ::usleep(client::KeptLease::kKeepEvery);
      status = lease.Keep() ? Status::Ok() : Status::Unavailable("the leadership was lost");
    }
  }
  lease.End();
  return status.ok() ? Written(streams, Code::kOk) : Refuse(streams, json, "elect", status);
}

int RunObserver(const std::string& name, client::Client* client, const Streams& streams,
                bool json) {
  const Status status = client::Observe(
      name, client, [&streams] { return streams.out->good(); },
      [&](const api::Entry* first) {
        Say(streams, json, first != nullptr ? std::optional(first->value) : std::nullopt,
            first != nullptr ? first->created : 0);
      });
  return status.ok() ? Written(streams, Code::kOther) : Refuse(streams, json, "elect", status);
}

}  // namespace cairn::cli
