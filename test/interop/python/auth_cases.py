"""Users and their passwords through aetcd, on Python's grpc.aio. Authentication is on during each case only."""

import contextlib

from aetcd import rpc
from kv_cases import expect, refusal


@contextlib.asynccontextmanager
async def users(cluster):
    """The user "py-reader" may read the keys below py/auth/. Gives a client of the user root."""
    auth = rpc.AuthStub(cluster.client.channel)
    for name in ("root", "py-reader"):
        await auth.UserAdd(rpc.AuthUserAddRequest(name=name, password="secret"))
        await auth.RoleAdd(rpc.AuthRoleAddRequest(name=name))
        await auth.UserGrantRole(rpc.AuthUserGrantRoleRequest(user=name, role=name))
    permission = rpc.Permission(permType=rpc.Permission.READ, key=b"py/auth/", range_end=b"py/auth0")
    await auth.RoleGrantPermission(rpc.AuthRoleGrantPermissionRequest(name="py-reader", perm=permission))
    await auth.AuthEnable(rpc.AuthEnableRequest())
    root = await cluster.log_in("root", "secret")
    try:
        yield root
    finally:
        await rpc.AuthStub(root.channel).AuthDisable(rpc.AuthDisableRequest(), metadata=root.metadata)
        await root.close()
        for name in ("root", "py-reader"):
            await auth.UserDelete(rpc.AuthUserDeleteRequest(name=name))
            await auth.RoleDelete(rpc.AuthRoleDeleteRequest(role=name))


async def expect_refusal(call, text):
    error = await refusal(call)
    assert f"etcdserver: {text}" in str(error), f"got {error!r}, want {text!r}"


async def case_a_user_reads_what_it_may_and_writes_nothing(cluster):
    async with users(cluster) as root:
        await root.put(b"py/auth/a", b"1")
        reader = await cluster.log_in("py-reader", "secret")
        expect((await reader.get(b"py/auth/a")).value, b"1")
        await expect_refusal(reader.get(b"py/other"), "permission denied")
        await expect_refusal(reader.put(b"py/auth/a", b"2"), "permission denied")
        await reader.close()


async def case_a_wrong_password_is_refused(cluster):
    async with users(cluster):
        text = "authentication failed, invalid user ID or password"
        await expect_refusal(cluster.log_in("py-reader", "wrong"), text)
