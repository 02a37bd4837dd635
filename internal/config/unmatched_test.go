package config

import (
	"fmt"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestEachUnmatchedEntryIsReported(t *testing.T) {
	c, remarks := loadAt(t, "n1", map[string]string{conf: `[supervisord]
[program:web]
command=web
[release:shop]
path=%(here)s
programs=web,wroker,!wbe,remote
[notify:ops]
command=mail
names=w*,far:*,fra:*
[user:ann]
password=x
programs=web:*,!secert
nodes=n1,m2
[rest]
apis=device,agent
[device]
inject_env=web,wbe
[agent]
service_versions=web:1.0.0,wbe:1.0.0
`})
	if c == nil {
		t.Fatal(remarks)
	}
	known := c.KnownNames()
	known.Add(process.ParseNamespec("far:remote_0"), "remote")
	var got []string
	for _, p := range slices.Concat(c.UnmatchedNames(known), c.UnknownUserNodes([]string{"n1", "n2"})) {
		got = append(got, fmt.Sprint(p.Pos.Line, " ", p.Text))
	}
	want := []string{
		"9 'fra:*' matches no process: correct or remove it",
		"6 'wroker' matches no process: correct or remove it",
		"6 '!wbe' matches no process: correct or remove it",
		"12 '!secert' matches no process: correct or remove it",
		"17 'wbe' matches no group: correct or remove it",
		"19 'wbe' matches no group: correct or remove it",
		"13 'm2' matches no node: correct or remove it",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUnmatchedRulesFile(t *testing.T) {
	got := mustLoad(t, node+alone+"rules_files=%(here)s/*.conf none.xml\n").UnmatchedFiles()
	if len(got) != 1 || got[0].Text != "'none.xml' matches no file: correct or remove it" {
		t.Errorf("got %v, want a warning about none.xml", got)
	}
}
