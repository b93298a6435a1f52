package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// command runs the arguments after the first -count times, and the first is the file for their output. The benchmark does not start them
// itself, because the fork of a large process would add milliseconds to each.
func command() {
	timed(func() {
		for range *count {
			program := exec.Command(flag.Arg(1), flag.Args()[2:]...)
			output := must(os.Create(flag.Arg(0)))
			program.Stdout, program.Stderr = output, os.Stderr
			program.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			check(program.Run())
			output.Close()
		}
	})
}

// The other jobs of this file are what a user of etcd would write in place of a command that only quorate has.

func byHand(work func(client *clientv3.Client, output io.Writer)) {
	output := bufio.NewWriter(os.Stdout)
	work(dial(0, tlsConfig()), output)
	check(output.Flush())
}

// history prints all values of the key -prefix, the newest first.
func history() {
	byHand(func(client *clientv3.Client, output io.Writer) {
		for at := int64(0); ; {
			pair := must(client.Get(ctx, *prefix, clientv3.WithRev(at))).Kvs[0]
			fmt.Fprintf(output, "%d %s %s\n", pair.ModRevision, pair.Key, pair.Value)
			if at = pair.ModRevision - 1; pair.Version == 1 {
				return
			}
		}
	})
}

// changes prints the -keys changes of the prefix.
func changes() {
	byHand(func(client *clientv3.Client, output io.Writer) {
		receive(client.Watch(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithRev(1)), *keys, func(event *clientv3.Event) {
			fmt.Fprintf(output, "%d %s %s\n", event.Kv.ModRevision, event.Type, event.Kv.Key)
		})
	})
}

func undo() {
	byHand(func(client *clientv3.Client, _ io.Writer) {
		var operations []clientv3.Op
		for _, pair := range must(client.Get(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithRev(*revision-1))).Kvs {
			operations = append(operations, clientv3.OpPut(string(pair.Key), string(pair.Value)))
		}
		commitAll(client, operations)
	})
}

// rename moves the prefix to that of the argument.
func rename() {
	byHand(func(client *clientv3.Client, _ io.Writer) {
		var operations []clientv3.Op
		for _, pair := range must(client.Get(ctx, *prefix, clientv3.WithPrefix())).Kvs {
			key := string(pair.Key)
			operations = append(operations, clientv3.OpPut(flag.Arg(0)+strings.TrimPrefix(key, *prefix), string(pair.Value)), clientv3.OpDelete(key))
		}
		commitAll(client, operations)
	})
}

// importFile writes the JSON lines of the file in the argument.
func importFile() {
	byHand(func(client *clientv3.Client, _ io.Writer) {
		var operations []clientv3.Op
		for lines := json.NewDecoder(must(os.Open(flag.Arg(0)))); lines.More(); {
			var pair struct{ Key, Value string }
			check(lines.Decode(&pair))
			operations = append(operations, clientv3.OpPut(pair.Key, pair.Value))
		}
		commitAll(client, operations)
	})
}

// size prints the bytes of the prefix.
func size() {
	byHand(func(client *clientv3.Client, output io.Writer) {
		sum := 0
		for _, pair := range must(client.Get(ctx, *prefix, clientv3.WithPrefix())).Kvs {
			sum += len(pair.Key) + len(pair.Value)
		}
		fmt.Fprintln(output, *prefix, sum)
	})
}
