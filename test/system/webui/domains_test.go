package webui

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

// ingressOn gives each ingress the port of its daemon, at another address.
const ingressOn = "[ingress]\nhttp=127.0.0.2:@PORT@\nhttps=none\nacme=none\n"

// testDomains deploys an app without a replica, whose requests the ingress answers with 503.
func testDomains(t *testing.T, w *world, open func(t *testing.T, login, page string) *tab) {
	const app = "[app:blog]\n[program:web]\ncommand=cat\nreplicas=0\ndomain=http://blog.test\nrequest_timeout=1\n"
	dir := t.TempDir()
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(app), 0o644))
	w.nodes[0].admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	tb := open(t, "ada", "ui/apps/blog")
	tb.until("the URL is a link", `T.find('.domains a', 'http://blog.test') && T.find('.domains', 'no requests')`)
	tb.untilEqual("the link has the port of the ingress", `T.find('.domains a').href`,
		"http://blog.test:"+w.nodes[0].Port+"/")

	request, err := http.NewRequestWithContext(t.Context(), "GET", "http://127.0.0.2:"+w.nodes[1].Port+"/<b>?key=1", nil)
	w.must(err)
	request.Host = "blog.test"
	w.until("another node serves the domain", func() string {
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err.Error()
		}
		response.Body.Close()
		if response.StatusCode != http.StatusServiceUnavailable {
			return response.Status
		}
		return ""
	})
	tb.until("its request appears", `T.find('.domains', '1 failed (100.0%), median')`)
	tb.until("its path is text without the query", `T.find('.failing code', 'GET /%3Cb%3E') && !T.find('.failing', 'key')`)
	tb.until("the charts have it", `T.find('.requestcharts .chart:nth-child(2)', 'max 1') && T.find('.chart', 'Latency')`)
	tb.pictures("domains")
}
