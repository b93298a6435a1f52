// CoreDNS with only the plugins that the tests use. All of them together take ten times as long to build.
package main

import (
	"github.com/coredns/coredns/coremain"
	_ "github.com/coredns/coredns/plugin/bind"
	_ "github.com/coredns/coredns/plugin/bufsize"
	_ "github.com/coredns/coredns/plugin/etcd"
)

func main() { coremain.Run() }
