package main

import (
	"context"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

// watch has many clients watch one key, while one client puts it as fast as it can. It ends when all have
// seen the last put.
func watch(o options) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	count := o.connections
	if o.clients < count {
		count = o.clients
	}
	connections := make([]*clientv3.Client, count)
	for i := range connections {
		connections[i] = mustConnect(o.endpoints[i%len(o.endpoints)])
	}
	var ready, all sync.WaitGroup
	var events, last int64
	for i := 0; i < o.clients; i++ {
		ready.Add(1)
		all.Add(1)
		go func(changes clientv3.WatchChan) {
			defer all.Done()
			for change := range changes {
				if change.Created {
					ready.Done()
				}
				atomic.AddInt64(&events, int64(len(change.Events)))
				for _, event := range change.Events {
					if event.Kv.ModRevision == atomic.LoadInt64(&last) {
						return
					}
				}
			}
		}(connections[i%count].Watch(ctx, keyOf(0), clientv3.WithCreatedNotify()))
	}
	ready.Wait()
	writer := mustConnect(o.endpoints[0])
	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	began := time.Now()
	for time.Since(began) < seconds(o.seconds) {
		if _, err := writer.Put(ctx, keyOf(0), randomValue(random, o.valueSize)); err != nil {
			fail("a put failed: %v", err)
		}
	}
	// The others end with this one; its revision is known before it is put.
	answer, err := writer.Get(ctx, keyOf(0))
	if err != nil {
		fail("a get failed: %v", err)
	}
	atomic.StoreInt64(&last, answer.Header.Revision+1)
	if _, err = writer.Put(ctx, keyOf(0), randomValue(random, o.valueSize)); err != nil {
		fail("a put failed: %v", err)
	}
	all.Wait()
	took := time.Since(began).Seconds()
	report(map[string]interface{}{"op": "watch", "clients": o.clients, "operations": events, "seconds": took,
		"throughput": float64(events) / took})
}
