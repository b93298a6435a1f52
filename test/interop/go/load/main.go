// Command load is a client that must not notice when members stop. It puts and reads new keys at a fixed rate, watches
// them, and holds a lock. At SIGTERM it begins no more puts, and prints a report as JSON when all are answered.
//
// Keys are go/<number>, counted from 0, and each value is its key. So a put that was applied twice has version 2.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	prefix = "go/"
	// Longer than the time limit of the servers, so that an error has the server's words.
	callTimeout = 15 * time.Second
	// Seconds.
	leaseTTL = 5
)

type load struct {
	client *clientv3.Client

	mu sync.Mutex
	// These three are the report.
	Puts      int      `json:"puts"`
	Errors    []string `json:"errors"`
	LongestMs int64    `json:"longestMs"`
}

func main() {
	endpoints := flag.String("endpoints", "", "host:port of each member, comma-separated")
	rate := flag.Int("rate", 100, "puts each second")
	flag.Parse()
	ended, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	client, err := clientv3.New(clientv3.Config{
		Endpoints: strings.Split(*endpoints, ","),
		Logger:    zap.NewNop(),
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	load := &load{client: client, Errors: []string{}}
	load.run(*rate, ended)
	if err := json.NewEncoder(os.Stdout).Encode(load); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (l *load) run(rate int, ended context.Context) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	checkLock := l.lock(ctx)
	// Kubernetes watches in this way: the server ends such a watch if it has no leader.
	events := l.client.Watch(clientv3.WithRequireLeader(ctx), prefix, clientv3.WithPrefix(), clientv3.WithRev(1))
	watched := make(chan int)
	go func() { watched <- l.watch(events) }()
	l.putAtRate(rate, ended)
	checkLock()
	if _, err := l.client.Put(ctx, prefix, "the watch ends here"); err != nil {
		l.fail("last put", err)
		return
	}
	if count := <-watched; count != l.Puts {
		l.fail("watch", fmt.Errorf("%d events for %d keys", count, l.Puts))
	}
}

// putAtRate does not wait for the answer to one put before it begins the next.
func (l *load) putAtRate(rate int, ended context.Context) {
	ticks := time.NewTicker(time.Second / time.Duration(rate))
	defer ticks.Stop()
	var puts sync.WaitGroup
	defer puts.Wait()
	for ; ; l.Puts++ {
		select {
		case <-ended.Done():
			return
		case <-ticks.C:
			key := fmt.Sprintf("%s%08d", prefix, l.Puts)
			puts.Go(func() { l.put(key) })
		}
	}
}

func (l *load) put(key string) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	started := time.Now()
	_, err := l.client.Put(ctx, key, key)
	tookMs := time.Since(started).Milliseconds()
	if err != nil {
		l.fail(fmt.Sprintf("put %s after %d ms", key, tookMs), err)
		return
	}
	answer, err := l.client.Get(ctx, key)
	if err != nil {
		l.fail("get "+key, err)
	} else if answer.Count != 1 {
		l.fail("get "+key, fmt.Errorf("not found after its put"))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.LongestMs = max(l.LongestMs, tookMs)
}

// watch returns the number of events before that of the last put. Each must have its own key and a later revision.
func (l *load) watch(events clientv3.WatchChan) int {
	seen := map[string]bool{}
	var revision int64
	for answer := range events {
		if err := answer.Err(); err != nil {
			l.fail("watch", err)
		}
		for _, event := range answer.Events {
			key := string(event.Kv.Key)
			if key == prefix {
				return len(seen)
			}
			if seen[key] || event.Kv.ModRevision <= revision {
				l.fail("watch", fmt.Errorf("%s comes twice or too late", key))
			}
			seen[key] = true
			revision = event.Kv.ModRevision
		}
	}
	return len(seen)
}

// lock takes a lock, and fails if it is lost before the result is called.
func (l *load) lock(ctx context.Context) (check func()) {
	session, err := concurrency.NewSession(l.client, concurrency.WithTTL(leaseTTL))
	if err != nil {
		l.fail("session", err)
		return func() {}
	}
	mutex := concurrency.NewMutex(session, "lock")
	if err := mutex.Lock(ctx); err != nil {
		l.fail("lock", err)
	}
	return func() {
		select {
		case <-session.Done():
			l.fail("lock", fmt.Errorf("its lease is lost"))
		default:
			answer, err := l.client.Txn(ctx).If(mutex.IsOwner()).Commit()
			if err != nil {
				l.fail("lock", err)
			} else if !answer.Succeeded {
				l.fail("lock", fmt.Errorf("lost"))
			}
		}
	}
}

func (l *load) fail(what string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Errors = append(l.Errors, fmt.Sprintf("%s: %v", what, err))
}
