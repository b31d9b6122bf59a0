package api

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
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
	// StartsAt is set in Tenant.Deferred while the operation waits for the maintenance window.
	StartsAt string `json:"startsAt"`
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
	// DeclaredUsers names the users of Spec that a declaration has listed.
	DeclaredUsers []string `json:"declaredUsers"`
	// Its message is empty unless the tenant runs or names a deprecated etcd version.
	Deprecation struct {
		Message string `json:"message"`
	} `json:"deprecation"`
	Departure struct {
		To *Address `json:"to"`
	} `json:"departure"`
}

func (t Tenant) Ref() Ref { return Ref{t.Name, t.ID} }

// Declared returns the spec without the users that certificates or the CLI have created.
func (t Tenant) Declared() map[string]any {
	all, _ := t.Spec["users"].(map[string]any)
	users, declared := map[string]any{}, map[string]any{}
	for _, name := range t.DeclaredUsers {
		users[name] = all[name]
	}
	maps.Copy(declared, t.Spec)
	declared["users"] = users
	return declared
}

// Change is the response to a PUT or a PATCH. Operation is an earlier one unless Accepted is true.
type Change struct {
	Tenant    Tenant    `json:"tenant"`
	Operation Operation `json:"operation"`
	Effects   []Effect  `json:"effects"`
	Accepted  bool      `json:"-"`
}

type Effect struct{ Code, Message string }

// Wish is a spec to plan. Its action is create, declare or change.
type Wish struct {
	Action     string         `json:"action"`
	Spec       map[string]any `json:"spec"`
	KeepHigher bool           `json:"keepHigher,omitempty"`
	WhenIdle   bool           `json:"whenIdle,omitempty"`
	// Plan sets KeepUsers, because a wish has only some fields of the configuration.
	KeepUsers bool `json:"keepUsers"`
}

// Plan says what a wish would do (docs/reference/api.md#plans).
type Plan struct {
	Changes, Kept []Field
	Effects       []Effect
	Requests      []Request
	// IsExact means that the requests need PATCH, because PUT would keep the values that the control plane has chosen.
	IsExact bool `json:"-"`
}

type Field struct {
	Name string `json:"field"`
}

type Request struct {
	Spec   map[string]any
	IfPlan string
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

// Plan changes nothing. Its error is the one that the requests would get.
func (c *Client) Plan(ctx context.Context, ref Ref, wish Wish) (plan Plan, err error) {
	wish.KeepUsers = true
	_, err = c.call(ctx, http.MethodPost, ref.path("/plan", nil), wish, &plan)
	plan.IsExact = wish.Action == "change"
	return plan, err
}

// Send changes the fields of the request. It fails with the code plan-changed if the request's plan no longer holds.
func (c *Client) Send(ctx context.Context, ref Ref, request Request, isExact bool) (change Change, err error) {
	method, query := http.MethodPut, url.Values{}
	if isExact {
		method = http.MethodPatch
	}
	if request.IfPlan != "" {
		query.Set("ifPlan", request.IfPlan)
	}
	status, err := c.call(ctx, method, ref.path("", query), map[string]any{"spec": request.Spec}, &change)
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
		deferred = slices.ContainsFunc(tenant.Deferred, func(other Operation) bool { return other.ID == id && other.StartsAt != "" })
		if deferred {
			return "", nil
		}
		return operation.Kind + ": " + operation.Message, nil
	})
	return tenant, deferred, err
}
