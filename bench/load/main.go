// The load generator of the benchmark. Each client sends one request, waits for the answer and sends the next, except in the
// open loops of steady.go. The same program measures every etcd v3 server.
//
// Protobuf messages are written and read by hand, so the CPU time of a client is mostly that of its gRPC library:
// "grpc-go", which most programs use, or "lean", plain HTTP/2 frames for servers that are faster than grpc-go.
package main

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

// options are the command line: the workload, the number of clients and the duration.
type options struct {
	endpoints      []string
	client         string
	workload       string
	clients        int
	connections    int
	requests       int64
	duration       time.Duration
	keys           int
	nodes          int
	from           int
	valueBytes     int
	limit          int
	backgroundPuts int
	streams        int
	watches        int
	rate           int
	turn           time.Duration
	warmUp         time.Duration
	syncTime       time.Duration
	run            string
	token          string
	reconnect      bool
	tls            *tls.Config
}

// summary is printed at the end of a run, as one line of JSON.
type summary struct {
	Requests       int64       `json:"requests"`
	Errors         int64       `json:"errors"`
	FirstError     string      `json:"firstError"`
	Seconds        float64     `json:"seconds"`
	ResponseBytes  int64       `json:"responseBytes"`
	CPUSeconds     float64     `json:"cpuSeconds"`
	LatencyBuckets [][2]int64  `json:"latencyBuckets"`
	Extra          interface{} `json:"extra,omitempty"`
}

func parseOptions() (options, error) {
	var o options
	var endpoints, caFile, certFile, keyFile string
	flag.StringVar(&endpoints, "endpoints", "127.0.0.1:2379", "comma separated host:port, the first takes the first connection")
	flag.StringVar(&o.client, "client", "grpc-go", "grpc-go or lean")
	flag.StringVar(&o.workload, "workload", "put", "what is asked, see workloads.go, steady_workloads.go, watch.go, lease.go; probe; or slow-disk BACKING MOUNT-POINT")
	flag.IntVar(&o.clients, "clients", 1, "requests in flight at most; in an open loop, only during the warm-up")
	flag.IntVar(&o.connections, "connections", 1, "TCP connections, shared by the clients")
	flag.Int64Var(&o.requests, "requests", 0, "ends after this many, 0: not by count")
	flag.DurationVar(&o.duration, "duration", 10*time.Second, "ends after this time at the latest")
	flag.IntVar(&o.keys, "keys", 10_000, "keys in the store, or to be written")
	flag.IntVar(&o.nodes, "nodes", 1, "nodes of the workload kubernetes")
	flag.IntVar(&o.from, "from", 0, "number of the first key that fill writes")
	flag.IntVar(&o.valueBytes, "value-bytes", 256, "size of a value")
	flag.IntVar(&o.limit, "limit", 0, "keys in a page")
	flag.IntVar(&o.backgroundPuts, "background-puts", 0, "puts of new keys a second beside the measured requests")
	flag.IntVar(&o.streams, "streams", 1, "streams of watches, shared by the connections")
	flag.IntVar(&o.watches, "watches", 1, "watches of each stream")
	flag.IntVar(&o.rate, "rate", 0, "requests of all clients a second, at equal distances; 0: as many as possible")
	flag.DurationVar(&o.turn, "turn", 0, "the load comes in turns of this length, see turns.go; with -rate it is an open loop, see steady.go")
	flag.DurationVar(&o.warmUp, "warm-up", 0, "so much of the load is sent without pauses before the first turn")
	flag.DurationVar(&o.syncTime, "sync-time", time.Millisecond, "time of each sync of slow-disk")
	flag.StringVar(&o.run, "run", "r", "goes into the names of keys that must be new to each run")
	flag.StringVar(&o.token, "token", "", "sent with each request; for put, get and other single answers")
	flag.BoolVar(&o.reconnect, "reconnect", false, "open a new connection for each request; for grpc-go and single answers")
	flag.StringVar(&caFile, "ca", "", "PEM file of the authority of the servers, which then use TLS")
	flag.StringVar(&certFile, "cert", "", "PEM file with a client certificate")
	flag.StringVar(&keyFile, "key", "", "PEM file with its key")
	flag.Parse()
	o.endpoints = strings.Split(endpoints, ",")
	config, err := readTLS(caFile, certFile, keyFile)
	o.tls = config
	return o, err
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0
	}
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func main() {
	o, err := parseOptions()
	if err == nil {
		err = run(o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if o.workload == "probe" {
		return probe(o)
	}
	if o.workload == "slow-disk" {
		return serveSlowDisk(flag.Arg(0), flag.Arg(1), o.syncTime)
	}
	if o.turn > 0 && o.client != "grpc-go" {
		return errors.New("-turn needs grpc-go")
	}
	plan := newPlan(o)
	if o.turn > 0 && o.rate > 0 {
		return runOpenLoop(o, plan)
	}
	// Ends the run if a server stops answering: after twice the duration, plus time for the start.
	plan.watchdog = time.AfterFunc(2*o.duration+30*time.Second, func() {
		fmt.Fprintln(os.Stderr, "load: no end in sight, given up")
		os.Exit(3)
	})
	defer plan.watchdog.Stop()
	if job := newStreamJob(o, plan); job != nil {
		if strings.HasPrefix(o.workload, "hold-") {
			plan.watchdog.Stop()
		}
		if err := driveStreams(o, plan, job); err != nil {
			return err
		}
		return json.NewEncoder(os.Stdout).Encode(plan.summary())
	}
	job, err := newWorkload(o)
	if err != nil {
		return err
	}
	plan.job = job
	plan.stopOnSignal()
	stopBackground := startBackgroundPuts(o)
	defer stopBackground()
	switch o.client {
	case "grpc-go":
		err = driveGrpc(o, plan)
	case "lean":
		if o.rate > 0 || o.reconnect {
			return errors.New("the lean client has no steady rate and no new connections")
		}
		err = driveLean(o, plan)
	default:
		err = fmt.Errorf("no client %q", o.client)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(plan.summary())
}
