"""Runs the cases in the files *_cases.py against the members in QUORATE_COMPAT_ENDPOINTS.

Prints one JSON object per line: {"name": …, "error": null or text}. A case is a coroutine function `case_<name>`
that takes a Cluster. With QUORATE_COMPAT_CA, _CERT and _KEY (PEM files) the members use TLS.
"""

import asyncio
import importlib
import json
import os
import pathlib
import traceback

import aetcd
import grpc

# Only ends what hangs: other work on the machine must not fail a test.
CALL_TIMEOUT_SECONDS = 60


class Cluster:
    """Clients of all members. `client` changes to the next member for each case."""

    def __init__(self, endpoints, clients):
        self.endpoints = endpoints
        self.clients = clients
        self.client = clients[0]

    @property
    def next_client(self):
        """The client of the member after that of `client`."""
        at = self.clients.index(self.client)
        return self.clients[(at + 1) % len(self.clients)]

    async def log_in(self, user, password):
        """A new client of the same member, with the token of a user."""
        client = client_of(self.endpoints[self.clients.index(self.client)], username=user, password=password)
        await client.connect()
        return client


def client_of(endpoint, **options):
    host, port = endpoint.rsplit(":", 1)
    return aetcd.Client(host=host, port=int(port), timeout=CALL_TIMEOUT_SECONDS, **options)


def find_cases():
    here = pathlib.Path(__file__).parent
    for path in sorted(here.glob("*_cases.py")):
        for name, value in vars(importlib.import_module(path.stem)).items():
            if name.startswith("case_"):
                yield name.removeprefix("case_"), value


def use_tls(ca, certificate, key):
    """aetcd only opens plain-text channels. This replaces its function with one that uses TLS."""

    def read(path):
        return pathlib.Path(path).read_bytes()

    credentials = grpc.ssl_channel_credentials(read(ca), read(key), read(certificate))

    def open_channel(target, options=None):
        return grpc.aio.secure_channel(target, credentials, options=list(options or []))

    aetcd.client.rpc.insecure_channel = open_channel


async def main():
    if "QUORATE_COMPAT_CA" in os.environ:
        use_tls(*(os.environ[f"QUORATE_COMPAT_{name}"] for name in ("CA", "CERT", "KEY")))
    endpoints = os.environ["QUORATE_COMPAT_ENDPOINTS"].split(",")
    clients = [client_of(endpoint) for endpoint in endpoints]
    for client in clients:
        await client.connect()
    for at, (name, run) in enumerate(find_cases()):
        cluster = Cluster(endpoints, clients)
        cluster.client = clients[at % len(clients)]
        error = None
        try:
            await run(cluster)
        except Exception:
            error = traceback.format_exc()
        print(json.dumps({"name": name, "error": error}), flush=True)
    for client in clients:
        await client.close()


if __name__ == "__main__":
    asyncio.run(main())
