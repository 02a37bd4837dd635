package importer

import (
	"path/filepath"
	"strconv"
	"strings"
)

// The defaults of foreman.
const (
	firstPort   = 5000
	portStep    = 100
	foremanWait = "5"
)

func parseProcfile(f source) (settings, error) {
	all := f.statements()
	for _, s := range all {
		name, line, _ := strings.Cut(s.value, ":")
		s.name, s.value = strings.TrimSpace(name), strings.TrimSpace(line)
		if !consistsOf(s.name, letters+digits+"_-.") || s.value == "" {
			return nil, s.errorf("the line is not NAME: COMMAND. Write a name such as web before it")
		}
	}
	return all, nil
}

func isProcfile(f source) bool {
	all, _ := parseProcfile(f)
	return all != nil && !among(filepath.Ext(f.path), ".yaml .yml")
}

func (t *translation) addProcfile(f source) error {
	all, err := parseProcfile(f)
	if err != nil {
		return err
	}
	t.settings = append(t.settings, all...)
	dotEnv, env := t.addDotEnv(f)
	port, err := strconv.Atoi(env.values["PORT"])
	if err != nil {
		port = firstPort
	}
	var programs []*program
	last := all.lastByName()
	for _, s := range all {
		if last[s.name] != s {
			settings{s}.replacedBy(last[s.name])
			continue
		}
		p := t.newProgram(s.name, f.path, settings{s})
		p.group = filepath.Base(f.folder())
		p.remark = "the daemon restarts a program that ends; foreman stops all the others"
		p.set("command", serverCommand("/bin/sh", "", s.value), s)
		p.set("directory", f.folder())
		p.set("autorestart", "true")
		p.set("stopwaitsecs", foremanWait)
		p.stopTree()
		if dotEnv != nil {
			p.extend("env_files", dotEnv.value, dotEnv)
		}
		p.setEnv("PORT", strconv.Itoa(port+portStep*len(programs)), nil)
		p.setEnv("PS", s.name+".1", nil)
		programs = append(programs, p)
	}
	if release := programsByName(programs)["release"]; release != nil {
		release.runOnce()
		release.remark = ""
		release.settings.judge(differs, "it runs once after each start of the daemon, before the other programs")
		for _, p := range programs {
			if p != release {
				p.needs = []dependency{{key: "depends_on", target: release, exited: true}}
			}
		}
	}
	return nil
}
