package agent_test

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rest/agent"
)

// TestNodeInputs sets variables through /node/userinput and checks the resulting process environment.
func TestNodeInputs(t *testing.T) {
	s := newSite(t, nil)
	item := `[{"serviceOrgid":"supvisors","serviceUrl":"web","serviceArch":"` + runtime.GOARCH +
		`","serviceVersionRange":"[1.0,2)","inputs":[{"name":"FOO","value":"bar"},{"name":"N","value":5.10}]}]`
	patch := `[{"serviceOrgid":"supvisors","serviceUrl":"web","inputs":[{"name":"FOO","value":["a","b"]}]},{"serviceOrgid":"supvisors","serviceUrl":"later","inputs":[]}]`
	s.try([]example{
		{"GET /node/userinput", "", 200, "json", "[]", ""},
		{"POST /node/userinput", item, 201, "json", item, "Edit"},
		{"PUT /node/userinput", strings.Replace(item, `"serviceOrgid":"supvisors",`, "", 1), 201, "json", item, "Edit"},
		{"GET /node/userinput", "", 200, "json", item, ""},
		{"PATCH /node/userinput", patch, 201, "json", patch, "Edit"},
		{"GET /node/userinput", "", 200, "json",
			`[{"serviceOrgid":"supvisors","serviceUrl":"web","serviceArch":"` + runtime.GOARCH +
				`","serviceVersionRange":"[1.0,2)",` +

				`"inputs":[{"name":"N","value":5.10},{"name":"FOO","value":["a","b"]}]},{"serviceOrgid":"supvisors","serviceUrl":"later","inputs":[]}]`, ""},
		{"POST /node/userinput", `{}`, 400, "json", httpError("the body must be a JSON list", "userinput"), ""},
		{"POST /node/userinput", `[{"serviceUrl":5}]`, 400, "json",
			httpError("serviceUrl must be a text", "userinput.serviceUrl"), ""},
		{"POST /node/userinput", `[{}]`, 400, "json", httpError("a service is needed", "userinput.serviceUrl"), ""},
		{"POST /node/userinput", `[{"serviceUrl":"web","serviceArch":"s390x"}]`, 400, "json",
			httpError("this is not the architecture of the node", "userinput.serviceArch"), ""},
		{"POST /node/userinput", `[{"serviceUrl":"web","serviceVersionRange":"new"}]`, 400, "json",
			httpError("expected a version range such as [1.0,2) or [1.0.0,INFINITY)", "userinput.serviceVersionRange"), ""},
		{"POST /node/userinput", `[{"serviceUrl":"web","inputs":[{"name":"PATH","value":"/"}]}]`, 400, "json",
			httpError("clients cannot set this variable unless input_names in [agent] lists it", "mappings.PATH"), ""},
		{"POST /node/userinput", `[{"serviceUrl":"web","inputs":[{"name":"A","value":null}]}]`, 400, "json",
			httpError("the value must be true, false, a string, a number or a list of strings", "mappings.A"), ""},
	})
	data, err := json.Marshal(s.settings) // The settings are persisted as JSON.
	if err != nil {
		t.Fatal(err)
	}
	var kept agent.Settings
	if err := json.Unmarshal(data, &kept); err != nil {
		t.Fatal(err)
	}
	kept.Attributes = []agent.Attribute{{Type: agent.UserInput, Mappings: agent.Mappings{"FOO": "all", "BAR": "all"}}}
	if env := kept.Environment(s.applications[1], false); len(env) != 3 || env["FOO"] != "a b" || env["N"] != "5.10" ||
		env["BAR"] != "all" {
		t.Errorf("environment of web: %v", env)
	}
	if env := kept.Environment(s.applications[0], false); env["FOO"] != "all" || env["N"] != "" {
		t.Errorf("environment of another one: %v", env)
	}
	s.try([]example{
		{"DELETE /node/userinput", "", 204, "", "", "Edit"},
		{"GET /node/userinput", "", 200, "json", "[]", ""},
	})

	s.settings.Inputs = []agent.ServiceInput{{URL: "web", Inputs: []agent.Input{{Name: "TOKEN", Value: "<secret>"}}}}
	if got := s.do("GET", "/node/userinput", "", "Authorization", "Bearer read").Text; !strings.Contains(got,
		`"value":"********"`) {
		t.Error(got)
	}
	if got := s.do("POST", "/node/userinput",
		`[{"serviceUrl":"web","inputs":[{"name":"TOKEN","value":"********"}]}]`).Text; !strings.Contains(got,
		"masked") {
		t.Error(got)
	}
}

// TestNodePolicy checks that the node policy is stored, and that its properties are reported as node
// properties.
func TestNodePolicy(t *testing.T) {
	s := newSite(t, nil)
	const none = `"deployment":{"properties":[],"constraints":[]},"management":{"properties":[],"constraints":[]}}`
	s.try([]example{
		{"GET /node/policy", "", 200, "json", `{"properties":[],"constraints":[],` + none, ""},
		{"POST /node/policy",
			`{"label":"l","properties":[{"name":"room","value":"cellar"},{"name":"openhorizon.memory","value":1.50,"type":"float"}]}`, 201, "json",
			`{"label":"l","properties":[{"name":"room","value":"cellar"},{"name":"openhorizon.memory","value":1.50,"type":"float"}],"constraints":[],` + none, "Edit"},
		{"PATCH /node/policy", `{"properties":[{"name":"room","value":["a"]}],"constraints":["a == b"]}`, 201, "json",
			`{"label":"l","properties":[{"name":"openhorizon.memory","value":1.50,"type":"float"},{"name":"room","value":["a"]}],"constraints":["a == b"],` + none, "Edit"},
		{"PATCH /node/policy", `{"deployment":{"properties":[{"name":"x","value":1}]}}`, 201, "json",
			`{"label":"l","properties":[{"name":"openhorizon.memory","value":1.50,"type":"float"},{"name":"room","value":["a"]}],"constraints":["a == b"],` +

				`"deployment":{"properties":[{"name":"x","value":1}],"constraints":[]},"management":{"properties":[],"constraints":[]}}`, "Edit"},
		{"POST /node/policy", `[]`, 400, "json", httpError("the body must be a JSON object", "policy"), ""},
		{"POST /node/policy", `{"properties":[{"value":1}]}`, 400, "json",
			httpError("a property needs a name", "policy.properties"), ""},
		{"POST /node/policy", `{"constraints":"a == b"}`, 400, "json",
			httpError("constraints must be a list", "policy.constraints"), ""},
		{"POST /node/policy", `{"label":"` + strings.Repeat("x", 70000) + `"}`, 400, "json",
			httpError("the policy is too large", "policy"), ""},
	})
	if got := s.do("GET", "/service/policy", "").Text; !strings.Contains(got,
		`{"name":"room","value":["a"]},{"name":"x","value":1}]`) {
		t.Error(got)
	}
	s.TakeCalls()
	s.try([]example{
		{"DELETE /node/policy", "", 204, "", "", "Edit"},
		{"GET /node/policy", "", 200, "json", `{"properties":[],"constraints":[],` + none, ""},
	})
	s.setNode(func(n *agent.Node) { *n = agent.Node{ID: "sup01"} })
	s.Err = &agent.NotRegistered{}
	s.try([]example{
		{"POST /node/policy", "{}", 404, "json", gone, "Edit"},
		{"POST /node/userinput", "[]", 404, "json", gone, "Edit"},
		{"GET /node/userinput", "", 200, "json", "[]", ""},
	})
}

// TestSurfacedErrors checks that an error is listed until its application starts again.
func TestSurfacedErrors(t *testing.T) {
	s := newSite(t, nil)
	event := func(id, code, source string) string {
		return `{"record_id":"` + id + `","timestamp":1525289102,"severity":"error","message":"m` + id +
			`","event_code":"` + code + `","source_type":"service","event_source":` + source + `}`
	}
	service := func(name string) string {
		return `{"instance_id":"i","service_url":"` + name +
			`","organization":"o","version":"1","arch":"a","agreement_id":null}`
	}
	const managed = `{"agreement_id":"a","workload_to_run":{"url":"db","org":"o","version":"1","arch":"a"}}`
	s.events = []string{
		event("1", "error_start_container", service("web")), event("2", "error_start_service", service("web")),
		event("3", "error_start_service", service("job")),
		event("4", "start_service", service("job")), event("5", "cancel_agreement_execution_timeout", managed),
		event("6", "fsm_state_changed", `{"node_id":"n"}`),
	}
	got := s.do("GET", "/eventlog/surface", "")
	var all []struct {
		ID       string `json:"record_id"`
		Message  string
		Code     string `json:"event_code"`
		Time     string `json:"timestamp"`
		Workload agent.Workload
	}
	if err := json.Unmarshal([]byte(got.Text), &all); err != nil || len(all) != 2 {
		t.Fatal(got.Text, err)
	}
	if e := all[0]; e.ID != "2" || e.Message != "m2" || e.Code != "error_start_service" ||
		!strings.HasPrefix(e.Time, "2018-05-02 ") ||
		e.Workload != (agent.Workload{URL: "web", Organization: "o", Version: "1", Arch: "a"}) {
		t.Errorf("%+v", e)
	}
	if all[1].ID != "5" || all[1].Workload.URL != "db" {
		t.Errorf("%+v", all[1])
	}
}
