package rest_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rest"
)

func TestHints(t *testing.T) {
	s := newSite(t, func(c *rest.Config) { c.Prefix = "/api" })
	for request, want := range map[string]string{
		"GET /supervisor/stopProcess/web":           "curl -X POST",
		"POST /supervisor/getState":                 "Use GET",
		"GET /supervisor/getstate":                  "mean GET /api/supervisor/getState?",
		"GET /supervisor/getSatte":                  "mean GET /api/supervisor/getState?",
		"GET /supervisor/getState/":                 "mean GET /api/supervisor/getState?",
		"GET /supervisor.getState":                  "mean GET /api/supervisor/getState?",
		"GET /supvisors/getState":                   "mean GET /api/supervisor/getState?",
		"GET /supvisors/get_all_process_info":       "mean GET /api/supvisors/all_process_info?",
		"POST /supervisor/startProcess name=web":    "mean POST /api/supervisor/startProcess/{name}",
		"POST /supvisors/start_application/shop":    "/{strategy}/{application_name}",
		"POST /supervisor/restart/web":              "mean POST /api/ops/restart",
		"GET /supervisor/":                          "/api/swagger/ lists",
		"GET /v1/device":                            "apis=device",
		"POST /rpc/getState":                        "mean supervisor.getState?",
		"POST /rpc/nothing.similar":                 "/api/system/listMethods",
		"POST /rpc/supervisor.stopProcess name=web": "JSON array",
		"POST /rpc/supervisor.stopProcess {}":       "JSON array",
		"POST /system/multicall a=b":                "methodName",
	} {
		verb, target, _ := strings.Cut(request, " ")
		path, body, _ := strings.Cut(target, " ")
		got := s.do(verb, path, body)
		var failure struct{ Hint string }
		if err := json.Unmarshal([]byte(got.Text), &failure); err != nil || !strings.Contains(failure.Hint, want) {
			t.Errorf("%s: got %s, want a hint with %q", request, got.Text, want)
		}
	}
	if s.calls != nil {
		t.Errorf("got the calls %q, want none", s.calls)
	}
}
