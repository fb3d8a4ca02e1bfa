#include "cli/locks/elect.h"

#include <unistd.h>

#include <ostream>

#include "cli/locks/end_signal.h"
#include "client/recipes/place.h"
#include "text/json.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

/// `value`: nothing if nobody holds the office.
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
  client::Place place(election.name, election.value, &lease, client);
  bool ended = false;
  const auto goes_on = [&ended] { return !(ended = ended || TakeEnd() != 0); };
  const Result<bool> elected = place.Enter(goes_on);
  Status status = elected.status();
  if (elected.ok() && elected.value()) {
    Say(streams, json, election.value, place.revision());
    while (status.ok() && goes_on()) {
      ::usleep(client::KeptLease::kKeepEvery);
      status = lease.Keep() ? Status::Ok() : Status::Unavailable("the office is lost");
    }
  }
  lease.End();
  return status.ok() ? Written(streams, Code::kOk) : Refuse(streams, json, "elect", status);
}

int RunObserver(const std::string& name, client::Client* client, const Streams& streams,
                bool json) {
  const std::string prefix = name + "/";
  std::optional<Revision> last;
  while (streams.out->good()) {
    // Whatever changes after this moment ends the wait below.
    const client::OperationResult now = client->ReadRevision(prefix);
    const Result<std::optional<api::Entry>> first =
        now.ok() ? client::FirstIn(name, client) : Status(now.code, now.message);
    if (first.status().code() == Code::kUnavailable) {
      continue;
    }
    if (!first.ok()) {
      return Refuse(streams, json, "elect", first.status());
    }
    const std::optional<api::Entry>& holder = first.value();
    const Revision revision = holder ? holder->created : 0;
    if (last != revision) {
      last = revision;
      Say(streams, json, holder ? std::optional(holder->value) : std::nullopt, revision);
    }
    api::RangeCall next{.from = prefix,
                        .to = api::EndOfPrefix(prefix),
                        .keys_only = true,
                        .revision = now.revision};
    (void)client->NextChanges(&next);
  }
  return Written(streams, Code::kOther);
}

}  // namespace cairn::cli
