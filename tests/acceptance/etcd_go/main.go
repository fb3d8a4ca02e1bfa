// etcd-go runs one scenario with etcd's own Go client, and fails with a sentence if the server misbehaves.
//
//	etcd-go SCENARIO PID ENDPOINT...
//
// PID is the process behind the first endpoint.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
)

var (
	ctx       context.Context
	pid       int
	endpoints []string
	megabyte  = strings.Repeat("v", 1000000)
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Output(2, err.Error())
		os.Exit(1)
	}
	return value
}

func connect(endpoint string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}}))
}

// dial opens a connection with windows that do not grow, and counts how often it connects.
func dial(dials *int32) *grpc.ClientConn {
	return must(grpc.Dial(endpoints[0], grpc.WithInsecure(), grpc.WithInitialWindowSize(1<<16),
		grpc.WithReadBufferSize(512), grpc.WithWriteBufferSize(512),
		grpc.WithDialer(func(address string, _ time.Duration) (net.Conn, error) {
			atomic.AddInt32(dials, 1)
			return net.Dial("tcp", address)
		})))
}

// relay passes connections on to the first endpoint. The function that it returns cuts them.
func relay() (string, func()) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	open := make(chan net.Conn, 1000)
	go func() {
		for {
			client, server := must(listener.Accept()), must(net.Dial("tcp", endpoints[0]))
			open <- client
			go func() { io.Copy(server, client); server.Close() }()
			go io.Copy(client, server)
		}
	}()
	return listener.Addr().String(), func() {
		for len(open) > 0 {
			(<-open).Close()
		}
	}
}

// progress: two watches on one stream get each event once, whatever progress and reconnects come between.
func progress() {
	address, cut := relay()
	watcher, writer := connect(address), connect(endpoints[1])
	busy := watcher.Watch(ctx, "busy", clientv3.WithCreatedNotify())
	quiet := watcher.Watch(ctx, "quiet", clientv3.WithCreatedNotify())
	<-busy
	<-quiet
	var slowest time.Duration
	var last int64
	for round := 0; round < 20; round++ {
		asked := time.Now()
		must(0, watcher.RequestProgress(ctx))
		must(writer.Put(ctx, "busy", "1"))
		newest := must(writer.Put(ctx, "busy", "2")).Header.Revision
		for told := false; !told || last < newest; {
			response := <-busy
			must(0, response.Err())
			if response.IsProgressNotify() {
				if told = true; response.Header.Revision < last {
					log.Fatalf("progress %d follows event %d", response.Header.Revision, last)
				}
				if took := time.Since(asked); took > slowest {
					slowest = took
				}
			}
			for _, event := range response.Events {
				if event.Kv.ModRevision <= last {
					log.Fatalf("event %d arrived twice", event.Kv.ModRevision)
				}
				last = event.Kv.ModRevision
			}
		}
		cut()
		newest = must(writer.Put(ctx, "busy", "3")).Header.Revision
		if events := (<-busy).Events; len(events) != 1 || events[0].Kv.ModRevision != newest {
			log.Fatalf("after a reconnect: %v, not revision %d alone", events, newest)
		}
		last = newest
	}
	fmt.Println("the slowest progress took", slowest, "with two puts")
}

// large: a revision with 70 MB of previous values arrives whole, with and without fragments.
func large() {
	client := connect(endpoints[0])
	var puts []clientv3.Op
	for i := 0; i < 70; i++ {
		must(client.Put(ctx, fmt.Sprint("large/", i), megabyte))
		puts = append(puts, clientv3.OpPut(fmt.Sprint("large/", i), "small"))
	}
	revision := must(client.Txn(ctx).Then(puts...).Commit()).Header.Revision
	whole := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(revision)}
	for _, options := range [][]clientv3.OpOption{whole, append(whole, clientv3.WithFragment())} {
		response := <-client.Watch(ctx, "large/", options...)
		if len(response.Events) != len(puts) {
			log.Fatalf("%d events arrived: %v", len(response.Events), response.Err())
		}
		for _, event := range response.Events {
			if string(event.PrevKv.Value) != megabyte {
				log.Fatalf("%s has another previous value", event.Kv.Key)
			}
		}
	}
}

// unread: keep-alives go on for 40 seconds beside 200 watches that nobody reads, on the same connection.
func unread() {
	var dials int32
	connection, writer := dial(&dials), connect(endpoints[1])
	watches := must(pb.NewWatchClient(connection).Watch(ctx))
	for i := 0; i < 200; i++ {
		must(0, watches.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: []byte("unread")}}}))
	}
	lease := must(writer.Grant(ctx, 10))
	keeper := must(pb.NewLeaseClient(connection).LeaseKeepAlive(ctx))
	for i := 0; i < 40; i++ {
		must(writer.Put(ctx, "unread", megabyte))
		must(0, keeper.Send(&pb.LeaseKeepAliveRequest{ID: int64(lease.ID)}))
		if must(keeper.Recv()).TTL <= 0 || atomic.LoadInt32(&dials) != 1 {
			log.Fatalf("the lease or its connection has ended after %d seconds", i)
		}
		time.Sleep(time.Second)
	}
}

// leases: one client keeps 10,000 leases of 5 s alive for 15 s, and none of them expires.
func leases() {
	const count, granters = 10000, 100
	keeper, granter := connect(endpoints[0]), connect(endpoints[1])
	var responses, closed int32
	var group sync.WaitGroup
	for first := 0; first < granters; first++ {
		group.Add(1)
		go func() {
			defer group.Done()
			for i := 0; i < count/granters; i++ {
				channel := must(keeper.KeepAlive(ctx, must(granter.Grant(ctx, 5)).ID))
				go func() {
					for range channel {
						atomic.AddInt32(&responses, 1)
					}
					atomic.AddInt32(&closed, 1)
				}()
			}
		}()
	}
	group.Wait()
	time.Sleep(15 * time.Second)
	expired := count - len(must(granter.Leases(ctx)).Leases)
	abandoned := atomic.LoadInt32(&closed)
	fmt.Printf("%d of %d leases expired; the client got %d responses and gave up on %d leases\n",
		expired, count, atomic.LoadInt32(&responses), abandoned)
	if expired > 0 || abandoned > 0 {
		log.Fatal("leases that were kept alive have ended")
	}
}

// connections: 10,000 connections are open at once, each with a watch, and all get an event.
func connections() {
	const count, dialers = 10000, 20
	var dials int32
	streams := make([]pb.Watch_WatchClient, count)
	var group sync.WaitGroup
	for first := 0; first < dialers; first++ {
		group.Add(1)
		go func(first int) {
			defer group.Done()
			for i := first; i < count; i += dialers {
				streams[i] = must(pb.NewWatchClient(dial(&dials)).Watch(ctx))
				must(0, streams[i].Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
					CreateRequest: &pb.WatchCreateRequest{Key: []byte("all")}}}))
				must(streams[i].Recv())
			}
		}(first)
	}
	group.Wait()
	must(connect(endpoints[1]).Put(ctx, "all", "1"))
	for i, stream := range streams {
		if len(must(stream.Recv()).Events) != 1 {
			log.Fatalf("watch %d has no event", i)
		}
	}
	if dials != count {
		log.Fatalf("%d connections were made for %d clients", dials, count)
	}
}

// goaway: SIGTERM sends GOAWAY, and a watch goes on at another node.
func goaway() {
	client := connect(endpoints[0])
	events := client.Watch(ctx, "moves", clientv3.WithCreatedNotify())
	<-events
	client.SetEndpoints(endpoints...)
	raw := must(net.Dial("tcp", endpoints[0]))
	must(io.WriteString(raw, http2.ClientPreface))
	framer := http2.NewFramer(raw, raw)
	must(0, framer.WriteSettings())
	must(framer.ReadFrame())
	must(0, syscall.Kill(pid, syscall.SIGTERM))
	for must(framer.ReadFrame()).Header().Type != http2.FrameGoAway {
	}
	io.Copy(io.Discard, raw)
	writer := connect(endpoints[1])
	for _, err := writer.Put(ctx, "moves", "1"); err != nil; _, err = writer.Put(ctx, "moves", "1") {
		must(0, ctx.Err())
	}
	if response := <-events; len(response.Events) == 0 {
		log.Fatalf("the watch has ended: %v", response.Err())
	}
}

func main() {
	log.SetFlags(log.Lshortfile)
	var cancel func()
	ctx, cancel = context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	pid, endpoints = must(strconv.Atoi(os.Args[2])), os.Args[3:]
	map[string]func(){"progress": progress, "large": large, "unread": unread,
		"connections": connections, "goaway": goaway, "leases": leases}[os.Args[1]]()
}
