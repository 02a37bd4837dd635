package api_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// TestPrograms calls each method as a user who may access no process. Each call must be rejected or reveal no
// process.
func TestPrograms(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	all, err := d.Table.Call(t.Context(), "supvisors.get_all_process_info", nil)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, p := range all.([]supvisors.ClusterProcessInfo) {
		names = append(names, p.Application, p.Name)
	}
	if len(names) < 6 {
		t.Fatalf("there are only %v", names)
	}
	ctx := caller.With(t.Context(), caller.Caller{User: "sam", Role: "operate", Programs: "nothing:*"})
	for _, method := range d.Table.Names() {
		m, _ := d.Table.Lookup(method)
		if m.Access == rpc.Admin || strings.HasPrefix(method, "system.") {
			continue
		}
		for _, name := range []string{names[0], "nothing:x"} {
			args := arguments(m)
			for i := range args {
				switch m.Params[i].Name {
				case "name", "namespec", "application_name", "program_name":
					args[i] = name
				case "identifier":
					args[i] = "n1"
				case "regex":
					args[i] = "."
				}
			}
			value, err := d.Table.Call(ctx, method, args)
			if slices.Contains(args, any(names[0])) && rpc.AsFault(err).Code != rpc.Forbidden {
				t.Errorf("%s%v: %v, %v", method, args, value, err)
			}
			text := ""
			if err != nil {
				text = strings.ReplaceAll(err.Error(), "this user has no access to "+name, "")
			} else if data, err := rpc.AppendJSON(nil, value); err == nil {
				text = string(data)
			}
			for _, known := range names {
				if strings.Contains(text, `"`+known+`"`) || strings.Contains(text, " "+known+" ") {
					t.Errorf("%s%v tells of %s: %.300s", method, args, known, text)
				}
			}
		}
	}
}

// TestSomeOfAGroup checks that a method for a group affects only the processes that the caller may access.
func TestSomeOfAGroup(t *testing.T) {
	d := apitest.NewDaemon(t,
		"[program:web]\ncommand=PLAY idle\nstartsecs=0\n[program:db]\ncommand=PLAY idle\nstartsecs=0\n[group:shop]\nprograms=web,db\n", nil)
	ctx := caller.With(t.Context(), caller.Caller{User: "sam", Programs: "shop:web"})
	for _, tt := range []struct {
		method string
		args   []any
		want   string
	}{
		{"supervisor.stopProcessGroup", []any{"shop"}, "web"},
		{"supervisor.startProcess", []any{"shop:*"}, "web"},
		{"supervisor.stopAllProcesses", nil, "web"},
		{"supervisor.startAllProcesses", nil, "web"},
		{"supervisor.signalProcessGroup", []any{"shop", "CONT"}, "web"},
		{"supervisor.signalAllProcesses", []any{"none"}, "web"},
		{"supervisor.clearAllProcessLogs", nil, "web"},
		{"supervisor.stopProcess", []any{"shop:db"}, "FORBIDDEN: this user has no access to shop:db"},
		{"supervisor.sendRemoteCommEvent", []any{"a", "b"}, "FORBIDDEN"},
		{"supervisor.readLog", []any{0, 0}, "FORBIDDEN"},
	} {
		value, err := d.Table.Call(ctx, tt.method, tt.args)
		got := ""
		if err != nil {
			got = rpc.AsFault(err).Text
		}
		if results, ok := value.([]ops.ProcessResult); ok {
			for _, r := range results {
				got += r.Name
			}
		}
		if !strings.HasPrefix(got, tt.want) || err == nil && got != tt.want {
			t.Errorf("%s%v: %q, want %q", tt.method, tt.args, got, tt.want)
		}
	}
}
