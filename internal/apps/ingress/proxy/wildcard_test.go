package proxy

import (
	"crypto/tls"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

func TestWildcardRoutes(t *testing.T) {
	withSockets(t, func(w *world) {
		w.n1.table.UnservedNames = []string{"elsewhere.a.test", "*.elsewhere.test"}
		w.n1.table.UnroutedNames = []string{"booting.a.test", "*.booting.test"}
		w.addReplica(w.addProgram("saas", "web", "http://*.a.test"), "web", nil)
		w.addReplica(w.addProgram("saas", "api", "http://*.a.test/api"), "api", nil)
		w.addReplica(w.addProgram("blog", "web", "http://blog.a.test/posts"), "blog", nil)
		for target, want := range map[string]string{
			"ann.a.test": "web", "ANN.a.test.:81/x": "web", "ann.a.test/api/v1": "api",
			"a.test": "404", ".a.test": "404", "x.ann.a.test": "404", "*.a.test": "404", "a;b.a.test": "404",
			"blog.a.test/posts": "blog", "blog.a.test": "404", "blog.a.test/api": "404",
			"elsewhere.a.test": "404", "booting.a.test": "503", "ann.booting.test": "503",
			"ann.elsewhere.test" + upPath: "503",
		} {
			check(w, target, w.get(target), want)
		}
	})
}

func TestWildcardRedirects(t *testing.T) {
	w := newWorld(t, false, Config{HasHTTPS: true})
	w.shop.Entries = withRedirect("*.a.test, a.test", "www.a.test")
	w.publish()
	check(t, "a customer's name", w.findRedirect("Ann.a.test", "/x"), "https://ann.a.test/x")
	check(t, "redirect_from", w.findRedirect("www.a.test", "/x"), "https://a.test/x")
}

func TestWildcardCertificateServesNoExactName(t *testing.T) {
	w := newWorld(t, false, Config{HasHTTPS: true})
	w.n1.table.Certificates = []route.Certificate{{Names: []string{"*.a.test"}, PEM: newPEM()}}
	w.n1.table.UnservedNames = []string{"elsewhere.a.test"}
	w.addProgram("saas", "web", "*.a.test")
	w.addProgram("blog", "web", "blog.a.test")
	for name, want := range map[string]bool{
		"Ann.a.test": true, "a.test": false, "x.ann.a.test": false, "blog.a.test": false, "elsewhere.a.test": false,
	} {
		check(t, name, must(w.n1.TLSConfig().GetCertificate(&tls.ClientHelloInfo{ServerName: name})) != nil, want)
	}
}

func TestNamesOfVisitorsAreNotKept(t *testing.T) {
	w := newWorld(t, false, Config{})
	set := newSuccessSet()
	for i := range 3 * rememberedSuccesses {
		r := w.request("GET", fmt.Sprintf("c%d.a.test", i), nil)
		check(t, "a new name has succeeded before", set.has(r), false)
		set.add(r)
	}
	check(t, "remembered requests", len(set.current)+len(set.previous), 2*rememberedSuccesses)
}
