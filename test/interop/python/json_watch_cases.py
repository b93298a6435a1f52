"""etcd3gw, OpenStack's client. It uses the JSON API, and takes each HTTP chunk of a watch for one answer."""

import asyncio
import itertools
import os
import threading

import etcd3gw
from kv_cases import expect

WAIT_SECONDS = 10
LARGE = "0123456789" * 150_000


def connect(endpoint):
    host, port = endpoint.rsplit(":", 1)
    if "QUORATE_COMPAT_CA" not in os.environ:
        return etcd3gw.client(host=host, port=int(port), api_path="/v3/")
    ca, certificate, key = (os.environ[f"QUORATE_COMPAT_{name}"] for name in ("CA", "CERT", "KEY"))
    client = etcd3gw.client(
        host=host, port=int(port), api_path="/v3/", protocol="https", ca_cert=ca, cert_cert=certificate, cert_key=key
    )
    # Otherwise a REQUESTS_CA_BUNDLE of the machine takes the place of `ca_cert`.
    client.session.trust_env = False
    return client


def lengths_seen(client, values):
    """Puts the values in turn, and returns the length of each as its event has it."""
    events, cancel = client.watch("pychunk")
    # Ends the list if an event is missing.
    timer = threading.Timer(WAIT_SECONDS, cancel)
    timer.start()
    seen = []
    for value in values:
        client.put("pychunk", value)
        seen += [len(event["kv"]["value"]) for event in itertools.islice(events, 1)]
    timer.cancel()
    cancel()
    return seen


async def case_json_watch_goes_on_after_a_large_value(cluster):
    client = connect(cluster.endpoints[0])
    seen = await asyncio.to_thread(lengths_seen, client, ["1", LARGE, "333"])
    expect(seen, [1, len(LARGE), 3])
