package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

type reply struct {
	status int
	body   string
}

// serve answers with the replies in order and repeats the last one. Status 0 drops the connection.
func serve(t *testing.T, replies ...reply) (*Client, chan *http.Request) {
	requests := make(chan *http.Request, 1000)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next := replies[min(len(requests), len(replies)-1)]
		requests <- r
		if next.status == 0 {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("X-Nanny-Release", "0.9")
		w.WriteHeader(next.status)
		fmt.Fprint(w, next.body)
	}))
	t.Cleanup(server.Close)
	client, err := Connect(t.Context(), Settings{URL: " " + server.URL + "/", Token: "secret\n"}, "test")
	if err != nil {
		t.Fatal(err)
	}
	client.Pause = time.Millisecond
	return client, requests
}

func expectError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got error %v, want one with %q", err, part)
	}
}

var acme = Ref{"acme", "ID"}

func TestTransientFailuresAreRetriedWithOneIdempotencyKey(t *testing.T) {
	client, requests := serve(t, reply{0, ""}, reply{429, ""}, reply{503, "<html>"}, reply{202, "{}"})
	change, err := client.Send(t.Context(), acme, Request{}, false)
	if err != nil || !change.Accepted || len(requests) != 4 {
		t.Fatalf("got %v, %v after %d requests", change, err, len(requests))
	}
	first := <-requests
	key := first.Header.Get("Idempotency-Key")
	if key == "" || first.Header.Get("Authorization") != "Bearer secret" || first.RequestURI != "/v1/tenants/acme?ifId=ID" {
		t.Errorf("sent %s with %v", first.RequestURI, first.Header)
	}
	for len(requests) > 0 {
		if other := (<-requests).Header.Get("Idempotency-Key"); other != key {
			t.Errorf("a retry has the key %q instead of %q", other, key)
		}
	}
}

func TestRetriesEnd(t *testing.T) {
	client, _ := serve(t, reply{500, `{"code":"internal","detail":"The API failed."}`})
	_, err := client.Tenant(t.Context(), acme)
	expectError(t, err, "The API failed. (tried 7 times)")
}

func TestA404OfTheGatewayDoesNotMeanThatTheTenantIsGone(t *testing.T) {
	client, requests := serve(t, reply{404, `{"message":"Not Found"}`})
	_, err := client.Tenant(t.Context(), acme)
	expectError(t, err, "ApiUrl")
	if IsGone(err) || len(requests) != 1 {
		t.Errorf("gone: %v, requests: %d", IsGone(err), len(requests))
	}
}

func TestRequestsGoBelowTheStageOfAPrivateAPI(t *testing.T) {
	client, requests := serve(t, reply{0, ""})
	client.URL += "/private"
	_, err := client.Tenant(t.Context(), acme)
	expectError(t, err, "This is a private API")
	if path := (<-requests).URL.Path; path != "/private/v1/tenants/acme" {
		t.Errorf("sent %s", path)
	}
}

func TestARequestWaitsForABusyTenant(t *testing.T) {
	client, _ := serve(t, reply{409, `{"code":"operation-under-way","detail":"Busy."}`}, reply{200, `{"certificate":"PEM"}`})
	if issued, err := client.Issue(t.Context(), acme, CertificateRequest{}); err != nil || issued.PEM != "PEM" {
		t.Errorf("got %v, %v", issued, err)
	}
}

func TestAFailedOperationReturnsItsReasonAndTheTenant(t *testing.T) {
	client, _ := serve(t, reply{200, `{"kind":"create","state":"failed","message":"no capacity"}`}, reply{200, `{"id":"ID","phase":"failed"}`})
	tenant, _, err := client.Await(t.Context(), Change{Tenant: Tenant{Name: "acme"}, Accepted: true})
	expectError(t, err, "The create operation failed: no capacity")
	if tenant.ID != "ID" || tenant.Phase != "failed" {
		t.Errorf("got %v", tenant)
	}
}

func TestAnInterruptedWaitReportsTheLastStatus(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	err := (&Client{Pause: time.Hour}).Poll(ctx, func() (string, error) { cancel(); return "launching", nil })
	expectError(t, err, "Interrupted. Last status: launching")
}

func TestUnusableURLsAreRefused(t *testing.T) {
	for address, reason := range map[string]string{
		"": "NANNY_URL", "api.example": "is not a URL", "https://api.example/v1/": "Remove /v1", "http://api.example": "unencrypted",
	} {
		_, err := Connect(t.Context(), Settings{URL: address, Token: "secret"}, "test")
		expectError(t, err, reason)
	}
}

func TestADeploymentWithoutPlansIsTooOld(t *testing.T) {
	for status, body := range map[int]string{200: "{}", 404: `{"code":"not-found","detail":"No such tenant."}`} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		}))
		defer server.Close()
		client, _ := Connect(t.Context(), Settings{URL: server.URL, Token: "secret"}, "test")
		_, err := client.Tenant(t.Context(), acme)
		expectError(t, err, "this provider needs 0.9 or later")
		if IsGone(err) {
			t.Errorf("the tenant counts as gone after status %d", status)
		}
	}
}
