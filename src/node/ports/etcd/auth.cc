#include "node/ports/etcd/auth.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/ops/write.h"
#include "api/user_format.h"
#include "base/keys/login_token.h"
#include "base/password/password.h"
#include "core/chain/sha256.h"

namespace cairn::ports::etcd {
namespace {

using UserEditKind = api::UserEdit::Kind;
using PermissionType = etcdserverpb::Permission;

/// Bounds the logins, and separately the admins' new passwords, that wait for the hashing thread.
constexpr std::size_t kMaxWaitingHashes = 64;

RpcStatus AuthToRpcStatus(const Status& status) {
  const auto precondition = std::bind_front(EtcdError, GrpcCode::kFailedPrecondition);
  switch (status.reason()) {
    case Reason::kNoUser:
      return precondition("user name not found");
    case Reason::kNoRole:
      return precondition("role name not found");
    case Reason::kUserExists:
      return precondition("user name already exists");
    case Reason::kRoleExists:
      return precondition("role name already exists");
    case Reason::kRoleNotGranted:
      return precondition("role is not granted to the user");
    case Reason::kNoGrant:
      return precondition("permission is not granted to the role");
    case Reason::kInvalidUserChange:
      return EtcdError(GrpcCode::kInvalidArgument, "invalid auth management");
    default:
      return status.code() == Code::kConditionFailed || status.code() == Code::kNotFound
                 ? precondition(status.message())
                 : ToRpcStatus(status);
  }
}

RpcStatus LoginFailedError() {
  return EtcdError(GrpcCode::kInvalidArgument,
                   "authentication failed, invalid user ID or password");
}

/// The node checks this too. But only an admin's request may be validated or hashed.
RpcStatus CheckMayChangeUsers(const Job& job) {
  const api::Write change{{.op = Op::kAuth}};
  return job.caller() == nullptr
             ? EtcdError(GrpcCode::kFailedPrecondition, api::UsersNeedKeysError().message())
         : job.port().bridge().IsAllowed(job.caller(), change) ? RpcStatus()
                                                               : ToRpcStatus(Status::Denied({}));
}

RpcStatus ChangeUsers(Job* job, const api::UserEdit& edit, etcdserverpb::ResponseHeader* header) {
  if (RpcStatus denied = CheckMayChangeUsers(*job); !denied.ok()) {
    return denied;
  }
  if (edit.kind == UserEditKind::kAddUser
          ? edit.user.empty()
          : edit.kind == UserEditKind::kAddRole && edit.role.empty()) {
    return EtcdError(GrpcCode::kInvalidArgument,
                     edit.has_user() ? "user name is empty" : "role name is empty");
  }
  const Status valid = api::CheckUserEdit(edit);
  return valid.ok()
             ? job->Write(Op::kAuth, {}, api::EncodeUserEdits({edit}), header, AuthToRpcStatus)
             : AuthToRpcStatus(valid);
}

/// Returns a permit that counts in `*waiting` while it exists, or null if there are too many.
std::shared_ptr<void> AcquireHashPermit(PortState* port, std::atomic<std::size_t>* waiting) {
  if (*waiting >= kMaxWaitingHashes || !port->password_worker.Start()) {
    return nullptr;
  }
  ++*waiting;
  return {waiting, [](std::atomic<std::size_t>* count) { --*count; }};
}

/// Runs `hash` on the hashing thread, and passes its result to `next`, unless the call has ended.
template <typename Hasher, typename Next>
RpcStatus AfterHashing(Job* job, std::shared_ptr<void> permit, Hasher hash, Next next) {
  const auto handle = std::make_shared<Next>(std::move(next));
  job->port().password_worker.Post([job, hash = std::move(hash), permit = std::move(permit),
                                    weak = std::weak_ptr(handle),
                                    loop = &job->port().bridge().loop()] {
    if (!weak.expired()) {
      loop->Post([job, weak, result = hash()] {
        if (const auto resume = weak.lock()) {
          job->Continue([&] { return (*resume)(result); });
        }
      });
    }
  });
  return job->Await(handle);
}

RpcStatus ChangeWithPassword(Job* job, api::UserEdit edit, const std::string& password,
                             etcdserverpb::ResponseHeader* header) {
  if (RpcStatus denied = CheckMayChangeUsers(*job); !denied.ok()) {
    return denied;
  }
  if (edit.user.empty() || edit.user == api::kAnyCertificate) {
    edit.credentials.password_hash = "*";
    return ChangeUsers(job, edit, header);  // Fails, and says why.
  }
  if (const Status valid = password::CheckPassword(password); !valid.ok()) {
    return ToRpcStatus(valid);
  }
  std::shared_ptr<void> permit = AcquireHashPermit(&job->port(), &job->port().waiting_passwords);
  const auto change = [=](const password::PasswordHashes& hashes) mutable {
    edit.credentials.password_hash = hashes.hash;
    edit.credentials.login_salt = hashes.login_salt;
    edit.credentials.token_hash = hashes.token_hash;
    return ChangeUsers(job, edit, header);
  };
  return permit == nullptr ? TooBusyError()
                           : AfterHashing(
                                 job, std::move(permit),
                                 [password] { return password::HashPassword(password); }, change);
}

template <typename Callback>
RpcStatus ReadUsers(Job* job, const api::UsersCall& call, etcdserverpb::ResponseHeader* header,
                    Callback on_users) {
  auto* const read = job->MakeOp<ops::Call>(call);
  return job->RunOp(nullptr, [=] {
    if (read->status().ok()) {
      const api::Answer& answer = std::get<api::Answer>(read->reply());
      job->FillHeader(answer.revision, header);
      on_users(api::DecodeUsers(answer.value).value());
    }
    return AuthToRpcStatus(read->status());
  });
}

/// The author of the one write that a node makes for an anonymous client.
const api::CallerPtr& LoginCaller() {
  static const api::CallerPtr caller = api::MakeCaller(
      {.name = "login", .role = api::Role::kAdmin, .author = access::AuthorOf("\nlogin", {})});
  return caller;
}

/// Stores the hash of an imported user's token, so that all nodes accept the token.
RpcStatus CompleteFirstLogin(Job* job, const api::UserEdit& edit,
                             etcdserverpb::ResponseHeader* header) {
  return job->Write(Op::kAuth, {}, api::EncodeUserEdits({edit}), header, [](const Status& status) {
    return status.code() == Code::kConditionFailed || status.code() == Code::kNotFound
               ? LoginFailedError()
               : ToRpcStatus(status);
  });
}

RpcStatus LogInWithPassword(Job* job, const std::string& name, const std::string& password,
                            etcdserverpb::AuthenticateResponse* response) {
  const std::shared_ptr<void> permit = AcquireHashPermit(&job->port(), &job->port().waiting_logins);
  if (permit == nullptr) {
    return TooBusyError();
  }
  job->ActAs(LoginCaller());
  auto* const read = job->MakeOp<ops::Call>(api::UsersCall{.user = name, .with_secrets = true});
  return job->RunOp(nullptr, [=] {
    if (!read->status().ok() && read->status().reason() != Reason::kNoUser) {
      return ToRpcStatus(read->status());
    }
    const api::Answer& answer = std::get<api::Answer>(read->reply());
    job->FillHeader(answer.revision, response->mutable_header());
    const api::Credentials stored =
        api::DecodeUsers(answer.value).value_or(api::Users{}).users[name].credentials;
    if (stored.password_hash.empty() && stored.token_hash == chain::Sha256(password)) {
      response->set_token(keys::MakeLoginToken(name, password, stored.token_hash));
      return RpcStatus();
    }
    const auto hash = [=] {
      return password::LogIn(password,
                             {stored.password_hash, stored.login_salt, stored.token_hash});
    };
    return AfterHashing(job, permit, hash, [=](const std::optional<password::Login>& login) {
      if (!login) {
        return LoginFailedError();
      }
      response->set_token(login->token);
      api::UserEdit edit{.kind = UserEditKind::kCompleteLogin, .user = name, .credentials = stored};
      edit.credentials.token_hash = login->token_hash;
      return stored.token_hash.IsZero() ? CompleteFirstLogin(job, edit, response->mutable_header())
                                        : RpcStatus();
    });
  });
}

}  // namespace

RpcStatus Serve(Job* job, const etcdserverpb::AuthenticateRequest& request,
                etcdserverpb::AuthenticateResponse* response) {
  const access::CallerTablePtr callers = job->port().bridge().callers();
  if (!job->port().bridge().has_keys()) {
    return EtcdError(GrpcCode::kFailedPrecondition, "authentication is not enabled");
  }
  if (const Status status = CheckHasCertificate(*callers, job->context().has_certificate);
      !status.ok()) {
    return EtcdError(GrpcCode::kPermissionDenied, "permission denied: " + status.message());
  }
  const Hash token_hash = chain::Sha256(request.password());
  const api::CallerPtr caller = callers->ForTokenHash(token_hash);
  if (caller != nullptr && caller->name == request.name() && caller->users_revision == 0) {
    response->set_token(keys::MakeLoginToken(caller->name, request.password(), token_hash));
    return job->FillCurrentHeader(response->mutable_header());
  }
  // A cluster without users needs no majority to refuse a login.
  const bool may_have_users =
      callers->users().revision != 0 || callers->startup() == access::Startup::kWithUsers;
  constexpr std::size_t kMaxSecretBytes = 1024;
  return may_have_users && request.name().size() <= api::kMaxClientNameBytes
             ? LogInWithPassword(job, request.name(), request.password().substr(0, kMaxSecretBytes),
                                 response)
             : LoginFailedError();
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthStatusRequest& /*request*/,
                etcdserverpb::AuthStatusResponse* response) {
  if (const Bridge& bridge = job->port().bridge(); bridge.has_keys()) {
    response->set_enabled(true);
    response->set_authrevision(bridge.callers()->users().revision + 1);
  }
  return job->FillCurrentHeader(response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthEnableRequest& /*request*/,
                etcdserverpb::AuthChangeResponse* response) {
  const RpcStatus status = CheckMayChangeUsers(*job);
  return status.ok() ? job->FillCurrentHeader(response->mutable_header()) : status;
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthDisableRequest& /*request*/,
                etcdserverpb::AuthChangeResponse* response) {
  if (!job->port().bridge().has_keys()) {
    return job->FillCurrentHeader(response->mutable_header());
  }
  const RpcStatus status = CheckMayChangeUsers(*job);
  return status.ok() ? EtcdError(GrpcCode::kFailedPrecondition,
                                 "authentication stays enabled while the cluster file has keys")
                     : status;
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserGetRequest& request,
                etcdserverpb::AuthRoleListResponse* response) {
  return ReadUsers(job, {.user = request.name()}, response->mutable_header(),
                   [response](const api::Users& list) {
                     for (const std::string& role : list.users.begin()->second.roles) {
                       response->add_roles(role);
                     }
                   });
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserListRequest& /*request*/,
                etcdserverpb::AuthUserListResponse* response) {
  return ReadUsers(job, {}, response->mutable_header(), [response](const api::Users& list) {
    for (const auto& [name, user] : list.users) {
      if (!user.is_removed) {
        response->add_users(name);
      }
    }
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleGetRequest& request,
                etcdserverpb::AuthRoleGetResponse* response) {
  return ReadUsers(
      job, {.role = request.role()}, response->mutable_header(),
      [response](const api::Users& list) {
        const auto& [name, role] = *list.roles.begin();
        const api::Grant all{api::Grant::Access::kReadWrite, {}, std::string(1, '\0')};
        for (const api::Grant& grant : name == api::kRoot ? std::vector{all} : role.grants) {
          etcdserverpb::Permission* const permission = response->add_perm();
          permission->set_permtype(!grant.writes() ? PermissionType::READ
                                   : grant.reads() ? PermissionType::READWRITE
                                                   : PermissionType::WRITE);
          permission->set_key(grant.key);
          permission->set_range_end(grant.range_end);
        }
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleListRequest& /*request*/,
                etcdserverpb::AuthRoleListResponse* response) {
  return ReadUsers(job, {}, response->mutable_header(), [response](const api::Users& list) {
    for (const auto& [name, role] : list.roles) {
      response->add_roles(name);
    }
  });
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserAddRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  const api::UserEdit edit{.kind = UserEditKind::kAddUser,
                           .user = request.name(),
                           .credentials = {.accepts_any_certificate = true}};
  return request.options().no_password()
             ? ChangeUsers(job, edit, response->mutable_header())
             : ChangeWithPassword(job, edit, request.password(), response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserDeleteRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeUsers(job, {UserEditKind::kRemoveUser, request.name()}, response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserChangePasswordRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeWithPassword(job, {UserEditKind::kSetSecret, request.name()}, request.password(),
                            response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserGrantRoleRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeUsers(job, {UserEditKind::kGrantRole, request.user(), request.role()},
                     response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserRevokeRoleRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeUsers(job, {UserEditKind::kRevokeRole, request.name(), request.role()},
                     response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleAddRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeUsers(job, {UserEditKind::kAddRole, {}, request.name()}, response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleDeleteRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  return ChangeUsers(job, {UserEditKind::kRemoveRole, {}, request.role()},
                     response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleGrantPermissionRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  using enum api::Grant::Access;
  const etcdserverpb::Permission& permission = request.perm();
  if (!request.has_perm() || !PermissionType::Type_IsValid(permission.permtype())) {
    return EtcdError(GrpcCode::kInvalidArgument, "permission not given");
  }
  const api::Grant grant{permission.permtype() == PermissionType::READ    ? kRead
                         : permission.permtype() == PermissionType::WRITE ? kWrite
                                                                          : kReadWrite,
                         permission.key(), permission.range_end()};
  return ChangeUsers(job, {UserEditKind::kGrant, {}, request.name(), grant},
                     response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleRevokePermissionRequest& request,
                etcdserverpb::AuthChangeResponse* response) {
  const api::Grant range{.key = request.key(), .range_end = request.range_end()};
  return ChangeUsers(job, {UserEditKind::kRevoke, {}, request.role(), range},
                     response->mutable_header());
}

}  // namespace cairn::ports::etcd
