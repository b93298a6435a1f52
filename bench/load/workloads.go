package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
)

// workload makes the requests and checks the answers of all clients. Calls for one client never overlap.
type workload interface {
	method() string
	// streams reports whether the answer is a stream of messages. They are passed to answer one by one.
	streams() bool
	// next appends the next request of a client to buffer.
	next(client int, buffer []byte) []byte
	// answer checks one message of the answer.
	answer(client int, message []byte) error
}

// finalCheck is implemented by workloads that can check an answer only when it is complete.
type finalCheck interface{ checkEnd(client int) error }

const (
	prefix    = "/bench/key/"
	casPrefix = "/bench/cas/"
)

func keyOf(number int) string { return fmt.Sprintf("%s%09d", prefix, number) }

// scrambled returns every number below count once, in mixed order, while at runs from 0 to count-1.
func scrambled(at, count int) int {
	const stride = 7_368_787 // a prime that divides no count in use
	return int(int64(at) * stride % int64(count))
}

type base struct {
	path    string
	randoms []*rand.Rand
}

func newBase(path string, clients int) base {
	b := base{path: path}
	for client := range clients {
		b.randoms = append(b.randoms, rand.New(rand.NewPCG(uint64(client), 4711)))
	}
	return b
}

func (b *base) method() string { return b.path }
func (b *base) streams() bool  { return false }

// put overwrites random keys. If fill is set, it writes each key of a range once.
type put struct {
	base
	counter
	value []byte
	fill  bool
}

// counter returns each number of a range once, in mixed order.
type counter struct {
	keys, from int
	taken      atomic.Int64
}

// take starts again after the last number, because requests that are not measured use numbers too.
func (c *counter) take() int { return c.from + scrambled(int(c.taken.Add(1)-1)%c.keys, c.keys) }

func (p *put) next(client int, buffer []byte) []byte {
	number := 0
	if p.fill {
		number = p.take()
	} else {
		number = p.randoms[client].IntN(p.keys)
	}
	return appendPut(buffer, keyOf(number), p.value)
}

func (p *put) answer(_ int, message []byte) error {
	if revisionOf(message) == 0 {
		return errors.New("a put was answered without a revision")
	}
	return nil
}

// get reads one key that exists.
type get struct {
	base
	keys, valueBytes int
	serializable     bool
}

func (g *get) next(client int, buffer []byte) []byte {
	number := g.randoms[client].IntN(g.keys)
	return appendRange(buffer, rangeRequest{key: keyOf(number), serializable: g.serializable})
}

func (g *get) answer(_ int, message []byte) error {
	if len(message) < g.valueBytes {
		return fmt.Errorf("a get was answered with %d bytes", len(message))
	}
	return nil
}

// compareAndPut writes a key that no other client uses, if its revision is that of the client's last write.
type compareAndPut struct {
	base
	run       string
	value     []byte
	revisions []int64
}

func (c *compareAndPut) next(client int, buffer []byte) []byte {
	return appendCompareAndPut(buffer, fmt.Sprintf("%s%s/%06d", casPrefix, c.run, client), c.revisions[client], c.value)
}

func (c *compareAndPut) answer(client int, message []byte) error {
	c.revisions[client] = revisionOf(message)
	if !succeeded(message) {
		return errors.New("a compare-and-put of an own key did not succeed")
	}
	return nil
}

// span reads all keys or the first `limit` keys, or only counts the keys.
type span struct {
	base
	keys, limit, valueBytes int
	countOnly, stream       bool
	received                []int
}

func (s *span) streams() bool { return s.stream }

func (s *span) next(client int, buffer []byte) []byte {
	s.received[client] = 0
	return appendRange(buffer, rangeRequest{key: prefix, end: prefix[:len(prefix)-1] + "0", limit: s.limit, countOnly: s.countOnly})
}

func (s *span) answer(client int, message []byte) error {
	if s.countOnly {
		if count := countOf(message); count < int64(s.keys) {
			return fmt.Errorf("counted %d keys of %d", count, s.keys)
		}
		return nil
	}
	s.received[client] += len(message)
	return nil
}

func (s *span) checkEnd(client int) error {
	expected := s.keys
	if s.limit > 0 {
		expected = s.limit
	}
	if !s.countOnly && s.received[client] < expected*s.valueBytes {
		return fmt.Errorf("%d bytes are too few for %d keys", s.received[client], expected)
	}
	return nil
}

// walk lists the first -keys keys by pages. Pages after the first are read at the revision of the first one. Each client starts at
// another key, so that the requests cover the whole range.
type walk struct {
	base
	keys, limit, valueBytes int
	from                    []string
	revision                []int64
}

func (w *walk) next(client int, buffer []byte) []byte {
	return appendRange(buffer, rangeRequest{
		key: w.from[client], end: keyOf(w.keys), limit: w.limit, revision: w.revision[client],
	})
}

func (w *walk) answer(client int, message []byte) error {
	lastKey, more := lastKeyOf(message)
	if more && len(message) < w.limit*w.valueBytes {
		return fmt.Errorf("%d bytes are too few for a page of %d keys", len(message), w.limit)
	}
	if !more || lastKey == "" {
		w.from[client], w.revision[client] = prefix, 0
		return nil
	}
	if w.revision[client] == 0 {
		w.revision[client] = revisionOf(message)
	}
	w.from[client] = lastKey + "\x00"
	return nil
}

const (
	putPath    = "/etcdserverpb.KV/Put"
	rangePath  = "/etcdserverpb.KV/Range"
	txnPath    = "/etcdserverpb.KV/Txn"
	streamPath = "/etcdserverpb.KV/RangeStream"
)

func randomValue(bytes int) []byte {
	value := make([]byte, bytes)
	random := rand.New(rand.NewPCG(1, 2))
	for at := range value {
		value[at] = byte(random.Uint32())
	}
	return value
}

func newWorkload(o options) (workload, error) {
	value := randomValue(o.valueBytes)
	ranged := span{base: newBase(rangePath, o.clients), keys: o.keys, valueBytes: o.valueBytes, received: make([]int, o.clients)}
	switch o.workload {
	case "put":
		return &put{base: newBase(putPath, o.clients), counter: counter{keys: o.keys}, value: value}, nil
	case "fill":
		return &put{base: newBase(putPath, o.clients), counter: counter{keys: o.keys - o.from, from: o.from}, value: value, fill: true}, nil
	case "grant":
		return &leaseGrant{base: newBase(grantPath, o.clients), counter: counter{keys: o.keys}}, nil
	case "grant-any":
		return &leaseGrant{base: newBase(grantPath, o.clients), anyID: true}, nil
	case "put-leased":
		return &leaseGrant{base: newBase(putPath, o.clients), counter: counter{keys: o.keys}, withKeys: true, value: value}, nil
	case "get", "serializable-get":
		serializable := o.workload == "serializable-get"
		return &get{base: newBase(rangePath, o.clients), keys: o.keys, valueBytes: o.valueBytes, serializable: serializable}, nil
	case "compare-and-put":
		return &compareAndPut{base: newBase(txnPath, o.clients), run: o.run, value: value, revisions: make([]int64, o.clients)}, nil
	case "page":
		ranged.limit = o.limit
		return &ranged, nil
	case "count":
		ranged.countOnly = true
		return &ranged, nil
	case "full":
		return &ranged, nil
	case "full-stream":
		ranged.path, ranged.stream = streamPath, true
		return &ranged, nil
	case "walk":
		w := &walk{base: newBase(rangePath, o.clients), keys: o.keys, limit: o.limit, valueBytes: o.valueBytes, revision: make([]int64, o.clients)}
		for client := range o.clients {
			w.from = append(w.from, keyOf(o.keys*client/o.clients))
		}
		return w, nil
	}
	return nil, fmt.Errorf("no workload %q", o.workload)
}
