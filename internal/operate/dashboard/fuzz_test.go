package dashboard

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// Any request gets a JSON response with a valid HTTP status, and every error has a message.
func FuzzRequests(f *testing.F) {
	for _, body := range []string{`{"action":"start","target":"loose"}`,
		`{"stats":["*"],"logs":[{"node":"n2","process":"loose","channel":"stdout","offset":-1}]}`,
		`{"action":"conciliate","strategy":"SENICIDE"}`, `[`, `{"action":null}`, "\xff", `{"logs":[{"offset":1e99}]}`} {
		f.Add(body,
			"before=1&limit=2&kind=job&node=n2&format=csv&process=loose&channel=stdout&down=n1,n2&app=loose&strategy=CONFIG")
	}
	f.Add("", "before=-9&limit=99999999999999999999&%zz=;&node=%00&channel=main&process=:")
	f.Fuzz(func(t *testing.T, body, query string) {
		l := newLab(t, "", "loose")
		l.cfg.MainLog = func() (string, error) { return t.TempDir() + "/none", nil }
		l.cfg.Table = rows(func(string, []any) (any, error) { return []any{}, nil })
		c := l.stream.addClient(t.Context())
		for _, request := range []string{"POST jobs", "POST stream/" + c.id, "GET moments", "GET runs", "GET log",
			"GET log/file", "GET sequences", "GET rules", "GET plan"} {
			verb, path, _ := strings.Cut(request, " ")
			target := &url.URL{Path: "/ui/api/" + path, RawQuery: query}
			if strings.HasPrefix(path, "log") { // log routes need a supervisor and are tested separately
				q := target.Query()
				if q.Set("channel", "main"); q.Get("node") != "" && q.Get("node") != "n1" {
					q.Set("node", "zz")
				}
				target.RawQuery = q.Encode()
			}
			if path == "plan" { // the plan route needs a running node
				q := target.Query()
				q.Set("down", q.Get("down")+",zz")
				target.RawQuery = q.Encode()
			}
			r := httptest.NewRequest(verb, "/", strings.NewReader(body))
			r.URL = target
			r.Header.Set("Content-Type", "application/json")
			if strings.HasPrefix(path, "stream") && strings.Contains(body, "logs") { // do not start log followers
				var want Watching
				if json.Unmarshal([]byte(body), &want) == nil {
					want.Logs = nil
					r = httptest.NewRequest(verb, "/ui/api/"+path, strings.NewReader(string(encode(want))))
					r.Header.Set("Content-Type", "application/json")
				}
			}
			w := httptest.NewRecorder()
			l.ServeHTTP(w, r)
			refused := w.Code >= 400
			var refusal struct{ Message string }
			if err := json.Unmarshal(w.Body.Bytes(), &refusal); refused && (err != nil || refusal.Message == "") ||
				w.Code >= 500 && w.Code != http.StatusServiceUnavailable {
				t.Errorf("%s?%s %q: %d %s", request, query, body, w.Code, w.Body)
			}
		}
	})
}
