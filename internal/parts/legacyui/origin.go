package legacyui

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// originKind classifies the origin of an action request, from most to least trusted.
type verdict int

const (
	own     verdict = iota // a page of this site, a typed URL, or a non-browser client
	unknown                // a browser that hides the origin, or a prefetch
	foreign                // a page of another site
)

// checkOrigin classifies an action request. For a GET request it applies the option legacy_get_actions.
func (p *Pages) judge(r *http.Request) verdict {
	if r.Method == http.MethodPost {
		return judge(r)
	}
	switch p.GetActions {
	case config.AllowActions:
		return own
	case config.DenyActions:
		return max(judge(r), unknown)
	}
	return judge(r)
}

// classifyOrigin determines where an action request comes from, to prevent CSRF. Supervisor's actions are plain
// links, which any site can embed as an image.
//
// Modern browsers report the origin in Sec-Fetch-Site, but over plain HTTP only to localhost. All browsers send
// Origin with a POST, and most send Referer otherwise. A browser that sends none of them may be on a page that
// suppresses them. Non-browser clients are trusted.
func judge(r *http.Request) verdict {
	if r.Header.Get("Sec-Purpose") != "" {
		return unknown // the browser is prefetching the link
	}
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin", "none":
		return own
	case "":
	default:
		return foreign
	}
	for _, name := range []string{"Origin", "Referer"} {
		source := r.Header.Get(name)
		if source == "" {
			continue
		}
		// A hidden origin is sent as "null", which has no host and counts as foreign.
		if u, err := url.Parse(source); err == nil && u.Host != "" && strings.EqualFold(u.Host, r.Host) {
			return own
		}
		return foreign
	}
	if r.Method != http.MethodPost && strings.HasPrefix(r.UserAgent(), "Mozilla/") {
		return unknown
	}
	return own
}
