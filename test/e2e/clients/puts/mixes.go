package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// sender sends request number n, for which `put` has a key and a random value.
type sender func(member pb.KVClient, n int64, put *pb.PutRequest) error

// puts counts the revisions that this program has created.
var puts atomic.Int64

var background = context.Background()

// prepare returns the sender of the chosen mode and, if the mode watches, a function that waits for the last events.
func prepare(connections []*grpc.ClientConn, members []pb.KVClient) (sender, func() []time.Duration) {
	switch *mode {
	case "puts":
		return put, nil
	case "reads":
		fill(members[0])
		return get, nil
	case "kubernetes":
		return kubernetes, watch(connections, fill(members[0]))
	}
	log.Fatalf("unknown mode %q", *mode)
	return nil, nil
}

func put(member pb.KVClient, _ int64, request *pb.PutRequest) error {
	puts.Add(1)
	_, err := member.Put(background, request)
	return err
}

// get is linearizable, which is etcd's default.
func get(member pb.KVClient, _ int64, request *pb.PutRequest) error {
	_, err := member.Range(background, &pb.RangeRequest{Key: request.Key})
	return err
}

// kubernetes is half guarded updates, 48 % reads of one key, and 2 % pages of 100 keys.
func kubernetes(member pb.KVClient, n int64, request *pb.PutRequest) error {
	switch {
	case n%50 == 1:
		_, err := member.Range(background, &pb.RangeRequest{Key: []byte(*prefix), RangeEnd: prefixEnd(), Limit: 100})
		return err
	case n%2 == 1:
		return get(member, n, request)
	}
	puts.Add(1)
	binary.BigEndian.PutUint64(request.Value, uint64(time.Now().UnixNano()))
	exists := &pb.Compare{Key: request.Key, Target: pb.Compare_MOD, Result: pb.Compare_GREATER, TargetUnion: &pb.Compare_ModRevision{}}
	update := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request}}
	_, err := member.Txn(background, &pb.TxnRequest{Compare: []*pb.Compare{exists}, Success: []*pb.RequestOp{update}})
	return err
}

func prefixEnd() []byte {
	end := []byte(*prefix)
	end[len(end)-1]++
	return end
}

// fill creates all keys, 100 in each revision, and returns the last revision.
func fill(member pb.KVClient) (revision int64) {
	for from := int64(0); from < *keys; from += 100 {
		var all []*pb.RequestOp
		for n := from; n < min(from+100, *keys); n++ {
			request := &pb.PutRequest{Key: fmt.Appendf(nil, "%s%09d", *prefix, n), Value: make([]byte, *valueBytes)}
			all = append(all, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request}})
		}
		answer, err := member.Txn(background, &pb.TxnRequest{Success: all})
		if err != nil {
			log.Fatal(err)
		}
		puts.Add(1)
		revision = answer.Header.Revision
	}
	return revision
}

// watch opens one watch with previous values on each member, as three API servers would. A delay is the time from
// sending an update until a watch has delivered it.
func watch(connections []*grpc.ClientConn, after int64) func() []time.Duration {
	var mutex sync.Mutex
	var delays []time.Duration
	before := puts.Load()
	for _, connection := range connections {
		stream, err := pb.NewWatchClient(connection).Watch(background)
		if err != nil {
			log.Fatal(err)
		}
		create := &pb.WatchCreateRequest{Key: []byte(*prefix), RangeEnd: prefixEnd(), StartRevision: after + 1, PrevKv: true}
		if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			log.Fatal(err)
		}
		go func() {
			for {
				answer, err := stream.Recv()
				if err != nil {
					log.Fatal(err)
				}
				mutex.Lock()
				for _, event := range answer.Events {
					delays = append(delays, time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(event.Kv.Value)))))
				}
				mutex.Unlock()
			}
		}()
	}
	return func() []time.Duration {
		for ; ; time.Sleep(10 * time.Millisecond) {
			mutex.Lock()
			if int64(len(delays)) == (puts.Load()-before)*int64(len(connections)) {
				return delays
			}
			mutex.Unlock()
		}
	}
}
