package probe

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/ingress/domain"
)

// FetchPage reads a body within these limits, because many servers log an error if the client leaves earlier.
const (
	maxPageBytes = 4 << 20
	maxBodyTime  = 200 * time.Millisecond
)

// FetchPage sends a GET for an entry to a local port, with the headers that the ingress sets, and returns the status.
// It follows no redirect. An error has a short text for users.
func FetchPage(ctx context.Context, port int, entry domain.Entry, timeout time.Duration) (status int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request := &http.Request{
		Method: http.MethodGet,
		URL:    &url.URL{Scheme: "http", Host: "127.0.0.1:" + strconv.Itoa(port), Path: entry.Path},
		Host:   entry.Name,
		Header: http.Header{
			"Accept":            {"*/*"},
			"User-Agent":        {"supvisors"},
			"X-Forwarded-For":   {"127.0.0.1"},
			"X-Forwarded-Host":  {entry.Name},
			"X-Forwarded-Proto": {entry.Scheme()},
		},
	}
	transport := &http.Transport{DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxPageBytes}
	response, err := transport.RoundTrip(request.WithContext(ctx))
	switch {
	case err != nil && ctx.Err() != nil:
		return 0, fmt.Errorf("timeout after %g s", timeout.Seconds())
	case err != nil:
		return 0, simplifyError(err)
	}
	defer response.Body.Close()
	if response.ContentLength > 0 { // Unlike a stream, such a page has an end, which must arrive.
		if _, err := io.CopyN(io.Discard, response.Body, min(response.ContentLength, maxPageBytes)); err != nil {
			return 0, fmt.Errorf("status %d with an incomplete body", response.StatusCode)
		}
	} else if response.StatusCode != http.StatusSwitchingProtocols { // A context cannot end the reads of such a body.
		defer time.AfterFunc(maxBodyTime, cancel).Stop()
		_, _ = io.CopyN(io.Discard, response.Body, maxPageBytes) // Only the status counts.
	}
	return response.StatusCode, nil
}
