package provider

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"etcd-nanny/terraform/internal/api"
	"etcd-nanny/terraform/internal/spec"
)

// A renewal is an update, not a replacement, so that the previous certificate stays valid until clients have reloaded.
type certificateResource struct{ provider *nannyProvider }

var _ interface {
	resource.ResourceWithModifyPlan
	resource.ResourceWithValidateConfig
} = certificateResource{}

// certificateTimeout limits the wait for a tenant whose CA is being created or replaced.
const certificateTimeout = 30 * time.Minute

var issuedAttributes = []string{"serial_number", "certificate_pem", "ca_bundle_pem", "not_after", "previous_serial_numbers"}

func tenantOf(values spec.Values) api.Ref {
	return api.Ref{Name: text(values["tenant"]), ID: text(values["tenant_id"])}
}

// serialNumbers lists the current certificate and its valid predecessors.
func serialNumbers(values spec.Values) []any {
	previous, _ := values["previous_serial_numbers"].([]any)
	return append(slices.Clone(previous), values["serial_number"])
}

var requestPattern = regexp.MustCompile(`REQUEST-----([^-]+)-----END`)

// keyOfRequest returns the public key of a CSR, which is all that the API uses. It is empty if the CSR is not readable.
func keyOfRequest(value any) string {
	match := requestPattern.FindStringSubmatch(text(value))
	if match == nil {
		return ""
	}
	der, _ := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(match[1]), ""))
	request, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return ""
	}
	return string(request.RawSubjectPublicKeyInfo)
}

// ModifyPlan does not read the clock, because it runs again during apply and must give the same result. Read decides
// whether a renewal is due.
func (certificateResource) ModifyPlan(_ context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	planned, prior := decodeObject(req.Plan.Raw), decodeObject(req.State.Raw)
	if planned == nil {
		return
	}
	planned["renewal_reason"] = nil
	if prior != nil {
		if decodeObject(req.Config.Raw)["tenant_id"] == nil && planned["tenant"] == prior["tenant"] {
			planned["tenant_id"] = prior["tenant_id"]
		}
		if key := keyOfRequest(planned["csr_pem"]); key != "" && key == keyOfRequest(prior["csr_pem"]) {
			planned["csr_pem"] = prior["csr_pem"]
		}
		for _, name := range []string{"tenant", "user", "csr_pem", "common_name"} {
			if planned[name] != prior[name] {
				resp.RequiresReplace.Append(path.Root(name))
			}
		}
		// The replacement would revoke the key, and then fail or be revoked with it.
		if len(resp.RequiresReplace) > 0 && planned["tenant"] == prior["tenant"] && planned["csr_pem"] == prior["csr_pem"] &&
			prior["revoke_on_destroy"] != false {
			resp.Diagnostics.AddAttributeError(path.Root("csr_pem"), "The new certificate needs a new key",
				"Replacing this certificate revokes its key. Set csr_pem to a request with a new key.")
			return
		}
		// A new tenant_id is an update. A replacement would revoke the certificate before Terraform tries to replace the
		// tenant, which deletion protection may refuse.
		isKept := len(resp.RequiresReplace) == 0 && planned["tenant_id"] == prior["tenant_id"] &&
			prior["renewal_reason"] == nil && duration(planned["validity"]) == duration(prior["validity"])
		for _, name := range issuedAttributes {
			if planned[name] = unknown; isKept {
				planned[name] = prior[name]
			}
		}
	}
	resp.Plan.Raw = encode(req.Plan.Raw.Type(), planned)
}

func (r certificateResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	r.issue(ctx, decodeObject(req.Plan.Raw), []any{}, &resp.State, &resp.Diagnostics)
}

func (r certificateResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	if planned := decodeObject(req.Plan.Raw); planned["serial_number"] == unknown {
		prior, previous := decodeObject(req.State.Raw), []any{}
		// The certificates of an earlier tenant of this name ended with that tenant.
		if planned["tenant_id"] == prior["tenant_id"] {
			previous = serialNumbers(prior)
		}
		r.issue(ctx, planned, previous, &resp.State, &resp.Diagnostics)
	} else {
		resp.State.Raw = req.Plan.Raw
	}
}

func (r certificateResource) issue(ctx context.Context, planned spec.Values, previous []any, state *tfsdk.State, diags *diag.Diagnostics) {
	if !r.provider.isReady(diags) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	client, ref := r.provider.client, tenantOf(planned)
	summary := fmt.Sprintf("Cannot issue a certificate for tenant %q", ref.Name)
	tenant, err := client.Tenant(ctx, ref)
	if err != nil {
		report(diags, summary, err)
		return
	}
	issued, err := client.Issue(ctx, tenant.Ref(), api.CertificateRequest{
		User:       text(planned["user"]),
		CSR:        text(planned["csr_pem"]),
		CommonName: planned["common_name"] == true,
		TTLSeconds: int64(duration(planned["validity"]).Seconds()),
		CreateUser: createUser(previous),
	})
	if err != nil {
		report(diags, summary, err)
		return
	}
	certificate, err := firstCertificate(issued.PEM)
	if err != nil {
		report(diags, summary, err)
		return
	}
	maps.Copy(planned, spec.Values{
		"tenant_id": tenant.ID, "serial_number": certificate.SerialNumber.Text(16), "certificate_pem": issued.PEM,
		"ca_bundle_pem": issued.CABundle, "not_after": issued.NotAfter, "previous_serial_numbers": previous,
	})
	state.Raw = encode(state.Raw.Type(), planned)
}

// createUser lets only the first certificate create its user. That one is refused if the user was removed, because it
// would not work.
func createUser(previous []any) string {
	if len(previous) == 0 {
		return "required"
	}
	return "never"
}

func firstCertificate(pemText string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(pemText))
	if block == nil {
		return nil, errors.New("The API returned a certificate that is not in PEM format.")
	}
	return x509.ParseCertificate(block.Bytes)
}

func (r certificateResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	if !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	client, stored := r.provider.client, decodeObject(req.State.Raw)
	ref := tenantOf(stored)
	revoked, isComplete, err := client.Revoked(ctx, ref)
	var connection api.Connection
	if err == nil {
		connection, err = client.Connection(ctx, ref)
	}
	// The certificate is valid for the successor too.
	if to := api.Successor(err); to != nil {
		resp.Diagnostics.AddWarning(fmt.Sprintf("The certificate of user %q is no longer renewed", text(stored["user"])),
			fmt.Sprintf("Tenant %q has moved to %q at %s. Name that tenant instead.", ref.Name, to.Name, to.URL))
		return
	}
	if api.IsGone(err) {
		resp.State.RemoveResource(ctx)
		return
	}
	// A hibernated tenant has no connection details, but its certificates stay valid.
	if err != nil && !api.HasCode(err, "still-creating") {
		report(&resp.Diagnostics, fmt.Sprintf("Cannot read the certificates of tenant %q", ref.Name), err)
		return
	}
	previous, _ := stored["previous_serial_numbers"].([]any)
	stored["previous_serial_numbers"] = slices.DeleteFunc(previous, func(serial any) bool {
		isRevoked, isListed := revoked[text(serial)]
		return isRevoked || !isListed && isComplete
	})
	isRevoked := revoked[text(stored["serial_number"])]
	stored["renewal_reason"] = renewalReason(stored, isRevoked, connection.CABundle, time.Now())
	if isRevoked {
		resp.Diagnostics.AddWarning(fmt.Sprintf("The certificate of user %q was revoked", text(stored["user"])),
			"A revoked key gets no further certificate. Set csr_pem to a request with a new key, and apply.")
	}
	resp.State.Raw = encode(resp.State.Raw.Type(), stored)
}

// renewalReason returns nil if the certificate can stay. caBundle is empty if it is not known.
func renewalReason(stored spec.Values, isRevoked bool, caBundle string, now time.Time) any {
	notAfter, _ := time.Parse(time.RFC3339, text(stored["not_after"]))
	switch {
	case isRevoked:
		return "revoked"
	case caBundle != "" && caBundle != stored["ca_bundle_pem"]:
		return "CA rotated"
	case notAfter.Sub(now) <= cmp.Or(duration(stored["renew_before"]), duration(stored["validity"])/3):
		return "expiring"
	}
	return nil
}

func (r certificateResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	stored := decodeObject(req.State.Raw)
	if stored["revoke_on_destroy"] == false || !r.provider.isReady(&resp.Diagnostics) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	for _, serial := range serialNumbers(stored) {
		err := r.provider.client.Revoke(ctx, tenantOf(stored), text(serial))
		if to := api.Successor(err); to != nil {
			resp.Diagnostics.AddWarning(fmt.Sprintf("Certificate %s is not revoked, because its tenant has moved", serial),
				fmt.Sprintf("When its clients no longer need it: nanny cert revoke %s %s --url %s", to.Name, serial, to.URL))
			continue
		}
		report(&resp.Diagnostics, fmt.Sprintf("Cannot revoke certificate %s", serial), err)
	}
}
