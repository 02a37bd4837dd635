package auth

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
)

// TestStrangersLeaveNoCommandRecords checks a route whose handler has keys of its own, and a caller without a login.
func TestStrangersLeaveNoCommandRecords(t *testing.T) {
	for status, want := range map[int]int{200: 1, 400: 0, 404: 0, 405: 0, 423: 1} {
		t.Run(strconv.Itoa(status), func(t *testing.T) {
			got := 0
			a := Authenticator{Gate: NewGate(func(context.Context, string, string, bool) { got++ })}
			h := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
			request := httptest.NewRequest(http.MethodPost, "/v1/x", nil)
			a.Protect(h, Route{HasAPIKeys: true, AuthorizesItself: true}).ServeHTTP(httptest.NewRecorder(), request)
			if got != want {
				t.Errorf("got %d records, want %d", got, want)
			}
		})
	}
}
