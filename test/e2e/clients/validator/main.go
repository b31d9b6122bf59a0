// Command validator sends the Kubernetes traffic of etcd's robustness tests to plaintext endpoints until its standard
// input ends. Then etcd's own validator judges what the clients have recorded, and the verdict is printed as JSON.
// Nothing else may write to the cluster meanwhile.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
	"golang.org/x/time/rate"
)

func main() {
	verdict := json.NewEncoder(os.Stdout)
	reports, firstRevision, finalKeys := record(os.Args[1:])
	// The validator prints its differences.
	os.Stdout = os.Stderr
	writes := writesIn(reports)
	renumber(reports, firstRevision, writes)
	persisted, err := persistedRequests(reports, finalKeys)
	must(err)
	judge := func() map[string]string {
		config := validate.Config{ExpectRevisionUnique: true}
		result := validate.ValidateAndReturnVisualize(zap.NewNop(), config, reports, persisted, 5*time.Minute)
		// A check that was skipped has an empty result.
		return map[string]string{
			"assumptions":   result.Assumptions.String(),
			"linearization": result.Linearization.Result.String(),
			"watch":         result.Watch.String(),
			"serializable":  result.Serializable.String(),
		}
	}
	const always = 24 * time.Hour
	result := map[string]any{
		"requests": traffic.CalculateStats(reports, 0, always).Successes,
		"events":   traffic.CalculateWatchStats(reports, 0, always).Events,
		"writes":   len(persisted),
		"checks":   judge(),
	}
	dropWatchEvent(reports)
	result["withDroppedEvent"] = judge()
	must(verdict.Encode(result))
}

func record(endpoints []string) (reports []report.ClientReport, firstRevision int64, finalKeys []string) {
	// etcd's own limits suit a test of seconds. These let requests and watches live through a restart.
	traffic.RequestTimeout = 2 * time.Second
	traffic.WatchTimeout = 5 * time.Second
	ctx := context.Background()
	clients := client.NewSet(identity.NewIDProvider(), time.Now())
	own, err := clients.NewClient(endpoints)
	must(err)
	first, err := own.Get(ctx, "/registry/", clientv3.WithPrefix())
	must(err)

	var running sync.WaitGroup
	finish := make(chan struct{})
	limiter := rate.NewLimiter(30, 30)
	storage := traffic.NewKubernetesStorage()
	writers := traffic.KeyValue{MemberClientCount: len(endpoints), ClusterClientCount: 1}
	must(traffic.SimulateKeyValueTraffic(ctx, &running, &writers, endpoints, clients, traffic.Kubernetes, traffic.RunTrafficLoopParam{
		QPSLimiter:                         limiter,
		IDs:                                clients.IdentityProvider(),
		NonUniqueRequestConcurrencyLimiter: traffic.NewConcurrencyLimiter(1),
		Storage:                            storage,
		Finish:                             finish,
	}))
	watchers := traffic.WatchDefault
	must(traffic.SimulateWatchTraffic(ctx, &running, &watchers, endpoints, clients, traffic.Kubernetes, traffic.RunWatchLoopParam{
		Config: watchers, QPSLimiter: limiter, Storage: storage, Finish: finish, Logger: zap.NewNop(),
	}))
	fmt.Println("started")
	_, err = io.Copy(io.Discard, os.Stdin)
	must(err)
	close(finish)
	running.Wait()

	// The validator needs a last write that succeeds. A new client has no back-off from the outages.
	own, err = clients.NewClient(endpoints)
	must(err)
	_, err = own.Put(ctx, "/registry/end", "true")
	must(err)
	last, err := own.Get(ctx, "/registry/", clientv3.WithPrefix())
	must(err)
	for _, kv := range last.Kvs {
		finalKeys = append(finalKeys, string(kv.Key))
	}
	return clients.Reports(), first.Header.Revision, finalKeys
}

// dropWatchEvent removes one event from the middle of one watch, to show that the validator can fail.
func dropWatchEvent(reports []report.ClientReport) {
	for _, each := range reports {
		for _, watch := range each.Watch {
			responses := watch.Responses
			if len(responses) > 2 && len(responses[1].Events) > 0 && len(responses[2].Events) > 0 {
				responses[1].Events = slices.Delete(responses[1].Events, 0, 1)
				return
			}
		}
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
