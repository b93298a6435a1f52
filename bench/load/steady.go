package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	// leadIn is how long the load runs before the clock starts, so that the cost of its setup is not measured.
	leadIn = 2 * time.Second
	// drainTimeout is how long events and renewals may still take after the last request.
	drainTimeout = 10 * time.Second
)

// steadyJob is an open loop: each request is sent when it is due, however many are in flight. Only writes are timed. The job
// runs until SIGTERM, and any failure ends the program.
type steadyJob struct {
	o    options
	plan *plan
	// begin sets up the workload and starts its schedules.
	begin   func(*steadyJob)
	client  *grpcStreams
	running sync.WaitGroup
	// owed counts the events and renewals that the servers have yet to send.
	owed    atomic.Int64
	results sync.Mutex
	cleanUp func()
}

func (j *steadyJob) prepare(client streamClient) error {
	var ok bool
	if j.client, ok = client.(*grpcStreams); !ok || j.o.rate == 0 {
		return errors.New("this workload needs grpc-go and -rate")
	}
	j.plan.stopOnSignal()
	j.begin(j)
	time.Sleep(leadIn)
	return nil
}

func (j *steadyJob) measure(p *plan) error {
	p.measuring.Store(true)
	j.running.Wait()
	for since := time.Now(); j.owed.Load() != 0; time.Sleep(10 * time.Millisecond) {
		if time.Since(since) > drainTimeout {
			return fmt.Errorf("%d events or renewals are missing", j.owed.Load())
		}
	}
	return nil
}

func (j *steadyJob) close() {
	if j.cleanUp != nil {
		j.cleanUp()
	}
}

func (j *steadyJob) check(err error) {
	if err != nil {
		j.plan.fail(err)
	}
}

// schedule calls send at a random moment in each interval, so that two schedules do not always or never coincide. It waits on
// a timerfd, because time.Sleep wakes up to a millisecond late, which would count as latency.
func (j *steadyJob) schedule(interval time.Duration, send func(number int, due time.Time)) {
	descriptor, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK)
	j.check(err)
	timer := os.NewFile(uintptr(descriptor), "timer")
	j.running.Go(func() {
		defer timer.Close()
		var expirations [8]byte
		for number, slot := 0, time.Now(); !j.plan.stopped.Load(); number, slot = number+1, slot.Add(interval) {
			due := slot.Add(rand.N(interval))
			if wait := time.Until(due); wait > 0 {
				j.check(unix.TimerfdSettime(descriptor, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}, nil))
				_, err := timer.Read(expirations[:])
				j.check(err)
			}
			j.running.Go(func() { send(number, due) })
		}
	})
}

// call sends a request. Connection numbers wrap around.
func (j *steadyJob) call(connection int, method string, request []byte) (response []byte) {
	j.check(j.client.connections[connection%j.o.connections].Invoke(context.Background(), method, &request, &response))
	return response
}

// write is a call whose latency is recorded.
func (j *steadyJob) write(connection int, method string, request []byte, due time.Time) []byte {
	counts := j.plan.measuring.Load()
	response := j.call(connection, method, request)
	if latency := time.Since(due); counts {
		j.results.Lock()
		defer j.results.Unlock()
		j.plan.workers[0].requests++
		j.plan.workers[0].latencies.add(latency)
	}
	return response
}

// watch opens a stream, and returns when the server has created its watches.
func (j *steadyJob) watch(connection int, creates ...[]byte) messageStream {
	var created sync.WaitGroup
	created.Add(len(creates))
	stream, err := j.client.open(connection, watchPath, func(message []byte) []byte {
		visit(message, func(field protowire.Number, _ uint64, _ []byte) bool {
			switch field {
			case 3:
				created.Done()
			case 4:
				j.plan.fail(errors.New("a watch was cancelled by the server"))
			case 11:
				j.owed.Add(-1)
			}
			return true
		})
		return nil
	})
	j.check(err)
	for _, create := range creates {
		j.check(stream.send(appendBytes(nil, 1, create)))
	}
	created.Wait()
	return stream
}
