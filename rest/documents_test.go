package rest_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi3"

	"github.com/supvisors/supvisors/rest"
)

// TestOpenAPI checks that the OpenAPI document is valid and fully describes the routes.
func TestOpenAPI(t *testing.T) {
	s := newSite(t, func(c *rest.Config) { c.Events = rest.NewStream() })
	got := s.do("GET", "/openapi.json", "")
	if got.StatusCode != 200 || got.Header.Get("Content-Type") != "application/json" {
		t.Fatal(got.Status)
	}
	doc, err := openapi3.NewLoader().LoadFromData([]byte(got.Text))
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.Validate(t.Context(), openapi3.EnableExamplesValidation()); err != nil {
		t.Fatal(err)
	}
	if len(doc.Servers) != 1 || doc.Servers[0].URL != "." {
		t.Errorf("the methods are not beside the document: %+v", doc.Servers)
	}
	if doc.OpenAPI != "3.1.0" || doc.Info.Version != "1.2.3" {
		t.Errorf("%s, %s", doc.OpenAPI, doc.Info.Version)
	}
	paths := doc.Paths.Map()
	for _, path := range []string{"/rpc/{method}", "/system/multicall", "/events"} {
		if paths[path] == nil {
			t.Errorf("%s is missing", path)
		}
	}
	start := paths["/supvisors/start_process/{strategy}/{namespec}"].Post
	if start == nil || start.OperationID != "post_supvisors_start_process" || len(start.Parameters) != 4 {
		t.Fatalf("start_process: %+v", start)
	}
	if p := start.Parameters.GetByInAndName("path", "strategy"); p == nil || len(p.Schema.Value.Enum) != 6 ||
		!p.Required {
		t.Errorf("strategy: %+v", p)
	}
	if p := start.Parameters.GetByInAndName("query", "wait"); p == nil || p.Schema.Value.Default != true ||
		p.Required || p.Example != nil {
		t.Errorf("wait: %+v", p)
	}
	info := doc.Components.Schemas["ClusterProcessInfo"].Value
	if info == nil || info.Properties["identifiers"] == nil || len(info.Required) != 9 {
		t.Errorf("ClusterProcessInfo: %+v", info)
	}
}

func TestOpenAPINamesBearerToken(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromData([]byte(newSite(t, nil).do("GET", "/openapi.json", "").Text))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, requirement := range doc.Security {
		for name := range requirement {
			got = append(got, doc.Components.SecuritySchemes[name].Value.Scheme)
		}
	}
	if want := []string{"basic", "bearer"}; !slices.Equal(got, want) {
		t.Errorf("got the security schemes %q, want %q", got, want)
	}
}

// Swagger 2.0 allows only simple types outside a body, and requires the type of the items of an array.
func TestSwaggerParameterTypes(t *testing.T) {
	var doc openapi2.T
	if err := json.Unmarshal([]byte(newSite(t, nil).do("GET", "/swagger.json", "").Text), &doc); err != nil {
		t.Fatal(err)
	}
	for path, item := range doc.Paths {
		for _, operation := range item.Operations() {
			for _, p := range operation.Parameters {
				if p.Type.Is("object") || p.Type.Is("array") && p.Items == nil {
					t.Errorf("%s: %s has the type %v without items, want a simple type or items", path, p.Name, p.Type)
				}
			}
		}
	}
}

// TestDocumentsAreComplete checks that the OpenAPI and Swagger documents list exactly the routes that are
// served.
func TestDocumentsAreComplete(t *testing.T) {
	s := newSite(t, nil)
	// The extra routes are multicall and, in OpenAPI only, /rpc/{method}.
	for path, extra := range map[string]int{"/openapi.json": 2, "/swagger.json": 1} {
		var doc struct {
			Swagger  string
			BasePath string
			Paths    map[string]map[string]struct{ OperationID string }
		}
		if err := json.Unmarshal([]byte(s.do("GET", path, "").Text), &doc); err != nil {
			t.Fatal(err)
		}
		described, ids := map[string]bool{}, map[string]bool{}
		for route, verbs := range doc.Paths {
			if strings.HasPrefix(route, "/ops/") { // Supvisors' gateway has no /ops/ routes.
				continue
			}
			for verb, operation := range verbs {
				parts := strings.Split(route, "/")
				described[strings.ToUpper(verb)+" "+parts[1]+"/"+parts[2]+" "+string(rune('0'+len(parts)))] = true
				if ids[operation.OperationID] || operation.OperationID == "" {
					t.Errorf("%s: the id %q is there twice", path, operation.OperationID)
				}
				ids[operation.OperationID] = true
			}
		}
		for route := range templates() {
			if !described[route] {
				t.Errorf("%s lacks %s", path, route)
			}
		}
		if len(described) != len(templates())+extra {
			t.Errorf("%s describes %d routes, %d are served", path, len(described), len(templates())+extra)
		}
		if path == "/swagger.json" && (doc.Swagger != "2.0" || doc.BasePath != "/") {
			t.Errorf("%+v", doc)
		}
	}
}

// TestSwaggerUI checks that Swagger UI loads no external resources and works under any path prefix.
func TestSwaggerUI(t *testing.T) {
	s := newSite(t, nil)
	page := s.do("GET", "/swagger/", "")
	if page.StatusCode != 200 || !strings.Contains(page.Header.Get("Content-Type"), "text/html") ||
		!strings.Contains(page.Text, "../openapi.json") {
		t.Fatalf("%s %s", page.Status, page.Text)
	}
	for part := range strings.SplitSeq(page.Text, `"`) {
		if strings.HasPrefix(part, "http") && len(part) > len("https://") && !strings.Contains(part, "www.w3.org") {
			t.Errorf("the page names %s", part)
		}
		if strings.HasSuffix(part, ".js") || strings.HasSuffix(part, ".css") {
			name, relative := strings.CutPrefix(part, "./")
			for _, accepted := range []string{"gzip", "gzip;q=0"} {
				got := s.do("GET", "/swagger/"+name, "", "Accept-Encoding", accepted)
				if !relative || got.StatusCode != 200 ||
					(got.Header.Get("Content-Encoding") == "gzip") != (accepted == "gzip") ||
					got.Header.Get("Vary") != "Accept-Encoding" {
					t.Errorf("%s, %s: %s %s", part, accepted, got.Status, got.Header)
				}
			}
		}
	}
	if got := s.do("GET", "/swagger", ""); got.StatusCode != 301 || got.Header.Get("Location") != "swagger/" {
		t.Errorf("%s %s", got.Status, got.Header)
	}
}

func TestOpenAPIMergesVerbsOfAPath(t *testing.T) {
	s := newSite(t, func(c *rest.Config) {
		c.RawRoutes = []rest.RawRoute{{Verb: "POST", Path: "/ops/x", ID: "a"}, {Verb: "PUT", Path: "/ops/x", ID: "b"}}
	})
	var doc struct{ Paths map[string]map[string]any }
	err := json.Unmarshal([]byte(s.do("GET", "/openapi.json", "").Text), &doc)
	if got := doc.Paths["/ops/x"]; err != nil || len(got) != 2 {
		t.Errorf("got %v, %v; want two operations", got, err)
	}
}
