package main

import (
	"context"
	"fmt"
	"math/rand"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

const (
	smallValue = 100
	largeValue = 2048
	// The clock that gives a load's figure: the processor time of all nodes, or the elapsed time.
	cpuClock, wallClock = "cpu", "wall"
)

// scenes has the loads of `scripts/bench.sh --only loads`, by the names that loads.py uses.
var scenes = map[string]func(*scene){}

// scene is one run of one load. A wrong answer or a failed request ends the process.
type scene struct {
	options
	ctx              context.Context
	pids             []int // in the order of the endpoints, of which the leader's is the last
	follower, leader *clientv3.Client
	figures          []map[string]any
}

func runScene(o options) {
	ctx, cancel := context.WithTimeout(context.Background(), o.patience)
	defer cancel()
	s := &scene{options: o, ctx: ctx, follower: mustConnect(o.endpoints[0]),
		leader: mustConnect(o.endpoints[len(o.endpoints)-1])}
	for _, pid := range strings.Split(o.processes, ",") {
		s.pids = append(s.pids, must(strconv.Atoi(pid)))
	}
	check(scenes[o.scene] != nil, "there is no load %q", o.scene)
	scenes[o.scene](s)
	report(map[string]any{"figures": s.figures})
}

func must[T any](value T, err error) T {
	check(err == nil, "%v", err)
	return value
}

func check(holds bool, format string, values ...any) {
	if !holds {
		fail(format, values...)
	}
}

// size scales a count by --keys. A million keys give the full size.
func (s *scene) size(full int) int { return 1 + (full*s.keys-1)/1e6 }

// connections opens new connections, spread evenly over the nodes.
func (s *scene) connections(count int) (all []*clientv3.Client) {
	for i := 0; i < count; i++ {
		all = append(all, mustConnect(s.endpoints[i%len(s.endpoints)]))
	}
	return all
}

// parallel calls work(0) to work(count-1) from several goroutines, and waits for all calls.
func parallel(goroutines, count int, work func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for ; goroutines > 0; goroutines-- {
		all.Add(1)
		go func() {
			defer all.Done()
			for i := int(next.Add(1)); i <= count; i = int(next.Add(1)) {
				work(i - 1)
			}
		}()
	}
	all.Wait()
}

// repeatDuring repeats `background` until `work` has returned.
func repeatDuring(work, background func()) {
	var done atomic.Bool
	parallel(2, 2, func(i int) {
		if i == 0 {
			work()
			done.Store(true)
			return
		}
		for background(); !done.Load(); {
			background()
		}
	})
}

func name(prefix string, i int) string { return fmt.Sprintf("%s%07d", prefix, i) }

var seeds atomic.Int64

// counter is a source of seeds for randomValue that goroutines can share.
type counter struct{ rand.Source }

func (counter) Int63() int64 { return seeds.Add(1) * 0x2545f4914f6cdd1d & (1<<63 - 1) }

func value(size int) string { return randomValue(rand.New(counter{}), size) }

// apply runs `count` operations in transactions, and returns the store's revision afterwards.
func (s *scene) apply(count int, operation func(i int) clientv3.Op) int64 {
	parallel(fillWriters, (count+fillPerBatch-1)/fillPerBatch, func(batch int) {
		var operations []clientv3.Op
		for i := batch * fillPerBatch; i < count && len(operations) < fillPerBatch; i++ {
			operations = append(operations, operation(i))
		}
		must(s.leader.Txn(s.ctx).Then(operations...).Commit())
	})
	return s.revision()
}

func (s *scene) revision() int64 {
	return must(s.follower.Get(s.ctx, app.prefix+"no such key")).Header.Revision
}

func (s *scene) fill(prefix string, count, size int, how ...clientv3.OpOption) int64 {
	return s.apply(count, func(i int) clientv3.Op { return clientv3.OpPut(name(prefix, i), value(size), how...) })
}

func (s *scene) list(prefix string, how ...clientv3.OpOption) *clientv3.GetResponse {
	return must(s.follower.Get(s.ctx, prefix, append(how, clientv3.WithPrefix())...))
}

// shared returns the prefix and the number of keys of a data set, which the first load to need it fills.
func (s *scene) shared(full, size int) (string, int) {
	prefix, count := fmt.Sprintf("shared/%d/%d/", full, size), s.size(full)
	if len(must(s.follower.Get(s.ctx, name(prefix, 0))).Kvs) == 0 {
		s.fill(prefix, count, size)
	}
	return prefix, count
}

// checkKeys requires the first `count` keys of a fill, in order, with values of this size.
func checkKeys(found []*mvccpb.KeyValue, prefix string, count, size int) {
	check(len(found) == count, "%s: %d keys arrived instead of %d", prefix, len(found), count)
	for i, entry := range found {
		if string(entry.Key) != name(prefix, i) || len(entry.Value) != size {
			fail("%s: entry %d is %s with %d bytes", prefix, i, entry.Key, len(entry.Value))
		}
	}
}

// watch returns once the node has created the watch.
func (s *scene) watch(c *clientv3.Client, key string, how ...clientv3.OpOption) clientv3.WatchChan {
	changes := c.Watch(s.ctx, key, append(how, clientv3.WithCreatedNotify())...)
	first := <-changes
	check(first.Created && first.Err() == nil, "the watch of %s was not created: %v", key, first.Err())
	return changes
}

// receive returns exactly `count` events, and requires that their revisions never fall.
func receive(changes clientv3.WatchChan, count int) (events []*clientv3.Event) {
	for len(events) < count {
		response, open := <-changes
		check(open && response.Err() == nil, "a watch ended after %d of %d events: %v", len(events), count, response.Err())
		events = append(events, response.Events...)
	}
	check(len(events) == count, "%d events arrived instead of %d", len(events), count)
	for i := 1; i < count; i++ {
		check(events[i-1].Kv.ModRevision <= events[i].Kv.ModRevision, "events arrived out of order")
	}
	return events
}

// nodesTime reads the processor time of all nodes, from the clocks of clock_getcpuclockid(3).
func (s *scene) nodesTime() (sum time.Duration) {
	for _, pid := range s.pids {
		var now syscall.Timespec
		_, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(^pid<<3|2), uintptr(unsafe.Pointer(&now)), 0)
		check(errno == 0, "the processor time of process %d can't be read: %v", pid, errno)
		sum += time.Duration(now.Nano())
	}
	return sum
}

// awaitIdle waits up to 10 s for the nodes to finish the background work that a fill has caused.
func (s *scene) awaitIdle() {
	const interval = 100 * time.Millisecond
	for began := time.Now(); time.Since(began) < 10*time.Second; {
		before := s.nodesTime()
		time.Sleep(interval)
		if s.nodesTime()-before < interval/4 { // Idle nodes can take a tenth of a core.
			return
		}
	}
}

// add reports a figure. The suffix distinguishes the further figures of one load.
func (s *scene) add(suffix, clock, what string, took time.Duration) map[string]any {
	figure := map[string]any{"suffix": suffix, "clock": clock, "what": what, "ms": took.Seconds() * 1e3}
	s.figures = append(s.figures, figure)
	return figure
}

// measure reports the mean time of `count` calls, which `clients` goroutines share.
func (s *scene) measure(clock, what string, clients, count int, work func(i int)) {
	s.awaitIdle()
	before, began := s.nodesTime(), time.Now()
	parallel(clients, count, work)
	took := map[string]time.Duration{wallClock: time.Since(began), cpuClock: s.nodesTime() - before}
	figure := s.add("", clock, what, took[clock]/time.Duration(count))
	for each, sum := range took {
		figure[each+"_ms"] = sum.Seconds() * 1e3 / float64(count)
	}
}

// longestGet runs `work`, and returns the longest get of a small key on a new connection meanwhile.
func (s *scene) longestGet(work func()) (longest time.Duration) {
	other := mustConnect(s.endpoints[0])
	must(other.Put(s.ctx, "probe", "here"))
	repeatDuring(work, func() {
		time.Sleep(20 * time.Millisecond)
		began := time.Now()
		found := must(other.Get(s.ctx, "probe")).Kvs
		check(len(found) == 1 && string(found[0].Value) == "here", "a get returned %v", found)
		if took := time.Since(began); took > longest {
			longest = took
		}
	})
	return longest
}

func percentile(times []time.Duration, percent int) time.Duration {
	sort.Slice(times, func(i, j int) bool { return times[i] < times[j] })
	return times[len(times)*percent/100]
}
