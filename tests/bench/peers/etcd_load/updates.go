package main

import (
	"context"
	"fmt"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// updates runs Kubernetes' conditional updates, alone or beside a watch or paged lists.
func updates(o options) {
	if o.keys < o.clients {
		fail("each client needs an object: give --keys %d or more", o.clients)
	}
	clients := newClients(&o)
	var readers []*clientv3.Client
	for _, endpoint := range o.endpoints {
		readers = append(readers, mustConnect(endpoint))
	}
	// One range without values gives the revisions, because a paged list can be very slow.
	all, err := readers[0].Get(context.Background(), "bench-", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		fail("the revisions can't be read: %v", err)
	}
	t := &traffic{o: &o, revision: map[string]int64{}}
	for _, found := range all.Kvs {
		t.revision[string(found.Key)] = found.ModRevision
	}
	if o.beside == "watch" {
		t.replied, t.arrived = map[int64]time.Time{}, &sync.Map{}
		changes := readers[0].Watch(clientv3.WithRequireLeader(context.Background()), "bench-",
			clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
		awaitCreated(changes)
		go t.follow(changes)
	}
	cpu, begin := cpuSeconds(), time.Now()
	t.end = begin.Add(seconds(o.seconds))
	r := &recorder{begin: begin, end: t.end, lastSuccess: begin, errors: map[string]int64{}}
	var writers sync.WaitGroup
	for _, c := range clients {
		writers.Add(1)
		go func(c *client) {
			defer writers.Done()
			t.update(c, r)
		}(c)
	}
	var listed int64
	var listing time.Duration
	if o.beside == "list" {
		listed, listing = t.listInTurn(readers)
	}
	writers.Wait()
	found := figures(&o, clients, r, t.end.Sub(begin), (cpuSeconds()-cpu)/o.seconds)
	found["op"] = "update"
	switch o.beside {
	case "watch":
		t.addWatchDelays(found)
	case "list":
		found["listed"] = listed
		if listed > 0 {
			found["list_us"] = listing.Microseconds() * int64(o.keys) / listed
		}
	}
	report(found)
}

func awaitCreated(changes clientv3.WatchChan) {
	if first := <-changes; !first.Created || first.Err() != nil {
		fail("a watch was not created: %v", first.Err())
	}
}

// addWatchDelays reports the time from the reply to an update until its event. An event that precedes
// the reply has no delay. An event that is still missing at the timeout counts as arriving then.
func (t *traffic) addWatchDelays(found map[string]interface{}) {
	deadline := time.Now().Add(t.o.patience)
	for atomic.LoadInt64(&t.watched) < t.newest && time.Now().Before(deadline) {
		time.Sleep(pollPause)
	}
	var delays []time.Duration
	missing := 0
	for revision, replied := range t.replied {
		arrived, ok := t.arrived.Load(revision)
		if !ok {
			arrived = deadline
			missing++
		}
		delay := arrived.(time.Time).Sub(replied)
		if delay < 0 {
			delay = 0
		}
		delays = append(delays, delay)
	}
	sort.Slice(delays, func(i, j int) bool { return delays[i] < delays[j] })
	found["missing_events"] = missing
	if len(delays) > 0 {
		found["watch_p50_us"] = delays[len(delays)/2].Microseconds()
		found["watch_p99_us"] = delays[len(delays)*99/100].Microseconds()
	}
}

// listInTurn repeats a paged list until the load ends, and sends each page to the next endpoint. It
// returns the number of objects in all pages that arrived, and the time until the last of these pages.
func (t *traffic) listInTurn(readers []*clientv3.Client) (listed int64, took time.Duration) {
	ctx, cancel := context.WithDeadline(context.Background(), t.end)
	defer cancel()
	began := time.Now()
	from, revision, keys := "bench-", int64(0), 0
	for turn := 0; ; turn++ {
		page, err := readers[turn%len(readers)].Get(ctx, from, clientv3.WithRange("bench."),
			clientv3.WithLimit(listPage), clientv3.WithRev(revision))
		// The server may report the deadline slightly before it passes here.
		if err != nil && time.Until(t.end) < 50*time.Millisecond {
			return listed, took
		}
		if err != nil {
			fail("a page can't be read: %v", err)
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		keys += len(page.Kvs)
		listed, took = listed+int64(len(page.Kvs)), time.Since(began)
		if page.More {
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
			continue
		}
		if keys != t.o.keys {
			fail("a list has %d of %d objects", keys, t.o.keys)
		}
		from, revision, keys = "bench-", 0, 0
	}
}

// idle creates --clients watches of distinct prefixes that nothing writes to, reports that they exist,
// and holds them until the process is killed. It exits if a watch ends.
func idle(o options) {
	timeout := time.AfterFunc(o.patience, func() { fail("the watches were not created within %v", o.patience) })
	var created sync.WaitGroup
	created.Add(o.clients)
	for first := 0; first < o.connections; first++ {
		go func(first int, connection *clientv3.Client) {
			for i := first; i < o.clients; i += o.connections {
				changes := connection.Watch(context.Background(), fmt.Sprintf("idle-%010d/", i),
					clientv3.WithPrefix(), clientv3.WithCreatedNotify())
				awaitCreated(changes)
				created.Done()
				go func() {
					change := <-changes
					fail("an idle watch has ended or got an event: %v", change.Err())
				}()
			}
		}(first, mustConnect(o.endpoints[first%len(o.endpoints)]))
	}
	created.Wait()
	timeout.Stop()
	report(map[string]interface{}{"op": "idle", "watches": o.clients})
	select {}
}
