package provider

import (
	"context"
	"reflect"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"etcd-nanny/terraform/internal/api"
	"etcd-nanny/terraform/internal/spec"
)

func TestOnlyDeclaredUsersReachTheState(t *testing.T) {
	ctx := context.Background()
	var described resource.SchemaResponse
	tenantResource{}.Schema(ctx, resource.SchemaRequest{}, &described)
	state := tfsdk.State{Raw: tftypes.NewValue(described.Schema.Type().TerraformType(ctx), nil)}
	users := spec.Values{"app": spec.Values{"write": []any{"/app/"}}, "read": spec.Values{}}
	all := spec.Values{"app": users["app"], "read": users["read"], "undeclared": spec.Values{}}
	tenant := api.Tenant{Spec: map[string]any{"users": all}, DeclaredUsers: []string{"app", "read"}}
	store(&state, spec.Values{"users": unknown}, tenant)
	if got := decodeObject(state.Raw)["users"]; !reflect.DeepEqual(got, users) {
		t.Errorf("got %v", got)
	}
}
