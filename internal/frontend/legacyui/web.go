package legacyui

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/markup"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// maxBody limits the size of a request body in bytes, and bodyTimeout limits the time to read it.
const (
	maxBody     = 64 << 10
	bodyTimeout = 30 * time.Second
)

// Table dispatches RPC calls by method name. It is implemented by *rpc.Table.
type Table interface {
	Call(ctx context.Context, name string, params []any) (any, error)
	Reserve(ctx context.Context, n int64) error // waits until the request may use n more bytes of memory
}

// Config holds the dependencies and settings of the pages. Table, Processes and Log must not be nil.
type Config struct {
	Table     Table
	Processes func() []supervisor.Process // returns the processes in display order
	Version   string                      // the Supervisor version shown in the footer
	Log       *slog.Logger
	// Supervisor and View, the current view of the node's scheduler, provide the dependencies. Both may be nil together.
	Supervisor *supervisor.Supervisor
	View       func() *cluster.View
	// GetActions controls whether a GET request may run an action.
	GetActions config.GetActions
	// TailLimit is the default number of log bytes on the tail page (tail_limit).
	TailLimit int
	Theme     Theme
}

// Theme is the custom name, icon and style sheets of the pages.
type Theme struct {
	SoftwareName string   // optional
	SoftwareIcon string   // optional path of an image file
	CSSFiles     []string // style sheet paths, applied in order after the built-in one
}

// New returns the handler for all pages. It responds to unknown paths with 404.
func New(c Config) *Pages {
	p := &Pages{Config: c}
	p.views = map[string]http.HandlerFunc{"": p.status, "index.html": p.status, "tail.html": p.tail, "ok.html": p.ok}
	p.files = readFiles(time.Now())
	p.frame = p.loadTheme(c.Theme)
	return p
}

// Pages is the HTTP handler for Supervisor's web pages.
type Pages struct {
	Config
	views map[string]http.HandlerFunc // by path, without leading slashes
	files map[string]file             // by path, without leading slashes
	frame frame

	warnings loglimit.Limiter
}

// ThemePaths returns the URL paths of the custom icon, if any, and of the custom style sheets, for use by the
// dashboard.
func (p *Pages) ThemePaths() (icon string, styles []string) { return p.frame.Icon, p.frame.Styles }

// ServeHTTP serves a page or a static file. Like Supervisor, it ignores leading slashes and responds to
// unsupported methods with 400.
func (p *Pages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range securityHeaders {
		w.Header().Set(name, value)
	}
	path := strings.TrimLeft(r.URL.Path, "/")
	view, isView := p.views[path]
	file, isFile := p.files[path]
	switch {
	case isView && r.Method == http.MethodPost:
		if status := readForm(w, r); status == http.StatusRequestEntityTooLarge {
			p.fail(w, status, fmt.Sprintf("%s: the limit is %d KiB", http.StatusText(status), maxBody>>10))
			return
		} else if status != 0 {
			p.fail(w, status, http.StatusText(status))
			return
		}
		view(w, r)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		p.fail(w, http.StatusBadRequest, "Bad Request. "+routesHint)
	case isView:
		r.ParseForm() // malformed parameters are ignored
		view(w, r)
	case isFile:
		file.serve(w, r)
	default:
		p.fail(w, http.StatusNotFound, "Not Found. "+routesHint)
	}
}

// routesHint helps API clients, whose mistaken requests arrive here because no other route matches them.
const routesHint = "The page /swagger/ lists the REST routes of this port, and XML-RPC is at /RPC2. The device API " +
	"and the agent API are served only on the port of a [rest] section with apis=device or apis=agent"

// securityHeaders are set on every response. They allow only style sheets and images from this site, and no
// scripts.
var securityHeaders = map[string]string{
	"Content-Security-Policy": "default-src 'none'; style-src 'self'; img-src 'self'; " +
		"form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
	"X-Frame-Options":        "DENY", // for browsers that do not know frame-ancestors
	"X-Content-Type-Options": "nosniff",
	"Referrer-Policy":        "same-origin", // classifyOrigin needs the Referer of this site's pages
}

// readForm parses the parameters of a POST; body values take precedence over the query. It returns an HTTP
// error status, or 0 on success.
func readForm(w http.ResponseWriter, r *http.Request) (status int) {
	if r.ProtoMajor < 2 && r.Header.Get("Content-Length") == "" && len(r.TransferEncoding) == 0 {
		return http.StatusLengthRequired
	}
	deadline := http.NewResponseController(w) // errors are ignored: test recorders have no deadlines
	deadline.SetReadDeadline(time.Now().Add(bodyTimeout))
	r.Body = http.MaxBytesReader(w, r.Body, maxBody)
	err := r.ParseForm()
	var tooLarge *http.MaxBytesError
	switch {
	case err == nil:
		deadline.SetReadDeadline(time.Time{}) // the action itself has no time limit
		return 0
	case errors.As(err, &tooLarge):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		return http.StatusRequestTimeout
	}
	return http.StatusBadRequest
}

// field returns the first non-empty value of a request parameter.
func field(r *http.Request, name string) string {
	for _, value := range r.Form[name] {
		if value != "" {
			return value
		}
	}
	return ""
}

// ok serves ok.html, which monitoring tools use as a liveness check.
func (p *Pages) ok(w http.ResponseWriter, r *http.Request) {
	p.send(w, http.StatusOK, "text/plain", []byte("OK"))
}

// show renders a page and sends it.
func (p *Pages) show(w http.ResponseWriter, status int, page content) {
	var text markup.Page
	write(&text, p.frame, page)
	p.sendPage(w, status, text.Bytes())
}

func (p *Pages) sendPage(w http.ResponseWriter, status int, text []byte) {
	h := w.Header()
	h.Set("Pragma", "no-cache")
	h.Set("Cache-Control", "no-cache")
	h.Set("Expires", "Thu, 01 Jan 1970 00:00:00 GMT")
	p.send(w, status, "text/html;charset=utf-8", text)
}

// fail responds with Supervisor's error page.
func (p *Pages) fail(w http.ResponseWriter, status int, text string) {
	var page markup.Page
	page.Add(`<!DOCTYPE html>
<html lang="en">
<head><meta charset="utf-8"><title>Error response</title></head>
<body>
<h1>Error response</h1>
<p>Error code {}.</p>
<p>Message: {}.</p>
</body>
</html>
`, strconv.Itoa(status), text)
	p.sendPage(w, status, page.Bytes())
}

// sendBusy responds with 503 and Retry-After when there is not enough memory for the page.
func (p *Pages) sendBusy(w http.ResponseWriter, err error) {
	w.Header().Set("Retry-After", "5")
	p.fail(w, http.StatusServiceUnavailable, rpc.AsFault(err).Text)
}

// send writes a complete response with a Content-Length.
func (p *Pages) send(w http.ResponseWriter, status int, contentType string, body []byte) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_ = rpc.Write(w, body) // fails only if the client has disconnected
}
