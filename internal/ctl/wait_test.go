package ctl

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestWait(t *testing.T) {
	type object = map[string]any
	missing := object{"fault": []any{503, "BUSY: node n2: it is down\nweb: it is STARTING"}}
	// Each row without a timeout would block for minutes if the command repeated its call.
	for name, tt := range map[string]struct {
		reply      any
		login      string
		args       string
		status     int
		wantOutput string
	}{
		"ready": {reply: true, args: "web", wantOutput: "ready\n"},
		"missing": {reply: missing, args: "--timeout 0", status: exitGeneric,
			wantOutput: "not ready: node n2: it is down\nnot ready: web: it is STARTING\n"},
		"proxy without a daemon": {reply: object{"http": 502}, args: "--timeout 0", status: exitGeneric,
			wantOutput: "not ready: the daemon at "},
		"refused login": {reply: true, login: "ops:secret", status: exitGeneric, wantOutput: "authentication"},
		"forbidden name": {reply: object{"fault": []any{403, "FORBIDDEN: web"}}, args: "web", status: exitGeneric,
			wantOutput: "wait: web"},
		"older daemon": {reply: object{"fault": []any{1, "UNKNOWN_METHOD"}}, status: exitUnimplemented,
			wantOutput: "wait" + lacksCommand},
	} {
		server := newFake(t, object{"ops.wait": tt.reply})
		server.login = tt.login
		got := runWith(t, "", append([]string{"-s", server.url, "wait"}, strings.Fields(tt.args)...)...)
		if got.exit != tt.status || !strings.Contains(got.out+got.errOut, tt.wantOutput) {
			t.Errorf("%s: got %+v, want status %d and %q", name, got, tt.status, tt.wantOutput)
		}
	}
	url := "unix://" + filepath.Join(t.TempDir(), "none")
	got := runWith(t, "", "-s", url, "wait", "--timeout", "0")
	if got.exit != exitGeneric || !strings.Contains(got.errOut, "not ready: cannot reach the daemon at "+url) {
		t.Errorf("without a daemon: got %+v", got)
	}
}
