package provider

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"etcd-nanny/terraform/internal/api"
	"etcd-nanny/terraform/internal/spec"
)

var requestAttributes = map[string]string{"tenantId": "name", "user": "user", "csr": "csr_pem", "ttlSeconds": "validity"}

// report adds the error, if there is one. Invalid fields are reported at their attributes.
func report(diags *diag.Diagnostics, summary string, err error) {
	var refusal *api.Error
	if !errors.As(err, &refusal) || len(refusal.Problems) == 0 {
		if api.HasCode(err, "version-refused") {
			diags.AddAttributeError(path.Root("version"), summary, err.Error())
		} else if err != nil {
			diags.AddError(summary, err.Error())
		}
		return
	}
	for _, problem := range refusal.Problems {
		names := spec.PathOf(problem.Field)
		if name, found := requestAttributes[problem.Field]; found {
			names = []string{name}
		}
		if len(names) == 0 {
			diags.AddError(summary, problem.Field+": "+problem.Message)
			continue
		}
		at := path.Empty()
		for _, name := range names {
			at = at.AtName(name)
		}
		diags.AddAttributeError(at, summary, strings.Join(names, ".")+": "+withAttributeNames(problem.Message))
	}
}

func withAttributeNames(message string) string {
	for _, f := range spec.Fields {
		message = strings.ReplaceAll(message, f.APIName, f.Name)
	}
	return message
}

// stringRule validates a string attribute once its value is known.
type stringRule struct {
	description string
	accepts     func(string) bool
}

func (r stringRule) Description(context.Context) string         { return r.description }
func (r stringRule) MarkdownDescription(context.Context) string { return r.description }

func (r stringRule) ValidateString(_ context.Context, req validator.StringRequest, resp *validator.StringResponse) {
	if value := req.ConfigValue; !value.IsNull() && !value.IsUnknown() && !r.accepts(value.ValueString()) {
		resp.Diagnostics.AddAttributeError(req.Path, "Invalid value", fmt.Sprintf("%s: %s", req.Path, r.description))
	}
}

func rule(description string, accepts func(string) bool) []validator.String {
	return []validator.String{stringRule{description, accepts}}
}

var (
	isName = regexp.MustCompile(`^[a-z][a-z0-9-]{1,38}$`).MatchString
	isID   = regexp.MustCompile(`^[0-9A-HJKMNP-TV-Z]{26}$`).MatchString

	nameRule     = rule("must be a tenant's name: 2 to 39 lower-case letters, digits and hyphens, starting with a letter", isName)
	idRule       = rule("must be a tenant's id, such as etcdnanny_tenant.example.id", isID)
	durationRule = rule(`must be a positive duration with the units h, m or s, such as "90m" or "720h"`, func(s string) bool { return duration(s) > 0 })
)

// duration returns 0 for a value that is absent, unknown or invalid.
func duration(value any) time.Duration {
	parsed, _ := time.ParseDuration(strings.ReplaceAll(text(value), " ", ""))
	return parsed
}
