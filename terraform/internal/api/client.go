// Package api is a client of the etcd-nanny API (docs/openapi.json).
package api

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const maxAttempts = 7

// Client sends requests to one deployment.
type Client struct {
	URL       string
	UserAgent string
	Authorize Authorizer
	// Pause is the interval between polls and the first delay before a retry.
	Pause time.Duration
}

// Redirects are not followed, so that credentials reach only the configured address. API Gateway times out after 30 s.
var httpClient = &http.Client{
	Timeout:       35 * time.Second,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// Error is an error response. Code is empty if the response came from API Gateway or a proxy.
type Error struct {
	Status   int    `json:"-"`
	Code     string `json:"code"`
	Detail   string `json:"detail"`
	Problems []struct {
		Field   string `json:"field"`
		Message string `json:"message"`
	} `json:"problems"`
	MovedTo    *Address `json:"movedTo"`
	retryAfter time.Duration
}

// Address names a tenant of any deployment.
type Address struct {
	Name string `json:"tenantId"`
	URL  string `json:"url"`
}

// Successor returns the tenant that has taken over from the one of a refused request, or nil.
func Successor(err error) *Address {
	var refusal *Error
	if errors.As(err, &refusal) {
		return refusal.MovedTo
	}
	return nil
}

func (e *Error) Error() string { return e.Detail }

// HasCode reports whether the API refused a request with one of the codes.
func HasCode(err error, codes ...string) bool {
	var refusal *Error
	return errors.As(err, &refusal) && slices.Contains(codes, refusal.Code)
}

// IsBusy reports whether the request may succeed once the tenant's operation or repair has ended.
func IsBusy(err error) bool {
	return HasCode(err, "operation-under-way", "still-creating", "recovering", "members-unhealthy")
}

// IsVerdict reports whether the API has judged the request itself, as opposed to its caller or its transport.
func IsVerdict(err error) bool {
	var refusal *Error
	return errors.As(err, &refusal) && refusal.Code != "" && refusal.Status < 500 &&
		!HasCode(err, "unauthenticated", "not-allowed", "throttled")
}

// IsGone reports whether the tenant does not exist, or its name now belongs to another tenant.
func IsGone(err error) bool { return HasCode(err, "not-found", "other-tenant") }

// call retries after network errors, 429 and 5xx. All attempts have the same Idempotency-Key, so a write whose
// response was lost is not repeated.
func (c *Client) call(ctx context.Context, method, path string, body, result any) (int, error) {
	var payload []byte
	if body != nil {
		var err error
		if payload, err = json.Marshal(body); err != nil {
			return 0, err
		}
	}
	key := rand.Text()
	for attempt := 1; ; attempt++ {
		request, err := c.newRequest(ctx, method, path, key, payload)
		if err != nil {
			return 0, err
		}
		status, err := c.send(request, result)
		isTransient := status == 0 || status == http.StatusTooManyRequests || status >= 500
		if err == nil || !isTransient {
			return status, err
		}
		if attempt == maxAttempts {
			return status, fmt.Errorf("%w (tried %d times)", err, attempt)
		}
		longest := c.Pause << (attempt - 1)
		delay := longest/2 + mathrand.N(longest/2)
		if refusal := (*Error)(nil); errors.As(err, &refusal) {
			delay = max(delay, min(refusal.retryAfter, time.Minute))
		}
		if !sleep(ctx, delay) {
			return status, err
		}
	}
}

func (c *Client) newRequest(ctx context.Context, method, path, key string, payload []byte) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.URL+path, bytes.NewReader(payload))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	request.Header.Set("User-Agent", c.UserAgent)
	if payload != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if method != http.MethodGet {
		request.Header.Set("Idempotency-Key", key)
	}
	return request, c.Authorize(request, payload)
}

// send returns status 0 if no complete response arrived.
func (c *Client) send(request *http.Request, result any) (int, error) {
	response, err := httpClient.Do(request)
	if err != nil {
		return 0, fmt.Errorf("Cannot reach the API at %s: %w%s", c.URL, err, c.networkHint())
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 16<<20))
	if err != nil {
		return 0, fmt.Errorf("Cannot read the response of the API at %s: %w", c.URL, err)
	}
	status := response.StatusCode
	if status/100 == 2 {
		if err := json.Unmarshal(text, result); err != nil {
			return status, fmt.Errorf("The response from %s is not from an etcd-nanny API. Check the provider's url: %w", c.URL, err)
		}
		return status, c.requireRelease(response)
	}
	refusal := &Error{}
	if json.Unmarshal(text, refusal) != nil || refusal.Code == "" || refusal.Detail == "" {
		refusal = &Error{Detail: fmt.Sprintf("%s %s%s returned HTTP %d: %.300s%s",
			request.Method, request.URL.Host, request.URL.Path, status, strings.TrimSpace(string(text)), gatewayHints[status])}
	} else if err := c.requireRelease(response); err != nil {
		return status, err
	}
	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	refusal.Status, refusal.retryAfter = status, time.Duration(seconds)*time.Second
	return status, refusal
}

// requireRelease checks a response of the API itself. Release 0.9 added both the header and plans.
func (c *Client) requireRelease(response *http.Response) error {
	if response.Header.Get("X-Nanny-Release") != "" {
		return nil
	}
	return fmt.Errorf("The deployment at %s runs release 0.8 or earlier, and this provider needs 0.9 or later. "+
		"Upgrade the deployment, or build the provider from the release that it runs.", c.URL)
}

// networkHint explains why the URL of a private API may not answer.
func (c *Client) networkHint() string {
	if !strings.HasSuffix(c.URL, "/private") {
		return ""
	}
	return "\n\nThis is a private API. Run Terraform in a network that reaches one of its VPC endpoints."
}

var gatewayHints = map[int]string{
	401: "\n\nThis deployment needs a valid token. Set the provider's token or NANNY_TOKEN.",
	403: "\n\nCheck your AWS credentials, the Region, and that you have the permission execute-api:Invoke for this route. " +
		"If the deployment uses IAM, do not set a token. A VPC endpoint for execute-api with private DNS refuses every public API, " +
		"and a private API refuses the VPC endpoints and accounts that its setting privateApi does not list.",
	404: "\n\nCheck that the provider's url is the stack output ApiUrl.",
}

// sleep returns false if the context ended first.
func sleep(ctx context.Context, delay time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(delay):
		return true
	}
}

// Poll calls check until it returns an error or an empty string. Any other string says what it is waiting for.
func (c *Client) Poll(ctx context.Context, check func() (string, error)) error {
	last := "the API had not responded"
	for round := 0; ; round++ {
		waiting, err := check()
		if err == nil && waiting == "" {
			return nil
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
		if err == nil {
			last = waiting
		}
		if sleep(ctx, c.Pause*time.Duration(min(1+round/20, 5))) {
			continue
		}
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("Timed out. Last status: %s\n\nAn operation that has started continues in the control plane.", last)
		}
		return fmt.Errorf("Interrupted. Last status: %s\n\nAn operation that has started continues in the control plane.", last)
	}
}

// WhenIdle repeats a request while the tenant is busy with another operation.
func (c *Client) WhenIdle(ctx context.Context, request func() error) error {
	return c.Poll(ctx, func() (string, error) {
		err := request()
		if IsBusy(err) {
			return err.Error(), nil
		}
		return "", err
	})
}
