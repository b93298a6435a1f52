package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var steadyWorkloads = map[string]func(*steadyJob){"commits": beginCommits, "kubernetes": beginKubernetes, "hosts": beginHosts}

const (
	nodeLeaseBytes    = 450
	nodeRenewInterval = 10 * time.Second
	quietResources    = 80
	progressInterval  = 100 * time.Millisecond

	hostLeaseSeconds  = 10
	hostRenewInterval = hostLeaseSeconds * time.Second / 3
	hostsPerService   = 10
	hostsAtOnce       = 50
)

// beginCommits puts at each connection in turn.
func beginCommits(j *steadyJob) {
	value := randomValue(j.o.valueBytes)
	j.schedule(j.plan.distance, func(number int, due time.Time) {
		j.write(number, putPath, appendPut(nil, fmt.Sprintf("/bench/commit/%09d", number%j.o.keys), value), due)
	})
}

// beginKubernetes has an API server on each connection. The first -keys keys of fill are pods, of which -rate change each
// second. The next -nodes keys are the Lease objects of nodes.
func beginKubernetes(j *steadyJob) {
	pods, nodes := j.o.keys, j.o.nodes
	resources := [][]byte{watchOfResource(keyOf(0), keyOf(pods)), watchOfResource(keyOf(pods), keyOf(pods+nodes))}
	for number := range quietResources {
		name := fmt.Sprintf("/bench/quiet/%03d", number)
		resources = append(resources, watchOfResource(name+"/", name+"0"))
	}
	for server := range j.o.connections {
		stream := j.watch(server, resources...)
		// A consistent read from the watch cache gets the current revision, and then requests a progress notification.
		j.schedule(progressInterval, func(int, time.Time) {
			j.call(server, rangePath, appendRange(nil, rangeRequest{key: prefix, limit: 1}))
			j.check(stream.send(appendBytes(nil, 3, nil)))
		})
	}
	updates := func(first, count int, value []byte) func(int, time.Time) {
		return func(number int, due time.Time) {
			j.owed.Add(int64(j.o.connections))
			if !succeeded(j.write(number, txnPath, appendUpdate(nil, keyOf(first+rand.N(count)), value), due)) {
				j.plan.fail(errors.New("an object to update does not exist"))
			}
		}
	}
	j.schedule(j.plan.distance, updates(0, pods, randomValue(j.o.valueBytes)))
	j.schedule(nodeRenewInterval/time.Duration(nodes), updates(pods, nodes, randomValue(nodeLeaseBytes)))
}

func watchOfRange(key, end string) []byte { return appendText(appendText(nil, 1, key), 2, end) }

// watchOfResource also sets progress_notify and prev_kv.
func watchOfResource(key, end string) []byte {
	return appendVarint(appendVarint(watchOfRange(key, end), 4, 1), 6, 1)
}

// beginHosts has a host on each connection, with a lease, a key on that lease, and a watch of one service. The services get
// -rate puts a second. The number of hosts must be a multiple of hostsPerService.
func beginHosts(j *steadyJob) {
	hosts := make([]struct {
		lease    atomic.Uint64
		renewals messageStream
	}, j.o.connections)
	serviceOf := func(number int) string {
		return fmt.Sprintf("/bench/service/%06d", number%(len(hosts)/hostsPerService))
	}
	value := randomValue(j.o.valueBytes)
	// Renewals start first, because registering all hosts can take longer than a lease lasts.
	j.schedule(hostRenewInterval/time.Duration(len(hosts)), func(number int, _ time.Time) {
		if host := &hosts[number%len(hosts)]; host.lease.Load() != 0 {
			j.owed.Add(1)
			j.check(host.renewals.send(appendVarint(nil, 1, host.lease.Load())))
		}
	})
	j.eachHost(func(at int) {
		stream, err := j.client.open(at, keepAlivePath, j.renewed)
		j.check(err)
		hosts[at].renewals = stream
		lease := varintOf(j.call(at, grantPath, appendVarint(nil, 1, hostLeaseSeconds)), 2)
		hosts[at].lease.Store(lease)
		j.call(at, putPath, appendVarint(appendPut(nil, fmt.Sprintf("%s/%06d", serviceOf(at), at), value), 3, lease))
	})
	j.eachHost(func(at int) {
		// After a linearizable read, the member has applied all registrations, so the watch gets no events for them.
		j.call(at, rangePath, appendRange(nil, rangeRequest{key: serviceOf(at) + "/", end: serviceOf(at) + "0"}))
		j.watch(at, watchOfRange(serviceOf(at)+"/", serviceOf(at)+"0"))
	})
	j.schedule(j.plan.distance, func(number int, due time.Time) {
		j.owed.Add(hostsPerService)
		j.write(number%len(j.o.endpoints), putPath, appendPut(nil, serviceOf(number)+"/config", value), due)
	})
	// The leases would otherwise expire during the next run. On a slow host, some expire before their revoke.
	j.cleanUp = func() {
		j.eachHost(func(at int) {
			request := appendVarint(nil, 1, hosts[at].lease.Load())
			err := j.client.connections[at].Invoke(j.client.context, revokePath, &request, new([]byte))
			if status.Code(err) != codes.NotFound {
				j.check(err)
			}
		})
	}
}

func (j *steadyJob) renewed(message []byte) []byte {
	if varintOf(message, 3) != hostLeaseSeconds {
		j.plan.fail(errors.New("a host lost its lease"))
	}
	j.owed.Add(-1)
	return nil
}

func (j *steadyJob) eachHost(do func(at int)) {
	var ended sync.WaitGroup
	for first := range hostsAtOnce {
		ended.Go(func() {
			for at := first; at < j.o.connections; at += hostsAtOnce {
				do(at)
			}
		})
	}
	ended.Wait()
}
