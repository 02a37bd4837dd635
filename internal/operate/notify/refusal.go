package notify

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

const (
	// maxBodyBytes is how much of a response is read. It is far more than maxReasonRunes, so that a secret is masked
	// before the reason is cut.
	maxBodyBytes = 64 << 10

	// maxReasonRunes is how much of the body of a refusal is kept as its reason.
	maxReasonRunes = 200

	// maxRetryAfter limits the pause that a receiver can ask for, so that a wrong header cannot silence it for days.
	maxRetryAfter = time.Hour

	// minSecretLength is the length from which a single segment of a path, or a value of a query, counts as a secret.
	// Shorter ones, such as "api" or "v1", would mask ordinary words.
	minSecretLength = 6
)

// statusError is the response of a receiver that has not accepted a message. It holds no secret.
type statusError struct {
	code       int
	reason     string        // the beginning of the body
	location   secret.URL    // the target of a redirect that was not followed
	retryAfter time.Duration // 0 without a valid Retry-After header
}

// newStatusError reads the response to a request for address.
func newStatusError(resp *http.Response, address secret.URL) *statusError {
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes)) // A part of the body is better than none.
	e := &statusError{code: resp.StatusCode, retryAfter: parseRetryAfter(resp.Header.Get("Retry-After"), time.Now())}
	location, err := resp.Location()
	if err == nil && resp.StatusCode/100 == 3 {
		e.location = secret.URL(location.String()) // The body of a redirect only repeats the address.
		return e
	}
	e.reason = sanitizeReason(string(body), address, secret.URL(resp.Request.URL.String()))
	return e
}

// Error implements error.
func (e *statusError) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("it responded with %d %s", e.code, http.StatusText(e.code)))
	switch {
	case e.location != "":
		return fmt.Sprintf("%s; if %v is its new address, set url to it", text, e.location)
	case e.reason != "":
		return text + ": " + e.reason
	}
	return text
}

// parseRetryAfter returns the pause that a Retry-After header asks for, in seconds or as a date.
func parseRetryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 64); err == nil {
		return time.Duration(min(seconds, uint64(maxRetryAfter/time.Second))) * time.Second
	}
	if date, err := http.ParseTime(header); err == nil {
		return min(max(date.Sub(now), 0), maxRetryAfter)
	}
	return 0
}

// retryAfter returns the pause that the receiver has asked for with err, or 0.
func retryAfter(err error) time.Duration {
	if status, ok := errors.AsType[*statusError](err); ok {
		return status.retryAfter
	}
	return 0
}

// unreachableError is a failure to get any response from a receiver. It holds no secret.
type unreachableError struct{ text string }

func newUnreachableError(err error, address secret.URL) *unreachableError {
	// The cause can quote a malformed response, and that can quote the address.
	return &unreachableError{text: fmt.Sprintf("%v: %s", address,
		sanitizeReason(secret.StripURL(err).Error(), address))}
}

// Error implements error.
func (e *unreachableError) Error() string { return e.text }

// isUnavailable reports whether err says that the receiver accepts no message at all for the moment.
func isUnavailable(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	if !ok {
		_, unreachable := errors.AsType[*unreachableError](err)
		return unreachable
	}
	switch status.code {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return status.retryAfter > 0
}

// isRefusal reports whether the receiver will never accept this message, because the message or the address is wrong.
func isRefusal(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && status.code/100 == 4 && !isUnavailable(err)
}

// sanitizeReason turns what a receiver has said into one short line for the log and for doctor. Servers like to quote
// the request, as in "Cannot POST /hooks/SECRET", so it masks every part of the addresses that can be a credential.
func sanitizeReason(text string, addresses ...secret.URL) string {
	var secrets []secret.String
	for _, address := range addresses {
		secrets = append(secrets, credentials(address)...)
	}
	text = secret.NewHider(secrets).Hide(strings.ToValidUTF8(text, "?"))
	isSeparator := func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }
	line := []rune(strings.Join(strings.FieldsFunc(text, isSeparator), " "))
	if len(line) > maxReasonRunes {
		return string(line[:maxReasonRunes]) + "…"
	}
	return string(line)
}

// credentials returns the parts of an address that can grant access, both escaped and unescaped.
func credentials(address secret.URL) []secret.String {
	u, err := url.Parse(address.Reveal())
	if err != nil {
		return []secret.String{secret.String(address)}
	}
	parts := []string{u.RawQuery}
	if len(u.Path) > len("/") {
		parts = append(parts, u.Path, u.EscapedPath())
	}
	if address.HasMisreadLogin() {
		parts = append(parts, u.Hostname(), u.Port())
	}
	if u.User != nil {
		password, _ := u.User.Password()
		basicAuth := base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))
		parts = append(parts, u.User.String(), password, basicAuth)
	}
	query, _ := url.QueryUnescape(u.RawQuery)
	pieces := strings.Join([]string{u.Path, u.EscapedPath(), u.RawQuery, query, u.User.Username()}, "/")
	for piece := range strings.FieldsFuncSeq(pieces, func(r rune) bool { return strings.ContainsRune("/&=:", r) }) {
		if len(piece) >= minSecretLength {
			parts = append(parts, piece)
		}
	}
	secrets := make([]secret.String, len(parts))
	for i, part := range parts {
		secrets[i] = secret.String(part)
	}
	return secrets
}
