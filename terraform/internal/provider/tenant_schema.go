package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"etcd-nanny/terraform/internal/spec"
)

func (tenantResource) Metadata(_ context.Context, req resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = req.ProviderTypeName + "_tenant"
}

func (tenantResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	attributes := map[string]schema.Attribute{
		"name":                schema.StringAttribute{Required: true, Validators: nameRule, Description: "The tenant's name. Changing it deletes the tenant and creates an empty one."},
		"final_backup":        schema.BoolAttribute{Optional: true, Computed: true, Default: booldefault.StaticBool(true), Description: "Whether to take a backup before deletion. Default: true."},
		"id":                  schema.StringAttribute{Computed: true, Description: "The tenant's id. Unlike a name, it is never reused."},
		"dns_name":            schema.StringAttribute{Computed: true, Description: "The DNS name of the members."},
		"endpoint":            schema.StringAttribute{Computed: true, Description: "The client URL."},
		"phase":               schema.StringAttribute{Computed: true, Description: "The tenant's phase, such as available."},
		"current_version":     schema.StringAttribute{Computed: true, Description: "The oldest etcd version that a member runs."},
		"current_size":        schema.StringAttribute{Computed: true, Description: "The size, including changes by the control plane."},
		"current_storage_gib": schema.Int64Attribute{Computed: true, Description: "The disk size, including increases by the control plane."},
		"current_quota_mib":   schema.Int64Attribute{Computed: true, Description: "The quota, including increases by the control plane."},
		"effects":             schema.SetAttribute{ElementType: types.StringType, Computed: true, Description: "The codes of the effects of the planned change, or else of the last one."},
	}
	for _, f := range spec.Fields {
		attributes[f.Name] = attributeOf(f, !f.Clearable)
	}
	timeouts := map[string]schema.Attribute{}
	for _, action := range []string{"create", "update", "delete"} {
		timeouts[action] = schema.StringAttribute{Optional: true, Validators: durationRule, Description: "Default: " + defaultTimeouts[action] + "."}
	}
	resp.Schema = schema.Schema{
		Description: "An etcd cluster that the control plane manages.",
		Attributes:  attributes,
		Blocks:      map[string]schema.Block{"timeouts": schema.SingleNestedBlock{Attributes: timeouts}},
	}
}

// attributeOf returns the field's attribute. A field with a default is computed, because spec.Plan fills it in.
func attributeOf(f spec.Field, computed bool) schema.Attribute {
	required, optional, about := f.Required, !f.Required, f.Description
	switch f.Type {
	case "string":
		return schema.StringAttribute{Required: required, Optional: optional, Computed: computed, Description: about}
	case "integer":
		return schema.Int64Attribute{Required: required, Optional: optional, Computed: computed, Description: about}
	case "boolean":
		return schema.BoolAttribute{Required: required, Optional: optional, Computed: computed, Description: about}
	case "set":
		return schema.SetAttribute{ElementType: types.StringType, Required: required, Optional: optional, Computed: computed, Description: about}
	case "map":
		return schema.MapAttribute{ElementType: types.StringType, Required: required, Optional: optional, Computed: computed, Description: about}
	}
	parts := map[string]schema.Attribute{}
	for _, part := range f.Parts {
		parts[part.Name] = attributeOf(part, f.InParts)
	}
	if f.Type == "objects" {
		return schema.MapNestedAttribute{NestedObject: schema.NestedAttributeObject{Attributes: parts}, Required: required, Optional: optional, Computed: computed, Description: about}
	}
	return schema.SingleNestedAttribute{Attributes: parts, Required: required, Optional: optional, Computed: computed, Description: about}
}
