package main

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
)

func init() {
	// After an outage of the network, all agents connect again, read their settings and watch them.
	scenes["reconnect"] = func(s *scene) {
		s.twoSizes(app, s.leader, func(prefix string, factor int) {
			const settings = 20
			s.fill(prefix, settings, smallValue)
			agents := make([]*clientv3.Client, factor*s.size(50))
			watches := make([]clientv3.WatchChan, len(agents))
			what := fmt.Sprintf("a connection, a list of 20 keys and a watch, by %d clients at once", factor*50)
			s.measure(cpuClock, what, len(agents), len(agents), func(i int) {
				agents[i] = mustConnect(s.endpoints[i%len(s.endpoints)])
				found := must(agents[i].Get(s.ctx, prefix, clientv3.WithPrefix()))
				checkKeys(found.Kvs, prefix, settings, smallValue)
				watches[i] = s.watch(agents[i], prefix, clientv3.WithPrefix(), clientv3.WithRev(found.Header.Revision+1))
			})
			revision := must(s.leader.Put(s.ctx, name(prefix, 0), "new")).Header.Revision
			for i, changes := range watches {
				check(receive(changes, 1)[0].Kv.ModRevision == revision, "an event is not of revision %d", revision)
				agents[i].Close()
			}
		})
	}

	// In a rolling deployment, each new instance registers under a lease, and an old instance leaves.
	scenes["registry"] = func(s *scene) {
		var nodes []*clientv3.Client
		for _, endpoint := range s.endpoints {
			nodes = append(nodes, must(tenant.connect(endpoint, time.Minute)))
		}
		s.twoSizes(tenant, nodes[0], func(prefix string, factor int) {
			count := factor * s.size(100)
			leases := make([]clientv3.LeaseID, 2*count)
			register := func(i int) {
				leases[i] = must(nodes[i%len(nodes)].Grant(s.ctx, leaseSeconds)).ID
				must(nodes[i%len(nodes)].Put(s.ctx, name(prefix, i), value(smallValue), clientv3.WithLease(leases[i])))
			}
			parallel(64, count, register)
			next := must(nodes[0].Get(s.ctx, prefix)).Header.Revision + 1
			watches := make([]clientv3.WatchChan, 30)
			for i := range watches {
				watches[i] = s.watch(nodes[i%len(nodes)], prefix, clientv3.WithPrefix(), clientv3.WithRev(next))
			}
			what := fmt.Sprintf("with a password, %d instances with leases are replaced under 30 watches", factor*100)
			s.measure(cpuClock, what, 1, 1, func(int) {
				parallel(16, count, func(i int) {
					register(count + i)
					must(nodes[i%len(nodes)].Revoke(s.ctx, leases[i]))
				})
				for _, changes := range watches {
					seen := map[string]bool{}
					for _, event := range receive(changes, 2*count) {
						key := string(event.Kv.Key)
						check(!seen[key] && (event.Type == clientv3.EventTypeDelete) == (key < name(prefix, count)),
							"%s has a wrong event", key)
						seen[key] = true
					}
				}
			})
		})
	}

	// A web service keeps login sessions in the store, so its reads and writes are mixed.
	scenes["sessions"] = func(s *scene) {
		nodes := s.connections(len(s.endpoints))
		s.twoSizes(app, s.leader, func(prefix string, factor int) {
			what := fmt.Sprintf("a put of 2 KB, 4 gets at changing nodes and a delete, %d clients", factor*8)
			s.measure(wallClock, what, factor*8, s.size(800), func(i int) {
				key, session := name(prefix, i), value(largeValue)
				must(nodes[i%len(nodes)].Put(s.ctx, key, session))
				for n := 1; n <= 4; n++ {
					found := must(nodes[(i+n)%len(nodes)].Get(s.ctx, key)).Kvs
					check(len(found) == 1 && string(found[0].Value) == session, "a get of %s has missed its put", key)
				}
				check(must(nodes[i%len(nodes)].Delete(s.ctx, key)).Deleted == 1, "%s was not deleted", key)
			})
		})
	}

	// tests/bench/library_main.cc does the same work as the next two loads through cairn's library.
	// They use the leader, as that library does.

	// Threads allocate unique numbers from one key, and retry after a conflict.
	scenes["counter"] = func(s *scene) {
		s.twoSizes(app, s.leader, func(key string, factor int) {
			must(s.leader.Put(s.ctx, key, "0"))
			taken := make([]atomic.Bool, s.size(200))
			what := fmt.Sprintf("an increment by a get and a conditional put, %d threads on one key", factor*4)
			s.measure(wallClock, what, factor*4, len(taken), func(int) {
				for {
					old := string(must(s.leader.Get(s.ctx, key)).Kvs[0].Value)
					number := must(strconv.Atoi(old))
					if must(s.leader.Txn(s.ctx).If(clientv3.Compare(clientv3.Value(key), "=", old)).
						Then(clientv3.OpPut(key, strconv.Itoa(number+1))).Commit()).Succeeded {
						check(number < len(taken) && !taken[number].Swap(true), "the number %d is not unique", number)
						return
					}
				}
			})
		})
	}

	// An application lists a prefix into a cache, and keeps the cache current with a watch.
	scenes["mirror"] = func(s *scene) {
		s.twoSizes(app, s.leader, func(prefix string, factor int) {
			count := factor * s.size(200)
			write := func(all []string) {
				parallel(16, count, func(i int) { must(s.leader.Put(s.ctx, name(prefix, i), all[i])) })
			}
			write(values(count, largeValue))
			latest, cache := values(count, largeValue), map[string]string{}
			what := fmt.Sprintf("a cache lists %d values of 2 KB, and follows while 16 threads overwrite them", factor*200)
			s.measure(wallClock, what, 1, 1, func(int) {
				listed := must(s.leader.Get(s.ctx, prefix, clientv3.WithPrefix()))
				for _, entry := range listed.Kvs {
					cache[string(entry.Key)] = string(entry.Value)
				}
				check(len(cache) == count, "the list has %d of %d keys", len(cache), count)
				parallel(2, 2, func(role int) {
					if role == 0 {
						write(latest)
						return
					}
					changes := s.watch(s.leader, prefix, clientv3.WithPrefix(), clientv3.WithRev(listed.Header.Revision+1))
					for _, event := range receive(changes, count) {
						cache[string(event.Kv.Key)] = string(event.Kv.Value)
					}
				})
			})
			for i, expected := range latest {
				check(cache[name(prefix, i)] == expected, "the cache has an old value of %s", name(prefix, i))
			}
		})
	}
}

// twoSizes runs a load with the factors 1 and 10, each under its own prefix. It first checks that the
// store enforces the rights of the client.
func (s *scene) twoSizes(who identity, c *clientv3.Client, load func(prefix string, factor int)) {
	_, err := c.Put(s.ctx, "forbidden", "value")
	check(err == rpctypes.ErrPermissionDenied, "a put outside of %q was not denied: %v", who.prefix, err)
	load(who.prefix+s.options.scene+"/small/", 1)
	load(who.prefix+s.options.scene+"/large/", 10)
	s.figures[1]["suffix"] = "-10x"
}

func values(count, size int) (all []string) {
	for len(all) < count {
		all = append(all, value(size))
	}
	return all
}
