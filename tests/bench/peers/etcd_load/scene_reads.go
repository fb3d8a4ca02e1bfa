package main

import (
	"os"
	"os/exec"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

func init() {
	scenes["sorted"] = func(s *scene) {
		prefix, count := s.shared(50000, largeValue)
		s.measure(cpuClock, "50,000 values of 2 KB, sorted by revision", 1, 1, func(int) {
			found := s.list(prefix, clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortAscend)).Kvs
			keys := map[string]bool{}
			for i, entry := range found {
				keys[string(entry.Key)] = true
				check(len(entry.Value) == largeValue && (i == 0 || found[i-1].ModRevision <= entry.ModRevision),
					"entry %d is out of order, or lacks its value", i)
			}
			check(len(found) == count && len(keys) == count, "%d entries have %d of %d keys", len(found), len(keys), count)
		})
	}

	scenes["past-count"] = func(s *scene) {
		count := s.size(6000)
		s.fill("past-count/", count, smallValue)
		// Each count has its own revision, because cairn caches a count.
		revisions := make([]int64, 50)
		for i := range revisions {
			revisions[i] = must(s.leader.Put(s.ctx, name("past-count/", count+i), "new")).Header.Revision
		}
		s.fill("past-count/", count+100, smallValue)
		s.list("past-count/", clientv3.WithCountOnly(), clientv3.WithRev(revisions[0]-1)) // This builds cairn's index.
		s.measure(cpuClock, "a count of 6,000 keys at a past revision", 1, len(revisions), func(i int) {
			found := s.list("past-count/", clientv3.WithCountOnly(), clientv3.WithRev(revisions[i])).Count
			check(found == int64(count+i+1), "the count is %d instead of %d", found, count+i+1)
		})
	}

	scenes["overwritten-page"] = func(s *scene) {
		prefix, count := s.shared(100000, smallValue)
		s.fill(prefix, count, smallValue)
		s.measure(cpuClock, "a page of 10, from 100,000 keys that were just overwritten", 1, 1, func(int) {
			page := s.list(prefix, clientv3.WithLimit(10))
			checkKeys(page.Kvs, prefix, 10, smallValue)
			check(page.More && page.Count == int64(count), "the page counts %d of %d keys", page.Count, count)
		})
	}

	scenes["flood"] = func(s *scene) {
		s.shared(2000, smallValue)
		s.awaitIdle()
		// Another process decodes the lists, so that they do not delay the get in this process.
		lists := exec.Command(os.Args[0], append(os.Args[1:], "--scene", "flood-lists")...)
		lists.Stderr = os.Stderr
		s.add("", wallClock, "the longest get beside 500 concurrent lists of 2,000 keys on another connection",
			s.longestGet(func() { must(0, lists.Run()) }))
	}
	scenes["flood-lists"] = func(s *scene) {
		prefix, count := s.shared(2000, smallValue)
		parallel(500, 500, func(int) { checkKeys(s.list(prefix).Kvs, prefix, count, smallValue) })
	}

	scenes["drained-queue"] = func(s *scene) {
		count := s.size(100000)
		s.fill("queue/", count, smallValue)
		s.apply(count-1, func(i int) clientv3.Op { return clientv3.OpDelete(name("queue/", i)) })
		s.measure(cpuClock, "the first key of a prefix after 100,000 puts and deletes", 1, 50, func(int) {
			found := s.list("queue/", clientv3.WithLimit(1)).Kvs
			check(len(found) == 1 && string(found[0].Key) == name("queue/", count-1), "the first key is %v", found)
		})
	}

	// Vitess lists a directory of its topology by reading all keys below it.
	scenes["keys-only"] = func(s *scene) {
		prefix, count := s.shared(50000, largeValue)
		s.measure(cpuClock, "the keys of 50,000 values of 2 KB", 1, 5, func(int) {
			checkKeys(s.list(prefix, clientv3.WithKeysOnly(),
				clientv3.WithSort(clientv3.SortByKey, clientv3.SortAscend)).Kvs, prefix, count, 0)
		})
	}

	// CoreDNS looks a name up as a prefix, and then as a key if the prefix is empty.
	scenes["dns"] = func(s *scene) {
		prefix, count := s.shared(2000, smallValue)
		s.measure(cpuClock, "an empty prefix and then a key, 16 clients", 16, s.size(5000), func(i int) {
			key := name(prefix, i%count)
			check(s.list(key+"/").Count == 0, "%s has keys below it", key)
			found := must(s.follower.Get(s.ctx, key)).Kvs
			check(len(found) == 1 && string(found[0].Key) == key, "a get of %s returned %v", key, found)
		})
	}

	// Milvus loads many keys in one transaction (MultiLoad).
	multiGet := func(size int, what string) func(*scene) {
		return func(s *scene) {
			prefix, count := s.shared(128, size)
			var gets []clientv3.Op
			for i := 0; i < count; i++ {
				gets = append(gets, clientv3.OpGet(name(prefix, i)))
			}
			s.measure(cpuClock, what, 1, 50, func(int) {
				var found []*mvccpb.KeyValue
				for _, response := range must(s.follower.Txn(s.ctx).Then(gets...).Commit()).Responses {
					found = append(found, response.GetResponseRange().Kvs...)
				}
				checkKeys(found, prefix, count, size)
			})
		}
	}
	scenes["multi-get"] = multiGet(smallValue, "a transaction of 128 gets of 100 bytes")
	scenes["multi-get-large"] = multiGet(8192, "a transaction of 128 gets of 8 KB")

	// Each Cilium agent lists a prefix with a serializable read before it watches the prefix.
	scenes["relist"] = func(s *scene) {
		prefix, count := s.shared(10000, smallValue)
		agents := s.connections(s.size(60))
		for _, agent := range agents {
			must(agent.Get(s.ctx, prefix)) // The node now has the whole fill.
		}
		s.measure(cpuClock, "a list of 10,000 keys, by 60 clients at once", len(agents), len(agents), func(i int) {
			found := must(agents[i].Get(s.ctx, prefix, clientv3.WithPrefix(), clientv3.WithSerializable()))
			checkKeys(found.Kvs, prefix, count, smallValue)
		})
	}

	// Kubernetes reads the later pages of a list at the revision of the first page.
	scenes["past-list"] = func(s *scene) {
		count := s.size(10000)
		past := s.fill("past-list/", count, largeValue)
		s.fill("past-list/", count, smallValue)
		read := func(int) { checkKeys(s.pages("past-list/", past), "past-list/", count, largeValue) }
		read(0)
		s.measure(cpuClock, "10,000 overwritten values of 2 KB, in pages of 500 at a past revision", 1, 3, read)
	}

	// etcd's concurrency package finds the holder of a lock or an election as the oldest key of a prefix.
	scenes["oldest-key"] = func(s *scene) {
		prefix, _ := s.shared(2000, smallValue)
		oldest := s.list(prefix, clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)).Kvs[0]
		s.measure(cpuClock, "the oldest of 2,000 keys", 1, 100, func(int) {
			found := must(s.follower.Get(s.ctx, prefix, clientv3.WithFirstCreate()...)).Kvs
			check(len(found) == 1 && found[0].CreateRevision == oldest.CreateRevision, "the oldest key is %v", found)
		})
	}

	// Cilium polls the status of each endpoint, and Patroni the list of members.
	scenes["status"] = func(s *scene) {
		s.measure(cpuClock, "a status and a list of the members, on a new connection", 1, s.size(300), func(int) {
			check(must(s.follower.Status(s.ctx, s.endpoints[0])).Leader != 0, "the status names no leader")
			members := must(s.follower.MemberList(s.ctx)).Members
			check(len(members) == len(s.endpoints), "the members are %v", members)
		})
	}

	// `etcdctl endpoint hashkv` compares the members.
	scenes["hash"] = func(s *scene) {
		s.shared(100000, smallValue)
		revision, hashes := s.revision(), map[uint32]bool{}
		s.measure(cpuClock, "the hash of a store with 100,000 keys", 1, len(s.endpoints), func(i int) {
			hashes[must(s.follower.HashKV(s.ctx, s.endpoints[i], revision)).Hash] = true
		})
		check(len(hashes) == 1, "the nodes have different hashes: %v", hashes)
	}
}

// pages lists a prefix in pages of 500 at one revision, from a follower and the leader in turn.
func (s *scene) pages(prefix string, revision int64) (found []*mvccpb.KeyValue) {
	nodes := []*clientv3.Client{s.follower, s.leader}
	for from, turn := prefix, 0; ; turn++ {
		page := must(nodes[turn%len(nodes)].Get(s.ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
			clientv3.WithLimit(listPage), clientv3.WithRev(revision)))
		if found = append(found, page.Kvs...); !page.More {
			return found
		}
		from = string(found[len(found)-1].Key) + "\x00"
	}
}
