package main

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	watchesPerConnection = 100
	ttlSeconds           = 600
)

// receive calls each for the next events of a watch, which must be in the order of their revisions.
func receive(events clientv3.WatchChan, total int, each func(*clientv3.Event)) {
	for last := int64(0); total > 0; {
		response, open := <-events
		check(response.Err())
		expect(open, "a watch has ended")
		for _, event := range response.Events {
			expect(event.Kv.ModRevision >= last, "revision %d follows %d", event.Kv.ModRevision, last)
			last = event.Kv.ModRevision
			total--
			each(event)
		}
	}
}

// watch sends the next put when all watches have the event of the last one. The writer uses the leader, and the watches begin with a follower.
func watch() {
	text()
	var arrived sync.WaitGroup
	var watcher *clientv3.Client
	for at := range *watches {
		if at%watchesPerConnection == 0 {
			watcher = connect(1 + at/watchesPerConnection)
		}
		events := watcher.Watch(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		expect((<-events).Created, "a watch was not created")
		go receive(events, *count, func(*clientv3.Event) { arrived.Done() })
	}
	repeat(func(client *clientv3.Client, number int) {
		arrived.Add(*watches)
		must(client.Put(ctx, keyOf(number), valueOf(number)))
		arrived.Wait()
	})
}

// replay reads the events of the first -keys puts of a new cluster.
func replay() {
	repeat(func(client *clientv3.Client, _ int) {
		watching, cancel := context.WithCancel(ctx)
		defer cancel()
		next := int64(2)
		receive(client.Watch(watching, *prefix, clientv3.WithPrefix(), clientv3.WithRev(next)), *keys, func(event *clientv3.Event) {
			expect(event.Kv.ModRevision == next && len(event.Kv.Value) == *bytes, "the event of revision %d is wrong", next)
			next++
		})
	})
}

// replayTxns reads -keys events that transactions have written. etcd sends 1,000 revisions at a time, so it is much faster here than in replay.
func replayTxns() {
	writer := connect(0)
	first := must(writer.Get(ctx, *prefix)).Header.Revision + 1
	commitAll(writer, putsOf(0, *keys))
	repeat(func(client *clientv3.Client, _ int) {
		number := 0
		receive(client.Watch(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithRev(first)), *keys, func(event *clientv3.Event) {
			expect(string(event.Kv.Value) == valueOf(number), "event %d is wrong", number)
			number++
		})
	})
}

func lease() {
	repeat(func(client *clientv3.Client, number int) {
		id := must(client.Grant(ctx, ttlSeconds)).ID
		must(client.Put(ctx, keyOf(number), "here", clientv3.WithLease(id)))
		must(client.Revoke(ctx, id))
	})
	expectKeys(0)
}

func keepAlive() {
	owner, ids := connect(0), make([]clientv3.LeaseID, *clients)
	for at := range ids {
		ids[at] = must(owner.Grant(ctx, ttlSeconds)).ID
	}
	repeat(func(client *clientv3.Client, number int) {
		expect(must(client.KeepAliveOnce(ctx, ids[number%len(ids)])).TTL == ttlSeconds, "a lease was not renewed")
	})
}

func revoke() {
	owner := connect(0)
	id := must(owner.Grant(ctx, ttlSeconds)).ID
	commitAll(owner, putsOf(0, *keys, clientv3.WithLease(id)))
	repeat(func(client *clientv3.Client, _ int) { must(client.Revoke(ctx, id)) })
	expectKeys(0)
}

// stm adds one to two of -keys counters in each transaction.
func stm() {
	repeat(func(client *clientv3.Client, number int) {
		must(concurrency.NewSTM(client, func(tx concurrency.STM) error {
			for _, key := range []string{keyOf(scrambled(2*number, *keys)), keyOf(scrambled(2*number+1, *keys))} {
				old, _ := strconv.Atoi(tx.Get(key))
				tx.Put(key, strconv.Itoa(old+1))
			}
			return nil
		}))
	})
	sum := 0
	for _, pair := range must(connect(0).Get(ctx, *prefix, clientv3.WithPrefix())).Kvs {
		sum += must(strconv.Atoi(string(pair.Value)))
	}
	expect(sum == 2**count, "the counters have %d in place of %d", sum, 2**count)
}

// contend gives each client its own connection and session. hold returns the revision of its turn, and the function that ends it.
func contend(hold func(*concurrency.Session) (int64, func(context.Context) error)) {
	all := newCrowd(*clients, 1)
	var sessions []*concurrency.Session
	for _, client := range all {
		session := must(concurrency.NewSession(client))
		defer session.Close()
		sessions = append(sessions, session)
	}
	var last atomic.Int64
	timed(func() {
		all.share(*count, func(client, _ int) {
			turn, release := hold(sessions[client])
			expect(last.Swap(turn) < turn, "the holder of revision %d came too late", turn)
			check(release(ctx))
		})
	})
	expectKeys(0)
}

func lock() {
	contend(func(session *concurrency.Session) (int64, func(context.Context) error) {
		mutex := concurrency.NewMutex(session, *prefix)
		check(mutex.Lock(ctx))
		// The write of a holder, fenced by its lock.
		written := must(session.Client().Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut("guarded", "")).Commit())
		expect(written.Succeeded, "a holder has lost its lock")
		return written.Header.Revision, mutex.Unlock
	})
}

func elect() {
	contend(func(session *concurrency.Session) (int64, func(context.Context) error) {
		election := concurrency.NewElection(session, *prefix)
		check(election.Campaign(ctx, "me"))
		return election.Rev(), election.Resign
	})
}
