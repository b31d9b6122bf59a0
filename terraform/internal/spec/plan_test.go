package spec

import (
	"encoding/json"
	"maps"
	"reflect"
	"testing"
)

// tenant returns the defaults with these changes.
func tenant(changes Values) Values {
	values := Plan(Values{"version": "3.6.1"}, Values{"grpc": "shared", "auth": "off", "users": Values{}})
	maps.Copy(values, changes)
	return values
}

var autoscale = Values{"min": "micro", "max": "large"}

// app returns users with these permissions for the user app.
func app(permissions Values) Values { return Values{"app": permissions} }

var writer = app(Values{"write": []any{"/a/", "/b/"}})

func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name          string
		config, prior Values
		field         string
		want          any
	}{
		{"the deployment chooses the first version", nil, nil, "version", Unknown{}},
		{"an omitted version stays", nil, tenant(nil), "version", "3.6.1"},
		{"an omitted gRPC mode stays", nil, tenant(nil), "grpc", "shared"},
		{"omitted authentication stays", nil, tenant(nil), "auth", "off"},
		{"omitted users are removed", nil, tenant(Values{"users": writer}), "users", Values{}},
		{"a new tenant has no declared users", nil, nil, "users", Values{}},
		{"an empty map removes the users", Values{"users": Values{}}, tenant(Values{"users": writer}), "users", Values{}},
		{"a removed argument returns to its default", nil, tenant(Values{"members": 5.0}), "members", 3.0},
		{"the disk follows the volume", Values{"volume": "ephemeral"}, nil, "storage_gib", 21.0},
		{"the disk of an unknown volume is unknown", Values{"volume": Unknown{}}, nil, "storage_gib", Unknown{}},
		{"an autoscaled size stays", Values{"autoscale": autoscale}, tenant(Values{"size": "large"}), "size", "large"},
	} {
		if got := Plan(c.config, c.prior)[c.field]; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestChanged(t *testing.T) {
	for _, c := range []struct {
		name          string
		config, prior Values
		want          string
	}{
		{"kept values are not sent", Values{"members": 5.0}, Values{"auth": "on"}, `{"members":5}`},
		{"a removed argument removes its users", nil, Values{"users": writer}, `{"users":{}}`},
		{"users are sent whole", Values{"users": Values{"app": Values{"read": []any{""}}, "scraper": Values{}}}, nil, `{"users":{"app":{"read":[""]},"scraper":{}}}`},
		{"stated users accompany a change of auth", Values{"auth": "on", "users": Values{}}, nil, `{"auth":"on","users":{}}`},
		{"omitted users do not", Values{"auth": "on"}, nil, `{"auth":"on"}`},
		{"a partly unknown field is not sent", Values{"users": app(Values{"read": []any{Unknown{}}})}, nil, `{}`},
		{"an autoscaled size stays", Values{"autoscale": autoscale}, Values{"autoscale": autoscale, "size": "micro"}, `{}`},
		{"the size returns when autoscaling ends", nil, Values{"autoscale": autoscale}, `{"autoscale":null,"size":"small"}`},
		{"parts get their API names", Values{"auto_compaction": Values{"mode": "revision", "retention_revisions": 100.0}}, nil, `{"autoCompaction":{"mode":"revision","retentionRevisions":100}}`},
	} {
		prior := tenant(c.prior)
		body, _ := Changed(Plan(c.config, prior), prior, c.config)
		if got, _ := json.Marshal(body); string(got) != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
