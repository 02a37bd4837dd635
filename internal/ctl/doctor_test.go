package ctl

import (
	"strings"
	"testing"
)

func TestDoctor(t *testing.T) {
	problem := func(severity, name string) map[string]any {
		return map[string]any{
			"severity": severity,
			"node":     "n1",
			"name":     name,
			"check":    "log",
			"problem":  "its output is lost",
			"cure":     "make room",
		}
	}
	failedDeploy := problem("warning", "")
	failedDeploy["check"] = "deploy"
	for _, c := range []struct {
		args  []string
		found []any
		want  result
	}{
		{nil, nil, result{"nothing is wrong\n", "", 0}},
		{nil, []any{problem("warning", "")}, result{"warning (log) its output is lost\n    make room\n", "", 1}},
		{nil, []any{problem("error", "web"), problem("warning", "")},
			result{"error (log) web: its output is lost\n    make room\nwarning (log) its output is lost\n    make room\n", "", 2}},
		{[]string{"-o", "json"}, nil, result{"[]\n", "", 0}},
		{nil, []any{failedDeploy}, result{"warning (deploy) its output is lost\n    make room\n", "", 0}},
		{[]string{"web"}, nil, result{"", "doctor: takes no names\n", 2}},
	} {
		server := newFake(t, map[string]any{
			"*":                     true,
			"supervisor.getVersion": "3.0",
			"ops.doctor":            append([]any{}, c.found...),
		})
		if got := runWith(t, "", append([]string{"-s", server.url, "doctor"}, c.args...)...); got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.args, got, c.want)
		}
	}
}

func TestDoctorCallsDeadAppDown(t *testing.T) {
	type object = map[string]any
	const piped = "warning (degraded) shop:web: it is degraded, 0 of 2"
	problem := object{"severity": "warning", "name": "shop:web", "check": "degraded", "problem": "it is degraded, 0 of 2"}
	for health, want := range map[string]string{"down": "(down): shop:web: it is down,", "degraded": "it is degraded,"} {
		server := newFake(t, object{
			"supervisor.getVersion": apiVersion,
			"ops.doctor":            []any{problem},
			"ops.apps":              []any{object{"name": "shop", "health": health, "programs": []any{object{"name": "web"}}}},
		})
		startTerminal(t, "xterm", "-s", server.url, "doctor").expect(want)
		if got := runWith(t, "", "-s", server.url, "doctor"); !strings.HasPrefix(got.out, piped) || got.exit != exitGeneric {
			t.Errorf("%s: got %+v, want %q with status 1", health, got, piped)
		}
	}
}
