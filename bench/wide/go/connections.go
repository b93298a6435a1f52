package main

import (
	"crypto/tls"
	"io"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// greeting is the preface of HTTP/2, and an empty SETTINGS frame.
	greeting      = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	frameHeadSize = 9
	settingsFrame = 4
)

func login() {
	repeat(func(client *clientv3.Client, _ int) {
		expect(must(client.Authenticate(ctx, "root", *password)).Token != "", "a login has no token")
	})
}

func connectAndGet() {
	security := tlsConfig()
	repeat(func(*clientv3.Client, int) {
		client := dial(0, security)
		defer client.Close()
		must(client.Get(ctx, "absent"))
	})
}

// handshake waits for the server's first frame, because TLS 1.3 verifies the client's certificate after the client's handshake has ended.
func handshake() {
	security := tlsConfig()
	security.NextProtos = []string{"h2"}
	timed(func() {
		for range *count {
			connection := must(tls.Dial("tcp", strings.Split(*endpoints, ",")[0], security))
			must(io.WriteString(connection, greeting))
			head := make([]byte, frameHeadSize)
			must(io.ReadFull(connection, head))
			expect(head[3] == settingsFrame, "the first frame has type %d", head[3])
			connection.Close()
		}
	})
}
