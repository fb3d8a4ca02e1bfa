// The ranges and watches of the library.

#include <algorithm>
#include <iterator>
#include <utility>

#include "api/range.h"
#include "client/library.h"
#include "client/library_types.h"

namespace cairn {
namespace {

api::RangeCall RangeOf(const Client::Keys& keys) {
  return {.from = keys.key, .to = keys.end.value_or(api::KeyAfter(keys.key))};
}

Client::Reply RangeReply(const cairn::Status& status, const client::RangeRead& read) {
  Client::Reply reply = ReplyOf(status);
  reply.slot = read.slot;
  reply.revision = read.revision;
  return reply;
}

}  // namespace

Client::Reply Client::Range(const std::string& first, const std::string& end,
                            const std::function<void(const Entry&)>& visit) {
  return Range(Keys{first, end}, {}, visit);
}

Client::Reply Client::Range(const Keys& keys, const RangeOptions& options,
                            const std::function<void(const Entry&)>& visit) {
  api::RangeCall range = RangeOf(keys);
  range.limit = options.limit;
  range.keys_only = options.keys_only;
  if (options.revision != 0) {
    range.view = api::View::kAt;
    range.revision = options.revision;
  }
  const auto show = [&visit](const api::Entry& entry) { visit(EntryOf(entry)); };
  Reply reply = Closed();
  impl_->Read([&](client::Client& client) {
    client::RangeRead read;
    const cairn::Status status = options.descending ? client.RangeDescending(range, 0, show, &read)
                                                    : client.Range(range, 0, show, &read);
    reply = RangeReply(status, read);
  });
  return reply;
}

Client::Reply Client::Count(const Keys& keys, std::uint64_t* count) {
  api::RangeCall range = RangeOf(keys);
  range.count_only = true;
  Reply reply = Closed();
  impl_->Read([&](client::Client& client) {
    client::RangeRead read;
    const cairn::Status status = client.Range(range, 0, [](const api::Entry&) {}, &read);
    *count = read.count;
    reply = RangeReply(status, read);
  });
  return reply;
}

Client::Reply Client::History(const std::string& key, std::uint64_t limit,
                              const std::function<void(const Entry&)>& visit) {
  Reply reply = Closed();
  impl_->Read([&](client::Client& client) {
    reply = ReplyOf(client.History(
        key, limit, [&visit](const api::Entry& version) { visit(EntryOf(version)); }));
  });
  return reply;
}

Client::Reply Client::Next(Watch* watch, std::vector<Entry>* changes,
                           std::vector<std::optional<Entry>>* previous) {
  changes->clear();
  std::vector<std::optional<Entry>> replaced;
  Reply reply = Closed();
  impl_->Do([&](client::Client& client) {
    api::RangeCall range = RangeOf(watch->keys);
    range.revision = watch->revision;
    range.place = watch->skip;
    range.goes_on = watch->begun;
    range.reads_previous = previous != nullptr;
    const client::OperationResult result = client.NextChanges(&range);
    const std::vector<api::Entry>& found = result.range.entries;
    for (std::size_t i = 0; previous != nullptr && i < found.size(); ++i) {
      const client::OperationResult before = client.ReadBefore(found[i]);
      if (!before.ok()) {
        replaced.clear();
        reply = ReplyOf(before);
        return;  // The watch stays where it was.
      }
      const std::vector<api::Entry>& entries = before.range.entries;
      replaced.push_back(entries.empty() ? std::nullopt : std::optional(EntryOf(entries.front())));
    }
    watch->revision = range.revision;
    watch->skip = range.place;
    watch->begun = range.goes_on;
    std::ranges::transform(found, std::back_inserter(*changes), EntryOf);
    reply = ReplyOf(result);
  });
  if (previous != nullptr) {
    *previous = std::move(replaced);
  }
  return reply;
}

}  // namespace cairn
