package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"etcd-nanny/terraform/internal/api"
	"etcd-nanny/terraform/internal/spec"
)

// ModifyPlan runs again during the apply, which fails if a known value differs from the saved plan. That makes the
// attribute effects binding. The rules for planned values are in
// https://github.com/opentofu/opentofu/blob/main/docs/resource-instance-change-lifecycle.md#planresourcechange
func (r tenantResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	planned, prior, config := decodeObject(req.Plan.Raw), decodeObject(req.State.Raw), decodeObject(req.Config.Raw)
	if prior["phase"] == "moved" && planned != nil && planned["name"] != prior["name"] {
		resp.Diagnostics.AddError("The tenant has moved", movedAdvice)
		return
	}
	if prior != nil && (planned == nil || planned["name"] != prior["name"]) {
		// Refusing only at apply would be too late: the tenant's certificates would already be revoked.
		if prior["deletion_protection"] == true && !neverServed(prior["phase"]) {
			resp.Diagnostics.AddError("The tenant has deletion protection", protectedText(text(prior["name"])))
		} else if planned != nil {
			// Terraform then plans the new tenant in a second call, without a prior state.
			resp.RequiresReplace.Append(path.Root("name"))
		}
		return
	}
	if planned == nil {
		return
	}
	maps.Copy(planned, spec.Plan(config, prior))
	// While the provider's arguments or the name are unknown, the API is asked only during the apply.
	canAsk := r.provider.client != nil && planned["name"] != unknown && prior["phase"] != "moved"
	var effects any = unknown
	if canAsk {
		effects = r.preview(ctx, planned, prior, config, &resp.Diagnostics)
	}
	if prior != nil {
		for _, name := range slices.Concat(identityAttributes, statusAttributes) {
			planned[name] = prior[name]
		}
		if !encode(req.Plan.Raw.Type(), planned).Equal(req.State.Raw) {
			if prior["phase"] == "moved" {
				resp.Diagnostics.AddError("The tenant has moved", movedAdvice)
			}
			for _, name := range statusAttributes {
				planned[name] = unknown
			}
			planned["effects"] = effects
		}
	}
	resp.Plan.Raw = encode(req.Plan.Raw.Type(), planned)
}

// preview reports the API's refusal or effects, and returns the codes of the effects if they are known. It resets each
// planned value that means the same as its prior value.
func (r tenantResource) preview(ctx context.Context, planned, prior, config spec.Values, diags *diag.Diagnostics) any {
	name := text(planned["name"])
	body, unknowns := spec.Changed(planned, prior, config)
	var plan api.Plan
	var err error
	if prior == nil {
		plan, err = r.planCreation(ctx, api.Ref{Name: name}, body)
	} else if len(body) > 0 {
		_, plan, err = r.planUpdate(ctx, prior, body)
	}
	// The same apply may first delete a tenant, and so make room for a new one.
	lacksRoom := prior == nil && api.HasCode(err, "quota-exceeded", "team-limit-exceeded", "no-room")
	// A failed tenant accepts no change, but the plan may be made with -replace, which a provider cannot see.
	if api.IsBusy(err) || lacksRoom || api.HasCode(err, "not-available") || dependsOn(err, unknowns) {
		diags.AddWarning(fmt.Sprintf("The change of tenant %q is checked only during the apply", name), err.Error())
		return unknown
	}
	report(diags, fmt.Sprintf("Cannot plan tenant %q", name), err)
	// Terraform shows only one of the warnings with the same summary (Consolidate in internal/tfdiags).
	for _, code := range codesOf(plan.Effects) {
		var messages []string
		for _, effect := range plan.Effects {
			if effect.Code == code {
				messages = append(messages, effect.Message)
			}
		}
		diags.AddWarning(fmt.Sprintf("Tenant %q: %s", name, code), strings.Join(messages, " "))
	}
	for field := range body {
		f := spec.Named(field)
		isSame := err == nil && !slices.Contains(plan.Changes, api.Field{Name: field}) && !slices.Contains(lowerBounds, f.Name)
		if isSame && prior[f.Name] != nil && planned[f.Name] != nil {
			planned[f.Name] = prior[f.Name]
		}
	}
	if unknowns != nil {
		return unknown
	}
	return codesOf(plan.Effects)
}

// dependsOn reports whether the unknown fields may yet make a refused spec valid. The API reports a conflict between
// fields at storageGiB or grpc (crossProblems in contracts/api/requests/spec-input.ts).
func dependsOn(err error, unknowns []spec.Field) bool {
	var refusal *api.Error
	if !errors.As(err, &refusal) || len(refusal.Problems) == 0 {
		return unknowns != nil && api.HasCode(err, "conflict", "team-limit-exceeded")
	}
	for _, problem := range refusal.Problems {
		if problem.Field != "spec.storageGiB" && problem.Field != "spec.grpc" {
			return false
		}
	}
	return slices.ContainsFunc(unknowns, func(f spec.Field) bool { return f.Type == "string" || f.Type == "integer" })
}

// planCreation returns an empty plan if the name is taken, because the apply may replace that tenant.
func (r tenantResource) planCreation(ctx context.Context, ref api.Ref, body map[string]any) (api.Plan, error) {
	// Unlike the plan, this route exists in every release, so its answer shows whether the deployment is too old.
	if _, err := r.provider.client.Tenant(ctx, ref); err != nil && !api.IsGone(err) {
		return api.Plan{}, err
	}
	plan, err := r.provider.client.Plan(ctx, ref, api.Wish{Action: "create", Spec: body})
	if api.HasCode(err, "already-exists") {
		return plan, nil
	}
	return plan, err
}

// planUpdate fails if the prior value of a field in the body is outdated, because nobody has reviewed that change.
func (r tenantResource) planUpdate(ctx context.Context, prior spec.Values, body map[string]any) (tenant api.Tenant, plan api.Plan, err error) {
	client := r.provider.client
	if tenant, err = client.Tenant(ctx, refOf(prior)); err != nil {
		return
	}
	sent := slices.DeleteFunc(slices.Clone(spec.Fields), func(f spec.Field) bool { _, isSent := body[f.APIName]; return !isSent })
	drift, _, err := r.compare(ctx, tenant, prior, sent)
	if len(drift) > 0 {
		err = outdated(slices.Sorted(maps.Keys(drift))[0])
	}
	if err != nil {
		return
	}
	if plan, err = client.Plan(ctx, tenant.Ref(), api.Wish{Action: "declare", Spec: body, KeepHigher: true, WhenIdle: true}); err != nil {
		return
	}
	// A higher value is lowered only if the state has it, so that the plan shows that value.
	exact := maps.Clone(body)
	for _, kept := range plan.Kept {
		if prior[spec.Named(kept.Name).Name] != tenant.Spec[kept.Name] {
			delete(exact, kept.Name)
		}
	}
	if len(body)-len(exact) < len(plan.Kept) {
		plan, err = client.Plan(ctx, tenant.Ref(), api.Wish{Action: "change", Spec: exact, WhenIdle: true})
	}
	return
}

func outdated(what string) error {
	return fmt.Errorf("The plan is outdated, because of a change in %s. Nothing was changed. Plan again, with a refresh.", what)
}

// compare returns the tenant's values of the fields whose stored values it does not satisfy, and a note on each value
// that stays higher. It asks about each field separately, because a refusal then means that this field differs.
func (r tenantResource) compare(ctx context.Context, tenant api.Tenant, stored spec.Values, fields []spec.Field) (drift spec.Values, raised []string, err error) {
	drift, actual := spec.Values{}, spec.Actual(tenant.Declared())
	for _, f := range fields {
		value := stored[f.Name]
		if value == nil && actual[f.Name] != nil {
			drift[f.Name] = actual[f.Name]
			continue
		}
		if reflect.DeepEqual(value, actual[f.Name]) || f.Name == "size" && actual["autoscale"] != nil {
			continue
		}
		wish := api.Wish{Action: "declare", Spec: map[string]any{f.APIName: f.ToAPI(value)}, KeepHigher: true}
		plan, err := r.provider.client.Plan(ctx, tenant.Ref(), wish)
		switch {
		case err != nil && !api.IsVerdict(err):
			return nil, nil, err
		case err != nil || len(plan.Changes) > 0:
			drift[f.Name] = actual[f.Name]
		case slices.Contains(lowerBounds, f.Name):
			raised = append(raised, fmt.Sprintf("%s is %v instead of %v", f.Name, actual[f.Name], value))
		}
	}
	return drift, raised, nil
}

func codesOf(effects []api.Effect) []any {
	codes := []any{}
	for _, effect := range effects {
		if !slices.Contains(codes, any(effect.Code)) {
			codes = append(codes, effect.Code)
		}
	}
	return codes
}
