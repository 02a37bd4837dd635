package webproxy

import (
	"crypto/rand"
	"crypto/subtle"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"strconv"
	"sync/atomic"
)

const (
	cookieName = "supvisors_session"
	// signOutPath is the dashboard's link for signing out. The node could only make a browser forget a password.
	signOutPath = "/ui/api/signout"
)

// Proxy forwards the requests of the browser that first opens [Proxy.EntryURL], until it signs out. It refuses all
// other requests.
//
// A browser sends a cookie to all ports of a host, including those of other local users. So the pages are below a
// secret path, and the cookie is limited to that path.
type Proxy struct {
	address   string
	entryKey  string
	isEntered atomic.Bool
	session   string
	prefix    string
	forward   http.Handler

	isSignedOut atomic.Bool
	onSignOut   func()
}

// New returns a proxy that is served at address, "host:port". The transport chooses the node and adds the credentials.
// onSignOut is called when the browser has signed out, and has been sent its last response.
func New(address string, transport http.RoundTripper, onSignOut func()) *Proxy {
	p := &Proxy{address: address, entryKey: rand.Text(), session: rand.Text(), prefix: "/" + rand.Text(), onSignOut: onSignOut}
	p.forward = http.StripPrefix(p.prefix, &httputil.ReverseProxy{
		Transport: transport,
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.Header.Del("Cookie") },
		ModifyResponse: func(r *http.Response) error {
			r.Header.Del("WWW-Authenticate") // A password would not replace the token.
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
		ErrorLog: log.New(io.Discard, "", 0), // The page reports a broken stream, and reconnects.
	})
	return p
}

// EntryURL returns the address that the user opens. It works once.
func (p *Proxy) EntryURL() string { return "http://" + p.address + "/?key=" + p.entryKey }

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case p.isFromOtherSite(r):
		http.Error(w, "Other sites cannot use this dashboard. Paste its address into the address bar.",
			http.StatusForbidden)
	case !p.hasSession(r):
		p.serveEntry(w, r)
	case r.URL.Path == p.prefix+signOutPath:
		p.serveSignOut(w)
	default:
		p.forward.ServeHTTP(w, r)
	}
}

// isFromOtherSite reports whether a page of another origin has caused a request. The Host header reveals DNS rebinding.
func (p *Proxy) isFromOtherSite(r *http.Request) bool {
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	return r.Host != p.address || origin != "" && origin != "http://"+p.address ||
		site != "" && site != "none" && site != "same-origin"
}

func (p *Proxy) hasSession(r *http.Request) bool {
	cookie, err := r.Cookie(cookieName)
	return err == nil && isSameSecret(cookie.Value, p.session) && !p.isSignedOut.Load()
}

func (p *Proxy) serveEntry(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	hasKey := r.Method == http.MethodGet && isSameSecret(r.URL.Query().Get("key"), p.entryKey)
	isFirst := hasKey && p.isEntered.CompareAndSwap(false, true)
	if !isFirst {
		http.Error(w, "The address of this dashboard works only once. Run supervisorctl dashboard for a new one.",
			http.StatusForbidden)
		return
	}
	http.SetCookie(w, &http.Cookie{
		Name:     cookieName,
		Value:    p.session,
		Path:     p.prefix + "/",
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
	http.Redirect(w, r, p.prefix+"/ui/", http.StatusSeeOther)
}

func (p *Proxy) serveSignOut(w http.ResponseWriter) {
	p.isSignedOut.Store(true)
	const text = "You are signed out. Run supervisorctl dashboard to sign in again.\n"
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Length", strconv.Itoa(len(text))) // The connection may close before this handler returns.
	// These calls fail only if the browser has disconnected.
	io.WriteString(w, text)
	http.NewResponseController(w).Flush()
	p.onSignOut()
}

func isSameSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
