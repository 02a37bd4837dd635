package acceptencoding

import (
	"net/http"
	"strconv"
	"strings"
)

// Gzip reports whether the Accept-Encoding header allows gzip (RFC 9110): it must list gzip or "*" with a
// weight above 0.
func Gzip(h http.Header) bool {
	accepts := false
	for coding := range strings.SplitSeq(strings.Join(h.Values("Accept-Encoding"), ","), ",") {
		name, weight, hasWeight := strings.Cut(coding, ";")
		name = strings.ToLower(strings.TrimSpace(name))
		if name != "gzip" && name != "x-gzip" && name != "*" {
			continue
		}
		accepts = true
		if hasWeight {
			_, value, _ := strings.Cut(weight, "=")
			q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			accepts = err == nil && q > 0
		}
		if name != "*" {
			break // An explicit entry for gzip takes precedence over "*".
		}
	}
	return accepts
}
