package main

import (
	"slices"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// pageKeys is the default of kubectl and client-go.
	pageKeys = 500
	// txnOperations is below etcd's default limit of 128.
	txnOperations = 100
)

func commitAll(client *clientv3.Client, operations []clientv3.Op) {
	for batch := range slices.Chunk(operations, txnOperations) {
		must(client.Txn(ctx).Then(batch...).Commit())
	}
}

func putsOf(from, total int, options ...clientv3.OpOption) (operations []clientv3.Op) {
	for number := from; number < from+total; number++ {
		operations = append(operations, clientv3.OpPut(keyOf(number), valueOf(number), options...))
	}
	return operations
}

func put() {
	text()
	repeat(func(client *clientv3.Client, number int) {
		number = scrambled(number, *count)
		must(client.Put(ctx, keyOf(number), valueOf(number)))
	})
	expectKeys(*count)
}

// get and the lists read the -keys keys that put has written.
func get() {
	text()
	repeat(func(client *clientv3.Client, number int) {
		number = scrambled(number, *keys)
		found := must(client.Get(ctx, keyOf(number))).Kvs
		expect(len(found) == 1 && string(found[0].Value) == valueOf(number), "a wrong value of %s", keyOf(number))
	})
}

func deleteEach() {
	commitAll(connect(0), putsOf(0, *count))
	repeat(func(client *clientv3.Client, number int) { must(client.Delete(ctx, keyOf(number))) })
	expectKeys(0)
}

func deletePrefix() {
	commitAll(connect(0), putsOf(0, *keys))
	repeat(func(client *clientv3.Client, _ int) { must(client.Delete(ctx, *prefix, clientv3.WithPrefix())) })
	expectKeys(0)
}

func txn() {
	text()
	repeat(func(client *clientv3.Client, number int) {
		must(client.Txn(ctx).Then(putsOf(number**keys, *keys)...).Commit())
	})
	expectKeys(*count * *keys)
}

// compareAndPut updates as Kubernetes does. Each client has its own key.
func compareAndPut() {
	text()
	all, revisions := newCrowd(*clients, clientsPerConnection), make([]int64, *clients)
	timed(func() {
		all.share(*count, func(client, number int) {
			key := keyOf(client)
			unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revisions[client])
			response := must(all[client].Txn(ctx).If(unchanged).Then(clientv3.OpPut(key, valueOf(number))).Else(clientv3.OpGet(key)).Commit())
			expect(response.Succeeded, "the update of %s failed", key)
			revisions[client] = response.Header.Revision
		})
	})
}

// repeatList checks the length of each list, and the whole of the last one after the clock has stopped.
func repeatList(value func(int) string, read func(*clientv3.Client) []*mvccpb.KeyValue) {
	var found []*mvccpb.KeyValue
	repeat(func(client *clientv3.Client, _ int) {
		found = read(client)
		expect(len(found) == *keys, "%d keys in place of %d", len(found), *keys)
	})
	for number, pair := range found {
		expect(string(pair.Key) == keyOf(number) && string(pair.Value) == value(number), "%s is wrong in the list", pair.Key)
	}
}

func list() {
	repeatList(valueOf, func(client *clientv3.Client) []*mvccpb.KeyValue {
		return must(client.Get(ctx, *prefix, clientv3.WithPrefix())).Kvs
	})
}

func keysOnly() {
	repeatList(func(int) string { return "" }, func(client *clientv3.Client) []*mvccpb.KeyValue {
		return must(client.Get(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())).Kvs
	})
}

func pages() {
	repeatList(valueOf, func(client *clientv3.Client) (found []*mvccpb.KeyValue) {
		end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(*prefix))
		for from, first := *prefix, int64(0); ; from = string(found[len(found)-1].Key) + "\x00" {
			page := must(client.Get(ctx, from, end, clientv3.WithLimit(pageKeys), clientv3.WithRev(first)))
			if found = append(found, page.Kvs...); !page.More {
				return found
			}
			if first == 0 {
				first = page.Header.Revision
			}
		}
	})
}

func countKeys() {
	repeat(func(client *clientv3.Client, _ int) {
		found := must(client.Get(ctx, *prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
		expect(found == int64(*keys), "counted %d keys of %d", found, *keys)
	})
}

// compact removes -keys old values, and waits until they are gone from the store.
func compact() {
	writer := connect(0)
	for range 2 {
		commitAll(writer, putsOf(0, *keys))
	}
	newest := must(writer.Get(ctx, *prefix)).Header.Revision
	repeat(func(client *clientv3.Client, _ int) {
		must(client.Compact(ctx, newest, clientv3.WithCompactPhysical()))
	})
	_, err := writer.Get(ctx, *prefix, clientv3.WithRev(newest-1))
	expect(err != nil, "a compacted revision can be read")
	expectKeys(*keys)
}

// hash writes a key before each call, so that a member cannot answer from an earlier one.
func hash() {
	var last uint32
	repeat(func(client *clientv3.Client, number int) {
		must(client.Put(ctx, keyOf(0), keyOf(number)))
		found := must(client.HashKV(ctx, client.Endpoints()[0], 0)).Hash
		expect(found != last, "the hash is the same after a put")
		last = found
	})
}

func defragment() {
	repeat(func(client *clientv3.Client, _ int) { must(client.Defragment(ctx, client.Endpoints()[0])) })
	expectKeys(*keys)
}
