package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestOptionsForData(t *testing.T) {
	const web = "\n[program:web]\ncommand=true\n"
	for text, want := range map[string]string{
		web:                                 "auto 0s true []",
		"sticky=yes\ncopy_every=1h" + web:   "true 1h0m0s false []",
		"sticky=false\ncopy_every=0" + web:  "false 0s false []",
		web + "replicas=2":                  "auto 0s false []",
		web + "replicas=all":                "auto 0s false []",
		web + "nodes=*":                     "auto 0s false []",
		web + "state_directory=a/b,c,a,c/d": "auto 0s true [c a]",
		web + "replicas=2\nstate_directory=s%(process_num)d": "[s0 s1]",
		"sticky=host1" + web:  "write true, false or auto",
		"copy_every=1H" + web: "such as 90s, 10m, 1h or 1d",
		"copy_every=9s" + web: "less than 10s",
	} {
		cfg := loadApps(t, 1, "", map[string]string{"shop": text})
		app, _ := cfg.App("shop")
		var folders []string
		for _, folder := range app.StateDirectories {
			folders = append(folders, folder.Name)
		}
		got := fmt.Sprintln(app.Sticky, app.CopyEvery, app.MayBecomeSticky(), folders, cfg.AppError("shop"))
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
