package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"etcd-nanny/terraform/internal/api"
	"etcd-nanny/terraform/internal/spec"
)

type tenantResource struct{ provider *nannyProvider }

var _ interface {
	resource.ResourceWithModifyPlan
	resource.ResourceWithImportState
} = tenantResource{}

var defaultTimeouts = map[string]string{"create": "30m", "update": "120m", "delete": "60m"}

func withTimeout(ctx context.Context, values spec.Values, action string) (context.Context, context.CancelFunc) {
	timeouts, _ := values["timeouts"].(spec.Values)
	return context.WithTimeout(ctx, cmp.Or(duration(timeouts[action]), duration(defaultTimeouts[action])))
}

func refOf(values spec.Values) api.Ref {
	return api.Ref{Name: text(values["name"]), ID: text(values["id"])}
}

// neverServed reports whether a tenant in this phase has never held a client's data. Deletion protection must not
// prevent replacing a tenant whose creation failed.
func neverServed(phase any) bool { return phase == "creating" || phase == "failed" }

var (
	// The state keeps the configured values of these, and has the tenant's in the attributes with the prefix current_.
	lowerBounds        = []string{"size", "storage_gib", "quota_mib"}
	identityAttributes = []string{"id", "dns_name", "endpoint"}
	statusAttributes   = []string{"phase", "current_version", "current_size", "current_storage_gib", "current_quota_mib", "effects"}
)

// store saves the values with the tenant's status. Unknown values are taken from the tenant.
func store(state *tfsdk.State, values spec.Values, tenant api.Tenant) {
	values, actual := maps.Clone(values), spec.Actual(tenant.Declared())
	for name, value := range actual {
		if values[name] == unknown {
			values[name] = value
		}
	}
	for _, name := range lowerBounds {
		values["current_"+name] = actual[name]
	}
	maps.Copy(values, spec.Values{
		"id": tenant.ID, "dns_name": tenant.DNSName, "endpoint": tenant.Endpoint,
		"phase": tenant.Phase, "current_version": tenant.Version,
	})
	state.Raw = encode(state.Raw.Type(), values)
}

const movedAdvice = `Remove the resource from the state with "state rm". Then put the new tenant's name and URL in the ` +
	`configuration, and import it. See "After a move" in docs/guides/moving.md.`

func protectedText(name string) string {
	return fmt.Sprintf("To delete or replace tenant %q, first set deletion_protection = false and apply.", name)
}

func (r tenantResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	if !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	client, planned := r.provider.client, decodeObject(req.Plan.Raw)
	ctx, cancel := withTimeout(ctx, planned, "create")
	defer cancel()
	ref := api.Ref{Name: text(planned["name"])}
	summary := fmt.Sprintf("Cannot create tenant %q", ref.Name)
	taken := fmt.Errorf("A tenant of this name already exists. Choose another name, or import the tenant with the id %q. "+
		"If you have renamed its resource, add a moved block instead.", ref.Name)

	body, _ := spec.Changed(planned, nil, nil)
	var change api.Change
	err := client.Poll(ctx, func() (string, error) {
		existing, err := client.Tenant(ctx, ref)
		if err == nil && existing.Phase == "deleting" {
			return "a tenant of this name is still being deleted", nil
		}
		if !api.IsGone(err) {
			return "", cmp.Or(err, taken)
		}
		// An interruption must not lose the response, which contains the id for the state.
		change, err = client.Create(context.WithoutCancel(ctx), ref.Name, body)
		if api.HasCode(err, "already-exists") {
			return "", taken
		}
		return "", err
	})
	if err != nil {
		report(&resp.Diagnostics, summary, err)
		return
	}
	// Terraform marks a resource as tainted if Create returns both a state and an error:
	// https://developer.hashicorp.com/terraform/plugin/framework/resources/create#caveats
	tenant, _, err := client.Await(ctx, change)
	planned["effects"] = codesOf(change.Effects)
	store(&resp.State, planned, tenant)
	if err != nil {
		resp.Diagnostics.AddError(summary, err.Error()+"\n\nThe resource is tainted, so the next apply replaces it. "+
			"If the tenant becomes available and you want to keep it, run the untaint command.")
	}
}

func (r tenantResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	if !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	stored := decodeObject(req.State.Raw)
	ref := refOf(stored)
	tenant, err := r.provider.client.Tenant(ctx, ref)
	// The resource stays in the state even if the old tenant is deleted, or apply would create an empty one.
	if to := cmp.Or(tenant.Departure.To, api.Successor(err)); to != nil && ref.ID != "" {
		stored["phase"] = "moved"
		resp.State.Raw = encode(resp.State.Raw.Type(), stored)
		resp.Diagnostics.AddWarning(fmt.Sprintf("Tenant %q has moved to %q at %s", ref.Name, to.Name, to.URL), movedAdvice)
		return
	}
	if api.IsGone(err) || err == nil && tenant.Phase == "deleting" {
		resp.State.RemoveResource(ctx)
		if ref.ID != "" {
			resp.Diagnostics.AddWarning(fmt.Sprintf("Tenant %q was deleted", ref.Name), fmt.Sprintf(
				"The tenant with id %s no longer exists, or is being deleted. If the resource stays in the configuration, "+
					"apply creates an empty cluster. To get the data back, restore the tenant first (nanny backup list %s) "+
					"and import it. Another tenant with the same name is never changed.", ref.ID, ref.Name))
		}
		return
	}
	var drift spec.Values
	var raised []string
	if err == nil {
		drift, raised, err = r.compare(ctx, tenant, stored, spec.Fields)
	}
	if err != nil {
		report(&resp.Diagnostics, fmt.Sprintf("Cannot read tenant %q", ref.Name), err)
		return
	}
	maps.Copy(stored, drift)
	store(&resp.State, stored, tenant)
	if raised != nil {
		resp.Diagnostics.AddWarning(fmt.Sprintf("Tenant %q is larger than configured", ref.Name), strings.Join(raised, "; ")+
			". The control plane raises these values when members run out of memory or space, so the provider keeps them. "+
			"To remove this warning, put the current values in the configuration. You can lower them afterwards.")
	}
	if message := tenant.Deprecation.Message; message != "" {
		resp.Diagnostics.AddWarning(fmt.Sprintf("Tenant %q uses a deprecated etcd version", ref.Name),
			message+"\n\nIf the configuration names an exact version, change it there instead.")
	}
	if tenant.Phase == "failed" {
		resp.Diagnostics.AddWarning(fmt.Sprintf("Tenant %q has failed", ref.Name), tenant.Reason+"\n\nTo create it again, apply with -replace.")
	}
}

func (r tenantResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	if !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	planned, prior := decodeObject(req.Plan.Raw), decodeObject(req.State.Raw)
	ctx, cancel := withTimeout(ctx, planned, "update")
	defer cancel()
	summary := fmt.Sprintf("Cannot update tenant %q", prior["name"])
	body, _ := spec.Changed(planned, prior, decodeObject(req.Config.Raw))
	var tenant api.Tenant
	var plan api.Plan
	err := r.provider.client.WhenIdle(ctx, func() (err error) {
		tenant, plan, err = r.planUpdate(ctx, prior, body)
		return err
	})
	if reviewed, isKnown := planned["effects"].([]any); !isKnown {
		planned["effects"] = codesOf(plan.Effects)
	} else if slices.ContainsFunc(codesOf(plan.Effects), func(code any) bool { return !slices.Contains(reviewed, code) }) {
		err = outdated("the effects of this update")
	}
	if err != nil {
		report(&resp.Diagnostics, summary, err)
		return
	}
	for _, request := range plan.Requests {
		if tenant, err = r.change(ctx, tenant, request, plan.IsExact, &resp.Diagnostics); err != nil {
			// Store only the values that the tenant has, so that the next plan shows the others.
			report(&resp.Diagnostics, summary, err)
			for name, actual := range spec.Actual(tenant.Declared()) {
				if reflect.DeepEqual(actual, planned[name]) {
					prior[name] = actual
				}
			}
			store(&resp.State, prior, tenant)
			return
		}
	}
	store(&resp.State, planned, tenant)
}

// change sends a request and waits for its operation. It returns the last known state of the tenant, also with an error.
func (r tenantResource) change(ctx context.Context, tenant api.Tenant, request api.Request, isExact bool, diags *diag.Diagnostics) (api.Tenant, error) {
	client := r.provider.client
	var change api.Change
	err := client.WhenIdle(ctx, func() (err error) {
		change, err = client.Send(ctx, tenant.Ref(), request, isExact)
		return err
	})
	if err != nil {
		return tenant, err
	}
	tenant, deferred, err := client.Await(ctx, change)
	if deferred {
		diags.AddWarning(fmt.Sprintf("The %s of tenant %q waits for the maintenance window", change.Operation.Kind, tenant.Name),
			"The control plane has accepted the change and starts it when the window opens.")
	}
	return tenant, err
}

func (r tenantResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	if !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	client, stored := r.provider.client, decodeObject(req.State.Raw)
	ctx, cancel := withTimeout(ctx, stored, "delete")
	defer cancel()
	ref, finalBackup := refOf(stored), stored["final_backup"] != false
	err := client.Delete(ctx, ref, finalBackup)
	if api.HasCode(err, "deletion-protected") {
		var tenant api.Tenant
		if tenant, err = client.Tenant(ctx, ref); err == nil && !neverServed(tenant.Phase) {
			resp.Diagnostics.AddError("The tenant has deletion protection", protectedText(ref.Name)+" If the resource is tainted, untaint it first.")
			return
		}
		if err == nil {
			_, err = client.Send(ctx, ref, api.Request{Spec: map[string]any{"deletionProtection": false}}, false)
		}
		if err == nil {
			err = client.Delete(ctx, ref, finalBackup)
		}
	}
	report(&resp.Diagnostics, fmt.Sprintf("Cannot delete tenant %q", ref.Name), err)
}

func (tenantResource) ImportState(_ context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	name := strings.TrimSpace(req.ID)
	if !isName(name) {
		resp.Diagnostics.AddError("Invalid import id", fmt.Sprintf("Import a tenant by its name, as shown by \"nanny list\". %q is not a valid name.", req.ID))
		return
	}
	resp.State.Raw = encode(resp.State.Raw.Type(), spec.Values{"name": name, "final_backup": true})
}
