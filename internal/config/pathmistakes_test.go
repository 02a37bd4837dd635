package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestDoubtfulPaths(t *testing.T) {
	for text, want := range map[string]string{
		"shared=db.sqlite3, ./uploads/,.env": "",
		"shared=a,b\n  c":                    "",
		"shared=*.sqlite3":                   "not as a pattern",
		"shared=uploads/ storage/":           "is one path",
		"shared=uploads;db":                  "is one path",
		`shared="uploads"`:                   "quotes",
		"shared=~/data/":                     "home folder",
		`shared=public\uploads/`:             "backslash",
		`disposable=*.bak,!tmp/,a\ b`:        "",
		"disposable=a b":                     "is one pattern",
		"disposable=./var":                   "matches nothing",
		`env_files=conf\.env`:                "backslash",
		"[program:p]\ndirectory=my app":      "",
		"[template:t]\ntarget=conf\\a":       "backslash",
	} {
		doc, err := ini.Parse(AppFile, "[app:shop]\n"+text)
		if err != nil {
			t.Fatal(err)
		}
		got := FindDoubtfulPaths(doc)
		if len(got) > 1 || want == "" && got != nil || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%q: got the warnings %v, want only %q", text, got, want)
		}
	}
}

func TestInvalidDisposablePattern(t *testing.T) {
	_, err := ReadAppHeader(AppFile, []byte("[app:shop]\ndisposable=tmp/,[a"))
	if got := fmt.Sprint(err); !strings.Contains(got, AppFile+":2") || !strings.Contains(got, "not a valid pattern") {
		t.Errorf("got %s, want an invalid pattern in line 2", got)
	}
}
