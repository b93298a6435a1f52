// The jobs of the wide table that use etcd's Go client. A job prepares its keys, does its work in `timed`, and checks the result.
// A wrong or failed answer ends the program with status 1.
package main

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	name      = flag.String("job", "", "one of the names in jobs")
	endpoints = flag.String("endpoints", "", "comma separated host:port, the leader first")
	prefix    = flag.String("prefix", "", "of the job's keys")
	count     = flag.Int("count", 1, "repetitions, shared by the clients")
	clients   = flag.Int("clients", 1, "clients that work at the same time")
	keys      = flag.Int("keys", 1, "keys below the prefix, or in one request")
	bytes     = flag.Int("bytes", 256, "size of a value")
	watches   = flag.Int("watches", 1, "watches of the same keys")
	revision  = flag.Int64("revision", 0, "the revision to undo")
	password  = flag.String("password", "", "of the user root")
	caFile    = flag.String("ca", "", "PEM file of the servers' CA, which then use TLS")
	certFile  = flag.String("cert", "", "PEM file with a client certificate")
	keyFile   = flag.String("key", "", "PEM file with its key")
	waits     = flag.Bool("wait", false, "print ready before the work and done after it, and wait for SIGUSR1 after each")
)

var jobs = map[string]func(){
	"put": put, "get": get, "delete": deleteEach, "delete-prefix": deletePrefix, "txn": txn, "compare-and-put": compareAndPut,
	"list": list, "keys-only": keysOnly, "count": countKeys, "pages": pages,
	"compact": compact, "hash": hash, "defragment": defragment,
	"watch": watch, "replay": replay, "replay-txns": replayTxns, "lease": lease, "keep-alive": keepAlive, "revoke": revoke,
	"stm": stm, "lock": lock, "elect": elect,
	"login": login, "connect": connectAndGet, "handshake": handshake,
	"history": history, "changes": changes, "undo": undo, "rename": rename, "import": importFile, "size": size,
	"command": command,
}

const clientsPerConnection = 10

var ctx = context.Background()

func main() {
	flag.Parse()
	job, known := jobs[*name]
	expect(known, "no job %q", *name)
	job()
}

func expect(holds bool, format string, values ...any) {
	if !holds {
		fmt.Fprintf(os.Stderr, format+"\n", values...)
		os.Exit(1)
	}
}

func check(err error) { expect(err == nil, "%v", err) }

func must[Result any](result Result, err error) Result {
	check(err)
	return result
}

// timed lets the benchmark read its clock and the members' CPU time right before and after the work.
func timed(work func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	pause := func(line string) {
		if *waits {
			fmt.Println(line)
			<-signals
		}
	}
	pause("ready")
	work()
	pause("done")
}

// tlsConfig is nil for plain TCP.
func tlsConfig() *tls.Config {
	if *caFile == "" {
		return nil
	}
	return must(transport.TLSInfo{TrustedCAFile: *caFile, CertFile: *certFile, KeyFile: *keyFile}.ClientConfig())
}

// dial connects to one member. The numbers go to the members in turn.
func dial(number int, security *tls.Config) *clientv3.Client {
	all := strings.Split(*endpoints, ",")
	config := clientv3.Config{Endpoints: []string{all[number%len(all)]}, TLS: security, Logger: zap.NewNop()}
	if *password != "" {
		config.Username, config.Password = "root", *password
	}
	return must(clientv3.New(config))
}

// connect returns a client whose connection is open.
func connect(number int) *clientv3.Client {
	client := dial(number, tlsConfig())
	must(client.Get(ctx, "absent"))
	return client
}

// crowd has the connection of each client.
type crowd []*clientv3.Client

func newCrowd(size, perConnection int) crowd {
	all := make(crowd, size)
	for at := range all {
		if at%perConnection == 0 {
			all[at] = connect(at / perConnection)
		} else {
			all[at] = all[at-1]
		}
	}
	return all
}

// share calls step once for each number below total. Each client waits for its step before it takes the next number.
func (c crowd) share(total int, step func(client, number int)) {
	var taken atomic.Int64
	var ended sync.WaitGroup
	for client := range c {
		ended.Go(func() {
			for number := int(taken.Add(1)) - 1; number < total; number = int(taken.Add(1)) - 1 {
				step(client, number)
			}
		})
	}
	ended.Wait()
}

// repeat times -count steps of -clients clients.
func repeat(step func(client *clientv3.Client, number int)) {
	all := newCrowd(*clients, clientsPerConnection)
	timed(func() { all.share(*count, func(client, number int) { step(all[client], number) }) })
}

func keyOf(number int) string { return fmt.Sprintf("%s%09d", *prefix, number) }

// scrambled returns every number below total once, in mixed order. The stride is a prime above every total.
func scrambled(number, total int) int { return number * 7_368_787 % total }

const valueOffsets = 1 << 18

var text = sync.OnceValue(func() string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
	random := rand.New(rand.NewPCG(1, 2))
	all := make([]byte, valueOffsets+*bytes)
	for at := range all {
		all[at] = letters[random.IntN(len(letters))]
	}
	return string(all)
})

// valueOf differs between neighbouring keys, so that a store cannot compress them away.
func valueOf(number int) string { return text()[scrambled(number, valueOffsets):][:*bytes] }

func expectKeys(wanted int) {
	found := must(connect(0).Get(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
	expect(found == int64(wanted), "%d keys in place of %d", found, wanted)
}
