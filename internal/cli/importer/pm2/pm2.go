package pm2

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// stateKeys are the keys with which PM2 records its own state, in a dump and in the environment of a process.
const stateKeys = `pm_* axm_* PM2_* _pm2_version _tree_pids created_at restart_time unstable_restarts prev_restart_delay
	exit_code unique_id version versioning node_version vizion_running km_link instance_id NODE_APP_INSTANCE`

var verdicts = []draft.Verdict{
	{Names: stateKeys + " $schema", Result: draft.Same, Text: "this setting is internal to PM2"},
	{
		Names:  "vizion pmx automation windowsHide kill_retry_time namespace force",
		Result: draft.Same,
		Text:   "it does not change how the program runs",
	},
	{Names: "username", Result: draft.Same, Text: "PM2 replaces it with the user who calls it"},
	{Names: "merge_logs combine_logs", Result: draft.Same, Text: "it only affects the names of the log files"},
	{
		Names:  "env_*",
		Result: draft.LeftOut,
		Text:   "PM2 uses it only with --env. If you use that, add its variables to environment",
	},
	{
		Names:  "ignore_watch watch_delay watch_options",
		Result: draft.LeftOut,
		Text:   "restart_on_change has no such setting. List single files there",
	},
	{
		Names:  "kill_signal",
		Result: draft.LeftOut,
		Text:   "PM2 ignores it, and sends SIGINT. To send another signal, change stopsignal",
	},
	{Names: "gid", Result: draft.LeftOut, Text: "the program has the primary group of its user. Add groups for more"},
	{
		Names:  "shutdown_with_message",
		Result: draft.LeftOut,
		Text:   "the daemon cannot send a shutdown message. Let the program handle SIGINT",
	},
	{Names: "deploy", Result: draft.LeftOut, Text: "use supervisorctl deploy with a [release:x] section"},
}

// app is an entry of a file together with the program that it becomes.
type app struct {
	draft.Settings
	t *draft.Translation
	p *draft.Program

	isDump    bool        // isDump means that PM2 has already applied its defaults to the settings.
	directory string      // directory is the absolute path of the working directory.
	owner     draft.Owner // owner is the user who calls PM2.
}

// Translate adds a program for each app of a file.
func Translate(t *draft.Translation, f draft.Source) error {
	entries, others, err := parse(f)
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		t.NoteEmptyFile(f, "app")
	}
	for _, entry := range entries {
		t.Settings = append(t.Settings, entry.Children...)
	}
	owner, sets := f.Owner(), groupInstances(entries)
	appsByName := map[string]int{}
	for _, set := range sets {
		appsByName[appName(set.settings)]++
	}
	nextInstance := map[string]int{} // PM2 numbers the processes of all apps with one name together.
	for _, set := range sets {
		name := appName(set.settings)
		cwd := cmp.Or(set.settings.Last("pm_cwd"), set.settings.Last("cwd"))
		a := app{
			Settings:  set.settings,
			t:         t,
			p:         t.NewProgram(name, f.Path, set.settings),
			isDump:    isDumped(set.settings),
			directory: draft.Within(f.Folder(), cwd.Or(".")),
			owner:     owner,
		}
		if appsByName[name] > 1 {
			a.p.Group = filepath.Base(a.directory)
		}
		if !a.isDump {
			set.first = nextInstance[name]
		}
		nextInstance[name] += a.translate(set)
	}
	others.JudgeRest(verdicts)
	t.Settings = append(t.Settings, others...)
	return nil
}

func isDumped(entry draft.Settings) bool { return entry.Last("pm_exec_path") != nil }

func appName(entry draft.Settings) string {
	script := filepath.Base(findScript(entry).Value)
	return entry.Last("name").Or(strings.TrimSuffix(script, filepath.Ext(script)))
}

// translate sets all options of the program, records a result for each setting, and returns PM2's process
// count.
func (a app) translate(set *instanceSet) int {
	a.Last("name").Keep("the name of the program")
	command := a.setCommand()
	a.p.Set("directory", a.directory, a.Named("pm_cwd", "cwd")...)
	count := a.countInstances(set)
	isCluster := a.isCluster(command)
	a.setInstances(set.first, count, isCluster)
	a.setUser()
	a.setEnvironment(set.first, command)
	a.setRestart()
	a.setMemoryLimit()
	a.setStart()
	a.setStdin(isCluster)
	a.setWatch()
	a.setStop()
	a.setLogs()

	a.JudgeRest(verdicts)
	env := a.Last("env").Items().LastByName()
	for _, s := range a.Settings {
		switch {
		case s.Result != draft.Unjudged:
		case a.isDump && env[s.Name] != nil:
			s.Keep("a copy of its entry in env")
		case s.IsFalse(), s.Or(draft.Nested) == draft.Nested && s.Children == nil:
			s.Keep("it is empty")
		}
	}
	return count
}
