package probe

import (
	"context"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/internal/process"
)

// Redirect describes a response with which an HTTP check passes although the program has not served the page. It
// omits the location, which can repeat the values of secret headers.
type Redirect struct {
	Status int
	// IsToHTTPS is true if a request over plain HTTP is redirected to HTTPS.
	IsToHTTPS bool
}

// FindRedirect runs an HTTP check once, and reports whether the response is a redirect. It returns false for other
// kinds of checks, and if there is no response before ctx ends.
func FindRedirect(ctx context.Context, check process.Check, headers []process.Header) (Redirect, bool) {
	if check.Kind != process.CheckHTTP {
		return Redirect{}, false
	}
	p, err := newHTTPCheck(check.Target, headers)
	if err != nil {
		return Redirect{}, false
	}
	resp, err := p.fetchHeader(ctx)
	if err != nil || resp.StatusCode/100 != 3 || resp.StatusCode == http.StatusNotModified {
		return Redirect{}, false
	}
	location, err := resp.Location()
	return Redirect{Status: resp.StatusCode, IsToHTTPS: err == nil && location.Scheme == "https" && !p.secure}, true
}

// IsRefused reports whether a TCP connection to HOST:PORT is refused. A server there does not notice the attempt.
func IsRefused(ctx context.Context, address string) bool {
	return errors.Is(dial(ctx, address), errRefused)
}

// PassesHTTP runs an HTTP check once, and reports whether it passes. It returns false for other kinds of checks.
func PassesHTTP(ctx context.Context, check process.Check, headers []process.Header) bool {
	return check.Kind == process.CheckHTTP && newHTTPCheckFunc(check.Target, headers)(ctx) == nil
}
