package legacyui

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// originKind classifies the origin of an action request, from most to least trusted.
type originKind int

const (
	trustedOrigin originKind = iota // a page of this site, a typed URL, or a non-browser client
	unknownOrigin                   // a browser that hides the origin, or a prefetch
	foreignOrigin                   // a page of another site
)

// checkOrigin classifies an action request. For a GET request it applies the option legacy_get_actions.
func (p *Pages) checkOrigin(r *http.Request) originKind {
	if r.Method == http.MethodPost {
		return classifyOrigin(r)
	}
	switch p.GetActions {
	case config.AllowActions:
		return trustedOrigin
	case config.DenyActions:
		return max(classifyOrigin(r), unknownOrigin)
	}
	return classifyOrigin(r)
}

// classifyOrigin determines where an action request comes from, to prevent CSRF. Supervisor's actions are plain
// links, which any site can embed as an image.
//
// Modern browsers report the origin in Sec-Fetch-Site, but over plain HTTP only to localhost. All browsers send
// Origin with a POST, and most send Referer otherwise. A browser that sends none of them may be on a page that
// suppresses them. Non-browser clients are trusted.
func classifyOrigin(r *http.Request) originKind {
	if r.Header.Get("Sec-Purpose") != "" {
		return unknownOrigin // the browser is prefetching the link
	}
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin", "none":
		return trustedOrigin
	case "":
	default:
		return foreignOrigin
	}
	for _, name := range []string{"Origin", "Referer"} {
		source := r.Header.Get(name)
		if source == "" {
			continue
		}
		// A hidden origin is sent as "null", which has no host and counts as foreign.
		if u, err := url.Parse(source); err == nil && u.Host != "" && strings.EqualFold(u.Host, r.Host) {
			return trustedOrigin
		}
		return foreignOrigin
	}
	if r.Method != http.MethodPost && strings.HasPrefix(r.UserAgent(), "Mozilla/") {
		return unknownOrigin
	}
	return trustedOrigin
}
