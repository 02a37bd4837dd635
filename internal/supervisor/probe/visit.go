package probe

import (
	"context"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// maxRedirects is the number of redirects that browsers follow before they give up.
const maxRedirects = 20

// A Visit is like FetchPage, but goes on as a browser would: it waits for the end of the body, and follows the
// redirects that stay within Entry, or that the ingress sends back to it. All its requests go to Port.
type Visit struct {
	Port  int
	Entry domain.Entry
	// AppEntries lists the domain entries of all programs of the app. An entry with a longer path overrides Entry.
	AppEntries []domain.Entry
	// ProgramEntries lists the entries of the visited program, including those of redirect_from.
	ProgramEntries []domain.Entry
	// Timeout limits the first request, as in FetchPage. FollowUpTimeout limits each request that follows a redirect, and
	// each wait for a body without a declared length.
	Timeout, FollowUpTimeout time.Duration
	// NeedsOnlyStatus shortens the wait for a body without a declared length to maxBodyTime, as in FetchPage. The body
	// may then be incomplete, so only the status codes in the result are reliable.
	NeedsOnlyStatus bool
}

// VisitResult describes a visit whose first request got a response.
type VisitResult struct {
	// Status is the status code of the first response. FinalStatus is the status code after all redirects, or 0 if they
	// lead to no final response.
	Status, FinalStatus int
	// IsComplete is true if the last response has ended, and is no server error.
	IsComplete bool
	// Fault describes a failure after the first status. It is empty for a complete page and for a stream.
	Fault string
}

// Run makes the visit. It returns the errors of FetchPage for the first request.
func (v Visit) Run(ctx context.Context) (VisitResult, error) {
	bodyTime := v.FollowUpTimeout
	if v.NeedsOnlyStatus {
		bodyTime = maxBodyTime
	}
	p, err := loadPage(ctx, newPageRequest(v.Port, v.Entry), v.Timeout, bodyTime)
	if err != nil {
		return VisitResult{}, err
	}
	result := VisitResult{Status: p.status}
	current := &url.URL{Scheme: v.Entry.Scheme(), Host: v.Entry.Name, Path: v.Entry.Path}
	// A login page may depend on the session that the redirect has opened.
	jar, _ := cookiejar.New(nil) // New returns no error.
	var redirect string
	for followed := 0; p.location != ""; followed++ {
		target, err := current.Parse(p.location)
		if err != nil {
			break
		}
		target = v.followIngress(*target)
		if !v.isWithinEntry(target) {
			break
		}
		if followed == maxRedirects {
			result.Fault = fmt.Sprintf("a redirect that never ends (still at %.120s after %d steps)",
				target.Host+target.EscapedPath(), maxRedirects)
			return result, nil
		}
		jar.SetCookies(cookieURL(current), p.cookies)
		current, redirect = target, fmt.Sprintf("a redirect to %.120s, which gives ", target.EscapedPath())
		request := newPageRequest(v.Port, v.Entry)
		request.URL.Path, request.URL.RawPath = target.Path, target.RawPath
		request.URL.RawQuery = strings.ReplaceAll(target.RawQuery, " ", "%20")
		for _, c := range jar.Cookies(cookieURL(target)) {
			request.AddCookie(c)
		}
		p, err = loadPage(ctx, request, v.FollowUpTimeout, bodyTime)
		if err != nil {
			result.Fault = fmt.Sprintf("%sno response (%v)", redirect, err)
			return result, nil
		}
	}
	result.FinalStatus = p.status
	switch {
	case p.status >= http.StatusInternalServerError && redirect != "":
		result.Fault = fmt.Sprintf("%sstatus %d", redirect, p.status)
	case p.hasStalled:
		result.Fault = redirect + "a body that hangs"
	default:
		result.IsComplete = p.hasEnded && p.status < http.StatusInternalServerError
	}
	return result, nil
}

// cookieURL makes secure cookies apply to a plain entry too, because a proxy in front may provide HTTPS.
func cookieURL(u *url.URL) *url.URL { return &url.URL{Scheme: "https", Host: u.Host, Path: u.Path} }

// followIngress returns where a browser arrives after the redirects that the ingress itself sends: from a name in
// redirect_from, and from HTTP to HTTPS.
func (v Visit) followIngress(target url.URL) *url.URL {
	target.Host = strings.ToLower(target.Host)
	switch target.Scheme {
	case "http":
		target.Scheme, target.Host = v.Entry.Scheme(), strings.TrimSuffix(target.Host, ":80")
	case "https":
		target.Host = strings.TrimSuffix(target.Host, ":443")
	}
	for _, e := range v.ProgramEntries {
		if e.Name == target.Host && e.RedirectTo != "" {
			target.Host = e.RedirectTo
		}
	}
	return &target
}

// isWithinEntry reports whether the ingress would route a request for target by v.Entry.
func (v Visit) isWithinEntry(target *url.URL) bool {
	covers := func(e domain.Entry) bool {
		return strings.EqualFold(target.Host, e.Name) && strings.HasPrefix(path.Clean("/"+target.Path)+"/", e.Path+"/")
	}
	isCloser := func(e domain.Entry) bool { return covers(e) && len(e.Path) > len(v.Entry.Path) }
	return target.Scheme == v.Entry.Scheme() && covers(v.Entry) && !slices.ContainsFunc(v.AppEntries, isCloser)
}
