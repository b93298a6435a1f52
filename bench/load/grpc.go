package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// bytesCodec passes message bytes through unchanged.
type bytesCodec struct{}

func (bytesCodec) Name() string { return "" }

func (bytesCodec) Marshal(message any) ([]byte, error) {
	bytes, ok := message.(*[]byte)
	if !ok {
		return nil, fmt.Errorf("no message: %T", message)
	}
	return *bytes, nil
}

func (bytesCodec) Unmarshal(data []byte, message any) error {
	bytes, ok := message.(*[]byte)
	if !ok {
		return fmt.Errorf("no message: %T", message)
	}
	*bytes = data
	return nil
}

// driveGrpc runs the plan with one goroutine for each client, over grpc-go with its defaults.
func driveGrpc(o options, p *plan) error {
	connections := make([]*grpc.ClientConn, o.connections)
	for at := range connections {
		connection, err := o.dialGrpc(o.endpoints[at%len(o.endpoints)])
		if err != nil {
			return err
		}
		defer connection.Close()
		connections[at] = connection
	}
	ctx := context.Background()
	if p.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", p.token)
	}
	eachClient := func(do func(client int, connection *grpc.ClientConn)) {
		var ended sync.WaitGroup
		for client := range p.workers {
			ended.Go(func() { do(client, connections[client%len(connections)]) })
		}
		ended.Wait()
	}
	eachClient(func(client int, connection *grpc.ClientConn) {
		if _, err := grpcCall(ctx, p.job, client, connection, nil); err != nil {
			p.workers[client].fail(err)
		}
	})
	p.measure(func() error {
		eachClient(func(client int, connection *grpc.ClientConn) { grpcClient(ctx, o, p, client, connection) })
		return nil
	})
	return nil
}

func grpcClient(ctx context.Context, o options, p *plan, client int, connection *grpc.ClientConn) {
	w := p.workers[client]
	var buffer []byte
	for now := time.Now(); p.more(now); {
		before := p.turn(client, w.requests, now)
		buffer = buffer[:0]
		bytes, err := int64(0), error(nil)
		if o.reconnect {
			bytes, err = grpcCallAlone(ctx, o, p.job, client)
		} else {
			bytes, err = grpcCall(ctx, p.job, client, connection, buffer)
		}
		now = time.Now()
		if err != nil {
			w.fail(err)
		}
		w.requests++
		w.responseBytes += bytes
		w.latencies.add(now.Sub(before))
	}
}

// grpcCallAlone opens a connection for one request and closes it after the answer.
func grpcCallAlone(ctx context.Context, o options, job workload, client int) (int64, error) {
	connection, err := o.dialGrpc(o.endpoints[client%len(o.endpoints)])
	if err != nil {
		return 0, err
	}
	defer connection.Close()
	return grpcCall(ctx, job, client, connection, nil)
}

func grpcCall(ctx context.Context, job workload, client int, connection *grpc.ClientConn, buffer []byte) (int64, error) {
	request := job.next(client, buffer)
	if job.streams() {
		return grpcStream(job, client, connection, &request)
	}
	var response []byte
	if err := connection.Invoke(ctx, job.method(), &request, &response); err != nil {
		return 0, err
	}
	return int64(len(response)), finishAnswer(job, client, response)
}

func finishAnswer(job workload, client int, message []byte) error {
	if err := job.answer(client, message); err != nil {
		return err
	}
	if final, ok := job.(finalCheck); ok {
		return final.checkEnd(client)
	}
	return nil
}

func grpcStream(job workload, client int, connection *grpc.ClientConn, request *[]byte) (int64, error) {
	stream, err := connection.NewStream(context.Background(), &grpc.StreamDesc{ServerStreams: true}, job.method())
	if err != nil {
		return 0, err
	}
	if err := stream.SendMsg(request); err != nil {
		return 0, err
	}
	if err := stream.CloseSend(); err != nil {
		return 0, err
	}
	var bytes int64
	for {
		var response []byte
		err := stream.RecvMsg(&response)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return bytes, err
		}
		bytes += int64(len(response))
		if err := job.answer(client, response); err != nil {
			return bytes, err
		}
	}
	if final, ok := job.(finalCheck); ok {
		return bytes, final.checkEnd(client)
	}
	return bytes, nil
}
