package main

import (
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// persistedRequests rebuilds the log that etcd's tests read from the members' disks, which a replacement deletes. Without
// it, the validator skips its checks of watches and of stale reads.
func persistedRequests(reports []report.ClientReport, finalKeys []string) ([]model.EtcdRequest, error) {
	writes := writesIn(reports)
	unseen := unseenDeletions(writes, finalKeys)
	var requests []model.EtcdRequest
	for revision, last := int64(2), slices.Max(slices.Collect(maps.Keys(writes))); revision <= last; revision++ {
		write, isKnown := writes[revision]
		if !isKnown {
			if len(unseen) == 0 {
				return nil, fmt.Errorf("no client has seen revision %d", revision)
			}
			write, unseen = deletion(unseen[0]), unseen[1:]
		}
		txn := model.TxnRequest{OperationsOnSuccess: []model.EtcdOperation{write}}
		requests = append(requests, model.EtcdRequest{Type: model.Txn, Txn: &txn})
	}
	return requests, nil
}

// writesIn returns the write of each revision. Watches and reads show the writes whose answer was lost. An answer
// overrules them, so that a wrong event cannot confirm itself.
func writesIn(reports []report.ClientReport) map[int64]model.EtcdOperation {
	seen, answered := map[int64]model.EtcdOperation{}, map[int64]model.EtcdOperation{}
	for _, each := range reports {
		for _, watch := range each.Watch {
			for _, response := range watch.Responses {
				for _, event := range response.Events {
					seen[event.Revision] = put(event.Key, event.Value)
					if event.Type == model.DeleteOperation {
						seen[event.Revision] = deletion(event.Key)
					}
				}
			}
		}
		for _, operation := range each.KeyValue {
			request, response := operation.Input.(model.EtcdRequest), operation.Output.(model.MaybeEtcdResponse)
			for _, kv := range keyValuesIn(response) {
				seen[kv.ModRevision] = put(kv.Key, kv.Value)
			}
			if response.Txn != nil && !response.Txn.Failure {
				answered[response.Revision] = request.Txn.OperationsOnSuccess[0]
			}
		}
	}
	maps.Copy(seen, answered)
	return seen
}

// unseenDeletions returns the keys that are gone although no client has seen their deletion. That happens to one that was
// in flight when the cluster failed. The check of linearizability still fails if no client has requested it.
func unseenDeletions(writes map[int64]model.EtcdOperation, finalKeys []string) (keys []string) {
	for _, revision := range slices.Sorted(maps.Keys(writes)) {
		write := writes[revision]
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == write.Put.Key || key == write.Delete.Key })
		if write.Type == model.PutOperation && !slices.Contains(finalKeys, write.Put.Key) {
			keys = append(keys, write.Put.Key)
		}
	}
	return keys
}

func keyValuesIn(response model.MaybeEtcdResponse) (found []*model.KeyValue) {
	add := func(kvs []model.KeyValue) {
		for n := range kvs {
			found = append(found, &kvs[n])
		}
	}
	if response.Range != nil {
		add(response.Range.KVs)
	}
	if response.Txn != nil {
		for _, result := range response.Txn.Results {
			add(result.KVs)
		}
	}
	return found
}

func put(key string, value model.ValueOrHash) model.EtcdOperation {
	return model.EtcdOperation{Type: model.PutOperation, Put: model.PutOptions{Key: key, Value: value}}
}

func deletion(key string) model.EtcdOperation {
	return model.EtcdOperation{Type: model.DeleteOperation, Delete: model.DeleteOptions{Key: key}}
}
