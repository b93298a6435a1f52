package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	grantPath     = "/etcdserverpb.Lease/LeaseGrant"
	revokePath    = "/etcdserverpb.Lease/LeaseRevoke"
	keepAlivePath = "/etcdserverpb.Lease/LeaseKeepAlive"
	// leaseSeconds is longer than every run.
	leaseSeconds = 3600
)

// leaseIDOf returns ids like those that servers choose: 63 bits long and far apart.
func leaseIDOf(number int) uint64 {
	return uint64(number+1) * 0x9e37_79b9_7f4a_7c15 & 0x7fff_ffff_ffff_ffff
}

// leaseGrant creates leases with known ids, or with ids that the server chooses if anyID is set. If withKeys is set, it puts a
// key with each of the known leases instead; they must exist.
type leaseGrant struct {
	base
	counter
	anyID    bool
	withKeys bool
	value    []byte
}

func (l *leaseGrant) next(_ int, buffer []byte) []byte {
	if l.anyID {
		return appendVarint(buffer, 1, leaseSeconds)
	}
	number := l.take()
	if l.withKeys {
		buffer = appendPut(buffer, fmt.Sprintf("/bench/leased/%09d", number), l.value)
		return appendVarint(buffer, 3, leaseIDOf(number))
	}
	return appendVarint(appendVarint(buffer, 1, leaseSeconds), 2, leaseIDOf(number))
}

func (l *leaseGrant) answer(_ int, message []byte) error {
	if revisionOf(message) == 0 {
		return errors.New("an answer without a revision")
	}
	return nil
}

// keepAliveJob has clients with one stream and one lease each. A client sends the next keep-alive after each answer.
type keepAliveJob struct {
	o       options
	plan    *plan
	clients []*keepAliveClient
	ended   sync.WaitGroup
}

type keepAliveClient struct {
	job      *keepAliveJob
	worker   *worker
	stream   messageStream
	request  []byte
	lease    uint64
	sent     time.Time
	answered chan struct{}
}

func (j *keepAliveJob) prepare(client streamClient) error {
	for number := range j.o.clients {
		c := &keepAliveClient{job: j, worker: j.plan.workers[number], answered: make(chan struct{}, 1)}
		stream, err := client.open(number%j.o.connections, keepAlivePath, c.receive)
		if err != nil {
			return err
		}
		c.stream = stream
		j.clients = append(j.clients, c)
	}
	return j.each(func(c *keepAliveClient, call unaryCall) error {
		message, err := call(grantPath, appendVarint(nil, 1, leaseSeconds))
		if err != nil {
			return err
		}
		c.lease = varintOf(message, 2)
		c.request = appendVarint(nil, 1, c.lease)
		// The first request of a client is never measured.
		if err := c.stream.send(c.request); err != nil {
			return err
		}
		<-c.answered
		return nil
	})
}

func (c *keepAliveClient) receive(message []byte) []byte {
	if seconds := varintOf(message, 3); seconds != leaseSeconds {
		c.worker.fail(fmt.Errorf("a lease was kept alive for %d seconds", seconds))
	}
	if !c.job.plan.measuring.Load() {
		c.answered <- struct{}{}
		return nil
	}
	now := time.Now()
	c.worker.requests++
	c.worker.responseBytes += int64(len(message))
	c.worker.latencies.add(now.Sub(c.sent))
	if !c.job.plan.more(now) {
		c.job.ended.Done()
		return nil
	}
	c.sent = now
	return c.request
}

func (j *keepAliveJob) measure(p *plan) error {
	p.measuring.Store(true)
	j.ended.Add(len(j.clients))
	for _, c := range j.clients {
		c.sent = time.Now()
		if err := c.stream.send(c.request); err != nil {
			return err
		}
	}
	j.ended.Wait()
	return nil
}

func (j *keepAliveJob) close() {
	_ = j.each(func(c *keepAliveClient, call unaryCall) error {
		if c.lease == 0 {
			return nil
		}
		_, err := call(revokePath, appendVarint(nil, 1, c.lease))
		return err
	})
}

type unaryCall func(method string, request []byte) ([]byte, error)

// each runs a function for all clients in parallel and returns the first error.
func (j *keepAliveJob) each(do func(*keepAliveClient, unaryCall) error) error {
	connection, err := j.o.dialGrpc(j.o.endpoints[0])
	if err != nil {
		return err
	}
	defer connection.Close()
	call := func(method string, request []byte) (response []byte, err error) {
		err = connection.Invoke(context.Background(), method, &request, &response)
		return response, err
	}
	failures := make(chan error, len(j.clients))
	for _, c := range j.clients {
		go func() { failures <- do(c, call) }()
	}
	for range j.clients {
		if failure := <-failures; failure != nil {
			err = failure
		}
	}
	return err
}
