package main

import (
	"context"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
)

const (
	listPage  = 500 // as kubectl asks
	listPause = 5 * time.Second
)

// list reads all keys of the load in pages at one revision, and returns their number and bytes. If a
// compaction overtakes it, both are 0.
func list(connection *clientv3.Client, limit int64, each func(key string, revision int64)) (keys, bytes int64) {
	var revision int64
	for from := "bench-"; from != ""; {
		page, err := connection.Get(context.Background(), from, clientv3.WithRange("bench."),
			clientv3.WithLimit(limit), clientv3.WithRev(revision))
		if err == rpctypes.ErrCompacted {
			return 0, 0
		}
		if err != nil {
			fail("a page can't be read: %v", err)
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		for _, found := range page.Kvs {
			keys++
			bytes += int64(len(found.Value))
			each(string(found.Key), found.ModRevision)
		}
		from = ""
		if page.More {
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
	}
	return keys, bytes
}

// listOnce reads all keys in pages of 10,000, as kube-apiserver does when it starts.
func listOnce(o options) {
	began := time.Now()
	keys, bytes := list(mustConnect(o.endpoints[0]), 10000, func(string, int64) {})
	report(map[string]interface{}{"keys": keys, "bytes": bytes, "seconds": time.Since(began).Seconds()})
}

// traffic is what kube-apiserver sends: conditional updates, a watch, lists and compactions.
type traffic struct {
	o        *options
	end      time.Time
	revision map[string]int64 // of each object, before the first update
	newest   int64            // the greatest revision that an update was answered with
	watched  int64            // the revision of the last event
	events   int64
	lists    []time.Duration
}

func (t *traffic) update(c *client, r *recorder) {
	known := map[string]int64{}
	for time.Now().Before(t.end) {
		// No two clients have the same object, so a comparison fails only after a lost answer.
		key := keyOf(c.number + t.o.clients*c.random.Intn(t.o.keys/t.o.clients))
		if known[key] == 0 {
			known[key] = t.revision[key]
		}
		value := randomValue(c.random, t.o.valueSize)
		c.known = known[key]
		began := time.Now()
		if t.o.rate > 0 {
			began = r.begin.Add(seconds(float64(c.number+len(c.times)*t.o.clients) / t.o.rate))
			time.Sleep(time.Until(began))
		}
		ctx, cancel := context.WithTimeout(context.Background(), t.o.tryTimeout)
		err := c.change(ctx, key, value)
		cancel()
		if err != nil {
			r.failed(err)
			time.Sleep(pauseAfterError)
			continue
		}
		known[key] = c.known
		c.times = append(c.times, time.Since(began))
		r.succeeded(time.Now())
		r.mutex.Lock()
		if c.known > t.newest {
			t.newest = c.known
		}
		r.mutex.Unlock()
	}
}

// follow checks that each event continues the history of its object.
func (t *traffic) follow(changes clientv3.WatchChan) {
	last := map[string]int64{}
	for key, revision := range t.revision {
		last[key] = revision
	}
	for change := range changes {
		if change.Err() != nil {
			fail("the watch has ended: %v", change.Err())
		}
		for _, event := range change.Events {
			key := string(event.Kv.Key)
			if event.PrevKv == nil || event.PrevKv.ModRevision != last[key] {
				fail("the event of %s at %d does not follow %d", key, event.Kv.ModRevision, last[key])
			}
			last[key] = event.Kv.ModRevision
			atomic.AddInt64(&t.events, 1)
			atomic.StoreInt64(&t.watched, event.Kv.ModRevision)
		}
	}
}

func (t *traffic) listAgainAndAgain(connection *clientv3.Client) {
	for ; time.Until(t.end) > listPause; time.Sleep(listPause) {
		began := time.Now()
		var keys int64
		for keys == 0 { // kube-apiserver begins again, too
			keys, _ = list(connection, listPage, func(string, int64) {})
		}
		if keys != int64(t.o.keys) {
			fail("a list has %d of %d objects", keys, t.o.keys)
		}
		t.lists = append(t.lists, time.Since(began))
	}
}

// compact gives up, after each interval, what is older than that interval.
func (t *traffic) compact(connection *clientv3.Client) {
	for time.Until(t.end) > t.o.compactEvery {
		now, err := connection.Get(context.Background(), "no such key")
		if err != nil {
			fail("the revision can't be read: %v", err)
		}
		time.Sleep(t.o.compactEvery)
		if _, err = connection.Compact(context.Background(), now.Header.Revision); err != nil {
			fail("a compaction failed: %v", err)
		}
	}
}

func kubernetes(o options) {
	if o.keys < o.clients {
		fail("each client needs an object: give --keys %d or more", o.clients)
	}
	clients := newClients(&o)
	reader := mustConnect(o.endpoints[0])
	t := &traffic{o: &o, revision: map[string]int64{}}
	list(reader, listPage, func(key string, revision int64) {
		t.revision[key] = revision
		if revision > t.newest {
			t.newest = revision
		}
	})
	t.watched = t.newest
	go t.follow(reader.Watch(clientv3.WithRequireLeader(context.Background()), "bench-",
		clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(t.newest+1)))
	cpu, begin := cpuSeconds(), time.Now()
	t.end = begin.Add(seconds(o.seconds))
	r := &recorder{begin: begin, end: t.end, lastSuccess: begin, errors: map[string]int64{}}
	var writers, others sync.WaitGroup
	for _, c := range clients {
		writers.Add(1)
		go func(c *client) {
			defer writers.Done()
			t.update(c, r)
		}(c)
	}
	for _, work := range []func(*clientv3.Client){t.listAgainAndAgain, t.compact} {
		others.Add(1)
		go func(work func(*clientv3.Client)) {
			defer others.Done()
			work(mustConnect(o.endpoints[len(o.endpoints)-1]))
		}(work)
	}
	writers.Wait()
	ended := time.Now()
	for ; atomic.LoadInt64(&t.watched) < t.newest; time.Sleep(pollPause) {
		if time.Since(ended) > o.patience {
			fail("the watch does not reach revision %d within %v", t.newest, o.patience)
		}
	}
	behind := time.Since(ended)
	others.Wait()
	found := figures(&o, clients, r, t.end.Sub(begin), (cpuSeconds()-cpu)/o.seconds)
	found["op"], found["events"] = "kubernetes", atomic.LoadInt64(&t.events)
	found["watch_behind_us"], found["list_us"] = behind.Microseconds(), 0
	if len(t.lists) > 0 {
		sort.Slice(t.lists, func(i, j int) bool { return t.lists[i] < t.lists[j] })
		found["list_us"] = t.lists[len(t.lists)/2].Microseconds()
	}
	report(found)
}
