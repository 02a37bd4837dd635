package rest_test

import (
	"strings"
	"testing"
)

func TestOpsUseOrRefuseAllInput(t *testing.T) {
	const (
		json      = "application/json"
		form      = "application/x-www-form-urlencoded"
		multipart = "multipart/form-data; boundary=b"
		create    = "POST /ops/token_create/ci"
		both      = `"programs": ["a", "b"]`
		part      = "--b\r\nContent-Disposition: form-data; name=programs\r\n\r\na,b\r\n--b--\r\n"
	)
	s := newSite(t, nil)
	for _, c := range []struct {
		request, media, body string
		status               int
		want                 string // want is part of the RPC call, or of the error response.
	}{
		{create, json, "{" + both + "}", 200, both},
		{create, form, "{" + both + "}", 200, both},
		{create, "", "{" + both + "}", 200, both},
		{create, form, "programs=a&programs=b", 200, both},
		{create, multipart, part, 200, both},
		{create + "?programs=a&programs=b", json, "null", 200, both},
		{create + "?programs=a,b&name=ci", json, "{" + both + "}", 200, both},
		{"GET /ops/status?names=", "", "", 200, `"names": []`},
		{"GET /ops/status", json, `{"names": ["a,b"]}`, 200, `"names": ["a,b"]`},
		{"GET /ops/why/web?here=true", "", "", 200, `["web", true]`},
		{"GET /ops/crash/web?n=2", "", "", 200, `["web", 2]`},
		{"POST /ops/rollback/shop?number=1", json, `{"number": 1}`, 200, `"number": 1`},
		{"POST /ops/stop_replicas?names=a", form, "here=true", 200, `"here": true`},
		{"POST /ops/drain/n2?wait=False", "", "", 200, `["n2", false, false, false]`},
		{"POST /ops/plan_set", json, `{"files": {"a.conf": "x"}}`, 200, `{"a.conf": "x"}`},
		{"GET /ops/info?wait=true&_=1&_=2", "", "", 200, ""},
		{"GET /ops/why/web?_=1&here=true&wait=1", "", "", 200, `["web", true]`},
		{"POST /ops/undrain/n2", json, `{"wait": true}`, 200, `["n2"]`},
		{"POST /rpc/ops.token_create?wait=true&_=1", json, `["ci"]`, 200, `"ci"`},
		{"POST /supervisor/stopProcess/a?colour=red", json, "{", 200, `["a", true]`},

		{"GET /ops/status?name=a", "", "", 400, `unknown option \"name\"; the options are names`},
		{"POST /ops/undrain/n2?wait=false", "", "", 400, "wait"},
		{"GET /ops/info?colour=red", "", "", 400, "colour"},
		{create, form, "colour=red", 400, "colour"},
		{create, form, "expires=%zz", 400, "expires"},
		{create, "text/plain", "expires=1h", 400, "expires"},
		{create, multipart, "expires=1h", 400, "the body cannot be read"},
		{create, json, `{"expires": "1h"`, 400, "invalid JSON"},
		{create, json, `["a"]`, 400, "JSON object"},
		{create, json, `{"programs": null}`, 400, "programs"},
		{create, json, `{"programs": [1]}`, 400, "programs"},
		{create, json, `{"role": "admin", "role": "read"}`, 400, "role is given twice"},
		{create + "?role=admin&role=read", "", "", 400, "role is given twice"},
		{create + "?programs=a", form, "programs=b", 400, "programs is given twice"},
		{create + "?name=other", "", "", 400, "name is given twice"},
		{"POST /ops/stop_replicas?names=a&here", "", "", 400, "here"},
		{"POST /ops/deploy/shop", json, `{"back": true}`, 400, "back"},
		{"POST /ops/secret_set/shop/KEY?value=x", "", "", 400, "value"},
		{"POST /rpc/ops.token_create?expires=1h", json, `["ci"]`, 400, "expires"},
		{"POST /rpc/ops.status", json, `[{"name": "a"}]`, 400, `unknown option \"name\"`},
	} {
		s.calls = nil
		verb, target, _ := strings.Cut(c.request, " ")
		reply := s.do(verb, target, c.body, "Content-Type", c.media)
		got := strings.Join(s.calls, "") + reply.Text
		if reply.StatusCode != c.status || !strings.Contains(got, c.want) || c.status != 200 && s.calls != nil {
			t.Errorf("%s with %q: got %d %s, want %d %s", c.request, c.body, reply.StatusCode, got, c.status, c.want)
		}
	}
}
