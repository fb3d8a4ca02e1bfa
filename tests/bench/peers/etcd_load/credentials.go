package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
)

// identity describes how a client authenticates. The zero value uses neither TLS nor credentials.
type identity struct {
	tls            *tls.Config
	user, password string
	prefix         string // The client may use only the keys under this prefix.
}

// app is the identity of ordinary connections. tenant also logs in, which overrides the certificate.
var app, tenant identity

// readCredentials reads the files that secured.py has created.
func readCredentials(folder string) {
	read := func(file string) []byte { return must(os.ReadFile(filepath.Join(folder, file))) }
	config := &tls.Config{RootCAs: x509.NewCertPool(),
		Certificates: []tls.Certificate{must(tls.X509KeyPair(read("app.pem"), read("app.key")))}}
	check(config.RootCAs.AppendCertsFromPEM(read("ca.pem")), "ca.pem has no certificate")
	app = identity{tls: config, prefix: "app/"}
	tenant = identity{tls: config, user: "tenant", password: string(read("tenant.password")), prefix: "tenant/"}
}
