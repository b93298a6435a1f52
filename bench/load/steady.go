package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	// aftermath ends each turn. The members finish the work that follows their last answer, so that it counts for this turn.
	aftermath = 20 * time.Millisecond
	// setUpTimeout bounds the setup and the warm-up.
	setUpTimeout = 10 * time.Minute
)

// steadyJob is an open loop that runs in turns (turns.go): each request is sent when it is due, however many are in flight. Between
// two turns the clock of the load stands still. The result of a turn is its latencies in milliseconds. Any failure ends the program.
type steadyJob struct {
	o         options
	plan      *plan
	client    *grpcStreams
	schedules []*schedule
	// clock is how much of the load has been sent.
	clock time.Duration
	// owed counts the events and renewals that the servers have yet to send.
	owed      atomic.Int64
	results   sync.Mutex
	latencies []float64
	cleanUp   func()
}

// schedule has one request at a random moment in each interval, so that two schedules do not always or never coincide. The moments
// are the same for each server.
type schedule struct {
	interval time.Duration
	send     func(number int)
	random   *rand.Rand
	number   int
	due      time.Duration
}

func (s *schedule) advance() {
	s.number++
	s.due = time.Duration(s.number)*s.interval + time.Duration(s.random.Int64N(int64(s.interval)))
}

func (j *steadyJob) schedule(interval time.Duration, send func(number int)) {
	random := rand.New(rand.NewPCG(uint64(len(j.schedules)), uint64(interval)))
	s := &schedule{interval: interval, send: send, random: random, number: -1}
	s.advance()
	j.schedules = append(j.schedules, s)
}

func runOpenLoop(o options, p *plan) error {
	client, err := newGrpcStreams(o, p.fail)
	if err != nil {
		return err
	}
	defer client.close()
	timer, err := newFineTimer()
	if err != nil {
		return err
	}
	j := &steadyJob{o: o, plan: p, client: client, cleanUp: func() {}}
	watchdog := time.AfterFunc(setUpTimeout, func() {
		p.fail(fmt.Errorf("the servers do not answer in time, and owe %d events or renewals", j.owed.Load()))
	})
	begin, ok := steadyWorkloads[o.workload]
	if !ok {
		begin = beginRequests
	}
	begin(j)
	j.play(o.warmUp, o.clients, func(time.Duration) {})
	takeTurns(watchdog, func() any {
		j.latencies = []float64{}
		began := time.Now()
		j.play(o.turn, inFlightMax, func(due time.Duration) { j.check(timer.waitUntil(began.Add(due))) })
		time.Sleep(aftermath)
		return j.latencies
	})
	j.cleanUp()
	return nil
}

// inFlightMax is more than a turn of any row sends.
const inFlightMax = 100_000

// play sends the next span of the load, and returns when the servers owe nothing. waitUntil gets times from the start of the span.
func (j *steadyJob) play(span time.Duration, inFlight int, waitUntil func(time.Duration)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, inFlight)
	for {
		next := slices.MinFunc(j.schedules, func(a, b *schedule) int { return int(a.due - b.due) })
		if next.due >= j.clock+span {
			break
		}
		waitUntil(next.due - j.clock)
		slots <- struct{}{}
		number := next.number
		running.Go(func() {
			next.send(number)
			<-slots
		})
		next.advance()
	}
	waitUntil(span)
	j.clock += span
	running.Wait()
	for j.owed.Load() != 0 {
		time.Sleep(time.Millisecond)
	}
}

// fineTimer waits on a timerfd, because time.Sleep wakes up to a millisecond late, and would send the requests of that time at once.
type fineTimer struct {
	descriptor int
	file       *os.File
}

func newFineTimer() (fineTimer, error) {
	descriptor, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK)
	return fineTimer{descriptor, os.NewFile(uintptr(descriptor), "timer")}, err
}

func (t fineTimer) waitUntil(moment time.Time) error {
	wait := time.Until(moment)
	if wait <= 0 {
		return nil
	}
	if err := unix.TimerfdSettime(t.descriptor, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}, nil); err != nil {
		return err
	}
	_, err := t.file.Read(make([]byte, 8))
	return err
}

func (j *steadyJob) check(err error) {
	if err != nil {
		j.plan.fail(err)
	}
}

func (j *steadyJob) record(latency time.Duration) {
	j.results.Lock()
	defer j.results.Unlock()
	j.latencies = append(j.latencies, float64(latency.Microseconds())/1000)
}

// call sends a request. Connection numbers wrap around.
func (j *steadyJob) call(connection int, method string, request []byte) (response []byte) {
	j.check(j.client.connections[connection%j.o.connections].Invoke(context.Background(), method, &request, &response))
	return response
}

// write is a call whose latency is recorded.
func (j *steadyJob) write(connection int, method string, request []byte) []byte {
	sent := time.Now()
	response := j.call(connection, method, request)
	j.record(time.Since(sent))
	return response
}

// watch opens a stream, and returns when the server has created its watches. received gets each event, unless it is nil.
func (j *steadyJob) watch(connection int, received func(event []byte), creates ...[]byte) messageStream {
	var created sync.WaitGroup
	created.Add(len(creates))
	stream, err := j.client.open(connection, watchPath, func(message []byte) []byte {
		visit(message, func(field protowire.Number, _ uint64, content []byte) bool {
			switch field {
			case 3:
				created.Done()
			case 4:
				j.plan.fail(errors.New("a watch was cancelled by the server"))
			case 11:
				if received != nil {
					received(content)
				}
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
