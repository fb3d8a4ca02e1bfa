#pragma once
// The handlers of etcd's Auth service. They translate each change into a kAuth request, and each
// get or list into a UsersCall. job.h states the contract of Serve.

#include "node/ports/etcd/job.h"
#include "proto/etcd/auth.pb.h"

namespace cairn::ports::etcd {

/// A file client, or a user with a token, logs in with that token as its password.
RpcStatus Serve(Job* job, const etcdserverpb::AuthenticateRequest& request,
                etcdserverpb::AuthenticateResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthStatusRequest& request,
                etcdserverpb::AuthStatusResponse* response);
/// Only the cluster file decides whether clients need credentials, so these two change nothing.
RpcStatus Serve(Job* job, const etcdserverpb::AuthEnableRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthDisableRequest& request,
                etcdserverpb::AuthChangeResponse* response);

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserGetRequest& request,
                etcdserverpb::AuthRoleListResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthUserListRequest& request,
                etcdserverpb::AuthUserListResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleGetRequest& request,
                etcdserverpb::AuthRoleGetResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleListRequest& request,
                etcdserverpb::AuthRoleListResponse* response);

RpcStatus Serve(Job* job, const etcdserverpb::AuthUserAddRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthUserDeleteRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthUserChangePasswordRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthUserGrantRoleRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthUserRevokeRoleRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleAddRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleDeleteRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleGrantPermissionRequest& request,
                etcdserverpb::AuthChangeResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::AuthRoleRevokePermissionRequest& request,
                etcdserverpb::AuthChangeResponse* response);

}  // namespace cairn::ports::etcd
