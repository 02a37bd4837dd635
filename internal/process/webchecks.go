package process

import (
	"cmp"
	"net/url"
	"strconv"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// HeadersOf returns the headers that an HTTP check sends. A later header replaces an earlier one of the same name.
//
// A check of the port behind a domain looks like a request from the ingress, because frameworks refuse an unknown Host
// and redirect plain HTTP. The option check_headers overrides that.
func (s *Spec) HeadersOf(check Check) []Header {
	if !s.HasDomain() || check.Kind != CheckHTTP || portOfURL(check.Target) != strconv.Itoa(s.Replica.Port) {
		return s.CheckHeaders
	}
	var headers []Header
	if page, hasPage := s.FrontPage(); hasPage {
		headers = append(headers, Header{Name: "Host", Value: secret.String(page.Name)})
	}
	headers = append(headers, Header{Name: "X-Forwarded-Proto", Value: secret.String(s.MainEntry().Scheme())})
	return append(headers, s.CheckHeaders...)
}

// portOfURL returns the port of an http or https URL, or "" if the URL is invalid.
func portOfURL(text string) string {
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return ""
	case u.Scheme == "https":
		return cmp.Or(u.Port(), "443")
	}
	return cmp.Or(u.Port(), "80")
}
