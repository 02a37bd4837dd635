package dashboard

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"maps"
	"mime"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/access/listener/acceptencoding"
	"github.com/supvisors/supvisors/internal/lib/markup"
	"github.com/supvisors/supvisors/rpc"
)

//go:embed static
var embedded embed.FS

// securityHeaders are set on every response. They forbid content from other sites and framing. The policy
// allows base-uri 'self' because the HTML shell has a base element.
var securityHeaders = map[string]string{
	"Content-Security-Policy": "default-src 'self'; script-src 'self'; style-src 'self'; img-src 'self' data:; object-src 'none'; " +
		"form-action 'self'; base-uri 'self'; frame-ancestors 'none'",
	"X-Frame-Options":        "DENY", // for browsers that do not know frame-ancestors
	"X-Content-Type-Options": "nosniff",
	"Referrer-Policy":        "same-origin",
}

// asset is one embedded static file.
type asset struct {
	kind    string                   // the media type
	content func() (*content, error) // loads and compresses the file on first use
}

type content struct {
	tag        string // a weak ETag, shared by the plain and the gzip form
	data, gzip []byte
}

// assets returns all embedded files by name. The style sheets are served as one file, because each request for one
// delays the first rendering of a page.
var assets = sync.OnceValue(func() map[string]*asset {
	files := map[string]*asset{}
	var styleSheets []string
	// Walking an embedded directory cannot fail.
	_ = fs.WalkDir(embedded, "static", func(name string, entry fs.DirEntry, _ error) error {
		if path.Ext(name) == ".css" {
			styleSheets = append(styleSheets, name)
		} else if !entry.IsDir() {
			files[strings.TrimPrefix(name, "static/")] = newAsset(name)
		}
		return nil
	})
	files["app.css"] = newAsset(styleSheets...)
	return files
})

// newAsset returns the concatenation of embedded files of one media type.
func newAsset(names ...string) *asset {
	return &asset{
		kind:    mediaType(names[0]),
		content: sync.OnceValues(func() (*content, error) { return readAsset(names) }),
	}
}

func readAsset(names []string) (*content, error) {
	var data []byte
	for _, name := range names {
		part, err := embedded.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if ext := path.Ext(name); ext == ".css" || ext == ".js" && !strings.HasPrefix(name, "static/vendor/") {
			part = blankComments(part)
		}
		data = append(data, part...)
	}
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err = w.Write(data); err == nil {
		err = w.Close()
	}
	sum := sha256.Sum256(data)
	return &content{tag: `W/"` + hex.EncodeToString(sum[:8]) + `"`, data: data, gzip: packed.Bytes()}, err
}

// mediaType returns the media type of a file. The dashboard's own types are fixed here, so that they do not
// depend on the system's MIME tables.
func mediaType(name string) string {
	switch path.Ext(name) {
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".md":
		return "text/plain; charset=utf-8"
	}
	return mime.TypeByExtension(path.Ext(name))
}

// filesOf returns the names of the files with an extension, sorted.
func filesOf(extension string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(assets())),
		func(name string) bool { return path.Ext(name) != extension })
}

// serveFile serves a static file. Browsers must revalidate it on each use, because file names do not change
// between releases.
func (d *Dashboard) serveFile(w http.ResponseWriter, r *http.Request) {
	asset := assets()[r.PathValue("name")]
	if asset == nil {
		http.NotFound(w, r)
		return
	}
	file, err := asset.content()
	if err != nil {
		d.cfg.Log.Error("file cannot be shown", "file", r.PathValue("name"), "error", err)
		http.Error(w, http.StatusText(http.StatusInternalServerError), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", asset.kind)
	h.Set("ETag", file.tag)
	h.Set("Cache-Control", "no-cache")
	h.Set("Vary", "Accept-Encoding")
	if r.Header.Get("If-None-Match") == file.tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	data := file.data
	if acceptencoding.Gzip(r.Header) && len(file.gzip) < len(data) {
		h.Set("Content-Encoding", "gzip")
		data = file.gzip
	}
	h.Set("Content-Length", strconv.Itoa(len(data)))
	w.Write(data) // fails only if the client has disconnected
}

// page holds the data of the HTML shell, which is visible before JavaScript has loaded or if it is disabled.
type page struct {
	Base    string // relative path to the root of the site
	Title   string
	Theme   Theme
	Path    string // first path segment below /ui/
	Self    string // URL of the page, relative to the root of the site
	All     *Snapshot
	Modules []string // all scripts, preloaded so that the browser fetches them in parallel
	Styles  []string
	// Node, App and Process filter the tables.
	Node, App, Process string
	ReadOnly           bool // set if the user may not run actions
	User, May          string
	Confined           bool // the user may see only some programs
	Anonymous          bool // the request has no login
	IsTLS              bool // the request has reached the node over TLS
}

// has reports whether the user can see the application and, if process is not empty, that process in it.
func (p page) has(app, process string) bool {
	return slices.ContainsFunc(p.All.Applications, func(a Application) bool {
		return a.Name == app && (process == "" ||
			slices.ContainsFunc(a.Processes, func(one Process) bool { return one.Process == process }))
	})
}

// Nick returns the display name of a node.
func (p page) Nick(id string) string {
	for _, n := range p.All.Nodes {
		if n.ID == id {
			return n.Nick
		}
	}
	return id
}

// servePage serves the HTML shell, which is readable without JavaScript.
func (d *Dashboard) servePage(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		writeError(w, http.StatusMethodNotAllowed, "pages accept only GET and HEAD")
		return
	}
	d.refreshProblems(r.Context())
	where := strings.TrimPrefix(r.URL.Path, "/ui/")
	parts := strings.Split(where, "/")
	p := page{
		Base:     "./" + strings.Repeat("../", len(parts)),
		Title:    "Cluster",
		Theme:    d.cfg.Theme,
		Path:     parts[0],
		Self:     strings.TrimPrefix(r.URL.RequestURI(), "/"),
		All:      accessFilterOf(r).filterSnapshot(d.Snapshot()),
		Modules:  filesOf(".js"),
		Styles:   filesOf(".css"),
		ReadOnly: rpc.Permit(r.Context(), rpc.Act) != nil,
	}
	p.User, p.May = describeUser(r)
	p.Confined = p.User != "" && !accessFilterOf(r).isUnrestricted()
	p.Anonymous = accessFilterOf(r).Anonymous
	p.IsTLS = r.TLS != nil
	status := http.StatusOK
	switch {
	case parts[0] == "" && len(parts) == 1:
	case parts[0] == "nodes" && len(parts) >= 2 && len(parts) <= 3:
		p.Title = parts[1]
		p.Node = parts[1]
		if id, ok := d.identifier(parts[1]); ok && parts[1] != "" {
			p.Node = id
		} else {
			status = http.StatusNotFound
		}
	case parts[0] == "apps" && len(parts) == 2:
		p.Title = parts[1]
		p.App = parts[1]
		if !p.has(parts[1], "") && !d.hasRelease(r.Context(), parts[1]) {
			status = http.StatusNotFound
		}
	case parts[0] == "processes" && len(parts) == 3:
		p.App = parts[1]
		p.Process = parts[2]
		p.Title = parts[1] + ":" + parts[2]
		if !p.has(parts[1], parts[2]) {
			status = http.StatusNotFound
		}
	case len(parts) == 1 && titles[parts[0]] != "":
		p.Title = titles[parts[0]]
	default:
		p.Title = "No such page"
		status = http.StatusNotFound
	}
	var text markup.Page
	p.write(&text)
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	w.Write(text.Bytes()) // fails only if the client has disconnected
}

// titles holds the titles of the pages that are not about a specific node, application or process.
var titles = map[string]string{
	"processes": "Processes",
	"conflicts": "Conflicts",
	"events":    "History",
	"rules":     "Rules",
	"whatif":    "What if",
	"help":      "Help",
	"compare":   "Compare",
	"logs":      "Logs",
	"history":   "History",
	"tokens":    "Tokens",
	"services":  "Services",
	"sets":      "Sets",
	"nodes":     "Nodes",
	"apps":      "Applications",
}

// newRoutes returns the router for all paths below /ui/.
func (d *Dashboard) newRoutes() *http.ServeMux {
	mux := http.NewServeMux()
	routes := map[string]http.HandlerFunc{
		"GET /ui/api/snapshot":       d.serveSnapshot,
		"GET /ui/api/stream":         d.serveStream,
		"POST /ui/api/stream/{conn}": d.serveWatching,
		"POST /ui/api/jobs":          d.serveNewJob,
		"POST /ui/api/batch":         d.serveBatch,
		"GET /ui/api/jobs":           d.serveJobs,
		"GET /ui/api/activity":       d.serveActivity,
		"GET /ui/api/releases":       d.serveReleases,
		"GET /ui/api/app/failed":     d.serveFailedVersions,
		"GET /ui/api/app/files":      d.serveAppFiles,
		"GET /ui/api/users":          d.serveUsers,
		"GET /ui/api/moments":        d.serveMoments,
		"GET /ui/api/sequences":      d.serveSequences,
		"GET /ui/api/log":            d.serveLog,
		"GET /ui/api/log/file":       d.serveLogFile,
		"GET /ui/api/log/search":     d.serveSearch,
		"GET /ui/api/stats":          d.serveStats,
		"GET /ui/api/runs":           d.serveRuns,
		"GET /ui/api/checks":         d.serveChecks,
		"GET /ui/api/usage":          d.serveUsage,
		"GET /ui/api/ops/{question}": d.serveOpsQuery,
		"POST /ui/api/ops/{deed}":    d.serveOpsCommand,
		"GET /ui/api/rules":          d.serveRules,
		"GET /ui/api/plan":           d.servePlan,
		"POST /ui/api/forecast":      d.serveForecast,
		"GET /ui/api/previews":       d.servePreviews,
		"GET /ui/api/signout":        d.serveSignOut,
		"GET /ui/static/{name...}":   d.serveFile,
		"/ui/":                       d.servePage,
	}
	maps.Copy(routes, d.configRoutes())
	for pattern, h := range routes {
		mux.HandleFunc(pattern, requirePermission(pattern, h))
	}
	mux.HandleFunc("GET /ui", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "ui/") // relative, because a proxy may add a path prefix
		w.WriteHeader(http.StatusFound)
	})
	mux.HandleFunc("/ui/api/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, http.StatusNotFound, "there is no "+r.Method+" "+r.URL.Path)
	})
	return mux
}
