package config

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestNotify(t *testing.T) {
	got := mustLoad(t,
		daemon+

			"[notify:ops]\nwhen=Fatal, refused\nnames=web:*,db\nurl=https://h/x%%20y\ngather=300\n[notify:mail]\ncommand=mail -s \"a b\" x\n").Notify
	want := []Notify{{
		Name:   "ops",
		When:   []string{"fatal", "refused"},
		Names:  []string{"web:*", "db"},
		URL:    "https://h/x%20y",
		Gather: 5 * time.Minute,
	},
		{
			Name:            "mail",
			FollowsProblems: true,
			When: []string{"fatal", "flapping", "unhealthy", "job_failed", "conflict",
				"rollout_failed", "degraded"},
			Command:         `mail -s "a b" x`,
			CommandTemplate: `mail -s "a b" x`,
			Gather:          10 * time.Second,
		}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	_, _, err := loadText(t, daemon+"[notify:ops]\nurl=htps://h/SECRET\n", Flags{})
	if err == nil || strings.Contains(err.Error(), "SECRET") {
		t.Errorf("got %v, want an error that does not quote the address", err)
	}
	for text, want := range map[string]string{
		"url=ftp://x":               "is not a URL that begins with",
		"command=mail 'x":           "No closing quotation",
		"when=always\nurl=http://h": "is not one of fatal,",
		"":                          "exactly one of command and url is required",
		"url=http://h\ncommand=x":   "exactly one of command and url is required",
	} {
		if _, _, err := loadText(t, daemon+"[notify:ops]\n"+text+"\n", Flags{}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestNotifyCommandTemplate(t *testing.T) {
	const text = "[supervisord]\nenvironment=OPS=ann\n[notify:ops]\ncommand=%(here)s/mail %(host_node_name)s %(ENV_OPS)s\n"
	const want = "%(here)s/mail %(host_node_name)s ann"
	if got := mustLoad(t, text).Notify[0].CommandTemplate; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
