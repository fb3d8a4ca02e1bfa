// Two workers each take one item from the stock for an order, under the mutex of etcd's Go client.
// The bug: the write is not fenced, so it can land after its worker has lost the mutex.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

var ctx = context.Background()

func readStock(client *clientv3.Client) (int, error) {
	response, err := client.Get(ctx, "stock")
	if err != nil {
		return 0, err
	}
	if len(response.Kvs) == 0 {
		log.Fatal("there is no stock; run setup first")
	}
	return strconv.Atoi(string(response.Kvs[0].Value))
}

// reserve takes one item for the order, unless an earlier attempt has done so.
func reserve(client *clientv3.Client, order string, isFenced bool) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(2))
	if err != nil {
		return err
	}
	defer session.Close() // Revoking the lease also releases the mutex.
	mutex := concurrency.NewMutex(session, "lock")
	if err := mutex.Lock(ctx); err != nil {
		return err
	}
	if reserved, err := client.Get(ctx, order); err != nil || reserved.Count > 0 {
		return err
	}
	stock, err := readStock(client)
	if err != nil {
		return err
	}
	txn := client.Txn(ctx)
	if isFenced {
		txn = txn.If(mutex.IsOwner())
	}
	response, err := txn.Then(
		clientv3.OpPut("stock", strconv.Itoa(stock-1)),
		clientv3.OpPut(order, "reserved"),
	).Commit()
	if err == nil && !response.Succeeded {
		return errors.New("the mutex was lost")
	}
	return err
}

func work(client *clientv3.Client, isFenced bool) {
	var workers sync.WaitGroup
	for _, order := range []string{"orders/17", "orders/18"} {
		workers.Add(1)
		go func(order string) {
			defer workers.Done()
			for {
				err := reserve(client, order, isFenced)
				if err == nil {
					return
				}
				log.Printf("retrying %s: %v", order, err)
				time.Sleep(200 * time.Millisecond)
			}
		}(order)
	}
	workers.Wait()
}

func main() {
	endpoints := strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")
	if len(os.Args) != 2 || endpoints[0] == "" {
		log.Fatal("usage: cairn crashtest -- stock setup|check|buggy|correct")
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		log.Fatal(err)
	}
	switch mode := os.Args[1]; mode {
	case "setup":
		_, err = client.Put(ctx, "stock", "10")
	case "buggy", "correct":
		work(client, mode == "correct")
	case "check":
		var stock int
		if stock, err = readStock(client); err == nil && stock != 8 {
			log.Fatalf("the stock is %d after two orders, expected 8", stock)
		}
	}
	if err != nil {
		log.Fatal(err)
	}
}
