"""Python's clients as a user who is known by a certificate, and may use the prefix /service/ alone. The environment is that of run.py."""

import asyncio
import os

import aetcd
import etcd3gw
import patroni_cases
import run
from kv_cases import expect

ca, certificate, key = (os.environ[f"QUORATE_COMPAT_{name}"] for name in ("CA", "CERT", "KEY"))
endpoint = os.environ["QUORATE_COMPAT_ENDPOINTS"].split(",")[0]


async def by_grpc():
    run.use_tls(ca, certificate, key)
    async with run.client_of(endpoint) as client:
        await client.put(b"/service/python", b"aetcd")
        try:
            await client.put(b"other", b"aetcd")
        except aetcd.ClientError as error:
            expect("permission denied" in str(error), True)
        else:
            raise AssertionError("a write outside the prefix has succeeded")


def by_json():
    host, port = endpoint.rsplit(":", 1)
    client = etcd3gw.client(host, int(port), protocol="https", ca_cert=ca, cert_cert=certificate, cert_key=key, api_path="/v3/")
    # Otherwise variables such as REQUESTS_CA_BUNDLE replace the CA.
    client.session.trust_env = False
    expect(client.get("/service/python"), [b"aetcd"])


asyncio.run(by_grpc())
by_json()
patroni_cases.hand_over()
