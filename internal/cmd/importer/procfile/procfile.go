// Package procfile imports a Procfile as foreman runs it.
package procfile

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
)

// The defaults of foreman.
const (
	firstPort   = 5000
	portStep    = 100
	foremanWait = "5"
)

func parseProcfile(f draft.Source) (draft.Settings, error) {
	all := f.Statements()
	for _, s := range all {
		name, line, _ := strings.Cut(s.Value, ":")
		s.Name, s.Value = strings.TrimSpace(name), strings.TrimSpace(line)
		if !draft.ConsistsOf(s.Name, draft.Letters+draft.Digits+"_-.") || s.Value == "" {
			return nil, s.Errorf("the line is not NAME: COMMAND. Write a name such as web before it")
		}
	}
	return all, nil
}

func Matches(f draft.Source) bool {
	all, _ := parseProcfile(f)
	return all != nil && !draft.Among(filepath.Ext(f.Path), ".yaml .yml")
}

func Translate(t *draft.Translation, f draft.Source) error {
	all, err := parseProcfile(f)
	if err != nil {
		return err
	}
	t.Settings = append(t.Settings, all...)
	dotEnv, env := t.AddDotEnv(f, envDialect)
	port, err := strconv.Atoi(env.Values["PORT"])
	if err != nil {
		port = firstPort
	}
	var programs []*draft.Program
	last := all.LastByName()
	for _, s := range all {
		if last[s.Name] != s {
			draft.Settings{s}.ReplacedBy(last[s.Name])
			continue
		}
		p := t.NewProgram(s.Name, f.Path, draft.Settings{s})
		p.Group = filepath.Base(f.Folder())
		p.Remark = "the daemon restarts a program that ends; foreman stops all the others"
		p.Set("command", draft.ServerCommand("/bin/sh", "", s.Value), s)
		p.Set("directory", f.Folder())
		p.Set("autorestart", "true")
		p.Set("stopwaitsecs", foremanWait)
		p.StopTree()
		if dotEnv != nil {
			p.Extend("env_files", dotEnv.Value, dotEnv)
		}
		p.SetEnv("PORT", strconv.Itoa(port+portStep*len(programs)), nil)
		p.SetEnv("PS", s.Name+".1", nil)
		programs = append(programs, p)
	}
	if release := draft.ProgramsByName(programs)["release"]; release != nil {
		release.RunOnce()
		release.Remark = ""
		release.Settings.Judge(draft.Differs, "it runs once after each start of the daemon, before the other programs")
		for _, p := range programs {
			if p != release {
				p.Needs = []draft.Dependency{{Key: "depends_on", Target: release, Exited: true}}
			}
		}
	}
	return nil
}
