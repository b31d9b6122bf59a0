package provider

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"etcd-nanny/terraform/internal/spec"
)

func TestRenewalReason(t *testing.T) {
	stored := spec.Values{"not_after": "2026-01-04T00:00:00.000Z", "validity": "72h", "ca_bundle_pem": "old"}
	for _, c := range []struct {
		day      int
		caBundle string
		want     any
	}{{2, "old", nil}, {2, "", nil}, {2, "new", "CA rotated"}, {3, "old", "expiring"}, {5, "", "expiring"}} {
		if got := renewalReason(stored, false, c.caBundle, time.Date(2026, 1, c.day, 0, 0, 0, 0, time.UTC)); got != c.want {
			t.Errorf("day %d with bundle %q: got %v, want %v", c.day, c.caBundle, got, c.want)
		}
	}
}

func TestKeyOfRequest(t *testing.T) {
	request := func() string {
		_, key, _ := ed25519.GenerateKey(nil)
		der, _ := x509.CreateCertificateRequest(nil, &x509.CertificateRequest{}, key)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
	}
	csr := request()
	for _, ending := range []string{"\r\n", "\n    ", " "} {
		if key := keyOfRequest("\ufeff" + strings.ReplaceAll(csr, "\n", ending)); key == "" || key != keyOfRequest(csr) {
			t.Errorf("the line ending %q changes the key", ending)
		}
	}
	if keyOfRequest(request()) == keyOfRequest(csr) {
		t.Error("another request has the same key")
	}
}
