// A proxy follows its routes with etcd's Go client, while an operator adds three of them.
// The bug: the client resumes a broken watch by itself, but not one that requires a leader and ends
// with "no leader". The proxy then starts a new watch from now.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

var (
	ctx    = context.Background()
	routes = []string{"routes/a", "routes/b", "routes/last"}
	table  = filepath.Join(os.Getenv("CAIRN_RUN_DIR"), "routes")
)

func retry(action func() error) {
	for err := action(); err != nil; err = action() {
		log.Printf("retrying: %v", err)
		time.Sleep(200 * time.Millisecond)
	}
}

// operate adds the routes, and then refreshes the last one.
func operate(client *clientv3.Client) {
	put := func(route string) {
		retry(func() error { _, err := client.Put(ctx, route, "up"); return err })
	}
	put(routes[0])
	put(routes[1])
	for ; ; time.Sleep(4 * time.Second) {
		put(routes[2])
	}
}

// follow returns the routes that it knows, once the last one has arrived.
func follow(client *clientv3.Client, listsAgain bool) map[string]bool {
	known := map[string]bool{}
	var operator sync.Once
	isListed := false
	retry(func() error {
		start := int64(0) // From now.
		if !isListed || listsAgain {
			list, err := client.Get(ctx, "routes/", clientv3.WithPrefix())
			if err != nil {
				return err
			}
			for _, entry := range list.Kvs {
				known[string(entry.Key)] = true
			}
			isListed, start = true, list.Header.Revision+1
		}
		watchCtx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
		defer cancel()
		for response := range client.Watch(watchCtx, "routes/", clientv3.WithPrefix(),
			clientv3.WithRev(start), clientv3.WithCreatedNotify()) {
			operator.Do(func() { go operate(client) })
			for _, event := range response.Events {
				known[string(event.Kv.Key)] = true
			}
			if known[routes[2]] || response.Err() != nil {
				return response.Err()
			}
		}
		return errors.New("the watch has ended")
	})
	return known
}

func main() {
	endpoints := strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")
	if len(os.Args) != 2 || endpoints[0] == "" {
		log.Fatal("usage: cairn crashtest -- routes setup|check|buggy|correct")
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		log.Fatal(err)
	}
	switch mode := os.Args[1]; mode {
	case "buggy", "correct":
		var lines string
		for route := range follow(client, mode == "correct") {
			lines += route + "\n"
		}
		err = os.WriteFile(table, []byte(lines), 0o600)
	case "check":
		var lines []byte
		lines, err = os.ReadFile(table)
		if known := strings.Fields(string(lines)); err == nil && len(known) != len(routes) {
			log.Fatalf("the proxy knows only %v", known)
		}
	}
	if err != nil {
		log.Fatal(err)
	}
}
