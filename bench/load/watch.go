package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	watchPath = "/etcdserverpb.Watch/Watch"
	// createsInFlightMax is the maximum number of create requests on one stream that wait for their answers.
	createsInFlightMax = 100
	stampBytes         = 8
)

// watchJob has streams with watches, and clients that put the watched keys. A value begins with the time at which its put
// was sent, so the receiver of the event can compute the latency.
//
//	watch         all watches have the same key; puts do not wait for events
//	watch-all     all watches have the same key; the next put waits until all watches have the event
//	hold-watches  each watch has another key; there are no puts, and the program waits for SIGTERM
//	hold-resource like hold-watches, but all watch the whole range of keys that compare-and-put writes
//	hold-store    like hold-watches, but all watch the keys that put writes, and want the pair before each write
type watchJob struct {
	o       options
	plan    *plan
	streams []*watchedStream
	puts    []*grpc.ClientConn
	created sync.WaitGroup
	// expected and received count the events of all streams.
	expected, received atomic.Int64
	complete           chan struct{}
	began              time.Time
	// sent counts the puts of all turns.
	sent atomic.Int64
}

type watchedStream struct {
	job        *watchJob
	number     int
	worker     *worker
	stream     messageStream
	unanswered chan struct{}
	created    int
	// eventCounts has the number of received events of each watch.
	eventCounts []int64
}

func newWatchJob(o options, p *plan) *watchJob {
	p.workers = nil
	for range o.streams {
		p.workers = append(p.workers, &worker{})
	}
	return &watchJob{o: o, plan: p, complete: make(chan struct{}, 1), began: time.Now()}
}

func (j *watchJob) sharesKey() bool {
	return j.o.workload == "watch" || j.o.workload == "watch-all"
}

func (j *watchJob) keyOf(watch int) string {
	if j.sharesKey() {
		watch = 0
	}
	return fmt.Sprintf("/bench/watch/%s/%09d", j.o.run, watch)
}

func (j *watchJob) prepare(client streamClient) error {
	for range min(j.o.clients, j.o.connections) {
		connection, err := j.o.dialGrpc(j.o.endpoints[len(j.puts)%len(j.o.endpoints)])
		if err != nil {
			return err
		}
		j.puts = append(j.puts, connection)
	}
	j.created.Add(j.o.streams * j.o.watches)
	failures := make(chan error, j.o.streams)
	for number := range j.o.streams {
		s := &watchedStream{
			job: j, number: number, worker: j.plan.workers[number],
			unanswered: make(chan struct{}, createsInFlightMax), eventCounts: make([]int64, j.o.watches),
		}
		stream, err := client.open(number%j.o.connections, watchPath, s.receive)
		if err != nil {
			return err
		}
		s.stream = stream
		j.streams = append(j.streams, s)
		go func() { failures <- s.createAll() }()
	}
	for range j.o.streams {
		if err := <-failures; err != nil {
			return err
		}
	}
	j.created.Wait()
	return nil
}

func (s *watchedStream) createAll() error {
	for watch := range s.job.o.watches {
		s.unanswered <- struct{}{}
		key := s.job.keyOf(s.number*s.job.o.watches + watch)
		create := appendText(nil, 1, key)
		if s.job.o.workload == "hold-resource" {
			create = appendText(appendText(nil, 1, casPrefix), 2, casPrefix[:len(casPrefix)-1]+"0")
		}
		if s.job.o.workload == "hold-store" {
			create = appendVarint(appendText(appendText(nil, 1, prefix), 2, prefix[:len(prefix)-1]+"0"), 6, 1)
		}
		if err := s.stream.send(appendBytes(nil, 1, create)); err != nil {
			return err
		}
	}
	return nil
}

func (s *watchedStream) receive(message []byte) []byte {
	now := time.Since(s.job.began)
	watch, events, created := uint64(0), 0, false
	visit(message, func(field protowire.Number, number uint64, content []byte) bool {
		switch field {
		case 2:
			watch = number
		case 3:
			created = number == 1
		case 4:
			s.worker.fail(fmt.Errorf("a watch was cancelled by the server"))
		case 11:
			events++
			if sent := stampOf(content); s.job.plan.measuring.Load() {
				s.worker.latencies.add(now - sent)
			}
		}
		return true
	})
	if created {
		s.created++
		<-s.unanswered
		s.job.created.Done()
		return nil
	}
	if watch >= uint64(len(s.eventCounts)) {
		s.worker.fail(fmt.Errorf("events for watch %d", watch))
		return nil
	}
	s.eventCounts[watch] += int64(events)
	s.worker.requests += int64(events)
	s.worker.responseBytes += int64(len(message))
	received := s.job.received.Add(int64(events))
	if received == s.job.expected.Load() {
		select {
		case s.job.complete <- struct{}{}:
		default:
		}
	}
	return nil
}

// stampOf returns the time at the beginning of an event's value.
func stampOf(event []byte) (sent time.Duration) {
	visit(event, func(field protowire.Number, _ uint64, pair []byte) bool {
		if field != 2 {
			return true
		}
		visit(pair, func(inner protowire.Number, _ uint64, value []byte) bool {
			if inner == 5 && len(value) >= stampBytes {
				sent = time.Duration(binary.BigEndian.Uint64(value))
			}
			return true
		})
		return false
	})
	return sent
}

func (j *watchJob) put(connection *grpc.ClientConn, key string) error {
	value := make([]byte, max(j.o.valueBytes, stampBytes))
	binary.BigEndian.PutUint64(value, uint64(time.Since(j.began)))
	request := appendPut(nil, key, value)
	var response []byte
	return connection.Invoke(context.Background(), putPath, &request, &response)
}

func (j *watchJob) measure(p *plan) error {
	p.measuring.Store(true)
	defer p.measuring.Store(false)
	switch j.o.workload {
	case "watch":
		return j.putFreely(p)
	case "watch-all":
		return j.putInStep(p)
	default:
		return hold()
	}
}

// hold waits for SIGTERM, while the benchmark measures the memory of the server.
func hold() error {
	fmt.Println("ready")
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGTERM)
	<-ended
	return nil
}

// putFreely runs clients that send the next put as soon as the last one is answered.
func (j *watchJob) putFreely(p *plan) error {
	return j.putByAll(func(client int, connection *grpc.ClientConn) (int64, error) {
		puts := int64(0)
		for ; p.more(time.Now()); puts++ {
			if err := j.put(connection, j.keyOf(0)); err != nil {
				return puts, err
			}
		}
		return puts, nil
	}, int64(j.o.streams*j.o.watches))
}

// putByAll runs all clients and waits for the events of their puts.
func (j *watchJob) putByAll(run func(int, *grpc.ClientConn) (int64, error), eventsOfPut int64) error {
	var ended sync.WaitGroup
	failures := make(chan error, j.o.clients)
	for client := range j.o.clients {
		ended.Go(func() {
			done, err := run(client, j.puts[client%len(j.puts)])
			j.sent.Add(done)
			if err != nil {
				failures <- err
			}
		})
	}
	ended.Wait()
	select {
	case err := <-failures:
		return err
	default:
	}
	j.await(j.sent.Load() * eventsOfPut)
	return j.checkAll(j.sent.Load())
}

// await waits until all watches together have received this number of events. If that never happens, the watchdog ends
// the run.
func (j *watchJob) await(events int64) {
	j.expected.Store(events)
	for j.received.Load() != events {
		select {
		case <-j.complete:
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// putInStep measures the time from a put until all watches have its event.
func (j *watchJob) putInStep(p *plan) error {
	watches := int64(j.o.streams * j.o.watches)
	// The latency of single events is not used here.
	p.measuring.Store(false)
	steps := &worker{}
	puts := int64(0)
	for before := time.Now(); p.more(before); before = time.Now() {
		puts++
		j.expected.Store(puts * watches)
		if err := j.put(j.puts[0], j.keyOf(0)); err != nil {
			return err
		}
		j.await(puts * watches)
		steps.latencies.add(time.Since(before))
	}
	p.workers = append(p.workers, steps)
	return j.checkAll(puts)
}

// checkAll checks that each watch of a shared key got an event for every put.
func (j *watchJob) checkAll(puts int64) error {
	if !j.sharesKey() {
		return nil
	}
	for _, s := range j.streams {
		for watch, count := range s.eventCounts {
			if count != puts {
				return fmt.Errorf("watch %d of stream %d was told of %d puts of %d", watch, s.number, count, puts)
			}
		}
	}
	return nil
}

func (j *watchJob) close() {
	for _, connection := range j.puts {
		connection.Close()
	}
}
