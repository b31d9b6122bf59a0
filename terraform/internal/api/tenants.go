package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Ref names a tenant. With an ID, the API refuses the request if the name belongs to another tenant.
type Ref struct{ Name, ID string }

func (r Ref) path(route string, query url.Values) string {
	if query == nil {
		query = url.Values{}
	}
	if r.ID != "" {
		query.Set("ifId", r.ID)
	}
	return strings.TrimSuffix("/v1/tenants/"+url.PathEscape(r.Name)+route+"?"+query.Encode(), "?")
}

type Operation struct {
	ID      string `json:"operationId"`
	Kind    string `json:"kind"`
	State   string `json:"state"`
	Message string `json:"message"`
}

type Adjustment struct {
	Requested any `json:"requested"`
	Value     any `json:"value"`
}

type Tenant struct {
	Name      string         `json:"tenantId"`
	ID        string         `json:"id"`
	Phase     string         `json:"phase"`
	Reason    string         `json:"reason"`
	DNSName   string         `json:"dnsName"`
	Endpoint  string         `json:"dnsEndpoint"`
	Endpoints []string       `json:"endpoints"`
	Version   string         `json:"version"`
	Spec      map[string]any `json:"spec"`
	Operation *Operation     `json:"operation"`
	Deferred  []Operation    `json:"aside"`
	// The control plane's own changes of the spec, by the name of the field in the API.
	Adjustments map[string]Adjustment `json:"adjustments"`
	// Its message is empty unless the tenant runs or names a deprecated etcd version.
	Deprecation struct {
		Message string `json:"message"`
	} `json:"deprecation"`
	Departure struct {
		To *Address `json:"to"`
	} `json:"departure"`
}

func (t Tenant) Ref() Ref { return Ref{t.Name, t.ID} }

// Change is the response to a PUT or a PATCH. Operation is an earlier one unless Accepted is true.
type Change struct {
	Tenant    Tenant    `json:"tenant"`
	Operation Operation `json:"operation"`
	Accepted  bool      `json:"-"`
}

type Connection struct {
	Endpoints []string `json:"endpoints"`
	DNSName   string   `json:"dnsName"`
	CABundle  string   `json:"caBundle"`
	ClusterID string   `json:"clusterId"`
}

func (c *Client) Tenant(ctx context.Context, ref Ref) (tenant Tenant, err error) {
	_, err = c.call(ctx, http.MethodGet, ref.path("", nil), nil, &tenant)
	return
}

func (c *Client) Connection(ctx context.Context, ref Ref) (connection Connection, err error) {
	_, err = c.call(ctx, http.MethodGet, ref.path("/connection", nil), nil, &connection)
	return
}

// Create fails with the code already-exists if the name is taken.
func (c *Client) Create(ctx context.Context, name string, spec map[string]any) (change Change, err error) {
	path := Ref{Name: name}.path("", url.Values{"ifAbsent": {"true"}})
	_, err = c.call(ctx, http.MethodPut, path, map[string]any{"spec": spec}, &change)
	change.Accepted = err == nil
	return change, err
}

// Put changes the given fields. Unlike PATCH, it never replaces members only for a newer image.
func (c *Client) Put(ctx context.Context, ref Ref, spec map[string]any) (Change, error) {
	return c.sendSpec(ctx, http.MethodPut, ref, spec)
}

// Set changes the given fields to exactly these values. That needs PATCH if the control plane has changed one of them,
// because PUT would keep the control plane's value.
func (c *Client) Set(ctx context.Context, tenant Tenant, spec map[string]any) (Change, error) {
	for field := range spec {
		if _, isAdjusted := tenant.Adjustments[field]; isAdjusted {
			return c.sendSpec(ctx, http.MethodPatch, tenant.Ref(), spec)
		}
	}
	return c.Put(ctx, tenant.Ref(), spec)
}

func (c *Client) sendSpec(ctx context.Context, method string, ref Ref, spec map[string]any) (change Change, err error) {
	status, err := c.call(ctx, method, ref.path("", nil), map[string]any{"spec": spec}, &change)
	change.Accepted = status == http.StatusAccepted
	return change, err
}

// Delete waits until the tenant is gone.
func (c *Client) Delete(ctx context.Context, ref Ref, finalBackup bool) error {
	query := url.Values{"finalBackup": {strconv.FormatBool(finalBackup)}}
	_, err := c.call(ctx, http.MethodDelete, ref.path("", query), nil, &struct{}{})
	if err == nil {
		err = c.Poll(ctx, func() (string, error) {
			tenant, err := c.Tenant(ctx, ref)
			if tenant.Operation != nil {
				return "delete: " + tenant.Operation.Message, err
			}
			return "the tenant is being deleted", err
		})
	}
	if IsGone(err) {
		return nil
	}
	return err
}

// Await waits until the change's operation has ended or is deferred until the maintenance window. It returns the last
// known state of the tenant, also with an error.
func (c *Client) Await(ctx context.Context, change Change) (tenant Tenant, deferred bool, err error) {
	tenant = change.Tenant
	if !change.Accepted {
		return tenant, false, nil
	}
	ref, id := tenant.Ref(), change.Operation.ID
	err = c.Poll(ctx, func() (string, error) {
		var operation Operation
		if _, err := c.call(ctx, http.MethodGet, ref.path("/operations/"+id, nil), nil, &operation); err != nil {
			return "", err
		}
		current, err := c.Tenant(ctx, ref)
		if err != nil {
			return "", err
		}
		tenant = current
		if operation.State == "failed" {
			return "", fmt.Errorf("The %s operation failed: %s\n\nFor details, run: nanny timeline %s", operation.Kind, operation.Message, ref.Name)
		}
		// The operation ends a moment before the tenant's record shows its result.
		if operation.State == "succeeded" && (tenant.Operation == nil || tenant.Operation.ID != id) {
			return "", nil
		}
		isDeferred := slices.ContainsFunc(tenant.Deferred, func(other Operation) bool { return other.ID == id })
		if deferred = isDeferred && operation.Kind != "scale" && operation.Kind != "withdraw" && !tenant.windowIsOpen(time.Now()); deferred {
			return "", nil
		}
		return operation.Kind + ": " + operation.Message, nil
	})
	return tenant, deferred, err
}

// windowIsOpen follows lambdas/features/1-cluster/operations/window.ts: times are UTC, and a window belongs to the day on which it starts.
func (t Tenant) windowIsOpen(now time.Time) bool {
	window, _ := t.Spec["maintenanceWindow"].(map[string]any)
	if window == nil {
		return true
	}
	days, _ := window["days"].([]any)
	minutes, _ := window["minutes"].(float64)
	for _, day := range []time.Time{now.UTC(), now.UTC().AddDate(0, 0, -1)} {
		start, _ := time.Parse("2006-01-02 15:04", fmt.Sprint(day.Format("2006-01-02 "), window["start"]))
		open := now.Sub(start)
		if slices.Contains(days, any(strings.ToLower(day.Format("Mon")))) && open >= 0 && open.Minutes() < minutes {
			return true
		}
	}
	return false
}
