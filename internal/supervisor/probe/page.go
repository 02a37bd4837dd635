package probe

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// FetchPage reads a body within these limits, because many servers log an error if the client leaves earlier.
const (
	maxPageBytes = 4 << 20
	maxBodyTime  = 200 * time.Millisecond
)

// FetchPage sends a GET for an entry to a local port, with the headers that the ingress sets, and returns the status.
// It follows no redirect. An error has a short text for users.
func FetchPage(ctx context.Context, port int, entry domain.Entry, timeout time.Duration) (status int, _ error) {
	p, err := loadPage(ctx, newPageRequest(port, entry), timeout, maxBodyTime)
	return p.status, err
}

func newPageRequest(port int, entry domain.Entry) *http.Request {
	return &http.Request{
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
}

// A page describes a response that has not broken off.
type page struct {
	status int
	// location is empty unless the response is a redirect.
	location string
	cookies  []*http.Cookie
	// hasEnded is true if the whole body has arrived. hasStalled is true if no data arrived in the second half of
	// loadPage's bodyTime. Both are false for a stream.
	hasEnded, hasStalled bool
}

// loadPage sends a request. The head and a body of declared length must arrive within timeout. Any other body may be
// a stream, and is read for bodyTime.
func loadPage(ctx context.Context, request *http.Request, timeout, bodyTime time.Duration) (page, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timer := time.AfterFunc(timeout, cancel)
	defer timer.Stop()
	transport := &http.Transport{DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxPageBytes}
	response, err := transport.RoundTrip(request.WithContext(ctx))
	switch {
	case err != nil && ctx.Err() != nil:
		return page{}, fmt.Errorf("timeout after %g s", timeout.Seconds())
	case err != nil:
		return page{}, simplifyError(err)
	}
	defer response.Body.Close()
	p := page{status: response.StatusCode, cookies: response.Cookies()}
	if p.status == http.StatusSwitchingProtocols { // A context cannot end the reads of such a body.
		return p, nil
	}
	if p.status/100 == 3 {
		p.location = response.Header.Get("Location")
	}
	hasLength := response.ContentLength > 0
	isEvents := strings.HasPrefix(strings.ToLower(response.Header.Get("Content-Type")), "text/event-stream")
	if isEvents || p.location != "" {
		bodyTime = maxBodyTime
	}
	if !hasLength {
		timer.Reset(bodyTime)
	}
	var body timedDiscard
	_, err = io.CopyN(&body, response.Body, maxPageBytes)
	switch {
	case err == nil || isEvents:
	case err == io.EOF:
		p.hasEnded = true
	case hasLength || ctx.Err() == nil:
		return page{}, fmt.Errorf("status %d with an incomplete body", p.status)
	default:
		p.hasStalled = p.location == "" && time.Since(body.lastWrite) > bodyTime/2
	}
	return p, nil
}

// timedDiscard is like io.Discard, but records the time of the last write.
type timedDiscard struct{ lastWrite time.Time }

func (d *timedDiscard) Write(p []byte) (int, error) {
	d.lastWrite = time.Now()
	return len(p), nil
}
