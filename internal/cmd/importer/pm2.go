package importer

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
)

// The defaults of PM2, with times in milliseconds.
const (
	pm2KillTimeout   = 1600
	pm2ListenTimeout = 3000
	pm2MaxRestarts   = 16
	pm2MaxBackoff    = "15"
)

// pm2State are the keys with which PM2 records its own state, in a dump and in the environment of a process.
const pm2State = `pm_* axm_* PM2_* _pm2_version created_at restart_time unstable_restarts prev_restart_delay exit_code
	unique_id version versioning node_version vizion_running km_link instance_id NODE_APP_INSTANCE`

var pm2Verdicts = []verdict{
	{pm2State + " $schema", same, "PM2 needs it for itself"},
	{"vizion pmx automation windowsHide kill_retry_time namespace force", same,
		"it does not change how the program runs"},
	{"merge_logs combine_logs", same, "it names the logs"},
	{"env_*", leftOut, "PM2 uses it only with --env. If you use that, add its variables to environment"},
	{"ignore_watch watch_delay watch_options", leftOut,
		"restart_on_change has no such setting. List single files there"},
	{"gid", leftOut, "the program has the primary group of its user. Add groups for more"},
	{"shutdown_with_message", leftOut, "the daemon has no channel for messages. Let the program handle SIGINT"},
	{"deploy", leftOut, "use supervisorctl deploy with a [release:x] section"},
}

func javaScriptCure(path string) string {
	script := fmt.Sprintf(`import(%q).then(m => console.log(JSON.stringify(m.default ?? m, null, 2)))`, absolute(path))
	return fmt.Sprintf("supvisors runs no JavaScript. Make JSON of the file, and import that: node -e %s > %s",
		quote(script), quote(filepath.Join(filepath.Dir(path), "ecosystem.config.json")))
}

func errJavaScript(path string) error { return fmt.Errorf("%s:1: %s", path, javaScriptCure(path)) }

// noteJavaScript lets the rest of a folder be imported.
func (t *translation) noteJavaScript(path string) {
	if !isFile(filepath.Join(filepath.Dir(path), "ecosystem.config.json")) {
		s := &setting{file: path, line: 1, name: "file", value: path}
		s.leaveOut("%s", javaScriptCure(path))
		t.settings = append(t.settings, s)
	}
}

// parsePM2 returns the apps, and the settings beside them. A file has a list of apps, one app, or either under "apps".
func parsePM2(f source) (apps, others settings, err error) {
	parse := parseJSON
	if among(filepath.Ext(f.path), ".yaml .yml") {
		parse = parseYAML
	}
	root, err := parse(f)
	if err != nil {
		return nil, nil, err
	}
	if list := root.children.last("apps"); list != nil {
		others = root.children.without(list)
		root = list
	}
	if apps = root.children.named(""); len(apps) == 0 && root.children != nil {
		apps = settings{root}
	}
	for _, app := range apps {
		if pm2Script(app.children).or("") == "" {
			return nil, nil, app.errorf("the app has no script. Add one")
		}
	}
	return apps, others, nil
}

func pm2Script(app settings) *setting {
	return cmp.Or(app.last("pm_exec_path"), app.last("script", "exec"))
}

func isPM2(f source) bool {
	text := f.text()
	if strings.IndexAny(strings.TrimSpace(text), "{[") == 0 {
		return strings.Contains(text, `"pm_exec_path"`) || strings.Contains(text, `"script"`) &&
			(strings.Contains(text, `"apps"`) || hasPM2Apps(f))
	}
	return f.hasKey("apps") && hasPM2Apps(f)
}

func hasPM2Apps(f source) bool {
	apps, _, _ := parsePM2(f)
	return len(apps) > 0
}

func (t *translation) addPM2(f source) error {
	apps, others, err := parsePM2(f)
	if err != nil {
		return err
	}
	dumped := map[string]int{} // a dump has an entry for each instance
	for _, app := range apps {
		if app.children.last("pm_exec_path") != nil {
			dumped[app.children.last("name").or("")]++
		}
	}
	added := map[string]bool{}
	for _, entry := range apps {
		all := entry.children
		t.settings = append(t.settings, all...)
		script, named := filepath.Base(pm2Script(all).value), all.last("name")
		name := named.or(strings.TrimSuffix(script, filepath.Ext(script)))
		if dumped[name] > 0 && added[name] {
			all.judge(same, "an instance of %s, whose first entry counts", name)
			continue
		}
		added[name] = true
		named.keep("the name of the program")
		a := pm2App{t.newProgram(name, f.path, all), all}
		a.setCommand(f.folder())
		a.setInstances(dumped[name])
		a.setEnvironment(dumped[name] > 0)
		a.setRestart()
		a.setStart()
		a.setWatch()
		a.setStop()
		a.setLogs()
		all.judgeRest(pm2Verdicts)
		env := all.last("env").items().lastByName()
		for _, s := range all {
			if dumped[name] > 0 && s.result == unjudged && env[s.name] != nil {
				s.keep("a copy of its entry in env")
			} else if s.result == unjudged && (s.isFalse() || s.or(nested) == nested && s.children == nil) {
				s.keep("it is empty")
			}
		}
	}
	others.judgeRest(pm2Verdicts)
	t.settings = append(t.settings, others...)
	return nil
}
