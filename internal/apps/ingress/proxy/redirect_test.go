package proxy

import (
	"net/http"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// withRedirect returns the entries of a program with the given domain and redirect_from.
func withRedirect(served, redirected string) []domain.Entry {
	entries := must(domain.ParseList(served))
	return append(entries, must(domain.ParseRedirects(redirected, entries))...)
}

// findRedirect returns the target to which a request is redirected, or else the summary of its response.
func (w *world) findRedirect(host, target string) string {
	response, err := w.sendHead("GET "+target+" HTTP/1.1", "Host: "+host).response()
	if err == nil && response.StatusCode == http.StatusPermanentRedirect {
		return response.Header.Get("Location")
	}
	return summarize(response, err)
}

func TestRedirectFromName(t *testing.T) {
	w := newWorld(t, false, Config{HasHTTPS: true})
	w.shop.Entries = withRedirect("shop.test, http://shop.test/hook", "www.test")
	w.publish()
	check(t, "without a replica", w.findRedirect("WWW.test:81", "/a%2Fb|c?x=1"), "https://shop.test/a%2Fb|c?x=1")
	check(t, "two slashes", w.findRedirect("www.test", "//b.test/"), "https://shop.test//b.test/")
	check(t, "a plain target", w.findRedirect("www.test:81", "/hook"), "http://shop.test:81/hook")
	check(t, "an invalid port", w.findRedirect("www.test:b.test", "/hook"), "http://shop.test/hook")
	check(t, "the health address", w.do(w.request("GET", "www.test"+upPath, nil)), w.get("shop.test"+upPath))
}

func TestSwappedNamesDoNotLoop(t *testing.T) {
	withSockets(t, func(w *world) {
		w.shop.Entries = nil
		w.addReplica(w.shop, "old", nil)
		w.addReplica(w.shop, "new", nil)
		w.shop.Replicas[0].Entries = withRedirect("http://shop.test", "www.test")
		w.shop.Replicas[1].Entries = withRedirect("http://www.test", "shop.test")
		w.publish()
		for range 2 {
			check(w, "both versions", w.findRedirect("shop.test", "/")+" "+w.findRedirect("www.test", "/"), "old new")
		}
		w.shop.Replicas = w.shop.Replicas[1:]
		w.publish()
		check(w, "the new version", w.findRedirect("shop.test", "/"), "http://www.test/")
	})
}

func TestRedirectForPeerWithOutdatedTable(t *testing.T) {
	w := newWorld(t, false, Config{})
	w.home = w.n2
	w.shop.Entries = withRedirect("http://shop.test", "www.test")
	w.addReplica(w.shop, "web", nil)
	w.shop.Entries = slices.Clone(w.shop.Entries)
	w.shop.Entries[1].RedirectTo = ""
	w.publishAt(w.n1, w.n2.peer)
	check(t, "the redirect", w.findRedirect("www.test", "/a?b"), "http://shop.test/a?b")
	check(t, "the requests to replicas", w.takeHits(), "")
}
