// Package pm2 imports the ecosystem files and dumps of PM2.
package pm2

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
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

var pm2Verdicts = []draft.Verdict{
	{Names: pm2State + " $schema", Result: draft.Same, Text: "PM2 needs it for itself"},
	{Names: "vizion pmx automation windowsHide kill_retry_time namespace force", Result: draft.Same,
		Text: "it does not change how the program runs"},
	{Names: "merge_logs combine_logs", Result: draft.Same, Text: "it names the logs"},
	{Names: "env_*", Result: draft.LeftOut,
		Text: "PM2 uses it only with --env. If you use that, add its variables to environment"},
	{Names: "ignore_watch watch_delay watch_options", Result: draft.LeftOut,
		Text: "restart_on_change has no such setting. List single files there"},
	{Names: "gid", Result: draft.LeftOut, Text: "the program has the primary group of its user. Add groups for more"},
	{Names: "shutdown_with_message", Result: draft.LeftOut,
		Text: "the daemon has no channel for messages. Let the program handle SIGINT"},
	{Names: "deploy", Result: draft.LeftOut, Text: "use supervisorctl deploy with a [release:x] section"},
}

func javaScriptCure(path string) string {
	script := fmt.Sprintf(`import(%q).then(m => console.log(JSON.stringify(m.default ?? m, null, 2)))`,
		draft.Absolute(path))
	return fmt.Sprintf("supvisors runs no JavaScript. Make JSON of the file, and import that: node -e %s > %s",
		draft.Quote(script), draft.Quote(filepath.Join(filepath.Dir(path), "ecosystem.config.json")))
}

func JavaScriptError(path string) error { return fmt.Errorf("%s:1: %s", path, javaScriptCure(path)) }

// NoteJavaScript lets the rest of a folder be imported.
func NoteJavaScript(t *draft.Translation, path string) {
	if !draft.IsFile(filepath.Join(filepath.Dir(path), "ecosystem.config.json")) {
		s := &draft.Setting{File: path, Line: 1, Name: "file", Value: path}
		s.LeaveOut("%s", javaScriptCure(path))
		t.Settings = append(t.Settings, s)
	}
}

// parsePM2 returns the apps, and the settings beside them. A file has a list of apps, one app, or either under "apps".
func parsePM2(f draft.Source) (apps, others draft.Settings, err error) {
	parse := draft.ParseJSON
	if draft.Among(filepath.Ext(f.Path), ".yaml .yml") {
		parse = draft.ParseYAML
	}
	root, err := parse(f)
	if err != nil {
		return nil, nil, err
	}
	if list := root.Children.Last("apps"); list != nil {
		others = root.Children.Without(list)
		root = list
	}
	if apps = root.Children.Named(""); len(apps) == 0 && root.Children != nil {
		apps = draft.Settings{root}
	}
	for _, app := range apps {
		if pm2Script(app.Children).Or("") == "" {
			return nil, nil, app.Errorf("the app has no script. Add one")
		}
	}
	return apps, others, nil
}

func pm2Script(app draft.Settings) *draft.Setting {
	return cmp.Or(app.Last("pm_exec_path"), app.Last("script", "exec"))
}

func Matches(f draft.Source) bool {
	text := f.Text()
	if strings.IndexAny(strings.TrimSpace(text), "{[") == 0 {
		return strings.Contains(text, `"pm_exec_path"`) || strings.Contains(text, `"script"`) &&
			(strings.Contains(text, `"apps"`) || hasPM2Apps(f))
	}
	return f.HasKey("apps") && hasPM2Apps(f)
}

func hasPM2Apps(f draft.Source) bool {
	apps, _, _ := parsePM2(f)
	return len(apps) > 0
}

func Translate(t *draft.Translation, f draft.Source) error {
	apps, others, err := parsePM2(f)
	if err != nil {
		return err
	}
	dumped := map[string]int{} // a dump has an entry for each instance
	for _, app := range apps {
		if app.Children.Last("pm_exec_path") != nil {
			dumped[app.Children.Last("name").Or("")]++
		}
	}
	added := map[string]bool{}
	for _, entry := range apps {
		all := entry.Children
		t.Settings = append(t.Settings, all...)
		script, named := filepath.Base(pm2Script(all).Value), all.Last("name")
		name := named.Or(strings.TrimSuffix(script, filepath.Ext(script)))
		if dumped[name] > 0 && added[name] {
			all.Judge(draft.Same, "an instance of %s, whose first entry counts", name)
			continue
		}
		added[name] = true
		named.Keep("the name of the program")
		a := pm2App{t.NewProgram(name, f.Path, all), all}
		a.setCommand(f.Folder())
		a.setInstances(dumped[name])
		a.setEnvironment(dumped[name] > 0)
		a.setRestart()
		a.setStart()
		a.setWatch()
		a.setStop()
		a.setLogs()
		all.JudgeRest(pm2Verdicts)
		env := all.Last("env").Items().LastByName()
		for _, s := range all {
			if dumped[name] > 0 && s.Result == draft.Unjudged && env[s.Name] != nil {
				s.Keep("a copy of its entry in env")
			} else if s.Result == draft.Unjudged &&
				(s.IsFalse() || s.Or(draft.Nested) == draft.Nested && s.Children == nil) {
				s.Keep("it is empty")
			}
		}
	}
	others.JudgeRest(pm2Verdicts)
	t.Settings = append(t.Settings, others...)
	return nil
}
