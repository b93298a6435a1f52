// Package compat tests a cluster with etcd's own Go client. The environment describes the cluster:
//
// - QUORATE_COMPAT_ENDPOINTS: host:port of each member, comma-separated
// - QUORATE_COMPAT_VERSION: the version that the server reports
// - QUORATE_COMPAT_CA, _CERT and _KEY: PEM files, if the cluster uses TLS
//
// A test whose name ends in _Since3_7 needs that version. The runner skips it for an older server. A test whose
// name ends in _WrongInEtcd3_7 or _WrongInEtcd fails with that version of etcd, or with every version, because of
// a bug that etcd's next release corrects. The runner skips it there.
package compat

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

// Only ends what hangs: other work on the machine must not fail a test.
const callTimeout = 60 * time.Second

var (
	endpoints     []string
	serverVersion [2]int
	// Nil if the members use plain TCP.
	tlsConfig *tls.Config
)

func TestMain(m *testing.M) {
	for endpoint := range strings.SplitSeq(os.Getenv("QUORATE_COMPAT_ENDPOINTS"), ",") {
		if endpoint != "" {
			endpoints = append(endpoints, endpoint)
		}
	}
	version := os.Getenv("QUORATE_COMPAT_VERSION")
	_, err := fmt.Sscanf(version, "%d.%d", &serverVersion[0], &serverVersion[1])
	if len(endpoints) == 0 || err != nil {
		fmt.Fprintln(os.Stderr, "set QUORATE_COMPAT_ENDPOINTS and QUORATE_COMPAT_VERSION")
		os.Exit(2)
	}
	if os.Getenv("QUORATE_COMPAT_CA") != "" {
		info := transport.TLSInfo{
			TrustedCAFile: os.Getenv("QUORATE_COMPAT_CA"),
			CertFile:      os.Getenv("QUORATE_COMPAT_CERT"),
			KeyFile:       os.Getenv("QUORATE_COMPAT_KEY"),
		}
		if tlsConfig, err = info.ClientConfig(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
	}
	os.Exit(m.Run())
}

// clientURL returns the client URL that the member at an endpoint advertises.
func clientURL(endpoint string) string {
	if tlsConfig != nil {
		return "https://" + endpoint
	}
	return "http://" + endpoint
}

// repeats returns how often a test repeats what it does: `long` in `npm run compat`, a third of it in `npm run test:all`.
func repeats(long int) int {
	if testing.Short() {
		return (long + 2) / 3
	}
	return long
}

func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
	t.Cleanup(cancel)
	return ctx
}

// newClient returns a client that sends each call to the next member in turn. Guarantees of the cluster must
// hold whichever member responds.
func newClient(t *testing.T) *clientv3.Client {
	t.Helper()
	return dialClient(t, endpoints)
}

// newClientAt returns a client of a single member.
func newClientAt(t *testing.T, member int) *clientv3.Client {
	t.Helper()
	return dialClient(t, []string{endpoints[member%len(endpoints)]})
}

func dialClient(t *testing.T, to []string) *clientv3.Client {
	t.Helper()
	return dialUser(t, to, "")
}

// dialAs returns a client of all members with the name and password of a user.
func dialAs(t *testing.T, user string) *clientv3.Client {
	t.Helper()
	return dialUser(t, endpoints, user)
}

// dialUser returns a client without a name if `user` is empty.
func dialUser(t *testing.T, to []string, user string) *clientv3.Client {
	t.Helper()
	config := configOf(to)
	if user != "" {
		config.Username, config.Password = user, password
	}
	client, err := clientv3.New(config)
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func configOf(to []string) clientv3.Config {
	return clientv3.Config{
		Endpoints:          to,
		DialTimeout:        callTimeout,
		MaxCallSendMsgSize: 16 << 20,
		Logger:             zap.NewNop(),
		TLS:                tlsConfig,
	}
}

// rawKV returns the generated stub, without the checks, retries and changes of the client library.
func rawKV(t *testing.T) pb.KVClient {
	t.Helper()
	return pb.NewKVClient(dialRaw(t, 0))
}

func dialRaw(t *testing.T, member int) *grpc.ClientConn {
	t.Helper()
	security := insecure.NewCredentials()
	if tlsConfig != nil {
		security = credentials.NewTLS(tlsConfig)
	}
	conn, err := grpc.NewClient("passthrough:///"+endpoints[member%len(endpoints)],
		grpc.WithTransportCredentials(security),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(64<<20), grpc.MaxCallRecvMsgSize(64<<20)))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// space returns a key prefix that no other test uses.
func space(t *testing.T) string {
	return t.Name() + "/"
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("unexpected error: %v", err)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func wantStatus(t *testing.T, err error, code codes.Code, text string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s %q", code, text)
	}
	got := status.Convert(err)
	if got.Code() != code || got.Message() != text {
		t.Fatalf("got %s %q, want %s %q", got.Code(), got.Message(), code, text)
	}
}

func put(t *testing.T, c *clientv3.Client, key, value string, opts ...clientv3.OpOption) int64 {
	t.Helper()
	answer, err := c.Put(testContext(t), key, value, opts...)
	must(t, err)
	return answer.Header.Revision
}

func get(t *testing.T, c *clientv3.Client, key string, opts ...clientv3.OpOption) *clientv3.GetResponse {
	t.Helper()
	answer, err := c.Get(testContext(t), key, opts...)
	must(t, err)
	return answer
}

// remove deletes a key that is outside of the test's own prefix.
func remove(t *testing.T, c *clientv3.Client, key string) {
	t.Helper()
	_, err := c.Delete(testContext(t), key)
	must(t, err)
}

// currentRevision returns the store's revision from a linearizable read.
func currentRevision(t *testing.T, c *clientv3.Client) int64 {
	t.Helper()
	return get(t, c, "no such key").Header.Revision
}

// keysOf returns the keys of a response without `prefix`, in their order.
func keysOf(answer *clientv3.GetResponse, prefix string) string {
	names := make([]string, 0, len(answer.Kvs))
	for _, kv := range answer.Kvs {
		names = append(names, strings.TrimPrefix(string(kv.Key), prefix))
	}
	return strings.Join(names, " ")
}

func wantRange(t *testing.T, prefix string, answer *clientv3.GetResponse, keys string, count int64, more bool) {
	t.Helper()
	equal(t, "keys", keysOf(answer, prefix), keys)
	equal(t, "count", answer.Count, count)
	equal(t, "more", answer.More, more)
}
