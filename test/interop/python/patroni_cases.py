"""Patroni, which selects PostgreSQL's primary. It uses etcd only through the JSON API, also for watches.
"""

import asyncio
import os
import time

from kv_cases import expect
from patroni.dcs import get_dcs

WAIT_SECONDS = 15
LONG_TTL = 600
SHORT_TTL = 3


def node(scope, name, ttl=LONG_TTL):
    """A node of the PostgreSQL cluster `scope`, reduced to its communication with etcd."""
    etcd = {"hosts": os.environ["QUORATE_COMPAT_ENDPOINTS"]}
    if "QUORATE_COMPAT_CA" in os.environ:
        etcd["protocol"] = "https"
        for option, variable in (("cacert", "CA"), ("cert", "CERT"), ("key", "KEY")):
            etcd[option] = os.environ[f"QUORATE_COMPAT_{variable}"]
    return get_dcs(
        {"etcd3": etcd, "scope": scope, "name": name, "ttl": ttl, "loop_wait": 1, "retry_timeout": 10}
    )


def wait_for_leader(waiting, name):
    """Waits until `waiting` learns by its watch that `name` leads (None: nobody)."""
    end = time.monotonic() + WAIT_SECONDS
    while True:
        cluster = waiting.get_cluster()
        leader = cluster.leader.name if cluster.leader else None
        if leader == name:
            return cluster
        if time.monotonic() > end:
            raise AssertionError(f"{leader} leads, not {name}")
        # Returns at the next event.
        waiting.watch(None, 1)


def hand_over():
    first, second = node("pyhand", "one"), node("pyhand", "two")
    expect(bool(first.initialize(sysid="1")), True)
    expect(bool(second.initialize(sysid="2")), False)
    expect(bool(first.attempt_to_acquire_leader()), True)
    expect(bool(second.attempt_to_acquire_leader()), False)
    expect(bool(first.touch_member({"conn_url": "postgres://one"})), True)
    cluster = wait_for_leader(second, "one")
    expect(cluster.initialize, "1")
    expect(bool(first.update_leader(first.get_cluster(), 42)), True)
    expect(bool(first.delete_leader(first.get_cluster().leader)), True)
    wait_for_leader(second, None)
    expect(bool(second.attempt_to_acquire_leader()), True)
    wait_for_leader(first, "two")


def lose_leader():
    dying, waiting = node("pydie", "one", SHORT_TTL), node("pydie", "two")
    expect(bool(dying.attempt_to_acquire_leader()), True)
    wait_for_leader(waiting, "one")
    # The first node renews nothing from here on.
    wait_for_leader(waiting, None)
    expect(bool(waiting.attempt_to_acquire_leader()), True)


async def case_patroni_hands_the_leader_over(cluster):
    await asyncio.to_thread(hand_over)


async def case_patroni_hears_that_a_dead_leader_has_lost_its_lease(cluster):
    await asyncio.to_thread(lose_leader)
