package api_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// TestHistoryOfNodes checks that the histories of the nodes are merged by time. An unresponsive node is
// skipped, but ops.on reports it.
func TestHistoryOfNodes(t *testing.T) {
	d, w, log := apitest.NewScriptedDaemon(t)
	log.Add(history.Record{Kind: history.Command, Name: "cat", Text: "here"})
	w.Calls = func(method string, args []any) (any, error) {
		if options := args[0].(rpc.Map); method != "ops.history" || len(options) != 7 {
			return nil, errors.New("asked for " + method)
		}
		return []any{rpc.Map{{Name: "time", Value: "2001-01-01T00:00:00.000000Z"}, {Name: "text", Value: "there"}}}, nil
	}
	value, err := d.Call("ops.history", rpc.Map{{Name: "nodes", Value: "all"}})
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, r := range value.([]any) {
		text, _ := r.(rpc.Map).Get("text")
		texts = append(texts, text.(string))
	}
	if got := strings.Join(texts, " "); got != "there here" {
		t.Errorf("got %s", got)
	}
	w.Calls = func(string, []any) (any, error) { return nil, &rpc.Fault{Code: rpc.BadName, Text: "BAD_NAME: x"} }
	value, err = d.Call("ops.on", "n3,n2", "supervisor.getProcessInfo", []any{"x"})
	if err != nil {
		t.Fatal(err)
	}
	var responses []ops.NodeAnswer
	if err := rpc.Assign(&responses, value); err != nil || len(responses) != 2 ||
		responses[0].Error != "it is STOPPED" ||
		responses[1].Code != rpc.BadName {
		t.Errorf("%+v, %v", responses, err)
	}
	if got := strings.Join(w.Asked, " "); got != "h2:1 h2:1" {
		t.Errorf("asked %s", got)
	}
	for _, args := range [][]any{
		{"n9", "supervisor.getState"},
		{"n2", "ops.on"},
		{"n2", "system.multicall"},
		{"n2", "nothing.there"},
	} {
		if _, err := d.Call("ops.on", args...); err == nil {
			t.Errorf("%v is done", args)
		}
	}
}

// TestNamesOfNodes checks that a query for several nodes may name a process that only some of them have.
func TestNamesOfNodes(t *testing.T) {
	d, w, log := apitest.NewScriptedDaemon(t)
	log.Add(history.Record{Kind: history.Command, Name: "cat", Text: "here"})
	w.Calls = func(_ string, args []any) (any, error) {
		if names, _ := args[0].(rpc.Map).Get("names"); !reflect.DeepEqual(names, []any{"cat", "[t]wo"}) {
			t.Errorf("asked for %v", names)
		}
		return []any{}, nil
	}
	value, err := d.Call("ops.history", rpc.Map{{Name: "nodes", Value: "all"}, {Name: "names", Value: "cat,two"}})
	if list, _ := value.([]any); err != nil || len(list) != 1 {
		t.Errorf("%v, %v", value, err)
	}
	w.Calls = func(string, []any) (any, error) { return nil, rpc.NewFault(rpc.BadName, "three") }
	for names, want := range map[string]string{
		"two":     "n2 two | there\n",
		"two,cat": "n2 two | there\n",
		"three":   "BAD_NAME",
	} {
		response := httptest.NewRecorder()
		api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=n2&names="+names, nil))
		if got := response.Body.String(); !strings.Contains(got, want) {
			t.Errorf("the logs of %s: %s, want %s", names, got, want)
		}
	}
	if got := strings.Join(w.Asked, " "); !strings.Contains(got, url.QueryEscape("[t]wo")) {
		t.Errorf("asked %s", got)
	}
}

// TestFollowOfNodes checks that following the logs of another node continues across an upgrade of that node.
func TestFollowOfNodes(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	const later = "2026-12-24T10:32:07.123456Z"
	stream := func(line string, trailer http.Header) *http.Response {
		return &http.Response{
			StatusCode: http.StatusOK,
			Trailer:    trailer,
			Body: io.NopCloser(strings.NewReader("\n" + `{"time":"t","node":"n2","name":"two","text":"` + line +
				`"}` + "\n")),
		}
	}
	w.Lines = []*http.Response{stream("before", http.Header{rpc.ResumeTrailer: {url.Values{"n2": {later}}.Encode()}}),
		stream("after", nil)}
	response := httptest.NewRecorder()
	api.Logs(d.Table, d.Deps).ServeHTTP(response, httptest.NewRequest("GET", api.LogsPath+"?nodes=n2&n=0&follow=true", nil))
	if got, want := response.Body.String(), "n2 two | before\nn2 two | after\nn2 | (the log stream of this node has ended)\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if len(w.Asked) != 2 || !strings.Contains(w.Asked[0], "n=0") || strings.Contains(w.Asked[1], "n=0") ||
		!strings.Contains(w.Asked[1], url.QueryEscape(later)) {
		t.Errorf("asked %q", w.Asked)
	}
}

// TestOnIsNoWayAround checks that a read-only user cannot use ops.on to change other nodes.
func TestOnIsNoWayAround(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	ctx := rpc.WithAccess(t.Context(), rpc.Read)
	if _, err := d.Table.Call(ctx, "ops.on", []any{"n2", "supervisor.stopProcess",
		[]any{"cat"}}); rpc.AsFault(err).Code != rpc.Forbidden || len(w.Asked) > 0 {
		t.Errorf("%v, asked %v", err, w.Asked)
	}
}

// TestHistoryOptions checks that the fault for an invalid option names that option.
func TestHistoryOptions(t *testing.T) {
	d, _, log := apitest.NewScriptedDaemon(t)
	for member, value := range map[string]any{
		"colour": "red",
		"n":      "few",
		"since":  "soonish",
		"names":  5,
		"wait":   "x",
	} {
		_, err := d.Call("ops.history", rpc.Map{{Name: member, Value: value}})
		if fault := rpc.AsFault(err); fault.Code != rpc.IncorrectParameters || !strings.Contains(fault.Text, member) {
			t.Errorf("%s=%v: %v", member, value, err)
		}
	}
	log.Add(history.Record{
		Kind:   history.Command,
		Name:   "nope",
		Method: "supervisor.stopProcess",
		Result: "BAD_NAME: nope",
	})
	log.Add(history.Record{Kind: history.Command, Name: "cat"})
	for name, found := range map[string]int{
		"cat":      1,
		"cat:cat":  1,
		"cat:*":    1,
		"!cat:cat": 1,
		"nope":     -1,
		"!nope":    -1,
		"n*":       1,
		"x*":       0,
	} {
		value, err := d.Call("ops.history", rpc.Map{{Name: "names", Value: []any{name}}})
		if list, _ := value.([]any); found < 0 && rpc.AsFault(err).Code != rpc.BadName ||
			found >= 0 && (err != nil || len(list) != found) {
			t.Errorf("%s: %v, %v", name, value, err)
		}
	}
}

// TestLogsOptions checks that a numeric option may be a number or a string from a URL query.
func TestLogsOptions(t *testing.T) {
	d, _, _ := apitest.NewScriptedDaemon(t)
	logs := api.Logs(d.Table, d.Deps)
	for _, c := range []struct {
		member string
		value  any
		right  bool
	}{
		{"n", 2, true},
		{"n", "0", true},
		{"n", -1, false},
		{"n", "few", false},
		{"grep", "(", false},
		{"since", "1h", true},
		{"until", 5, false},
		{"format", "json", true},
		{"format", "xml", false},
		{"follow", "false", true},
		{"follow", "perhaps", false},
		{"colour", "red", false},
	} {
		if c.member != "format" && c.member != "follow" {
			_, err := d.Call("ops.logs", rpc.Map{{Name: c.member, Value: c.value}})
			if (err == nil) != c.right || err != nil &&
				(rpc.AsFault(err).Code != rpc.IncorrectParameters || !strings.Contains(err.Error(), c.member)) {
				t.Errorf("%s=%v: %v", c.member, c.value, err)
			}
		}
		w := httptest.NewRecorder()
		logs.ServeHTTP(w, httptest.NewRequest("GET", api.LogsPath+"?"+url.Values{c.member: {fmt.Sprint(c.value)}}.Encode(),
			nil))
		if right := w.Code == 200; right != c.right || !right && !strings.Contains(w.Body.String(), c.member) {
			t.Errorf("GET %s=%v: %d %s", c.member, c.value, w.Code, w.Body)
		}
	}
}

// TestDoctor checks that cluster-wide problems appear once, that problems of single nodes are all kept, and
// that errors come first.
func TestDoctor(t *testing.T) {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	log.SetNode("n1")
	found := []doctor.Problem{
		{Severity: doctor.Warning, Check: doctor.Versions, Problem: "a"},
		{Severity: doctor.Warning, Check: doctor.Disk, Problem: "b"},
	}
	w := &apitest.ScriptedCluster{Calls: func(string, []any) (any, error) {
		var list []any
		for _, p := range append(found, doctor.Problem{Severity: doctor.Error, Check: doctor.Log, Problem: "c"}) {
			p.Node = "n2"
			list = append(list, rpc.Map{
				{Name: "key", Value: p.Key()},
				{Name: "severity", Value: string(p.Severity)},
				{Name: "node", Value: p.Node},
				{Name: "name", Value: ""},
				{Name: "check", Value: string(p.Check)},
				{Name: "problem", Value: p.Problem},
				{Name: "cure", Value: ""},
			})
		}
		return list, nil
	}}
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=cat\n", func(d *apitest.Daemon) {
		apitest.AddCluster(&d.Deps, w, cluster.Config{})
		d.Deps.History, d.Deps.Examine = log, func(context.Context) doctor.List {
			return doctor.List{Problems: doctor.Merge("n1", doctor.FoundBy("n1", found)), Unknown: []string{"n2"}}
		}
	})
	for options, want := range map[string]string{"": "n1 b, n1 a", "all": "n2 c, n1 b, n1 a, n2 b"} {
		value, err := d.Call("ops.doctor", rpc.Map{{Name: "nodes", Value: options}})
		var got []doctor.Problem
		if err == nil {
			err = rpc.Assign(&got, value)
		}
		var texts []string
		for _, p := range got {
			texts = append(texts, p.Node+" "+p.Problem)
		}
		if text := strings.Join(texts, ", "); err != nil || text != want {
			t.Errorf("%q: %s, %v, want %s", options, text, err, want)
		}
	}
}

func TestDoctorNamesNodeThatDoesNotAnswer(t *testing.T) {
	refused := errors.New("connection refused")
	for name, tt := range map[string]struct {
		failure error
		listed  []doctor.Problem
		want    string
	}{
		"no other problem": {failure: refused, want: "lost n2"},
		"a fault":          {failure: rpc.NewFault(rpc.Forbidden, "")},
		"another problem": {
			failure: refused,
			listed:  []doctor.Problem{{Severity: doctor.Error, Check: doctor.Fatal, Name: "cat", Node: "n1"}},
			want:    "fatal cat, lost n2",
		},
		"the node is flapping": {
			failure: refused,
			listed:  []doctor.Problem{{Severity: doctor.Warning, Check: doctor.Lost, Name: "n2", Instance: doctor.FlappingInstance}},
			want:    "lost n2, lost n2",
		},
		"the node is known to be unreachable": {
			failure: refused,
			listed:  []doctor.Problem{{Severity: doctor.Error, Check: doctor.Ports, Name: "n2", Node: "n1"}},
			want:    "ports n2",
		},
	} {
		log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(log.Close)
		log.SetNode("n1")
		w := &apitest.ScriptedCluster{Calls: func(string, []any) (any, error) { return nil, tt.failure }}
		d := apitest.NewDaemon(t, "[program:cat]\ncommand=cat\n", func(d *apitest.Daemon) {
			apitest.AddCluster(&d.Deps, w, cluster.Config{})
			d.Deps.History = log
			d.Deps.Examine = func(context.Context) doctor.List { return doctor.List{Problems: tt.listed} }
		})
		var problems []doctor.Problem
		value, err := d.Call("ops.doctor", rpc.Map{{Name: "merged", Value: true}})
		if err == nil {
			err = rpc.Assign(&problems, value)
		}
		var got []string
		for _, p := range problems {
			got = append(got, string(p.Check)+" "+p.Name)
		}
		if err != nil || strings.Join(got, ", ") != tt.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, tt.want)
		}
	}
}

// TestPlanOfTheLastReading checks that ops.plan can list the options that need a daemon restart from the result
// of reloadConfig, without reading the files again.
func TestPlanOfTheLastReading(t *testing.T) {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=cat\n", func(d *apitest.Daemon) {
		d.Deps.History, d.Deps.Running = log, d.Sup.Loaded()
		d.Deps.ReadConfig = func(string) (*config.Config, error) { return nil, errors.New("it is read again") }
	})
	d.Sup.Write("supervisord.conf", "[supervisord]\nminfds=2000\n")
	d.Want([]any{[]any{[]any{}, []any{}, []any{"cat"}}}, "supervisor.reloadConfig")
	steps, err := d.Table.Call(rpc.WithAccess(t.Context(), rpc.Read), "ops.plan",
		[]any{rpc.Map{{Name: "loaded", Value: true}}})
	if text := fmt.Sprint(steps, err); !strings.Contains(text, "cat remove") ||
		!strings.Contains(text, "[supervisord] reload") || !strings.Contains(text, "minfds") {
		t.Error(text)
	}
}

// TestPlanOfAFile checks that only an admin may plan an arbitrary file, and that the fault lists all errors in
// the file.
func TestPlanOfAFile(t *testing.T) {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=cat\n", func(d *apitest.Daemon) {
		d.Deps.History = log
		d.Deps.ReadConfig = func(file string) (*config.Config, error) {
			return config.LoadPartly(file, config.Flags{}, nil)
		}
	})
	file := d.Sup.Path("other.conf")
	d.Sup.Write("other.conf", "[supervisord]\n[program:a]\ncommand=cat\nautostart=maybe\n[program:b]\n")
	for _, c := range []struct {
		file   string
		access rpc.Access
		code   int
	}{
		{file, rpc.Act, rpc.Forbidden},
		{file, rpc.Admin, rpc.CantReread},
		{"other.conf", rpc.Admin, rpc.IncorrectParameters},
	} {
		_, err := d.Table.Call(rpc.WithAccess(t.Context(), c.access), "ops.plan",
			[]any{rpc.Map{{Name: "file", Value: c.file}}})
		fault := rpc.AsFault(err)
		if fault.Code != c.code || c.code == rpc.CantReread &&
			(!strings.Contains(fault.Text, "maybe") || !strings.Contains(fault.Text, "program:b")) {
			t.Errorf("%s by who may %s: %v", c.file, c.access, fault)
		}
	}
}

func TestHistoryByNameOfToken(t *testing.T) {
	d, _, log := apitest.NewScriptedDaemon(t)
	for _, user := range []string{"ann", "token:ann", "token:anna"} {
		log.Add(history.Record{Kind: history.Command, User: user, Text: "here"})
	}
	for by, want := range map[string]int{"ann": 2, "token:ann": 1, "token": 0} {
		value, err := d.Call("ops.history", rpc.Map{{Name: "by", Value: by}})
		if err != nil {
			t.Fatal(err)
		}
		if got := reflect.ValueOf(value).Len(); got != want {
			t.Errorf("by %s: got %d records, want %d", by, got, want)
		}
	}
}
