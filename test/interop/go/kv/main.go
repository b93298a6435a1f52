// Command kv lets a program in another language use Go's client. It prints the address at which it listens. Each POST has a
// request as JSON, and the answer is JSON too, one line for each answer of a watch. Requests for the same endpoints and
// user share a client, as in most programs.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc/metadata"
)

type request struct {
	Endpoints   []string    `json:"endpoints"`
	Credentials credentials `json:"credentials"`
	// For all but watch.
	TimeoutMs int64 `json:"timeoutMs"`
	// range, put, txn, watch, lease or lock.
	Kind         string `json:"kind"`
	Key          string `json:"key"`
	Value        string `json:"value"`
	Prefix       bool   `json:"prefix"`
	Serializable bool   `json:"serializable"`
	// For txn: revisions of the last changes that are expected, keys to write then, and keys to read in any case.
	Unchanged map[string]int64  `json:"unchanged"`
	Puts      map[string]string `json:"puts"`
	Gets      []string          `json:"gets"`
	// For watch.
	RangeEnd      string `json:"rangeEnd"`
	StartRevision int64  `json:"startRevision"`
	// The watch shares its stream with others, and asks for no progress.
	Passive bool `json:"passive"`
	// For lease and lock.
	TTLSeconds int64 `json:"ttlSeconds"`
}

// credentials are empty for a cluster without TLS or users.
type credentials struct {
	CaPem    string `json:"caPem"`
	CertPem  string `json:"certPem"`
	KeyPem   string `json:"keyPem"`
	User     string `json:"user"`
	Password string `json:"password"`
}

type pair struct {
	Key         string `json:"key"`
	Value       string `json:"value"`
	ModRevision int64  `json:"modRevision"`
}

type answer struct {
	Revision  int64  `json:"revision"`
	Succeeded bool   `json:"succeeded"`
	Pairs     []pair `json:"pairs"`
}

type event struct {
	Type string `json:"type"`
	Pair *kv    `json:"pair"`
	// Nil if there was none, or if its revision was compacted.
	Previous *kv `json:"previous"`
}

type kv struct {
	Key            string `json:"key"`
	Value          string `json:"value"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	Version        int64  `json:"version"`
}

type watchAnswer struct {
	Revision        int64   `json:"revision"`
	Created         bool    `json:"created"`
	Canceled        bool    `json:"canceled"`
	CompactRevision int64   `json:"compactRevision"`
	Events          []event `json:"events"`
	Error           string  `json:"error,omitempty"`
}

// progressInterval is short, so that a reader soon knows that nothing is missing.
const progressInterval = 500 * time.Millisecond

// dialTimeout is also for the log-in.
const dialTimeout = 5 * time.Second

// retiredTime is how long a client is used after another one has taken its place.
const retiredTime = 30 * time.Second

// watches counts those that were begun.
var watches atomic.Int64

type openClient struct {
	client      *clientv3.Client
	credentials credentials
}

type clients struct {
	mu          sync.Mutex
	byEndpoints map[string]openClient
}

func main() {
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve() error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Println(listener.Addr())
	return http.Serve(listener, &clients{byEndpoints: map[string]openClient{}})
}

// of returns a client with these credentials, and a new one after they have changed.
func (c *clients) of(endpoints []string, wanted credentials) (*clientv3.Client, error) {
	name := wanted.User + "@" + strings.Join(endpoints, ",")
	c.mu.Lock()
	last, ok := c.byEndpoints[name]
	c.mu.Unlock()
	if ok && last.credentials == wanted {
		return last.client, nil
	}
	config, err := wanted.config()
	if err != nil {
		return nil, err
	}
	config.Endpoints = endpoints
	client, err := clientv3.New(config)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if last, ok := c.byEndpoints[name]; ok {
		time.AfterFunc(retiredTime, func() { _ = last.client.Close() })
	}
	c.byEndpoints[name] = openClient{client, wanted}
	return client, nil
}

func (c credentials) config() (clientv3.Config, error) {
	config := clientv3.Config{
		Username: c.User, Password: c.Password, DialTimeout: dialTimeout, Logger: zap.NewNop(),
	}
	if c.CaPem == "" {
		return config, nil
	}
	pair, err := tls.X509KeyPair([]byte(c.CertPem), []byte(c.KeyPem))
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM([]byte(c.CaPem))
	config.TLS = &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{pair}}
	return config, err
}

// ServeHTTP answers a failed call with status 503 and the error.
func (c *clients) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var req request
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if req.Kind == "lease" {
		if err := req.holdLease(r.Context(), w); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
		return
	}
	client, err := c.of(req.Endpoints, req.Credentials)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if req.Kind == "watch" {
		req.watch(r.Context(), client, w)
		return
	}
	if req.Kind == "lock" {
		req.holdLock(r.Context(), client, w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), time.Duration(req.TimeoutMs)*time.Millisecond)
	defer cancel()
	result, err := req.send(ctx, client)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	// The caller may be gone, and then it has no answer.
	_ = json.NewEncoder(w).Encode(result)
}

func (r *request) send(ctx context.Context, client *clientv3.Client) (*answer, error) {
	switch r.Kind {
	case "range":
		options := []clientv3.OpOption{}
		if r.Prefix {
			options = append(options, clientv3.WithPrefix())
		}
		if r.Serializable {
			options = append(options, clientv3.WithSerializable())
		}
		got, err := client.Get(ctx, r.Key, options...)
		if err != nil {
			return nil, err
		}
		return &answer{got.Header.Revision, true, pairs(got.Kvs)}, nil
	case "put":
		put, err := client.Put(ctx, r.Key, r.Value)
		if err != nil {
			return nil, err
		}
		return &answer{put.Header.Revision, true, pairs(nil)}, nil
	case "txn":
		return r.commit(ctx, client)
	}
	return nil, fmt.Errorf("no request %q", r.Kind)
}

func (r *request) commit(ctx context.Context, client *clientv3.Client) (*answer, error) {
	var conditions []clientv3.Cmp
	for key, revision := range r.Unchanged {
		conditions = append(conditions, clientv3.Compare(clientv3.ModRevision(key), "=", revision))
	}
	var writes, reads []clientv3.Op
	for key, value := range r.Puts {
		writes = append(writes, clientv3.OpPut(key, value))
	}
	for _, key := range r.Gets {
		reads = append(reads, clientv3.OpGet(key))
	}
	done, err := client.Txn(ctx).If(conditions...).Then(append(writes, reads...)...).Else(reads...).Commit()
	if err != nil {
		return nil, err
	}
	found := pairs(nil)
	for _, response := range done.Responses {
		if got := response.GetResponseRange(); got != nil {
			found = append(found, pairs(got.Kvs)...)
		}
	}
	return &answer{done.Header.Revision, done.Succeeded, found}, nil
}

func pairs(kvs []*mvccpb.KeyValue) []pair {
	found := make([]pair, 0, len(kvs))
	for _, kv := range kvs {
		found = append(found, pair{string(kv.Key), string(kv.Value), kv.ModRevision})
	}
	return found
}

// holdLease sends the head of the response when the lease is granted, and ends the response when the lease is lost.
// It has its own client, because all leases of one client share a stream. A key, if given, is attached to the lease.
func (r *request) holdLease(ctx context.Context, w http.ResponseWriter) error {
	config, err := r.Credentials.config()
	if err != nil {
		return err
	}
	config.Endpoints = r.Endpoints
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	defer client.Close()
	granting, cancel := context.WithTimeout(ctx, time.Duration(r.TimeoutMs)*time.Millisecond)
	defer cancel()
	lease, err := client.Grant(granting, r.TTLSeconds)
	if err != nil {
		return err
	}
	if r.Key != "" {
		if _, err := client.Put(granting, r.Key, "", clientv3.WithLease(lease.ID)); err != nil {
			return err
		}
	}
	renewals, err := client.KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	w.(http.Flusher).Flush()
	for range renewals {
	}
	return nil
}

// holdLock sends the head of the response when it has a session and a line when it has the lock. The response ends when either is lost.
func (r *request) holdLock(ctx context.Context, client *clientv3.Client, w http.ResponseWriter) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(r.TTLSeconds)), concurrency.WithContext(ctx))
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.(http.Flusher).Flush()
	lines := json.NewEncoder(w)
	if err := concurrency.NewMutex(session, r.Key).Lock(session.Ctx()); err != nil {
		_ = lines.Encode(map[string]string{"error": err.Error()})
		return
	}
	_ = lines.Encode(map[string]bool{"held": true})
	w.(http.Flusher).Flush()
	<-session.Done()
}

// watch ends when the caller is gone, or when the server cancels it.
func (r *request) watch(ctx context.Context, client *clientv3.Client, w http.ResponseWriter) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// A watch that asks for progress has its own stream. In a shared one, etcd may announce a new watch before an answer about the
	// progress of the older ones, and the client takes that for the new one's too.
	var progress <-chan time.Time
	if !r.Passive {
		ctx = metadata.AppendToOutgoingContext(ctx, "watch", strconv.FormatInt(watches.Add(1), 10))
		progress = time.Tick(progressInterval)
	}
	answers := client.Watch(ctx, r.Key, clientv3.WithRange(r.RangeEnd), clientv3.WithRev(r.StartRevision),
		clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	lines := json.NewEncoder(w)
	for {
		select {
		case <-progress:
			// Without a connection there is no progress, and the next request may have more luck.
			_ = client.RequestProgress(ctx)
		case answer, ok := <-answers:
			if !ok || lines.Encode(watchAnswerOf(answer)) != nil {
				return
			}
			w.(http.Flusher).Flush()
		}
	}
}

func watchAnswerOf(answer clientv3.WatchResponse) watchAnswer {
	events := make([]event, 0, len(answer.Events))
	for _, one := range answer.Events {
		events = append(events, event{strings.ToLower(one.Type.String()), kvOf(one.Kv), kvOf(one.PrevKv)})
	}
	failure := ""
	if err := answer.Err(); err != nil {
		failure = err.Error()
	}
	return watchAnswer{answer.Header.Revision, answer.Created, answer.Canceled, answer.CompactRevision, events, failure}
}

func kvOf(pair *mvccpb.KeyValue) *kv {
	if pair == nil {
		return nil
	}
	return &kv{string(pair.Key), string(pair.Value), pair.CreateRevision, pair.ModRevision, pair.Version}
}
