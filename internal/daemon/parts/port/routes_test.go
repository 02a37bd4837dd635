package port

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRouter(t *testing.T) {
	handlers := map[string]http.Handler{}
	for _, pattern := range []string{"/ui", "/ui/*", "/cluster/*", "/cluster/ui/*", "/cluster/leases"} {
		handlers[pattern] = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w,
				pattern)
		})
	}
	for path, want := range map[string]string{
		"/ui":               "/ui",
		"/ui/":              "/ui/*",
		"/ui//../x":         "/ui/*",
		"/cluster/leases":   "/cluster/leases",
		"/cluster/leases/x": "/cluster/*",
		"/cluster/ui/x":     "/cluster/ui/*",
		"/uix":              "404 page not found\n",
	} {
		w := httptest.NewRecorder()
		if newRouter(handlers).ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil)); w.Body.String() != want {
			t.Errorf("%s: %q, want %q", path, w.Body, want)
		}
	}
}
