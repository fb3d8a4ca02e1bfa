package main

import (
	"context"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

func init() {
	scenes["resume"] = func(s *scene) {
		watches, first := s.size(1000), s.revision()+1
		s.fill("resume/", 100*watches, smallValue)
		// Each watched key changes again at the end, so a watch must pass all changes.
		s.apply(watches, func(i int) clientv3.Op { return clientv3.OpPut(name("resume/", 100*i), "last") })
		longest := s.longestGet(func() {
			s.measure(cpuClock, "1,000 watches of one key each resume 100,000 changes back", 1, 1, func(int) {
				parallel(watches, watches, func(i int) {
					key := name("resume/", 100*i)
					for n, event := range receive(s.watch(s.follower, key, clientv3.WithRev(first)), 2) {
						check(string(event.Kv.Key) == key && event.Kv.Version == int64(n+1), "%s has the event %v", key, event)
					}
				})
			})
		})
		s.add("-get", wallClock, "the longest get at that node meanwhile", longest)
	}

	scenes["progress"] = func(s *scene) {
		// The client library would spend its time on copying each progress report to all watches.
		stream := must(pb.NewWatchClient(s.follower.ActiveConnection()).Watch(s.ctx))
		for i := 0; i < s.size(4900); i++ {
			must(0, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
				CreateRequest: &pb.WatchCreateRequest{Key: []byte(name("progress/", i))}}}))
			response := must(stream.Recv())
			check(response.Created && !response.Canceled, "a watch was not created: %v", response)
		}
		s.measure(cpuClock, "a put and a request for progress, with 4,900 watches", 1, 50, func(int) {
			revision := must(s.follower.Put(s.ctx, name("progress/", 0), "new")).Header.Revision
			events := must(stream.Recv()).Events
			check(len(events) == 1 && events[0].Kv.ModRevision == revision, "revision %d has the events %v", revision, events)
			must(0, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{
				ProgressRequest: &pb.WatchProgressRequest{}}}))
			progress := must(stream.Recv())
			check(progress.WatchId == -1 && progress.Header.Revision == revision, "the progress is %v", progress)
		})
	}

	scenes["watch-delay"] = func(s *scene) {
		count, update := s.size(10000), s.updater(10000, s.connections(9))
		changes := s.watch(s.follower, "shared/", clientv3.WithPrefix(), clientv3.WithPrevKV())
		var replied sync.Map
		arrived := map[int64]time.Time{}
		parallel(2, 2, func(role int) {
			if role == 0 {
				parallel(256, count, func(i int) { replied.Store(update(i), time.Now()) })
				return
			}
			for len(arrived) < count {
				response, open := <-changes
				check(open && response.Err() == nil, "the watch has ended: %v", response.Err())
				for _, event := range response.Events {
					check(event.PrevKv != nil && event.PrevKv.Version+1 == event.Kv.Version, "a previous value is wrong")
					arrived[event.Kv.ModRevision] = time.Now()
				}
			}
		})
		var delays []time.Duration
		replied.Range(func(revision, at any) bool {
			check(!arrived[revision.(int64)].IsZero(), "revision %d has no event", revision)
			delays = append(delays, arrived[revision.(int64)].Sub(at.(time.Time)))
			return true
		})
		s.add("", wallClock, "p99 from an update's reply to its event, 256 clients", percentile(delays, 99))
	}

	scenes["idle-watches"] = func(s *scene) {
		connections := s.connections(9)
		parallel(len(connections), s.size(15000), func(i int) {
			s.watch(connections[i%len(connections)], name("idle/", i), clientv3.WithPrefix())
		})
		s.puts(cpuClock, "one client's put beside 15,000 idle prefix watches", s.leader)
	}

	// Each Cilium agent watches one heartbeat key.
	scenes["heartbeat"] = func(s *scene) {
		connections := s.connections(30)
		watches := make([]clientv3.WatchChan, s.size(1000))
		for i := range watches {
			watches[i] = s.watch(connections[i%len(connections)], "heartbeat")
		}
		s.measure(wallClock, "from a put until 1,000 watches have its event", 1, 20, func(int) {
			revision := must(s.leader.Put(s.ctx, "heartbeat", "now")).Header.Revision
			for _, changes := range watches {
				check(receive(changes, 1)[0].Kv.ModRevision == revision, "an event is not of revision %d", revision)
			}
		})
	}

	// Milvus resumes the watch of a prefix from a revision, with previous values.
	scenes["resume-prefix"] = func(s *scene) {
		count := s.size(10000)
		first := s.fill("resume-prefix/", count, largeValue) + 1
		s.fill("resume-prefix/", count, largeValue)
		read := func(int) {
			changes := s.watch(s.follower, "resume-prefix/", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(first))
			for _, event := range receive(changes, count) {
				check(event.Kv.Version == 2 && event.PrevKv != nil && len(event.PrevKv.Value) == largeValue,
					"the event of %s is wrong", event.Kv.Key)
			}
		}
		read(0)
		s.measure(cpuClock, "a watch resumes 10,000 changes of 2 KB back, with previous values", 1, 3, read)
	}

	// Vitess reads a key, watches it from that revision, and cancels the watch.
	scenes["short-watches"] = func(s *scene) {
		s.watch(s.follower, "keeps the stream open")
		s.measure(cpuClock, "a get, a watch, one event and a cancel, 16 clients", 16, s.size(2000), func(i int) {
			ctx, cancel := context.WithCancel(s.ctx)
			defer cancel()
			key := name("short/", i)
			changes := s.follower.Watch(ctx, key, clientv3.WithRev(must(s.follower.Get(ctx, key)).Header.Revision+1))
			revision := must(s.follower.Put(ctx, key, "new")).Header.Revision
			check(receive(changes, 1)[0].Kv.ModRevision == revision, "an event is not of revision %d", revision)
		})
	}

	// M3 opens a watch with progress reports for each key, all on one stream.
	scenes["many-watches"] = func(s *scene) {
		s.measure(cpuClock, "10,000 watches are created on one stream", 1, 1, func(int) {
			for i := 0; i < s.size(10000); i++ {
				s.watch(s.follower, name("many/", i), clientv3.WithProgressNotify())
			}
		})
	}

	// M3 puts its placement with the previous value, and each watcher reads the key after an event.
	scenes["placement"] = func(s *scene) {
		const size = 500000
		nodes := s.connections(s.size(30))
		must(s.leader.Put(s.ctx, name("placement/", 0), value(size)))
		watches := make([]clientv3.WatchChan, len(nodes))
		for i, node := range nodes {
			watches[i] = s.watch(node, name("placement/", 0), clientv3.WithRev(must(node.Get(s.ctx, "no such key")).Header.Revision+1))
		}
		s.measure(cpuClock, "a put of 500 KB, which 30 clients watch and then get", 1, 10, func(int) {
			put := must(s.follower.Put(s.ctx, name("placement/", 0), value(size), clientv3.WithPrevKV()))
			check(put.PrevKv != nil && len(put.PrevKv.Value) == size, "the previous value is missing")
			parallel(len(nodes), len(nodes), func(i int) {
				check(receive(watches[i], 1)[0].Kv.ModRevision == put.Header.Revision, "an event has the wrong revision")
				checkKeys(must(nodes[i].Get(s.ctx, name("placement/", 0))).Kvs, "placement/", 1, size)
			})
		})
	}
}
