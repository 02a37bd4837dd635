package static

import (
	"cmp"
	"errors"
	"io"
	"log"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

const (
	indexPage    = "index.html"
	notFoundPage = "/404.html"
)

// immutableFolders lists the folders that Astro, Next.js and SvelteKit reserve for files whose names change with their
// content. Other files are not treated as immutable even if their names look like hashes, because a deploy cannot
// invalidate a browser's cache.
var immutableFolders = []string{"/_astro/", "/_next/static/", "/_app/immutable/"}

// A handler responds to the requests for a site.
type handler struct {
	site     *site
	fallback string
	// prefixes has the paths of the program's entries by host name. The empty name has the paths of all entries.
	prefixes map[string][]string
	cache    *cache
	log      *log.Logger
}

func newHandler(o staticargs.Options, logger *log.Logger) (*handler, error) {
	s, err := openSite(o)
	if err != nil {
		return nil, err
	}
	h := &handler{site: s, fallback: o.Fallback, prefixes: map[string][]string{}, cache: newCache(), log: logger}
	for _, location := range o.Locations {
		name, _, _ := strings.Cut(location, "/")
		for _, key := range []string{name, ""} {
			h.prefixes[key] = append(h.prefixes[key], location[len(name):])
		}
	}
	return h, nil
}

// ServeHTTP implements http.Handler.
func (h *handler) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	w := &response{ResponseWriter: rw}
	w.Header().Set("X-Content-Type-Options", "nosniff")
	// Any file may change in the next deploy, so browsers must revalidate their copies.
	w.Header().Set("Cache-Control", "no-cache")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "405 method not allowed", http.StatusMethodNotAllowed)
		return
	}
	whole := path.Clean("/" + r.URL.Path) // The ingress routes by the same path.
	prefix := h.findPrefix(r.Host, whole)
	name := cmp.Or(whole[len(prefix):], "/")
	hasSlash := strings.HasSuffix(r.URL.Path, "/") || whole == "/"

	f, isIndex, err := h.openPage(name, hasSlash)
	if errors.Is(err, errMissing) && h.fallback != "" {
		w.Header().Add("Vary", "Accept")
		if isRoute(name, r) {
			isIndex = name == "/"
			f, err = h.site.open("/" + h.fallback)
		}
	}
	if err != nil {
		h.serveError(w, r, err)
		return
	}
	defer f.Close()
	if isIndex && !hasSlash { // The relative links of the page need the slash.
		target := url.URL{Path: whole + "/", RawQuery: r.URL.RawQuery}
		w.Header().Set("Location", target.String())
		w.WriteHeader(http.StatusMovedPermanently)
		return
	}
	if h.isUpload(f, prefix) && mayHaveScripts(contentTypeOf(f.name)) {
		w.Header().Set("Content-Security-Policy", "sandbox")
	}
	if err := h.serveFile(w, r, f, prefix); err != nil {
		h.serveError(w, r, err)
	}
}

// isUpload reports whether a file is shared data on the origin of other content. A shared folder that is served at the
// root of a name is a site of its own, such as one that the app generates, and needs its scripts.
func (h *handler) isUpload(f *file, prefix string) bool {
	isOwnSite := prefix == "" && h.site.isShared(h.site.realFolder)
	return h.site.isShared(f.Name()) && !isOwnSite
}

// findPrefix returns the longest path of an entry that matches whole segments of a request's path, or "".
func (h *handler) findPrefix(host, requestPath string) (longest string) {
	name, _, _ := strings.Cut(host, ":")
	prefixes, isKnown := h.prefixes[domain.Match(h.prefixes, strings.ToLower(strings.TrimSuffix(name, ".")))]
	if !isKnown { // The request has not come through the ingress.
		prefixes = h.prefixes[""]
	}
	for _, prefix := range prefixes {
		if len(prefix) > len(longest) && strings.HasPrefix(requestPath+"/", prefix+"/") {
			longest = prefix
		}
	}
	return longest
}

// openPage opens the first that exists of NAME, NAME/index.html and NAME.html. A final slash admits only the index page,
// because the relative links of the others would break.
func (h *handler) openPage(name string, hasSlash bool) (f *file, isIndex bool, err error) {
	f, err = h.site.open(name)
	if err == nil && hasSlash {
		f.Close()
		return nil, false, errMissing
	}
	if errors.Is(err, errIsFolder) {
		isIndex = true
		f, err = h.site.open(path.Join(name, indexPage))
	}
	if !errors.Is(err, errMissing) || hasSlash || name == "/" {
		return f, isIndex, err
	}
	f, err = h.site.open(name + ".html")
	if errors.Is(err, errIsFolder) {
		err = errMissing
	}
	return f, false, err
}

// isRoute reports whether a path without a file may be a route of a single-page app. A missing asset must get 404, so
// that browsers do not take a page for a script, and so that the ingress asks the other version during a deploy.
// Browsers name text/html only when they open a page.
func isRoute(name string, r *http.Request) bool {
	if strings.HasPrefix(name+"/", "/"+staticargs.WellKnown+"/") {
		return false
	}
	return extensionOf(name) == "" || accepts(r, "Accept", "text/html")
}

// serveFile returns an error only before it has begun the response.
func (h *handler) serveFile(w *response, r *http.Request, f *file, prefix string) error {
	copies := h.openPrecompressed(f, prefix)
	for _, c := range copies {
		defer c.Close()
	}
	if len(copies) > 0 || isWorthCompressing(f) {
		w.Header().Add("Vary", "Accept-Encoding")
	}
	chosen, err := h.chooseRepresentation(r, f, copies)
	if err != nil {
		return err
	}
	w.encoding = chosen.encoding
	if chosen.tag != "" {
		w.Header().Set("ETag", chosen.formatETag())
	}
	isInFolder := func(folder string) bool { return strings.HasPrefix(f.name, folder) }
	if slices.ContainsFunc(immutableFolders, isInFolder) && !h.isUpload(f, prefix) {
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
	}
	w.Header().Set("Content-Type", contentTypeOf(f.name))
	// The modification time is no validator: archives may give all files the same time, and a rollback turns it back.
	http.ServeContent(w, r, "", time.Time{}, chosen.content)
	return nil
}

// serveError responds alike to files that are missing and to files that are refused.
func (h *handler) serveError(w *response, r *http.Request, err error) {
	if !errors.Is(err, errMissing) && !errors.Is(err, errRefused) && !errors.Is(err, errIsFolder) {
		h.log.Printf("%.200q: %v", r.URL.Path, err)
		http.Error(w, "500 internal server error", http.StatusInternalServerError)
		return
	}
	page, err := h.site.open(notFoundPage)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer page.Close()
	if h.site.isShared(page.Name()) { // An upload must not become the page of every wrong address.
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", contentTypes[".html"])
	w.Header().Set("Content-Length", strconv.FormatInt(page.id.size, 10))
	w.WriteHeader(http.StatusNotFound)
	_, _ = io.CopyN(w, page, page.id.size) // After an error, the server closes the connection.
}

// accepts reports whether a header such as Accept names a value with a weight above 0. Wildcards do not count.
func accepts(r *http.Request, header, value string) bool {
	for item := range strings.SplitSeq(strings.ToLower(strings.Join(r.Header.Values(header), ",")), ",") {
		name, parameters, _ := strings.Cut(item, ";")
		if strings.TrimSpace(name) == value {
			_, weight, _ := strings.Cut(parameters, "q=")
			return weight == "" || strings.Trim(weight, "0. \t") != ""
		}
	}
	return false
}

// A response renews its write deadline whenever it makes progress.
type response struct {
	http.ResponseWriter
	// encoding is the Content-Encoding of a successful response. http.ServeContent would omit the length if the
	// header were set earlier.
	encoding string
}

// WriteHeader implements http.ResponseWriter.
func (w *response) WriteHeader(status int) {
	if w.encoding != "" && (status == http.StatusOK || status == http.StatusPartialContent) {
		w.Header().Set("Content-Encoding", w.encoding)
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *response) Write(p []byte) (int, error) {
	// If the connection is closed, the write fails too.
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(stallTimeout))
	return w.ResponseWriter.Write(p)
}
