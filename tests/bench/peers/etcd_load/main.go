// etcd-load puts a load on an etcd cluster over etcd's own client, with the words and the figures of
// `cairn bench`. What it finds is one JSON object on standard output.
//
//	fill    put every key of the key space once
//	load    clients over a few connections, each connection to one endpoint
//	watch   clients that watch one key, which is put as fast as one client can
//	list    read all keys once, in large pages
//	kubernetes  conditional updates, a watch of all keys with previous values, lists and compactions
//	scene   time one load of `scripts/bench.sh --only loads`, and check its answers
//	put     put one key, and try until it is put
//	await   wait until the endpoint has a value, by a linearizable read or (--local) of its own
//
// Build, without a network: GO111MODULE=off GOPATH=/usr/share/gocode go build
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
)

type options struct {
	endpoints    []string
	op           string
	clients      int
	connections  int
	keys         int
	valueSize    int
	seconds      float64
	operations   int64
	rate         float64
	tryTimeout   time.Duration
	key, value   string
	local        bool
	patience     time.Duration
	compactEvery time.Duration
	scene        string
	processes    string
}

func parse(words []string) options {
	var o options
	var endpoints, certs string
	var tryTimeout, patience, compactEvery float64
	flags := flag.NewFlagSet("etcd-load", flag.ExitOnError)
	flags.StringVar(&endpoints, "endpoints", "", "HOST:PORT[,HOST:PORT...]")
	flags.StringVar(&o.op, "op", "put", "load: put or get (linearizable)")
	flags.IntVar(&o.clients, "clients", 16, "load: clients at once")
	flags.IntVar(&o.connections, "connections", 10, "load: at most so many, spread over the endpoints")
	flags.IntVar(&o.keys, "keys", 100000, "size of the key space")
	flags.IntVar(&o.valueSize, "value-size", 100, "bytes of a value")
	flags.Float64Var(&o.seconds, "seconds", 5, "load: how long")
	flags.Int64Var(&o.operations, "operations", 0, "load: end after so many (0: by time)")
	flags.Float64Var(&o.rate, "rate", 0, "load: operations a second of all clients, timed from when "+
		"each is due (0: each client begins the next when it has its answer)")
	flags.Float64Var(&tryTimeout, "try-timeout", 10, "load: seconds for one operation; each takes a "+
		"random part of it, a third at least")
	flags.StringVar(&o.key, "key", "", "put, await: the key")
	flags.StringVar(&o.value, "value", "", "put, await: the value")
	flags.BoolVar(&o.local, "local", false, "await: what the endpoint has, possibly old")
	flags.Float64Var(&patience, "patience", 300, "put, await, scene, a watch that catches up: seconds until it gives up")
	flags.Float64Var(&compactEvery, "compact-every", 60, "kubernetes: seconds between compactions")
	flags.StringVar(&o.scene, "scene", "", "scene: the name of the load")
	flags.StringVar(&o.processes, "pids", "", "scene: PID[,PID...] of the endpoints, with the leader last")
	flags.StringVar(&certs, "certs", "", "the folder with the credentials for TLS (none: no TLS)")
	flags.Parse(words)
	if certs != "" {
		readCredentials(certs)
	}
	o.compactEvery = seconds(compactEvery)
	o.endpoints = strings.Split(endpoints, ",")
	o.tryTimeout = seconds(tryTimeout)
	o.patience = seconds(patience)
	if endpoints == "" || flags.NArg() > 0 || (o.op != "put" && o.op != "get") || o.clients < 1 ||
		o.connections < 1 || o.keys < 1 {
		fail("wrong words; etcd-load load --help lists them")
	}
	return o
}

func seconds(value float64) time.Duration { return time.Duration(value * 1e9) }

func fail(format string, values ...interface{}) {
	fmt.Fprintf(os.Stderr, "etcd-load: "+format+"\n", values...)
	os.Exit(1)
}

func keyOf(number int) string { return fmt.Sprintf("bench-%010d", number) }

// connect makes a connection of its own to one endpoint; it stands when this returns.
func (who identity) connect(endpoint string, timeout time.Duration) (*clientv3.Client, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: 5 * time.Second,
		TLS: who.tls, Username: who.user, Password: who.password})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if _, err = client.Get(ctx, who.prefix+"no such key", clientv3.WithSerializable()); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// mustConnect waits long, because an etcd member answers no read while it defragments.
func mustConnect(endpoint string) *clientv3.Client {
	client, err := app.connect(endpoint, time.Minute)
	if err != nil {
		fail("no connection to %s: %v; is that node up?", endpoint, err)
	}
	return client
}

func report(figures map[string]interface{}) {
	text, err := json.Marshal(figures)
	if err != nil {
		fail("the figures can't be written: %v", err)
	}
	fmt.Println(string(text))
}

func main() {
	if len(os.Args) < 2 {
		fail("which verb? fill, load, watch, list, kubernetes, scene, put or await")
	}
	o := parse(os.Args[2:])
	switch os.Args[1] {
	case "fill":
		fill(o)
	case "load":
		runLoad(o)
	case "watch":
		watch(o)
	case "list":
		listOnce(o)
	case "kubernetes":
		kubernetes(o)
	case "scene":
		runScene(o)
	case "put":
		putOne(o)
	case "await":
		await(o)
	default:
		fail("there is no verb %q; there are fill, load, watch, list, kubernetes, scene, put and await", os.Args[1])
	}
}
