package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

type object = map[string]any

type jsonEntry struct{ Key, Value []byte }

// jsonReply has the fields that the loads check, of all replies of the JSON gateway.
type jsonReply struct {
	Kvs       []jsonEntry
	Succeeded bool
	Result    struct {
		TTL     string
		Created bool
		Events  []struct{ Kv jsonEntry }
	}
}

func init() {
	// APISIX reads all routes through the JSON gateway when it starts.
	scenes["json-list"] = func(s *scene) {
		prefix, count := s.shared(10000, largeValue)
		s.measure(cpuClock, "JSON: a list of 10,000 values of 2 KB", 1, 3, func(int) {
			checkKeys(entries(s.call("kv/range", span(prefix)).Kvs), prefix, count, largeValue)
		})
	}

	// Each worker of APISIX watches the configuration's prefix on its own HTTP connection.
	scenes["json-watch"] = func(s *scene) {
		workers := make([]*json.Decoder, s.size(100))
		for i := range workers {
			workers[i] = json.NewDecoder(s.post("watch", object{"create_request": span("json-watch/")}))
			check(decode(workers[i]).Result.Created, "a watch was not created")
		}
		s.measure(cpuClock, "JSON: a put of 2 KB, and its event at 100 watches", 1, 50, func(i int) {
			must(s.leader.Put(s.ctx, name("json-watch/", i), value(largeValue)))
			for _, worker := range workers {
				events := decode(worker).Result.Events
				check(len(events) == 1 && string(events[0].Kv.Key) == name("json-watch/", i), "put %d has the wrong events", i)
			}
		})
	}

	// The admin API of APISIX stores large objects, such as certificates, through the JSON gateway.
	scenes["json-put"] = func(s *scene) {
		const size = 100000
		count := s.size(100)
		s.measure(cpuClock, "JSON: a put of 100 KB", 1, count, func(i int) {
			s.call("kv/put", object{"key": []byte(name("json-put/", i)), "value": []byte(value(size))})
		})
		checkKeys(s.list("json-put/").Kvs, "json-put/", count, size)
	}

	// Patroni renews its lease, updates a key conditionally, and reads its cluster's keys.
	scenes["patroni"] = func(s *scene) {
		lease, key := s.grant(1)[0], []byte(name("patroni/", 0))
		s.fill("patroni/", 10, smallValue, clientv3.WithLease(lease))
		created := s.list("patroni/").Kvs[0].CreateRevision
		read := span("patroni/")
		read["serializable"] = true
		s.measure(cpuClock, "JSON: a keep-alive, a conditional put and a list of 10 keys", 1, s.size(200), func(int) {
			check(s.call("lease/keepalive", object{"ID": lease}).Result.TTL != "", "the lease has ended")
			check(s.call("kv/txn", object{
				"compare": []object{{"key": key, "target": "CREATE", "create_revision": created}},
				"success": []object{{"request_put": object{"key": key, "value": []byte(value(smallValue)), "lease": lease}}},
			}).Succeeded, "the conditional put has failed")
			checkKeys(entries(s.call("kv/range", read).Kvs), "patroni/", 10, smallValue)
		})
	}
}

func span(prefix string) object {
	return object{"key": []byte(prefix), "range_end": []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

func entries(found []jsonEntry) (all []*mvccpb.KeyValue) {
	for _, entry := range found {
		all = append(all, &mvccpb.KeyValue{Key: entry.Key, Value: entry.Value})
	}
	return all
}

// post sends a request to a follower's JSON gateway, and returns the body of the response.
func (s *scene) post(path string, request object) io.ReadCloser {
	response := must(http.DefaultClient.Do(must(http.NewRequestWithContext(s.ctx, "POST",
		"http://"+s.endpoints[0]+"/v3/"+path, bytes.NewReader(must(json.Marshal(request)))))))
	check(response.StatusCode == http.StatusOK, "%s: %s", path, response.Status)
	return response.Body
}

func decode(decoder *json.Decoder) (reply jsonReply) {
	must(0, decoder.Decode(&reply))
	return reply
}

func (s *scene) call(path string, request object) jsonReply {
	body := s.post(path, request)
	defer body.Close()
	// The connection is reused only if the body is read to its end.
	return decode(json.NewDecoder(bytes.NewReader(must(io.ReadAll(body)))))
}
