package webui

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var screens = flag.String("screens", "", "an existing directory for pictures of the pages")

// accessLog is a script that writes lines of several levels, like a web server.
const accessLog = `i=$$
while sleep 0.7; do
	i=$((i + 1))
	case $((i % 17)) in
	0) echo "ERROR request $i: POST /checkout 502, the payment service timed out" ;;
	5) echo "WARN  request $i: GET /search 200, slow query took $((900 + i % 97)) ms" ;;
	*) echo "INFO  request $i: GET /products/$((i * 37 % 900)) 200 in $((i * 7 % 40 + 3)) ms" ;;
	esac
done
`

// newScreensWorld starts three nodes whose programs write an access log. It skips the test without -screens.
func newScreensWorld(t *testing.T) *world {
	t.Helper()
	if *screens == "" {
		t.Skip("-screens names no directory")
	}
	w := configureWorld(t, 3, "[program:gateway]\ncommand=/bin/sh @DIR@/web.sh\n")
	for _, h := range w.nodes {
		h.Write("web.sh", accessLog)
		h.boot()
	}
	w.operating(w.nodes...)
	return w
}

// TestLogsScreen takes the manual's picture of the merged logs.
func TestLogsScreen(t *testing.T) {
	w := newScreensWorld(t)
	tb := newBrowser(t).open(t, w.nodes[0].site+"ui/logs")
	tb.until("the lines fill the page", `document.querySelectorAll('.l').length > 40`)
	tb.pictures("logs")
}

// TestScreens takes pictures of a cluster with a conflict, a lost node and a program that cannot be started.
func TestScreens(t *testing.T) {
	w := newScreensWorld(t)
	b := newBrowser(t)
	h := w.nodes[0]
	h.call("supervisor.startProcess", "batch:flaky", true) // a failure, as it should be
	w.nodes[2].must("supervisor.startProcess", loose, true)
	w.nodes[2].must("supervisor.startProcess", "batch:worker_3", true)
	w.nodes[1].must("supervisor.startProcess", "batch:worker_1", true)
	w.nodes[1].must("supervisor.startProcess", "batch:worker_2", true)
	h.comes("batch:flaky", "FATAL")
	tb := b.open(t, h.site+"ui/nodes/"+h.name+"/host")
	tb.until("there are some samples", `parseInt(T.text('main .acts > .muted')) > 6`)
	w.nodes[2].Kill()
	tb.visit(h.site + "ui/")
	tb.until("it is lost", `T.find('.hatch', 'Lost')`)
	w.conflict(w.nodes[0], w.nodes[1])

	for _, p := range []struct {
		name, address, there string // there is a selector, or one with a text in it
		text                 string
	}{
		{"map", "ui/", ".nodehead", "CPU"},
		{"processes", "ui/processes", "tr[data-row]", ""},
		{"node", "ui/nodes/node_b", "tr[data-row]", ""},
		{"host", "ui/nodes/node_a/host", ".chart canvas", ""},
		{"application", "ui/apps/shop", ".moment", ""},
		{"failure", "ui/processes/batch/flaky", ".l", ""},
		{"log", "ui/processes/shop/web", ".l", "request"},
		{"conflicts", "ui/conflicts", ".copy", "%"},
		{"events", "ui/events", ".moments", ""},
		{"rules", "ui/rules?app=shop", "main details", ""},
		{"compare-default", "ui/compare", "main table", ""},
		{"no-services", "ui/services", "main code", ""},
		{"config", "ui/processes/shop/web?tab=config", "main td", ""},
		{"help", "ui/help", "main kbd", ""},
		{"whatif", "ui/whatif?app=shop&strategy=LESS_LOADED", ".strategies:not(:has(li > span))", "node_"},
		{"many", w.crowd(30) + "?view=cards", ".nodehead", "edge-29"},
	} {
		if p.name == "whatif" { // what is up already is in no plan
			for _, name := range []string{"shop:db", "shop:web"} {
				for _, n := range w.nodes[:2] {
					n.call("supervisor.stopProcess", name, true) // it is up on one of them
				}
				h.comes(name, "STOPPED")
			}
		}
		if strings.HasPrefix(p.address, "ui/") {
			p.address = h.site + p.address
		}
		tb.visit(p.address)
		tb.until(p.address+" has its content", "T.find("+quote(p.there)+", "+quote(p.text)+")")
		if p.name == "processes" {
			tb.until("there is load", `T.rows().every((n) => T.state(n) !== 'RUNNING' || /%/.test(T.row(n).querySelector('.c-cpu').innerText))`)
		}
		tb.pictures(p.name)
	}
}

// pictures takes screenshots in both themes, at the sizes of a phone and a desktop. It does nothing without -screens.
func (tb *tab) pictures(name string) {
	tb.t.Helper()
	if *screens == "" {
		return
	}
	for _, size := range []struct {
		suffix        string
		width, height int64
	}{{"-phone", 390, 844}, {"", 1440, 900}} {
		tb.do(chromedp.EmulateViewport(size.width, size.height))
		tb.scheme("dark")
		tb.saveScreenshot(name + size.suffix + "-dark")
		tb.scheme("light")
		tb.saveScreenshot(name + size.suffix)
	}
}

// wholePictures takes screenshots of a page in its full height, at the widths of a phone and a laptop.
func (tb *tab) wholePictures(name string) {
	tb.t.Helper()
	tb.scheme("light")
	for suffix, width := range map[string]int64{"-phone": 390, "": 1280} {
		tb.do(chromedp.EmulateViewport(width, 600))
		height := get[int64](tb, `new Promise((resolve) => {
			requestAnimationFrame(() => requestAnimationFrame(() => resolve(document.documentElement.scrollHeight)));
		})`)
		tb.do(chromedp.EmulateViewport(width, height))
		tb.saveScreenshot(name + suffix)
	}
	tb.do(chromedp.EmulateViewport(1440, 900))
}

// saveScreenshot waits until the page has been redrawn, and writes its picture to the directory of -screens.
func (tb *tab) saveScreenshot(name string) {
	tb.t.Helper()
	get[bool](tb, `new Promise((resolve) => {
		scrollTo(0, 0);
		requestAnimationFrame(() => requestAnimationFrame(() => resolve(true)));
	})`)
	data := slim(tb.t, run(tb, chromedp.CaptureScreenshot()))
	if len(data) > 150_000 {
		tb.t.Errorf("the picture of %s has %d bytes", name, len(data))
	}
	if err := os.WriteFile(filepath.Join(*screens, name+".png"), data, 0o644); err != nil {
		tb.t.Error(err)
	}
	tb.t.Logf("%s: %d bytes", name, len(data))
}

// crowd serves the map of a made-up cluster, with the pages of the first node.
func (w *world) crowd(n int) string {
	w.t.Helper()
	var all map[string]any
	r, err := client.Get(w.nodes[0].site + "ui/api/snapshot")
	w.must(err)
	defer r.Body.Close()
	w.must(json.NewDecoder(r.Body).Decode(&all))
	var nodes, apps []any
	for i := range n {
		node := maps.Clone(all["nodes"].([]any)[0].(map[string]any))
		name := fmt.Sprintf("edge-%02d.rack-%d.example.org", i, i/8)
		node["id"], node["nick"], node["host"], node["load"], node["state"], node["held"], node["missed"] = name, name, name, i*37%100, "RUNNING", []any{}, ""
		if i == 7 {
			node["lost"] = true
			node["state"], node["held"], node["missed"] = "STOPPED", []any{"imaging:filter_07"}, "it does not respond any more"
		}
		nodes = append(nodes, node)
	}
	app := maps.Clone(all["applications"].([]any)[0].(map[string]any))
	for _, name := range []string{"acquisition", "imaging", "a-name-that-is-longer-than-others-are"} {
		var processes []any
		for i := range 3 * n {
			p := maps.Clone(app["processes"].([]any)[0].(map[string]any))
			short, at := fmt.Sprintf("filter_%02d", i), nodes[i*7%n].(map[string]any)["id"]
			p["name"], p["process"], p["state"], p["real"], p["why"], p["where"], p["on"], p["conflict"] = name+":"+short, short, "RUNNING", "RUNNING", "", at, []any{at}, false
			copied := maps.Clone(p["at"].([]any)[0].(map[string]any))
			copied["node"], copied["state"], copied["pid"] = at, "RUNNING", 1000+i
			p["at"], p["program"] = []any{copied}, "filter"
			processes = append(processes, p)
		}
		one := maps.Clone(app)
		one["name"], one["processes"], one["state"] = name, processes, "RUNNING"
		apps = append(apps, one)
	}
	cluster := all["cluster"].(map[string]any)
	cluster["state"], cluster["master"] = "OPERATION", nodes[0].(map[string]any)["id"]
	lost := nodes[7].(map[string]any)["id"]
	cluster["loss"] = map[string]any{"nodes": []any{lost}, "text": fmt.Sprint(lost, " is lost; its process runs elsewhere"), "safe": true}
	all["nodes"], all["applications"] = nodes, apps
	snapshot, err := json.Marshal(all)
	w.must(err)
	target, err := url.Parse(w.nodes[0].site)
	w.must(err)
	mux := http.NewServeMux()
	mux.Handle("/", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }})
	mux.HandleFunc("POST /ui/api/stream/x", func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(http.StatusNoContent) })
	mux.HandleFunc("/ui/api/stream", func(rw http.ResponseWriter, r *http.Request) {
		rw.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(rw, "event: hello\ndata: {\"conn\":\"x\",\"snapshot\":%s}\n\n", snapshot)
		for beat := time.Tick(time.Second); ; {
			rw.(http.Flusher).Flush()
			select {
			case <-beat:
				fmt.Fprint(rw, "event: heartbeat\ndata: {}\n\n")
			case <-r.Context().Done():
				return
			}
		}
	})
	mux.HandleFunc("/ui/api/snapshot", func(rw http.ResponseWriter, _ *http.Request) { rw.Write(snapshot) })
	site := httptest.NewServer(mux)
	w.t.Cleanup(site.Close)
	w.t.Cleanup(site.CloseClientConnections) // streams would keep it open
	return site.URL + "/ui/"
}

// slim draws a picture with the 256 colours that are most frequent in it: pages have few.
func slim(t *testing.T, data []byte) []byte {
	t.Helper()
	full, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	size := full.Bounds()
	frequent := map[color.RGBA]int{}
	at := func(x, y int) color.RGBA { return color.RGBAModel.Convert(full.At(x, y)).(color.RGBA) }
	for y := size.Min.Y; y < size.Max.Y; y++ {
		for x := size.Min.X; x < size.Max.X; x++ {
			frequent[at(x, y)]++
		}
	}
	var all []color.RGBA
	for c := range frequent {
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b color.RGBA) int { return frequent[b] - frequent[a] })
	var palette color.Palette
	for _, c := range all[:min(256, len(all))] {
		palette = append(palette, c)
	}
	index := map[color.RGBA]uint8{}
	for _, c := range all {
		index[c] = uint8(palette.Index(c))
	}
	few := image.NewPaletted(size, palette)
	for y := size.Min.Y; y < size.Max.Y; y++ {
		for x := size.Min.X; x < size.Max.X; x++ {
			few.SetColorIndex(x, y, index[at(x, y)])
		}
	}
	var out bytes.Buffer
	encoder := png.Encoder{CompressionLevel: png.BestCompression}
	if err := encoder.Encode(&out, few); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}
