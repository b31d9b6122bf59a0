package main

import (
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// A recovery adds a multiple of this to the revisions (contracts/etcd/revisions.ts).
const bump = 1_000_000_000

func bumpIn(revision int64) int64 { return (revision + bump/2) / bump * bump }

// renumber makes the revisions consecutive from 1, as etcd's model expects them. A lost write still fails the validation,
// because its revision is then used twice.
func renumber(reports []report.ClientReport, firstRevision int64, writes map[int64]model.EtcdOperation) {
	change := func(revision *int64) {
		if *revision > 0 {
			*revision -= bumpIn(*revision) + firstRevision - 1
		}
	}
	firstWrites := map[int64]int64{}
	for revision := range writes {
		if first, isKnown := firstWrites[bumpIn(revision)]; !isKnown || revision < first {
			firstWrites[bumpIn(revision)] = revision
		}
	}
	for _, each := range reports {
		for n := range each.KeyValue {
			operation := &each.KeyValue[n]
			response := operation.Output.(model.MaybeEtcdResponse)
			renumberRequest(operation.Input.(model.EtcdRequest), change)
			change(&response.Revision)
			for _, kv := range keyValuesIn(response) {
				change(&kv.ModRevision)
			}
			operation.Output = response
		}
		for n := range each.Watch {
			watch := &each.Watch[n]
			// The numbers below an incarnation's first write belong to no event of this run.
			if from := &watch.Request.Revision; *from > 0 {
				*from = max(*from, firstWrites[bumpIn(*from)])
			}
			renumberWatch(watch, change)
		}
	}
}

func renumberRequest(request model.EtcdRequest, change func(*int64)) {
	if request.Range != nil {
		change(&request.Range.Revision)
	}
	if request.Txn != nil {
		for n := range request.Txn.Conditions {
			change(&request.Txn.Conditions[n].ExpectedRevision)
		}
	}
}

func renumberWatch(watch *model.WatchOperation, change func(*int64)) {
	change(&watch.Request.Revision)
	for n := range watch.Responses {
		response := &watch.Responses[n]
		change(&response.Revision)
		for e := range response.Events {
			change(&response.Events[e].Revision)
			if previous := response.Events[e].PrevValue; previous != nil {
				change(&previous.ModRevision)
			}
		}
	}
}
