package deploy

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestFeaturesThatANodeNeeds(t *testing.T) {
	parse := func(text string) files { return files{"a.conf": []byte(text)} }
	names := []string{"n3", "edge"}
	used := parseForNode(parse("[app:a]\nshared=data/,db"), names)
	for text, want := range map[string][]string{
		"[app:a]\nshell=true":                              {shellFeature},
		"[app:a]\nshell=false\ngitignore=true":             nil,
		"[app:a]\nnodes=n1\n[program:p]\nshell=true":       nil,
		"[program:p]\nnodes=!n3\nshell=true":               nil,
		"[program:p]\nnodes=n1, edge\ncheck_headers=A: b":  {checkHeadersFeature},
		"[program-default]\nshell=true\n[program:p]":       {shellFeature},
		"[program-default]\nshell=1\n[program:p]\nshell=0": nil,
		"[app:a]\nshared=./db, data/a":                     nil,
		"[app:a]\nshared=db,db2":                           {addedSharedFeature},
		"[app:a]\nprepare=ls %(shared)s":                   {sharedPathFeature},
		"[app:a]\nprepare=ls %%(shared)s\ndisposable=a":    nil,
		"[app:a]\nnodes=n1\nprepare=ls %(shared)s":         nil,
	} {
		doc := parseForNode(parse(text), names)
		var got []string
		for _, use := range slices.Concat(findFeatureUses(doc), findSharedPathUses(doc), findAddedSharedUse(used, doc, "a")) {
			got = append(got, use.feature)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func TestWildcardNeedsNewerNode(t *testing.T) {
	for entries, want := range map[string]int{"a.test": 0, "a.test, http://*.a.test": 1} {
		text := []byte("[app:a]\n[program:p]\nnodes=n1\ndomain=" + entries)
		if uses := findWildcardUse(config.MarkDomains(text)); len(uses) != want {
			t.Errorf("%s: got %v, want %d uses", entries, uses, want)
		}
		if uses := findWildcardUse(text); uses != nil {
			t.Errorf("%s: got %v for an option without effect", entries, uses)
		}
	}
}
