package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"
)

// steadyWorkloads run in turns only. Those of workloads.go can run in turns too.
var steadyWorkloads = map[string]func(*steadyJob){
	"updates": beginUpdates, "kubernetes": beginKubernetes, "hosts": beginHosts,
	"watch-latency": func(j *steadyJob) { beginEvents(j, 1) },
	"watch-bursts":  func(j *steadyJob) { beginEvents(j, putsInBurst) },
}

const (
	// requestClients send the requests of beginRequests. Each has one in flight at most.
	requestClients = 256
	updatesPerRead = 3
	putsInBurst    = 4

	nodeLeaseBytes    = 450
	nodeRenewInterval = 10 * time.Second
	quietResources    = 80
	progressInterval  = 100 * time.Millisecond

	// A host renews as often as for a lease of 10 s. Its lease is longer, because it must outlast the turns of the other servers.
	hostLeaseSeconds  = 60
	hostRenewInterval = 10 * time.Second / 3
	hostsPerService   = 10
	hostsAtOnce       = 50
)

// connect opens all connections, so that no request waits for a handshake.
func (j *steadyJob) connect() {
	for _, connection := range j.client.connections {
		connection.Connect()
		for state := connection.GetState(); state != connectivity.Ready; state = connection.GetState() {
			if state == connectivity.TransientFailure {
				j.plan.fail(fmt.Errorf("no connection to %s", connection.Target()))
			}
			connection.WaitForStateChange(j.client.context, state)
		}
	}
}

// beginRequests sends the requests of a workload of workloads.go at each connection in turn.
func beginRequests(j *steadyJob) {
	o := j.o
	o.clients = requestClients
	requests, err := newWorkload(o)
	j.check(err)
	idle := make(chan int, o.clients)
	for client := range o.clients {
		idle <- client
	}
	j.connect()
	j.schedule(j.plan.distance, func(number int) {
		sent, client := time.Now(), <-idle
		var err error
		if o.reconnect {
			_, err = grpcCallAlone(j.client.context, o, requests, client)
		} else {
			_, err = grpcCall(j.client.context, requests, client, j.client.connections[number%o.connections], nil)
		}
		j.check(err)
		j.record(time.Since(sent))
		idle <- client
	})
}

// beginEvents measures the time from a put to its event. The first -streams connections have -watches watches each, of one key
// each. The other connections put, `burst` at a time.
func beginEvents(j *steadyJob, burst int) {
	streams, watches, began := j.o.streams, j.o.watches, time.Now()
	if j.o.connections <= streams {
		j.plan.fail(errors.New("this workload needs more connections than streams"))
	}
	j.connect()
	for stream := range streams {
		var creates [][]byte
		for watch := range watches {
			creates = append(creates, appendText(nil, 1, keyOf(stream*watches+watch)))
		}
		j.watch(stream, func(event []byte) { j.record(time.Since(began) - stampOf(event)) }, creates...)
	}
	j.schedule(time.Duration(burst)*j.plan.distance, func(number int) {
		var puts sync.WaitGroup
		j.owed.Add(int64(burst))
		for at := number * burst; at < (number+1)*burst; at++ {
			puts.Go(func() {
				value := make([]byte, max(j.o.valueBytes, stampBytes))
				binary.BigEndian.PutUint64(value, uint64(time.Since(began)))
				j.call(streams+at%(j.o.connections-streams), putPath, appendPut(nil, keyOf(rand.IntN(streams*watches)), value))
			})
		}
		puts.Wait()
	})
}

// update changes one of `count` objects as an API server does. Each connection must watch it.
func (j *steadyJob) update(connection, first, count int, value []byte) {
	j.owed.Add(int64(j.o.connections))
	if !succeeded(j.write(connection, txnPath, appendUpdate(nil, keyOf(first+rand.N(count)), value))) {
		j.plan.fail(errors.New("an object to update does not exist"))
	}
}

// beginUpdates is the core of beginKubernetes: updates of the -keys keys of fill, a watch of them on each connection, and some reads.
func beginUpdates(j *steadyJob) {
	for connection := range j.o.connections {
		// After a linearizable read, the member has applied all of fill, so the watch gets no events for it.
		j.call(connection, rangePath, appendRange(nil, rangeRequest{key: prefix}))
		j.watch(connection, nil, watchOfResource(keyOf(0), keyOf(j.o.keys)))
	}
	value := randomValue(j.o.valueBytes)
	j.schedule(j.plan.distance, func(number int) {
		var read sync.WaitGroup
		if number%updatesPerRead == 0 {
			read.Go(func() { j.call(number/updatesPerRead, rangePath, appendRange(nil, rangeRequest{key: prefix})) })
		}
		j.update(number, 0, j.o.keys, value)
		read.Wait()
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
		currentRevision := appendRange(nil, rangeRequest{key: prefix, limit: 1})
		j.call(server, rangePath, currentRevision)
		stream := j.watch(server, nil, resources...)
		// A consistent read from the watch cache gets the current revision, and then requests a progress notification.
		j.schedule(progressInterval, func(int) {
			j.call(server, rangePath, currentRevision)
			j.check(stream.send(appendBytes(nil, 3, nil)))
		})
	}
	pod, lease := randomValue(j.o.valueBytes), randomValue(nodeLeaseBytes)
	j.schedule(j.plan.distance, func(number int) { j.update(number, 0, pods, pod) })
	j.schedule(nodeRenewInterval/time.Duration(nodes), func(number int) { j.update(number, pods, nodes, lease) })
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
		lease    uint64
		renewals messageStream
	}, j.o.connections)
	serviceOf := func(number int) string {
		return fmt.Sprintf("/bench/service/%06d", number%(len(hosts)/hostsPerService))
	}
	value := randomValue(j.o.valueBytes)
	j.schedule(hostRenewInterval/time.Duration(len(hosts)), func(number int) {
		host := hosts[number%len(hosts)]
		j.owed.Add(1)
		j.check(host.renewals.send(appendVarint(nil, 1, host.lease)))
	})
	j.eachHost(func(at int) {
		stream, err := j.client.open(at, keepAlivePath, j.renewed)
		j.check(err)
		hosts[at].renewals = stream
		lease := varintOf(j.call(at, grantPath, appendVarint(nil, 1, hostLeaseSeconds)), 2)
		hosts[at].lease = lease
		j.call(at, putPath, appendVarint(appendPut(nil, fmt.Sprintf("%s/%06d", serviceOf(at), at), value), 3, lease))
	})
	j.eachHost(func(at int) {
		// After a linearizable read, the member has applied all registrations, so the watch gets no events for them.
		j.call(at, rangePath, appendRange(nil, rangeRequest{key: serviceOf(at) + "/", end: serviceOf(at) + "0"}))
		j.watch(at, nil, watchOfRange(serviceOf(at)+"/", serviceOf(at)+"0"))
	})
	j.schedule(j.plan.distance, func(number int) {
		j.owed.Add(hostsPerService)
		j.write(number%len(j.o.endpoints), putPath, appendPut(nil, serviceOf(number)+"/config", value))
	})
	// The leases would otherwise expire during the next row. On a slow host, some expire before their revoke.
	j.cleanUp = func() {
		j.eachHost(func(at int) {
			request := appendVarint(nil, 1, hosts[at].lease)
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
