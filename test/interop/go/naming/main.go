// Command naming is the other side for tests of services: it registers and finds them with etcd's Go client.
//
//	naming <endpoint> register <service> <host:port>   with a lease, until SIGTERM
//	naming <endpoint> watch <service>                  prints the addresses after each change, in one line
//	naming <endpoint> call <service>                   calls the service through Go's resolver; it must be a member
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const (
	callTimeout = 30 * time.Second
	// Seconds. The lease is revoked at the end.
	leaseTTL = 60
)

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{os.Args[1]}, Logger: zap.NewNop()})
	must(err)
	switch service := os.Args[3]; os.Args[2] {
	case "register":
		register(client, service, os.Args[4])
	case "watch":
		watch(client, service)
	case "call":
		call(client, service)
	}
}

func register(client *clientv3.Client, service, address string) {
	ctx := context.Background()
	// The signal can come as soon as the service is visible.
	stopped, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	manager, err := endpoints.NewManager(client, service)
	must(err)
	lease, err := client.Grant(ctx, leaseTTL)
	must(err)
	endpoint := endpoints.Endpoint{Addr: address, Metadata: map[string]string{"zone": "a"}}
	must(manager.AddEndpoint(ctx, service+"/"+address, endpoint, clientv3.WithLease(lease.ID)))
	<-stopped.Done()
	_, err = client.Revoke(ctx, lease.ID)
	must(err)
}

func watch(client *clientv3.Client, service string) {
	manager, err := endpoints.NewManager(client, service)
	must(err)
	changes, err := manager.NewWatchChannel(context.Background())
	must(err)
	addresses := map[string]string{}
	for updates := range changes {
		for _, update := range updates {
			if update.Op == endpoints.Add {
				addresses[update.Key] = update.Endpoint.Addr
			} else {
				delete(addresses, update.Key)
			}
		}
		shown := []string{}
		for _, address := range addresses {
			shown = append(shown, address)
		}
		slices.Sort(shown)
		fmt.Println(strings.Join(shown, " "))
	}
}

func call(client *clientv3.Client, service string) {
	builder, err := resolver.NewBuilder(client)
	must(err)
	conn, err := grpc.NewClient("etcd:///"+service, grpc.WithResolvers(builder),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(err)
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	status, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}, grpc.WaitForReady(true))
	must(err)
	fmt.Println(status.Version)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
