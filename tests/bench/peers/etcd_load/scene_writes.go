package main

import (
	"context"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

func init() {
	scenes["delete"] = func(s *scene) {
		const repeats = 5
		count := s.size(2000)
		for i := 0; i < repeats; i++ {
			s.fill(name("delete/", i), count, largeValue)
		}
		s.measure(cpuClock, "a delete of 2,000 keys with their previous values of 2 KB", 1, repeats, func(i int) {
			deleted := must(s.follower.Delete(s.ctx, name("delete/", i), clientv3.WithPrefix(), clientv3.WithPrevKV()))
			checkKeys(deleted.PrevKvs, name("delete/", i), count, largeValue)
		})
		check(s.list("delete/").Count == 0, "the deletes have left keys")
	}

	scenes["sigterm"] = sigterm

	scenes["put-leader"] = func(s *scene) { s.puts(wallClock, "one client's put at the leader", s.leader) }
	scenes["put-follower"] = func(s *scene) { s.puts(wallClock, "one client's put at a follower", s.follower) }
	scenes["get-leader"] = func(s *scene) { s.gets("one client's get at the leader", s.leader) }
	scenes["get-follower"] = func(s *scene) { s.gets("one client's get at a follower", s.follower) }

	scenes["updates"] = func(s *scene) {
		update := s.updater(10000, s.connections(9))
		s.measure(wallClock, "a conditional update of 2 KB, 64 clients", 64, s.size(10000), func(i int) { update(i) })
	}

	scenes["one-connection"] = func(s *scene) {
		update := s.updater(10000, []*clientv3.Client{s.follower})
		s.measure(wallClock, "a conditional update of 2 KB, 512 clients on one connection", 512, s.size(10000),
			func(i int) { update(i) })
	}

	scenes["paged-list"] = func(s *scene) {
		prefix, count := s.shared(50000, largeValue)
		update, next := s.updater(50000, s.connections(9)), 0
		s.measure(wallClock, "50,000 values of 2 KB in pages of 500, while 64 clients update them", 1, 1, func(int) {
			repeatDuring(func() { checkKeys(s.pages(prefix, s.revision()), prefix, count, largeValue) }, func() {
				parallel(64, s.size(1000), func(i int) { update((next + i) % count) })
				next += s.size(1000)
			})
		})
	}

	// Milvus saves keys and removes prefixes in one transaction (MultiSaveAndRemoveWithPrefix).
	scenes["multi-delete"] = func(s *scene) {
		const prefixes, keys = 64, 10
		count := s.size(50)
		s.apply(count*prefixes*keys, func(i int) clientv3.Op {
			return clientv3.OpPut(name(name("multi-delete/", i/keys), i), value(smallValue))
		})
		s.measure(cpuClock, "a transaction with a put and deletes of 64 prefixes of 10 keys", 1, count, func(i int) {
			operations := []clientv3.Op{clientv3.OpPut("saved", "yes")}
			for n := 0; n < prefixes; n++ {
				operations = append(operations, clientv3.OpDelete(name("multi-delete/", i*prefixes+n), clientv3.WithPrefix()))
			}
			for _, response := range must(s.follower.Txn(s.ctx).Then(operations...).Commit()).Responses[1:] {
				check(response.GetResponseDeleteRange().Deleted == keys, "a delete returned %v", response)
			}
		})
	}
}

func (s *scene) puts(clock, what string, c *clientv3.Client) {
	last := s.revision()
	s.measure(clock, what, 1, s.size(500), func(i int) {
		last++
		check(must(c.Put(s.ctx, name("put/", i), value(smallValue))).Header.Revision == last, "a put has the wrong revision")
	})
}

func (s *scene) gets(what string, c *clientv3.Client) {
	prefix, _ := s.shared(2000, smallValue)
	s.measure(wallClock, what, 1, s.size(500), func(int) {
		checkKeys(must(c.Get(s.ctx, name(prefix, 0))).Kvs, prefix, 1, smallValue)
	})
}

// updater returns a function that updates one shared object as Kubernetes does, and returns the revision.
func (s *scene) updater(objects int, connections []*clientv3.Client) func(i int) int64 {
	prefix, _ := s.shared(objects, largeValue)
	known := s.list(prefix, clientv3.WithKeysOnly()).Kvs
	return func(i int) int64 {
		key := name(prefix, i)
		answer := must(connections[i%len(connections)].Txn(s.ctx).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", known[i].ModRevision)).
			Then(clientv3.OpPut(key, value(largeValue))).Else(clientv3.OpGet(key)).Commit())
		check(answer.Succeeded, "the update of %s has failed", key)
		known[i].ModRevision = answer.Header.Revision
		return answer.Header.Revision
	}
}

// sigterm stops the leader while four clients write at each node. Each client stays with its node.
func sigterm(s *scene) {
	writers := s.connections(4 * len(s.endpoints))
	acknowledged := make([]int, len(writers))
	s.awaitIdle()
	signalAt := time.Now().Add(300 * time.Millisecond)
	time.AfterFunc(time.Until(signalAt), func() { must(0, syscall.Kill(s.pids[len(s.pids)-1], syscall.SIGTERM)) })
	r := &recorder{lastSuccess: signalAt, end: signalAt.Add(1500 * time.Millisecond)}
	parallel(len(writers), len(writers), func(i int) {
		for n := 1; time.Now().Before(r.end); n++ {
			ctx, cancel := context.WithTimeout(s.ctx, 400*time.Millisecond)
			_, err := writers[i].Put(ctx, name(name("sigterm/", i), n), value(smallValue))
			cancel()
			if err != nil {
				time.Sleep(pauseAfterError)
				continue
			}
			acknowledged[i] = n
			if now := time.Now(); now.After(signalAt) {
				r.succeeded(now)
			}
		}
	})
	check(r.end.Sub(r.lastSuccess) < 400*time.Millisecond, "the writes did not resume")
	for i, n := range acknowledged {
		check(s.list(name(name("sigterm/", i), n)).Count == 1, "the last acknowledged put of client %d is lost", i)
	}
	s.add("", wallClock, "the longest gap in writes after the leader's SIGTERM, 4 clients at each node", r.longestGap)
}
