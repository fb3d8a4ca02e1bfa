#include "api/users.h"

#include <gtest/gtest.h>

#include <random>

#include "api/user_format.h"

namespace cairn::api {
namespace {

using UserEditKind = UserEdit::Kind;

Status ChangeUsers(Users* users, const std::vector<UserEdit>& edits) {
  const Result<std::vector<UserEdit>> decoded = DecodeUserEdits(EncodeUserEdits(edits));
  return decoded.ok() ? ApplyUserEdits(decoded.value(), users).status() : decoded.status();
}

TEST(UsersTest, RandomChangesApplyWholeOrNotAtAllAndNameWhatTheyTouch) {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): a failure must repeat.
  const std::vector<std::string> names = {"a", "b", "root", "user:a", std::string(kAnyCertificate)};
  Users users;
  int applied = 0;
  for (int step = 0; step < 5000; ++step) {
    std::vector<UserEdit> edits(1 + random() % 3);
    for (UserEdit& edit : edits) {
      edit = {static_cast<UserEditKind>(1 + random() % 12), names[random() % names.size()],
              names[random() % names.size()],
              GrantOnPrefix(static_cast<Grant::Access>(1 + random() % 4), names[random() % 2])};
      edit.credentials.key[0] = random() % 4 == 0 ? 1 : 0;
    }
    const Result<std::vector<UserEdit>> decoded = DecodeUserEdits(EncodeUserEdits(edits));
    if (!decoded.ok()) {
      continue;
    }
    ASSERT_EQ(decoded.value(), edits);
    Users replayed = users;
    const Result<EditedNames> edited = ApplyUserEdits(edits, &users);
    if (edited.ok()) {
      ++applied;
      ++replayed.revision;
      const auto copy = [](const auto& touched, const auto& from, auto& to) {
        for (const std::string& name : touched) {
          to.erase(name);
          if (from.contains(name)) {
            to[name] = from.at(name);
          }
        }
      };
      copy(edited->users, users.users, replayed.users);
      copy(edited->roles, users.roles, replayed.roles);
    }
    ASSERT_TRUE(users == replayed) << step;
    ASSERT_TRUE(DecodeUsers(EncodeUsers(users)) == users) << step;
    ASSERT_EQ(EncodedSize(users), EncodeUsers(users).size());
  }
  EXPECT_GT(applied, 300);
}

TEST(UsersTest, EachLimitRefusesOneMoreAndStillAllowsRemovals) {
  Users users;
  const auto fill = [&](std::size_t count, const auto& make) {
    for (std::size_t first = 0; first < count; first += 64) {
      std::vector<UserEdit> edits;
      for (std::size_t i = first; i < first + 64; ++i) {
        edits.push_back(make(std::to_string(i)));
      }
      ASSERT_TRUE(ChangeUsers(&users, edits).ok());
    }
    EXPECT_EQ(ChangeUsers(&users, {make("more")}).code(), Code::kUsage);
  };
  fill(kMaxUsers,
       [](const std::string& name) { return UserEdit{UserEditKind::kAddRole, {}, name}; });
  users.roles["more"];
  fill(kMaxUsers, [](const std::string& name) { return UserEdit{.user = name}; });
  fill(kMaxGrants,
       [](const std::string& name) { return UserEdit{UserEditKind::kGrantRole, "0", name}; });
  fill(kMaxGrants, [](const std::string& name) {
    return UserEdit{UserEditKind::kGrant, {}, "0", {.key = name}};
  });
  Status status;
  for (int role = 1; status.ok(); ++role) {
    status = ChangeUsers(&users, {{UserEditKind::kGrant,
                                   {},
                                   std::to_string(role),
                                   GrantOnPrefix(Grant::Access::kRead, std::string(4096, 'k'))}});
  }
  EXPECT_EQ(status.code(), Code::kUsage);
  EXPECT_LE(EncodeUsers(users).size(), kMaxUsersBytes);
  EXPECT_TRUE(ChangeUsers(&users, {{UserEditKind::kRemoveUser, "0"}}).ok());
}

TEST(UsersTest, RemovingAUserRemovesItsOwnRoleAndLeavesATombstoneOnlyIfNeeded) {
  Users users;
  const std::vector<UserEdit> add = {{.user = "a"}, {UserEditKind::kAddRole, {}, "user:a"}};
  const UserEdit remove{UserEditKind::kRemoveUser, "a"};
  ASSERT_TRUE(ChangeUsers(&users, add).ok() && ChangeUsers(&users, {remove}).ok());
  EXPECT_TRUE(users.users.empty() && users.roles.empty());
  EXPECT_EQ(ChangeUsers(&users, {remove}).reason(), Reason::kNoUser);
  ASSERT_TRUE(ChangeUsers(&users, {{.user = std::string(kAnyCertificate)}, remove}).ok());
  EXPECT_TRUE(users.users.at("a").is_removed);
  EXPECT_EQ(ChangeUsers(&users, {remove}).reason(), Reason::kNoUser);
  ASSERT_TRUE(ChangeUsers(&users, add).ok());
  EXPECT_NE(users.FindUser("a"), nullptr);
}

TEST(UsersTest, AFirstLoginStoresItsTokenOnlyWhileThePasswordIsUnchanged) {
  Users users;
  Credentials imported{.password_hash = "old", .login_salt = "salt"};
  ASSERT_TRUE(ChangeUsers(&users, {{.user = "a", .credentials = imported}}).ok());
  imported.token_hash = {{1}};
  const UserEdit login{.kind = UserEditKind::kCompleteLogin, .user = "a", .credentials = imported};
  EXPECT_TRUE(ChangeUsers(&users, {login}).ok());
  ASSERT_TRUE(ChangeUsers(&users, {{.kind = UserEditKind::kSetSecret,
                                    .user = "a",
                                    .credentials = {.token_hash = {{2}}, .password_hash = "new"}}})
                  .ok());
  EXPECT_EQ(ChangeUsers(&users, {login}).code(), Code::kConditionFailed);
  EXPECT_EQ(users.FindUser("a")->credentials.token_hash, Hash{{2}});
}

}  // namespace
}  // namespace cairn::api
