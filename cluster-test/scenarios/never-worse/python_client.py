"""Python's aetcd, on grpcio, behind the protocol of test/interop/go/kv (../../clients/client-program.ts)."""

import asyncio
import json

import aetcd
import grpc

RETRY_SECONDS = 0.5

clients = {}


def open_channel(target, options):
    """aetcd only opens plain-text channels. This replaces its function with one that can use TLS."""
    pems = dict(options)
    if not pems["caPem"]:
        return grpc.aio.insecure_channel(target)
    credentials = grpc.ssl_channel_credentials(*(pems[name].encode() for name in ("caPem", "keyPem", "certPem")))
    return grpc.aio.secure_channel(target, credentials, [("grpc.ssl_target_name_override", "127.0.0.1")])


def client_of(request):
    """Requests for the same endpoints share a client. gRPC uses the first endpoint that accepts a connection."""
    target = "ipv4:" + ",".join(request["endpoints"])
    if target not in clients:
        host, port = target.rsplit(":", 1)
        credentials = request["credentials"]
        user, password = credentials["user"] or None, credentials["password"] or None
        clients[target] = aetcd.Client(host, int(port), user, password, request["timeoutMs"] / 1000, credentials)
    return clients[target]


async def renew(lease):
    """aetcd leaves this loop to its user."""
    while True:
        try:
            renewed = await lease.refresh()
        except Exception:
            await asyncio.sleep(RETRY_SECONDS)
            continue
        if renewed is not None and renewed.TTL <= 0:
            raise RuntimeError("the lease has expired")
        await asyncio.sleep(lease.ttl / 3)


async def serve(client, request):
    """Yields the lines of the response."""
    kind, key = request["kind"], request["key"].encode()
    if kind == "put":
        await client.put(key, request["value"].encode())
    elif kind == "range":
        await client.get(key)
    elif kind == "watch":
        events = await client.watch(key)
        yield {}
        async for event in events:
            yield {"events": [{"pair": {"version": event.kv.version}}]}
    elif kind == "lease":
        lease = await client.lease(request["ttlSeconds"])
        await client.put(key, b"", lease=lease)
        yield {}
        await renew(lease)
    elif kind == "lock":
        # The lock is one key, and the test holds it at first.
        lock = client.lock(key + b"/holder", request["ttlSeconds"])
        yield {}
        await lock.acquire(timeout=None)
        yield {"held": True}
        await renew(lock.lease)
    else:
        raise ValueError(f"no request {kind}")


async def answer(reader, writer):
    head = (await reader.readuntil(b"\r\n\r\n")).lower()
    request = json.loads(await reader.readexactly(int(head.split(b"content-length:")[1].split()[0])))
    has_head = False

    def send(status, text):
        nonlocal has_head
        if not has_head:
            writer.write(f"HTTP/1.1 {status} \r\nConnection: close\r\n\r\n".encode())
        has_head = True
        writer.write(text.encode())

    try:
        async for line in serve(client_of(request), request):
            send(200, json.dumps(line) + "\n")
        send(200, "")
    except Exception as error:
        text = f"{type(error).__name__}: {error}"
        send(503, json.dumps({"error": text}) + "\n" if has_head else text)
    writer.close()


async def main():
    aetcd.client.rpc.insecure_channel = open_channel
    server = await asyncio.start_server(answer, "127.0.0.1", 0)
    print(f"127.0.0.1:{server.sockets[0].getsockname()[1]}", flush=True)
    await server.serve_forever()


asyncio.run(main())
