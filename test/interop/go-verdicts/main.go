// Reads a JSON list of questions from standard input, and prints for each one why Go refuses the certificate, or "".
package main

import (
	"crypto/x509"
	"encoding/json"
	"log"
	"os"
)

type question struct {
	Sent, Trusted [][]byte
	// If it is set, only the host name is checked.
	Host string
}

func verify(q question) error {
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, der := range q.Trusted {
		if ca, err := x509.ParseCertificate(der); err == nil {
			options.Roots.AddCert(ca)
		}
	}
	var leaf *x509.Certificate
	for at, der := range q.Sent {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		if at == 0 {
			leaf = certificate
		} else {
			options.Intermediates.AddCert(certificate)
		}
	}
	if q.Host != "" {
		return leaf.VerifyHostname(q.Host)
	}
	_, err := leaf.Verify(options)
	return err
}

func main() {
	var questions []question
	if err := json.NewDecoder(os.Stdin).Decode(&questions); err != nil {
		log.Fatal(err)
	}
	refusals := make([]string, len(questions))
	for at, q := range questions {
		if err := verify(q); err != nil {
			refusals[at] = err.Error()
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(refusals); err != nil {
		log.Fatal(err)
	}
}
