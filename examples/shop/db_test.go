package main

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestEachOrderCountsOnce loses a worker and restarts the database while orders are in progress.
func TestEachOrderCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "shop.json")
		open := func() *store {
			s, err := openStore(file)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		expect := func(handler http.HandlerFunc, query, want string) {
			t.Helper()
			w := httptest.NewRecorder()
			handler(w, httptest.NewRequest(http.MethodPost, "/?"+query, nil))
			if got := strings.TrimSpace(w.Body.String()); got != want {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		s := open()
		expect(s.load, "", "")
		expect(s.load, "", "")
		expect(s.take, "", "1")
		expect(s.take, "", "2")
		expect(s.take, "", "")

		time.Sleep(workTimeout)
		expect(s.take, "", "1")
		expect(s.done, "order=1&worker=second", "")
		expect(s.done, "order=1&worker=first", "")

		s = open()
		expect(s.take, "", "2")
		expect(s.done, "order=2&worker=second", "")
		expect(s.show, "", `{"loaded":2,"done":2,"open":[],"by":{"second":2}}`)
	})
}
