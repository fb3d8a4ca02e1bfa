package main

import (
	"context"
	"fmt"
	"sort"
	"sync/atomic"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

const leaseSeconds = 3600

func init() {
	scenes["lease-keys"] = func(s *scene) {
		count, lease := s.size(10000), s.grant(1)[0]
		s.fill("lease-keys/", count, smallValue, clientv3.WithLease(lease))
		var keys [][]byte
		s.measure(cpuClock, "the 10,000 keys of a lease", 1, 20, func(int) {
			keys = must(s.leader.TimeToLive(s.ctx, lease, clientv3.WithAttachedKeys())).Keys
			check(len(keys) == count, "the lease has %d of %d keys", len(keys), count)
		})
		sort.Slice(keys, func(i, j int) bool { return string(keys[i]) < string(keys[j]) })
		for i, key := range keys {
			check(string(key) == name("lease-keys/", i), "the lease has the key %s", key)
		}
	}

	scenes["keep-alives"] = func(s *scene) { s.keepAlives("the leader", s.leader) }
	scenes["keep-alives-follower"] = func(s *scene) { s.keepAlives("a follower", s.follower) }

	scenes["revoke"] = func(s *scene) {
		leases := s.grant(s.size(99000))[:s.size(1000)]
		s.measure(cpuClock, "a revoke among 99,000 leases", 1, len(leases), func(i int) {
			must(s.follower.Revoke(s.ctx, leases[i]))
		})
		for _, lease := range leases {
			check(must(s.leader.TimeToLive(s.ctx, lease)).TTL == -1, "lease %d has survived its revoke", lease)
		}
	}

	// Cilium attaches an agent's keys to one lease, and other agents watch them.
	scenes["lease-end"] = func(s *scene) {
		count, leases := s.size(10000), s.grant(3)
		for i, lease := range leases {
			s.fill(name("lease-end/", i), count, smallValue, clientv3.WithLease(lease))
		}
		changes := s.watch(s.follower, "lease-end/", clientv3.WithPrefix())
		s.measure(cpuClock, "the revoke of a lease with 10,000 watched keys", 1, len(leases), func(i int) {
			must(s.follower.Revoke(s.ctx, leases[i]))
			for _, event := range receive(changes, count) {
				check(event.Type == clientv3.EventTypeDelete, "%s was not deleted", event.Kv.Key)
			}
		})
	}

	// Cilium locks a path with etcd's mutex, which is usually free.
	scenes["mutex"] = func(s *scene) {
		session := must(concurrency.NewSession(s.follower))
		s.measure(wallClock, "a lock and an unlock of a free mutex", 1, s.size(200), func(i int) {
			mutex := concurrency.NewMutex(session, name("mutex/", i))
			must(0, mutex.Lock(s.ctx))
			must(0, mutex.Unlock(s.ctx))
		})
		check(s.list("mutex/").Count == 0, "a mutex is still locked")
	}

	// Vitess takes a lease for each lock, watches the previous waiter's key, and unlocks by a revoke.
	scenes["lock-queue"] = func(s *scene) {
		var holders atomic.Int32
		s.measure(cpuClock, "a turn at a lock with 100 waiters", 100, s.size(300), func(int) {
			lease := s.grant(1)[0]
			key := fmt.Sprint("lock-queue/", lease)
			revision := must(s.follower.Txn(s.ctx).If(clientv3.Compare(clientv3.Version(key), "=", 0)).
				Then(clientv3.OpPut(key, "waits", clientv3.WithLease(lease))).Commit()).Header.Revision
			for {
				ahead := must(s.follower.Get(s.ctx, "lock-queue/", append(clientv3.WithLastRev(), clientv3.WithMaxModRev(revision-1))...))
				if len(ahead.Kvs) == 0 {
					break
				}
				ctx, cancel := context.WithCancel(s.ctx)
				receive(s.follower.Watch(ctx, string(ahead.Kvs[0].Key), clientv3.WithRev(revision)), 1)
				cancel()
			}
			check(holders.Add(1) == 1, "two clients hold the lock")
			s.revision()
			holders.Add(-1)
			must(s.follower.Revoke(s.ctx, lease))
		})
	}
}

func (s *scene) keepAlives(where string, c *clientv3.Client) {
	leases := s.grant(s.size(10000))
	stream := must(pb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(s.ctx))
	s.measure(wallClock, "a burst of 10,000 keep-alives on one stream at "+where, 1, 1, func(int) {
		go func() {
			for _, lease := range leases {
				must(0, stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(lease)}))
			}
		}()
		for _, lease := range leases {
			response := must(stream.Recv())
			check(response.ID == int64(lease) && response.TTL == leaseSeconds, "lease %d got %v", lease, response)
		}
	})
}

func (s *scene) grant(count int) []clientv3.LeaseID {
	leases := make([]clientv3.LeaseID, count)
	parallel(256, count, func(i int) { leases[i] = must(s.leader.Grant(s.ctx, leaseSeconds)).ID })
	return leases
}
