package ctl

import "testing"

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
