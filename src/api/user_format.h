#pragma once
// The encodings of users, roles and their edits (users.h), in the notation of base/common/coding.h.
//
//   grant        u8 access | string key | string range end
//   credentials  32 key | 32 token hash | string password hash | string login salt |
//                u8 accepts any certificate | u8 count | 32 bytes for each certificate
//   kAuth value  u8 1 | u16 count | for each edit: u8 kind | string user | string role | grant |
//                credentials
//   user         u64 revision | u8 1 if removed, 2 if in the file | credentials | u8 count |
//                a string for each role
//   role         u64 revision | u16 count | grants
//   all          u64 revision | u32 count | string name and string user for each user |
//                the same for the roles

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/users.h"
#include "base/common/status.h"

namespace cairn::api {

[[nodiscard]] std::string EncodeUserEdits(const std::vector<UserEdit>& edits);
/// Returns kUsage if the bytes are malformed, and the errors of CheckUserEdit.
[[nodiscard]] Result<std::vector<UserEdit>> DecodeUserEdits(std::string_view bytes);
/// Describes the value of a kAuth request for people, without its secrets.
[[nodiscard]] std::string DescribeUserEdits(std::string_view bytes);

[[nodiscard]] std::string EncodeUser(const User& user);
[[nodiscard]] std::optional<User> DecodeUser(std::string_view bytes);
[[nodiscard]] std::string EncodeRole(const UserRole& role);
[[nodiscard]] std::optional<UserRole> DecodeRole(std::string_view bytes);

[[nodiscard]] std::string EncodeUsers(const Users& users);
[[nodiscard]] std::optional<Users> DecodeUsers(std::string_view bytes);
/// Returns the size of EncodeUsers' result.
[[nodiscard]] std::size_t EncodedSize(const Users& users);

}  // namespace cairn::api
