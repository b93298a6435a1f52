package main

import (
	"fmt"
	"math/bits"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// subBuckets is the number of buckets for each power of two. Latencies are exact to 1.6 percent.
const subBuckets = 64

// histogram counts latencies in tenths of a microsecond. Buckets for higher values are wider.
type histogram struct{ counts [64 * subBuckets]int64 }

func bucketOf(tenths uint64) int {
	if tenths < subBuckets {
		return int(tenths)
	}
	shift := bits.Len64(tenths) - 7
	return (shift+1)*subBuckets + int(tenths>>shift) - subBuckets
}

// upperBound is the highest value of a bucket, in tenths of a microsecond.
func upperBound(bucket int) int64 {
	if bucket < subBuckets {
		return int64(bucket)
	}
	shift := bucket/subBuckets - 1
	return (int64(bucket%subBuckets+subBuckets)+1)<<shift - 1
}

func (h *histogram) add(latency time.Duration) {
	h.counts[bucketOf(uint64(latency.Nanoseconds()/100))]++
}

// worker holds the results of one client. Clients share nothing while requests are in flight.
type worker struct {
	latencies     histogram
	requests      int64
	errors        int64
	firstError    string
	responseBytes int64
}

func (w *worker) fail(err error) {
	if w.errors == 0 {
		w.firstError = err.Error()
	}
	w.errors++
}

// plan is a run. Each client first sends one request that is not measured, which opens its connection. The clock starts when
// all clients are ready.
type plan struct {
	job      workload
	token    string
	deadline time.Duration
	inTurns  bool
	watchdog *time.Timer
	// left is the number of requests that may still be sent. It is used only if counted is set.
	left    atomic.Int64
	counted bool
	// distance is the time between two requests of all clients together; 0: a client sends its next request after the answer.
	distance  time.Duration
	workers   []*worker
	ready     sync.WaitGroup
	start     chan struct{}
	started   time.Time
	ended     time.Time
	cpuBefore float64
	cpuAfter  float64
	// measuring is for streams: messages that arrive while it is false are not counted.
	measuring atomic.Bool
	// stopped ends the run before its deadline.
	stopped atomic.Bool
}

func newPlan(o options) *plan {
	p := &plan{token: o.token, deadline: o.duration, counted: o.requests > 0, start: make(chan struct{})}
	if o.turn > 0 {
		p.inTurns, p.deadline = true, o.turn
	}
	if o.rate > 0 {
		p.distance = time.Second / time.Duration(o.rate)
	}
	p.left.Store(o.requests)
	for range o.clients {
		p.workers = append(p.workers, &worker{})
	}
	return p
}

// startedLine is printed when the clock starts. The benchmark reads the CPU time of the servers then.
const startedLine = "started"

// release starts the clock when all clients or connections have called ready.Done.
func (p *plan) release() {
	p.ready.Wait()
	fmt.Println(startedLine)
	p.begin()
	close(p.start)
}

func (p *plan) begin() {
	p.cpuBefore = cpuSeconds()
	p.started = time.Now()
}

// measure runs a closed loop once, or once in each turn. The result of a turn is its summary.
func (p *plan) measure(loop func() error) {
	timed := func() {
		if err := loop(); err != nil {
			p.fail(err)
		}
		p.finish()
	}
	if !p.inTurns {
		p.release()
		timed()
		return
	}
	takeTurns(p.watchdog, func() any {
		for _, w := range p.workers {
			*w = worker{errors: w.errors, firstError: w.firstError}
		}
		p.begin()
		timed()
		return p.summary()
	})
}

// fail ends the program after a broken stream, because the expected messages will not arrive.
func (p *plan) fail(err error) {
	fmt.Fprintln(os.Stderr, "load:", err)
	os.Exit(1)
}

func (p *plan) stopOnSignal() {
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	go func() {
		<-terminated
		p.stopped.Store(true)
	}()
}

func (p *plan) finish() {
	p.ended = time.Now()
	p.cpuAfter = cpuSeconds()
}

// turn waits until a client may send its request with this number, and returns the time from which the latency counts. A request
// that is late because the answer before it was slow counts from the time at which it was due.
func (p *plan) turn(client int, number int64, now time.Time) time.Time {
	if p.distance == 0 {
		return now
	}
	due := p.started.Add(time.Duration(number*int64(len(p.workers))+int64(client)) * p.distance)
	if !now.Before(due) {
		return due
	}
	time.Sleep(due.Sub(now))
	return time.Now()
}

// more reports whether another request may be sent at `now`, and counts it.
func (p *plan) more(now time.Time) bool {
	if now.Sub(p.started) >= p.deadline || p.stopped.Load() {
		return false
	}
	return !p.counted || p.left.Add(-1) >= 0
}

func (p *plan) summary() summary {
	s := summary{Seconds: p.ended.Sub(p.started).Seconds(), CPUSeconds: p.cpuAfter - p.cpuBefore}
	var all histogram
	for _, w := range p.workers {
		s.Requests += w.requests
		s.Errors += w.errors
		s.ResponseBytes += w.responseBytes
		if s.FirstError == "" {
			s.FirstError = w.firstError
		}
		for bucket, count := range w.latencies.counts {
			all.counts[bucket] += count
		}
	}
	s.LatencyBuckets = [][2]int64{}
	for bucket, count := range all.counts {
		if count > 0 {
			s.LatencyBuckets = append(s.LatencyBuckets, [2]int64{upperBound(bucket), count})
		}
	}
	return s
}
