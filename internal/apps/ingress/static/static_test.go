package static

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// A testApp is the path of an app with one version, whose site is the folder dist.
type testApp struct {
	testing.TB
	staticargs.Options
}

func newTestApp(t testing.TB) *testApp {
	path := filepath.Join(t.TempDir(), "shop")
	a := &testApp{TB: t, Options: staticargs.Options{AppPath: path, Folder: path + "/releases/1/dist"}}
	a.write("index.html", "home")
	return a
}

func (a *testApp) must(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

// write creates a file with the same modification time as all others. Its name is relative to the site.
func (a *testApp) write(name, content string) {
	a.Helper()
	path := filepath.Join(a.Folder, name)
	a.must(os.MkdirAll(filepath.Dir(path), 0o755))
	a.must(os.WriteFile(path, []byte(content), 0o644))
	a.must(os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
}

func (a *testApp) link(name, target string) {
	a.must(os.Symlink(target, filepath.Join(a.Folder, name)))
}

func (a *testApp) start() *handler {
	a.Helper()
	h, err := newHandler(a.Options, log.New(a.Output(), "", 0))
	a.must(err)
	return h
}

// get requests a target such as "shop.test/path". headers alternates between names and values.
func get(h *handler, target string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, "http://"+target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// summarize returns the body of a successful response, the target of a redirect, or the status.
func summarize(w *httptest.ResponseRecorder) string {
	if w.Code == http.StatusOK {
		return w.Body.String()
	}
	return cmp.Or(w.Header().Get("Location"), strconv.Itoa(w.Code))
}

func checkAll(t *testing.T, h *handler, want map[string]string, headers ...string) {
	t.Helper()
	for target, text := range want {
		if got := summarize(get(h, target, headers...)); got != text {
			t.Errorf("%s gives %q, want %q", target, got, text)
		}
	}
}

func TestPagesAndPrefixes(t *testing.T) {
	a := newTestApp(t)
	a.Locations = []string{"a.test", "a.test/v2/docs", "b.test/static", "*.c.test"}
	for _, name := range []string{"blog/index.html", "static/a.css", "a.css", `\b.test/index.html`, "bare/a.txt"} {
		a.write(name, name)
	}
	checkAll(t, a.start(), map[string]string{
		"a.test/": "home", "a.test/index.html": "home", "a.test/blog/": "blog/index.html", "a.test/a.css/": "404",
		"a.test/bare": "404", "a.test/bare/": "404", "a.test/none": "404", "a.test/" + strings.Repeat("x", 5000): "404",
		"a.test/blog?x=1": "/blog/?x=1", "a.test//blog": "/blog/", "a.test/%5Cb.test": "/%5Cb.test/",
		"a.test/static/a.css": "static/a.css", "B.test.:80/static/a.css": "a.css", "127.0.0.1/static/a.css": "a.css",
		"x.c.test/static/a.css": "static/a.css",
		"b.test/static":         "/static/", "b.test/static/": "home", "b.test/static/blog": "/static/blog/",
		"b.test/static/static/a.css": "static/a.css", "b.test/statica.css": "404", "a.test/v2/docs/a.css": "a.css",
	})
}

func TestPagesWithoutExtension(t *testing.T) {
	a := newTestApp(t)
	for name := range strings.FieldsSeq(`about.html v1.2.html blog.html blog/post.html both.html both/index.html plain
		plain.html folder.html/a.txt .env`) {
		a.write(name, name)
	}
	a.link("env.html", ".env")
	for fallback, missing := range map[string]string{"": "404", "index.html": "home"} {
		a.Fallback = fallback
		checkAll(t, a.start(), map[string]string{
			"a/about": "about.html", "a/v1.2": "v1.2.html", "a/blog": "blog.html", "a/blog/post": "blog/post.html",
			"a/both": "/both/", "a/plain": "plain", "a/env": "404", "a/about/": missing, "a/folder": missing,
		})
	}
}

func TestOnlyReservedFoldersAreImmutable(t *testing.T) {
	a := newTestApp(t)
	a.Fallback = "index.html"
	a.write("_astro/a.js", "script")
	a.write("assets/a-20240101.js", "script")
	h := a.start()
	for name, want := range map[string]bool{
		"_astro/a.js": true, "_astro/gone.js": false, "_astro/route": false, "assets/a-20240101.js": false,
	} {
		if got := get(h, "a/"+name).Header().Get("Cache-Control"); strings.Contains(got, "immutable") != want {
			t.Errorf("%s has Cache-Control: %s", name, got)
		}
	}
}

func TestFindHiddenPages(t *testing.T) {
	a := newTestApp(t)
	for _, folder := range []string{"tags/.net", "tags/go", ".well-known", ".venv/lib/docs", "../.other"} {
		a.write(folder+"/index.html", "page")
	}
	a.link("up", "..")
	if got := FindHiddenPages(t.Context(), a.Folder, os.Open); len(got) != 1 || got[0] != "tags/.net" {
		t.Errorf("got %q, want only tags/.net", got)
	}
}

func TestPrivateFiles(t *testing.T) {
	a := newTestApp(t)
	a.Folder = filepath.Dir(a.Folder)
	a.PrivateFiles = []string{a.Folder + "/prod.env", a.Folder + "/optional.env"}
	for _, name := range []string{
		".env", ".git/config", "supvisors.conf", "supvisors.conf.bak", "prod.env", ".well-known/.key", "../../../outside",
		"../../../shop-staging/a.txt", "../../shared/media/.key", "mail.PHP",
	} {
		a.write(name, "private")
	}
	a.write("deploy/staging.conf", "; An overlay.\n[program:web]\nenvironment=KEY=private\n")
	a.write("nginx.conf", "sample")
	a.write(".well-known/security.txt", "contact")
	a.write("../../shared/media/a.txt", "upload")
	for name, target := range map[string]string{
		"media": a.AppPath + "/shared/media", "inside": "nginx.conf", "env": ".env", "git": ".git", "loop": "loop",
		"app.txt": "supvisors.conf", "overlay.txt": "deploy/staging.conf", "vars.txt": "prod.env", "up": "../../..",
		"out": a.AppPath + "/../outside", "null": "/dev/null",
	} {
		a.link(name, target)
	}
	a.must(syscall.Mkfifo(a.Folder+"/fifo", 0o644))
	want := map[string]string{
		"a/nginx.conf": "sample", "a/inside": "sample", "a/.well-known/security.txt": "contact", "a/media/a.txt": "upload",
	}
	for name := range strings.FieldsSeq(`.env %2eenv x/../.env x/%2e%2e%2f.env .git/config supvisors.conf supvisors.conf/
		supvisors%2Econf supvisors.conf%00 supvisors.conf.bak prod.env .well-known/.key .well-known/../.env media/.key
		deploy/staging.conf ../../../outside env git/config loop app.txt overlay.txt vars.txt up/outside
		up/shop-staging/a.txt out null fifo mail.PHP`) {
		want["a/"+name] = "404"
	}
	checkAll(t, a.start(), want)
	a.Fallback = "dist/index.html"
	delete(want, "a/../../../outside") // This path is the route /outside.
	checkAll(t, a.start(), want, "Accept", "text/html")
}

func TestFolderWithDot(t *testing.T) {
	a := newTestApp(t)
	a.Folder += "/.output/public"
	a.write("index.html", "built")
	checkAll(t, a.start(), map[string]string{"a/": "built"})
}

func TestFallbackAndErrorPage(t *testing.T) {
	a := newTestApp(t)
	a.Fallback = "index.html"
	a.write("404.html", "lost")
	a.write("assets/a.js", "script")
	h := a.start()
	checkAll(t, h, map[string]string{"a/cart/7": "home", "a/assets/": "home", "a/assets/b.js": "404", "a/b.bin": "404"})
	checkAll(t, h, map[string]string{"a/users/j.doe": "home", "a/npm/chart.js": "home", "a/.well-known/none": "404"},
		"Accept", "text/html,*/*")
	for accept, want := range map[string]string{"*/*": "404", "text/html;q=0": "404", "a/b, Text/HTML; q=0.1": "home"} {
		checkAll(t, h, map[string]string{"a/b.js": want}, "Accept", accept)
		if got := get(h, "a/b.js", "Accept", accept).Header().Get("Vary"); got != "Accept" {
			t.Errorf("%s gives Vary: %s", accept, got)
		}
	}
	w := get(h, "a/b.js", "If-None-Match", "*", "Range", "bytes=0-0")
	if w.Code != 404 || w.Body.String() != "lost" || w.Header().Get("Content-Type") != "text/html; charset=utf-8" {
		t.Errorf("a missing file gives %d %q with %v", w.Code, w.Body, w.Header())
	}
}

func TestSharedFolderMayBeEmptyAndHasNoErrorPage(t *testing.T) {
	a := newTestApp(t)
	a.must(os.MkdirAll(a.AppPath+"/shared/media", 0o755))
	a.link("media", a.AppPath+"/shared/media")
	a.Folder += "/media"
	h := a.start()
	a.write("404.html", "upload")
	checkAll(t, h, map[string]string{"a/404.html": "upload"})
	if w := get(h, "a/none"); w.Code != 404 || strings.Contains(w.Body.String(), "upload") {
		t.Errorf("a missing file gives %d %q", w.Code, w.Body)
	}
}

func TestUploadsRunNoScripts(t *testing.T) {
	a := newTestApp(t)
	a.must(os.MkdirAll(a.AppPath+"/shared/media", 0o755))
	a.link("media", a.AppPath+"/shared/media")
	for _, name := range []string{"index.html", "a.HTM", "a.svg", "a.xml", "a.xhtml", "a.pdf", "b.html", "a.svgz"} {
		a.write("media/"+name, "upload")
	}
	a.Locations = []string{"app.test/files", "site.test"}
	release := a.start()
	a.Folder += "/media"
	shared := a.start()
	for h, targets := range map[*handler]map[string]string{
		release: {"site.test/": "", "app.test/files/": "", "site.test/media/a.svg": "sandbox"},
		shared: {
			"app.test/files/": "sandbox", "app.test/files/a.HTM": "sandbox", "app.test/files/a.svg": "sandbox",
			"app.test/files/a.xml": "sandbox", "app.test/files/a.xhtml": "sandbox", "app.test/files/a.pdf": "",
			"app.test/files/b": "sandbox", "app.test/files/a.svgz": "sandbox", "site.test/": "", "site.test/a.svg": "",
		},
	} {
		for target, want := range targets {
			w := get(h, target)
			if got := w.Header().Get("Content-Security-Policy"); w.Code != http.StatusOK || got != want {
				t.Errorf("%s gives %d with the policy %q, want %q", target, w.Code, got, want)
			}
		}
	}
}

func TestStartErrors(t *testing.T) {
	a := newTestApp(t)
	a.link("out", t.TempDir())
	a.write("bare/assets/.gitkeep", "")
	for want, o := range map[string]staticargs.Options{
		"dist/none does not exist: build it": {Folder: a.Folder + "/none"},
		"dist/bare has no files: build it":   {Folder: a.Folder + "/bare"},
		"not a directory":                    {Folder: a.Folder + "/index.html"},
		"out of the app's path":              {Folder: a.Folder + "/out"},
		"dist/app.html does not exist":       {Folder: a.Folder, Fallback: "app.html"},
	} {
		o.AppPath = a.AppPath
		var stderr strings.Builder
		if Main(o.Args()[2:], io.Discard, &stderr) != 1 || !strings.Contains(stderr.String(), want) {
			t.Errorf("got %q, want status 1 and %q", &stderr, want)
		}
	}
}

func TestHeaders(t *testing.T) {
	a := newTestApp(t)
	h := a.start()
	for name, want := range map[string]string{
		"a.MJS": "text/javascript; charset=utf-8", "a.wasm": "application/wasm", "a.svg": "image/svg+xml",
		"a.webmanifest": "application/manifest+json", "a.woff2": "font/woff2", "upload": "application/octet-stream",
		"a.xslt": "application/xml", "a.svgz": "image/svg+xml", "apple-app-site-association": "application/json",
	} {
		a.write(name, "<html>")
		got := get(h, "a/"+name).Header()
		if got.Get("Content-Type") != want || got.Get("X-Content-Type-Options") != "nosniff" ||
			got.Get("Cache-Control") != "no-cache" {
			t.Errorf("%s has %v", name, got)
		}
	}
	for method, want := range map[string]int{http.MethodHead: 200, http.MethodPost: 405, http.MethodDelete: 405} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(method, "/", nil))
		if w.Code != want || strings.Contains(w.Body.String(), "home") {
			t.Errorf("%s gives %d %q", method, w.Code, w.Body)
		}
	}
}

func TestValidatorsFollowContent(t *testing.T) {
	a, other := newTestApp(t), newTestApp(t)
	h := a.start()
	h.cache.settleTime = 0
	etag := get(h, "a/").Header().Get("ETag")
	page := func(want string) map[string]string { return map[string]string{"a/": want} }
	checkAll(t, other.start(), page("304"), "If-None-Match", etag)
	if w := get(h, "a/", "Range", "bytes=1-2", "If-Range", etag); w.Code != 206 || w.Body.String() != "om" {
		t.Errorf("a range gives %d %q", w.Code, w.Body)
	}
	a.write("next", "HOME") // The file has the same size and time.
	a.must(os.Rename(a.Folder+"/next", a.Folder+"/index.html"))
	checkAll(t, h, page("HOME"), "If-None-Match", etag)
	checkAll(t, h, page("HOME"), "If-Modified-Since", time.Now().UTC().Format(http.TimeFormat))
	checkAll(t, h, page("HOME"), "Range", "bytes=1-2", "If-Range", etag)
}

func TestCompression(t *testing.T) {
	a := newTestApp(t)
	text := strings.Repeat("body { margin: 0 }\n", 100)
	a.write("a.css", text)
	a.write("a.png", text)
	h := a.start()
	w := get(h, "a/a.css", "Accept-Encoding", "br, GZIP;q=0.5")
	header := w.Header()
	if header.Get("Content-Encoding") != "gzip" || header.Get("Vary") != "Accept-Encoding" ||
		header.Get("Content-Length") != strconv.Itoa(w.Body.Len()) {
		t.Fatalf("the response has %v", header)
	}
	r, err := gzip.NewReader(w.Body)
	a.must(err)
	if got, err := io.ReadAll(r); err != nil || string(got) != text {
		t.Errorf("the body is %q, %v", got, err)
	}
	checkAll(t, h, map[string]string{"a/a.css": "304", "a/a.png": text},
		"Accept-Encoding", "gzip", "If-None-Match", header.Get("ETag"))
	checkAll(t, h, map[string]string{"a/a.css": text}, "Accept-Encoding", "gzip; q=0.0", "If-None-Match", header.Get("ETag"))
	if w := get(h, "a/a.css", "Accept-Encoding", "gzip", "Range", "bytes=0-3"); w.Body.String() != "body" {
		t.Errorf("a range gives %d %q", w.Code, w.Body)
	}
}

func TestPrecompressedFiles(t *testing.T) {
	a := newTestApp(t)
	for name := range strings.FieldsSeq(`a.js a.js.br a.js.zst a.js.gz index.html.gz edited.js edited.js.gz gone.js.gz
		out.js ../../../../outside`) {
		a.write(name, name)
	}
	a.must(os.Chtimes(a.Folder+"/a.js", time.Time{}, time.Unix(1, 500)))
	a.must(os.Chtimes(a.Folder+"/edited.js", time.Time{}, time.Unix(2, 0)))
	a.link("out.js.gz", "../../../../outside")
	a.write("../../../shared/a.txt", "upload")
	a.write("../../../shared/a.txt.gz", "another upload")
	a.link("media", a.AppPath+"/shared")
	h := a.start()
	checkAll(t, h, map[string]string{
		"a/": "index.html.gz", "a/edited.js": "edited.js", "a/gone.js": "404", "a/out.js": "out.js", "a/media/a.txt": "upload",
	}, "Accept-Encoding", "gzip")

	var otherTags []string
	for accepted, want := range map[string]string{
		"": ":a.js", "gzip, zstd, br": "br:a.js.br", "zstd": "zstd:a.js.zst", "br;q=0, gzip": "gzip:a.js.gz",
	} {
		w := get(h, "a/a.js", "Accept-Encoding", accepted, "If-None-Match", strings.Join(otherTags, ","))
		header := w.Header()
		if header.Get("Content-Encoding")+":"+summarize(w) != want || header.Get("Vary") != "Accept-Encoding" ||
			header.Get("Content-Type") != contentTypes[".js"] {
			t.Errorf("%q gives %q with %v, want %q", accepted, summarize(w), header, want)
		}
		checkAll(t, h, map[string]string{"a/a.js": "304"}, "Accept-Encoding", accepted, "If-None-Match", header.Get("ETag"))
		otherTags = append(otherTags, header.Get("ETag"))
	}
	w := get(h, "a/a.js", "Accept-Encoding", "br", "Range", "bytes=2-")
	if w.Body.String() != "js" || w.Header().Get("Content-Encoding") != "" {
		t.Errorf("a range gives %q with %v", w.Body, w.Header())
	}
}

func TestGzippedSVGIsNotCompressedAgain(t *testing.T) {
	a, image := newTestApp(t), strings.Repeat("x", minCompressedSize)
	a.write("a.svgz", image)
	w := get(a.start(), "a/a.svgz", "Accept-Encoding", "gzip")
	if w.Body.String() != image || w.Header().Get("Content-Encoding") != "gzip" {
		t.Errorf("got %q with %v", w.Body, w.Header())
	}
}

func TestCacheIsBounded(t *testing.T) {
	c, data := newCache(), make([]byte, maxCacheBytes/4)
	for i := range int64(10) {
		c.put(cacheKey{contentID: contentID{size: i}}, data)
	}
	if len(c.entries) != 3 || c.get(cacheKey{contentID: contentID{size: 9}}) == nil {
		t.Errorf("the cache has %d entries, want the last and two others", len(c.entries))
	}
}

// TestLargeFile checks that no request waits for the hash of a large file, and that a stop lets its download finish.
func TestLargeFile(t *testing.T) {
	const size = maxAwaitedSize + 1
	a := newTestApp(t)
	a.write("large.txt", "")
	a.must(os.Truncate(a.Folder+"/large.txt", size))
	h := a.start()
	h.cache.settleTime = 0
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	a.must(err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- serve(ctx, listener, h) }()

	response, err := new(http.Client{Transport: &http.Transport{}}).Get("http://" + listener.Addr().String() + "/large.txt")
	a.must(err)
	defer response.Body.Close()
	if response.Header.Get("ETag") != "" || response.ContentLength != size {
		t.Errorf("the first response has %v", response.Header)
	}
	stop()
	wait.Until(t, time.Minute, "the file has a tag", func() bool {
		return get(h, "a/large.txt", "Range", "bytes=0-0").Header().Get("ETag") != ""
	})
	select {
	case err := <-ended:
		t.Fatalf("the server has ended during a download: %v", err)
	default:
	}
	if n, err := io.Copy(io.Discard, response.Body); n != size || err != nil {
		t.Errorf("the download ended after %d bytes: %v", n, err)
	}
	a.must(<-ended)
}

// FuzzPath checks that no path gets a private file, a server error, or a redirect to another host.
func FuzzPath(f *testing.F) {
	a := newTestApp(f)
	a.Locations = []string{"a/static"}
	a.write("sub/index.html", "page")
	a.write(".env", "private")
	a.write("../supvisors.conf", "private")
	h, err := newHandler(a.Options, log.New(io.Discard, "", 0))
	a.must(err)
	for _, path := range []string{"", "*", "//sub", "/static/../../supvisors.conf", "/static/sub/../.env", "/\x00"} {
		f.Add(path)
	}
	f.Fuzz(func(t *testing.T, path string) {
		r, w := httptest.NewRequest(http.MethodGet, "http://a/", nil), httptest.NewRecorder()
		r.URL.Path = path
		h.ServeHTTP(w, r)
		if w.Code >= 500 || bytes.Contains(w.Body.Bytes(), []byte("private")) || strings.HasPrefix(summarize(w), "//") {
			t.Errorf("%q gives %d %q", path, w.Code, summarize(w))
		}
	})
}
