package main

import (
	"context"
	"math/rand"
	"sort"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const queueReads = 21

// drain deletes the keys of a fill in order, except the last one. It then times the read of that
// queue's first key, before and after a compaction, and the same read of a new prefix.
func drain(o options) {
	connection := mustConnect(o.endpoints[0])
	ctx, cancel := context.WithTimeout(context.Background(), o.patience)
	defer cancel()
	last := o.keys - 1
	for next := 0; next < last; {
		var deletes []clientv3.Op
		for ; next < last && len(deletes) < fillPerBatch; next++ {
			deletes = append(deletes, clientv3.OpDelete(keyOf(next)))
		}
		if _, err := connection.Txn(ctx).Then(deletes...).Commit(); err != nil {
			fail("the queue can't be drained: %v", err)
		}
	}
	put, err := connection.Put(ctx, "new-0", randomValue(rand.New(rand.NewSource(1)), o.valueSize))
	if err != nil {
		fail("a put failed: %v", err)
	}
	medianRead := func(prefix, first string) int64 {
		times := make([]time.Duration, queueReads)
		for i := range times {
			began := time.Now()
			reply, err := connection.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithLimit(1))
			if err != nil || len(reply.Kvs) != 1 || string(reply.Kvs[0].Key) != first {
				fail("the first key of %s is not %s: %v, %v", prefix, first, reply, err)
			}
			times[i] = time.Since(began)
		}
		sort.Slice(times, func(i, j int) bool { return times[i] < times[j] })
		return times[queueReads/2].Microseconds()
	}
	found := map[string]interface{}{"op": "drain", "keys": o.keys,
		"new_us": medianRead("new-", "new-0"), "drained_us": medianRead("bench-", keyOf(last))}
	if _, err := connection.Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		fail("the compaction failed: %v", err)
	}
	found["compacted_us"] = medianRead("bench-", keyOf(last))
	report(found)
}
